#include "runtime/containers/oci/templates.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "runtime/template/go_template.h"

namespace skein {
namespace {

using TemplateValue = go_template::Value;

constexpr std::size_t kTemplateWorkMax = std::size_t{16} << 20;

std::string slot_text(const AssignedTask& task) {
  return task.slot() != 0 ? std::to_string(task.slot()) : task.node_id();
}

TemplateValue template_data(const AssignedTask& task, const NodeFacts& node) {
  TemplateValue data;
  data["Service"] = {{"ID", task.service_id()}, {"Name", task.service_name()}, {"Labels", TemplateValue::object()}};
  for (const Label& label : task.service_labels()) data["Service"]["Labels"][label.key()] = label.value();
  data["Node"] = {{"ID", node.id}, {"Hostname", node.hostname}};
  data["Node"]["Platform"] = {{"Architecture", node.architecture}, {"OS", node.os}};
  data["Task"] = {{"ID", task.id()}, {"Name", task_name(task)}, {"Slot", slot_text(task)}};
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
  dialect.work_max = kTemplateWorkMax;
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

}  // namespace

std::string task_name(const AssignedTask& task) {
  if (task.service_id().empty()) return task.service_name();  // standalone_containers.h
  return task.service_name() + "." + slot_text(task) + "." + task.id();
}

Result<std::string> expand_template(const std::string& text, const AssignedTask& task, const NodeFacts& node,
                                    const TemplateFunction& function) {
  if (task.service_id().empty()) return text;  // of a standalone container, as typed
  if (text.find("{{") == std::string::npos) return text;
  const TemplateValue data = template_data(task, node);
  const go_template::Dialect dialect = service_dialect(data["Service"]["Labels"], function);
  const auto tree = go_template::parse(text, dialect);
  Result<std::string> expanded = tree ? go_template::run(**tree, data, dialect) : tree.refusal();
  return expanded ? expanded : invalid("expanding template failed: " + expanded.refusal().text);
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
  for (const std::string& text : texts)
    if (const auto expanded = expand_template(text, task, node); !expanded) return expanded.refusal();
  return {};
}

}  // namespace skein
