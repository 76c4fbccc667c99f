#include "tools/skein/compose/compose_dependencies.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>

namespace skein::cli {
namespace {

constexpr const char* kDependsOnLabel = "skein.depends-on";
constexpr const char* kRestartsWithLabel = "skein.restarts-with";  // of containers, so that a change replaces them

// FNV-1a, cut to 32 bits: it only has to change with the text, which may have passwords.
std::string fingerprint_of_definitions(const std::string& text) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return fmt::format("{:08x}", hash >> 32U);
}

Result<void> make_job_of(const std::string& name, YamlValue& service, std::vector<std::string>& warnings) {
  YamlValue& deploy = service["deploy"];
  const std::string mode = deploy.contains("mode") ? text_of(deploy["mode"]) : "";
  if (mode.ends_with("-job")) return {};
  if (!mode.empty())
    return invalid(
        fmt::format("services.{}.deploy.mode must be replicated-job or global-job, because another service "
                    "waits for it with service_completed_successfully",
                    name));
  deploy["mode"] = "replicated-job";
  warnings.push_back("services." + name + " runs as a replicated-job, because another service waits for its end");
  return {};
}

}  // namespace

Result<ComposeDependencies::Condition> ComposeDependencies::read_condition(const std::string& path,
                                                                           const std::string& name,
                                                                           const YamlValue& typed) {
  if (!typed.is_object() && !typed.is_null()) return invalid(path + " must be a mapping");
  Condition out{{name, true}};
  for (const auto& [key, value] : typed.items()) {
    const std::string text = value.is_primitive() ? text_of(value) : "";
    if (key == "condition") {
      out.completes = text == "service_completed_successfully";
      out.dependency.started = text == "service_started";
      if (!out.completes && !out.dependency.started && text != "service_healthy")
        return invalid(path + ".condition must be service_started, service_healthy or service_completed_successfully");
    } else if (key == "required" || key == "restart") {
      if (text != "true" && text != "false") return invalid(path + "." + key + " must be a boolean");
      if (key == "required") out.dependency.optional = text == "false";
      if (key == "restart") out.dependency.restart = text == "true";
    } else if (!key.starts_with("x-")) {
      return invalid(path + " Additional property " + key + " is not allowed");
    }
  }
  return out;
}

Result<void> ComposeDependencies::take_from(YamlValue& document) {
  if (!document.contains("services") || !document["services"].is_object()) return {};
  for (const auto& [name, service] : document["services"].items()) {
    if (!service.contains("depends_on") || !service["depends_on"].is_object()) continue;
    YamlValue names = YamlValue::array();
    for (const auto& [other, typed] : service["depends_on"].items()) {
      auto condition = read_condition("services." + name + ".depends_on." + other, other, typed);
      if (!condition) return condition.refusal();
      by_service_[name][other] = *std::move(condition);
      names.push_back(other);
    }
    service["depends_on"] = std::move(names);
  }
  return {};
}

// Each service comes after those that it depends on.
Result<std::vector<std::string>> ComposeDependencies::in_order() const {
  std::set<std::string> left;
  for (const auto& [name, conditions] : by_service_) left.insert(name);
  std::vector<std::string> order;
  while (!left.empty()) {
    const auto next = std::ranges::find_if(left, [&](const std::string& name) {
      return std::ranges::none_of(by_service_.at(name), [&](const auto& each) { return left.contains(each.first); });
    });
    if (next == left.end())
      return invalid(fmt::format("dependency cycle detected among the services {}", fmt::join(left, ", ")));
    order.push_back(*next);
    left.erase(next);
  }
  return order;
}

Result<void> ComposeDependencies::put_one(const std::string& name, const Conditions& conditions, YamlValue& services,
                                          std::vector<std::string>& warnings) {
  std::string label, restarts_with;
  for (const auto& [other, condition] : conditions) {
    if (!services.contains(other)) {
      if (condition.dependency.optional) continue;
      return invalid(fmt::format(R"(service "{}" depends on undefined service "{}")", name, other));
    }
    if (condition.completes)
      if (auto made = make_job_of(other, services[other], warnings); !made) return made;
    label += (label.empty() ? "" : ",") + other + condition.dependency.options();
    if (!condition.dependency.restart) continue;
    YamlValue definition = services[other];
    definition.erase("deploy");  // such as the number of replicas
    restarts_with += definition.dump(-1, ' ', false, YamlValue::error_handler_t::replace);
  }
  if (label.empty()) return {};
  YamlValue& labels = services[name]["deploy"]["labels"];
  labels[kDependsOnLabel] = labels.contains(kDependsOnLabel) ? text_of(labels[kDependsOnLabel]) + "," + label : label;
  if (!restarts_with.empty()) services[name]["labels"][kRestartsWithLabel] = fingerprint_of_definitions(restarts_with);
  return {};
}

Result<void> ComposeDependencies::put_into(YamlValue& services, std::vector<std::string>& warnings) const {
  const auto order = in_order();
  if (!order) return order.refusal();
  for (const std::string& name : *order)
    if (auto put = put_one(name, by_service_.at(name), services, warnings); !put) return put;
  return {};
}

}  // namespace skein::cli
