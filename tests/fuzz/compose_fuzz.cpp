// Files of variables, and the variables in a compose file: whatever is read can be written and read again.
#include <optional>
#include <string>
#include <tuple>

#include "events/base/check.h"
#include "events/base/text.h"
#include "tests/fuzz/fuzz.h"
#include "tools/skein/compose/compose_env_file.h"
#include "tools/skein/compose/compose_types.h"
#include "tools/skein/compose/compose_variables.h"

namespace skein::cli {
namespace {

std::optional<std::string> no_variable_is_set(const std::string& /*name*/) { return std::nullopt; }

SKEIN_FUZZ(compose_variables, "# a\nexport A=1 # b\nB='x\\'y'\nC=\"$A\\n${D:-${A:+z}}\"\nE: 5$\nF\n") {
  Variables read, again;
  if (!parse_variables(input, no_variable_is_set, read)) return;
  std::string text;
  for (auto [name, value] : read) {
    for (const char* sign : {"\\", "\"", "$"}) replace_text(value, sign, std::string{"\\"} + sign);
    text.append(name).append("=\"").append(value).append("\"\n");
  }
  CHECK(parse_variables(text, no_variable_is_set, again) && again == read);
}

SKEIN_FUZZ(
    compose_types,
    "name: a\nservices: {a: {ports: !override [{target: '80'}], ulimits: {nofile: '${A:-1}'}, env_file: [{path: a}],"
    " networks: {b: }, volumes: [{target: /a, tmpfs: {size: 1m}}], init: !reset null}}\nsecrets: {a: {external: "
    "yes}}") {
  std::vector<YamlPath> replaced;
  Result<YamlValue> document = parse_yaml(input, &replaced);
  if (document && document->is_object() && interpolate(*document, no_variable_is_set, ComposeSyntax::specification))
    std::ignore = check_types(*document);
}

}  // namespace
}  // namespace skein::cli
