// VolumePlanRunner: carries out the plans of the planner of volumes (actors/plan/volume/planner.h), and answers
// commands about volumes and backups.
//
// Part of the scheduler actor; used on its thread only. Timers, outcomes and reads come back as VolumeStep.
#pragma once
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "actors/base/scheduler_messages.h"
#include "actors/plan/volume/place_publisher.h"
#include "actors/plan/volume/planner.h"

namespace skein {

struct VolumePlanRunnerParts {
  std::string node_id;
  WorldPtr world;
  SchedulerActor self;
  LeadershipActor leadership;
  std::function<void(std::function<void(const View&)>)> read;       // LeaderSeed::read
  std::function<void(std::chrono::nanoseconds, VolumeStep)> after;  // sends the step to `self`
  std::function<void()> on_change;                                  // tasks that wait are to be tried again
};

class VolumePlanRunner {
 public:
  VolumePlanRunner(VolumePlanRunnerParts parts, const plan::Placer& placer, plan::VolumeHomes& plain);

  // Call resume() after telling it anything.
  plan::VolumePlanner& planner() { return planner_; }
  plan::VolumePlacePublisher& places() { return places_; }
  void resume();

  void set_cluster(const ClusterPtr& cluster);
  void set_storage(const StoragePtr& storage);
  void set_service(const ServicePtr& service, bool removed);
  void set_volume(const plan::ClusterVolumePtr& volume, bool removed);
  void on_node_keeps_volumes(const NodeKeepsVolumes& node);
  void submit(const Submit& submit, int tries = 0);
  void stop(const plan::VolumeStop& stop) const;

 private:
  std::int64_t now_ns() const { return parts_.world->clock->now().ns; }
  Reply on_own_thread(std::function<void(const Outcome&)> act) const;
  void carry_out();
  void publish(std::vector<plan::VolumePlacePublisher::Message> messages);
  void watch_old_copies();
  void ask(const plan::VolumeProposal& proposal, Origin origin, const Reply& reply) const;
  void create(const plan::VolumeCreation& creation);
  void read_stack(const plan::StackToRead& wanted);
  void read_secret();

  const VolumePlanRunnerParts parts_;
  plan::VolumePlanner planner_;
  plan::VolumePlacePublisher places_{planner_.facts()};
  std::unique_ptr<Rng> rng_;
  std::map<std::string, ToAgentSink> agents_;  // by node
  std::set<std::string> reading_;              // volumes whose stacks are being read
  bool is_queued_ = false;
  std::int64_t timer_at_ns_ = 0;  // 0: none is armed
  std::string secret_seen_;       // its digest, or why it cannot be read
  bool watches_secret_ = false;
  bool watches_old_copies_ = false;
};

}  // namespace skein
