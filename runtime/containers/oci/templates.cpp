#include "runtime/containers/oci/templates.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "events/base/ascii.h"

namespace skein {
namespace {

constexpr const char* kBlanks = " \t\r\n";

std::string slot_text(const AssignedTask& task) {
  return task.slot() != 0 ? std::to_string(task.slot()) : task.node_id();
}

// Go prints a map as map[a:1 b:2], sorted by key.
std::string labels_text(const AssignedTask& task) {
  std::string out = "map[";
  for (const auto& label : task.service_labels()) {
    out += (out.size() > 4 ? " " : "") + label.key() + ":" + label.value();
  }
  return out + "]";
}

std::string label(const AssignedTask& task, const std::string& key) {
  for (const auto& each : task.service_labels()) {
    if (each.key() == key) return each.value();
  }
  return {};
}

// {{index .Service.Labels "key"}}
std::optional<std::string> indexed(const std::string& action, const AssignedTask& task) {
  if (!action.starts_with("index ")) return std::nullopt;
  const auto rest = trimmed(action.substr(6));
  const std::string map = ".Service.Labels";
  if (!rest.starts_with(map + " ")) return std::nullopt;
  const auto key = trimmed(rest.substr(map.size()));
  if (key.size() < 2 || key.front() != '"' || key.back() != '"') return std::nullopt;
  return label(task, key.substr(1, key.size() - 2));
}

std::optional<std::string> field(const std::string& action, const AssignedTask& task, const NodeFacts& node) {
  if (action == ".Service.ID") return task.service_id();
  if (action == ".Service.Name") return task.service_name();
  if (action == ".Service.Labels") return labels_text(task);
  if (action == ".Node.ID") return node.id;
  if (action == ".Node.Hostname") return node.hostname;
  if (action == ".Node.Platform.Architecture") return node.architecture;
  if (action == ".Node.Platform.OS") return node.os;
  if (action == ".Task.ID") return task.id();
  if (action == ".Task.Name") return task_name(task);
  if (action == ".Task.Slot") return slot_text(task);
  const std::string labels = ".Service.Labels.";
  if (action.starts_with(labels) && action.find(' ') == std::string::npos)
    return label(task, action.substr(labels.size()));
  return indexed(action, task);
}

// {{secret "target"}}
std::optional<Result<std::string>> called(const std::string& action, const TemplateFunction& function) {
  const auto blank = action.find_first_of(kBlanks);
  if (!function || blank == std::string::npos) return std::nullopt;
  const auto argument = trimmed(action.substr(blank));
  if (argument.size() < 2 || argument.front() != '"' || argument.back() != '"') return std::nullopt;
  return function(action.substr(0, blank), argument.substr(1, argument.size() - 2));
}

Refusal not_understood(const std::string& action) {
  return {Errc::invalid, "expanding template failed: {{" + action + "}} is not supported"};
}

}  // namespace

std::string task_name(const AssignedTask& task) {
  if (task.service_id().empty()) return task.service_name();  // standalone_containers.h
  return task.service_name() + "." + slot_text(task) + "." + task.id();
}

Result<std::string> expand_template(const std::string& text, const AssignedTask& task, const NodeFacts& node,
                                    const TemplateFunction& function) {
  if (task.service_id().empty()) return text;  // of a standalone container, as typed
  std::string out;
  std::size_t at = 0;
  for (std::size_t open = 0; (open = text.find("{{", at)) != std::string::npos;) {
    const auto close = text.find("}}", open);
    if (close == std::string::npos) return Refusal{Errc::invalid, "expanding template failed: unclosed action"};
    auto action = text.substr(open + 2, close - open - 2);
    const bool trim_left = action.starts_with("- ");
    const bool trim_right = action.size() > 2 && action.ends_with(" -");
    out += text.substr(at, open - at);
    if (trim_left) out.erase(out.find_last_not_of(kBlanks) + 1), action.erase(0, 2);
    if (trim_right) action.erase(action.size() - 2);
    auto value = called(trimmed(action), function);
    if (!value) value = field(trimmed(action), task, node);
    if (!value) return not_understood(action);
    if (!*value) return value->refusal();
    out += **value;
    at = close + 2;
    if (trim_right) at = std::min(text.find_first_not_of(kBlanks, at), text.size());
  }
  return out + text.substr(at);
}

std::vector<std::string*> templates_of(Mount& mount) {
  std::vector<std::string*> texts{mount.mutable_source(), mount.mutable_target()};
  for (Label& label : *mount.mutable_volume_labels()) texts.push_back(label.mutable_value());
  for (Label& option : *mount.mutable_volume_options()) texts.push_back(option.mutable_value());
  return texts;
}

Result<void> check_templates(const ContainerSpec& spec) {
  AssignedTask task;
  task.set_service_id("any");
  std::vector<std::string> texts(spec.env().begin(), spec.env().end());
  texts.push_back(spec.hostname());
  for (Mount mount : spec.mounts())
    for (const std::string* text : templates_of(mount)) texts.push_back(*text);
  for (const std::string& text : texts)
    if (const auto expanded = expand_template(text, task, {}); !expanded) return expanded.refusal();
  return {};
}

}  // namespace skein
