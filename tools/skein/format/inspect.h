// What every `inspect` does alike: objects as docker's JSON array, one per name, or in its --pretty form.
//
// A name that is not there: what was found is printed, then the refusal; exit 1. Source: docker/cli
// cli/command/inspect.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "runtime/api/json/json_out.h"
#include "tools/skein/session.h"

namespace skein::cli {

struct InspectFlags {
  ReadFlags read;
  bool pretty = false;
  std::vector<std::string> names;
};

struct Inspector {
  control::Kind kind;
  std::function<std::vector<Json>(const control::Answer&)> json;
  std::function<Printable(const control::Answer&)> pretty;  // empty: the kind has none
  bool with_data = false;
};

// Docker's array; with a format "json" one object a line, else what the template makes of each.
int print_objects(Session& session, const std::vector<Json>& objects, const std::string& format);
int inspect(Session& session, const InspectFlags& flags, const Inspector& inspector);
// `inspect [--format F] NAME...` by the engine API: the first path that knows the name answers. {"/images/", "/json"}
// With several paths, or that of an aggregate, it also takes --at, for the kinds of Session.inspectors.
struct InspectPath {
  std::string before;
  const char* after;
  std::string kind() const { return before.substr(1, before.size() - 2); }  // "images"
};
void add_engine_inspect(CLI::App& parent, Session& session, const std::vector<InspectPath>& paths);
// `inspect [--pretty] [--format json] [--at MOMENT] NAME...`
void add_inspect(CLI::App& parent, Session& session, const Inspector& inspector);

}  // namespace skein::cli
