#include "tools/skein/client/checked_filters.h"

#include <algorithm>
#include <string_view>

#include "events/views/event_targets.h"
#include "runtime/event_stream/event_filters.h"
#include "runtime/history/filter_check.h"
#include "tools/skein/flags/log_filters.h"

namespace skein::cli {
namespace {

control::SubscribeRequest request_for_check() {
  control::SubscribeRequest request;
  request.set_check_filters(true);
  request.set_records_max(1);  // for a daemon that does not know check_filters
  return request;
}

bool needs_new_daemon(const std::string& filter) {
  const std::string_view key = std::string_view{filter}.substr(0, filter.find('='));
  const std::size_t size = filter.size() - key.size() - 1;
  if (key == "id" || key == "command") return size == kPrintedIdSize || (key == "command" && size == kShortestIdSize);
  return key == "by" || key == "stack" || key == "secret" || key == "object";
}

Result<void> check_release(Session& session, const std::vector<std::string>& filters) {
  const auto filter = std::ranges::find_if(filters, needs_new_daemon);
  if (filter == filters.end()) return {};
  control::SubscribeRequest probe = request_for_check();
  probe.add_filter("by=" + std::string{kByPeople});
  const auto known = session.client->subscribe(probe, [](const control::RecordBatch&) { return true; });
  if (known || known.refusal().code != Errc::invalid) return {};
  return Refusal{Errc::failed_precondition,
                 "this version of skeind cannot search for " + *filter + "; ask a manager of version 0.3 or later"};
}

// "principal=node2" -> "principal=node ID", for each node with that hostname.
std::vector<std::string> node_principals(Session& session, const std::string& filter) {
  constexpr std::string_view kPrincipal = "principal=";
  if (!filter.starts_with(kPrincipal) || filter.find(' ') != std::string::npos) return {};
  control::Question question;
  question.set_kind(control::NODES);
  question.add_typed(filter.substr(kPrincipal.size()));
  const auto answer = session.ask(question);
  if (!answer || answer->nodes().empty() || answer->nodes(0).description().hostname() != question.typed(0)) return {};
  return {std::string{kPrincipal} + "node " + answer->nodes(0).id()};
}

}  // namespace

Result<std::vector<std::string>> checked_filters(Session& session, const std::vector<std::string>& typed,
                                                 bool follows) {
  auto filters = log_filters(typed);
  if (!filters) return filters;
  if (auto able = check_release(session, *filters); !able) return able.refusal();
  control::SubscribeRequest check = request_for_check();
  const auto as_typed = event_filters(typed);
  for (const std::string& filter : *as_typed) {
    const std::vector<std::string> of_nodes = node_principals(session, filter);
    filters->insert(filters->end(), of_nodes.begin(), of_nodes.end());
    if (of_nodes.empty() && names_something(filter)) check.add_filter(filter);
  }
  if (follows || check.filter().empty()) return filters;
  const auto known = session.client->subscribe(check, [](const control::RecordBatch&) { return true; });
  if (!known) return known.refusal();
  return filters;
}

}  // namespace skein::cli
