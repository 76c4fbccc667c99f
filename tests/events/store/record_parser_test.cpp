// RecordParser against libprotobuf. tests/fuzz/store_fuzz.cpp compares them on damaged bytes.
#include "events/store/record_parser.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <random>
#include <string>
#include <utility>

namespace skein {
namespace {

using google::protobuf::FieldDescriptor;

// Sets about half of all fields by the schema, so fields that are added later are covered too.
class RandomRecords {
 public:
  std::string next() {
    Record record;
    fill(record);
    return record.SerializeAsString();
  }

 private:
  void fill(google::protobuf::Message& message) {
    for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* field = message.GetDescriptor()->field(i);
      const bool is_other_event = message.GetDescriptor() == Event::descriptor() && field->containing_oneof() &&
                                  !field->name().starts_with("task_");
      if (is_other_event || random_() % 2 == 0) continue;
      if (!field->is_repeated()) set(message, field);
      if (!field->is_repeated() || field->type() != FieldDescriptor::TYPE_MESSAGE) continue;
      for (std::uint64_t left = random_() % 4; left > 0; --left)
        fill(*message.GetReflection()->AddMessage(&message, field));
    }
  }
  void set(google::protobuf::Message& message, const FieldDescriptor* field) {
    const std::array<std::string, 5> texts = {"", "agent", std::string(200, 'x'), "längerer Text", "0123456789ä"};
    const google::protobuf::Reflection& setter = *message.GetReflection();
    const std::uint64_t bits = random_() % 64, number = random_() >> bits;
    switch (field->cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return fill(*setter.MutableMessage(&message, field));
      case FieldDescriptor::CPPTYPE_STRING:
        return setter.SetString(&message, field, texts.at(random_() % texts.size()));
      case FieldDescriptor::CPPTYPE_UINT64:
        return setter.SetUInt64(&message, field, number);
      case FieldDescriptor::CPPTYPE_INT64:
        return setter.SetInt64(&message, field, static_cast<std::int64_t>(number));
      case FieldDescriptor::CPPTYPE_UINT32:
        return setter.SetUInt32(&message, field, static_cast<std::uint32_t>(number));
      case FieldDescriptor::CPPTYPE_INT32:
        return setter.SetInt32(&message, field, static_cast<std::int32_t>(number));
      case FieldDescriptor::CPPTYPE_DOUBLE:
        return setter.SetDouble(&message, field, static_cast<double>(number));
      case FieldDescriptor::CPPTYPE_ENUM:
        return setter.SetEnumValue(&message, field, static_cast<int>(number));
      case FieldDescriptor::CPPTYPE_BOOL:
        return setter.SetBool(&message, field, true);
      default:
        FAIL() << "no values for " << field->full_name();
    }
  }

  std::mt19937_64 random_{1};
};

void expect_same_as_library(RecordParser& parser, const std::string& bytes) {
  const google::protobuf::LogSilencer silencer;
  Record expected;
  const Record* const parsed = parser.parse(bytes);
  ASSERT_EQ(parsed != nullptr, expected.ParseFromString(bytes)) << testing::PrintToString(bytes);
  if (parsed == nullptr) return;
  ASSERT_EQ(parsed->SerializeAsString(), expected.SerializeAsString()) << expected.ShortDebugString();
}

std::string with_size(const std::string& bytes) { return static_cast<char>(bytes.size()) + bytes; }

TEST(RecordParser, KeepsNothingOfEarlierRecords) {
  RandomRecords records;
  RecordParser parser;
  for (int i = 0; i < 20'000 && !HasFailure(); ++i) expect_same_as_library(parser, records.next());
}

TEST(RecordParser, MergesFieldsThatComeTwice) {
  RandomRecords records;
  RecordParser parser;
  std::string earlier_record, earlier_event;
  for (int i = 0; i < 5000 && !HasFailure(); ++i) {
    const std::string bytes = records.next();
    expect_same_as_library(parser, std::exchange(earlier_record, bytes) + bytes);
    Record record;
    ASSERT_TRUE(record.ParseFromString(bytes));
    for (const Event& event : record.events()) {
      const std::string both = earlier_event + event.SerializeAsString();
      earlier_event = event.SerializeAsString();
      Record of_both;
      of_both.GetReflection()->MutableUnknownFields(&of_both)->AddLengthDelimited(Record::kEventsFieldNumber, both);
      expect_same_as_library(parser, of_both.SerializeAsString());
    }
  }
}

TEST(RecordParser, RefusesTheSameBeginningsOfARecord) {
  RandomRecords records;
  RecordParser parser;
  for (int i = 0; i < 100; ++i)
    for (std::string bytes = records.next(); !bytes.empty() && !HasFailure(); bytes.pop_back())
      expect_same_as_library(parser, bytes);
}

TEST(RecordParser, RefusesTextThatIsNoUtf8) {
  RecordParser parser;
  for (std::size_t at = 0; at < 20; ++at) {
    std::string principal(20, 'a');
    principal[at] = '\xff';
    const std::string bytes = "\x22" + with_size("\x0a" + with_size(principal));
    expect_same_as_library(parser, bytes);
    const google::protobuf::LogSilencer silencer;
    EXPECT_EQ(parser.parse(bytes), nullptr);
  }
}

TEST(RecordParser, RefusesTheSamePaddedTagsSizesAndNumbers) {
  RecordParser parser;
  for (std::size_t zeros = 0; zeros < 12; ++zeros) {
    const std::string padding = std::string(zeros, '\x80') + '\0';
    for (const std::string& bytes : {"\x88" + padding + "\x01", "\x22\x80" + padding, "\x08\x81" + padding})
      expect_same_as_library(parser, bytes);
  }
}

}  // namespace
}  // namespace skein
