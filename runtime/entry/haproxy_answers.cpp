#include "runtime/entry/haproxy_answers.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "events/base/text.h"
#include "runtime/entry/haproxy_config.h"

namespace skein::entry {
namespace {

// Adds up columns of one row.
struct StatSum {
  const std::map<std::string_view, std::size_t>& columns;
  const std::vector<std::string_view>& fields;
  std::uint64_t operator()(std::initializer_list<std::string_view> names) const {
    std::uint64_t total = 0;
    for (const std::string_view name : names)
      if (const auto column = columns.find(name); column != columns.end() && column->second < fields.size())
        total += leading_number<std::uint64_t>(fields[column->second]);
    return total;
  }
};

template <class Take>
void each_stat_row(std::string_view answer, const Take& take) {
  std::map<std::string_view, std::size_t> columns;
  for (const std::string_view line : split_fields<std::string_view>(answer, '\n')) {
    const std::vector<std::string_view> fields = split_fields<std::string_view>(line, ',');
    if (line.starts_with("# "))
      for (std::size_t i = 0; i < fields.size(); ++i) columns[fields[i]] = i;
    else if (fields.size() >= 2)
      take(fields[0], fields[1], StatSum{columns, fields});
  }
}

}  // namespace

std::optional<Workers> parse_workers(std::string_view answer) {
  Workers workers;
  std::multimap<std::uint64_t, std::uint64_t> by_age;  // the reloads since each began
  for (const std::string_view line : split_fields<std::string_view>(answer, '\n')) {
    std::vector<std::string_view> words = split_fields<std::string_view>(line, ' ');
    std::erase(words, "");
    if (words.size() < 3) continue;
    const auto reloads = leading_number<std::uint64_t>(words[2]);
    if (words[1] == "master") workers.reloads = reloads;
    if (words[1] == "worker") by_age.emplace(reloads, leading_number<std::uint64_t>(words[0]));
  }
  // The youngest serves, although version 3.2 lists it among the old ones after a reload has failed.
  for (const auto& [age, pid] : by_age) {
    if (workers.current == 0)
      workers.current = pid;
    else
      workers.old.push_back(pid);
  }
  return workers.current == 0 ? std::nullopt : std::optional{workers};
}

std::vector<ServerCounters> parse_servers(std::string_view answer) {
  std::vector<ServerCounters> servers;
  each_stat_row(answer, [&](std::string_view backend, std::string_view server, const StatSum& sum) {
    if (!server.contains('_')) return;
    const std::uint64_t failed = sum({"hrsp_5xx", "eresp", "econ", "wretr", "wredis"});
    const std::uint64_t ended = failed + sum({"hrsp_1xx", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx"});
    const std::uint64_t active = sum({"scur"}), begun = sum({"stot"});
    servers.push_back({std::string{backend}, std::string{server}, active, ended, failed,
                       std::min(active, begun - std::min(begun, ended)), sum({"rtime"})});
  });
  return servers;
}

std::map<std::string, RouteTraffic> parse_backends(std::string_view answer) {
  std::map<std::string, RouteTraffic> backends;
  each_stat_row(answer, [&](std::string_view backend, std::string_view, const StatSum& sum) {
    RouteTraffic& traffic = backends[std::string{backend}];
    traffic.set_failed(sum({"hrsp_5xx"}));
    traffic.set_requests(sum({"hrsp_1xx", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_5xx"}));
  });
  return backends;
}

std::uint64_t parse_dropped_lines(std::string_view answer) {
  constexpr std::string_view kName = "\nDroppedLogs: ";
  const std::size_t at = answer.find(kName);
  return at == answer.npos ? 0 : leading_number<std::uint64_t>(answer.substr(at + kName.size()));
}

std::vector<TaskTraffic> TrafficMeter::increments(const std::string& backend, const std::vector<ServerCounters>& now) {
  const bool is_first = !last_.contains(backend);
  auto before = std::exchange(last_[backend], {});
  std::vector<TaskTraffic> traffic;
  for (const ServerCounters& server : now) {
    last_[backend][server.server] = server;
    ServerCounters old = before[server.server];
    if (old.requests > server.requests || old.failed > server.failed) old = {};  // it was deleted and added again
    if (is_first || (server.requests == old.requests && server.unanswered == 0 && old.unanswered == 0)) continue;
    TaskTraffic& one = traffic.emplace_back();
    one.set_task_id(task_of_server(server.server));
    one.set_requests(server.requests - old.requests);
    one.set_failed(server.failed - old.failed);
    one.set_unanswered(server.unanswered);
    one.set_answer_ms(static_cast<std::uint32_t>(server.answer_ms));
  }
  return traffic;
}

void TrafficMeter::restart() {
  for (auto& [backend, servers] : last_) servers.clear();
}

}  // namespace skein::entry
