#include "tools/skein/migrate/traefik_setup.h"

#include <algorithm>
#include <utility>

#include "events/base/text.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

const Json& container_of(const Json& service) { return part(service, "Spec", "TaskTemplate", "ContainerSpec"); }

std::vector<std::string> texts_in(const Json& list) {
  std::vector<std::string> texts;
  for (const Json& each : list)
    if (each.is_string()) texts.push_back(each.get<std::string>());
  return texts;
}

std::vector<std::string> command_line_of(const Json& service) {
  std::vector<std::string> words = texts_in(part(container_of(service), "Command"));
  for (std::string& word : texts_in(part(container_of(service), "Args"))) words.push_back(std::move(word));
  return words;
}

std::string last_of_path(const std::string& path) { return path.substr(path.rfind('/') + 1); }

bool mounts_configuration(const Json& service) {
  const auto is_one = [](const std::string& path) {
    const std::string name = last_of_path(path);
    return name == "traefik.yml" || name == "traefik.yaml" || name == "traefik.toml" || path == "/etc/traefik" ||
           path == "/etc/traefik/";
  };
  for (const Json& mount : part(container_of(service), "Mounts"))
    if (is_one(text_part(mount, "Target"))) return true;
  for (const char* files : {"Configs", "Secrets"})
    for (const Json& file : part(container_of(service), files))
      if (is_one(text_part(part(file, "File"), "Name"))) return true;
  return false;
}

// Of an address like ":8000" or "0.0.0.0:443/tcp".
int public_port_of(const Json& service, std::string address) {
  if (address.starts_with("0.0.0.0:")) address.erase(0, address.find(':'));
  if (address.ends_with("/tcp")) address.erase(address.rfind('/'));
  for (const Json& port : part(service, "Spec", "EndpointSpec", "Ports")) {
    const std::int64_t published = number_part(port, "PublishedPort");
    if (text_part(port, "Protocol") != "udp" && (published == 80 || published == 443) &&
        address == ":" + std::to_string(number_part(port, "TargetPort")))
      return static_cast<int>(published);
  }
  return 0;
}

// nullopt: the expression is not of the form Label(`key`, `value`).
std::optional<bool> meets_constraint(const TraefikOptions& labels, std::string expression) {
  std::erase(expression, ' ');
  if (expression.empty()) return true;
  constexpr std::string_view kBegin = "Label(`", kMiddle = "`,`", kEnd = "`)";
  const std::size_t middle = expression.find(kMiddle, kBegin.size());
  if (!expression.starts_with(kBegin) || !expression.ends_with(kEnd) || std::ranges::count(expression, '`') != 4 ||
      middle == std::string::npos)
    return std::nullopt;
  const std::size_t value = middle + kMiddle.size();
  return option_text(labels, lower(expression.substr(kBegin.size(), middle - kBegin.size()))) ==
         expression.substr(value, expression.size() - kEnd.size() - value);
}

}  // namespace

TraefikOptions options_under(const TraefikOptions& options, std::string_view prefix) {
  TraefikOptions under;
  for (auto at = options.lower_bound(prefix); at != options.end() && at->first.starts_with(prefix); ++at)
    under.emplace(at->first.substr(prefix.size()), at->second);
  return under;
}

std::map<std::string, TraefikOptions> options_by_name(const TraefikOptions& options, std::string_view prefix) {
  std::map<std::string, TraefikOptions> by_name;
  for (const auto& [key, value] : options_under(options, prefix)) {
    const std::size_t dot = key.find('.');
    by_name[key.substr(0, dot)].emplace(dot == std::string::npos ? "" : key.substr(dot + 1), value);
  }
  return by_name;
}

std::string option_text(const TraefikOptions& options, std::string_view key) {
  const auto at = options.find(key);
  return at == options.end() ? "" : at->second;
}

bool is_option_true(const TraefikOptions& options, std::string_view key) {
  const std::string value = lower(option_text(options, key));
  return value == "true" || value == "t" || value == "1";
}

std::vector<std::string> comma_list(std::string_view text) { return split_items(text, ", \n"); }

TraefikOptions labels_of_service(const Json& service) {
  TraefikOptions labels;
  for (const auto& [key, value] : part(service, "Spec", "Labels").items())
    if (value.is_string()) labels[lower(key)] = value.get<std::string>();
  return labels;
}

// Traefik takes its configuration from one source: a file, else its flags, else its variables.
TraefikOptions static_options_of(const Json& service) {
  TraefikOptions options;
  const std::vector<std::string> words = command_line_of(service);
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (!words[i].starts_with("--")) continue;
    const std::size_t equals = words[i].find('=');
    const bool next_is_value = i + 1 < words.size() && !words[i + 1].starts_with('-');
    options[lower(words[i].substr(0, equals)).substr(2)] = equals != std::string::npos ? words[i].substr(equals + 1)
                                                           : next_is_value             ? words[i + 1]
                                                                                       : "true";
  }
  if (!options.empty()) return options;
  constexpr std::string_view kVariable = "TRAEFIK_";
  for (const std::string& variable : texts_in(part(container_of(service), "Env"))) {
    const std::size_t equals = variable.find('=');
    if (!variable.starts_with(kVariable) || equals == std::string::npos) continue;
    std::string key = lower(variable.substr(kVariable.size(), equals - kVariable.size()));
    std::ranges::replace(key, '_', '.');
    options[key] = variable.substr(equals + 1);
  }
  return options;
}

bool is_traefik(const Json& service) {
  const std::string image = text_part(container_of(service), "Image");
  const std::string name = last_of_path(image.substr(0, image.find('@')));
  const std::vector<std::string> words = command_line_of(service);
  return name.substr(0, name.find(':')) == "traefik" || (!words.empty() && last_of_path(words.front()) == "traefik");
}

Result<TraefikEntries> parse_entry_points(const std::vector<std::string>& typed) {
  TraefikEntries entries;
  for (const std::string& text : typed) {
    const std::size_t equals = text.find('=');
    const bool is_secure = text.ends_with("=443");
    if (equals == 0 || equals != text.rfind('=') || (!is_secure && !text.ends_with("=80")))
      return Refusal{Errc::invalid, "--traefik-entrypoints needs NAME=80 or NAME=443, not \"" + text + "\""};
    entries[lower(text.substr(0, equals))] = {.public_port = is_secure ? 443 : 80, .has_tls = is_secure};
  }
  return entries;
}

TraefikSetup::TraefikSetup(const std::vector<Json>& services, TraefikEntries stated, const TraefikFilesByService& files)
    : stated_{std::move(stated)} {
  for (const Json& service : services) {
    if (!is_traefik(service)) continue;
    const auto found = files.find(text_part(part(service, "Spec"), "Name"));
    const TraefikFiles own = found == files.end() ? TraefikFiles{} : found->second;
    const TraefikOptions options = own.of_start.empty() ? static_options_of(service) : own.of_start;
    const bool may_have_file = !own.is_start_known && (mounts_configuration(service) || options.contains("configfile"));
    if (may_have_file || options_under(options, "entrypoints.").empty()) {
      unread_ = own.unread;
      continue;
    }
    Instance& instance = instances_.emplace_back(instance_of(service, options));
    for (auto& [name, entry] : instance.entries)
      if (entry.tls_options.empty() && !options_under(own.dynamic, "tls.options.default.").empty())
        entry.tls_options = "default@file";
  }
}

TraefikSetup::Instance TraefikSetup::instance_of(const Json& service, const TraefikOptions& flags) const {
  Instance instance;
  for (const auto& [name, options] : options_by_name(flags, "entrypoints.")) {
    const auto stated = stated_.find(name);
    instance.entries[name] = {
        .public_port = stated != stated_.end() ? stated->second.public_port
                                               : public_port_of(service, option_text(options, "address")),
        .has_tls = is_option_true(options, "http.tls") || !options_under(options, "http.tls.").empty(),
        .redirects = options.contains("http.redirections.entrypoint.to"),
        .is_default = is_option_true(options, "asdefault"),
        .middlewares = option_text(options, "http.middlewares"),
        .tls_options = option_text(options, "http.tls.options")};
  }
  const bool is_third = flags.contains("providers.swarm") || !options_under(flags, "providers.swarm.").empty();
  const TraefikOptions provider = options_under(flags, is_third ? "providers.swarm." : "providers.docker.");
  instance.serves_unmarked = !provider.contains("exposedbydefault") || is_option_true(provider, "exposedbydefault");
  instance.constraints = option_text(provider, "constraints");
  return instance;
}

Result<std::optional<TraefikEntries>> TraefikSetup::entries_for(const TraefikOptions& labels) const {
  const bool is_marked = is_option_true(labels, "traefik.enable");
  std::optional<TraefikEntries> found;
  if (labels.contains("traefik.enable") && !is_marked) return found;
  for (const Instance& instance : instances_) {
    if (!is_marked && !instance.serves_unmarked) continue;
    const std::optional<bool> is_met = meets_constraint(labels, instance.constraints);
    if (!is_met) return Refusal{Errc::invalid, "Traefik's constraints are not a single Label()"};
    if (!*is_met) continue;
    if (found) return Refusal{Errc::invalid, "several Traefik services serve it"};
    found = instance.entries;
  }
  if (found || (!instances_.empty() && !unread_)) return found;
  if (stated_.empty())
    return Refusal{
        Errc::invalid,
        "Traefik's entry points are not known" + (unread_.value_or("").empty() ? "" : " (" + *unread_ + ")") +
            "; name those that are public and have no middlewares, as in --traefik-entrypoints web=80,websecure=443"};
  if (!is_marked) return Refusal{Errc::invalid, "it lacks traefik.enable=true, so Traefik may not serve it"};
  return std::optional{stated_};
}

}  // namespace skein::cli
