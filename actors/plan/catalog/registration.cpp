#include "actors/plan/catalog/registration.h"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>

#include "events/base/ascii.h"

namespace skein::plan {
namespace {

constexpr std::string_view kPrefix = "SERVICE_";
constexpr std::array<std::string_view, 4> kKeysOfVariables{"name", "tags", "id", "ignore"};

struct Setting {
  std::string value;
  bool of_port = false;  // SERVICE_80_NAME, not SERVICE_NAME
};
using Settings = std::map<std::string, Setting>;  // by key, in lower case and without the prefix

bool is_number(std::string_view text) { return !text.empty() && std::ranges::all_of(text, is_digit); }

// The settings that apply to one container port.
Settings settings_for(const RegistrationFacts& facts, const std::string& port) {
  Settings settings;
  for (const auto& [name, value] : facts.settings) {
    if (!name.starts_with(kPrefix)) continue;
    std::string key = lower_case(std::string_view{name}.substr(kPrefix.size()));
    const std::size_t bar = key.find('_');
    const bool of_port = bar != std::string::npos && is_number(std::string_view{key}.substr(0, bar));
    if (of_port && key.compare(0, bar, port) != 0) continue;
    if (of_port) key.erase(0, bar + 1);
    const auto known = settings.find(key);
    if (known != settings.end() && known->second.of_port && !of_port) continue;
    settings[key] = {value, of_port};
  }
  return settings;
}

Setting take(Settings& settings, const char* key) {
  const auto found = settings.extract(key);
  return found.empty() ? Setting{} : found.mapped();
}

// Tags are separated by commas; "\\," is a comma within a tag.
std::vector<std::string> tags_in(const std::string& text) {
  std::vector<std::string> tags;
  std::string tag;
  const auto end_tag = [&] {
    if (!tag.empty()) tags.push_back(std::exchange(tag, {}));
  };
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ',') {
      end_tag();
    } else if (text.compare(i, 2, "\\,") == 0) {
      tag += text[++i];
    } else {
      tag += text[i];
    }
  }
  end_tag();
  return tags;
}

void put_tags(const std::string& typed, PortConfig::Protocol protocol, CatalogService& into) {
  for (std::string& tag : tags_in(typed)) into.add_tags(std::move(tag));
  if (protocol == PortConfig::UDP) into.add_tags("udp");
  if (protocol == PortConfig::SCTP) into.add_tags("sctp");
}

bool is_any(const std::string& address) { return address.empty() || address == "0.0.0.0" || address == "::"; }
bool is_loopback(const std::string& address) { return address.starts_with("127.") || address == "::1"; }

// One entry for each container port, which may be published for IPv4 and IPv6, or on several addresses.
std::vector<PortConfig> published(const RegistrationFacts& facts) {
  std::vector<PortConfig> ports;
  for (const PortConfig& port : facts.ports)
    if (port.published_port() != 0 && !is_loopback(port.host_ip())) ports.push_back(port);
  const auto inner = [](const PortConfig& port) { return std::tuple{port.target_port(), port.protocol()}; };
  std::ranges::stable_sort(ports, {}, inner);
  const auto same = [&](const auto& a, const auto& b) { return inner(a) == inner(b); };
  ports.erase(std::unique(ports.begin(), ports.end(), same), ports.end());
  return ports;
}

// Applications have variables such as SERVICE_DATABASE_URL that are not meant for the catalog.
bool is_for_catalog(std::string_view key) {
  if (const std::size_t bar = key.find('_'); bar != std::string_view::npos && is_number(key.substr(0, bar)))
    key.remove_prefix(bar + 1);
  return std::ranges::contains(kKeysOfVariables, lower_case(key));
}

}  // namespace

void add_variable(std::string_view variable, RegistrationFacts& into) {
  const std::size_t equals = variable.find('=');
  if (equals == std::string_view::npos || !variable.starts_with(kPrefix)) return;
  if (!is_for_catalog(variable.substr(kPrefix.size(), equals - kPrefix.size()))) return;
  into.settings.emplace_back(variable.substr(0, equals), variable.substr(equals + 1));
}

std::string name_of_image(std::string_view image) {
  image = image.substr(0, image.find('@'));
  image.remove_prefix(image.rfind('/') + 1);  // npos + 1 is 0
  return std::string{image.substr(0, image.find(':'))};
}

std::vector<CatalogService> services_of(const RegistrationFacts& facts) {
  std::vector<CatalogService> services;
  const std::vector<PortConfig> ports = published(facts);
  const std::string default_name = facts.name.empty() ? name_of_image(facts.image) : facts.name;
  for (const PortConfig& port : ports) {
    const std::string inner = std::to_string(port.target_port());
    Settings settings = settings_for(facts, inner);
    if (!take(settings, "ignore").value.empty()) continue;
    const Setting name = take(settings, "name");
    CatalogService& service = services.emplace_back();
    service.set_name(name.value.empty() ? default_name : name.value);
    if (ports.size() > 1 && !(name.of_port && !name.value.empty())) service.set_name(service.name() + "-" + inner);
    service.set_id(take(settings, "id").value);
    put_tags(take(settings, "tags").value, port.protocol(), service);
    for (const auto& [key, setting] : settings) {
      Label& meta = *service.add_meta();
      meta.set_key(key);
      meta.set_value(setting.value);
    }
    if (!is_any(port.host_ip())) service.set_address(port.host_ip());
    service.set_port(port.published_port());
    service.set_inner_port(port.target_port());
    service.set_protocol(port.protocol());
  }
  return services;
}

}  // namespace skein::plan
