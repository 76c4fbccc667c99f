// docker cp: a container's files as tar archives, out and in.
#include <fcntl.h>
#include <sys/stat.h>

#include "events/domain/spec/volume_options.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/containers/container_json.h"
#include "runtime/api/json/json_out.h"
#include "runtime/containers/files/container_files.h"
#include "runtime/containers/oci/user.h"
#include "runtime/images/store/files.h"

namespace skein {
namespace {

// Go's os.FileMode: permissions as they are, kinds and special bits from the top.
std::uint32_t go_mode(std::uint32_t mode) {
  std::uint32_t out = mode & 0777U;
  if (S_ISDIR(mode)) out |= 1U << 31;
  if (S_ISLNK(mode)) out |= 1U << 27;
  if (S_ISBLK(mode) || S_ISCHR(mode)) out |= 1U << 26;
  if (S_ISFIFO(mode)) out |= 1U << 25;
  if (S_ISSOCK(mode)) out |= 1U << 24;
  if ((mode & S_ISUID) != 0) out |= 1U << 23;
  if ((mode & S_ISGID) != 0) out |= 1U << 22;
  if (S_ISCHR(mode)) out |= 1U << 21;
  if ((mode & S_ISVTX) != 0) out |= 1U << 20;
  return out;
}

struct Asked {
  FileView files;
  std::string path;
  ContainerRecord container;
};

Result<Asked> asked(const ApiContext& context, const Request& request) {
  const std::string path = request.target.query.get("path");
  if (path.empty()) return Refusal{Errc::invalid, "missing path"};
  const auto container = container_in_turn(context, request.capture("id"));  // the view outlives the turn
  if (!container) return container.refusal();
  auto files = context.live.files(container->id);
  if (!files) return files.refusal();
  return Asked{std::move(*files), path, static_cast<const ContainerRecord&>(*container)};
}

Refusal in_container(const Refusal& refusal, const Request& request) {
  if (refusal.code != Errc::not_found) return refusal;
  return {refusal.code, refusal.text + " " + request.capture("id")};
}

void tell_copy(const ApiContext& context, const Request& request, const char* action) {
  if (const auto container = context.containers.find(request.capture("id"))) context.notify(*container, action);
}

Result<Response> read_archive(const ApiContext& context, const Request& request) {
  auto wanted = asked(context, request);
  if (!wanted) return wanted.refusal();
  const auto found = stat_path(wanted->files.path(), wanted->path);
  if (!found) return in_container(found.refusal(), request);
  const Json stat{{"name", found->name},
                  {"size", found->size},
                  {"mode", go_mode(found->mode)},
                  {"mtime", time_json(found->modified.ns)},
                  {"linkTarget", found->link_target}};
  Response response = plain_response(200, {}, "application/x-tar");
  response.headers = {{"X-Docker-Container-Path-Stat", base64(dump(stat))}};
  if (request.method == "HEAD") return response;
  tell_copy(context, request, "archive-path");
  response.stream = [wanted = std::make_shared<const Asked>(std::move(*wanted))](OutStream& out) {
    return read_files(
        wanted->files.path(), wanted->path, [&](std::string_view bytes) { return out.write(bytes); },
        [&] { return wanted->files.check_whole(); });
  };
  return response;
}

// As Docker: with copyUIDGID all belongs to the container's user, if it has one, and else to whom the archive says.
Result<images::OverRules> rules_of(const ApiContext& context, const Request& request, const std::string& root) {
  images::OverRules rules;
  rules.keep_kinds = request.target.query.flag("noOverwriteDirNonDir");
  if (!request.target.query.flag("copyUIDGID")) return rules;
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  if (container->user.empty()) return rules;
  const auto user = resolve_user(container->user, {}, read_accounts(root));
  if (!user) return user.refusal();
  rules.owner = {user->uid, user->gid};
  return rules;
}

// `skein migrate` marks a volume as complete when it gets the answer. Other copies are not flushed, as in Docker.
Result<void> flush_migrated_volume(const ContainerRecord& container, const FileView& files) {
  if (!container_labels(container).contains(volume::kUnfinishedLabel)) return {};
  for (const Mount& mount : container.mounts) {
    const auto folder = images::open_file(files.path() + mount.target(), O_RDONLY | O_DIRECTORY);
    if (!folder) return folder.refusal();
    if (auto flushed = images::sync_filesystem(folder->get(), "volume " + mount.source()); !flushed) return flushed;
  }
  return {};
}

Result<Response> write_archive(const ApiContext& context, const Request& request) {
  const auto wanted = asked(context, request);
  if (!wanted) return wanted.refusal();
  auto rules = rules_of(context, request, wanted->files.path());
  if (!rules) return rules.refusal();
  rules->keep_mounts = true;
  const auto source = [&](char* into, std::size_t size) { return request.body->read(into, size); };
  const Result<void> done = write_files(wanted->files.path(), wanted->path, source, std::move(*rules));
  if (auto whole = wanted->files.check_whole(); !whole) return whole.refusal();
  if (!done) return in_container(done.refusal(), request);
  if (auto flushed = flush_migrated_volume(wanted->container, wanted->files); !flushed) return flushed.refusal();
  tell_copy(context, request, "extract-to-dir");
  return plain_response(200);
}

}  // namespace

ApiHandlers copy_handlers() {
  return {
      {{"HEAD", "/containers/{id}/archive", "container cp", Effect::step, kContainerId}, read_archive},
      {{"GET", "/containers/{id}/archive", "container cp", Effect::act, kContainerId}, read_archive},
      {{"PUT", "/containers/{id}/archive", "container cp", Effect::act, kContainerId, Body::archive}, write_archive},
  };
}

}  // namespace skein
