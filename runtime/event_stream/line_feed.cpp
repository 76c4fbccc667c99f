#include "runtime/event_stream/line_feed.h"

#include <algorithm>
#include <utility>

#include "runtime/api/api_context.h"
#include "runtime/api/reader_gateway.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kFeedLookEvery{250};  // how often the thread checks whether to end
constexpr std::chrono::microseconds kPauseForEach{25}, kPauseMax{50000};
constexpr std::size_t kKeptBytesMax = std::size_t{4} * 1024 * 1024;

}  // namespace

LineFeed::LineFeed(std::shared_ptr<Gateway> gateway, std::string source)
    : gateway_{std::move(gateway)},
      source_{std::move(source)},
      first_{skein::next(read(*gateway_, [](const View& view) { return view.index(); }))} {}

LineFeed::~LineFeed() {
  ending_ = true;
  if (thread_.joinable()) thread_.join();
}

void LineFeed::run() {
  const auto tail = gateway_->tail(first_);
  while (!ending_) {
    auto records = tail->next(kFeedLookEvery);
    if (!records) return fail(records.refusal());
    if (records->empty()) continue;
    publish(std::make_shared<LineBatch>(*records, source_));
    std::this_thread::sleep_for(std::min(kPauseMax, kPauseForEach * weak_from_this().use_count()));
  }
}

void LineFeed::fail(const Refusal& why) {
  {
    const std::lock_guard lock{mutex_};
    ended_ = why;
  }
  changes_.change();
}

void LineFeed::publish(LineBatchPtr batch) {
  const std::deque<LineBatchPtr> old = keep(std::move(batch));  // freed after the lock is released
  changes_.change();
}

// Returns those that are no longer kept.
std::deque<LineBatchPtr> LineFeed::keep(LineBatchPtr batch) {
  std::deque<LineBatchPtr> old;
  const std::lock_guard lock{mutex_};
  kept_bytes_ += batch->bytes();
  kept_.push_back(std::move(batch));
  while (kept_bytes_ > kKeptBytesMax && kept_.size() > 1) {
    kept_bytes_ -= kept_.front()->bytes();
    old.push_back(std::move(kept_.front()));
    kept_.pop_front();
  }
  first_ = kept_.front()->first();
  return old;
}

LineBatchPtr LineFeed::find(LogIndex at) const {
  const auto found = std::ranges::upper_bound(kept_, at, {}, [](const LineBatchPtr& batch) { return batch->next(); });
  return found != kept_.end() && (*found)->first() <= at ? *found : nullptr;
}

bool LineFeed::has_left(LogIndex at) const {
  const std::shared_lock lock{mutex_};
  return at < first_;
}

Result<LineBatchPtr> LineFeed::next(LogIndex at, std::chrono::milliseconds wait) {
  std::call_once(started_, [this] { thread_ = std::thread{[this] { run(); }}; });
  const auto end = std::chrono::steady_clock::now() + wait;
  for (;;) {
    const std::uint32_t seen = changes_.now();
    {
      const std::shared_lock lock{mutex_};
      if (LineBatchPtr found = find(at)) return found;
      if (ended_) return *ended_;
      if (at < first_) return LineBatchPtr{};
    }
    const auto left = end - std::chrono::steady_clock::now();
    if (left.count() <= 0) return LineBatchPtr{};
    changes_.wait(seen, left);
  }
}

std::shared_ptr<LineFeed> LineFeeds::of(const std::shared_ptr<Gateway>& gateway, const std::string& source) {
  const std::lock_guard lock{mutex_};
  std::shared_ptr<LineFeed> feed = newest_.lock();
  if (feed && origin_ == gateway.get()) return feed;
  newest_ = feed = std::make_shared<LineFeed>(for_readers_ ? reader_gateway(gateway) : gateway, source);
  origin_ = gateway.get();
  return feed;
}

}  // namespace skein
