#include "runtime/history/erasure_accesses.h"

#include <algorithm>
#include <array>

#include "events/base/text_encoding.h"
#include "events/domain/erased_values.h"
#include "events/domain/erasure.h"

namespace skein {

Result<void> plan_access_erasure(const ErasureSource& source, const std::set<std::string>& objects,
                                 std::set<std::string> typed, ErasurePlan& plan) {
  constexpr std::size_t kShortContainerId = 12, kTypedShownMax = 100;
  const auto names_of = [](const Event& event) {
    return std::array{event.id(), event.id().substr(0, kShortContainerId), event.access_logged().name()};
  };
  const auto is_chosen = [&](const Event& event) {
    return event.has_access_logged() && has_values(event) &&
           std::ranges::any_of(names_of(event), [&](const std::string& name) { return objects.contains(name); });
  };
  ServiceErasure report;
  Result<void> read = source.each_record({{type_term(Event::kAccessLogged)}}, [&](const Record& record) {
    for (const Event& event : record.events())
      for (const std::string& name : names_of(event)) typed.erase(name);
    if (std::ranges::none_of(record.events(), is_chosen)) return;
    if (is_erased(record)) return report.set_erased_before(report.erased_before() + 1);
    if (!can_be_erased(record)) {
      report.set_not_hidden(report.not_hidden() + 1);
      return report.set_last_not_hidden(record.index());
    }
    if (report.accesses() % erasure::kEntriesAtOnce == 0) plan.commands.emplace_back();
    plan.commands.back().mutable_erased()->add_records(record.index());
    report.set_accesses(report.accesses() + 1);
  });
  if (read && !typed.empty())
    return Refusal{Errc::not_found, "the log has no access to " + bounded_text(*typed.begin(), kTypedShownMax)};
  if (read && report.ByteSizeLong() > 0) *plan.report.add_services() = std::move(report);
  return read;
}

}  // namespace skein
