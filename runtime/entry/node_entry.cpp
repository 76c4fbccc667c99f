#include "runtime/entry/node_entry.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "events/base/ascii.h"

namespace skein::entry {
namespace {

using std::chrono::milliseconds;
constexpr milliseconds kBusyPoll{100};
constexpr milliseconds kCountPoll{1000};
constexpr milliseconds kAlivePoll{5000};
constexpr milliseconds kRetryFirst{50};
constexpr milliseconds kRetryMax{5000};
constexpr std::size_t kSingleQuestionsMax = 20;
constexpr int kRefusedCertificatesMax = 10;  // in one attempt

}  // namespace

NodeEntry::~NodeEntry() {
  gate_.refuse();
  watcher_.close();
  owner_.close();
}

void NodeEntry::report_to(Report report) {
  owner_.post([this, report = std::move(report)] {
    report_ = report;
    told_ = served_ = 0;
    last_report_.clear();
  });
}

void NodeEntry::apply(std::shared_ptr<const RouteChanges> changes) {
  owner_.post([this, changes = std::move(changes)] {
    plan_.add(*changes);
    requests_.follow(changes);
    probes_.follow(*changes);
    for (const EntryRoute& route : changes->routes())  // former tasks may have failed the requests so far
      if (const auto known = plan_.content().backends.find(route.key()); known != plan_.content().backends.end())
        backends_.erase(backend_name(known->second.number));
    has_requests_ = true;
    if (changes->complete()) refused_certificates_.clear();
    for (const EntryCertificate& one : changes->certificates()) refused_certificates_.erase(one.host());
    for (const std::string& host : changes->certificates_gone()) refused_certificates_.erase(host);
    told_ = changes->number();
    queue_sync();
  });
}

void NodeEntry::clear() {
  owner_.post([this] {
    plan_ = {};
    probes_ = {};
    is_loaded_ = false;
    ++timer_;
    haproxy_.end();
    requests_.clear();
  });
}

void NodeEntry::queue_sync() {
  if (!std::exchange(sync_queued_, true)) owner_.post([this] { sync(); });
}

// ---- changing HAProxy ----------------------------------------------------------------------------------------------

void NodeEntry::sync() {
  sync_queued_ = false;
  if (gate_.is_closed()) return;
  const ProxySteps steps = plan_.is_whole() ? plan_.take() : ProxySteps{};
  if (plan_.is_whole()) served_ = told_;
  shrunk_.insert(steps.shrunk.begin(), steps.shrunk.end());
  const Result<void> done = carry_out(steps);
  const std::string failure = done ? "" : done.refusal().text;
  if (failure != failure_ && !done) spdlog::warn("routes: cannot serve them error={:?}", failure);
  if (failure != failure_ && done) spdlog::info("routes: the proxy serves them");
  failure_ = failure;
  retry_ = done ? milliseconds{0} : std::clamp(retry_ * 2, kRetryFirst, kRetryMax);
  look();
}

Result<void> NodeEntry::carry_out(const ProxySteps& steps) {
  const bool runs = haproxy_.master().alive();
  if (runs && is_loaded_ && !steps.reloads) {
    Result<void> done = run_commands(steps);
    if (done) return done;
    spdlog::warn("routes: reloading the proxy error={:?}", done.refusal().text);
  }
  is_loaded_ = false;
  return plan_.content().backends.empty() ? Result<void>{} : load();
}

Result<void> NodeEntry::run_commands(const ProxySteps& steps) {
  haproxy_.limit_log();
  const std::optional<Workers> workers = haproxy_.workers();
  if (!workers || !haproxy_.ask(workers->current, "show version")) {
    if (workers) silent_worker_ = workers->current;
    return Refusal{Errc::fault, "haproxy does not answer"};
  }
  for (const ProxyCommand& command : steps.commands) {
    const Result<std::string> answer = haproxy_.ask(workers->current, command.text);
    if (!answer) return answer.refusal();
    const std::string text = trimmed(*answer);
    const bool has_worked = command.success.empty() ? text.empty() : text.find(command.success) != text.npos;
    // Only the first lines, because the others may have a key.
    if (!has_worked && !command.may_fail)
      return Refusal{Errc::fault,
                     command.text.substr(0, command.text.find('\n')) + ": " + text.substr(0, text.find('\n'))};
  }
  return {};
}

// A certificate that HAProxy refuses must not keep the other hosts from being served.
Result<void> NodeEntry::load() {
  plan_.renew_spares();
  Result<void> loaded = haproxy_.load(plan_.content());
  for (int attempt = 0; !loaded && attempt < kRefusedCertificatesMax; ++attempt) {
    const auto is_named = [&loaded](const auto& each) {
      return loaded.refusal().text.find(certificate_file(each.first) + "'") != std::string::npos;
    };
    const auto named = std::ranges::find_if(plan_.content().certificates, is_named);
    if (named == plan_.content().certificates.end()) break;
    const std::string host = named->first;
    refused_certificates_[host] = loaded.refusal().text;
    plan_.drop_certificate(host);
    loaded = haproxy_.load(plan_.content());
  }
  watch_master();
  is_loaded_ = static_cast<bool>(loaded);
  if (!loaded) return loaded;
  meter_.restart();
  backends_.clear();
  dropped_lines_ = 0;
  requests_.read_from(haproxy_.open_requests());
  if (silent_worker_ != 0) haproxy_.kill_if_silent(std::exchange(silent_worker_, 0));
  return loaded;
}

void NodeEntry::watch_master() {
  const ProcessName master = haproxy_.master();
  if (master.pid == 0 || std::exchange(watched_, master.pid) == master.pid) return;
  watcher_.watch_process(master, [this, master] {
    owner_.post([this, master] {
      if (haproxy_.master().pid != master.pid) return;
      spdlog::warn("routes: the proxy has ended, starting it again pid={}", master.pid);
      queue_sync();
    });
  });
}

// ---- reporting -----------------------------------------------------------------------------------------------------

// Deletes the servers that have finished their requests, and returns the tasks of the others.
std::set<std::string> NodeEntry::find_busy(const Workers& workers) {
  const bool asks_once = looks_everywhere_ || shrunk_.size() > kSingleQuestionsMax;
  const std::set<std::string> questions = asks_once ? std::set<std::string>{"-1"} : shrunk_;
  std::vector<std::uint64_t> all = workers.old;
  all.push_back(workers.current);
  std::set<std::string> busy;
  shrunk_.clear();
  for (const std::uint64_t worker : all) {
    for (const std::string& question : questions) {
      const Result<std::string> answer = haproxy_.ask(worker, "show stat " + question + " 4 -1");
      for (const ServerCounters& one : parse_servers(answer ? *answer : "")) {
        if (plan_.is_target(one.backend, one.server)) continue;
        if (one.active > 0 && plan_.is_lost(one.backend, one.server))
          std::ignore = haproxy_.ask(worker, "shutdown sessions server " + one.backend + "/" + one.server);
        if (one.active > 0) busy.insert(task_of_server(one.server));
        if (one.active == 0 && (worker != workers.current || !is_loaded_)) continue;
        const Result<std::string> deleted =
            one.active > 0 ? std::string{} : haproxy_.ask(worker, "del server " + one.backend + "/" + one.server);
        if (!deleted || deleted->find("Server deleted") == std::string::npos) shrunk_.insert(one.backend);
      }
    }
  }
  looks_everywhere_ = false;
  return busy;
}

void NodeEntry::count_traffic(const Workers& workers, RouteReport& report) {
  meter_.keep_only(plan_.counted());
  for (const std::string& backend : plan_.counted()) {
    const Result<std::string> answer = haproxy_.ask(workers.current, "show stat " + backend + " 4 -1");
    if (!answer || !answer->starts_with("# ")) continue;
    const std::vector<ServerCounters> servers = parse_servers(*answer);
    std::vector<TaskTraffic> traffic = meter_.increments(backend, servers);
    // The leader must be able to tell a node without requests from one that is silent.
    for (const ServerCounters& one : servers)
      if (traffic.empty() && plan_.is_target(backend, one.server))
        traffic.emplace_back().set_task_id(task_of_server(one.server));
    for (TaskTraffic& one : traffic) *report.add_traffic() = std::move(one);
  }
}

void NodeEntry::count_routes(const Workers& workers, RouteReport& report) {
  next_count_ = std::chrono::steady_clock::now() + kCountPoll * 9 / 10;
  const Result<std::string> answer = haproxy_.ask(workers.current, "show stat -1 2 -1");
  const auto before = std::exchange(backends_, parse_backends(answer ? *answer : ""));
  const std::map<std::string, RequestFigures> timed = requests_.take_unreported();
  has_requests_ = false;
  for (const auto& [key, backend] : plan_.content().backends) {
    const std::string name = backend_name(backend.number);
    const auto was = before.find(name);
    const auto is = backends_.find(name);
    has_requests_ |= is != backends_.end() && (was == before.end() || is->second.requests() > was->second.requests());
    if (was == before.end() || is == backends_.end() || is->second.requests() <= was->second.requests()) continue;
    if (backend.route.refuses() || backend.route.spec().maintenance()) continue;  // these answer 503 on purpose
    RouteTraffic& traffic = *report.add_routes();
    traffic.set_key(key);
    traffic.set_requests(is->second.requests() - was->second.requests());
    traffic.set_failed(is->second.failed() - std::min(is->second.failed(), was->second.failed()));
    if (const auto figures = timed.find(key); figures != timed.end())
      *traffic.mutable_times() = figures->second.times();
  }
  if (!has_requests_ && timed.empty()) return;
  const Result<std::string> info = haproxy_.ask(workers.current, "show info");
  if (const std::uint64_t dropped = parse_dropped_lines(info ? *info : ""); dropped > dropped_lines_)
    requests_.note_lost(dropped - std::exchange(dropped_lines_, dropped));
}

std::string NodeEntry::problem() const {
  if (!failure_.empty() || refused_certificates_.empty()) return failure_;
  const auto& [host, why] = *refused_certificates_.begin();
  return "the certificate of " + host + " is not served: " + why;
}

void NodeEntry::look() {
  RouteReport report;
  const bool counts = is_loaded_ && std::chrono::steady_clock::now() >= next_count_;
  const bool asks =
      haproxy_.master().alive() && (counts || looks_everywhere_ || !shrunk_.empty() || !plan_.counted().empty());
  const std::optional<Workers> workers = asks ? haproxy_.workers() : std::nullopt;
  if (workers) {
    if (is_loaded_) count_traffic(*workers, report);
    if (counts) count_routes(*workers, report);
    for (const std::string& task : find_busy(*workers)) report.add_busy(task);
  }
  if (plan_.content().backends.empty() && (report.busy().empty() || !is_loaded_) && plan_.is_whole()) {
    if (haproxy_.master().pid != 0) haproxy_.end();
    if (is_loaded_) requests_.read_from({});
    is_loaded_ = false;
    report.clear_busy();
  }
  if (!haproxy_.master().alive()) shrunk_.clear();
  if (is_loaded_) probes_.probe(haproxy_.namespace_path(plan_.content()), report);
  report.set_number(served_);
  report.set_problem(problem());
  const bool is_busy = !report.busy().empty();
  const bool is_news = std::exchange(last_report_, report.SerializeAsString()) != report.SerializeAsString();
  if (report_ && served_ != 0 && (is_news || !report.traffic().empty() || !report.routes().empty()))
    report_(std::move(report));
  ++timer_;
  if (retry_.count() > 0) return look_after(retry_);
  if (is_busy || !shrunk_.empty() || !plan_.counted().empty() || (is_loaded_ && (has_requests_ || probes_.has_work())))
    return look_after(is_busy ? kBusyPoll : kCountPoll);
  if (is_loaded_) look_after(kAlivePoll);
}

void NodeEntry::look_after(milliseconds pause) {
  owner_.post_after(pause, [this, timer = timer_] {
    if (timer == timer_) queue_sync();
  });
}

void end_entry_proxy(const std::string& exec_root) {
  const Gate gate;
  HaproxyProcess{exec_root, gate}.end();
}

}  // namespace skein::entry
