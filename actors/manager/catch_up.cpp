#include "actors/manager/catch_up.h"

namespace skein {

bool CatchUp::take(const RaftMessage& message, const std::string& leader) {
  const std::string& from = message.from();
  switch (message.body_case()) {
    case RaftMessage::kSnapshotOffer:
      if (from == leader) receiver_.offered(from, message.snapshot_offer());
      return true;
    case RaftMessage::kSnapshotAsk:
      sender_.asked(from, message.snapshot_ask());
      return true;
    case RaftMessage::kSnapshotPart:
      receiver_.part(from, message.snapshot_part());
      return true;
    case RaftMessage::kSnapshotDone:
      sender_.done(from, message.snapshot_done());
      return true;
    case RaftMessage::kHistoryAsk:
      filler_.asked(from, message.history_ask());
      return true;
    case RaftMessage::kHistoryPart:
      filler_.part(message.history_part());
      return true;
    default:
      return false;
  }
}

void CatchUp::tick(const std::vector<std::string>& others) {
  sender_.tick();
  receiver_.tick();
  filler_.tick(others);
}

}  // namespace skein
