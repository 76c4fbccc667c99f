// Dependency: one entry of the label skein.depends-on (skein_labels.h): a name, and options such as in "db:started".
//
// An unknown option stays part of the name, so that `service ps` shows it as a service that does not exist. Pure.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "events/domain/spec/skein_labels.h"

namespace skein::service {

struct Dependency {
  std::string name;
  bool started = false;   // its tasks need not be healthy
  bool optional = false;  // it is not waited for if it does not exist, or if a task of it has failed
  bool restart = false;   // tasks of an update wait, too

  static Dependency parse(std::string_view typed) {
    Dependency out;
    const auto take = [&typed](std::string_view option, bool& into) {
      if (!typed.ends_with(option)) return false;
      typed.remove_suffix(option.size());
      return into = true;
    };
    while (take(":started", out.started) || take(":optional", out.optional) || take(":restart", out.restart)) continue;
    out.name = typed;
    return out;
  }
  std::string options() const {
    return std::string{started ? ":started" : ""} + (optional ? ":optional" : "") + (restart ? ":restart" : "");
  }
};

inline std::vector<Dependency> dependencies(const ServiceSpec& spec) {
  std::vector<Dependency> all;
  for (const std::string& typed : depends_on(spec)) all.push_back(Dependency::parse(typed));
  return all;
}

}  // namespace skein::service
