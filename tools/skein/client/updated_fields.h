// UpdatedFields: the names of the fields that updates in the log have changed. An update's event has only the new spec,
// so the daemon is asked, once for each batch of records that has updates.
//
// If the daemon cannot answer, there are no names. Threads: one.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "events/proto/record.pb.h"
#include "tools/skein/session.h"

namespace skein::cli {

class UpdatedFields {
 public:
  explicit UpdatedFields(Session& session) : session_{session} {}

  void look_at(const google::protobuf::RepeatedPtrField<Record>& records);  // forgets the batch before
  // "image, env[MODE]", or "nothing". Has users' text. Empty: the event is no update, or the answer is not known.
  std::string of(const Record& record, const Event& event) const;

 private:
  void ask(const control::ChangedFieldsRequest& request);

  Session& session_;
  std::map<std::pair<std::uint64_t, std::string>, std::string> names_;  // by index and id
};

}  // namespace skein::cli
