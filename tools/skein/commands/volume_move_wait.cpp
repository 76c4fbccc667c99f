#include "tools/skein/commands/volume_move_wait.h"

#include <algorithm>
#include <set>
#include <vector>

#include "events/domain/slot_mounts.h"
#include "tools/skein/commands/volume_requests.h"

namespace skein::cli {
namespace {

struct CompanionMove {
  VolumeMove move;
  std::uint64_t index = 0;
  bool is_plain = false;
};

int await_plain_move(Session& session, const std::string& name, std::uint64_t index) {
  const auto verdict = [&](const Event& event) -> std::optional<Result<std::string>> {
    const LocalMoveEnded& ended = event.local_move_ended();
    if (!event.has_local_move_ended() || ended.volume() != name) return std::nullopt;
    if (!ended.failure().empty()) return Result<std::string>{Refusal{Errc::fault, ended.failure()}};
    return Result<std::string>{name + " has moved"};
  };
  return await_volume(session, name, index, verdict);
}

Result<std::set<std::string>> ask_companions(Session& session, const std::string& name) {
  control::Question question;
  question.set_kind(control::SERVICES);
  const auto answer = session.ask(question);
  if (!answer) return answer.refusal();
  std::set<std::string> names;
  for (const Service& service : answer->services())
    volume::each_slot_mounts(service.spec(), [&](const std::vector<volume::Mounted>& mounts) {
      if (std::ranges::count(mounts, name, &volume::Mounted::name) == 0) return;
      for (const volume::Mounted& each : mounts) names.insert(each.name);
    });
  names.erase(name);
  return names;
}

// The first move of each companion from record `index` on. All have begun before any of them ends.
Result<std::vector<CompanionMove>> ask_companion_moves(Session& session, const std::string& name, std::uint64_t index) {
  Result<std::set<std::string>> names = ask_companions(session, name);
  if (!names) return names.refusal();
  control::SubscribeRequest request;
  request.add_filter("type=LocalMoveBegun");
  request.add_filter("type=VolumeMoveBegun");
  request.set_from(index);
  std::vector<CompanionMove> moves;
  const Result<void> read = session.client->subscribe(request, [&](const control::RecordBatch& batch) {
    for (const Record& record : batch.records())
      for (const Event& event : record.events()) {
        const bool is_plain = event.has_local_move_begun();
        const VolumeMove& move = is_plain ? event.local_move_begun().move() : event.volume_move_begun().move();
        if (!move.has_restores() && names->erase(move.volume()) > 0) moves.push_back({move, record.index(), is_plain});
      }
    return true;
  });
  if (!read) return read.refusal();
  return moves;
}

int await_companion(Session& session, const CompanionMove& companion) {
  if (companion.is_plain) return await_plain_move(session, companion.move.volume(), companion.index);
  const Result<ClusterVolume> state = ask_cluster_volume(session, companion.move.volume());
  if (!state) return session.fail(state.refusal());
  return await_opening(session, *state, companion.index, VolumeOpening::MOVED, companion.move.to());
}

}  // namespace

int await_move(Session& session, const std::string& name, const ClusterVolume* state, std::uint64_t index,
               const std::string& node_id) {
  int status = state == nullptr ? await_plain_move(session, name, index)
                                : await_opening(session, *state, index, VolumeOpening::MOVED, node_id);
  if (status != kDone) return status;
  const Result<std::vector<CompanionMove>> companions = ask_companion_moves(session, name, index);
  if (!companions) {
    session.fail(companions.refusal());
    return session.complain("Cannot tell whether other volumes of its tasks have moved");
  }
  for (const CompanionMove& companion : *companions)
    if (const int its = await_companion(session, companion); its != kDone) status = its;
  return status;
}

}  // namespace skein::cli
