#include "runtime/api/handlers/container_filters.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "runtime/api/handlers/label_list.h"
#include "runtime/api/json/containers/container_networks_json.h"
#include "runtime/api/json/enum_names.h"

namespace skein {
namespace {

constexpr std::array<std::string_view, 7> kStates{"created",  "running", "paused", "restarting",
                                                  "removing", "exited",  "dead"};
constexpr std::array<std::string_view, 4> kHealths{"none", "starting", "healthy", "unhealthy"};

Refusal invalid_filter(const std::string& key, const std::string& value) {
  return {Errc::invalid, "invalid filter '" + key + "=" + value + "'"};
}

template <class Words>
Result<void> check(const Filters& filters, const char* key, const Words& known) {
  for (const std::string& value : filters.values(key))
    if (std::find(known.begin(), known.end(), value) == known.end()) return invalid_filter(key, value);
  return {};
}

template <class Ranges>
bool covers(const Ranges& ranges, std::uint32_t port, std::string_view protocol) {
  return std::any_of(ranges.begin(), ranges.end(), [&](const auto& range) {
    return range.first <= port && port <= range.last && range.protocol == protocol;
  });
}

}  // namespace

Result<ContainerFilters> ContainerFilters::parse(const ApiContext& context, const std::string& json,
                                                 NetworkNames networks) {
  auto filters = Filters::parse(json, {"ancestor", "before", "exited", "expose", "health", "id", "is-task", "isolation",
                                       "label", "name", "network", "publish", "since", "status", "volume"});
  if (!filters) return filters.refusal();
  ContainerFilters out{std::move(*filters), std::move(networks)};
  if (auto fine = out.check_words(); !fine) return fine.refusal();
  if (auto found = out.look_up(context); !found) return found.refusal();
  if (auto read = out.read_ports("publish", out.published_); !read) return read.refusal();
  if (auto read = out.read_ports("expose", out.exposed_); !read) return read.refusal();
  return out;
}

Result<void> ContainerFilters::check_words() const {
  if (auto fine = check(filters_, "status", kStates); !fine) return fine;
  if (auto fine = check(filters_, "health", kHealths); !fine) return fine;
  for (const std::string& code : filters_.values("exited"))
    if (static const RE2 kNumber{"-?\\d+"}; !RE2::FullMatch(code, kNumber)) return invalid_filter("exited", code);
  return {};
}

Result<void> ContainerFilters::look_up(const ApiContext& context) {
  const auto tasks = filters_.flag("is-task", false);
  if (!tasks) return tasks.refusal();
  tasks_ = *tasks;
  for (const std::string& name : filters_.values("before")) {
    const auto container = context.containers.find(name);
    if (!container) return container.refusal();
    before_ = std::min(before_, container->created);
  }
  for (const std::string& name : filters_.values("since")) {
    const auto container = context.containers.find(name);
    if (!container) return container.refusal();
    since_ = std::max(since_, container->created);
  }
  for (const std::string& name : filters_.values("ancestor"))
    if (const auto image = context.images.find(name)) images_.insert(image->id);
  return {};
}

// "80", "53/udp", "8000-8010/tcp"
Result<void> ContainerFilters::read_ports(const char* key, std::vector<PortRange>& into) const {
  for (const std::string& typed : filters_.values(key)) {
    PortRange range;
    std::string last, protocol;
    static const RE2 kRange{R"((\d{1,5})(?:-(\d{1,5}))?(?:/(tcp|udp|sctp))?)"};
    if (!RE2::FullMatch(typed, kRange, &range.first, &last, &protocol)) return invalid_filter(key, typed);
    range.last = last.empty() ? range.first : static_cast<std::uint32_t>(std::stoul(last));
    range.protocol = protocol.empty() ? "tcp" : protocol;
    into.push_back(std::move(range));
  }
  return {};
}

bool ContainerFilters::wants(const ContainerRecord& container) const {
  const bool named = filters_.matches("name", container.name) || filters_.matches("name", "/" + container.name);
  const bool in_time = container.created < before_ && since_ < container.created;
  const bool of_kind = !filters_.has("is-task") || is_standalone(container) != tasks_;
  return named && in_time && of_kind && filters_.matches("id", container.id) &&
         filters_.exact("isolation", "default") && filters_.labels("label", label_list(container_labels(container))) &&
         is_in_state(container) && is_of_image(container) && is_on_network(container) && has_volume(container) &&
         has_port(container);
}

bool ContainerFilters::is_in_state(const ContainerRecord& container) const {
  const std::string state = state_word(container);
  return filters_.exact("status", state) && filters_.exact("exited", std::to_string(container.exit_code)) &&
         (!filters_.has("exited") || state == "exited") &&
         filters_.exact("health", container.health ? health_word(container.health->health) : "none");
}

bool ContainerFilters::is_of_image(const ContainerRecord& container) const {
  return !filters_.has("ancestor") || images_.contains(container.image_id) ||
         filters_.exact("ancestor", container.image);
}

bool ContainerFilters::is_on_network(const ContainerRecord& container) const {
  if (!filters_.has("network")) return true;
  if (!container.task) return false;
  if (is_only_on_gateway_bridge(container) && filters_.exact("network", kGatewayBridgeName)) return true;
  const auto& all = container.task->networks();
  if (all.empty() && is_standalone(container))
    return is_on_bridge(container) && filters_.exact("network", kBridgeNetwork);
  return std::any_of(all.begin(), all.end(), [&](const TaskNetwork& network) {
    const auto known = networks_.find(network.network_id());
    return filters_.exact("network", network.network_id()) ||
           (known != networks_.end() &&
            (filters_.exact("network", known->second.name) || filters_.exact("network", known->second.shown_id)));
  });
}

// `volume` matches a name, a source on the node, or a target in the container.
bool ContainerFilters::has_volume(const ContainerRecord& container) const {
  return !filters_.has("volume") ||
         std::any_of(container.mounts.begin(), container.mounts.end(), [&](const Mount& mount) {
           return filters_.exact("volume", mount.source()) || filters_.exact("volume", mount.target());
         });
}

// `publish` matches ports of the node, `expose` ports of the container; one match is enough.
bool ContainerFilters::has_port(const ContainerRecord& container) const {
  if (published_.empty() && exposed_.empty()) return true;
  if (!container.task) return false;
  for (const PortConfig& port : container.task->endpoint().ports()) {
    const auto protocol = name_of(port.protocol());
    if (container.running && !is_task_without_bridge(container) && port.publish_mode() == PortConfig::HOST &&
        covers(published_, port.published_port(), protocol))
      return true;
    if (covers(exposed_, port.target_port(), protocol)) return true;
  }
  for (const std::string& port : exposed_ports(container)) {
    std::uint32_t number = 0;
    std::string protocol;
    static const RE2 kPort{R"((\d+)(?:/(\w+))?)"};
    if (RE2::FullMatch(port, kPort, &number, &protocol) &&
        covers(exposed_, number, protocol.empty() ? "tcp" : protocol))
      return true;
  }
  return false;
}

}  // namespace skein
