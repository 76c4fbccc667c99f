#include "tools/skein/client/checked_filters.h"

#include <string_view>

#include "runtime/event_stream/event_filters.h"
#include "runtime/history/filter_check.h"

namespace skein::cli {
namespace {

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
  auto filters = event_filters(typed);
  if (!filters) return filters;
  if (auto valid = check_filter_forms(*filters); !valid) return valid.refusal();
  control::SubscribeRequest check;
  check.set_check_filters(true);
  check.set_records_max(1);
  for (const std::string& filter : std::vector{*filters}) {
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
