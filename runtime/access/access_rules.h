// AccessRules: who may not do what: a JSON file of the operator (docs/user/who-did-what.md). Each rule denies; what no
// rule denies is allowed.
//
//   {"rules": [{"users": ["*"], "except": ["alice", "%ops"], "deny": ["service *"], "labels": ["tier=prod"],
//               "message": "ask the on-call engineer"}]}
//
// Immutable; any thread. Errors (invalid): the text names the rule and what is wrong with it.
#pragma once
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"

namespace skein {

using LabelMap = std::map<std::string, std::string>;

class AccessRules {
 public:
  // Whether a user of this machine is in a group.
  using InGroup = std::function<bool(const std::string& user, const std::string& group)>;

  using Words = std::span<const std::string_view>;  // the actions that a rule may name
  static Result<AccessRules> parse(std::string_view json, Words words);
  static Result<AccessRules> read(const std::string& path, Words words);

  // `who`: a principal, as "alice (uid 1000)". `labels` is only called if a rule depends on them. Refused: forbidden.
  Result<void> check(const std::string& who, const std::string& action, const std::function<LabelMap()>& labels,
                     const InGroup& in_group) const;
  bool empty() const { return rules_.empty(); }

 private:
  struct Rule {
    std::vector<std::string> users, except, deny, labels;
    std::string message;
  };
  static Result<Rule> parse_rule(const nlohmann::json& from, std::size_t number, Words words);
  static bool concerns(const Rule& rule, const std::string& who, const std::string& action, const InGroup& in_group);

  std::vector<Rule> rules_;
};

// By the user database of this machine.
bool is_user_in_group(const std::string& user, const std::string& group);

}  // namespace skein
