#include "runtime/proof/dropped_heads.h"

#include <string>
#include <utility>

#include "events/domain/log_retention.h"
#include "events/store/archive/archive_folder.h"

namespace skein {

RecordTree::ArchivedLeaves leaves_from_archive(std::function<std::shared_ptr<Gateway>()> gateway) {
  return [gateway = std::move(gateway)](LogIndex first, const Digest& root) {
    ClusterPtr cluster;
    if (const std::shared_ptr<Gateway> manager = gateway())
      manager->read([&cluster](const View& view) { cluster = view.cluster(); });
    Result<Digests> leaves = Refusal{Errc::not_found, "there is no archive"};
    if (!cluster) return leaves;
    for (const std::string& folder : {log_retention::settings_of(*cluster).archive, cluster->dropped().archive()})
      if (!leaves && !folder.empty()) leaves = archived_leaves({folder, cluster->id(), {}}, first, root);
    return leaves;
  };
}

Refusal head_was_dropped(std::uint64_t size, const Refusal& why) {
  return {Errc::not_found, "the head of " + std::to_string(size) +
                               " records ends among dropped records, and this manager has not kept its hashes (" +
                               why.text + "); ask a manager that has signed it, or one that has the archive"};
}

Refusal explain_dropped(Gateway* gateway, LogIndex record, const Refusal& why) {
  if (gateway == nullptr || why.code != Errc::not_found) return why;
  const Result<RecordPtr> again = gateway->record(record);
  return again ? why : again.refusal();
}

}  // namespace skein
