#include "runtime/containers/container_directory.h"

#include "runtime/containers/logs/log_reader.h"

namespace skein {

Result<void> ContainerDirectory::logs(const std::string& id, const LogQuery& query,
                                      const std::function<bool(const LogLine&)>& line,
                                      const std::function<bool()>& cancelled) const {
  const auto cursor = open_log(id, query);
  if (!cursor) return cursor.refusal();
  read_to_end(**cursor, line, cancelled);
  return {};
}

}  // namespace skein
