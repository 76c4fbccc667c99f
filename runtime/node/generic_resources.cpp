#include "runtime/node/generic_resources.h"

#include <map>
#include <optional>
#include <set>
#include <sstream>

#include "events/base/text.h"

namespace skein {
namespace {

struct GenericKind {
  std::set<std::string> names;
  std::optional<std::int64_t> count;
};

Result<void> add(const std::string& term, std::map<std::string, GenericKind>& kinds) {
  const std::size_t equals = term.find('=');
  if (equals == std::string::npos || equals == 0 || equals + 1 == term.size())
    return Refusal{Errc::invalid, "incorrect term " + term + ", missing '=' or malformed expression"};
  const std::string name = term.substr(0, equals);
  const std::string value = term.substr(equals + 1);
  GenericKind& kind = kinds[name];
  const auto count = parse_number<std::int64_t>(value);
  if (count && (kind.count || !kind.names.empty()))
    return Refusal{Errc::invalid, "only one count is allowed for discrete resource '" + name + "'"};
  if (!count && kind.count)
    return Refusal{Errc::invalid, "mixing discrete and named resources in expression '" + term + "'"};
  if (count && *count < 0) return Refusal{Errc::invalid, "the count of '" + name + "' must not be negative"};
  if (count) {
    kind.count = *count;
  } else {
    kind.names.insert(value);
  }
  return {};
}

GenericResource item(const std::string& kind, std::int64_t count, const std::string& name) {
  GenericResource made;
  made.set_kind(kind);
  made.set_count(count);
  made.set_name(name);
  return made;
}

}  // namespace

Result<std::vector<GenericResource>> parse_generic_resources(const std::vector<std::string>& typed) {
  std::map<std::string, GenericKind> kinds;
  for (const std::string& list : typed) {
    std::istringstream terms{list};
    for (std::string term; std::getline(terms, term, ',');)
      if (auto added = add(term, kinds); !added) return added.refusal();
  }
  std::vector<GenericResource> out;
  for (const auto& [name, kind] : kinds) {
    if (kind.count) out.push_back(item(name, *kind.count, {}));
    for (const std::string& value : kind.names) out.push_back(item(name, 1, value));
  }
  return out;
}

}  // namespace skein
