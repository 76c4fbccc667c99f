#include "runtime/event_stream/event_filters.h"

#include <fmt/format.h>
#include <pwd.h>

#include <algorithm>
#include <array>

#include "events/base/ascii.h"
#include "events/proto/record.pb.h"

namespace skein {
namespace {

// "task*" matches all types that begin with "task".
Result<std::string> event_type_of(const std::string& typed) {
  const bool any = typed.ends_with('*');
  const std::string wanted = lower_case(any ? typed.substr(0, typed.size() - 1) : typed);
  const auto types = event_types();
  const auto found = std::ranges::find_if(types, [&](const std::string& type) {
    return any ? lower_case(type).starts_with(wanted) : lower_case(type) == wanted;
  });
  if (found != types.end()) return any ? found->substr(0, wanted.size()) + "*" : *found;
  return Refusal{Errc::invalid, fmt::format("unknown event type \"{}\"", typed)};
}

// "root" -> "root (uid 0)"; "": this machine has no such user.
std::string principal_named(const std::string& name) {
  std::array<char, 4096> room;
  passwd entry{};
  passwd* found = nullptr;
  ::getpwnam_r(name.c_str(), &entry, room.data(), room.size(), &found);
  return found == nullptr ? "" : fmt::format("{} (uid {})", name, found->pw_uid);
}

}  // namespace

std::vector<std::string> event_types() {
  std::vector<std::string> out;
  const google::protobuf::OneofDescriptor* body = Event::descriptor()->FindOneofByName("body");
  out.reserve(static_cast<std::size_t>(body->field_count()));
  for (int i = 0; i < body->field_count(); ++i) out.push_back(body->field(i)->message_type()->name());
  return out;
}

Result<std::vector<std::string>> event_filters(const std::vector<std::string>& typed) {
  std::vector<std::string> out;
  for (const std::string& filter : typed) {
    const std::size_t equals = filter.find('=');
    if (equals == std::string::npos)
      return Refusal{Errc::invalid, fmt::format("invalid filter \"{}\": use key=value", filter)};
    const std::string key = lower_case(filter.substr(0, equals));
    std::string value = filter.substr(equals + 1);
    if (key == "type") {
      auto type = event_type_of(value);
      if (!type) return type.refusal();
      value = std::move(*type);
    }
    if (key == "aggregate") value = lower_case(value);
    if (key == "principal")
      if (const std::string user = principal_named(value); !user.empty()) out.push_back("principal=" + user);
    out.push_back(key + "=" + value);
  }
  return out;
}

}  // namespace skein
