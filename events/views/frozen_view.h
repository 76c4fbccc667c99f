// FrozenView: the state of a View at one index, taken quickly by the View's owner, and made into a Snapshot later, on
// any thread.
//
// The many (tasks) are bytes here and stay so; most others are shared with the View. It costs the owner a copy of the
// packed tasks: half a second for a million.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/ids.h"
#include "events/proto/state.pb.h"

namespace skein {

// Serialised tasks, one after another.
struct TaskBytes {
  std::string bytes;
  std::vector<std::uint32_t> sizes;
};

// Of a serialised task. Protobuf writes fields in number order: tag 0x0A, length (ids are short: one byte), the id.
inline std::string_view packed_id(const char* task) {
  return {task + 2, static_cast<std::size_t>(static_cast<unsigned char>(task[1]))};
}

class FrozenView {
 public:
  struct Shared {
    int field;  // of Snapshot
    std::shared_ptr<const google::protobuf::Message> state;
  };
  FrozenView(Snapshot rest, std::vector<Shared> shared, std::vector<TaskBytes> tasks)
      : rest_{std::move(rest)}, shared_{std::move(shared)}, tasks_{std::move(tasks)} {}

  LogIndex index() const { return LogIndex{rest_.index()}; }
  std::string to_bytes() const;  // of the Snapshot, tasks in id order

 private:
  Snapshot rest_;
  std::vector<Shared> shared_;
  std::vector<TaskBytes> tasks_;
};

}  // namespace skein
