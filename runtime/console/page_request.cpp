#include "runtime/console/page_request.h"

#include <utility>

#include "events/domain/file_versions.h"
#include "events/domain/service.h"
#include "runtime/api/query_time.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/query/object_rows.h"
#include "runtime/query/state_names.h"

namespace skein {

ValueKey PageRequest::value_key() const { return is_reader(request) ? skein::value_key(unfiltered) : std::nullopt; }

WallTime PageRequest::now() const { return gateway.cluster_time().value_or(api.clock.now()); }

Result<void> PageRequest::read(const std::function<void(const View&)>& reader) const {
  if (at) return gateway.read_at(*at, reader);
  gateway.read(reader);
  return {};
}

Result<std::optional<Moment>> moment_in_query(const Query& query, const char* key) {
  const std::string typed = query.get(key);
  if (typed.empty()) return std::optional<Moment>{};
  if (typed.find_first_not_of("0123456789") == std::string::npos) {
    const auto index = query.natural(key);
    if (!index) return index.refusal();
    return std::optional<Moment>{LogIndex{index->value_or(0)}};
  }
  const auto time = query_time(typed);
  if (!time) return time.refusal();
  return std::optional<Moment>{time->value_or(WallTime{})};
}

Json object_with_room(std::size_t members) {
  Json out = Json::object();
  out.get_ref<Json::object_t&>().reserve(members);
  return out;
}

Json shown_task_json(const JoinedTask& named, const ValueKey& key) {
  const TaskPtr shown = shown_with(key, named.task);
  const Task& task = *shown;
  const TaskStatus& status = task.status();
  const TaskRow row = task_row({shown, named.spec, {}, named.service, named.node});
  Json out{{"id", task.id()},
           {"service", task.service_id()},
           {"serviceName", row.service},
           {"slot", task.slot()},
           {"node", task.node_id()},
           {"nodeName", row.node},
           {"state", state_name(status.state())},
           {"desired", state_name(task.desired())},
           {"image", row.image},
           {"since", time_json(status.at_ns())},
           {"created", time_json(task.created_at_ns())}};
  put(out, "isGlobal", named.spec && service::is_global(named.spec->spec()));
  put(out, "text", row.error.empty() ? status.message() : row.error);
  put(out, "exitCode", std::int64_t{status.exit_code()});
  put(out, "outOfMemory", status.oom_killed());
  return out;
}

std::string stack_in_labels(const Labels& labels) { return std::string{file_versions::stack_of(labels)}; }

}  // namespace skein
