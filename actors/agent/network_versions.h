// NetworkVersions: folds the leader's changes into a NetworkState that others read.
//
// A state is never changed while somebody else holds it. Readers usually hold the newest one only, so the one before is
// kept and brought up to date. That costs time for the changes, where a copy costs time for each task. One thread.
#pragma once
#include <memory>
#include <vector>

#include "actors/plan/network/network_fold.h"
#include "actors/ports/network_plane.h"

namespace skein {

class NetworkVersions {
 public:
  using Changes = std::vector<std::shared_ptr<const NetworkChanges>>;

  void take(Changes changes);
  std::shared_ptr<const NetworkState> newest() const { return newest_; }  // null before the first take()
  NetworkStep last_step() const { return {earlier_, since_earlier_}; }

 private:
  std::shared_ptr<NetworkState> newest_, earlier_;
  Changes since_earlier_;
};

}  // namespace skein
