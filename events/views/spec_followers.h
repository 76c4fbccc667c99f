// SpecFollowers: which tasks of a service were created with what its current spec asks of them.
//
// Placement does not count: tasks that still fit are not replaced when it changes. Each spec version is compared once.
// The view and the service must outlive it. One thread.
#pragma once
#include <cstdint>
#include <map>

#include "events/domain/service_dirty.h"
#include "events/views/view.h"

namespace skein {

class SpecFollowers {
 public:
  SpecFollowers(const View& view, const Service& service) : view_{view}, service_{service} {}

  bool includes(const Task& task) {
    const auto [known, is_new] = follows_.try_emplace(task.spec_version(), true);
    if (const auto spec = is_new ? view_.spec_of(task) : nullptr)
      known->second = !tasks_dirty(*spec, service_) || only_placement_differs(*spec, service_);
    return known->second;
  }

 private:
  const View& view_;
  const Service& service_;
  std::map<std::uint64_t, bool> follows_;  // by spec version
};

}  // namespace skein
