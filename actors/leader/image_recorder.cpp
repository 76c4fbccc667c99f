#include "actors/leader/image_recorder.h"

#include <caf/send.hpp>
#include <memory>
#include <utility>

#include "events/domain/image_pins.h"
#include "events/domain/image_runs.h"

namespace skein {

ImageRecorder::ImageRecorder(CommandParts parts, const std::vector<ServiceImages>& logged) : parts_{std::move(parts)} {
  for (const ServiceImages& images : logged) known_.emplace(images.service_id(), images);
}

void ImageRecorder::on_image_seen(const ImageSeen& seen) {
  ServiceImages& known = known_[seen.service_id];
  if (!image_runs::is_news(known, seen.ran, seen.has_just_started)) return;
  image_runs::evolve(known, seen.ran, 0);
  auto decision = std::make_shared<Decision>();
  decision->events.push_back(image_runs::event_of(seen.service_id, seen.ran));
  const std::uint64_t ticket = ++*parts_.last_ticket;
  proposed_.emplace(ticket, seen.service_id);
  caf::anon_send(parts_.log.actor,
                 Propose{ticket, std::move(decision), seen.origin, Proposer{parts_.self}, parts_.log.term});
}

TaskForNode ImageRecorder::with_adopted_image(TaskForNode item) const {
  if (const auto known = known_.find(item.task->service_id()); known != known_.end() && item.spec)
    item.adopted_image = image_pins::adopt_from_runs(*item.spec, &known->second);
  return item;
}

// To forget too much only logs an image once more.
void ImageRecorder::on_result(const ProposalResult& result) {
  const auto proposal = proposed_.extract(result.ticket);
  if (!proposal.empty() && result.code != Errc::ok) known_.erase(proposal.mapped());
}

}  // namespace skein
