#include "runtime/wire/images/image_client.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstring>

#include "events/proto/images.grpc.pb.h"
#include "runtime/system/watcher.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/live_calls.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kImageAdviceTime{2};
constexpr std::int64_t kReadCheckMs = 30'000;

// Cancels a call that is in the same read at two checks. A sender whose disk hangs still answers gRPC's pings.
class ReadTimeout {
 public:
  explicit ReadTimeout(grpc::ClientContext& call) : call_{call} { check_later(); }

  bool read(grpc::ClientReader<wire::ImagePart>& stream, wire::ImagePart& into) {
    ++steps_;
    const bool has_part = stream.Read(&into);
    ++steps_;
    return has_part;
  }
  bool has_expired() const { return has_expired_; }

 private:
  void check_later() {
    watcher_.after(kReadCheckMs, [this, before = steps_.load()] {
      if (steps_ != before || before % 2 == 0) return check_later();
      has_expired_ = true;
      call_.TryCancel();
    });
  }

  grpc::ClientContext& call_;
  std::atomic<std::uint64_t> steps_{0};  // odd during a read
  std::atomic<bool> has_expired_{false};
  Watcher watcher_;  // last: its destructor ends the checks
};

// The parts of one stream as an archive that can be read at any pace.
class PartReader {
 public:
  PartReader(grpc::ClientReader<wire::ImagePart>& stream, const std::string& addr, ReadTimeout& timeout)
      : stream_{stream}, addr_{addr}, timeout_{timeout} {}

  // Reads the next part if necessary. Returns false at the end of the archive.
  Result<bool> next() {
    while (at_ == part_.archive().size()) {
      at_ = 0;
      if (ended_) return false;
      if (timeout_.read(stream_, part_)) continue;
      ended_ = true;
      part_.Clear();
      if (const grpc::Status status = stream_.Finish(); !status.ok())
        return timeout_.has_expired() ? Refusal{Errc::unavailable, addr_ + " has stopped sending the image"}
                                      : refusal_of(status, addr_);
    }
    return true;
  }
  const std::string& image_id() const { return part_.image_id(); }
  Result<std::size_t> read(char* into, std::size_t size_max) {
    const Result<bool> more = next();
    if (!more) return more.refusal();
    const std::size_t size = std::min(size_max, part_.archive().size() - at_);
    std::memcpy(into, part_.archive().data() + at_, size);
    at_ += size;
    return size;
  }
  void end() {
    if (!ended_) (void)stream_.Finish();
  }

 private:
  grpc::ClientReader<wire::ImagePart>& stream_;
  const std::string& addr_;
  ReadTimeout& timeout_;
  wire::ImagePart part_;
  std::size_t at_ = 0;
  bool ended_ = false;
};

}  // namespace

ImageClient::ImageClient() : calls_{std::make_unique<LiveCalls>()} {}
ImageClient::~ImageClient() { stop(); }
void ImageClient::stop() { calls_->end(); }

ImageClient::Locate ImageClient::locator(const std::string& addr, const Credentials& mine) {
  const std::shared_ptr<wire::Images::Stub> stub =
      wire::Images::NewStub(open_channel(addr, kManagerForNodes, client_tls(mine)));
  return [this, stub, addr](const wire::ImageQuestion& question) -> Result<wire::ImageAdvice> {
    grpc::ClientContext context;
    say_versions(context);
    context.set_deadline(std::chrono::system_clock::now() + kImageAdviceTime);
    const LiveCalls::Entry entry{*calls_, context};
    wire::ImageAdvice advice;
    if (const grpc::Status status = stub->Locate(&context, question, &advice); !status.ok())
      return refusal_of(status, addr);
    return advice;
  };
}

Result<void> ImageClient::fetch(const Sender& from, const Credentials& mine, const wire::ImageWanted& wanted,
                                const Take& take, const std::stop_token& stop) {
  const auto& [addr, node_id] = from;
  const auto stub =
      wire::Images::NewStub(open_channel(addr, node_id.empty() ? kManagerForNodes : node_id, client_tls(mine)));
  grpc::ClientContext context;
  say_versions(context);
  const LiveCalls::Entry entry{*calls_, context};
  const std::stop_callback cancel{stop, [&context] { context.TryCancel(); }};
  const auto stream = stub->Fetch(&context, wanted);
  ReadTimeout timeout{context};
  PartReader parts{*stream, addr, timeout};
  const Result<bool> begun = parts.next();
  Result<void> taken = begun ? Result<void>{} : begun.refusal();
  if (begun) {
    const std::string id = parts.image_id();
    taken = take(id, [&](char* into, std::size_t size_max) { return parts.read(into, size_max); });
  }
  context.TryCancel();  // in case the rest is not needed
  parts.end();
  return taken;
}

}  // namespace skein
