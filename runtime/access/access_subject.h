// What an access was about: a container with its image and mounts, as the log describes it, or another object. Never
// the values of variables, nor the arguments of a command. Any thread.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "events/proto/access.pb.h"
#include "events/proto/commands.pb.h"
#include "events/views/view.h"
#include "runtime/api/api_context.h"
#include "runtime/http/operation.h"
#include "runtime/http/permit.h"

namespace skein {

struct AccessSubject {
  NodeAccess access;
  LabelMap labels;
  bool is_task = false;  // the container of a task, whose end the log is to explain
};

// Only by the name in the request, which the router has read.
AccessSubject typed_subject(const RequestSubject& declared, const Request& request);
// With what is known of it; as typed if there is no such object.
AccessSubject find_subject(const ApiContext& context, const Operation& operation, const Request& request);

NodeAccess access_to(const ContainerRecord& container);
// The name or id that a command has of its object; empty: it has none.
std::string subject_name(const Command& command);
// The rules must allow a command for each of these: the labels that its object has and those that it gets, and those
// of each service that owns its plain volume. At least one, which may be empty.
std::vector<LabelMap> labels_for_rules(const Command& command, const View& view);
// A command that restores or purges kept versions needs its own action and this one, for the labels of each version.
std::string_view action_on_kept_versions(const Command& command);  // empty: it is no such command
std::vector<LabelMap> labels_of_kept_versions(const Command& command, const View& view);

}  // namespace skein
