// StateSummary: compares two states of the same index, of which either may lack values that a later record erases.
//
// Their state digests differ then (View::lacks_values), although neither is wrong. The summaries agree if everything is
// equal except for the values of exactly those specs. Remembered commands are not covered. Pure; any thread.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/views/digest_sum.h"
#include "events/views/view.h"

namespace skein {

// A spec that lacks its values before the record that erases them.
struct ErasedEarly {
  std::string service_id;
  std::uint64_t version = 0;
  std::uint64_t by = 0;
};

class StateSummary {
 public:
  static StateSummary of(const View& view);  // costs a copy of each spec
  bool agrees_with(const StateSummary& other) const;
  const std::vector<ErasedEarly>& erased_early() const { return erased_early_; }

 private:
  struct Spec {
    DigestSum with_values;
    bool erased_early = false;
  };
  void take_values(ServiceSpec& spec, const std::string& service_id, std::uint64_t version);

  std::uint64_t index_ = 0;
  DigestSum without_values_;
  std::vector<Spec> specs_;
  std::vector<ErasedEarly> erased_early_;
};

}  // namespace skein
