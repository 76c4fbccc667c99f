#include "tools/skein/compose/compose_file.h"

#include <algorithm>
#include <set>
#include <utility>

#include "events/base/text.h"
#include "tools/skein/compose/compose_objects.h"
#include "tools/skein/compose/compose_project.h"
#include "tools/skein/compose/compose_support.h"

namespace skein::cli {
namespace {

void add_file_sources(const YamlValue& service, const char* section, std::set<std::string>& into) {
  for (const YamlValue& each : service.value(section, YamlValue::array())) into.insert(each.value("source", ""));
}

// Also removes the secrets and configs that only these services use, whose files may be missing.
void remove_inactive(const std::vector<std::string>& profiles, ComposeFile& file) {
  YamlValue &services = file.document["services"], removed = YamlValue::object();
  for (const auto& [name, service] : services.items()) {
    const auto own = service.value("profiles", std::vector<std::string>{});
    const auto is_active = [&](const std::string& each) { return each == "*" || std::ranges::contains(own, each); };
    if (!own.empty() && std::ranges::none_of(profiles, is_active)) removed[name] = service;
  }
  for (const auto& [name, service] : removed.items()) services.erase(file.inactive.emplace_back(name));
  for (YamlValue& service : services) service.erase("profiles");
  for (const char* section : {"secrets", "configs"}) {
    std::set<std::string> used, unused;
    for (const YamlValue& service : services) add_file_sources(service, section, used);
    for (const YamlValue& service : removed) add_file_sources(service, section, unused);
    for (const std::string& name : unused)
      if (!used.contains(name) && file.document.contains(section)) file.document[section].erase(name);
  }
}

// Gives networks the meaning that they have on one host: a bridge connects the services that are on it.
Result<void> put_cluster_networks(YamlValue& document) {
  for (const auto& [name, network] : mapping_in(document, "networks").items())
    if (network.value("driver", "") == "bridge") document["networks"][name]["driver"] = "overlay";
  for (const auto& [name, service] : document["services"].items()) {
    const std::string mode = service.value("network_mode", "");
    service.erase("network_mode");
    if (mode.empty() || mode == "bridge" || mode == "default") continue;
    if (mode != "host")
      return invalid("services." + name + ".network_mode " + mode +
                     " is not supported: a task has networks of its own");
    if (!mapping_in(service, "networks").empty())
      return invalid("services." + name + ": network_mode and networks exclude each other");
    service["networks"]["host"] = nullptr;
    service.erase("ports");
    document["networks"]["host"] = {{"external", true}, {"name", "host"}};
  }
  return {};
}

Result<void> put_for_cluster(ComposeDependencies& dependencies, YamlValue& document) {
  if (auto taken = dependencies.take_from(document); !taken) return taken;
  for (YamlValue& service : document["services"]) {
    service.erase("depends_on");
    if (service.contains("build")) service["build"].emplace("context", ".");
    if (mapping_in(service, "healthcheck").value("disable", false)) service["healthcheck"].erase("test");
    if (service.value("entrypoint", YamlValue()) == YamlValue::array()) service["entrypoint"].push_back("");
    for (const char* key : {"command", "entrypoint"})
      if (service.value(key, YamlValue()).empty()) service.erase(key);
  }
  return put_cluster_networks(document);
}

}  // namespace

Result<ComposeFile> load_compose(const ComposeSource& source) {
  if (source.paths.empty()) return invalid("Specify a Compose file (with --compose-file)");
  Result<ReadProject> project = read_project(source);
  if (!project) return project.refusal();
  ComposeFile file{std::move(project->document), std::move(project->warnings), {}, {}, source.name};
  if (file.name.empty())
    file.name = project->environment("COMPOSE_PROJECT_NAME").value_or(file.document.value("name", ""));
  remove_inactive(source.profiles.empty() ? split_items(project->environment("COMPOSE_PROFILES").value_or(""), ", ")
                                          : source.profiles,
                  file);
  if (!project->is_dockers)
    if (auto put = put_for_cluster(project->dependencies, file.document); !put) return put.refusal();
  if (auto put = project->dependencies.put_into(file.document["services"], file.warnings); !put) return put.refusal();
  for (const YamlValue& service : file.document["services"]) add_ignored_keys(service, project->unsupported);
  file.unsupported.assign(project->unsupported.begin(), project->unsupported.end());
  return file;
}

YamlValue printable(YamlValue document) {
  for (const char* section : {"secrets", "configs"})
    if (document.contains(section))
      for (YamlValue& each : document[section]) each.erase(kValueOfVariable);
  return document;
}

}  // namespace skein::cli
