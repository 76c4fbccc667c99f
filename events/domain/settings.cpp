#include "events/domain/settings.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/duration.h"
#include "events/base/sizes.h"
#include "events/base/text.h"
#include "events/domain/spec/route_labels.h"

namespace skein::settings {
namespace {

constexpr std::size_t kFolderBytesMax = 1024;
constexpr std::size_t kNameBytesMax = 64;
constexpr int kMtuMin = 800, kMtuMax = 9216;
constexpr std::int64_t kDurationNsMax = std::int64_t{100} * 366 * 86'400 * 1'000'000'000;  // can be added to a time

constexpr std::array kSettings{
    Setting{kAcmeAgreeTos, Kind::toggle, "", "you accept the terms of service of the authority", ""},
    Setting{kAcmeBinding, Kind::name, "", "this secret has the key id and HMAC key of your account there", ""},
    Setting{kAcmeDirectory, Kind::url, "", "certificates of routes are ordered from this ACME authority", ""},
    Setting{kAcmeDns, Kind::program, "", "this program of the managers publishes proofs in DNS", ""},
    Setting{kAcmeDnsZones, Kind::zones, "", "that program is used only for hosts in these zones", ""},
    Setting{kAcmeEmail, Kind::email, "", "the authority can write to this address", ""},
    Setting{kAcmeRoots, Kind::name, "", "this config has the root certificate of a private authority", ""},
    Setting{kBackupEvery, Kind::duration, "24h", "the cluster and its volumes are backed up this often",
            "Backups run only when you type \"skein backup --now\"."},
    Setting{kBackupKeep, Kind::duration, "30d", "older backups are removed from the repository",
            "The repository of backups grows without end."},
    Setting{kBackupSecret, Kind::name, "", "this secret names the repository for backups, and its password", ""},
    Setting{"catalog.service-names", Kind::toggle, "", "the catalog names tasks after their service", ""},
    Setting{kHttpManagersOnly, Kind::toggle, "on", "a worker serves routes only with the label skein.entry=true",
            "Whoever has the workers' join token gets the keys of all certificates."},
    Setting{kHttpProxyProtocol, Kind::toggle, "", "trusted proxies begin each connection with the PROXY protocol", ""},
    Setting{kHttpTrustedProxies, Kind::addresses, "", "these proxies name the clients of routes", ""},
    Setting{kImagesKeep, Kind::duration, "7d", "an unused image is kept for this long, and then removed",
            "Unused images stay until a prune, and after one a revert cannot bring back the image that a service ran."},
    Setting{kLogArchive, Kind::folder, "", "records are written to this folder before they are dropped", ""},
    Setting{kLogKeepAge, Kind::duration, "", "records that are older are dropped", ""},
    Setting{kLogKeepSize, Kind::size, "", "the oldest records are dropped while the log is larger", ""},
    Setting{kNetworkMtu, Kind::mtu, "", "the links between nodes carry packets of this size, instead of 1500", ""},
    Setting{kTrustedLan, Kind::addresses, "", "nodes in one of these networks talk without encryption", "",
            "0.0.0.0/0"},
    Setting{kSecretsKeep, Kind::duration, "7d", "replaced and removed secrets and configs are kept for this long",
            "A revert cannot bring back a stack whose secrets or configs were removed."},
    Setting{kSecretsVersions, Kind::toggle, "on", "other content makes a new version of a secret or config",
            "A stack cannot be deployed again after the file of a secret or config has changed."},
    Setting{kValuesHide, Kind::toggle, "on", "readers see digests instead of variables and arguments",
            "Auditors, tokens, the console, claims and shipped events show the passwords in variables and arguments."},
    Setting{kVolumesMove, Kind::toggle, "on", "a drain takes owned volumes to another node",
            "The data of a drained node stays there, and its tasks wait or start without it."},
    Setting{kVolumesWait, Kind::toggle, "on", "a task waits for the node that has its volume",
            "If that node is down, drained or full, a database starts on another one with an empty or stale volume."},
};

void put(ClusterSpec& spec, std::string_view name, std::string_view value) {
  auto& entries = *spec.mutable_settings();
  auto at = std::find_if(entries.begin(), entries.end(), [&](const Label& entry) { return entry.key() >= name; });
  if (at == entries.end() || at->key() != name) {
    const auto place = at - entries.begin();
    entries.Add()->set_key(std::string{name});
    std::rotate(entries.pointer_begin() + place, entries.pointer_end() - 1, entries.pointer_end());
    at = entries.begin() + place;
  }
  at->set_value(std::string{value});
}

const Label* entry_of(const ClusterSpec& spec, std::string_view name) {
  const auto entry = std::ranges::find(spec.settings(), name, &Label::key);
  return entry == spec.settings().end() ? nullptr : &*entry;
}

Event setting_event(const Cluster& state, std::string_view name, std::string_view value) {
  Event event = event_for(state.id());
  event.mutable_setting_changed()->set_name(std::string{name});
  event.mutable_setting_changed()->set_value(std::string{value});
  return event;
}

Refusal no_such_setting(const std::string& name) {
  std::string text = "there is no setting \"" + name + "\"; the settings are";
  for (const Setting& setting : kSettings) text += " " + std::string{setting.name};
  return {Errc::invalid, std::move(text)};
}

bool is_folder(std::string_view path) {
  return path.starts_with('/') && path.size() <= kFolderBytesMax &&
         std::ranges::none_of(path, [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

bool is_word_with(std::string_view text, std::string_view signs) {
  return !text.empty() && text.size() <= kFolderBytesMax && is_alphanumeric(text.front()) &&
         std::ranges::all_of(text,
                             [&](char c) { return is_alphanumeric(c) || signs.find(c) != std::string_view::npos; });
}

// Null if the value is of this kind; else what is expected. A URL has no user and password, because it is logged.
const char* expected_text(Kind kind, std::string_view value) {
  if (kind == Kind::url && !(value.starts_with("https://") && is_word_with(value.substr(8), "-._~:/?=&%+[]")))
    return "a URL that begins with https://";
  if (kind == Kind::email &&
      !(is_word_with(value, "-._+'=@") && std::ranges::count(value, '@') == 1 && !value.ends_with('@')))
    return "one email address";
  if (kind == Kind::program && !(is_word_with(value, "-._") && value.size() <= kNameBytesMax))
    return "the name of a program in the folder of \"skeind --acme-dns-dir\", without the folder,";
  if (kind == Kind::zones && !is_word_with(value, "-., ")) return "a list of domains, such as example.com,example.org,";
  if (const auto mtu = parse_number<int>(value).value_or(0); kind == Kind::mtu && (mtu < kMtuMin || mtu > kMtuMax))
    return "a number from 800 to 9216";
  return nullptr;
}

// A number without a unit is refused: "30" could be meant as days or gigabytes, and would drop the whole log.
Result<void> check_value(const Setting& setting, const std::string& value) {
  const auto wrong = [&](const char* expected) {
    return Refusal{Errc::invalid,
                   std::string{setting.name} + " must be " + expected + " or off, not \"" + value + "\""};
  };
  if (value == kOff) return {};
  switch (setting.kind) {
    case Kind::toggle:
      if (value != "on") return wrong("on");
      break;
    case Kind::duration:
      if (const auto ns = parse_duration(value); !ns || *ns <= 0 || *ns > kDurationNsMax)
        return wrong("a time of at most 100 years, such as 12h or 7d,");
      break;
    case Kind::size:
      if (const auto bytes = parse_size(value); !bytes || *bytes <= 0 || is_digit(value.back()))
        return wrong("a size with its unit, such as 500MiB or 10GiB,");
      break;
    case Kind::name:
      if (value.empty() || value.size() > kNameBytesMax || !is_folder("/" + value)) return wrong("a name");
      break;
    case Kind::addresses:
      if (!route::parse_addresses(value))
        return wrong("a list of at most 100 addresses or networks, such as 10.0.0.0/8,");
      break;
    case Kind::folder:
      if (!is_folder(value)) return wrong("an absolute path of at most 1024 bytes");
      break;
    default:
      if (const char* expected = expected_text(setting.kind, value)) return wrong(expected);
  }
  return {};
}

}  // namespace

std::span<const Setting> all() { return kSettings; }

bool is_set(const ClusterSpec& spec, std::string_view name) { return entry_of(spec, name) != nullptr; }

std::string_view value_of(const ClusterSpec& spec, std::string_view name) {
  if (const Label* entry = entry_of(spec, name)) return entry->value();
  const auto* setting = std::ranges::find(kSettings, name, &Setting::name);
  return setting == kSettings.end() ? kOff : setting->unset;
}

bool is_on(const ClusterSpec& spec, std::string_view name) { return value_of(spec, name) != kOff; }

std::int64_t duration_ns(const ClusterSpec& spec, std::string_view name) {
  const auto ns = parse_duration(value_of(spec, name));
  return ns ? *ns : 0;
}

std::int64_t size_bytes(const ClusterSpec& spec, std::string_view name) {
  const auto bytes = parse_size(value_of(spec, name));
  return bytes ? *bytes : 0;
}

void set_recommended(ClusterSpec& spec) {
  spec.clear_settings();
  for (const Setting& setting : kSettings) {
    if (setting.unset != kOff) put(spec, setting.name, kOff);
    if (!setting.recommended.empty()) put(spec, setting.name, setting.recommended);
  }
}

Result<Decision> decide(const Cluster& state, const ChangeSetting& command) {
  const auto* setting = std::ranges::find(kSettings, command.name(), &Setting::name);
  if (setting == kSettings.end()) return no_such_setting(command.name());
  if (auto valid = check_value(*setting, command.value()); !valid) return valid.refusal();
  Decision decision;
  if (const Label* entry = entry_of(state.spec(), command.name());
      entry == nullptr || entry->value() != command.value())
    decision.events.push_back(setting_event(state, command.name(), command.value()));
  return decision;
}

// Backups that exist are removed only when a user says so.
Decision complete(const Cluster& state, bool has_had_backup) {
  const bool has_backups = has_had_backup || is_on(state.spec(), kBackupSecret);
  Decision decision;
  for (const Setting& setting : kSettings)
    if (!setting.recommended.empty() && entry_of(state.spec(), setting.name) == nullptr &&
        !(setting.name == kBackupKeep && has_backups))
      decision.events.push_back(setting_event(state, setting.name, setting.recommended));
  return decision;
}

void evolve(ClusterSpec& spec, const SettingChanged& changed) { put(spec, changed.name(), changed.value()); }

}  // namespace skein::settings
