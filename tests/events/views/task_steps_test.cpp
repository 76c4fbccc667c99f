// Folding TaskSteps against libprotobuf and task::evolve. tests/fuzz/task_steps_fuzz.cpp does it with damaged bytes.
#include "events/domain/task_steps.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <deque>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/views/view.h"

namespace skein {
namespace {

using google::protobuf::FieldDescriptor;

// Records about a few tasks of one service. It sets fields by the schema, so fields that are added later are covered.
class RandomTaskRecords {
 public:
  static inline const std::array<std::string, 3> kNodes = {"", "node", "another node"};

  Record next() {
    Record record;
    record.set_index(++index_);
    record.set_term(number());
    record.set_at_ns(static_cast<std::int64_t>(number()));
    if (random_() % 2 == 0) fill(*record.mutable_origin());
    if (index_ == 1) {
      Event& event = *record.add_events();
      event.set_id("service");
      event.mutable_service_created()->mutable_spec()->set_name("web");
    }
    for (std::uint64_t left = random_() % 3 + 1; left > 0; --left) make(*record.add_events());
    return record;
  }

 private:
  void make(Event& event) {
    event.set_id("task " + std::to_string(random_() % 12));
    if (!tasks_.contains(event.id()) && random_() % 4 != 0) return create(event);
    static const std::vector<const FieldDescriptor*> kinds = kinds_of_later_events();
    fill(*Event::GetReflection()->MutableMessage(&event, kinds.at(random_() % kinds.size())));
    if (event.has_task_reaped()) tasks_.erase(event.id());
    if (event.has_task_assigned()) event.mutable_task_assigned()->set_node_id(kNodes.at(random_() % kNodes.size()));
  }
  void create(Event& event) {
    TaskCreated& created = *event.mutable_task_created();
    fill(created);
    created.set_node_id(kNodes.at(random_() % kNodes.size()));
    created.set_service_id(random_() % 2 == 0 ? "service" : "");
    if (!created.service_id().empty()) created.set_spec_version(1);
    tasks_.insert(event.id());
  }
  static std::vector<const FieldDescriptor*> kinds_of_later_events() {
    std::vector<const FieldDescriptor*> kinds;
    for (int i = 0; i < Event::descriptor()->field_count(); ++i)
      if (const FieldDescriptor* field = Event::descriptor()->field(i); field->name().starts_with("task_"))
        if (field->number() != Event::kTaskCreatedFieldNumber) kinds.push_back(field);
    return kinds;
  }

  void fill(google::protobuf::Message& message) {
    const google::protobuf::Reflection& setter = *message.GetReflection();
    for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* field = message.GetDescriptor()->field(i);
      if (!field->is_repeated() && random_() % 2 == 0) set(message, field);
      while (field->is_repeated() && random_() % 4 == 0) {
        if (field->type() == FieldDescriptor::TYPE_MESSAGE) fill(*setter.AddMessage(&message, field));
        if (field->type() == FieldDescriptor::TYPE_STRING) setter.AddString(&message, field, text());
      }
    }
  }
  void set(google::protobuf::Message& message, const FieldDescriptor* field) {
    const google::protobuf::Reflection& setter = *message.GetReflection();
    switch (field->cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return fill(*setter.MutableMessage(&message, field));
      case FieldDescriptor::CPPTYPE_STRING:
        return setter.SetString(&message, field, text());
      case FieldDescriptor::CPPTYPE_UINT64:
        return setter.SetUInt64(&message, field, number());
      case FieldDescriptor::CPPTYPE_INT64:
        return setter.SetInt64(&message, field, static_cast<std::int64_t>(number()));
      case FieldDescriptor::CPPTYPE_UINT32:
        return setter.SetUInt32(&message, field, static_cast<std::uint32_t>(number()));
      case FieldDescriptor::CPPTYPE_INT32:
        return setter.SetInt32(&message, field, static_cast<std::int32_t>(number()));
      case FieldDescriptor::CPPTYPE_DOUBLE:
        return setter.SetDouble(&message, field, static_cast<double>(number()));
      case FieldDescriptor::CPPTYPE_ENUM:
        return setter.SetEnumValue(&message, field, enum_value(*field->enum_type()));
      case FieldDescriptor::CPPTYPE_BOOL:
        return setter.SetBool(&message, field, true);
      default:
        FAIL() << "no values for " << field->full_name();
    }
  }
  int enum_value(const google::protobuf::EnumDescriptor& type) {
    if (random_() % 8 == 0) return static_cast<int>(number());
    return type.value(static_cast<int>(random_() % static_cast<unsigned>(type.value_count())))->number();
  }
  std::uint64_t number() {
    const std::uint64_t bits = random_() % 64;
    return random_() % 8 == 0 ? 0 : random_() >> bits;
  }
  std::string text() { return random_() % 40 == 0 ? "längerer Text" : std::string(number() % 200, 'x'); }

  std::mt19937_64 random_{1};
  std::uint64_t index_ = 0;
  std::set<std::string> tasks_;
};

std::vector<std::string> serialised(const std::vector<TaskPtr>& tasks) {
  std::vector<std::string> out;
  out.reserve(tasks.size());
  for (const TaskPtr& task : tasks) out.push_back(task->SerializeAsString());
  return out;
}

TEST(TaskSteps, GiveTheStateOfTheParsedRecords) {
  RandomTaskRecords records;
  TaskStepReader reader;
  std::deque<std::string> kept;  // the steps point into these
  View expected, view;
  int read = 0;
  for (int i = 0; i < 20'000; ++i) {
    Record record = records.next();
    const std::string& bytes = kept.emplace_back(record.SerializeAsString());
    record.set_digest(kept.emplace_back("digest " + std::to_string(i)));
    expected.apply(record);
    const bool is_read = reader.add(LogIndex{record.index()}, kept.back(), bytes);
    read += is_read ? 1 : 0;
    if (is_read && i % 3 != 0) continue;
    view.advance(reader.take());
    if (!is_read) view.advance(record);
    ASSERT_EQ(serialised(view.tasks()), serialised(expected.tasks())) << record.ShortDebugString();
    if (i % 7 != 0) continue;  // so that tasks are changed and removed both before and after they were hashed
    ASSERT_EQ(view.to_snapshot().SerializeAsString(), expected.to_snapshot().SerializeAsString()) << i;
    ASSERT_EQ(view.state_digest(), View::from_snapshot(expected.to_snapshot()).state_digest()) << i;
    ASSERT_EQ(serialised(view.tasks_of_service("service")), serialised(expected.tasks_of_service("service"))) << i;
    for (const std::string& node : RandomTaskRecords::kNodes)
      ASSERT_EQ(serialised(view.tasks_on_node(node)), serialised(expected.tasks_on_node(node))) << i;
  }
  EXPECT_GT(read, 5000);
  EXPECT_LT(read, 15'000);
}

TEST(TaskSteps, AreNotReadFromARecordWithAnotherIndex) {
  Record record;
  record.set_index(7);
  record.add_events()->mutable_task_reaped();
  const std::string bytes = record.SerializeAsString();
  TaskStepReader reader;
  EXPECT_FALSE(reader.add(LogIndex{8}, {}, bytes));
  EXPECT_TRUE(reader.add(LogIndex{7}, {}, bytes));
  EXPECT_EQ(reader.take().steps.size(), 1U);
}

std::string field_of(const std::string& tag, const std::string& bytes) {
  return tag + static_cast<char>(bytes.size()) + bytes;
}

bool is_read_as_status(const std::string& status) {
  const std::string event = field_of("\x0a", "task") + field_of("\xa2\x05", field_of("\x0a", status));
  return TaskStepReader{}.add(LogIndex{1}, {}, "\x08\x01" + field_of("*", event));
}

TEST(TaskSteps, AreNotReadFromBytesThatLibprotobufWouldWriteDifferently) {
  using namespace std::string_literals;
  const std::string minus_one = std::string(9, '\xff') + '\x01';
  for (const std::string& status : {""s, "\x08\x01\x10\x81\x01"s, "\x10" + minus_one, "8" + minus_one, "@\x01"s})
    EXPECT_TRUE(is_read_as_status(status)) << testing::PrintToString(status);
  const std::vector<std::pair<std::string, const char*>> others = {
      {"\x08\x00"s, "a default number"},
      {"\x1a\x00"s, "an empty text"},
      {"\x08\x81\x00"s, "a padded number"},
      {"\x88\x00\x01"s, "a padded tag"},
      {"\x1a\x81\x00x"s, "a padded size"},
      {"\x10\x01\x08\x01", "another order"},
      {"\x08\x01\x08\x02", "a field twice"},
      {"\x10" + std::string(9, '\xff') + '\x03', "65 bits"},
      {"8\xff\xff\xff\xff\x0f", "an int32 without the extended sign"},
      {"@\x02", "a flag that is 2"},
      {"\x1a\x05xxxx", "a text that ends too early"},
      {"\x10\x81", "a number that ends too early"}};
  for (const auto& [status, what] : others) EXPECT_FALSE(is_read_as_status(status)) << what;
}

TEST(TaskSteps, AreNotReadFromTextThatIsNoUtf8) {
  for (std::size_t size = 1; size < 20; ++size) {
    EXPECT_TRUE(is_read_as_status(field_of("\x1a", std::string(size, 'a'))));
    for (std::size_t at = 0; at < size; ++at)
      EXPECT_FALSE(is_read_as_status(field_of("\x1a", std::string(size, 'a').replace(at, 1, "\xff"))));
  }
}

}  // namespace
}  // namespace skein
