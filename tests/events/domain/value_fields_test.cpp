// Plants a distinct marker in every text of events, states and answers, and sees which ones hiding and erasing leave.
#include "events/domain/value_fields.h"

#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "events/domain/erased_values.h"
#include "events/domain/spec/spec_changes.h"
#include "events/domain/values.h"
#include "events/proto/commands.pb.h"

namespace skein::marked {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using testing::HasSubstr;

std::string marker_of(const FieldDescriptor& field) { return "<" + field.full_name() + ">"; }

// The fields that hold text, in these messages and below them.
std::vector<const FieldDescriptor*> texts_below(std::vector<const Descriptor*> open) {
  std::set<const Descriptor*> seen;
  std::vector<const FieldDescriptor*> texts;
  while (!open.empty()) {
    const Descriptor* type = open.back();
    open.pop_back();
    for (int i = 0, count = seen.insert(type).second ? type->field_count() : 0; i < count; ++i) {
      if (holds_text(*type->field(i)))
        texts.push_back(type->field(i));
      else if (type->field(i)->message_type() != nullptr)
        open.push_back(type->field(i)->message_type());
    }
  }
  return texts;
}

// Sets `field` and all below it. Of a oneof below it, the last alternative stays.
void plant(Message& root, const FieldDescriptor* first) {
  std::vector<std::pair<Message*, const FieldDescriptor*>> open{{&root, first}};
  while (!open.empty()) {
    const auto [message, field] = open.back();
    open.pop_back();
    const google::protobuf::Reflection& fields = *message->GetReflection();
    if (auto* status = dynamic_cast<TaskStatus*>(message)) status->set_state(TASK_FAILED);
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING)
      field->is_repeated() ? fields.AddString(message, field, marker_of(*field))
                           : fields.SetString(message, field, marker_of(*field));
    if (field->message_type() == nullptr) continue;
    Message* part = field->is_repeated() ? fields.AddMessage(message, field) : fields.MutableMessage(message, field);
    if (auto* label = dynamic_cast<Label*>(part)) {
      label->set_key("key");
      label->set_value(marker_of(*field));
      continue;
    }
    for (int i = 0; i < part->GetDescriptor()->field_count(); ++i)
      open.emplace_back(part, part->GetDescriptor()->field(i));
  }
}

ServiceSpec planted_spec() {
  ServiceCreated created;
  plant(created, ServiceCreated::descriptor()->FindFieldByName("spec"));
  return created.spec();
}

void blank_values(Message& message) {
  visit_values(message, [](const ValueLocation& place) { place.text.resize(place.from); });
}

// As names of fields.
std::set<std::string> markers_in(const std::string& bytes, const Descriptor* type) {
  std::set<std::string> found;
  for (const FieldDescriptor* field : texts_below({type}))
    if (bytes.contains(marker_of(*field))) found.insert(field->full_name());
  return found;
}

std::set<std::string> harmless_below(const Descriptor* type) {
  std::set<std::string> names;
  for (const FieldDescriptor* field : texts_below({type}))
    if (class_of(*field) == TextClass::harmless) names.insert(field->full_name());
  return names;
}

TEST(ValueFieldsTest, EachFieldThatHoldsTextHasAClass) {
  for (const FieldDescriptor* field :
       texts_below({Record::descriptor(), Snapshot::descriptor(), Outcome::descriptor()}))
    EXPECT_TRUE(class_of(*field)) << "add " << field->full_name() << " to events/domain/value_fields.cpp";
}

TEST(ValueFieldsTest, OnlyWhatIsListedAsHarmlessStaysOfEventsStatesAndAnswers) {
  Event event;
  Snapshot state;
  Outcome answer;
  for (Message* root : std::vector<Message*>{&event, &state, &answer}) {
    const Descriptor* type = root->GetDescriptor();
    std::string planted, shown;
    for (int i = 0; i < type->field_count(); ++i) {
      root->Clear();
      plant(*root, type->field(i));
      planted += root->SerializeAsString();
      blank_values(*root);
      shown += root->SerializeAsString();
    }
    EXPECT_EQ(markers_in(planted, type).size(), texts_below({type}).size());
    EXPECT_EQ(markers_in(shown, type), harmless_below(type));
  }
}

// The order and the classes are part of the log's format. A new field may be added to this list.
TEST(ValueFieldsTest, TheValuesOfASpecAreThoseThatRecordsWereWrittenWith) {
  ServiceSpec spec = planted_spec();
  std::string places;
  visit_values(spec, [&places](const ValueLocation& place) { places += place.text.substr(sizeof "<skein"); });
  EXPECT_EQ(places,
            "ServiceSpec.labels>ContainerSpec.labels>ContainerSpec.command>ContainerSpec.args>ContainerSpec.env>"
            "ContainerSpec.user>Mount.volume_labels>Mount.volume_options>HealthConfig.test>ContainerSpec.sysctls>"
            "Privileges.seccomp_profile>Privileges.selinux_json>Privileges.credential_spec_json>LogDriver.options>"
            "NetworkAttachmentConfig.driver_opts>NetworkAttachmentConfig.driver_opts>");
}

TEST(ValueFieldsTest, AnErasedSpecHasOnlyWhatIsHarmless) {
  ServiceSpec spec = planted_spec();
  ASSERT_TRUE(erase_values(spec, 7));
  EXPECT_EQ(markers_in(spec.SerializeAsString(), ServiceSpec::descriptor()), harmless_below(ServiceSpec::descriptor()));
  EXPECT_FALSE(has_values(spec));
}

TEST(ValueFieldsTest, AComparisonForReadersShowsNoValueAlsoOfASpecThatRelease03HasErased) {
  ServiceSpec erased = planted_spec(), other;
  erase_values(erased, 7, ValueEdition::first);
  ASSERT_TRUE(has_values(erased));
  CompareOptions options;
  options.hide = blank_values;
  for (const ServiceSpec& spec : {planted_spec(), erased}) {
    std::string shown;
    for (const FieldChange& change : compare_specs(other, spec, options)) shown += change.SerializeAsString();
    EXPECT_THAT(shown, HasSubstr("ContainerSpec.image"));
    EXPECT_THAT(markers_in(shown, ServiceSpec::descriptor()),
                testing::IsSubsetOf(harmless_below(ServiceSpec::descriptor())));
  }
}

TEST(ValueFieldsTest, OnlyListedLabelsAreHarmless) {
  for (const char* key : {"com.docker.stack.namespace", "skein.cron", "skein.http.host", "skein.http.api.port"})
    EXPECT_TRUE(is_harmless_label(key)) << key;
  for (const char* key : {"", "tier", "skein.password", "skein.http.password", "skein.http.", "SERVICE_NAME",
                          "traefik.http.middlewares.staff.basicauth.users"})
    EXPECT_FALSE(is_harmless_label(key)) << key;
}

TEST(ValueFieldsTest, OnlyFixedSentencesAreHarmlessErrors) {
  const std::map<std::string, bool> is_value{{"", false},
                                             {"task: non-zero exit (3)", false},
                                             {"task: non-zero exit (137): out of memory", false},
                                             {"No such image: registry:5000/app:1", false},
                                             {"task: non-zero exit (3): s3cret", true},
                                             {"task: non-zero exit (s3cret)", true},
                                             {"No such image: app, with the login s3cret", true},
                                             {"starting container failed: exec: \"TOKEN=s3cret\"", true}};
  TaskStatus status;
  status.set_state(TASK_FAILED);
  for (const auto& [error, expected] : is_value) {
    status.set_error(error);
    EXPECT_EQ(has_value_in_error(status), expected) << error;
  }
}

}  // namespace
}  // namespace skein::marked
