// Compares the protobuf descriptors with the table of aggregates. Each failure names the file that lacks something.
#include "events/views/aggregates.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "events/base/ascii.h"
#include "events/domain/status_query.h"
#include "events/proto/history.pb.h"
#include "events/store/log_level.h"
#include "events/views/singletons.h"
#include "runtime/api/control_operations.h"
#include "runtime/query/answer_objects.h"

namespace skein {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

constexpr const char* kRowsFile = "events/views/aggregates.cpp";

std::vector<const FieldDescriptor*> bodies_of(const Descriptor* envelope) {
  std::vector<const FieldDescriptor*> fields;
  for (int i = 0; i < envelope->field_count(); ++i)
    if (envelope->field(i)->containing_oneof() != nullptr) fields.push_back(envelope->field(i));
  return fields;
}

template <class Envelope>
Envelope with_body(const FieldDescriptor* body) {
  Envelope envelope;
  Envelope::GetReflection()->MutableMessage(&envelope, body);
  return envelope;
}

bool has_event(const AggregateRow& row, int number) {
  return std::ranges::any_of(row.events, [number](const NumberRange& range) { return range.contains(number); });
}

TEST(Aggregates, EveryEventHasOneRow) {
  for (const FieldDescriptor* body : bodies_of(Event::descriptor())) {
    const auto has_it = [&](const AggregateRow& row) { return has_event(row, body->number()); };
    EXPECT_EQ(std::ranges::count_if(aggregate_rows(), has_it), 1)
        << body->full_name() << " must be in the `events` of one row in " << kRowsFile;
    const auto event = with_body<Event>(body);
    const AggregateRow& row = row_of(aggregate_of(event));
    EXPECT_TRUE(has_event(row, body->number())) << body->full_name() << " is outside the ranges of its host";
    if (row.has_table()) {
      EXPECT_TRUE(body->name().starts_with(row.name)) << body->full_name() << " is in the range of " << row.plural;
    }
    if (row.kind > Aggregate::config) {  // releases 0.1 and 0.2 have the kinds up to this one
      EXPECT_GT(level_of(event), kFirstLogLevel) << body->full_name() << " needs a level in events/store/log_level.cpp";
    }
  }
}

TEST(Aggregates, NumbersWithoutARowAreUnknown) {
  for (const int number : {-1, 0, 9, 1000, 536'870'911}) EXPECT_EQ(aggregate_of_event(number), Aggregate::unknown);
  EXPECT_EQ(aggregate_of(Event{}), Aggregate::unknown);
  EXPECT_EQ(aggregate_of(Command{}), Aggregate::unknown);
  EXPECT_FALSE(creates_object(Event{}) || removes_object(Event{}));
  EXPECT_EQ(aggregate_of_event(Event::kAccessLogged), Aggregate::log);
}

TEST(Aggregates, EveryCommandHasOneRowAndAnAction) {
  for (const FieldDescriptor* body : bodies_of(Command::descriptor())) {
    const auto has_it = [&](const AggregateRow& row) { return row.commands.contains(body->number()); };
    EXPECT_EQ(std::ranges::count_if(aggregate_rows(), has_it), 1)
        << body->full_name() << " must be in the `commands` of one row in " << kRowsFile;
    const auto command = with_body<Command>(body);
    const bool is_internal = command.has_found_cluster() || command.has_begin_revert() || command.has_log_access() ||
                             command.has_erase_values() || command.has_finish_erasure() || is_status_query(command);
    EXPECT_EQ(action_of(command).empty(), is_internal)
        << body->full_name() << " needs a row in runtime/api/control_operations.cpp";
  }
}

TEST(Aggregates, AccessRulesFindTheLabelsOfEveryCommand) {
  for (const FieldDescriptor* body : bodies_of(Command::descriptor())) {
    const AggregateRow& row = row_of(aggregate_of(with_body<Command>(body)));
    if (!row.has_table()) continue;
    if (body->number() == Command::kRestorePlainVolume) continue;  // by its owners, in access_subject.cpp
    const FieldDescriptor* spec = body->message_type()->FindFieldByName("spec");
    const FieldDescriptor* id = body->message_type()->FindFieldByName(std::string{row.name} + "_id");
    const bool creates = body->name().starts_with("create_");
    EXPECT_TRUE(creates ? spec != nullptr : id != nullptr && id->type() == FieldDescriptor::TYPE_STRING)
        << body->full_name() << " needs the field `spec` or `" << row.name << "_id` in events/proto/commands.proto";
    if (spec == nullptr) continue;
    EXPECT_EQ(spec->message_type(), state_message_of(row.kind)->FindFieldByName("spec")->message_type())
        << body->full_name() << ": `spec` must be the spec of the state, in events/proto/commands.proto";
  }
}

// The state of an aggregate is a message with a revision.
TEST(Aggregates, EveryStateMessageHasARow) {
  std::set<const Descriptor*> known{Cluster::descriptor(), Task::descriptor()};
  for (const AggregateRow& row : aggregate_rows()) known.insert(state_message_of(row.kind));
  for (const AggregateRow& row : singleton_rows())
    visit_singleton(row, [&]<class State>(Evolve<State>) { known.insert(State::descriptor()); });
  const auto* file = Snapshot::descriptor()->file();
  for (int i = 0; i < file->message_type_count(); ++i) {
    const Descriptor* message = file->message_type(i);
    EXPECT_TRUE(message->FindFieldByName("revision") == nullptr || known.contains(message))
        << message->full_name() << " needs a row with its `evolve` in " << kRowsFile;
  }
  for (const Descriptor* stored : {Snapshot::descriptor(), StateDelta::descriptor()})
    for (int i = 0; i < stored->field_count(); ++i) {
      const FieldDescriptor* list = stored->field(i);
      if (!list->is_repeated() || list->message_type() == nullptr || !known.contains(list->message_type())) continue;
      EXPECT_NE(aggregate_with_plural(list->name()), nullptr) << list->full_name() << " needs a row in " << kRowsFile;
    }
}

TEST(Aggregates, EveryTableHasItsLists) {
  for (const AggregateRow& row : aggregate_rows()) {
    if (!row.has_table()) continue;
    for (const Descriptor* stored : {Snapshot::descriptor(), StateDelta::descriptor()}) {
      const FieldDescriptor* list = stored->FindFieldByName(row.plural);
      EXPECT_TRUE(list != nullptr && list->is_repeated() && list->message_type() == state_message_of(row.kind))
          << stored->name() << " needs the list `" << row.plural << "` in " << stored->file()->name();
    }
    EXPECT_NE(answer_field_of(row.kind), nullptr)
        << "Answer needs a list of " << row.plural << " in events/proto/control.proto";
    EXPECT_EQ(lower_case(control::Kind_Name(static_cast<control::Kind>(row.listed_as))), row.plural)
        << "`listed_as` of " << row.plural << " in " << kRowsFile;
    EXPECT_TRUE(has_event(row, row.created_by) && has_event(row, row.removed_by))
        << "`created_by` and `removed_by` of " << row.plural << " in " << kRowsFile;
    EXPECT_TRUE(row.is_named() || !row.generic) << row.plural << " need `created_name` in " << kRowsFile;
  }
}

TEST(Aggregates, EveryKindOfQuestionHasARow) {
  for (int i = 0; i < control::Kind_descriptor()->value_count(); ++i) {
    const auto* kind = control::Kind_descriptor()->value(i);
    EXPECT_NE(aggregate_listed_as(kind->number()), nullptr) << kind->full_name() << " needs a row in " << kRowsFile;
  }
}

// The search index and the digests of earlier releases have these numbers.
TEST(Aggregates, StoredNumbersStay) {
  const std::map<std::string, int> released{{"log", 0},  {"cluster", 1}, {"node", 2},   {"service", 3},
                                            {"task", 4}, {"network", 5}, {"secret", 6}, {"config", 7}};
  for (const auto& [name, number] : released) {
    const AggregateRow* row = aggregate_named(name);
    ASSERT_NE(row, nullptr) << name;
    EXPECT_EQ(static_cast<int>(row->kind), number) << name;
    EXPECT_EQ(static_cast<int>(row->digest), number) << name;
  }
  std::set taken{DigestKind::spec, DigestKind::command, DigestKind::removal};
  for (const AggregateRow& row : aggregate_rows())
    EXPECT_TRUE(taken.insert(row.digest).second) << row.name << " needs its own DigestKind, events/views/aggregates.h";
}

}  // namespace
}  // namespace skein
