// RecordParser: parses one record after the other into the same message, without allocating for task events.
//
// libprotobuf allocates each nested message and its strings anew, so this class parses the common fields of task
// events itself, into reused messages. At the first field that it does not handle, libprotobuf parses the rest of that
// message. So the result equals libprotobuf's, also for fields that are added later. Threads: one.
#pragma once
#include <memory>
#include <string_view>
#include <tuple>
#include <vector>

#include "events/base/packed_fields.h"
#include "events/proto/record.pb.h"

namespace skein {

class RecordParser {
 public:
  // Valid until the next call. Null: the bytes are not a valid record.
  Record* parse(std::string_view bytes);

 private:
  enum class Read { done, left_to_library, damaged };

  void clear();
  template <class Message>
  void recycle(Message* message);  // takes ownership, unless null
  template <class Message>
  Message* take_spare();  // empty; the caller owns it

  template <class Message>
  Read merge(std::string_view bytes, Message& message);
  Read read(const PackedField& field, Record& record);
  Read read(const PackedField& field, Event& event);
  Read read(const PackedField& field, TaskObserved& observed);
  static Read read(const PackedField& field, Origin& origin);
  static Read read(const PackedField& field, TaskCreated& created);
  static Read read(const PackedField& field, TaskAssigned& assigned);
  static Read read(const PackedField& field, TaskStatus& status);
  static Read read_text(const PackedField& field, std::string& text);

  template <class... Messages>
  using Spares = std::tuple<std::vector<std::unique_ptr<Messages>>...>;

  Record record_;
  Spares<Origin, TaskCreated, TaskAssigned, TaskObserved, TaskStatus>
      spares_;  // cleared submessages of earlier records
};

}  // namespace skein
