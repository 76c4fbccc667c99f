// An own part is a byte of flags, the optional slot, the optional container id in binary, and the addresses. The first
// address of each network is marked (packed_values.h).
#include "actors/plan/network/mesh_task_parts.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "actors/plan/network/packed_values.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "events/domain/service.h"
#include "events/domain/spec/template_fields.h"
#include "events/proto/mesh.pb.h"
#include "events/views/encoded_field.h"

namespace skein::plan {
namespace {

using Networks = google::protobuf::RepeatedPtrField<TaskNetwork>;

constexpr std::size_t kShortId = 12;
constexpr std::size_t kContainerId = 64;
constexpr std::size_t kHostnameTemplateMax = 1024;
constexpr std::size_t kDnsNameMax = 253;
constexpr char kOwnHasSlot = 1, kOwnHasContainer = 2;
constexpr std::size_t kUsualBytes = 320;  // of an encoded task

int value_of_digit(char c) { return c <= '9' ? c - '0' : c - 'a' + 10; }

// A node reports the id, and it becomes a name for all: nothing else may come in by that way.
bool is_container_id(const std::string& text) { return text.size() == kContainerId && is_lower_hex(text); }

// Empty: it has none, or only its node can tell.
std::string hostname_of(const Task& task, const ServiceSpec& spec, const std::string& node_hostname) {
  const std::string& text = spec.task().container().hostname();
  if (text.empty() || text.size() > kHostnameTemplateMax) return {};
  const std::string slot = task.slot() != 0 ? std::to_string(task.slot()) : task.node_id();
  const auto value_of = [&](std::string_view field) -> std::optional<std::string> {
    if (field == ".Service.ID") return task.service_id();
    if (field == ".Service.Name") return spec.name();
    if (field == ".Node.ID") return task.node_id();
    if (field == ".Node.Hostname") return node_hostname;
    if (field == ".Task.ID") return task.id();
    if (field == ".Task.Name") return spec.name() + "." + slot + "." + task.id();
    return field == ".Task.Slot" ? std::optional{slot} : std::nullopt;
  };
  std::string hostname = with_template_fields(text, value_of);
  if (hostname.size() > kDnsNameMax || hostname.find("{{") != std::string::npos) hostname.clear();
  return hostname;
}

void add_networks(const Networks& networks, CommonTaskPart& common) {
  for (const TaskNetwork& network : networks) {
    if (network.addresses().empty()) continue;
    common.networks.push_back(network.network_id());
    std::string& aliases = common.aliases.emplace_back();
    for (const std::string& alias : network.aliases()) append_field(TaskNetwork::kAliasesFieldNumber, alias, aliases);
  }
}

void append_addresses(const Networks& networks, std::string& own) {
  for (const TaskNetwork& network : networks)
    for (const std::string& address : network.addresses())
      append_packed_address(address, &address == &network.addresses(0), own);
}

// A field whose contents `append` adds to `out`.
template <class Append>
void append_nested(int number, std::string& out, const Append& append) {
  const std::size_t start = out.size();
  append();
  std::string head;
  append_field_head(number, out.size() - start, head);
  out.insert(start, head);
}

void append_fields(const MeshTaskParts& task, std::string& out) {
  const CommonTaskPart& common = task.common;
  std::string_view rest = task.own.substr(1);
  const std::string slot = (task.own.front() & kOwnHasSlot) != 0 ? std::to_string(take_packed_number(rest)) : "";
  const std::string_view container = rest.substr(0, (task.own.front() & kOwnHasContainer) != 0 ? kContainerId / 2 : 0);
  rest.remove_prefix(container.size());
  append_field(MeshTask::kIdFieldNumber, task.id, out);
  if (!common.service_id.empty()) append_field(MeshTask::kServiceIdFieldNumber, common.service_id, out);
  append_field(MeshTask::kNodeIdFieldNumber, task.node_id, out);
  append_nested(MeshTask::kNameFieldNumber, out, [&] {
    out += common.name;
    if (!common.service_id.empty())
      out.append(".").append(slot.empty() ? task.node_id : std::string_view{slot}).append(".").append(task.id);
  });
  for (const std::string& name : common.names) append_field(MeshTask::kNamesFieldNumber, name, out);
  if (!container.empty()) {
    const std::string id = hex(container);
    append_field(MeshTask::kNamesFieldNumber, id, out);
    append_field(MeshTask::kNamesFieldNumber, std::string_view{id}.substr(0, kShortId), out);
  }
  for (std::size_t at = 0; at < common.networks.size(); ++at)
    append_nested(MeshTask::kNetworksFieldNumber, out, [&] {
      append_field(TaskNetwork::kNetworkIdFieldNumber, common.networks[at], out);
      for (bool is_first = true; !rest.empty() && is_marked_address(rest) == is_first; is_first = false)
        append_field(TaskNetwork::kAddressesFieldNumber, take_packed_address(rest), out);
      out += common.aliases[at];
    });
  if (task.serving) out += {MeshTask::kServingFieldNumber << 3, 1};
}

}  // namespace

CommonTaskPart common_part(const Task& task, const ServiceSpec& spec, const std::string& node_hostname) {
  CommonTaskPart common;
  common.service_id = task.service_id();
  common.name = spec.name();
  if (std::string hostname = hostname_of(task, spec, node_hostname); !hostname.empty())
    common.names = {std::move(hostname)};
  add_networks(task.networks(), common);
  return common;
}

CommonTaskPart common_part(const AttachedContainer& container) {
  CommonTaskPart common;
  common.name = container.name();
  for (const TaskNetwork& network : container.networks())
    common.names.insert(common.names.end(), network.aliases().begin(), network.aliases().end());
  add_networks(container.networks(), common);
  return common;
}

OwnTaskPart own_part(const Task& task, const ServiceSpec& spec) {
  std::string own(1, '\0');
  own.reserve(sizeof(OwnTaskPart));
  if (service::is_replicated(spec)) {
    own.front() |= kOwnHasSlot;
    append_packed_number(task.slot(), own);
  }
  if (const std::string& id = task.status().container_id(); is_container_id(id)) {
    own.front() |= kOwnHasContainer;
    for (std::size_t at = 0; at < id.size(); at += 2)
      own += static_cast<char>(value_of_digit(id[at]) << 4 | value_of_digit(id[at + 1]));
  }
  append_addresses(task.networks(), own);
  return OwnTaskPart{own};
}

OwnTaskPart own_part(const AttachedContainer& container) {
  std::string own(1, '\0');
  append_addresses(container.networks(), own);
  return OwnTaskPart{own};
}

std::string encoded_task(const MeshTaskParts& task) {
  std::string out;
  out.reserve(kUsualBytes);
  append_nested(NetworkChanges::kTasksFieldNumber, out, [&] { append_fields(task, out); });
  return out;
}

}  // namespace skein::plan
