#include "runtime/access/access_rules.h"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <climits>
#include <nlohmann/json.hpp>
#include <optional>

#include "events/base/text.h"
#include "events/base/text_file.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

using RuleJson = nlohmann::json;

constexpr std::size_t kGroupBytesMax = std::size_t{1} << 20;  // with the names of all members

// "service *" takes all that begins so.
bool is_meant(const std::string& pattern, std::string_view action) {
  if (pattern.ends_with('*')) return action.starts_with(std::string_view{pattern}.substr(0, pattern.size() - 1));
  return pattern == action;
}

bool has_label(const LabelMap& labels, const std::string& wanted) {
  const std::size_t equals = wanted.find('=');
  const auto found = labels.find(wanted.substr(0, equals));
  return found != labels.end() && (equals == std::string::npos || found->second == wanted.substr(equals + 1));
}

// A list of texts, or one text; nullopt: it is something else.
std::optional<std::vector<std::string>> texts_in(const RuleJson& value) {
  if (value.is_string()) return std::vector{value.get<std::string>()};
  if (!value.is_array() || !std::ranges::all_of(value, [](const RuleJson& each) { return each.is_string(); }))
    return std::nullopt;
  return value.get<std::vector<std::string>>();
}

std::optional<gid_t> group_id_of(const std::string& name) {
  std::vector<char> room(kGroupBytesMax);
  ::group entry{};
  ::group* found = nullptr;
  if (::getgrnam_r(name.c_str(), &entry, room.data(), room.size(), &found) != 0 || found == nullptr)
    return std::nullopt;
  return found->gr_gid;
}

// Such a rule stays valid: a group may be created later, and a label may have any text.
void warn_of_slips(std::size_t number, const std::vector<std::string>& users, const std::vector<std::string>& labels) {
  const auto warn = [number](std::string_view why, const std::string& text) {
    spdlog::warn("access: a rule may never apply rule={} reason={:?} text={:?}", number, why, text);
  };
  for (const std::string& user : users) {
    if (user.empty()) warn("a user has no name", user);
    if (user.find(',') != std::string::npos) warn("each user needs a text of its own", user);
    if (user.starts_with('%') && !group_id_of(user.substr(1))) warn("this machine has no such group", user);
  }
  for (const std::string& label : labels)
    if (label.empty() || label.find('*') != std::string::npos || label.substr(0, label.find('=')).ends_with(' ') ||
        label.find("= ") != std::string::npos || label.find("==") != std::string::npos ||
        label.find("!=") != std::string::npos)
      warn("labels are compared as they are written: KEY or KEY=VALUE", label);
}

}  // namespace

Result<AccessRules::Rule> AccessRules::parse_rule(const RuleJson& from, std::size_t number, Words words) {
  const auto wrong = [number](const std::string& what) {
    return Refusal{Errc::invalid, fmt::format("rule {}: {}", number, what)};
  };
  if (!from.is_object()) return wrong("it must be an object: {\"deny\": [...], ...}");
  Rule rule;
  const std::array lists{std::pair{"users", &rule.users}, std::pair{"except", &rule.except},
                         std::pair{"deny", &rule.deny}, std::pair{"labels", &rule.labels}};
  for (const auto& [key, value] : from.items()) {
    const auto list = std::ranges::find_if(lists, [&key = key](const auto& each) { return key == each.first; });
    if (key == "message") {
      if (!value.is_string()) return wrong("\"message\" must be a text");
      rule.message = value.get<std::string>();
    } else if (list == lists.end()) {
      return wrong("unknown key \"" + key + "\"; known are users, except, deny, labels and message");
    } else if (const auto texts = texts_in(value)) {
      *list->second = *texts;
    } else {
      return wrong("\"" + key + "\" must be a list of texts");
    }
  }
  if (rule.deny.empty()) return wrong("\"deny\" must name at least one command, such as \"service rm\"");
  if (rule.users.empty()) rule.users = {"*"};
  for (const std::string& pattern : rule.deny)
    if (std::ranges::none_of(words, [&](std::string_view action) { return is_meant(pattern, action); }))
      return wrong("unknown command \"" + pattern + "\"; known are " + join_text(words, ", "));
  return rule;
}

Result<AccessRules> AccessRules::parse(std::string_view json, Words words) {
  const Result<RuleJson> parsed = read_json(json, {.comments = true});
  if (!parsed) return parsed.refusal();
  const RuleJson& document = *parsed;
  if (!document.is_object() || document.size() != 1 || !document.contains("rules") || !document["rules"].is_array())
    return Refusal{Errc::invalid, "the file must hold {\"rules\": [...]}"};
  AccessRules all;
  for (const RuleJson& each : document["rules"]) {
    Result<Rule> rule = parse_rule(each, all.rules_.size() + 1, words);
    if (!rule) return rule.refusal();
    all.rules_.push_back(*std::move(rule));
  }
  return all;
}

Result<AccessRules> AccessRules::read(const std::string& path, Words words) {
  const Result<std::string> text = read_text_file(path);
  if (!text) return invalid("--access-rules: " + text.refusal().text);
  Result<AccessRules> rules = parse(*text, words);
  if (!rules) return Refusal{Errc::invalid, fmt::format("--access-rules {}: {}", path, rules.refusal().text)};
  for (std::size_t at = 0; at < rules->rules_.size(); ++at)
    warn_of_slips(at + 1, rules->rules_[at].users, rules->rules_[at].labels);
  if (!read_json(*text, {.comments = true, .unique_keys = true}))
    spdlog::warn("access: a key is repeated, and only its last value applies file={:?}", path);
  return rules;
}

// An operator chooses the name of a token freely, so it gets no exception that is meant for a person.
bool AccessRules::concerns(const Rule& rule, const std::string& who, const std::string& action,
                           const InGroup& in_group) {
  const std::string user = who.substr(0, who.find(" ("));
  const std::string long_name = who.substr(0, who.rfind(" ("));  // the name in a certificate may have brackets, too
  const auto is_user = [&](const std::string& typed) {
    return typed == "*" || typed == user || typed == long_name || typed == who ||
           (typed.starts_with('%') && in_group(user, typed.substr(1)));
  };
  const auto is_excepted = [&](const std::string& typed) {
    return who.ends_with(" (token)") ? typed == "*" || typed == who : is_user(typed);
  };
  return std::ranges::any_of(rule.deny, [&](const std::string& pattern) { return is_meant(pattern, action); }) &&
         std::ranges::any_of(rule.users, is_user) && std::ranges::none_of(rule.except, is_excepted);
}

Result<void> AccessRules::check(const std::string& who, const std::string& action,
                                const std::function<LabelMap()>& labels, const InGroup& in_group) const {
  const std::string user = who.substr(0, who.find(" ("));
  std::optional<LabelMap> known;
  for (const Rule& rule : rules_) {
    if (!concerns(rule, who, action, in_group)) continue;
    if (!rule.labels.empty() && !known) known = labels();
    if (!std::ranges::all_of(rule.labels, [&](const std::string& label) { return has_label(*known, label); })) continue;
    const std::string on =
        rule.labels.empty() ? "" : fmt::format(" on what has the label {}", fmt::join(rule.labels, ", "));
    return Refusal{Errc::forbidden, fmt::format("a rule of this node does not let {} do \"{}\"{}{}", user, action, on,
                                                rule.message.empty() ? "" : ": " + rule.message)};
  }
  return {};
}

bool is_user_in_group(const std::string& user, const std::string& group) {
  const std::optional<gid_t> wanted = group_id_of(group);
  if (!wanted) return false;
  std::array<char, 16384> room;
  passwd account{};
  passwd* known = nullptr;
  if (::getpwnam_r(user.c_str(), &account, room.data(), room.size(), &known) != 0 || known == nullptr) return false;
  std::vector<gid_t> groups(NGROUPS_MAX);
  int count = static_cast<int>(groups.size());
  if (::getgrouplist(user.c_str(), known->pw_gid, groups.data(), &count) < 0) return false;
  groups.resize(static_cast<std::size_t>(count));
  return std::ranges::find(groups, *wanted) != groups.end();
}

}  // namespace skein
