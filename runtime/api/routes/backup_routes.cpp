// Backup and restore of a manager, for `skein backup` and `skein restore`. Files are the daemon's: it runs as root on
// the same machine as whoever may ask.
#include "runtime/api/routes/routes.h"

namespace skein {
namespace {

Result<std::string> file_of(const Request& request) {
  std::string file = request.target.query.get("file");
  if (!file.starts_with('/')) return Refusal{Errc::invalid, "file must be an absolute path"};
  return file;
}

Result<Response> backup(const ApiContext& context, const Request& request) {
  const auto file = file_of(request);
  if (!file) return file.refusal();
  if (auto written = context.node.backup(*file); !written) return written.refusal();
  return plain_response(200);
}

const char* restore_kind_name(RestoreKind kind) {
  if (kind == RestoreKind::drill) return "drill";
  return kind == RestoreKind::replace ? "replace" : "unconfirmed";
}

Result<Response> restore(const ApiContext& context, const Request& request, RestoreKind kind) {
  const auto file = file_of(request);
  if (!file) return file.refusal();
  const auto outcome = context.node.restore(*file, request.target.query.get("advertise-addr"), kind);
  if (!outcome) return outcome.refusal();
  return json_response(
      Json{{"Kind", restore_kind_name(outcome->kind)}, {"WorkingManagers", outcome->working_managers}});
}

Result<Response> reconnect(const ApiContext& context, const Request& request) {
  if (auto done = context.node.reconnect(request.target.query.get("addr")); !done) return done.refusal();
  return plain_response(200);
}

}  // namespace

void add_backup_routes(Router& router, const ApiContext& c) {
  router.add("POST", "/skein/v1/backup", [&c](const Request& r) { return backup(c, r); });
  router.add("POST", "/skein/v1/restore", [&c](const Request& r) { return restore(c, r, RestoreKind::unconfirmed); });
  // Paths and no parameter: a daemon of an earlier release would ignore a parameter, and replace the swarm in a drill.
  router.add("POST", "/skein/v1/restore/drill", [&c](const Request& r) { return restore(c, r, RestoreKind::drill); });
  router.add("POST", "/skein/v1/restore/replace",
             [&c](const Request& r) { return restore(c, r, RestoreKind::replace); });
  router.add("POST", "/skein/v1/reconnect", [&c](const Request& r) { return reconnect(c, r); });
}

}  // namespace skein
