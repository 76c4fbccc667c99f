#include "events/domain/settings.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace skein::settings {
namespace {

constexpr std::array kSettings{
    Setting{kValuesHide, "readers see digests instead of variables and arguments",
            "Auditors, tokens, the console, claims and shipped events show the passwords in variables and arguments."},
    Setting{kVolumesWait, "a task waits for the node that has its volume",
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

Refusal no_such_setting(const std::string& name) {
  std::string text = "there is no setting \"" + name + "\"; the settings are";
  for (const Setting& setting : kSettings) text += " " + std::string{setting.name};
  return {Errc::invalid, std::move(text)};
}

}  // namespace

std::span<const Setting> all() { return kSettings; }

bool is_on(const ClusterSpec& spec, std::string_view name) {
  return std::ranges::any_of(spec.settings(),
                             [&](const Label& entry) { return entry.key() == name && entry.value() == "on"; });
}

void set_recommended(ClusterSpec& spec) {
  spec.clear_settings();
  for (const Setting& setting : kSettings) put(spec, setting.name, "on");
}

Result<Decision> decide(const Cluster& state, const ChangeSetting& command) {
  if (std::ranges::find(kSettings, command.name(), &Setting::name) == kSettings.end())
    return no_such_setting(command.name());
  if (command.value() != "on" && command.value() != "off")
    return Refusal{Errc::invalid, command.name() + " must be on or off, not \"" + command.value() + "\""};
  Decision decision;
  if (is_on(state.spec(), command.name()) == (command.value() == "on")) return decision;
  Event event = event_for(state.id());
  event.mutable_setting_changed()->set_name(command.name());
  event.mutable_setting_changed()->set_value(command.value());
  decision.events.push_back(std::move(event));
  return decision;
}

void evolve(ClusterSpec& spec, const SettingChanged& changed) { put(spec, changed.name(), changed.value()); }

}  // namespace skein::settings
