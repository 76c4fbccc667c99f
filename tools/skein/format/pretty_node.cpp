#include <map>
#include <set>

#include "events/base/text.h"
#include "runtime/api/json/enum_names.h"
#include "tools/skein/format/pretty.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

Printable pretty_labels(const google::protobuf::RepeatedPtrField<Label>& labels) {
  Printable out = "Labels:\n";
  for (const Label& label : labels) out += printable(" - {}={}\n", label.key(), label.value());
  return labels.empty() ? Printable{} : out;
}

Printable manager_section(const Node& node, const control::Answer& answer) {
  if (!node.has_manager()) return "";
  const char* status = node.manager().reachable() ? "Reachable" : "Unreachable";
  const char* leads = node.id() == answer.leader_id() ? "Yes" : "No";
  if (answer.is_past()) status = leads = "Unknown";
  return printable("Manager Status:\n Address:\t\t{}\n Raft Status:\t\t{}\n Leader:\t\t{}\n", node.manager().addr(),
                   status, leads);
}

Printable resources_text(const Resources& resources) {
  return printable("Resources:\n CPUs:\t\t\t{}\n Memory:\t\t{}\n", resources.nano_cpus() / 1'000'000'000,
                   binary_size(resources.memory_bytes()));
}

// The section "Plugins:": existing types in docker's order, with sorted names.
Printable plugins_text(const NodeDescription& description) {
  std::map<std::string, std::set<std::string>> by_type;
  for (const Plugin& plugin : description.plugins()) by_type[plugin.type()].insert(plugin.name());
  Printable out;
  for (const auto& [type, names] : by_type) out += printable(" {}:\t\t{}\n", type, join_text(names, ", "));
  return out.empty() ? out : "Plugins:\n" + out;
}

Printable tls_text(const TlsInfo& tls) {
  return printable("TLS Info:\n TrustRoot:\n{}\n Issuer Subject:\t{}\n Issuer Public Key:\t{}\n",
                   Printable::lines(tls.trust_root()), base64(tls.cert_issuer_subject()),
                   base64(tls.cert_issuer_public_key()));
}

Printable status_text(const Node& node) {
  Printable out = printable("Status:\n State:\t\t\t{}\n", capitalised(name_of(docker_state(node.status()))));
  if (!node.status().message().empty()) out += printable(" Message:\t\t{}\n", node.status().message());
  return out + printable(" Availability:         \t{}\n Address:\t\t{}\n",
                         capitalised(name_of(node.spec().availability())), node.status().addr());
}

Printable pretty_node(const Node& node, const control::Answer& answer) {
  const NodeDescription& description = node.description();
  Printable out = printable("ID:\t\t\t{}\n", node.id());
  if (!node.spec().name().empty()) out += printable("Name:\t\t\t{}\n", node.spec().name());
  out += pretty_labels(node.spec().labels());
  out += printable("Hostname:              \t{}\nJoined at:             \t{}\n", description.hostname(),
                   go_time(node.created_at_ns()));
  out += status_text(node) + manager_section(node, answer);
  out += printable("Platform:\n Operating System:\t{}\n Architecture:\t\t{}\n", description.platform().os(),
                   description.platform().architecture());
  out += resources_text(description.resources()) + plugins_text(description);
  out += printable("Engine Version:\t\t{}\n", description.engine_version());
  if (!description.engine_labels().empty()) {
    out += "Engine Labels:\n";
    for (const Label& label : description.engine_labels()) out += printable(" - {}={}\n", label.key(), label.value());
  }
  return description.has_tls() ? out + tls_text(description.tls()) : out;
}

}  // namespace

Printable pretty_nodes(const control::Answer& answer) {
  Printable out;
  for (const Node& node : answer.nodes()) out += (out.empty() ? "" : "\n") + pretty_node(node, answer);
  return out;
}

Printable pretty_configs(const control::Answer& answer) {
  Printable out;
  for (const File& config : answer.files()) {
    out += printable("ID:\t\t\t{}\nName:\t\t\t{}\n", config.id(), config.spec().name());
    out += pretty_labels(config.spec().labels());
    out += printable("Created at:            \t{}\nUpdated at:            \t{}\n", go_time(config.created_at_ns()),
                     go_time(config.updated_at_ns()));
    for (const control::ConfigData& data : answer.data())
      if (data.config_id() == config.id()) out += printable("Data:\n{}\n", Printable::lines(data.data()));
  }
  return out;
}

Printable pretty_secrets(const control::Answer& answer) {
  Printable out;
  for (const File& secret : answer.files()) {
    out += printable("ID:              {}\nName:              {}\n", secret.id(), secret.spec().name());
    out += pretty_labels(secret.spec().labels());
    out += printable("Driver:            {}\n", secret.spec().driver());
    out += printable("Created at:        {}\nUpdated at:        {}\n", go_time(secret.created_at_ns()),
                     go_time(secret.updated_at_ns()));
  }
  return out;
}

}  // namespace skein::cli
