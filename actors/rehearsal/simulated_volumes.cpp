#include "actors/rehearsal/simulated_volumes.h"

#include <algorithm>

#include "events/domain/volume.h"

namespace skein {
namespace {

constexpr const char* kSimulatedRound = "rehearsed";  // the name of each snapshot that the log does not know

struct SimulatedReplica {
  const std::string& node_id;
  const std::set<std::string>& present;
  std::int64_t now_ns;

  // The time of the data that a node has from another one.
  std::int64_t data_at_ns(const ClusterVolume& state, const std::string& peer) const {
    return present.contains(peer) ? now_ns : now_ns - volume::options_of(state).interval_ns;
  }

  void add_snapshots(const ClusterVolume& state, VolumeReport& report) const {
    for (const VolumeSnapshot& snapshot : state.snapshots()) {
      if (snapshot.at_ns() == 0 && snapshot.node_id() != node_id) continue;
      HeldSnapshot& held = *report.add_snapshots();
      held.set_name(volume::snapshot_name(snapshot));
      held.set_number(snapshot.number());
      held.set_epoch(snapshot.epoch());
      held.set_sequence(snapshot.number());
      held.set_at_ns(snapshot.at_ns() != 0 ? snapshot.at_ns() : now_ns);
      held.set_changed_at_ns(state.created_at_ns());
    }
  }

  void add_copy(const ClusterVolume& state, const std::string& peer, VolumeReport& report) const {
    VolumeCopyStatus& copy = *report.add_copies();
    copy.set_node_id(peer);
    copy.set_data_at_ns(data_at_ns(state, peer));
    copy.set_reachable(present.contains(peer));
    copy.set_current(copy.reachable());
    copy.set_complete(copy.reachable());
  }

  MoveReport sent(const VolumeMove& move, bool idle) const {
    MoveReport report;
    report.set_index(move.index());
    report.set_copied(present.contains(move.to()));
    report.set_delivered(report.copied() && move.phase() != VolumeMove::COPYING && idle);
    return report;
  }

  void report_as_owner(const VolumeOrder& order, VolumeReport& report) const {
    const ClusterVolume& state = order.volume();
    const VolumeMove& move = state.move();
    report.set_live_epoch(state.epoch());
    report.set_mountable(!state.has_move() || move.phase() == VolumeMove::COPYING);
    report.set_changed_at_ns(state.created_at_ns());
    for (const VolumeCopy& copy : state.copies()) add_copy(state, copy.node_id(), report);
    if (state.has_move()) {
      if (move.to() != node_id && volume::find_copy(state, move.to()) == nullptr) add_copy(state, move.to(), report);
      *report.mutable_move() = sent(move, order.idle());
      if (report.move().delivered()) report.mutable_move()->set_snapshot(kSimulatedRound);
    }
    if (!state.has_opening()) return;
    const VolumeOpening& opening = state.opening();
    const bool fails_over = opening.reason() == VolumeOpening::FAILED_OVER;
    report.mutable_opened_from()->set_name(fails_over ? std::string{kSimulatedRound} : opening.source().snapshot());
    report.mutable_opened_from()->set_at_ns(fails_over ? data_at_ns(state, opening.from()) : now_ns);
  }

  VolumeReport report_of_pool(const VolumeOrder& order) const {
    const ClusterVolume& state = order.volume();
    VolumeReport report;
    report.set_volume_id(state.id());
    report.set_epoch(state.epoch());
    report.set_known(true);
    if (order.discard()) return report;
    report.set_pool_bytes(
        static_cast<std::uint64_t>(std::max(volume::options_of(state).size_bytes, volume::kSizeBytesMin)));
    add_snapshots(state, report);
    if (state.owner() == node_id) {
      report_as_owner(order, report);
    } else if (const VolumeCopy* copy = volume::find_copy(state, node_id)) {
      report.set_standby_index(copy->standby_index());
      report.set_owner_silent(!state.owner().empty() && !present.contains(state.owner()));
      if (report.owner_silent()) report.set_data_at_ns(data_at_ns(state, state.owner()));
    }
    return report;
  }

  MoveReport report_of_folder(const LocalMoveOrder& order) const {
    const VolumeMove& move = order.move();
    MoveReport report = move.from() == node_id ? sent(move, order.idle()) : MoveReport{};
    report.set_index(move.index());
    report.set_installed(move.to() == node_id && move.phase() >= VolumeMove::INSTALLING);
    report.set_cleaned(move.from() == node_id && move.phase() == VolumeMove::CLEANING);
    return report;
  }
};

}  // namespace

VolumeReports simulated_volume_reports(const VolumeOrders& orders, const std::string& node_id,
                                       const std::set<std::string>& present, std::int64_t now_ns) {
  const SimulatedReplica replica{node_id, present, now_ns};
  VolumeReports reports;
  for (const VolumeOrder& order : orders.volumes()) *reports.add_volumes() = replica.report_of_pool(order);
  for (const LocalMoveOrder& order : orders.local_moves()) *reports.add_local_moves() = replica.report_of_folder(order);
  return reports;
}

}  // namespace skein
