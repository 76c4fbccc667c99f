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
constexpr std::size_t kRunBatchesMax = 128, kRunBytesMax = kKeptBytesMax / 32;

}  // namespace

LineFeed::LineFeed(std::shared_ptr<Gateway> gateway, std::string source)
    : gateway_{std::move(gateway)},
      source_{std::move(source)},
      kept_{Kept{skein::next(read(*gateway_, [](const View& view) { return view.index(); }))}} {}

LineFeed::~LineFeed() {
  gate_.refuse();
  reader_.close();
}

void LineFeed::run() {
  const auto tail = gateway_->tail(kept_.get()->first);
  while (!gate_.is_closed()) {
    const auto records = tail->next(kFeedLookEvery);
    if (records && records->empty()) continue;
    Kept kept = *kept_.get();
    if (records)
      kept.add(std::make_shared<LineBatch>(*records, source_));
    else
      kept.ended = records.refusal();
    kept_.set(std::move(kept));
    changes_.change();
    if (!records) return;
    gate_.wait_for(std::min(kPauseMax, kPauseForEach * weak_from_this().use_count()));
  }
}

void LineFeed::Kept::add(LineBatchPtr batch) {
  Run last;
  if (!runs.empty() && runs.back()->batches.size() < kRunBatchesMax &&
      runs.back()->bytes + batch->bytes() <= kRunBytesMax) {
    last = *runs.back();
    runs.pop_back();
  }
  bytes += batch->bytes();
  last.bytes += batch->bytes();
  last.batches.push_back(std::move(batch));
  runs.push_back(std::make_shared<const Run>(std::move(last)));
  while (bytes > kKeptBytesMax && runs.size() > 1) {
    bytes -= runs.front()->bytes;
    runs.erase(runs.begin());
  }
  first = runs.front()->batches.front()->first();
}

LineBatchPtr LineFeed::Kept::find(LogIndex at) const {
  const auto run =
      std::ranges::upper_bound(runs, at, {}, [](const auto& each) { return each->batches.back()->next(); });
  if (run == runs.end() || at < first) return nullptr;
  return *std::ranges::upper_bound((*run)->batches, at, {}, [](const LineBatchPtr& batch) { return batch->next(); });
}

bool LineFeed::has_left(LogIndex at) const { return at < kept_.get()->first; }

Result<LineBatchPtr> LineFeed::next(LogIndex at, std::chrono::milliseconds wait) {
  if (!started_ && !started_.exchange(true)) reader_.post([this] { run(); });
  const auto end = std::chrono::steady_clock::now() + wait;
  for (;;) {
    const std::uint32_t seen = changes_.now();
    {
      const auto kept = kept_.get();
      if (LineBatchPtr found = kept->find(at)) return found;
      if (kept->ended) return *kept->ended;
      if (at < kept->first) return LineBatchPtr{};
    }
    const auto left = end - std::chrono::steady_clock::now();
    if (left.count() <= 0) return LineBatchPtr{};
    changes_.wait(seen, left);
  }
}

std::shared_ptr<LineFeed> LineFeeds::of(const std::shared_ptr<Gateway>& gateway, const std::string& source) {
  return owner_.call([&] {
    std::shared_ptr<LineFeed> feed = newest_.lock();
    if (feed && origin_ == gateway.get()) return feed;
    newest_ = feed = std::make_shared<LineFeed>(for_readers_ ? reader_gateway(gateway) : gateway, source);
    origin_ = gateway.get();
    return feed;
  });
}

}  // namespace skein
