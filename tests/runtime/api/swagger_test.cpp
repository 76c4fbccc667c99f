// The table of parameters (parameter_table.h) has all that Docker's own description of the API has. That description is
// no part of this repository: without it beside the work tree, the test is skipped.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <map>
#include <regex>
#include <set>

#include "runtime/api/api_version.h"
#include "tests/runtime/api/parameter_table.h"

namespace skein {
namespace {

using Names = std::set<std::string>;  // "query all", "filter name", "header X-Registry-Auth", "body Mounts[].Type"

class Description {
 public:
  explicit Description(const std::string& path) : root_{YAML::LoadFile(path)} {}

  std::map<std::string, Names> routes() const {
    std::map<std::string, Names> out;
    for (const auto& path : root_["paths"])
      for (const auto& operation : path.second) out[route_name(operation, path)] = parameters_of(operation.second);
    return out;
  }

 private:
  template <class Pair>
  static std::string route_name(const Pair& operation, const Pair& path) {
    auto method = operation.first.template as<std::string>();
    std::transform(method.begin(), method.end(), method.begin(), [](unsigned char c) { return std::toupper(c); });
    return method + " " + path.first.template as<std::string>();
  }
  Names parameters_of(const YAML::Node& operation) const {
    Names out;
    for (const YAML::Node& parameter : operation["parameters"]) {
      const auto place = parameter["in"].as<std::string>();
      const auto name = parameter["name"].as<std::string>();
      if (place == "body") add_fields(parameter["schema"], "", out);
      if (place == "header") out.insert("header " + name);
      if (place == "query" && name != "filters") out.insert("query " + name);
      if (place == "query" && name == "filters") add_filters(parameter["description"].as<std::string>(), out);
    }
    return out;
  }
  // "- `name=<string>` matches ..."
  static void add_filters(const std::string& description, Names& out) {
    static const std::regex kFilter{"(?:^|\\n) *- `?([a-z.-]+)`?="};
    for (std::sregex_iterator at{description.begin(), description.end(), kFilter}, end; at != end; ++at)
      out.insert("filter " + (*at)[1].str());
  }

  YAML::Node resolved(const YAML::Node& schema) const {
    if (!schema["$ref"]) return schema;
    const auto name = schema["$ref"].as<std::string>();
    return resolved(root_["definitions"][name.substr(name.rfind('/') + 1)]);
  }
  // No body's schema contains itself.
  void add_fields(const YAML::Node& given, const std::string& path, Names& out) const {
    const YAML::Node schema = resolved(given);
    for (const YAML::Node& part : schema["allOf"]) add_fields(part, path, out);
    for (const auto& property : schema["properties"]) {
      const auto name = property.first.as<std::string>();
      add_fields(property.second, path.empty() ? name : path + "." + name, out);
    }
    const YAML::Node items = schema["items"] ? resolved(schema["items"]) : YAML::Node{};
    const bool of_objects = items.IsMap() && (items["properties"] || items["allOf"]);
    if (of_objects) add_fields(items, path + "[]", out);
    if (!of_objects && !schema["allOf"] && !schema["properties"] && !path.empty()) out.insert("body " + path);
  }

  YAML::Node root_;
};

Names names_of(const DocumentedRoute& route) {
  static const std::map<Parameter::Place, std::string> kPlaces{{Parameter::Place::query, "query "},
                                                               {Parameter::Place::filter, "filter "},
                                                               {Parameter::Place::header, "header "},
                                                               {Parameter::Place::body, "body "}};
  Names out;
  for (const Parameter& parameter : route.parameters) out.insert(kPlaces.at(parameter.place) + parameter.name);
  return out;
}

// The field itself, or one inside it: of a map the table has an entry.
bool has(const Names& names, const std::string& wanted) {
  const auto at = names.lower_bound(wanted);
  return at != names.end() && (*at == wanted || at->starts_with(wanted + "."));
}

TEST(Swagger, HasNoParameterThatTheTableLacks) {
  const std::string path = "../shared/reference/swagger-v" + std::string{kApiVersionText} + ".yaml";
  std::map<std::string, DocumentedRoute> table;
  for (DocumentedRoute& route : read_parameter_table(SKEIN_TEST_DATA "/api/parameters.json"))
    table.emplace(route.method + " " + route.pattern, std::move(route));
  ASSERT_FALSE(table.empty());
  if (!std::filesystem::exists(path)) GTEST_SKIP() << path << " is not there";
  for (const auto& [route, parameters] : Description{path}.routes()) {
    const auto known = table.find(route);
    ASSERT_NE(known, table.end()) << route;
    const Names names = names_of(known->second);
    for (const std::string& parameter : parameters)
      EXPECT_TRUE(known->second.refused || has(names, parameter)) << route << ": " << parameter;
  }
}

}  // namespace
}  // namespace skein
