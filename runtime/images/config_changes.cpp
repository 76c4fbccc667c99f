#include "runtime/images/config_changes.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "events/base/text_file.h"
#include "runtime/input/json_text.h"

namespace skein::images {
namespace {

using nlohmann::json;
using Pairs = std::vector<std::pair<std::string, std::string>>;

constexpr unsigned kRetriesMax = 2'147'483'647;  // as dockerd

// Words split at blanks; quotes group and go away, a backslash takes the next character as it is.
std::vector<std::string> words_of(const std::string& text) {
  std::vector<std::string> words;
  std::string word;
  char quote = 0;
  bool inside = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\' && quote != '\'' && i + 1 < text.size()) {
      word += text[++i];
      inside = true;
    } else if (quote != 0 ? c == quote : (c == '"' || c == '\'')) {
      quote = quote == 0 ? c : '\0';
      inside = true;
    } else if (quote == 0 && std::isspace(static_cast<unsigned char>(c))) {
      if (inside) words.push_back(std::exchange(word, {}));
      inside = false;
    } else {
      word += c;
      inside = true;
    }
  }
  if (inside) words.push_back(word);
  return words;
}

bool is_list_of_texts(const json& list) {
  return list.is_array() && std::all_of(list.begin(), list.end(), [](const json& item) { return item.is_string(); });
}

// ["a","b"], or nothing if it is not that form.
std::optional<json> exec_form(const std::string& text) {
  json list = json_or_null(text);
  return is_list_of_texts(list) ? std::optional{std::move(list)} : std::nullopt;
}

json command_line(const std::string& text) {
  if (auto list = exec_form(text)) return *std::move(list);
  return json::array({"/bin/sh", "-c", text});
}

// "k=v k2=v2", or the old "k v".
Result<Pairs> pairs_of(const std::string& instruction, const std::string& text) {
  Pairs pairs;
  const auto words = words_of(text);
  if (!words.empty() && words.front().find('=') == std::string::npos) {
    const std::size_t blank = text.find_first_of(" \t");
    if (blank == std::string::npos) return invalid(instruction + " must have two arguments");
    pairs.emplace_back(text.substr(0, blank), trimmed(text.substr(blank)));
    return pairs;
  }
  for (const auto& word : words) {
    const std::size_t equals = word.find('=');
    if (equals == std::string::npos) {
      return invalid("Syntax error - can't find = in \"" + word + "\". Must be of the form: name=value");
    }
    if (equals == 0) return invalid(instruction + " names can not be blank");
    pairs.emplace_back(word.substr(0, equals), word.substr(equals + 1));
  }
  return pairs;
}

// A configuration while the changes of one call are applied to it.
struct ChangedConfig {
  json& config;
  Pairs variables{};      // set at the end, in one pass over Env
  std::size_t ports = 0;  // named so far
};

// "80", "80/udp", "8000-8010/tcp".
Result<void> expose(ChangedConfig& changed, const std::string& word) {
  const std::size_t slash = word.find('/');
  const std::string protocol = slash == std::string::npos ? "tcp" : word.substr(slash + 1);
  const std::string range = word.substr(0, slash);
  const std::size_t dash = range.find('-');
  const auto first = parse_number<unsigned>(range.substr(0, dash));
  const auto last = dash == std::string::npos ? first : parse_number<unsigned>(range.substr(dash + 1));
  if (!first || !last || *first > *last || *last > 65535) return invalid("Invalid containerPort: " + range);
  if (protocol != "tcp" && protocol != "udp" && protocol != "sctp") return invalid("Invalid proto: " + protocol);
  changed.ports += *last - *first + 1;
  if (changed.ports > kExposedPortsMax)
    return invalid("EXPOSE names too many ports: the limit is " + std::to_string(kExposedPortsMax));
  for (unsigned port = *first; port <= *last; ++port) {
    changed.config["ExposedPorts"][std::to_string(port) + "/" + protocol] = json::object();
  }
  return {};
}

// Go's time.ParseDuration, in nanoseconds: "1m30s", "500ms".
std::optional<std::int64_t> nanoseconds(const std::string& text) {
  static const std::map<std::string, double> kUnits{{"ns", 1},  {"us", 1e3}, {"ms", 1e6},
                                                    {"s", 1e9}, {"m", 6e10}, {"h", 3.6e12}};
  double sum = 0;
  std::size_t at = 0;
  while (at < text.size()) {
    const std::size_t unit = text.find_first_not_of("0123456789.", at);
    if (unit == std::string::npos || unit == at) return std::nullopt;
    const std::size_t end = std::min(text.find_first_of("0123456789.", unit), text.size());
    const auto factor = kUnits.find(text.substr(unit, end - unit));
    double value = 0;
    const auto parsed = std::from_chars(text.data() + at, text.data() + unit, value);
    if (factor == kUnits.end() || parsed.ec != std::errc{} || parsed.ptr != text.data() + unit) return std::nullopt;
    sum += value * factor->second;
    at = end;
  }
  if (text.empty() || sum > 9e18) return std::nullopt;
  return static_cast<std::int64_t>(sum);
}

Result<void> health_flag(json& check, const std::string& flag) {
  static const std::map<std::string, std::string> kTimes{{"--interval", "Interval"},
                                                         {"--timeout", "Timeout"},
                                                         {"--start-period", "StartPeriod"},
                                                         {"--start-interval", "StartInterval"}};
  const std::size_t equals = std::min(flag.find('='), flag.size());
  const std::string name = flag.substr(0, equals);
  const std::string value = equals < flag.size() ? flag.substr(equals + 1) : "";
  if (name == "--retries") {
    const auto retries = parse_number<unsigned>(value);
    if (!retries || *retries > kRetriesMax) return invalid("--retries must be an integer: " + value);
    check["Retries"] = *retries;
    return {};
  }
  const auto field = kTimes.find(name);
  if (field == kTimes.end()) return invalid("Unknown flag: " + name.substr(2));
  const auto time = nanoseconds(value);
  if (!time) return invalid("time: invalid duration \"" + value + "\"");
  if (*time != 0 && *time < 1'000'000) return invalid("Interval \"" + name.substr(2) + "\" cannot be less than 1ms");
  check[field->second] = *time;
  return {};
}

Result<void> healthcheck(ChangedConfig& changed, const std::string& text) {
  json check = json::object();
  std::string_view rest = text;
  while (rest.starts_with("--")) {
    const std::size_t blank = std::min(rest.find_first_of(" \t"), rest.size());
    if (auto r = health_flag(check, std::string{rest.substr(0, blank)}); !r) return r;
    rest.remove_prefix(std::min(rest.find_first_not_of(kAsciiSpaces, blank), rest.size()));
  }
  const std::size_t blank = std::min(rest.find_first_of(" \t"), rest.size());
  const std::string kind = upper_case(rest.substr(0, blank));
  const std::string command = trimmed(rest.substr(blank));
  if (kind == "NONE") {
    if (!command.empty()) return invalid("HEALTHCHECK NONE takes no arguments");
    changed.config["Healthcheck"] = {{"Test", json::array({"NONE"})}};
    return {};
  }
  if (kind != "CMD") return invalid("Unknown type \"" + kind + "\" in HEALTHCHECK (try CMD)");
  if (command.empty()) return invalid("Missing command after HEALTHCHECK CMD");
  if (auto list = exec_form(command)) {
    list->insert(list->begin(), "CMD");
    check["Test"] = *std::move(list);
  } else {
    check["Test"] = json::array({"CMD-SHELL", command});
  }
  changed.config["Healthcheck"] = std::move(check);
  return {};
}

Result<void> env(ChangedConfig& changed, const std::string& text) {
  auto pairs = pairs_of("ENV", text);
  if (!pairs) return pairs.refusal();
  changed.variables.insert(changed.variables.end(), pairs->begin(), pairs->end());
  return {};
}

Result<void> label(ChangedConfig& changed, const std::string& text) {
  auto pairs = pairs_of("LABEL", text);
  if (!pairs) return pairs.refusal();
  for (const auto& [key, value] : *pairs) changed.config["Labels"][key] = value;
  return {};
}

Result<void> exposes(ChangedConfig& changed, const std::string& text) {
  for (const auto& word : words_of(text)) {
    if (auto r = expose(changed, word); !r) return r;
  }
  return {};
}

Result<void> volumes(ChangedConfig& changed, const std::string& text) {
  const auto list = exec_form(text);
  const auto names = list ? list->get<std::vector<std::string>>() : words_of(text);
  for (const auto& name : names) {
    if (trimmed(name).empty()) return invalid("VOLUME specified can not be an empty string");
    changed.config["Volumes"][trimmed(name)] = json::object();
  }
  return {};
}

Result<void> working_dir(ChangedConfig& changed, const std::string& text) {
  const std::string before = changed.config.value("WorkingDir", "/");
  changed.config["WorkingDir"] = text.starts_with('/') ? text : before + (before.ends_with('/') ? "" : "/") + text;
  return {};
}

Result<void> on_build(ChangedConfig& changed, const std::string& text) {
  if (auto fine = check_trigger(text); !fine) return fine;
  changed.config["OnBuild"].push_back(text);
  return {};
}

Result<void> set_field(ChangedConfig& changed, const char* field, json value) {
  changed.config[field] = std::move(value);
  return {};
}

using Apply = std::function<Result<void>(ChangedConfig&, const std::string&)>;

const std::map<std::string, Apply>& instructions() {
  static const std::map<std::string, Apply> kAll{
      {"cmd", [](ChangedConfig& c, const std::string& t) { return set_field(c, "Cmd", command_line(t)); }},
      {"entrypoint",
       [](ChangedConfig& c, const std::string& t) { return set_field(c, "Entrypoint", command_line(t)); }},
      {"env", env},
      {"expose", exposes},
      {"healthcheck", healthcheck},
      {"label", label},
      {"onbuild", on_build},
      {"stopsignal", [](ChangedConfig& c, const std::string& t) { return set_field(c, "StopSignal", t); }},
      {"user", [](ChangedConfig& c, const std::string& t) { return set_field(c, "User", t); }},
      {"volume", volumes},
      {"workdir", working_dir},
  };
  return kAll;
}

}  // namespace

Result<void> prepare_for_changes(nlohmann::json& config) {
  const auto is_set = [&](const char* field) { return config.contains(field) && !config[field].is_null(); };
  const auto wrong = [](const char* field, const char* wanted) {
    return invalid(std::string{"invalid image configuration: "} + field + " must be " + wanted);
  };
  for (const char* field : {"Env", "OnBuild", "Shell"})
    if (is_set(field) && !is_list_of_texts(config[field])) return wrong(field, "a list of strings");
  for (const char* field : {"ExposedPorts", "Labels", "Volumes"})
    if (is_set(field) && !config[field].is_object()) return wrong(field, "an object");
  for (const char* field : {"User", "WorkingDir"}) {
    if (!is_set(field))
      config.erase(field);
    else if (!config[field].is_string())
      return wrong(field, "a string");
  }
  return {};
}

void set_variables(const Pairs& variables, nlohmann::json& config) {
  if (variables.empty()) return;
  json& lines = config["Env"];
  std::map<std::string, std::size_t> places;
  for (std::size_t n = 0; n < lines.size(); ++n) {
    const auto& line = lines[n].get_ref<const std::string&>();
    if (const std::size_t equals = line.find('='); equals != std::string::npos)
      places.emplace(line.substr(0, equals), n);
  }
  for (const auto& [name, value] : variables) {
    const std::size_t place = places.try_emplace(name, lines.size()).first->second;
    lines[place] = std::string{name}.append("=").append(value);
  }
}

Result<void> check_trigger(std::string_view instruction) {
  const std::string text = trimmed(instruction);
  const std::string keyword = upper_case(text.substr(0, text.find_first_of(kAsciiSpaces)));
  if (keyword == "ONBUILD") return invalid("Chaining ONBUILD via `ONBUILD ONBUILD` isn't allowed");
  if (keyword == "FROM" || keyword == "MAINTAINER") return invalid(keyword + " isn't allowed as an ONBUILD trigger");
  return {};
}

Result<void> apply_changes(const std::vector<std::string>& changes, nlohmann::json& config) {
  if (auto fine = prepare_for_changes(config); !fine) return fine;
  ChangedConfig changed{config};
  std::set<std::string> applied;
  for (const auto& change : changes) {
    if (!is_utf8(change)) return invalid("a change is not UTF-8");
    const std::string line = trimmed(change);
    if (line.empty()) continue;
    const std::size_t blank = std::min(line.find_first_of(" \t"), line.size());
    const std::string name = lower_case(line.substr(0, blank));
    const auto instruction = instructions().find(name);
    if (instruction == instructions().end()) return invalid(name + " is not a valid change command");
    const std::string arguments = trimmed(line.substr(blank));
    if (arguments.empty()) return invalid(upper_case(name) + " requires at least one argument");
    if (auto r = instruction->second(changed, arguments); !r) return r;
    applied.insert(name);
  }
  // As in a Dockerfile, the earlier command is not meant for a new entrypoint.
  if (applied.contains("entrypoint") && !applied.contains("cmd") && !config["Entrypoint"].empty()) config.erase("Cmd");
  set_variables(changed.variables, config);
  return {};
}

}  // namespace skein::images
