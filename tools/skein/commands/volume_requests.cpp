#include "tools/skein/commands/volume_requests.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "runtime/history/event_words.h"
#include "tools/skein/flags/hidden_line.h"
#include "tools/skein/format/status_line.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kVolumeLookEvery{100};
constexpr unsigned kLooksForStatus = 5;
constexpr std::array kAwaitedVolumeEvents{
    "VolumeMoveBegun",     "VolumeMoveAdvanced",     "VolumeMoveFailed", "VolumeOwnerChanged",
    "VolumeOpened",        "VolumeRemovalBegun",     "VolumeRemoved",    "VolumeSnapshotRequested",
    "VolumeSnapshotTaken", "VolumeSnapshotsDropped", "LocalMoveEnded",   "PlainRestoreBegun",
    "PlainRestoreEnded",   "VolumeLeftBehind"};

std::string copied_words(const VolumeProgress& progress) {
  if (progress.bytes() == 0) return "waiting";
  const std::string done = binary_size(static_cast<std::int64_t>(progress.bytes()));
  if (progress.total_bytes() < progress.bytes()) return done + " copied";
  return done + " of " + binary_size(static_cast<std::int64_t>(progress.total_bytes())) + " copied";
}

// A problem is printed once, also without a terminal, because it may be why the wait does not end.
void show_volume_progress(Session& session, const std::string& name, StatusLine& line, std::string& last_problem) {
  const VolumeStatusList list = ask_volume_status(session);
  for (const VolumeStatus& status : list.volumes()) {
    if (status.name() != name) continue;
    if (!status.problem().empty() && status.problem() != last_problem) {
      line.clear();
      session.console.err << printable("{}: {}\n", name, status.problem());
    }
    last_problem = status.problem();
    line.show(printable("{}: {}", name, copied_words(status.progress())));
    return;
  }
}

// A machine that has left and joined again is listed twice under its host name. Empty: not exactly one is ready.
std::string only_ready_node(Session& session, const std::string& hostname) {
  control::Question question;
  question.set_kind(control::NODES);
  const auto answer = session.ask(question);
  if (!answer) return {};
  const auto is_meant = [&hostname](const Node& node) {
    return node.description().hostname() == hostname && node.status().state() == NodeStatus::READY;
  };
  const auto& nodes = answer->nodes();
  return std::ranges::count_if(nodes, is_meant) == 1 ? std::ranges::find_if(nodes, is_meant)->id() : std::string{};
}

}  // namespace

Result<ClusterVolume> ask_cluster_volume(Session& session, const std::string& typed) {
  control::Question question;
  question.set_kind(control::VOLUMES);
  question.add_typed(typed);
  const auto answer = session.ask(question);
  if (!answer) return answer.refusal();
  for (const ClusterVolume& state : answer->volumes())
    if (state.spec().name() == typed || state.id() == typed) return state;
  return Refusal{Errc::not_found, "the cluster has no volume " + typed + " of the driver skein"};
}

Result<std::string> node_id_for_volume(Session& session, const std::string& typed) {
  if (typed.empty()) return typed;
  control::Question question;
  question.set_kind(control::NODES);
  question.add_typed(typed);
  const auto answer = session.ask(question);
  if (answer && answer->missing().empty()) return answer->nodes(0).id();
  if (std::string id = only_ready_node(session, typed); !id.empty()) return id;
  return answer ? Refusal{Errc::not_found, answer->missing(0).text()} : answer.refusal();
}

VolumeStatusList ask_volume_status(Session& session) {
  const auto reply = session.client->survey(control::SurveyRequest::VOLUMES);
  return reply ? reply->volumes() : VolumeStatusList{};
}

Result<SnapshotName> parse_snapshot_name(const std::string& typed) {
  const std::size_t at = typed.rfind('@');
  if (at != std::string::npos && at != 0)
    if (const auto number = parse_natural(typed.substr(at + 1)); number && *number != 0)
      return SnapshotName{typed.substr(0, at), *number};
  return invalid(in_quotes(typed) + " is no snapshot: write VOLUME@NUMBER, as \"skein volume snapshot ls\" shows it");
}

std::optional<int> confirm_volume_change(Session& session, const std::string& consequence, bool yes) {
  session.console.err << consequence << '\n';
  if (yes) return std::nullopt;
  if (!session.console.terminal) return session.misuse("add --yes to confirm");
  const std::string answer = lower(read_line(session.console, "Continue? [y/N] "));
  if (answer == "y" || answer == "yes") return std::nullopt;
  return session.complain("Nothing was changed");
}

int await_volume(Session& session, const std::string& name, std::uint64_t index, const VolumeVerdict& verdict) {
  control::SubscribeRequest request;
  for (const char* type : kAwaitedVolumeEvents) request.add_filter(std::string{"type="} + type);
  std::optional<Result<std::string>> end;
  std::uint64_t from = index;
  const auto take = [&](const control::RecordBatch& batch) {
    for (const Record& record : batch.records())
      for (const Event& event : record.events())
        if (!end) end = verdict(event);
    if (batch.next() != 0) from = std::max(from, batch.next() - 1);  // a record that exists
    return true;
  };
  StatusLine line = StatusLine::on_err(session.console);
  std::string last_problem;
  for (unsigned looks = 1; !end; ++looks) {
    request.set_from(from);
    const Result<void> looked = session.client->subscribe(request, take);
    if (end) break;
    if (!looked) {
      line.clear();
      session.fail(looked.refusal());
      return session.complain(
          "The cluster goes on with it; \"skein volume ls\" shows the result, or \"skein volume owners\" for a plain "
          "volume");
    }
    if (looks % kLooksForStatus == 0) show_volume_progress(session, name, line, last_problem);
    session.console.pause(kVolumeLookEvery);
  }
  line.clear();
  if (!*end) return session.complain(name + ": " + end->refusal().text);
  session.console.out << **end << '\n';
  return kDone;
}

int await_opening(Session& session, const ClusterVolume& state, std::uint64_t index, VolumeOpening::Reason reason,
                  const std::string& node_id) {
  const std::string& name = state.spec().name();
  std::optional<std::string> owner;  // of the new epoch
  std::string ended;                 // a line about the move or restore that a failover has ended
  const auto verdict = [&](const Event& event) -> std::optional<Result<std::string>> {
    const auto failed = [](std::string why) { return Result<std::string>{Refusal{Errc::fault, std::move(why)}}; };
    if (event.id() != state.id()) return std::nullopt;
    if (event.has_volume_removal_begun() || event.has_volume_removed()) return failed("the volume was removed");
    if (const std::string& failure = event.volume_move_failed().failure(); event.has_volume_move_failed()) {
      if (reason != VolumeOpening::FAILED_OVER) return failed(failure);
      ended = "\n" + name + ": " + failure;
    }
    if (event.has_volume_owner_changed()) owner = event.volume_owner_changed().node_id();
    if (const VolumeOpening& opening = event.volume_owner_changed().opening(); owner == "" && !opening.from().empty())
      return failed(opening.from_hostname() +
                    " is down; the restore continues on another node, and \"skein volume ls\" shows the result");
    if (owner && owner->empty())
      return Result<std::string>{
          name + " gets its data when a task next uses it; until then, the backup is not read or checked"};
    if (!owner || !event.has_volume_opened()) return std::nullopt;
    const std::string words = volume_event_words(event);
    const VolumeOpening::Reason found = event.volume_opened().reason();
    if ((found != reason && found != VolumeOpening::CREATED) || (!node_id.empty() && *owner != node_id))
      return failed("instead, the volume was opened " + words);
    return Result<std::string>{name + " is " + words + ended};
  };
  return await_volume(session, name, index, verdict);
}

}  // namespace skein::cli
