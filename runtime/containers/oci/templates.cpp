#include "runtime/containers/oci/templates.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/template/go_template.h"

namespace skein {
namespace {

using TemplateValue = go_template::Value;

std::string slot_text(const AssignedTask& task) {
  return task.slot() != 0 ? std::to_string(task.slot()) : task.node_id();
}

TemplateValue template_data(const AssignedTask& task, const NodeFacts& node) {
  TemplateValue data;
  data["Service"] = {{"ID", task.service_id()}, {"Name", task.service_name()}, {"Labels", TemplateValue::object()}};
  data["Node"] = {{"ID", node.id}, {"Hostname", node.hostname}};
  data["Node"]["Platform"] = {{"Architecture", node.architecture}, {"OS", node.os}};
  data["Task"] = {{"ID", task.id()}, {"Name", task_name(task)}, {"Slot", slot_text(task)}};
  auto& labels = data["Service"]["Labels"].get_ref<TemplateValue::object_t&>();
  labels.reserve(static_cast<std::size_t>(task.service_labels_size()));
  for (const Label& label : task.service_labels()) labels.emplace_back(label.key(), label.value());  // without a search
  return data;
}

// {{join "-" "a" "b"}}
Result<TemplateValue> join_texts(const go_template::Arguments& arguments) {
  const auto& separator = arguments.at(0).get_ref<const std::string&>();
  std::string out;
  for (std::size_t n = 1; n < arguments.size(); ++n) {
    if (out.size() > go_template::kResultBytesMax) return invalid("the result is too long");
    out.append(n == 1 ? "" : separator).append(arguments[n].get_ref<const std::string&>());
  }
  return TemplateValue(out);
}

go_template::Dialect service_dialect(const TemplateValue& labels, const TemplateFunction& function) {
  go_template::Dialect dialect;
  dialect.functions["join"] = join_texts;
  // As in Go. The slot is text, so {{if eq .Task.Slot 1}} would be false for every task.
  for (const char* name : {"eq", "ne", "lt", "le", "gt", "ge"})
    dialect.functions[name] = [name](const go_template::Arguments& all) -> Result<TemplateValue> {
      const auto differs = [&](const TemplateValue& each) { return each.is_string() != all.front().is_string(); };
      if (std::any_of(all.begin(), all.end(), differs)) return invalid("incompatible types for comparison");
      return go_template::predefined_functions().at(name)(all);
    };
  dialect.missing = [&labels](const TemplateValue& of, const std::string&, const go_template::Arguments&) {
    return of == labels ? std::optional{TemplateValue("")} : std::nullopt;
  };
  if (!function) return dialect;
  for (const char* name : {"secret", "config", "env"})
    dialect.functions[name] = [name, &function](const go_template::Arguments& all) -> Result<TemplateValue> {
      const auto text = function(name, all.at(0).get<std::string>()).value_or(invalid("there is no such function"));
      return text ? Result<TemplateValue>{TemplateValue(*text)} : text.refusal();
    };
  return dialect;
}

// Returns only fixed texts, so no part of a secret can be in them.
std::string_view cause_without_quotes(const std::string& error) {
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 10> kCauses{{
      {"too much output", "too much output, or too many steps"},
      {"secret target", "it names a secret target that the service does not have"},
      {"config target", "it names a config target that the service does not have"},
      {"range can't iterate", "range can't iterate over its value"},
      {"map has no entry", "it names a field that does not exist"},
      {"error calling", "a function fails"},
      {"wrong arguments", "a function has wrong arguments"},
      {"not defined", "it names a function or template that is not defined"},
      {"undefined variable", "it names an undefined variable"},
      {"executing", "an action fails"},
  }};
  for (const auto& [words, cause] : kCauses)
    if (error.find(words) != std::string::npos) return cause;
  return "its syntax is wrong";
}

}  // namespace

std::string task_name(const AssignedTask& task) {
  if (task.service_id().empty()) return task.service_name();  // as a standalone container is stored
  return task.service_name() + "." + slot_text(task) + "." + task.id();
}

Result<std::string> TaskTemplates::expand(const std::string& text, const TemplateFunction& function) {
  if (task_.service_id().empty()) return text;  // of a standalone container, as typed
  if (text.find("{{") == std::string::npos) return text;
  if (!data_) data_ = std::make_shared<const TemplateValue>(template_data(task_, node_));
  const go_template::Dialect dialect = service_dialect((*data_)["Service"]["Labels"], function);
  const auto tree = go_template::parse(text, dialect);
  const std::size_t allowed = std::min(kTemplateWorkMax, work_max_ - work_done_);
  std::size_t left = allowed;
  Result<std::string> expanded = tree ? go_template::run(**tree, *data_, dialect, left) : tree.refusal();
  work_done_ += allowed - left;
  if (expanded) return expanded;
  std::string why = "expanding template failed: " + expanded.refusal().text;
  if (expanded.refusal().code == Errc::exhausted)
    why += allowed == kTemplateWorkMax
               ? ": the limit is " + std::to_string(kTemplateWorkMax) + " bytes"
               : ": the limit is " + std::to_string(work_max_) + " bytes for all templates together";
  return invalid(std::move(why));
}

Result<std::string> TaskTemplates::expand_file(const std::string& text, bool is_secret,
                                               const TemplateFunction& function) {
  Result<std::string> expanded = expand(text, [&](const std::string& name, const std::string& argument) {
    std::optional<Result<std::string>> value = function(name, argument);
    is_secret = is_secret || (name == "secret" && value && *value);
    return value;
  });
  if (expanded || !is_secret) return expanded;
  return invalid("expanding template failed: " + std::string{cause_without_quotes(expanded.refusal().text)} +
                 " (details could show a secret)");
}

std::vector<std::string*> templates_of(Mount& mount) {
  std::vector<std::string*> texts{mount.mutable_source(), mount.mutable_target()};
  for (Label& label : *mount.mutable_volume_labels()) texts.push_back(label.mutable_value());
  for (Label& option : *mount.mutable_volume_options()) texts.push_back(option.mutable_value());
  return texts;
}

Result<void> check_templates(const ContainerSpec& spec) {
  AssignedTask task;
  const std::string any(64, 'x');  // long enough for {{slice .Task.ID 0 12}}
  task.set_id(any);
  task.set_service_id(any);
  task.set_service_name(any);
  task.set_slot(1);
  const NodeFacts node{any, any, any, any};
  std::vector<std::string> texts(spec.env().begin(), spec.env().end());
  texts.push_back(spec.hostname());
  for (Mount mount : spec.mounts())
    for (const std::string* text : templates_of(mount)) texts.push_back(*text);
  TaskTemplates templates{task, node};
  for (const std::string& text : texts)
    if (const auto expanded = templates.expand(text); !expanded) return expanded.refusal();
  return {};
}

}  // namespace skein
