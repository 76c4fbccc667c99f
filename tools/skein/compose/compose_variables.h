// Variables in compose files: $NAME, ${NAME}, ${NAME:-default}, ${NAME-default}, ${NAME:?error}, ${NAME?error}, $$.
//
// Pure. Errors: invalid, with the value's path. Sources: docker/cli cli/compose/{template,interpolation},
// cli/compose/loader/interpolate.go; the Compose Specification.
#pragma once
#include <string>

#include "events/base/result.h"
#include "tools/skein/compose/compose_yaml.h"
#include "tools/skein/flags/environment.h"

namespace skein::cli {

enum class ComposeSyntax : unsigned char {
  // $NAME can have a default, too: in "app:$TAG-alpine", "alpine" is the default for TAG. A default is taken as it is
  // written, with its "$" and "$$". Unlike in the docker client, a default in braces may contain balanced braces,
  // ${NAME}, and $NAME if that variable is set.
  docker,
  // There are also ${NAME:+other} and ${NAME+other}. A "$" that begins no variable stays.
  specification,
};

Result<std::string> interpolated(const std::string& text, const Environment& environment,
                                 ComposeSyntax syntax = ComposeSyntax::docker);
// Replaces variables in all texts; converts them where a number or boolean is expected: "replicas: ${COUNT}".
Result<void> interpolate(YamlValue& document, const Environment& environment, ComposeSyntax syntax);
// Escapes "$" in all texts, so that interpolate() returns the same document.
void escape_variables(YamlValue& document);

Result<YamlValue> number_in_text(const std::string& text);
Result<YamlValue> flag_in_text(const std::string& text);

}  // namespace skein::cli
