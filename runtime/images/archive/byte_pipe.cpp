#include "runtime/images/archive/byte_pipe.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "runtime/attempts/caught.h"
#include "runtime/system/queue.h"

namespace skein::images {
namespace {

constexpr std::size_t kBlockBytes = std::size_t{128} << 10;  // waking the other thread for less costs more than copying
constexpr std::size_t kQueuedBlocks = 3;

class BytePipe {
 public:
  explicit BytePipe(std::function<Result<void>(const ByteSink& sink)> write) {
    writer_ = std::jthread{[this, write = std::move(write)] {
      outcome_ = caught([&] { return write([this](std::string_view bytes) { return put(bytes); }); });
      if (!filling_.empty()) blocks_.push(std::move(filling_));
      blocks_.close();
    }};
  }
  ~BytePipe() { blocks_.close(); }
  BytePipe(const BytePipe&) = delete;
  BytePipe& operator=(const BytePipe&) = delete;

  Result<std::size_t> read(char* into, std::size_t size_max) {
    if (read_ == reading_.size()) {
      std::optional<std::string> next = blocks_.pop();
      if (!next) return outcome_ ? Result<std::size_t>{0} : outcome_.refusal();
      reading_.clear();
      spare_.try_push(std::exchange(reading_, *std::move(next)));
      read_ = 0;
    }
    const std::size_t count = reading_.copy(into, size_max, read_);
    read_ += count;
    return count;
  }

 private:
  bool put(std::string_view bytes) {
    while (!bytes.empty()) {
      if (filling_.capacity() < kBlockBytes) filling_ = spare_.try_pop().value_or(std::string{});
      filling_.reserve(kBlockBytes);
      const std::size_t count = std::min(bytes.size(), kBlockBytes - filling_.size());
      filling_.append(bytes.substr(0, count));
      bytes.remove_prefix(count);
      if (filling_.size() == kBlockBytes && !blocks_.push(std::exchange(filling_, {}))) return false;
    }
    return !blocks_.is_closed();
  }

  Queue<std::string> blocks_{kQueuedBlocks};
  Queue<std::string> spare_{kQueuedBlocks + 2};  // blocks that were read: a new one costs page faults
  std::string filling_;                          // the writer's
  Result<void> outcome_;                         // the writer's, until it closes the queue
  std::string reading_;
  std::size_t read_ = 0;
  std::jthread writer_;  // last: its destructor waits for the writer
};

}  // namespace

ByteSource piped(std::function<Result<void>(const ByteSink& sink)> write) {
  const auto pipe = std::make_shared<BytePipe>(std::move(write));
  return [pipe](char* into, std::size_t size_max) { return pipe->read(into, size_max); };
}

ByteSource read_ahead(ByteSource source) {
  return piped([source = std::move(source)](const ByteSink& sink) -> Result<void> {
    std::vector<char> block(kBlockBytes);
    for (;;) {
      const auto count = source(block.data(), block.size());
      if (!count) return count.refusal();
      if (*count == 0 || !sink({block.data(), *count})) return {};
    }
  });
}

}  // namespace skein::images
