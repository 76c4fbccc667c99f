#include "runtime/volumes/backup/cluster_backup.h"

#include <unistd.h>

#include <algorithm>
#include <map>
#include <vector>

#include "runtime/system/system_ports.h"
#include "runtime/volumes/backup/sealed_file.h"

namespace skein {
namespace {

constexpr std::int64_t kBackupClockError_ns = 300 * kSecondNs;

std::string backup_option(const ResticSnapshot& backup) {
  return "--backup " + backup.id.substr(0, 8) + " (" + backup.host + ", " + rfc3339(backup.at).substr(0, 19) + "Z)";
}

// A backup that was made with a clock that was ahead may be older than those with earlier dates.
Result<ResticSnapshot> newest_of_cluster(const std::vector<ResticSnapshot>& all) {
  const WallTime latest{SystemClock{}.now().ns + kBackupClockError_ns};
  const auto future = std::ranges::upper_bound(all, latest, {}, &ResticSnapshot::at);
  if (future == all.begin() || future == all.end()) return all.back();
  return invalid("by this machine's clock, a backup is from the future, so it may not be the newest; choose one with " +
                 backup_option(*(future - 1)) + " or " + backup_option(all.back()));
}

Result<ResticSnapshot> choose_cluster_backup(const std::vector<ResticSnapshot>& all, const std::string& id) {
  std::map<std::string, ResticSnapshot> newest;  // by cluster; with an id, by snapshot
  for (const ResticSnapshot& each : all)
    if (each.id.starts_with(id)) newest[id.empty() ? each.host : each.id] = each;
  if (newest.empty())
    return Refusal{Errc::not_found,
                   "the repository has no backup of a cluster" + (id.empty() ? id : " with the id " + id)};
  if (newest.size() == 1) return id.empty() ? newest_of_cluster(all) : newest.begin()->second;
  if (!id.empty()) return invalid("the ids of several backups begin with " + id);
  std::string text = "the repository has backups of several clusters; choose one with";
  for (const auto& [host, each] : newest) text += " " + backup_option(each) + ",";
  text.pop_back();
  return invalid(text);
}

}  // namespace

Result<void> write_sealed(const Restic& restic, const std::string& file,
                          const std::function<Result<void>(const std::string& file)>& write) {
  const std::string plain = file + ".plain";
  Result<void> done = write(plain);
  if (done) done = seal_file(plain, file, restic.variable("RESTIC_PASSWORD"), restic.is_stopped);
  ::unlink(plain.c_str());
  return done;
}

Result<void> fetch_sealed(const Restic& restic, const std::string& snapshot, std::string_view name,
                          const std::string& file) {
  const std::string sealed = file + ".sealed";
  const auto fetched = restic.call(
      {.words = {"dump", "--no-lock", snapshot, "/" + std::string{name}}, .is_long = true, .output_file = sealed});
  Result<void> opened = fetched ? unseal_file(sealed, file, restic.variable("RESTIC_PASSWORD"), restic.is_stopped)
                                : Result<void>{fetched.refusal()};
  ::unlink(sealed.c_str());
  return opened;
}

Result<ResticSnapshot> fetch_cluster_backup(const Restic& restic, const std::string& id, const std::string& file) {
  if (const auto answers = restic.call({.words = {"cat", "config", "--no-lock"}}); !answers) return answers.refusal();
  const auto all = restic.snapshots({"--tag", std::string{kClusterBackupTag}});
  if (!all) return all.refusal();
  auto chosen = choose_cluster_backup(*all, id);
  if (!chosen) return chosen;
  const Result<void> opened = fetch_sealed(restic, chosen->id, kClusterBackupFile, file);
  if (opened) return chosen;
  return Refusal{opened.refusal().code, "backup " + chosen->id.substr(0, 8) + " cannot be read: " +
                                            opened.refusal().text + "; --backup ID chooses another one"};
}

}  // namespace skein
