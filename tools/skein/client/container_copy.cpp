#include "tools/skein/client/container_copy.h"

#include <archive_entry.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <future>
#include <istream>

#include "events/base/text_encoding.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/files/copied_entries.h"
#include "runtime/images/archive/tar_reader.h"
#include "runtime/images/store/layer_writer.h"
#include "runtime/input/json_text.h"
#include "tools/skein/client/byte_queue.h"
#include "tools/skein/client/copy_plan.h"

namespace skein::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kStatHeader = "X-Docker-Container-Path-Stat";
constexpr std::uint32_t kGoFolder = 1U << 31, kGoLink = 1U << 27;  // values of Go's os.FileMode

std::string archive_path(const ContainerPath& there) {
  return fmt::format("/containers/{}/archive?path={}", percent_encode(there.container), percent_encode(there.path));
}

struct Found {
  CopyEnd end;
  std::string link_target;  // for a link: its final target
};

Result<Found> look_at(Session& session, const ContainerPath& there) {
  const auto header = session.engine().header({.method = "HEAD", .path = archive_path(there)}, kStatHeader);
  if (!header && header.refusal().code == Errc::not_found) return Found{{there.path, false, false}, ""};
  if (!header && header.refusal().code == Errc::forbidden) {  // the answer to HEAD has no message
    const auto asked = session.engine().stream({.path = archive_path(there)}, [](std::string_view) { return false; });
    if (!asked && asked.refusal().code == Errc::forbidden) return asked.refusal();
  }
  if (!header) return header.refusal();
  const Json stat = ordered_json_or_null(from_base64(*header).value_or(""));
  if (!stat.is_object()) return Refusal{Errc::fault, "the daemon sent no file information for " + there.path};
  const auto mode = stat.value("mode", std::uint32_t{0});
  return Found{{there.path, true, (mode & kGoFolder) != 0},
               (mode & kGoLink) != 0 ? stat.value("linkTarget", std::string{}) : ""};
}

CopyEnd local_end(const std::string& path) {
  std::error_code error;
  const auto status = fs::status(path, error);
  return {path, fs::exists(status), fs::is_directory(status)};
}

// The file that a local link leads to, which need not exist; any other path as it is.
std::string behind_link(const std::string& path) {
  std::error_code error;
  if (!fs::is_symlink(path, error)) return path;
  const fs::path target = fs::weakly_canonical(fs::path{path}.parent_path() / fs::read_symlink(path, error), error);
  return error ? path : target.string();
}

// "old/x" -> "name/x"
void rename_top(struct archive_entry* entry, const std::string& name) {
  const auto renamed = [&](const std::string& path) {
    const std::size_t slash = path.find('/');
    return slash == std::string::npos ? name : name + path.substr(slash);
  };
  const std::string path = images::entry_path(entry), target = images::entry_link_target(entry);
  if (images::entry_is_hard_link(entry)) ::archive_entry_set_hardlink(entry, renamed(target).c_str());
  ::archive_entry_set_pathname(entry, renamed(path).c_str());
}

Result<void> unpack(ByteQueue& queue, CopiedEntries asked, const CopyPlan& plan, const CopyOptions& options) {
  images::OverRules rules{.keep_kinds = true, .shown = plan.folder};
  if (!options.keep_owners) rules.owner = {::geteuid(), ::getegid()};
  auto writer = images::LayerWriter::over(plan.folder, std::move(rules));
  if (!writer) return writer.refusal();
  images::TarReader reader{[&](char* into, std::size_t size) -> Result<std::size_t> { return queue.read(into, size); }};
  while (true) {
    const auto entry = reader.next();
    if (!entry) return entry.refusal();
    if (*entry == nullptr) return writer->finish();
    if (auto is_asked = asked.check(*entry); !is_asked) return is_asked;
    if (!plan.name.empty()) rename_top(*entry, plan.name);
    if (auto written = writer->write(*entry, reader); !written) return written;
  }
}

// The archive may end before the stream, and only the end of the stream shows whether everything has arrived.
void drain(ByteQueue& queue) {
  std::string block(64 * 1024, '\0');
  while (queue.read(block.data(), block.size()) > 0) {
  }
}

// Writes a file or directory to a stream. "a/" and "a/." are the directory, even through links; "a" may be a link.
Result<void> pack(ByteQueue& queue, const std::string& local, const std::string& name, const CopyOptions& options) {
  const bool content = local.ends_with("/.") || local == ".";
  std::error_code error;
  const std::string path = options.follow_links || local.ends_with('/') ? fs::canonical(local, error).string() : local;
  if (error) return Refusal{Errc::not_found, local + ": " + error.message()};
  const CopyPlan source = content ? CopyPlan{local, "."} : split_path(path);
  const UniqueFd folder{::open(source.folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!folder) return Refusal{Errc::not_found, "cannot open " + source.folder + ": " + std::strerror(errno)};
  const ArchivePacker::Sink sink = [&](std::string_view bytes) { return queue.write(bytes); };
  ArchivePacker packer{sink, {.keeps_links = true}};
  const std::string own_name = content ? "." : split_path(local).name;
  if (auto added = packer.add(folder.get(), source.name, name.empty() ? own_name : name); !added) return added;
  return packer.finish();
}

// If the source or target is a link, docker uses its target.
Result<Found> look_behind(Session& session, const ContainerPath& there, bool follow) {
  auto found = look_at(session, there);
  if (!found || !follow || found->link_target.empty()) return found;
  return look_at(session, {there.container, found->link_target});
}

}  // namespace

Result<std::int64_t> copy_out(Session& session, const ContainerPath& from, const std::string& local,
                              const CopyOptions& options) {
  const auto source = look_behind(session, from, options.follow_links);
  if (!source) return source.refusal();
  const EngineClient::Call call{.path = archive_path({from.container, source->end.path})};
  if (local == "-") {
    const auto print = [&](std::string_view bytes) { return bool{session.console.out.as_it_is(bytes)}; };
    const auto done = session.engine().stream(call, print);
    return done ? Result<std::int64_t>{0} : done.refusal();
  }
  auto plan = plan_copy(source->end, local_end(behind_link(local)));
  if (!plan) return plan.refusal();
  if (plan->name.empty() && source->end.path != from.path) plan->name = split_path(from.path).name;  // the link's
  ByteQueue queue;
  auto downloaded = std::async(std::launch::async, [&] {
    auto done = session.engine().stream(call, [&](std::string_view bytes) { return queue.write(bytes); });
    queue.end(bool{done});
    return done;
  });
  const auto unpacked = unpack(queue, CopiedEntries{source->end.path}, *plan, options);
  if (unpacked) drain(queue);
  queue.abandon();
  if (const auto done = downloaded.get(); !done) return done.refusal();
  return unpacked ? Result<std::int64_t>{queue.written()} : unpacked.refusal();
}

Result<std::int64_t> copy_in(Session& session, const std::string& local, const ContainerPath& to,
                             const CopyOptions& options) {
  const auto target = look_behind(session, to, true);
  if (!target) return target.refusal();
  const auto put = [&](const std::string& folder, std::istream& archive) {
    return session.engine().ask({.method = "PUT",
                                 .path = fmt::format("{}&noOverwriteDirNonDir=true&copyUIDGID={}",
                                                     archive_path({to.container, folder}), options.keep_owners),
                                 .upload = &archive,
                                 .content_type = "application/x-tar"});
  };
  if (local == "-") {
    const auto done = put(target->end.path, session.console.in);
    return done ? Result<std::int64_t>{0} : done.refusal();
  }
  const CopyEnd source = local_end(local);
  if (!source.exists && !fs::is_symlink(local)) return Refusal{Errc::not_found, "no such file or directory: " + local};
  const auto plan = plan_copy(source, target->end);
  if (!plan) return plan.refusal();
  ByteQueue queue;
  auto packed = std::async(std::launch::async, [&] {
    auto done = pack(queue, local, plan->name, options);
    queue.end(bool{done});
    return done;
  });
  QueueBuffer buffer{queue};
  std::istream archive{&buffer};
  const auto done = put(plan->folder, archive);
  queue.abandon();
  const auto whole = packed.get();
  if (!whole && archive.bad()) return whole.refusal();
  return done ? Result<std::int64_t>{queue.written()} : done.refusal();
}

}  // namespace skein::cli
