// The flags of services that may be given several times.
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "events/domain/ip_prefix.h"
#include "tools/skein/flags/csv_fields.h"
#include "tools/skein/flags/flag_values.h"
#include "tools/skein/flags/labels.h"
#include "tools/skein/flags/spec_flags.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

using Spec = ServiceSpec;
using Text = std::string;
using Set = Result<void>;
using Texts = google::protobuf::RepeatedPtrField<std::string>;

ContainerSpec& container_of(Spec& spec) { return *spec.mutable_task()->mutable_container(); }

template <class List, class Match>
void erase_where(List& list, const Match& match) {
  list.erase(std::remove_if(list.begin(), list.end(), match), list.end());
}

Set append(Texts& into, const Text& text) {
  if (std::find(into.begin(), into.end(), text) == into.end()) *into.Add() = text;
  return {};
}
Set drop(Texts& from, const Text& text) {
  erase_where(from, [&](const std::string& each) { return each == text; });
  return {};
}

Text key_of(const Text& text) { return text.substr(0, text.find('=')); }

// One value a variable; a new one takes the old one's place.
Set put_env(Spec& spec, const Text& typed) {
  if (typed.empty() || typed.front() == '=') return Refusal{Errc::invalid, "invalid environment variable: " + typed};
  const auto own = typed.find('=') == Text::npos ? process_environment()(typed) : std::nullopt;
  const Text text = own ? typed + "=" + *own : typed;
  for (std::string& each : *container_of(spec).mutable_env())
    if (key_of(each) == key_of(text)) return each = text, Set{};
  container_of(spec).add_env(text);
  return {};
}
Set drop_env(Spec& spec, const Text& text) {
  erase_where(*container_of(spec).mutable_env(), [&](const std::string& each) { return key_of(each) == text; });
  return {};
}

Set put_publish(Spec& spec, const Text& text) {
  const auto ports = parse_ports(text);
  if (!ports) return ports.refusal();
  for (const PortConfig& port : *ports) *spec.mutable_endpoint()->add_ports() = port;
  return {};
}
bool has_target_of(const PortConfig& port, const PortConfig& other) {
  return port.target_port() == other.target_port() && port.protocol() == other.protocol();
}
Set update_publish(Spec& spec, const Text& text) {
  const auto ports = parse_ports(text);
  if (!ports) return ports.refusal();
  for (const PortConfig& port : *ports)
    erase_where(*spec.mutable_endpoint()->mutable_ports(), [&](const PortConfig& each) {
      return has_target_of(each, port) && each.publish_mode() == port.publish_mode() &&
             each.published_port() == port.published_port();
    });
  return put_publish(spec, text);
}
// By target port and mode, as docker. If no port has that mode, ports of the other mode are removed.
Set drop_publish(Spec& spec, const Text& text) {
  const auto ports = parse_ports(text);
  if (!ports) return ports.refusal();
  auto& published = *spec.mutable_endpoint()->mutable_ports();
  for (const PortConfig& port : *ports) {
    const auto is_named = [&](const PortConfig& each) {
      return has_target_of(each, port) && each.publish_mode() == port.publish_mode();
    };
    const bool has_mode = std::ranges::any_of(published, is_named);
    erase_where(published,
                [&](const PortConfig& each) { return has_mode ? is_named(each) : has_target_of(each, port); });
  }
  return {};
}

Set put_mount(Spec& spec, const Text& text) {
  auto mount = parse_mount(text);
  if (!mount) return mount.refusal();
  *container_of(spec).add_mounts() = std::move(*mount);
  return {};
}
Set drop_mount(Spec& spec, const Text& text) {
  erase_where(*container_of(spec).mutable_mounts(), [&](const Mount& each) { return each.target() == text; });
  return {};
}

Set update_mount(Spec& spec, const Text& text) {
  if (const auto mount = parse_mount(text)) static_cast<void>(drop_mount(spec, mount->target()));
  return put_mount(spec, text);
}

Set put_spread(Spec& spec, const Text& text) {
  constexpr std::string_view kSpread = "spread=";
  if (!text.starts_with(kSpread))
    return Refusal{Errc::invalid, "placement preference must be of the format \"<strategy>=<arg>\""};
  spec.mutable_task()->mutable_placement()->add_spread(text.substr(kSpread.size()));
  return {};
}

Set put_network(Spec& spec, const Text& text) {
  NetworkAttachmentConfig network;
  if (text.find('=') == std::string::npos) {
    network.set_target(text);
  } else {
    const auto fields = parse_csv_fields(text);
    if (!fields) return fields.refusal();
    for (const CsvField& field : *fields) {
      if (field.key == "name")
        network.set_target(field.value);
      else if (field.key == "alias")
        network.add_aliases(field.value);
      else if (field.key == "driver-opt")
        put_labels({field.value}, *network.mutable_driver_opts());
      else
        return Refusal{Errc::invalid, "invalid field key " + field.key};
    }
    if (network.target().empty()) return Refusal{Errc::invalid, "network name/id is not specified"};
  }
  *spec.mutable_task()->add_networks() = std::move(network);
  return {};
}
Set drop_network(Spec& spec, const Text& text) {
  erase_where(*spec.mutable_task()->mutable_networks(), [&](const auto& each) { return each.target() == text; });
  return {};
}

Set put_file(google::protobuf::RepeatedPtrField<FileReference>& into, const Text& text, bool secret) {
  auto file = parse_file_reference(text, secret);
  if (!file) return file.refusal();
  *into.Add() = std::move(*file);
  return {};
}
Set drop_file(google::protobuf::RepeatedPtrField<FileReference>& from, const Text& text) {
  erase_where(from, [&](const FileReference& each) { return each.name() == text; });
  return {};
}

// Docker writes "name:ip", a spec holds "ip name".
Set put_host(Spec& spec, const Text& text) {
  const auto host = parse_extra_host(text);
  return host ? append(*container_of(spec).mutable_hosts(), host->address + " " + host->name) : host.refusal();
}

Set put_ulimit(Spec& spec, const Text& text) {
  auto ulimit = parse_ulimit(text);
  if (!ulimit) return ulimit.refusal();
  erase_where(*container_of(spec).mutable_ulimits(), [&](const Ulimit& each) { return each.name() == ulimit->name(); });
  *container_of(spec).add_ulimits() = std::move(*ulimit);
  return {};
}

Set put_label(LabelList& labels, const Text& text) { return add_label(text, labels), Set{}; }
Set drop_label(LabelList& labels, const Text& key) { return remove_label(key, labels), Set{}; }

Set add_constraint(Spec& s, const Text& t) {
  return append(*s.mutable_task()->mutable_placement()->mutable_constraints(), t);
}
Set drop_constraint(Spec& s, const Text& t) {
  return drop(*s.mutable_task()->mutable_placement()->mutable_constraints(), t);
}
Set add_label(Spec& s, const Text& t) { return put_label(*s.mutable_labels(), t); }
Set add_container_label(Spec& s, const Text& t) { return put_label(*container_of(s).mutable_labels(), t); }
Set add_secret(Spec& s, const Text& t) { return put_file(*container_of(s).mutable_secrets(), t, true); }
// The daemon compares targets as text, but "a" and "/a" are one file.
Set add_config(Spec& s, const Text& t) {
  auto& configs = *container_of(s).mutable_configs();
  if (auto put = put_file(configs, t, false); !put) return put;
  const Text& target = configs.rbegin()->file_name();
  for (const FileReference& other : configs)
    if ("/" + other.file_name() == target || other.file_name() == "/" + target)
      return Refusal{Errc::failed_precondition, "config " + other.name() + " has the target " + target + " already"};
  return {};
}
Set add_cap(Spec& s, const Text& t) { return append(*container_of(s).mutable_cap_add(), t); }
Set drop_cap(Spec& s, const Text& t) { return append(*container_of(s).mutable_cap_drop(), t); }
Set add_group(Spec& s, const Text& t) { return append(*container_of(s).mutable_groups(), t); }
Set add_sysctl(Spec& s, const Text& t) { return put_label(*container_of(s).mutable_sysctls(), t); }
Set add_log_opt(Spec& s, const Text& t) {
  return put_label(*s.mutable_task()->mutable_log_driver()->mutable_options(), t);
}
Set add_dns(Spec& s, const Text& t) {
  if (!IpPrefix::parse_address(t.substr(0, t.find('%')))) return invalid("IP address is not correctly formatted: " + t);
  return append(*container_of(s).mutable_dns()->mutable_nameservers(), t);
}
Set add_dns_search(Spec& s, const Text& t) { return append(*container_of(s).mutable_dns()->mutable_search(), t); }

Set drop_dns(Spec& s, const Text& t) { return drop(*container_of(s).mutable_dns()->mutable_nameservers(), t); }
Set drop_dns_search(Spec& s, const Text& t) { return drop(*container_of(s).mutable_dns()->mutable_search(), t); }
Set add_dns_option(Spec& s, const Text& t) { return append(*container_of(s).mutable_dns()->mutable_options(), t); }
Set drop_dns_option(Spec& s, const Text& t) { return drop(*container_of(s).mutable_dns()->mutable_options(), t); }
Set drop_group(Spec& s, const Text& t) { return drop(*container_of(s).mutable_groups(), t); }
Set drop_sysctl(Spec& s, const Text& t) { return drop_label(*container_of(s).mutable_sysctls(), key_of(t)); }
Set drop_host(Spec& s, const Text& t) {  // "name" or "name:ip"; kept as "ip name"
  if (const auto host = parse_extra_host(t))
    return drop(*container_of(s).mutable_hosts(), host->address + " " + host->name);
  const Text name = t.substr(0, t.find(':'));
  erase_where(*container_of(s).mutable_hosts(), [&](const std::string& each) { return each.ends_with(" " + name); });
  return {};
}
Set drop_ulimit(Spec& s, const Text& t) {
  erase_where(*container_of(s).mutable_ulimits(), [&](const Ulimit& each) { return each.name() == key_of(t); });
  return {};
}

// "CAP_NET_ADMIN" and "net_admin" are the same.
Text capability_key(const Text& typed) {
  const Text name = lower(typed);
  return name.starts_with("cap_") ? name.substr(4) : name;
}
// In an update, a capability that is in the opposite list only leaves that list, and RESET empties a list.
Set change_cap(Texts& list, Texts& opposite, const Text& text) {
  const auto is_it = [key = capability_key(text)](const Text& each) { return capability_key(each) == key; };
  if (is_it("RESET"))
    list.Clear();
  else if (std::ranges::any_of(opposite, is_it))
    erase_where(opposite, is_it);
  else if (std::ranges::none_of(list, is_it))
    *list.Add() = text;
  return {};
}
Set update_cap_add(Spec& s, const Text& t) {
  return change_cap(*container_of(s).mutable_cap_add(), *container_of(s).mutable_cap_drop(), t);
}
Set update_cap_drop(Spec& s, const Text& t) {
  return change_cap(*container_of(s).mutable_cap_drop(), *container_of(s).mutable_cap_add(), t);
}

Set env_file(Spec& spec, const Text& path) {
  const auto lines = read_env_file(path);
  if (!lines) return Refusal{Errc::failed_precondition, lines.refusal().text};  // exit 1, as docker
  for (const Text& line : with_values(*lines, process_environment()))
    if (auto put = put_env(spec, line); !put) return put;
  return {};
}

auto& generic(Spec& spec) {
  return *spec.mutable_task()->mutable_resources()->mutable_reservations()->mutable_generic();
}
Set drop_generic(Spec& spec, const Text& kind) {
  erase_where(generic(spec), [&](const GenericResource& each) { return each.kind() == key_of(kind); });
  return {};
}
// "gpu=2": a count; named ones are found by the scheduler.
Set put_generic(Spec& spec, const Text& text) {
  const auto count = parse_natural(text.substr(std::min(text.find('=') + 1, text.size())));
  if (text.find('=') == Text::npos || !count)
    return Refusal{Errc::invalid, "invalid generic-resource request `" + text + "`, expected <kind>=<count>"};
  static_cast<void>(drop_generic(spec, text));
  GenericResource& wanted = *generic(spec).Add();
  wanted.set_kind(key_of(text));
  wanted.set_count(static_cast<std::int64_t>(*count));
  return {};
}

constexpr std::array kCreate{
    SpecFlag{"--env-file", "Read in a file of environment variables", env_file},  // before --env, which wins
    SpecFlag{"-e,--env", "Set environment variables", put_env},
    SpecFlag{"-l,--label", "Service labels", add_label},
    SpecFlag{"--container-label", "Container labels", add_container_label},
    SpecFlag{"--constraint", "Placement constraints", add_constraint},
    SpecFlag{"--placement-pref", "Add a placement preference", put_spread},
    SpecFlag{"-p,--publish", "Publish a port as a node port", put_publish},
    SpecFlag{"--mount", "Attach a filesystem mount to the service", put_mount},
    SpecFlag{"--network", "Network attachments", put_network},
    SpecFlag{"--secret", "Specify secrets to expose to the service", add_secret},
    SpecFlag{"--config", "Specify configurations to expose to the service", add_config},
    SpecFlag{"--host", "Set one or more custom host-to-IP mappings (host:ip)", put_host},
    SpecFlag{"--cap-add", "Add Linux capabilities", add_cap},
    SpecFlag{"--cap-drop", "Drop Linux capabilities", drop_cap},
    SpecFlag{"--group", "Set one or more supplementary user groups for the container", add_group},
    SpecFlag{"--sysctl", "Sysctl options", add_sysctl},
    SpecFlag{"--ulimit", "Ulimit options", put_ulimit},
    SpecFlag{"--log-opt", "Logging driver options", add_log_opt},
    SpecFlag{"--dns", "Set custom DNS servers", add_dns},
    SpecFlag{"--dns-search", "Set custom DNS search domains", add_dns_search},
    SpecFlag{"--dns-option", "Set DNS options", add_dns_option},
    SpecFlag{"--generic-resource", "User defined resources", put_generic},
};

// What goes, goes before anything comes, so that one call can replace.
constexpr std::array kUpdate{
    SpecFlag{"--env-rm", "Remove an environment variable", drop_env},
    SpecFlag{"--env-add", "Add or update an environment variable", put_env},
    SpecFlag{"--label-rm", "Remove a label by its key",
             [](Spec& s, const Text& t) { return drop_label(*s.mutable_labels(), t); }},
    SpecFlag{"--label-add", "Add or update a service label", add_label},
    SpecFlag{"--container-label-rm", "Remove a container label by its key",
             [](Spec& s, const Text& t) { return drop_label(*container_of(s).mutable_labels(), t); }},
    SpecFlag{"--container-label-add", "Add or update a container label", add_container_label},
    SpecFlag{"--constraint-rm", "Remove a constraint", drop_constraint},
    SpecFlag{"--constraint-add", "Add or update a placement constraint", add_constraint},
    SpecFlag{"--placement-pref-rm", "Remove a placement preference",
             [](Spec& s, const Text& t) {
               return drop(*s.mutable_task()->mutable_placement()->mutable_spread(), t.substr(t.find('=') + 1));
             }},
    SpecFlag{"--placement-pref-add", "Add a placement preference", put_spread},
    SpecFlag{"--publish-rm", "Remove a published port by its target port", drop_publish},
    SpecFlag{"--publish-add", "Add or update a published port", update_publish},
    SpecFlag{"--mount-rm", "Remove a mount by its target path", drop_mount},
    SpecFlag{"--mount-add", "Add or update a mount on a service", update_mount},
    SpecFlag{"--network-rm", "Remove a network", drop_network},
    SpecFlag{"--network-add", "Add a network", put_network},
    SpecFlag{"--secret-rm", "Remove a secret",
             [](Spec& s, const Text& t) { return drop_file(*container_of(s).mutable_secrets(), t); }},
    SpecFlag{"--secret-add", "Add or update a secret on a service", add_secret},
    SpecFlag{"--config-rm", "Remove a configuration file",
             [](Spec& s, const Text& t) { return drop_file(*container_of(s).mutable_configs(), t); }},
    SpecFlag{"--config-add", "Add or update a config file on a service", add_config},
    SpecFlag{"--host-rm", "Remove a custom host-to-IP mapping (host:ip)", drop_host},
    SpecFlag{"--dns-rm", "Remove a custom DNS server", drop_dns},
    SpecFlag{"--dns-add", "Add or update a custom DNS server", add_dns},
    SpecFlag{"--dns-search-rm", "Remove a DNS search domain", drop_dns_search},
    SpecFlag{"--dns-search-add", "Add or update a custom DNS search domain", add_dns_search},
    SpecFlag{"--dns-option-rm", "Remove a DNS option", drop_dns_option},
    SpecFlag{"--dns-option-add", "Add or update a DNS option", add_dns_option},
    SpecFlag{"--generic-resource-rm", "Remove a Generic resource", drop_generic},
    SpecFlag{"--generic-resource-add", "Add a Generic resource", put_generic},
    SpecFlag{"--group-rm", "Remove a previously added supplementary user group from the container", drop_group},
    SpecFlag{"--group-add", "Add an additional supplementary user group to the container", add_group},
    SpecFlag{"--sysctl-rm", "Remove a Sysctl option", drop_sysctl},
    SpecFlag{"--sysctl-add", "Add or update a Sysctl option", add_sysctl},
    SpecFlag{"--ulimit-rm", "Remove a ulimit option", drop_ulimit},
    SpecFlag{"--ulimit-add", "Add or update a ulimit option", put_ulimit},
    SpecFlag{"--host-add", "Add a custom host-to-IP mapping (host:ip)", put_host},
    SpecFlag{"--cap-drop", "Drop Linux capabilities", update_cap_drop},
    SpecFlag{"--cap-add", "Add Linux capabilities", update_cap_add},
    SpecFlag{"--log-opt", "Logging driver options", add_log_opt},
};

}  // namespace

std::span<const SpecFlag> create_list_flags() { return kCreate; }
std::span<const SpecFlag> update_list_flags() { return kUpdate; }

}  // namespace skein::cli
