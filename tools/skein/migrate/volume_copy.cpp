#include "tools/skein/migrate/volume_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "events/base/text_encoding.h"
#include "events/domain/spec/volume_options.h"
#include "runtime/containers/files/archive_packer.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/container_definition.h"
#include "tools/skein/migrate/migration_plan.h"
#include "tools/skein/migrate/volume_folder.h"

namespace skein::cli {
namespace {

constexpr const char* kImage = "skein-migrate:empty";
constexpr const char* kTarget = "/volume";
constexpr std::size_t kMarkedNameBytesMax = 240;  // a name has at most 255
constexpr std::size_t kEmptyArchiveBytes = 1024;  // a tar file ends with two blocks of zeros

std::string archive_path(const std::string& container, const char* path) {
  return fmt::format("/containers/{}/archive?path={}", container, percent_encode(path));
}

// The name of the volume that marks `volume` as unfinished.
std::string mark_of(const std::string& volume) { return "skein-migrate." + volume.substr(0, kMarkedNameBytesMax); }

// Like an archive from the engine, but with all attributes.
ArchiveSource archive_of(int folder) {
  return [folder](const EngineClient::Take& take) -> Result<void> {
    const ArchivePacker::Sink sink = take;
    ArchivePacker packer{sink, {.keeps_links = true, .all_attributes = true}};
    if (auto added = packer.add(folder, ".", kTarget + 1); !added) return added;
    return packer.finish();
  };
}

// When each container that may write to the volume last started, by id. Refused: one of them runs.
Result<std::map<std::string, std::string>> stopped_writers(EngineClient& engine, const std::string& volume) {
  const Json filters{{"volume", Json::array({volume})}};
  const auto rows = engine.get("/containers/json?all=1&filters=" + percent_encode(dump(filters)));
  if (!rows) return rows.refusal();
  std::map<std::string, std::string> starts;
  for (const Json& row : *rows) {
    const auto container = engine.get("/containers/" + text_part(row, "Id") + "/json");
    if (!container && container.refusal().code == Errc::not_found) continue;
    if (!container) return container.refusal();
    const auto writes = [&](const Json& mount) {
      return text_part(mount, "Name") == volume && part(mount, "RW") == Json(true);
    };
    if (std::ranges::none_of(part(*container, "Mounts"), writes)) continue;
    if (part(*container, "State", "Running") == Json(true))
      return Refusal{Errc::conflict,
                     "the container " + container_name(*container) + " may write to it: stop that first"};
    starts[text_part(row, "Id")] = text_part(part(*container, "State"), "StartedAt");
  }
  return starts;
}

}  // namespace

VolumeHolders::~VolumeHolders() {
  if (has_image_) (void)engine_.ask({.method = "DELETE", .path = std::string{"/images/"} + kImage});
}

Result<void> VolumeHolders::have_image() {
  has_image_ = has_image_ || engine_.get(std::string{"/images/"} + kImage + "/json");  // left by an interrupted copy
  if (has_image_) return {};
  std::istringstream archive{std::string(kEmptyArchiveBytes, '\0')};
  std::string error;
  auto made = engine_.lines({.method = "POST",
                             .path = "/images/create?fromSrc=-&repo=skein-migrate&tag=empty",
                             .upload = &archive,
                             .content_type = "application/x-tar"},
                            [&](const Json& line) { return error += text_part(line, "error"), true; });
  if (!made) return made;
  if (!error.empty()) return Refusal{Errc::fault, error};
  has_image_ = true;
  return {};
}

Result<std::string> VolumeHolders::hold(const Json& volume, bool make) {
  if (auto there = have_image(); !there) return there.refusal();
  Json options{{"NoCopy", true}};
  if (make) options["Labels"] = part(volume, "Labels");
  const Json mount{{"Type", "volume"},
                   {"Source", text_part(volume, "Name")},
                   {"Target", kTarget},
                   {"ReadOnly", !make},
                   {"VolumeOptions", options}};
  const auto made = engine_.post("/containers/create",
                                 Json{{"Image", kImage},
                                      {"Cmd", Json::array({"never started"})},
                                      {"Labels", Json{{volume::kUnfinishedLabel, text_part(volume, "Name")}}},
                                      {"HostConfig", Json{{"NetworkMode", "none"}, {"Mounts", Json::array({mount})}}}});
  if (!made) return made.refusal();
  if (auto marked = make ? mark(text_part(volume, "Name")) : Result<void>{}; !marked) return marked.refusal();
  return text_part(*made, "Id");
}

Result<void> VolumeHolders::mark(const std::string& volume) {
  const auto unfinished = engine_.get("/volumes/" + volume);
  if (!unfinished) return unfinished.refusal();
  const Json labels{{volume::kUnfinishedLabel, volume}, {kCopiedIntoLabel, text_part(*unfinished, "CreatedAt")}};
  const auto made =
      engine_.post("/volumes/create", Json{{"Name", mark_of(volume)}, {"Driver", "local"}, {"Labels", labels}});
  return made ? Result<void>{} : made.refusal();
}

Result<void> VolumeHolders::unmark(const std::string& volume) {
  const auto gone = engine_.ask({.method = "DELETE", .path = "/volumes/" + mark_of(volume)});
  return gone || gone.refusal().code == Errc::not_found ? Result<void>{} : gone.refusal();
}

Result<void> VolumeHolders::release(const std::string& id) {
  const auto gone = engine_.ask({.method = "DELETE", .path = "/containers/" + id + "?force=true"});
  return gone ? Result<void>{} : gone.refusal();
}

Result<void> VolumeHolders::clear(const std::string& volume, bool with_volume) {
  const std::string label = std::string{volume::kUnfinishedLabel} + "=" + volume;
  const Json filters{{"label", Json::array({label})}};
  const auto left = engine_.get("/containers/json?all=1&filters=" + percent_encode(dump(filters)));
  if (!left) return left.refusal();
  for (const Json& each : *left)
    if (auto gone = release(text_part(each, "Id")); !gone) return gone;
  if (!with_volume || (left->empty() && !engine_.get("/volumes/" + mark_of(volume)))) return {};
  const auto gone = engine_.ask({.method = "DELETE", .path = "/volumes/" + volume});
  if (gone || gone.refusal().code == Errc::not_found) return unmark(volume);
  const bool in_use = gone.refusal().code == Errc::conflict;  // the plan allows that only if it is empty
  return in_use ? Result<void>{} : gone.refusal();
}

Result<void> VolumeCopy::copy(const MigrationStep& step, const Transferred& told) {
  if (auto clear = here_.clear(step.name, true); !clear) return clear;
  if (!part(step.body, "DriverOpts").empty()) {
    const auto made = to_.post("/volumes/create", step.body);
    return made ? Result<void>{} : made.refusal();
  }
  if (auto clear = there_.clear(step.name, false); !clear) return clear;
  const auto source = there_.hold(step.body, false);
  if (!source) return source.refusal();
  auto copied = copy_from(*source, step.body, told);
  const auto released = there_.release(*source);
  if (!copied) give_up(step.body);
  return copied ? released : copied;
}

// An incomplete volume must not look complete. If it is in use and cannot be removed, it stays marked as unfinished.
void VolumeCopy::give_up(const Json& volume) {
  const std::string name = text_part(volume, "Name");
  (void)here_.clear(name, true);
  if (to_.get("/volumes/" + name)) (void)here_.hold(volume, true);
}

Result<void> VolumeCopy::copy_from(const std::string& source, const Json& volume, const Transferred& told) {
  const auto before = stopped_writers(from_, text_part(volume, "Name"));
  if (!before) return before.refusal();
  const auto target = here_.hold(volume, true);
  if (!target) return target.refusal();
  const UniqueFd folder = open_volume(from_, socket_, source);
  auto copied =
      transfer(folder ? archive_of(folder.get()) : download_of(from_, {.path = archive_path(source, kTarget)}), to_,
               {.method = "PUT", .path = archive_path(*target, "/"), .content_type = "application/x-tar"}, told);
  if (!copied) return copied;
  const auto after = stopped_writers(from_, text_part(volume, "Name"));
  if (!after) return after.refusal();
  if (!std::ranges::includes(*before, *after))
    return Refusal{Errc::conflict, "a container has run with it during the copy: repeat the command"};
  const Result<void> unmarked = here_.unmark(text_part(volume, "Name"));
  return unmarked ? here_.release(*target) : unmarked;
}

}  // namespace skein::cli
