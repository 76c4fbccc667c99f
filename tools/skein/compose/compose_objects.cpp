#include "tools/skein/compose/compose_objects.h"

#include <fmt/format.h>

#include <utility>

#include "events/base/files.h"
#include "events/base/text_file.h"
#include "tools/skein/compose/compose_env_file.h"
#include "tools/skein/flags/flag_values.h"

namespace skein::cli {
namespace {

// Calls `work` with the name and the value of each object of a section, until one fails.
template <class Work>
Result<void> each_object(YamlValue& document, const std::string& section, const Work& work) {
  if (!document.contains(section)) return {};
  for (const auto& [name, object] : document[section].items())
    if (const Result<void> done = work(name, object); !done)
      return invalid(fmt::format("{}.{}: {}", section, name, done.refusal().text));
  return {};
}

// ---- paths ----

Result<void> make_service_paths_absolute(const ComposeProject& project, YamlValue& service) {
  for (std::size_t i = 0; service.contains("volumes") && i < service["volumes"].size(); ++i) {
    YamlValue& volume = service["volumes"][i];
    if (volume.value("type", "") != "bind") continue;
    const std::string source = volume.value("source", "");
    if (source.empty()) return invalid("invalid mount config for type \"bind\": field Source must not be empty");
    const bool of_windows = source.size() > 2 && source[1] == ':';
    if (!of_windows) volume["source"] = project.path_of(source);
  }
  if (project.is_dockers) return {};  // it has one folder
  for (const char* key : {"env_file", "label_file"})
    for (std::size_t i = 0; service.contains(key) && i < service[key].size(); ++i) {
      YamlValue& path = service[key][i].is_object() ? service[key][i]["path"] : service[key][i];
      path = project.path_of(text_of(path));
    }
  if (!mapping_in(service, "build").contains("context")) return {};
  const std::string context = service["build"]["context"];
  if (!context.contains("://") && !context.starts_with("git@")) service["build"]["context"] = project.path_of(context);
  return {};
}

// ---- services ----

// Each line is NAME=value, with the value as it stands.
Result<void> read_raw_variables(const std::string& path, const Environment& environment, Variables& into) {
  const auto lines = read_env_file(path);
  if (!lines) return lines.refusal();
  for (const std::string& line : with_values(*lines, environment))
    into[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
  return {};
}

Result<void> read_env_entry(const ComposeProject& project, const YamlValue& entry, Variables& into,
                            std::vector<std::string>& warnings) {
  const std::string path = project.path_of(text_of(entry.is_object() ? entry["path"] : entry));
  if (entry.is_object()) {
    const std::string format = entry.value("format", "");
    if (!format.empty() && format != "raw") return invalid("the only format of an env_file is raw");
    if (!entry.value("required", true) && !path_exists(path)) return {};
    return (format.empty() ? read_variables : read_raw_variables)(path, project.environment, into);
  }
  if (project.syntax == ComposeSyntax::specification) return read_variables(path, project.environment, into);
  Variables raw, by_compose;
  if (auto read = read_raw_variables(path, project.of_process, raw); !read) return read;
  const bool suits_compose = static_cast<bool>(read_variables(path, project.environment, by_compose));
  for (const auto& [name, value] : raw) {
    if (suits_compose && (value.starts_with('"') || value.starts_with('\'') || value.contains("${")))
      warnings.push_back(
          fmt::format("{}: {} keeps its quotes and variables, as with Docker; for Compose's rules, write "
                      "\"env_file: [{{path: FILE}}]\"",
                      path, name));
    into[name] = value;
  }
  return {};
}

// A variable without a value gets that of the environment. With Docker's rules, so does an empty one.
Result<void> put_environment(const ComposeProject& project, YamlValue& service, std::vector<std::string>& warnings) {
  Variables of_files;
  for (const YamlValue& entry : service.value("env_file", YamlValue::array()))
    if (auto read = read_env_entry(project, entry, of_files, warnings); !read) return read;
  YamlValue all = of_files;
  all.update(mapping_in(service, "environment"));
  for (const auto& [name, value] : all.items()) {
    const bool is_empty = is_empty_text(value) && project.syntax == ComposeSyntax::docker;
    if (!value.is_null() && !is_empty) continue;
    if (const auto here = (is_empty ? project.of_process : project.environment)(name)) value = *here;
  }
  if (!all.empty()) service["environment"] = std::move(all);
  if (!project.is_dockers) service.erase("env_file");
  return {};
}

Result<void> put_labels_of_files(const ComposeProject& project, YamlValue& service) {
  Variables of_files;
  for (const YamlValue& path : service.value("label_file", YamlValue::array()))
    if (auto read = read_variables(text_of(path), project.environment, of_files); !read) return read;
  for (const auto& [name, value] : of_files) service["labels"].emplace(name, value);
  service.erase("label_file");
  return {};
}

// ---- objects of the stack itself ----

// "external: {name: x}" is an old form of "external: true, name: x".
Result<void> name_external(const std::string& name, YamlValue& object, std::vector<std::string>& warnings) {
  const YamlValue external = object.value("external", YamlValue::object());
  if (external.is_boolean()) return {};  // of an included file
  object.erase("external");
  if (!external.value("external", false)) return {};
  const std::string old_name = external.value("name", "");
  if (!old_name.empty() && object.contains("name")) return invalid("external.name and name conflict; only use name");
  if (!old_name.empty()) warnings.push_back(name + ": external.name is deprecated in favor of name");
  if (!object.contains("name")) object["name"] = old_name.empty() ? name : old_name;
  object["external"] = true;
  return {};
}

Result<void> check_external_volume(const std::string& name, const YamlValue& volume) {
  for (const char* key : {"driver", "driver_opts", "labels"})
    if (volume.contains("external") && volume.contains(key))
      return invalid(fmt::format(R"(conflicting parameters "external" and "{}" specified for volume "{}")", key, name));
  return {};
}

// The value of a variable is put beside its name.
Result<void> complete_file(const ComposeProject& project, YamlValue& file) {
  if (file.contains("external") || file.contains(kValueOfVariable)) return {};
  int sources = 0;
  for (const char* key : {"driver", "file", "content", "environment"}) sources += file.contains(key) ? 1 : 0;
  if (sources == 0) return invalid("file is missing");
  if (sources > 1) return invalid("only one of file, content, environment and driver is allowed");
  if (const auto value = project.environment(file.value("environment", ""))) file[kValueOfVariable] = *value;
  return {};
}

}  // namespace

std::string ComposeProject::path_of(const std::string& typed) const {
  if (typed.starts_with('/')) return typed;
  const auto home = typed.starts_with('~') ? of_process("HOME") : std::nullopt;
  if (home) return *home + typed.substr(1);
  std::string path = (folder / typed).lexically_normal().string();
  if (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

Result<void> make_paths_absolute(const ComposeProject& project, YamlValue& document) {
  for (const char* section : {"secrets", "configs"})
    for (const auto& [name, file] : mapping_in(document, section).items())
      if (file.contains("file")) document[section][name]["file"] = project.path_of(file["file"].get<std::string>());
  return each_object(document, "services", [&](const std::string&, YamlValue& service) {
    return make_service_paths_absolute(project, service);
  });
}

Result<void> complete_objects(const ComposeProject& project, YamlValue& document, std::vector<std::string>& warnings) {
  Result<void> done = each_object(document, "services", [&](const std::string&, YamlValue& service) {
    const Result<void> put = put_environment(project, service, warnings);
    return put ? put_labels_of_files(project, service) : put;
  });
  for (const std::string_view section : {"networks", "volumes", "secrets", "configs"}) {
    if (!done) break;
    done = each_object(document, std::string{section}, [&](const std::string& name, YamlValue& object) {
      Result<void> named = name_external(name, object, warnings);
      if (!named || section == "networks") return named;
      return section == "volumes" ? check_external_volume(name, object) : complete_file(project, object);
    });
  }
  return done;
}

Result<std::string> content_of_file(const YamlValue& described) {
  if (described.contains("file")) return read_bytes(described["file"].get<std::string>());
  if (described.contains("environment") && !described.contains(kValueOfVariable))
    return invalid("the variable " + text_of(described["environment"]) + " is not set");
  return described.value(kValueOfVariable, described.value("content", ""));
}

}  // namespace skein::cli
