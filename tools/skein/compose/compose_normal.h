// Converts values of a compose file to one form each: short forms are expanded, lists of pairs become maps, sizes and
// durations are written as the docker client prints them, and empty values are omitted.
//
// REQUIRES: the value has passed compose_schema.h or compose_types.h. Pure. Errors: invalid, with the value's path.
// Source: docker/cli cli/compose/loader/{loader,volume}.go.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "tools/skein/compose/compose_fields.h"
#include "tools/skein/compose/compose_yaml.h"

namespace skein::cli {

class Normaliser {
 public:
  // `is_dockers`: false keeps empty values, which replace those of an earlier file, and the addresses of ports.
  explicit Normaliser(bool is_dockers) : is_dockers_{is_dockers} {}

  // `path`: "services.web". Keys that are no fields of the object (x-...) are not changed.
  Result<YamlValue> read(std::span<const Field> fields, const YamlValue& from, const std::string& path);
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  Result<YamlValue> read_field(const Field& field, const YamlValue& from, const std::string& path);
  Result<YamlValue> read_list(const Field& field, const YamlValue& from, const std::string& path);
  Result<YamlValue> read_networks(YamlValue attachments, const std::string& path);
  Result<YamlValue> read_ports(const YamlValue& from, const std::string& path);

  Result<void> add_ports(const std::string& typed, const YamlValue& others, const std::string& path, YamlValue& out);

  bool is_dockers_;
  std::vector<std::string> warnings_;
};

// "data:/var/lib:ro", "/var/lib", "./here:/there"
Result<YamlValue> parse_short_volume(const std::string& text);

}  // namespace skein::cli
