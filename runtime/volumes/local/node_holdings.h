// NodeHoldings: stores the places of volumes that the leader sends, reports what this node has, and removes the old
// copies that have expired. Threads: any; no call blocks, except stop().
#pragma once
#include <functional>
#include <string>

#include "events/proto/volume_places.pb.h"
#include "runtime/system/callback_slot.h"
#include "runtime/system/work_pool.h"

namespace skein {

class Volumes;

class NodeHoldings {
 public:
  NodeHoldings(Volumes& volumes, const std::string& node_id);
  ~NodeHoldings() { stop(); }
  NodeHoldings(const NodeHoldings&) = delete;
  NodeHoldings& operator=(const NodeHoldings&) = delete;

  // As in VolumeStore.
  void set_places(VolumePlaces places);
  void watch(std::function<void(VolumeHoldings)> on_change);
  void stop();  // may be called repeatedly

 private:
  void report_soon();
  void expire(const std::string& name) const;

  Volumes& volumes_;
  Gate gate_;
  CallbackSlot<VolumeHoldings> on_change_;
  WorkPool news_{1};  // keeps their order
  WorkPool removals_{1};
};

}  // namespace skein
