// Backup and restore of a manager, for `skein backup` and `skein restore`. Files are the daemon's: it runs as root on
// the same machine as whoever may ask.
#include "runtime/api/handlers/handlers.h"

namespace skein {
namespace {

// The key is in a header, because the query is logged.
Result<BackupFile> file_of(const Request& request) {
  std::string file = request.target.query.get("file");
  if (!file.starts_with('/')) return Refusal{Errc::invalid, "file must be an absolute path"};
  return BackupFile{std::move(file), request.header("Skein-Backup-Key")};
}

Result<Response> back_up_to_file(const ApiContext& context, const Request& request) {
  const auto file = file_of(request);
  if (!file) return file.refusal();
  if (file->key.empty())
    return invalid("a backup needs a key: use the skein client of this release, or send the header Skein-Backup-Key");
  if (auto written = context.node.backup(*file); !written) return written.refusal();
  return json_response(Json{{"Sealed", true}});
}

const char* restore_kind_name(RestoreKind kind) {
  if (kind == RestoreKind::drill) return "drill";
  return kind == RestoreKind::replace ? "replace" : "unconfirmed";
}

template <RestoreKind kind>
Result<Response> restore(const ApiContext& context, const Request& request) {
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

constexpr RequestSubject kByFile{RequestSubject::Kind::name, "?file"};

}  // namespace

ApiHandlers backup_handlers() {
  return {
      {{"POST", "/skein/v1/backup", "backup", Effect::act, kByFile}, back_up_to_file},
      {{"POST", "/skein/v1/restore", "restore", Effect::act, kByFile}, restore<RestoreKind::unconfirmed>},
      // Paths and no parameter: an earlier release would ignore a parameter, and replace the swarm in a drill.
      {{"POST", "/skein/v1/restore/drill", "restore", Effect::act, kByFile}, restore<RestoreKind::drill>},
      {{"POST", "/skein/v1/restore/replace", "restore", Effect::act, kByFile}, restore<RestoreKind::replace>},
      {{"POST", "/skein/v1/reconnect", "swarm join", Effect::act, {RequestSubject::Kind::name, "?addr"}}, reconnect},
  };
}

}  // namespace skein
