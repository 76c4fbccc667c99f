#include "actors/manager/log_packing.h"

#include <algorithm>

namespace skein {
namespace {

bool managers_run(const View& view, std::string_view version) {
  return std::ranges::all_of(view.managers(), [&](const RaftPeer& manager) {
    const NodePtr node = view.node(manager.id());
    return node && node->description().engine_version() == version;
  });
}

}  // namespace

std::optional<LogIndex> last_to_pack(const View& view, std::string_view own_version) {
  const std::uint64_t index = view.index().value();
  if (index <= kUnpackedRecords || !managers_run(view, own_version)) return std::nullopt;
  return LogIndex{index - kUnpackedRecords};
}

}  // namespace skein
