// What an access was about: a container with its image and mounts, as the log describes it, or another object. Never
// the values of variables, nor the arguments of a command. Any thread.
#pragma once
#include <string>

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
AccessSubject find_subject(const ApiContext& context, const RequestSubject& declared, const Request& request);

NodeAccess access_to(const ContainerRecord& container);
// The name or id that a command has of its object; empty: it has none.
std::string subject_name(const Command& command);
// Of a command: those that it gives to its object, and those that the object has.
LabelMap labels_for_rules(const Command& command, const View& view);

}  // namespace skein
