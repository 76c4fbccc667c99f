#include "tools/skein/build/stack_builds.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>
#include <vector>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "events/base/text_file.h"
#include "runtime/build/build_plan.h"
#include "runtime/images/digest.h"
#include "runtime/images/reference.h"
#include "tools/skein/build/build_client.h"
#include "tools/skein/client/image_pull.h"
#include "tools/skein/compose/compose_objects.h"

namespace skein::cli {
namespace {

std::string text_in(const YamlValue& entry, const char* key) {
  return entry.is_object() && entry.contains(key) && entry[key].is_string() ? entry[key].get<std::string>() : "";
}

// An entry is the name of a secret of the file, or {source: that name, target: its id in the Dockerfile}.
std::string secret_name_in(const YamlValue& entry) {
  return entry.is_string() ? entry.get<std::string>() : text_in(entry, "source");
}

// A secret that only builds use does not become a secret of the cluster.
void drop_build_secrets(YamlValue& document) {
  std::set<std::string> of_builds, of_tasks;
  const auto collect = [](const YamlValue& owner, std::set<std::string>& into) {
    for (const YamlValue& entry : owner.value("secrets", YamlValue::array())) into.insert(secret_name_in(entry));
  };
  for (const YamlValue& service : document["services"]) {
    collect(service, of_tasks);
    if (service.contains("build")) collect(service["build"], of_builds);
  }
  for (const std::string& name : of_builds)
    if (!of_tasks.contains(name)) document["secrets"].erase(name);
}

Result<void> add_compose_secrets(const YamlValue& entries, const YamlValue& document, BuildOrder& into) {
  const YamlValue secrets = document.value("secrets", YamlValue::object());
  for (const YamlValue& entry : entries) {
    const std::string name = secret_name_in(entry);
    if (!secrets.contains(name) || secrets[name].contains("external") || secrets[name].contains("driver"))
      return invalid("the secret \"" + name + "\" must be among the top-level secrets, with a file or a variable");
    auto bytes = content_of_file(secrets[name]);
    if (!bytes) return bytes.refusal();
    into.secrets[text_in(entry, "target").empty() ? name : text_in(entry, "target")] = *std::move(bytes);
  }
  return {};
}

// The loader has normalised the keys of the file format 3; the types of the others are checked here.
Result<void> read_build_key(const std::string& key, const YamlValue& value, const YamlValue& document,
                            const Terminal& console, BuildOrder& into) {
  const std::map<std::string, std::string*> texts{{"context", &into.context},
                                                  {"dockerfile", &into.dockerfile},
                                                  {"target", &into.target},
                                                  {"network", &into.network}};
  if (texts.contains(key) && value.is_string()) {
    *texts.at(key) = value;
  } else if (key == "args" || key == "labels") {
    for (const auto& [name, each] : value.items())
      if (each.is_string() || !console.environment(name).empty())
        (key == "args" ? into.arguments : into.labels)[name] =
            each.is_string() ? each.get<std::string>() : console.environment(name);
  } else if (key == "cache_from" || key == "extra_hosts") {
    (key == "cache_from" ? into.cache_from : into.hosts) = value.get<std::vector<std::string>>();
  } else if (key == "dockerfile_inline" && value.is_string()) {
    into.dockerfile_text = value.get<std::string>();
  } else if ((key == "no_cache" || key == "pull") && (value.is_boolean() || value == "true" || value == "false")) {
    (key == "pull" ? into.pull : into.no_cache) = value.is_boolean() ? value.get<bool>() : value == "true";
  } else if (key == "secrets" && value.is_array()) {
    return add_compose_secrets(value, document, into);
  } else if (!key.starts_with("x-")) {
    return invalid("it is not supported, or has the wrong type");
  }
  return {};
}

Result<BuildOrder> order_of(const std::string& name, const YamlValue& document, const StackBuilds& builds,
                            const Terminal& console) {
  namespace fs = std::filesystem;
  const YamlValue& service = document["services"][name];
  BuildOrder order;
  for (const auto& [key, value] : service["build"].items())
    if (auto read = read_build_key(key, value, document, console, order); !read)
      return invalid("services." + name + ".build." + key + ": " + read.refusal().text);
  order.tags = {service.value("image", lower_case(builds.stack + "_" + name))};
  order.quiet = builds.quiet;
  if (is_remote_context(order.context)) return order;
  if (order.context.starts_with("~/")) order.context.replace(0, 1, console.environment("HOME"));
  order.context = fs::absolute(builds.first_file).parent_path() / order.context;
  if (!order.dockerfile.empty()) order.dockerfile = fs::path{order.context} / order.dockerfile;
  return order;
}

std::string dockerfile_of(const BuildOrder& order) {
  if (order.dockerfile_text) return *order.dockerfile_text;
  if (is_remote_context(order.context)) return {};
  const auto text = read_text_file(order.dockerfile.empty() ? order.context + "/Dockerfile" : order.dockerfile);
  return text ? *text : std::string{};
}

std::string normal_image_name(const std::string& typed) {
  const auto reference = images::parse_tagged_reference(typed);
  return reference ? reference->text() : typed;
}

// The images that the needed stages begin with, copy from or mount. The values of the arguments count too, because the
// Dockerfile of a remote context is not known here. The build itself reports an invalid Dockerfile.
std::set<std::string> images_named_by(const BuildOrder& order) {
  std::set<std::string> names;
  for (const auto& [name, value] : order.arguments) names.insert(normal_image_name(value));
  const auto file = build::parse_dockerfile(dockerfile_of(order));
  if (!file) return names;
  build::WordExpander words{file->escape};
  const auto plan = build::plan_build(*file, {order.target, order.platform, order.arguments}, words);
  if (!plan) return names;
  for (const build::PlannedStage& stage : plan->stages) {
    if (stage.is_needed && !stage.parent) names.insert(normal_image_name(stage.base));
    for (const std::string& other : stage.other_images) names.insert(normal_image_name(other));
  }
  return names;
}

// A service comes after those whose image it names or that it depends on; otherwise, and in a cycle, by name.
std::vector<std::string> build_sequence(const std::map<std::string, BuildOrder>& orders, const YamlValue& services) {
  std::map<std::string, std::set<std::string>> waits_for;
  for (const auto& [name, order] : orders) {
    const std::set<std::string> named = images_named_by(order);
    std::set<std::string>& bases = waits_for[name];
    for (const auto& [other, its] : orders)
      if (other != name && named.contains(normal_image_name(its.tags.front()))) bases.insert(other);
    for (const YamlValue& other : services[name].value("depends_on", YamlValue::array()))
      if (other.is_string() && orders.contains(other.get<std::string>())) bases.insert(other.get<std::string>());
  }
  std::vector<std::string> sequence;
  while (!waits_for.empty()) {
    auto next = std::ranges::find_if(waits_for, [](const auto& each) { return each.second.empty(); });
    sequence.push_back(waits_for.extract(next == waits_for.end() ? waits_for.begin() : next).key());
    for (auto& [name, bases] : waits_for) bases.erase(sequence.back());
  }
  return sequence;
}

}  // namespace

Result<std::set<std::string>> build_stack_images(Session& session, const StackBuilds& builds, YamlValue& document) {
  std::map<std::string, BuildOrder> orders;  // by service
  for (const auto& [name, service] : document["services"].items()) {
    if (!service.contains("build")) continue;
    auto order = order_of(name, document, builds, session.console);
    if (!order) return order.refusal();
    orders[name] = *std::move(order);
  }
  drop_build_secrets(document);
  std::set<std::string> built;
  std::map<std::string, std::string> renamed;
  for (const std::string& name : build_sequence(orders, document["services"])) {
    const BuildOrder& order = orders.at(name);
    session.console.out << "Building " << name << std::endl;
    const auto id = send_build(session, order);
    if (!id) return id.refusal();
    const std::string repository = split_tag(order.tags.front()).first, tag = images::short_id(*id);
    const auto tagged =
        session.engine().post("/images/" + *id + "/tag?repo=" + percent_encode(repository) + "&tag=" + tag);
    if (!tagged) return tagged.refusal();
    const std::string image = repository + ":" + tag;
    document["services"][name]["image"] = renamed[normal_image_name(order.tags.front())] = image;
    built.insert(image);
  }
  for (YamlValue& service : document["services"])  // that use the image of another service
    if (const auto found = renamed.find(normal_image_name(service.value("image", ""))); found != renamed.end())
      service["image"] = found->second;
  return built;
}

}  // namespace skein::cli
