#include "tools/skein/compose/stack_parts.h"

#include <set>
#include <utility>

#include "tools/skein/compose/compose_objects.h"
#include "tools/skein/flags/labels.h"

namespace skein::cli {
namespace {

const YamlValue& section(const YamlValue& from, const char* key) {
  static const YamlValue kNone = YamlValue::object();
  return from.is_object() && from.contains(key) ? from[key] : kNone;
}

void put_map(const YamlValue& from, LabelList& into) {
  for (const auto& [key, value] : from.items()) {
    Label& label = *into.Add();
    label.set_key(key);
    label.set_value(value.get<std::string>());
  }
}

void put_labels_of(const Stack& stack, const YamlValue& described, LabelList& into) {
  YamlValue labels = section(described, "labels");
  labels[kStackLabel] = stack.name;
  put_map(labels, into);
}

NetworkSpec network_of(const Stack& stack, const std::string& key) {
  const YamlValue& described = stack.part("networks", key);
  const YamlValue known = described.is_null() ? YamlValue::object() : described;
  NetworkSpec spec;
  spec.set_name(stack.name_of("networks", key));
  spec.set_driver(known.value("driver", "overlay"));
  spec.set_internal(known.value("internal", false));
  spec.set_attachable(known.value("attachable", false));
  spec.set_ipv6(known.value("enable_ipv6", false));
  put_map(section(known, "driver_opts"), *spec.mutable_driver_options());
  put_labels_of(stack, known, *spec.mutable_labels());
  const YamlValue& ipam = section(known, "ipam");
  spec.set_ipam_driver(ipam.value("driver", ""));
  put_map(section(ipam, "options"), *spec.mutable_ipam_options());
  for (const YamlValue& pool : section(ipam, "config")) {
    IpamConfig& config = *spec.add_ipam();
    config.set_subnet(pool.value("subnet", ""));
    config.set_ip_range(pool.value("ip_range", ""));
    config.set_gateway(pool.value("gateway", ""));
    put_map(section(pool, "aux_addresses"), *config.mutable_aux_addresses());
  }
  return spec;
}

// Adds the networks that services use, and the stack's default network for services without networks.
void put_networks(const Stack& stack, StackParts& parts) {
  std::set<std::string> used;
  for (const YamlValue& service : stack.document["services"]) {
    const YamlValue& named = section(service, "networks");
    if (named.empty()) used.insert("default");
    for (const auto& [key, options] : named.items()) used.insert(key);
  }
  for (const std::string& key : used) {
    const YamlValue& described = stack.part("networks", key);
    const std::string name = stack.name_of("networks", key);
    const bool of_nodes = name == "host" || name == "bridge" || name == "none";  // these exist on each node
    if (described.is_null() || !described.contains("external"))
      parts.networks.push_back(network_of(stack, key));
    else if (!of_nodes)
      parts.external_networks.push_back(name);
  }
}

Result<void> put_files(const Stack& stack, bool secret, StackParts& parts) {
  const char* kind = secret ? "secrets" : "configs";
  for (const auto& [key, described] : section(stack.document, kind).items()) {
    if (described.contains("external")) continue;
    StackFile file{.secret = secret, .spec = {}, .data = {}};
    file.spec.set_name(stack.name_of(kind, key));
    file.spec.set_templating(described.value("template_driver", ""));
    file.spec.set_driver(described.value("driver", ""));
    put_map(section(described, "driver_opts"), *file.spec.mutable_driver_options());
    put_labels_of(stack, described, *file.spec.mutable_labels());
    auto data = content_of_file(described);
    if (!data) return Refusal{Errc::invalid, std::string{kind} + "." + key + ": " + data.refusal().text};
    file.data = std::move(*data);
    parts.files.push_back(std::move(file));
  }
  return {};
}

}  // namespace

Result<StackParts> stack_parts(const Stack& stack) {
  StackParts parts;
  parts.name = stack.name;
  for (const auto& [name, service] : stack.document["services"].items()) {
    auto spec = service_of(stack, name);
    if (!spec) return spec.refusal();
    parts.services.push_back({std::move(*spec), ""});
  }
  put_networks(stack, parts);
  for (const bool secret : {true, false})
    if (auto done = put_files(stack, secret, parts); !done) return done.refusal();
  return parts;
}

std::string image_in_file(const ServiceSpec& spec) {
  for (const Label& label : spec.labels())
    if (label.key() == kStackImageLabel) return label.value();
  return "";
}

}  // namespace skein::cli
