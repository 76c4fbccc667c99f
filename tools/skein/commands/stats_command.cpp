// stats: what containers use, once or again and again.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <future>
#include <memory>
#include <optional>
#include <ostream>

#include "tools/skein/client/task_containers.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct StatsFlags {
  std::string format;
  bool all = false, once = false, no_trunc = false;
  std::vector<std::string> names;
};

double number_at(const Json& from, const char* pointer) {
  const Json::json_pointer at{pointer};
  return from.contains(at) && from.at(at).is_number() ? from.at(at).get<double>() : 0;
}

// Of one processor: 200% is two of them, as docker counts.
double cpu_percent(const Json& stats) {
  const double used =
      number_at(stats, "/cpu_stats/cpu_usage/total_usage") - number_at(stats, "/precpu_stats/cpu_usage/total_usage");
  const double all =
      number_at(stats, "/cpu_stats/system_cpu_usage") - number_at(stats, "/precpu_stats/system_cpu_usage");
  return used > 0 && all > 0 ? used / all * number_at(stats, "/cpu_stats/online_cpus") * 100 : 0;
}

std::string network_text(const Json& stats) {
  std::int64_t in = 0, out = 0;
  const Json networks = stats.value("networks", Json::object());
  for (const auto& [name, each] : networks.items()) {
    in += each.value("rx_bytes", std::int64_t{0});
    out += each.value("tx_bytes", std::int64_t{0});
  }
  return decimal_size(in, 3) + " / " + decimal_size(out, 3);
}

std::string disk_text(const Json& stats) {
  std::int64_t read = 0, written = 0;
  const Json& counted = stats.at("blkio_stats").at("io_service_bytes_recursive");  // null: nothing is
  for (const Json& each : counted) {
    const std::string operation = each.value("op", std::string{});
    if (operation == "read" || operation == "Read") read += each.value("value", std::int64_t{0});
    if (operation == "write" || operation == "Write") written += each.value("value", std::int64_t{0});
  }
  return decimal_size(read, 3) + " / " + decimal_size(written, 3);
}

void add_row(Listing& out, const Json& stats, bool no_trunc) {
  const double limit = number_at(stats, "/memory_stats/limit");
  const double memory = number_at(stats, "/memory_stats/usage") - number_at(stats, "/memory_stats/stats/inactive_file");
  const std::string id = stats.value("id", std::string{});
  out.add({no_trunc ? id : short_id(id), stats.value("name", std::string{"/"}).substr(1),
           fmt::format("{:.2f}%", cpu_percent(stats)),
           binary_size(static_cast<std::int64_t>(memory)) + " / " + binary_size(static_cast<std::int64_t>(limit)),
           fmt::format("{:.2f}%", limit > 0 ? memory / limit * 100 : 0), network_text(stats), disk_text(stats),
           std::to_string(static_cast<std::int64_t>(number_at(stats, "/pids_stats/current")))});
}

Result<std::vector<std::string>> ids_of_named(const Session& session, const std::vector<std::string>& names) {
  std::vector<std::string> ids;
  Refusal missing;
  for (const std::string& name : names) {
    const Result<Json> container = inspect_container(session, name);
    if (container)
      ids.push_back(container->value("Id", name));
    else
      missing = container.refusal();
  }
  if (ids.empty()) return missing;
  return ids;
}

Result<std::vector<std::string>> containers_of(const Session& session, const StatsFlags& flags) {
  if (!flags.names.empty()) return ids_of_named(session, flags.names);
  const auto containers = session.engine().get(fmt::format("/containers/json?all={}", flags.all));
  if (!containers) return containers.refusal();
  std::vector<std::string> ids;
  for (const Json& container : *containers) ids.push_back(container.at("Id").get<std::string>());
  return ids;
}

// The daemon takes a second for each, so all are asked at once.
Result<std::vector<Json>> measure(const Session& session, const std::vector<std::string>& ids) {
  std::vector<std::future<Result<Json>>> asked;
  for (const std::string& id : ids)
    asked.push_back(std::async(
        std::launch::async, [&session, id] { return session.engine().get("/containers/" + id + "/stats?stream=0"); }));
  std::vector<Json> out;
  std::optional<Refusal> refusal;
  for (auto& each : asked) {
    auto stats = each.get();
    if (stats)
      out.push_back(std::move(*stats));
    else
      refusal = stats.refusal();
  }
  if (refusal && out.empty()) return *refusal;
  return out;
}

int stats(Session& session, const StatsFlags& flags) {
  const auto options = parse_listing(flags.format, false);
  if (!options) return session.complain(options.refusal().text);
  while (true) {
    const auto ids = containers_of(session, flags);
    if (!ids) return session.fail(ids.refusal());
    const auto measured = measure(session, *ids);
    if (!measured) return session.fail(measured.refusal());
    Listing out{{{"CONTAINER ID", "ID"},
                 {"NAME", "Name"},
                 {"CPU %", "CPUPerc"},
                 {"MEM USAGE / LIMIT", "MemUsage"},
                 {"MEM %", "MemPerc"},
                 {"NET I/O", "NetIO"},
                 {"BLOCK I/O", "BlockIO"},
                 {"PIDS", "PIDs"}}};
    for (const Json& each : *measured) add_row(out, each, flags.no_trunc);
    if (session.console.terminal && !flags.once) session.console.out << "\x1b[H\x1b[2J";
    const int code = session.show(out, *options);
    session.console.out.flush();
    if (flags.once || code != kDone || !session.console.out) return code;
    if (ids->empty()) session.console.pause(std::chrono::seconds{1});  // otherwise the daemon sets the pace
  }
}

}  // namespace

void add_stats_command(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("stats", "Display a live stream of container resource usage statistics");
  const auto flags = std::make_shared<StatsFlags>();
  command->add_flag("-a,--all", flags->all, "Show all containers (default shows just running)");
  command->add_flag("--no-stream", flags->once, "Disable streaming stats and only pull the first result");
  command->add_flag("--no-trunc", flags->no_trunc, "Do not truncate output");
  command->add_option("--format", flags->format, "Format output: table, json or a Go template");
  command->add_option("containers", flags->names);
  command->callback([=, &session] { session.action = [=, &session] { return stats(session, *flags); }; });
}

}  // namespace skein::cli
