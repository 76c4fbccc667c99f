#include "runtime/entry/request_log.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

#include "events/domain/request_figures.h"
#include "events/domain/usage_steps.h"
#include "runtime/entry/request_line.h"

namespace skein::entry {
namespace {

constexpr std::chrono::milliseconds kGatherLines{50};  // so that HAProxy wakes no reader for each request
constexpr std::size_t kPipeBlockBytes = 64 << 10;      // the smallest budget has files of this size
constexpr std::int64_t kMs_ns = 1'000'000;
constexpr std::int64_t kExpiryEveryMax_ns = 3600 * kSecondNs;

std::size_t bytes_in_pipe(const UniqueFd& pipe) {
  int bytes = 0;
  return ::ioctl(pipe.get(), FIONREAD, &bytes) == 0 ? static_cast<std::size_t>(bytes) : 0;
}

// A line does not span two pages of the pipe, so a full one has unused parts.
bool is_nearly_full(const UniqueFd& pipe) {
  return std::cmp_greater(bytes_in_pipe(pipe), ::fcntl(pipe.get(), F_GETPIPE_SZ) / 4 * 3);
}

}  // namespace

RequestLog::RequestLog(std::string folder, RequestBudget budget, const Clock& clock)
    : folder_{std::move(folder)}, budget_{budget}, clock_{clock} {
  if (budget_.is_off()) files_.clear();
  if (!files_.trim(clock_.now())) return;
  expire_later();
  owner_.post([this] { count_stored(); });
}

RequestLog::~RequestLog() {
  owner_.post([this] {
    watcher_.reset();
    pipe_.reset();
  });
  owner_.close();
  searcher_.close();
}

// Rebuilds the last day's figures. Each route is marked as removed until follow() receives it.
void RequestLog::count_stored() {
  const WallTime now = clock_.now();
  read_requests_since(folder_, WallTime{now.ns - usage::kCoarseSpanNs}, [&](std::string_view line) {
    const std::optional<RequestLine> request = parse_request_line(line);
    if (!request || request->key.empty()) return;
    auto route = routes_.find(request->key);
    if (route == routes_.end()) route = routes_.emplace(request->key, Route{.gone_ns = now.ns}).first;
    route->second.series.add(request->at_ms * kMs_ns, request->status, request->answer_ms);
  });
}

// A removed route is kept for an hour, so that `log=off` still applies to its last requests.
void RequestLog::follow(std::shared_ptr<const RouteChanges> changes) {
  owner_.post([this, changes = std::move(changes)] {
    drain();
    const std::int64_t now_ns = clock_.now().ns;
    if (changes->complete() || !changes->routes_gone().empty())
      std::erase_if(routes_, [now_ns](const auto& each) {
        return each.second.gone_ns != 0 && now_ns - each.second.gone_ns > usage::kFineSpanNs;
      });
    if (changes->complete())
      for (auto& [key, route] : routes_) route.gone_ns = route.gone_ns == 0 ? now_ns : route.gone_ns;
    for (const std::string& key : changes->routes_gone())
      if (const auto gone = routes_.find(key); gone != routes_.end()) gone->second.gone_ns = now_ns;
    for (const EntryRoute& changed : changes->routes()) {
      const RouteSpec& spec = changed.spec();
      Route& route = routes_[changed.key()];
      if (!spec.hosts().empty() && !spec.paths().empty()) route.totals.host_path = spec.hosts(0) + spec.paths(0);
      route.totals.service_name = changed.service_name();
      route.logs_nothing = spec.logs_nothing();
      route.unreported.Clear();
      route.gone_ns = 0;
      if (route.since_ns == 0) route.since_ns = now_ns;
    }
  });
}

void RequestLog::read_from(UniqueFd pipe) {
  owner_.post([this, pipe = std::make_shared<UniqueFd>(std::move(pipe))] {
    drain();
    watcher_.reset();
    pipe_ = std::move(*pipe);
    if (!pipe_) return;
    const bool has_overflowed = is_nearly_full(pipe_);  // while no daemon has read it
    drain();
    if (has_overflowed) store(gap_line(clock_.now().ns / kMs_ns, 0));
    watcher_ = std::make_unique<Watcher>();
    await_lines();
  });
}

void RequestLog::note_lost(std::uint64_t count) {
  owner_.post([this, count] {
    lost_ += count;
    store({});
  });
}

void RequestLog::clear() {
  owner_.post([this] {
    watcher_.reset();
    pipe_.reset();
    routes_.clear();
    lost_ = 0;
    files_.clear();
  });
}

void RequestLog::await_lines() {
  watcher_->when_readable(pipe_.get(), [this, watcher = watcher_.get()] {
    watcher->after(kGatherLines.count(), [this, watcher] {
      owner_.post([this, watcher] {
        if (watcher != watcher_.get()) return;
        drain();
        await_lines();
      });
    });
  });
}

// Reads what the pipe has at this moment.
void RequestLog::drain() {
  for (std::size_t left = pipe_ ? bytes_in_pipe(pipe_) : 0; left > 0;) {
    const std::size_t kept = unread_.size(), wanted = std::min(left, kPipeBlockBytes - kept);
    unread_.resize_and_overwrite(kept + wanted, [&](char* data, std::size_t) {
      return kept + static_cast<std::size_t>(std::max<ssize_t>(::read(pipe_.get(), data + kept, wanted), 0));
    });
    if (unread_.size() == kept) return unread_.clear();
    left -= unread_.size() - kept;
    take_lines();
  }
}

void RequestLog::take_lines() {
  std::string stored;
  stored.reserve(unread_.size());
  std::string_view rest = unread_;
  for (std::size_t end = 0; (end = rest.find('\n')) != rest.npos; rest.remove_prefix(end + 1))
    if (count(rest.substr(0, end))) stored += rest.substr(0, end + 1);
  unread_.erase(0, unread_.size() - rest.size());
  store(stored);
}

bool RequestLog::count(std::string_view line) {
  const std::optional<RequestLine> request = parse_request_line(line);
  if (!request || request->key.empty()) return request.has_value();
  const auto found = routes_.find(request->key);
  if (found == routes_.end()) return false;
  Route& route = found->second;
  ++route.totals.by_status[request->status];
  route.totals.sum_ms += request->answer_ms;
  add_request(route.totals.figures, request->status, request->answer_ms);
  add_request(route.unreported, request->status, request->answer_ms);
  route.series.add(request->at_ms * kMs_ns, request->status, request->answer_ms);
  return !route.logs_nothing;
}

void RequestLog::store(std::string_view lines) {
  if (budget_.is_off()) return void(lost_ = 0);
  const WallTime now = clock_.now();
  if (lost_ > 0 && files_.append(gap_line(now.ns / kMs_ns, lost_), now)) lost_ = 0;
  if (lines.empty()) return;
  const bool is_written = files_.append(lines, now);
  if (!is_written && !is_failing_)
    spdlog::warn("routes: cannot store requests error={:?}", std::generic_category().message(errno));
  is_failing_ = !is_written;
  if (!is_written) lost_ += static_cast<std::uint64_t>(std::ranges::count(lines, '\n'));
  expire_later();
}

void RequestLog::expire_later() {
  if (std::exchange(awaits_expiry_, true)) return;
  owner_.post_after(std::chrono::nanoseconds{std::clamp(budget_.age_ns / 16, kSecondNs, kExpiryEveryMax_ns)}, [this] {
    awaits_expiry_ = false;
    if (files_.trim(clock_.now())) expire_later();
  });
}

NodeUsage RequestLog::usage_for(const UsageRequest& request) const {
  const std::int64_t now_ns = clock_.now().ns, step_ns = usage::step_of_span(request.span_ns());
  NodeUsage out;
  RequestSteps steps;
  const std::string prefix = request.service_id().empty() ? "" : request.service_id() + ".";
  for (auto at = routes_.lower_bound(prefix); at != routes_.end() && at->first.starts_with(prefix); ++at) {
    const Route& route = at->second;
    if (request.span_ns() != 0) route.series.add_steps_to(steps, request.span_ns(), now_ns);
    RouteUsage usage = route.series.last_minute(now_ns, route.since_ns);
    usage.set_key(at->first);
    if (usage.figures().requests() > 0) *out.add_routes() = std::move(usage);
  }
  for (auto& [at_ns, figures] : steps) {
    RequestPoint& point = *out.add_request_points();
    point.set_at_ns(at_ns);
    point.set_per_second(requests_per_second(figures, at_ns, std::min(at_ns + step_ns, now_ns)));
    *point.mutable_figures() = std::move(figures);
  }
  return out;
}

void RequestLog::ask(UsageRequest request, std::function<void(const NodeUsage&)> answer) {
  owner_.post([this, request = std::move(request), answer = std::move(answer)] {
    drain();
    if (!request.has_search()) return answer(request.routes() ? usage_for(request) : NodeUsage{});
    searcher_.post([this, request, answer, lost = lost_, is_entry = static_cast<bool>(pipe_)] {
      NodeUsage out;
      FoundRequests& found = *out.mutable_found() = search_requests(folder_, request.search());
      found.set_stores_nothing(budget_.is_off() && is_entry);
      if (lost > 0 && request.search().before() == 0) {
        RequestGap& gap = *found.add_gaps();
        gap.set_until_ns(clock_.now().ns);
        gap.set_count(lost);
      }
      answer(out);
    });
  });
}

void RequestLog::end_answers() {
  owner_.call([] {});
  searcher_.close();
}

std::map<std::string, RequestFigures> RequestLog::take_unreported() {
  return owner_.call([this] {
    drain();
    std::map<std::string, RequestFigures> taken;
    for (auto& [key, route] : routes_)
      if (route.unreported.requests() > 0) taken[key] = std::exchange(route.unreported, {});
    return taken;
  });
}

std::vector<RouteTotals> RequestLog::totals() {
  return owner_.call([this] {
    drain();
    std::vector<RouteTotals> all;
    for (const auto& [key, route] : routes_)
      if (route.gone_ns == 0) all.push_back(route.totals);
    return all;
  });
}

}  // namespace skein::entry
