// RecordParser: parses one record after the other into the same message, without allocating for the steps of tasks.
//
// It reads the common fields of those steps itself, because libprotobuf allocates each nested message and its strings
// anew. From the first other field on, libprotobuf merges the rest of that message. So the result is always that of
// libprotobuf, also for fields that are added later. Threads: one.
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
  // Valid until the next call. Null: the bytes are no record.
  Record* parse(std::string_view bytes);

 private:
  enum class Read { done, left_to_library, damaged };

  void clear();
  template <class Message>
  void keep(Message* part);  // takes ownership, unless null
  template <class Message>
  Message* spare();  // empty; the caller owns it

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
  Spares<Origin, TaskCreated, TaskAssigned, TaskObserved, TaskStatus> spares_;  // cleared parts of earlier records
};

}  // namespace skein
