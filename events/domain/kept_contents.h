// Kept contents: the versions of secrets and configs that were replaced or removed, and are not destroyed yet.
//
//   (a file is replaced or removed; a service stops using an old version) -> ContentKept
//   PurgeSecret, PurgeConfig, (expiry)                                    -> ContentsDropped, PayloadErased
//
// They are one aggregate, KeptContents, because they outlive their files and share contents and limits. ContentKept is
// in the record of the file or service; actors/leader/content_gate.h orders those commands and the purges.
// Invariant: a content is erased exactly when neither a kept version nor a file has it any more.
// Design: docs/dev/design/secret-versions.md. Pure: any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "events/base/clock_jump.h"
#include "events/domain/decision.h"
#include "events/domain/file_versions.h"
#include "events/proto/state.pb.h"

namespace skein::kept_contents {

// Beyond these the oldest versions expire early. Versions that a tag keeps are not counted.
inline constexpr std::size_t kVersionsMax = 1000;
inline constexpr std::uint64_t kContentBytesMax = 64 * 1024 * 1024;
inline constexpr std::uint64_t kLabelBytesKeptMax = 2 * 1024 * 1024;

using Versions = std::vector<const KeptContent*>;  // point into KeptContents; oldest first

// The versions of this kind and name; with `content`, only those that have it. None: it cannot be restored.
Versions named(const KeptContents& state, bool secret, const std::string& name, const std::string& content = {});
// The versions that a RestoreSecret, PurgeSecret, RestoreConfig or PurgeConfig concerns; none for other commands.
Versions concerned_by(const KeptContents& state, const Command& command);

// The name of a tag that keeps this version; empty if there is none.
std::string tag_of(const Cluster& cluster, const KeptContent& version);

struct Expiry {
  Versions expired;          // to be destroyed as soon as nothing uses them
  std::int64_t next_ns = 0;  // when the next one expires; 0: never
};
Expiry expiry(const KeptContents& state, const Cluster& cluster, std::int64_t now_ns, ClockJump jump);

// The event that keeps the current version of `file`.
Event keep(const KeptContents& state, const File& file, bool secret);
// The event with which the time of this old content of `file` starts again; none if it is not kept.
std::optional<Event> renew(const KeptContents& state, const Cluster& cluster, const File& file, bool secret,
                           const std::string& content);
// The events for old versions that `before` names and `after` does not: their time starts again.
std::vector<Event> released(const KeptContents& state, const Cluster& cluster, const ServiceSpec& before,
                            const ServiceSpec& after, const file_versions::FindFile& find);
// Drops `versions`, and erases their contents unless another version has them or they are among `current`.
Decision drop(const KeptContents& state, const Versions& versions, const std::set<std::string>& current);

void evolve(KeptContents& state, const Event& event, const RecordHead& head);

}  // namespace skein::kept_contents
