// CallSlots: limits how many blocking calls a wire server handles at once. Each kind of call has slots of its own, so
// that unauthenticated clients, who may ask to join, cannot keep nodes from renewing their certificates. The slots for
// unauthenticated clients are also limited for each address; addresses are counted by their hash, so that a few share a
// limit.
//
// Threads: any; nothing blocks. It outlives its slots.
#pragma once
#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <string>

namespace skein {

class CallSlots {
 public:
  static constexpr int kNodesMax = 64;
  static constexpr int kUnauthenticatedMax = 64;
  static constexpr int kPerAddressMax = 8;
  static constexpr int kImagesMax = 8;
  static constexpr int kImageQuestionsMax = 16;
  static constexpr int kHeadsMax = 8;
  static constexpr std::size_t kTotal = kNodesMax + kUnauthenticatedMax + kImagesMax + kImageQuestionsMax + kHeadsMax;

  // Occupied until it is destroyed; nullptr: none is free. Shared, because std::function copies its captures.
  using Slot = std::shared_ptr<const void>;

  Slot for_node() { return take(nodes_, kNodesMax); }  // to enrol
  Slot for_unauthenticated(const std::string& from);   // `from`: an address
  Slot for_image() { return take(images_, kImagesMax); }
  Slot for_image_question() { return take(image_questions_, kImageQuestionsMax); }
  Slot for_head() { return take(heads_, kHeadsMax); }

 private:
  static constexpr std::size_t kAddressCounters = 1024;
  static Slot take(std::atomic<int>& taken, int max);

  std::atomic<int> nodes_{0}, unauthenticated_{0}, images_{0}, image_questions_{0}, heads_{0};
  std::array<std::atomic<int>, kAddressCounters> by_address_{};
};

}  // namespace skein
