#include "runtime/containers/drivers/plugin_answers.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "runtime/input/json_text.h"
#include "runtime/plugins/docker_plugin.h"

namespace skein {
namespace {

constexpr std::size_t kPluginErrorMax = 1000;  // bytes
constexpr std::size_t kHiddenValueMin = 4;     // bytes; shorter values, such as "1" or "rw", occur in any message
constexpr std::size_t kShownPathMax = 4096;    // bytes

bool names_secret(std::string_view key) {
  constexpr std::array<const char*, 4> kWords{"pass", "secret", "key", "token"};
  const std::string lower = lower_case(key);
  return std::ranges::any_of(kWords, [&](const char* word) { return lower.find(word) != std::string::npos; });
}

// Marks where `value` occurs in the first hidden.size() bytes of `text`, also if it goes on behind them.
void mark_occurrences(std::string_view text, std::string_view value, std::vector<bool>& hidden) {
  text = text.substr(0, hidden.size() + value.size());
  for (std::size_t at = text.find(value); at < hidden.size(); at = text.find(value, at + 1))
    std::fill_n(hidden.begin() + static_cast<std::ptrdiff_t>(at), std::min(value.size(), hidden.size() - at), true);
}

// Plugins quote a value as it is, as part of the JSON request, or as part of a URL.
void mark_value(std::string_view text, std::string_view key, std::string_view value, std::vector<bool>& hidden) {
  if (value.empty() || (value.size() < kHiddenValueMin && !names_secret(key))) return;
  const std::string quoted = nlohmann::json(value).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  mark_occurrences(text, value, hidden);
  mark_occurrences(text, std::string_view{quoted}.substr(1, quoted.size() - 2), hidden);
  mark_occurrences(text, percent_encode(value), hidden);
}

// An option may be a list itself: o=user=ana,password=x.
void mark_list(std::string_view text, std::string_view list, std::vector<bool>& hidden) {
  for (std::size_t begin = 0, end = 0; begin < list.size(); begin = end + 1) {
    end = std::min(list.find(',', begin), list.size());
    const std::string_view item = list.substr(begin, end - begin);
    if (const std::size_t equals = item.find('='); equals != std::string_view::npos)
      mark_value(text, item.substr(0, equals), item.substr(equals + 1), hidden);
  }
}

bool is_control_byte(unsigned char c) { return c < ' ' || c == 0x7f; }

std::string shown_error(std::string_view text, const std::map<std::string, std::string>& options) {
  std::vector<bool> hidden(std::min(text.size(), kPluginErrorMax));
  for (const auto& [key, value] : options) {
    mark_value(text, key, value, hidden);
    mark_list(text, value, hidden);
  }
  std::string shown;
  for (std::size_t at = 0; at < hidden.size(); ++at) {
    if (!hidden[at])
      shown += is_control_byte(static_cast<unsigned char>(text[at])) ? ' ' : text[at];
    else if (at == 0 || !hidden[at - 1])
      shown += "***";
  }
  shown = bounded_text(trimmed(shown), kPluginErrorMax);
  return shown.empty() ? "the plugin reports an error without a text" : shown;
}

Volume with_entry(Volume volume, const nlohmann::json& entry) {
  volume.mountpoint = bounded_text(plugin_text(entry, "Mountpoint"), kShownPathMax);
  const std::string created = plugin_text(entry, "CreatedAt");
  if (const Result<WallTime> time = parse_rfc3339(created); time && time->ns > 0) volume.created = *time;
  return volume;
}

}  // namespace

bool is_driver_volume_name(const std::string& name) {
  return !name.empty() && std::ranges::none_of(name, is_control_byte) &&
         bounded_text(name, kDriverVolumeNameMax) == name;
}

Result<nlohmann::json> read_plugin_answer(std::string_view body, bool is_ok,
                                          const std::map<std::string, std::string>& options) {
  Result<nlohmann::json> answer = read_json(body);
  const nlohmann::json error = answer ? plugin_member(*answer, "Err") : nlohmann::json();
  if (error.is_string() && !error.get_ref<const std::string&>().empty())
    return Refusal{Errc::fault, shown_error(error.get_ref<const std::string&>(), options)};
  if (!is_ok) return Refusal{Errc::fault, shown_error(body, options)};
  if (!answer) return Refusal{Errc::outcome_unknown, "cannot read the answer: " + answer.refusal().text};
  if (answer->is_null()) return nlohmann::json::object();  // Go writes this for a nil pointer
  if (!answer->is_object()) return Refusal{Errc::outcome_unknown, "the answer is not a JSON object"};
  if (!error.is_null() && !error.is_string()) return Refusal{Errc::outcome_unknown, "Err in the answer is not a text"};
  return answer;
}

bool has_global_scope(const nlohmann::json& capabilities) {
  return lower_case(plugin_text(plugin_member(capabilities, "Capabilities"), "Scope")) == "global";
}

Result<Volume> with_plugin_details(Volume volume, const nlohmann::json& answer) {
  const nlohmann::json entry = plugin_member(answer, "Volume");
  if (entry.is_null()) return Refusal{Errc::not_found, "no such volume"};
  if (!entry.is_object()) return Refusal{Errc::outcome_unknown, "Volume in the answer is not a JSON object"};
  if (const nlohmann::json status = plugin_member(entry, "Status"); status.is_object() && !status.empty())
    volume.status = status.dump();
  return with_entry(std::move(volume), entry);
}

Result<std::vector<Volume>> listed_by_plugin(const nlohmann::json& answer) {
  const nlohmann::json entries = plugin_member(answer, "Volumes");
  if (!entries.is_null() && !entries.is_array())
    return Refusal{Errc::outcome_unknown, "Volumes in the answer is not a JSON array"};
  std::vector<Volume> volumes;
  for (const nlohmann::json& entry : entries)
    if (std::string name = plugin_text(entry, "Name"); is_driver_volume_name(name))
      volumes.push_back(with_entry({.name = std::move(name), .options = {}}, entry));
  return volumes;
}

}  // namespace skein
