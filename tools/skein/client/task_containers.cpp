#include "tools/skein/client/task_containers.h"

#include <ostream>

#include "events/base/text_encoding.h"
#include "events/domain/reasons.h"
#include "tools/skein/format/json_part.h"

namespace skein::cli {

namespace {

// In characters. A longer text rarely matches an id by chance, so such a match is used without asking the leader.
constexpr std::size_t kLikelyPrefixMax = 4;

}  // namespace

Result<Json> inspect_container(const Session& session, const std::string& typed) {
  EngineClient engine = session.engine();
  Result<Json> named = engine.get("/containers/" + percent_encode(typed) + "/json");
  // "db" is the name of a service rather than the beginning of a container's id.
  const bool is_id_prefix = !typed.empty() && typed.size() <= kLikelyPrefixMax &&
                            (named ? text_part(*named, "Name") != "/" + typed : named.refusal().code == Errc::invalid);
  if (!is_id_prefix && (named || named.refusal().code != Errc::not_found)) return named;
  Result<Json> of_task = engine.get("/containers/task:" + percent_encode(typed) + "/json");
  if (is_id_prefix && !of_task && of_task.refusal().code == Errc::unavailable)
    return Refusal{Errc::unavailable,
                   of_task.refusal().text + " For a container of this node, type more digits of its id.",
                   of_task.refusal().detail};
  return !of_task && reasons::of(of_task.refusal()) == Detail::no_such_container ? named : of_task;
}

Result<std::string> container_id_of(Session& session, const std::string& typed) {
  const Result<Json> container = inspect_container(session, typed);
  if (!container) return container.refusal();
  const std::string name = container->value("Name", std::string{});
  if (session.console.terminal && typed.find('.') == std::string::npos && name.starts_with("/" + typed + "."))
    session.console.err << "Using task " << name.substr(1) << '\n';
  return container->value("Id", typed);
}

}  // namespace skein::cli
