#include "tools/skein/client/restore_wait.h"

#include <optional>
#include <utility>

namespace skein::cli {
namespace {

// nullopt: the restore goes on. Empty: it has succeeded.
std::optional<std::string> end_of_restore(const Event& event) {
  if (event.has_volume_move_failed()) return event.volume_move_failed().failure();
  if (event.has_volume_removal_begun()) return "the volume is being removed";
  if (!event.has_volume_opened()) return std::nullopt;
  return event.volume_opened().reason() == VolumeOpening::RESTORED ? "" : "the volume has got another owner instead";
}

}  // namespace

Result<void> await_restores(Session& session, std::map<std::uint64_t, std::string> begun) {
  if (begun.empty()) return {};
  control::SubscribeRequest request;
  request.set_from(begun.begin()->first);
  request.set_follow(true);
  std::map<std::string, std::string> under_way;  // names by id
  std::string failures;
  const auto take = [&](const Record& record, const Event& event) {
    if (const auto first = begun.find(record.index()); first != begun.end() && event.has_volume_move_begun()) {
      under_way[event.id()] = first->second;
      begun.erase(first);
    }
    const auto restored = under_way.find(event.id());
    if (restored == under_way.end()) return;
    const std::optional<std::string> end = end_of_restore(event);
    if (!end) return;
    if (!end->empty()) failures += (failures.empty() ? "volume " : "; volume ") + restored->second + ": " + *end;
    under_way.erase(restored);
  };
  const Result<void> followed = session.client->subscribe(request, [&](const control::RecordBatch& batch) {
    for (const Record& record : batch.records())
      for (const Event& event : record.events()) take(record, event);
    return !begun.empty() || !under_way.empty();
  });
  if (!failures.empty()) return Refusal{Errc::fault, "The data has not returned: " + failures};
  if (begun.empty() && under_way.empty()) return {};
  return Refusal{Errc::outcome_unknown, "It is not known whether the data has returned; see \"docker volume ls\"" +
                                            (followed ? std::string{} : ": " + followed.refusal().text)};
}

}  // namespace skein::cli
