#include "runtime/volumes/backup/cluster_backup.h"

#include <unistd.h>

#include <map>
#include <vector>

#include "runtime/volumes/backup/sealed_file.h"

namespace skein {
namespace {

Result<ResticSnapshot> choose_cluster_backup(const std::vector<ResticSnapshot>& all, const std::string& id) {
  std::map<std::string, ResticSnapshot> newest;  // by cluster; with an id, by snapshot
  for (const ResticSnapshot& each : all)
    if (each.id.starts_with(id)) newest[id.empty() ? each.host : each.id] = each;
  if (newest.empty())
    return Refusal{Errc::not_found,
                   "the repository has no backup of a cluster" + (id.empty() ? id : " with the id " + id)};
  if (newest.size() == 1) return newest.begin()->second;
  if (!id.empty()) return invalid("the ids of several backups begin with " + id);
  std::string text = "the repository has backups of several clusters; choose one with";
  for (const auto& [host, each] : newest)
    text += " --backup " + each.id.substr(0, 8) + " (" + host + ", " + rfc3339(each.at).substr(0, 19) + "Z),";
  text.pop_back();
  return invalid(text);
}

}  // namespace

Result<ResticSnapshot> fetch_cluster_backup(const Restic& restic, const std::string& id, const std::string& file) {
  if (const auto answers = restic.call({.words = {"cat", "config", "--no-lock"}}); !answers) return answers.refusal();
  const auto all = restic.snapshots({"--tag", std::string{kClusterBackupTag}});
  if (!all) return all.refusal();
  auto chosen = choose_cluster_backup(*all, id);
  if (!chosen) return chosen;
  const std::string sealed = file + ".sealed";
  const auto fetched = restic.call({.words = {"dump", "--no-lock", chosen->id, "/" + std::string{kClusterBackupFile}},
                                    .is_long = true,
                                    .output_file = sealed});
  const Result<void> opened = fetched ? unseal_file(sealed, file, restic.variable("RESTIC_PASSWORD"), restic.is_stopped)
                                      : Result<void>{fetched.refusal()};
  ::unlink(sealed.c_str());
  if (opened) return chosen;
  return Refusal{opened.refusal().code, "backup " + chosen->id.substr(0, 8) + " cannot be read: " +
                                            opened.refusal().text + "; --backup ID chooses another one"};
}

}  // namespace skein
