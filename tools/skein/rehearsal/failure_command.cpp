#include "tools/skein/rehearsal/failure_command.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <ostream>
#include <utility>

#include "actors/rehearsal/failed_nodes.h"
#include "actors/rehearsal/outage_rehearsal.h"
#include "runtime/query/image_locations.h"
#include "tools/skein/rehearsal/failure_text.h"
#include "tools/skein/rehearsal/rehearsed_command.h"

namespace skein::cli {
namespace {

Result<void> learn_unreachable(Session& session, outage::Facts& facts) {
  control::Question question;
  question.set_kind(control::NODES);
  const auto answer = session.ask(question);
  if (!answer) return answer.refusal();
  for (const Node& node : answer->nodes())
    if (node.has_manager() && !node.manager().reachable()) facts.unreachable.insert(node.id());
  return {};
}

// A rule may forbid the question. The report then says what was not checked.
void learn_images(Session& session, const View& view, outage::Facts& facts) {
  const std::vector<std::string> images = outage::images_to_locate(view);
  facts.images.emplace();
  for (std::size_t at = 0; at < images.size(); at += kImagesAskedMax) {
    control::SurveyRequest request;
    for (std::size_t i = at; i < std::min(images.size(), at + kImagesAskedMax); ++i) request.add_images(images[i]);
    const auto answer = session.client->survey(control::SurveyRequest::IMAGES, request);
    if (!answer) return;
    for (const std::string& image : request.images()) facts.images->try_emplace(image);
    for (const control::ImageHolder& holder : answer->holders())
      (*facts.images)[holder.image()].push_back({holder.node_id(), holder.from_registry()});
    facts.silent.insert(answer->silent_nodes().begin(), answer->silent_nodes().end());
  }
}

// Which images the nodes had in the past is not known, and the nodes of a rehearsal have none.
Result<outage::Facts> facts_beside_log(Session& session, const View& view, bool is_past) {
  outage::Facts facts;
  if (is_past) return facts;
  if (auto learned = learn_unreachable(session, facts); !learned) return learned.refusal();
  if (session.console.environment(kRehearsalVariable).empty()) learn_images(session, view, facts);
  return facts;
}

Result<std::vector<outage::Report>> reports_of(const View& view, outage::Facts facts,
                                               const std::vector<outage::NodeIds>& failures) {
  spdlog::set_level(spdlog::level::off);  // of the actors of the copies
  Result<outage::OutageRehearsal> rehearsal = outage::OutageRehearsal::start(view, std::move(facts));
  if (!rehearsal) return rehearsal.refusal();
  std::vector<outage::Report> reports;
  for (const outage::NodeIds& failed : failures) {
    Result<outage::Report> report = rehearsal->fail(failed);
    if (!report) return report.refusal();
    reports.push_back(*std::move(report));
  }
  sort_worst_first(reports);
  return reports;
}

}  // namespace

int rehearse_failures(Session& session, const ReadFlags& flags, const std::vector<std::string>& words) {
  const Result<Format> format = parse_format(flags.format);
  if (!format) return session.misuse(format.refusal().text);
  control::Question moment;
  if (auto put = flags.put_moment(moment, session); !put) return session.refuse(put.refusal());
  const auto state = session.client->copy_state(moment.at());
  if (!state) return session.fail(state.refusal());
  const View view = View::from_snapshot(*state);
  if (!view.cluster()) return session.complain("the cluster did not exist yet at that time");
  const auto failures = outage::failures_named(view, words);
  if (!failures) return session.misuse(failures.refusal().text);
  Result<outage::Facts> facts = facts_beside_log(session, view, flags.at.has_value());
  if (!facts) return session.fail(facts.refusal());
  const auto reports = reports_of(view, *std::move(facts), *failures);
  if (!reports) return session.complain(reports.refusal().text);
  if (*format == Format::json)
    session.console.out << Printable::json(dump(failures_json(view, *reports))) << '\n';
  else
    session.console.out << failures_text(view, *reports);
  return std::ranges::any_of(*reports, &outage::Report::stays_down) ? kFailed : kDone;
}

}  // namespace skein::cli
