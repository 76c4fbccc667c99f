#include "actors/leader/content_refresher.h"

#include <caf/send.hpp>
#include <utility>

#include "events/domain/file_versions.h"

namespace skein {
namespace {

std::string stack_key(const Service& service) {
  return "stack " + std::string{file_versions::stack_of(service.spec().labels())};
}

bool is_due_for(const Service& service, const File& file) {
  bool due = false;
  file_versions::each_reference_to(file, service.spec(), [&](const FileReference& reference) {
    due = due || file_versions::due_since(service, file, reference) != 0;
  });
  return due;
}

}  // namespace

ContentRefresher::ContentRefresher(const CommandParts& parts, const Admission& admission, ServiceCommands& services)
    : parts_{parts}, admission_{admission}, services_{services} {
  const file_versions::FindFile find = admission_.file_finder();
  for (const auto& entry : admission_.services()) {
    const Service& service = *entry.second;
    file_versions::each_reference(service.spec(), [&](const FileReference& reference, bool secret) {
      const File* file = find(secret, reference.id());
      if (file != nullptr && file_versions::due_since(service, *file, reference) != 0) wait_for(service, *file, false);
    });
  }
}

void ContentRefresher::follow(const Record& record) {
  for (const Event& event : record.events()) {
    if (event.has_secret_replaced() || event.has_secret_reissued())
      file_issued(Aggregate::secret, event.id(),
                  event.secret_replaced().content().alone() || event.secret_reissued().content().alone());
    if (event.has_config_replaced() || event.has_config_reissued())
      file_issued(Aggregate::config, event.id(),
                  event.config_replaced().content().alone() || event.config_reissued().content().alone());
    if (event.has_service_created() || (event.has_service_updated() && !event.service_updated().refreshes()))
      service_deployed(event.id());
  }
}

void ContentRefresher::file_issued(Aggregate kind, const std::string& id, bool alone) {
  const FilePtr file = admission_.file(kind, id);
  if (!file) return;
  for (const auto& [service_id, service] : admission_.services())
    if (is_due_for(*service, *file)) wait_for(*service, *file, alone);
}

void ContentRefresher::service_deployed(const std::string& id) {
  const ServicePtr service = waits_.empty() ? nullptr : admission_.service(id);
  const auto wait = service ? waits_.find(stack_key(*service)) : waits_.end();
  if (wait == waits_.end()) return;
  wait->second.services.erase(id);
  if (wait->second.services.empty()) return void(waits_.erase(wait));
  prolong(wait->first, id, kRefreshDeployed);
}

void ContentRefresher::wait_for(const Service& service, const File& file, bool alone) {
  const bool deployed = !alone && file_versions::is_in_stack_of(file, service);
  const std::string key = deployed ? stack_key(service) : service.id();
  Wait& wait = waits_[key];
  if (wait.services.insert(service.id()).second) wait.steps.clear();  // another deployment may have begun
  prolong(key, file.id(), deployed ? kRefreshDeployed : alone ? kRefreshAlone : kRefreshOthers);
}

void ContentRefresher::prolong(const std::string& key, const std::string& step, std::chrono::seconds delay) {
  Wait& wait = waits_.at(key);
  if (!wait.steps.insert(step).second) return;
  wait.timer = ++timers_;
  const auto act = [this, key, timer = wait.timer] {
    const auto due = waits_.find(key);
    if (due == waits_.end() || due->second.timer != timer) return;
    const std::set<std::string> services = std::move(due->second.services);
    waits_.erase(due);
    for (const std::string& id : services) refresh(id);
  };
  caf::delayed_anon_send(parts_.self, delay, Resume{parts_.log.term, act});
}

// The reply comes on another actor's thread.
void ContentRefresher::refresh(const std::string& service_id) {
  const Resume again{parts_.log.term, [this, service_id] { refresh(service_id); }};
  services_.refresh(service_id, [self = parts_.self, again](const Outcome& outcome) {
    if (outcome.code() != 0 && static_cast<Errc>(outcome.code()) != Errc::not_found)
      caf::delayed_anon_send(self, kRefreshOthers, again);
  });
}

}  // namespace skein
