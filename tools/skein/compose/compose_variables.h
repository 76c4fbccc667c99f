// Variables in compose files: $NAME, ${NAME}, ${NAME:-default}, ${NAME-default}, ${NAME:?error}, ${NAME?error}, $$.
//
// As in the docker client, $NAME can have a default, too: in "app:$TAG-alpine", "alpine" is the default for TAG; and a
// default is taken as it is written, with its "$" and "$$". Unlike there, a default in braces may contain balanced
// braces, ${NAME}, and $NAME if that variable is set. Pure. Errors: invalid, with the value's path. Source: docker/cli
// cli/compose/{template,interpolation}, cli/compose/loader/interpolate.go.
#pragma once
#include <string>

#include "events/base/result.h"
#include "tools/skein/compose/compose_yaml.h"
#include "tools/skein/flags/environment.h"

namespace skein::cli {

Result<std::string> interpolated(const std::string& text, const Environment& environment);
// Replaces variables in all texts; converts them where a number or boolean is expected: "replicas: ${COUNT}".
Result<void> interpolate(YamlValue& document, const Environment& environment);
// Escapes "$" in all texts, so that interpolate() returns the same document.
void escape_variables(YamlValue& document);

}  // namespace skein::cli
