#include "runtime/swarm/swarm_log.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <ctime>
#include <filesystem>
#include <utility>

#include "events/base/clock.h"
#include "events/base/epoch.h"
#include "events/raft/succession.h"
#include "events/store/disk_file.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

Result<void> write_hard_state(EventLog& log, HardState state) {
  AppendGroup group;
  group.hard_state = std::move(state);
  return log.append(group);
}

std::string folder_name(const std::string& dir, WallTime now) {
  const std::time_t seconds = now.ns / 1'000'000'000;
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[32];
  std::strftime(text, sizeof text, "%Y%m%dT%H%M%SZ", &utc);
  std::string name = fmt::format("{}.left-behind-{}", dir, text);
  for (int tries = 2; fs::exists(name); ++tries) name = fmt::format("{}.left-behind-{}-{}", dir, text, tries);
  return name;
}

}  // namespace

bool is_left_behind(const EventLog& log, const IssuedAt& certificate) {
  const HardState state = log.hard_state();
  const bool is_new = log.last() == LogIndex{} && state.membership.empty();
  return !is_new && epoch_of(state.term) < epoch_of(certificate.term);
}

bool is_replaced(const EventLog& log) {
  return raft::Succession::parse(log.hard_state().membership).replaced_in() != Term{};
}

Result<std::string> keep_aside(const std::string& dir, WallTime now) {
  const std::string folder = folder_name(dir, now);
  std::error_code error;
  fs::create_directory(folder, error);
  if (!error && ::chmod(folder.c_str(), 0700) != 0) error = std::make_error_code(std::errc::operation_not_permitted);
  for (const char* name : {"/certificates", "/data.key", "/node.json"})
    if (!error) fs::copy(dir + name, folder + name, fs::copy_options::recursive, error);
  if (!error) fs::rename(dir + "/log", folder + "/log", error);
  if (error) return Refusal{Errc::fault, fmt::format("{}/log cannot be moved to {}: {}", dir, folder, error.message())};
  for (const std::string& name : {folder, folder + "/log", dir + "/log"})
    if (Result<void> synced = flush_folder_of(name); !synced) return synced.refusal();
  return folder;
}

Result<void> begin_after(EventLog& log, const IssuedAt& certificate) {
  HardState state = log.hard_state();
  if (log.last() != LogIndex{} || !state.membership.empty() || state.term >= certificate.term) return {};
  state.term = certificate.term;
  state.voted_for.clear();
  return write_hard_state(log, std::move(state));
}

}  // namespace skein
