// Who caused an event and what it is about, as far as the event itself tells. The terms of segments and the filters of
// the log are both made of these, so that they agree. Pure; any thread. Results refer to the arguments.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

#include "events/proto/record.pb.h"
#include "events/views/object.h"

namespace skein {

inline constexpr std::size_t kPrintedIdSize = 12;
inline constexpr std::size_t kShortestIdSize = 8;        // of a command, in the lines for a terminal
inline constexpr std::string_view kByPeople = "people";  // the value of the filter `by`

// Ids that callers have chosen often begin alike, and stay whole.
std::string short_command_id(const std::string& id, std::size_t size = kPrintedIdSize);

std::string_view person_of(std::string_view principal);  // "root (uid 0)" -> "root"
std::string program_of(std::string_view via);            // "Docker-Client/28.2.2" -> "docker-client"

bool is_access(const Event& event);  // AccessLogged, AccessesDropped
// What a user has asked for, without the changes of tasks and payloads that follow from it in the same record.
// AccessesDropped counts, because it says that a list of accesses is incomplete.
bool is_done_by_person(const Origin& origin, const Event& event);

std::string_view stack_in(const Labels& labels);  // empty: none
// The name of what has no id in the log: a container, an image, a volume, a setting. Empty: none.
std::string_view name_in(const Event& event);

// The object of the cluster that an AccessLogged names. For the container of a task, that is its service.
struct AccessTarget {
  Aggregate kind = Aggregate::unknown;  // unknown: none
  std::string_view typed = {};          // an id, a prefix or a name; there may be no such object
};
AccessTarget target_of_access(const Event& event);

}  // namespace skein
