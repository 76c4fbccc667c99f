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
    case RaftMessage::kBeginningAsk:
      beginning_.asked(from, message.beginning_ask());
      return true;
    case RaftMessage::kBeginningPart:
      beginning_.part(from, message.beginning_part());
      return true;
    case RaftMessage::kPayloadsAsk:
      repair_.asked(from, message.payloads_ask());
      return true;
    case RaftMessage::kPayloadsPart:
      repair_.part(message.payloads_part());
      return true;
    default:
      if (message.append_request().omits_payloads()) repair_.check_all_soon();
      return false;
  }
}

void CatchUp::tick(const std::vector<std::string>& others) {
  sender_.tick();
  receiver_.tick();
  filler_.tick(others);
  beginning_.tick(others);
  repair_.tick(others);
}

void CatchUp::log_begins(const DroppedRecords& dropped, bool lacks_state) {
  filler_.set_dropped(LogIndex{dropped.last_index()});
  if (lacks_state) beginning_.fetch(dropped);
}

}  // namespace skein
