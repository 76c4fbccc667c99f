#include "tools/skein/machine/ecs/ecs_security_group.h"

#include <mutex>
#include <set>

#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

constexpr const char* kMadeHere = "Made by skein machine";  // the group's description
constexpr const char* kEnginePort = "2376/2376";
constexpr const char* kNeededPorts[] = {"22/22", kEnginePort};
constexpr const char* kPublicPorts[] = {"80/80", "443/443"};

struct SecurityGroup {
  std::string id;
  bool is_ours = false;
  std::set<std::string> ports{};  // that have rules: "22/22"
};

Result<std::string> find_group(const EcsSession& session) {
  std::string id;
  const std::string name = session.field("SecurityGroupName"), vpc = session.field("VpcId");
  const auto searched = session.api.each(
      "DescribeSecurityGroups", {{"VpcId", vpc}}, {"SecurityGroups", "SecurityGroup"}, [&](const Json& group) {
        const bool fits = text_part(group, "SecurityGroupName") == name && text_part(group, "VpcId") == vpc;
        if (fits) id = text_part(group, "SecurityGroupId");
        return !fits;
      });
  if (!searched) return searched.refusal();
  return id;
}

// The list may not have a new group at once, and the next machine must find it there.
Result<std::string> make_group(EcsSession& session) {
  const auto made = session.api.call("CreateSecurityGroup", {{"SecurityGroupName", session.field("SecurityGroupName")},
                                                             {"Description", kMadeHere},
                                                             {"VpcId", session.field("VpcId")},
                                                             {"ClientToken", new_ecs_token()}});
  if (!made) return made.refusal();
  const auto listed = session.work.wait_for({.what = "the new security group"}, [&]() -> Result<void> {
    const auto found = find_group(session);
    if (!found) return found.refusal();
    return found->empty() ? not_yet("the provider does not list it yet") : Result<void>{};
  });
  if (!listed) return listed.refusal();
  return text_part(*made, "SecurityGroupId");
}

Result<SecurityGroup> describe_group(const EcsSession& session, const std::string& id) {
  const auto answer = session.api.call("DescribeSecurityGroupAttribute", {{"SecurityGroupId", id}});
  if (!answer) return answer.refusal();
  SecurityGroup group{.id = id, .is_ours = text_part(*answer, "Description") == kMadeHere};
  const Json& rules = part(*answer, "Permissions", "Permission");
  for (const Json& rule : rules.is_array() ? rules : Json::array()) group.ports.insert(text_part(rule, "PortRange"));
  return group;
}

Result<Json> authorize_rule(const EcsSession& session, const std::string& group, const EcsParameters& rule,
                            const std::string& prefix) {
  EcsParameters parameters;
  parameters["SecurityGroupId"] = group;
  for (const auto& [name, value] : rule) parameters[prefix + name] = value;
  return session.api.call("AuthorizeSecurityGroup", parameters);
}

// A rule that exists already is no error. The classic network has two cards, and the engine needs the outer one only.
Result<void> open_port(const EcsSession& session, const std::string& group, const char* protocol,
                       const std::string& ports) {
  const bool is_classic = session.field("VpcId").empty();
  for (const char* card : {"internet", "intranet"}) {
    if (card == std::string{"intranet"} && (!is_classic || ports == kEnginePort)) continue;
    const EcsParameters rule{{"IpProtocol", protocol},
                             {"PortRange", ports},
                             {"SourceCidrIp", "0.0.0.0/0"},
                             {"NicType", is_classic ? card : ""}};
    auto done = authorize_rule(session, group, rule, "Permissions.1.");
    if (!done && done.refusal().code == Errc::invalid && !session.field("APIEndpoint").empty())
      done = authorize_rule(session, group, rule, "");  // the older form, for private clouds
    if (!done && done.refusal().code != Errc::already_exists) return done.refusal();
  }
  return {};
}

Result<void> open_ports(const EcsSession& session, const SecurityGroup& group) {
  for (const char* ports : kNeededPorts)
    if (!group.ports.contains(ports))
      if (auto done = open_port(session, group.id, "tcp", ports); !done) return done;
  if (!group.is_ours) return {};
  for (const char* ports : kPublicPorts)
    if (!group.ports.contains(ports))
      if (auto done = open_port(session, group.id, "tcp", ports); !done) return done;
  return group.ports.contains("-1/-1") ? Result<void>{} : open_port(session, group.id, "icmp", "-1/-1");
}

}  // namespace

Result<void> use_ecs_security_group(EcsSession& session) {
  static std::mutex one_at_a_time;
  const std::lock_guard lock{one_at_a_time};
  auto id = find_group(session);
  if (id && id->empty()) id = make_group(session);
  if (!id) return id.refusal();
  const auto group = describe_group(session, *id);
  if (!group) return group.refusal();
  if (auto opened = open_ports(session, *group); !opened) return opened;
  return session.note("SecurityGroupId", *id);
}

}  // namespace skein::cli
