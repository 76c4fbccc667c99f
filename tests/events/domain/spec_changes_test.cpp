// The comparison of specs finds every field, and says about restarts what the rollout does.
#include "events/domain/spec/spec_changes.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include <memory>
#include <string>
#include <vector>

#include "events/base/rng.h"
#include "events/domain/erased_values.h"
#include "events/domain/service.h"
#include "events/domain/service_dirty.h"
#include "events/domain/spec/spec_defaults.h"

namespace skein::spec_changes_test {
namespace {

using google::protobuf::Message;
using testing::ElementsAre;
using testing::IsEmpty;
using Field = google::protobuf::FieldDescriptor;
using Path = std::vector<const Field*>;

// The paths of all fields that are no messages.
std::vector<Path> leaves_of(const google::protobuf::Descriptor& type) {
  std::vector<Path> leaves;
  for (int i = 0; i < type.field_count(); ++i) {
    const Field* field = type.field(i);
    // Ids stand for names, which are compared. Nobody sets erased_by.
    if (field->full_name() == "skein.FileReference.id" || field->name() == "erased_by") continue;
    if (field->message_type() == nullptr) {
      leaves.push_back({field});
      continue;
    }
    for (Path& rest : leaves_of(*field->message_type())) {
      rest.insert(rest.begin(), field);
      leaves.push_back(std::move(rest));
    }
  }
  return leaves;
}

// Gives the field a value that is not its default, and another for the next `number`.
void set_leaf(Message& spec, const Path& path, std::uint32_t number) {
  Message* in = &spec;
  for (const Field* field : Path{path.begin(), path.end() - 1}) {
    const auto& fields = *in->GetReflection();
    in = !field->is_repeated()               ? fields.MutableMessage(in, field)
         : fields.FieldSize(*in, field) == 0 ? fields.AddMessage(in, field)
                                             : fields.MutableRepeatedMessage(in, field, 0);
  }
  const Field* leaf = path.back();
  std::string text = std::to_string(number + 1);
  if (leaf->cpp_type() == Field::CPPTYPE_STRING) text = "\"v" + text + "\"";
  if (leaf->cpp_type() == Field::CPPTYPE_BOOL || leaf->cpp_type() == Field::CPPTYPE_ENUM)
    text = number % 2 == 1 ? "1" : "0";
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFieldValueFromString(text, leaf, in)) << leaf->full_name();
}

FieldChange::Restarts rollout_verdict(const ServiceSpec& before, const ServiceSpec& after) {
  SpecVersion born_with;
  born_with.set_version(1);
  *born_with.mutable_spec() = before;
  Service now;
  now.set_spec_version(2);
  *now.mutable_spec() = after;
  if (service::is_job(after) || !tasks_dirty(born_with, now)) return FieldChange::NONE;
  return only_placement_differs(born_with, now) ? FieldChange::MISPLACED : FieldChange::ALL;
}

ServiceSpec spec_from(const std::string& text) {
  ServiceSpec spec;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &spec)) << text;
  return spec;
}
ServiceSpec with_container(const std::string& text) { return spec_from("task { container { " + text + " } }"); }

std::vector<std::string> lines_of(const Message& before, const Message& after, const CompareOptions& options = {}) {
  std::vector<std::string> lines;
  for (const FieldChange& change : compare_specs(before, after, options))
    lines.push_back(change_text(change) + (change.restarts() == FieldChange::ALL ? " !" : ""));
  return lines;
}

void expect_found(const Message& before, const Path& path, std::uint32_t number) {
  const std::unique_ptr<Message> after{before.New()};
  after->CopyFrom(before);
  set_leaf(*after, path, number);
  const FieldChanges changes = compare_specs(before, *after);
  SCOPED_TRACE(path.front()->name() + " ... " + path.back()->full_name());
  EXPECT_THAT(changes, testing::Not(IsEmpty()));
  const auto* service = dynamic_cast<const ServiceSpec*>(after.get());
  for (const FieldChange& change : changes) {
    EXPECT_THAT(change.field(), testing::MatchesRegex("[a-z].*"));
    EXPECT_EQ(change.restarts(), service == nullptr
                                     ? FieldChange::NONE
                                     : rollout_verdict(dynamic_cast<const ServiceSpec&>(before), *service));
  }
}

TEST(SpecChanges, EveryFieldOfEverySpecIsFoundAndRestartsAsTheRolloutDoes) {
  std::size_t fields = 0;
  for (const Message* type : std::initializer_list<const Message*>{
           &ServiceSpec::default_instance(), &NetworkSpec::default_instance(), &FileSpec::default_instance(),
           &NodeSpec::default_instance(), &ClusterSpec::default_instance()}) {
    const std::vector<Path> leaves = leaves_of(*type->GetDescriptor());
    const std::unique_ptr<Message> full{type->New()}, bare{type->New()};
    for (const Path& path : leaves) set_leaf(*full, path, 1);
    if (auto* service = dynamic_cast<ServiceSpec*>(bare.get())) {
      insert_defaults(*service);
      dynamic_cast<ServiceSpec&>(*full).mutable_replicated();
    }
    for (const Path& path : leaves) {
      const auto is_pin = [](const auto* field) { return field->message_type() == ImagePin::descriptor(); };
      if (std::ranges::any_of(path, is_pin) && path.back()->name() != "digest") continue;  // only its image counts
      expect_found(*full, path, 2);
      expect_found(*bare, path, 3);
    }
    fields += leaves.size();
  }
  EXPECT_GT(fields, 150U);
}

TEST(SpecChanges, RandomSpecsRestartTasksExactlyIfTheRolloutDoes) {
  const std::vector<Path> leaves = leaves_of(*ServiceSpec::descriptor());
  SeededRng rng{34};
  const auto change = [&](ServiceSpec& spec, std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i)
      set_leaf(spec, leaves[rng.below(leaves.size())], static_cast<std::uint32_t>(rng.below(3)));
  };
  for (int round = 0; round < 1000; ++round) {
    ServiceSpec before;
    change(before, rng.below(40));
    ServiceSpec after = before;
    change(after, 1 + rng.below(3));
    if (rng.below(10) == 0) insert_defaults(after);
    ASSERT_EQ(restarts_of(compare_specs(before, after)), rollout_verdict(before, after))
        << before.DebugString() << "to\n"
        << after.DebugString();
  }
}

TEST(SpecChanges, FieldsHaveNamesAndUnits) {
  EXPECT_THAT(lines_of(spec_from("task { container { image: 'web:1' args: 'a' } } replicated { replicas: 2 }"),
                       spec_from("task { container { image: 'web:2' args: ['a', 'b c'] cap_add: 'CAP_SYS_ADMIN'"
                                 "  stop_grace_ns: 90000000000 secrets { name: 'key' file_name: 'k' mode: 256 } }"
                                 "  resources { limits { nano_cpus: 500000000 memory_bytes: 67108864 }"
                                 "  reservations { memory_bytes: 67108865 } } }"
                                 "replicated { replicas: 3 } update { parallelism: 1 order: START_FIRST }")),
              ElementsAre("image: web:1 -> web:2 !", "args: a -> a \"b c\" !", "stop_grace_period: 10s -> 1m30s !",
                          "secrets[key]: added: file_name=k mode=0400 !", "cap_add[CAP_SYS_ADMIN]: added !",
                          "limits.cpus: added: 0.5 !", "limits.memory: added: 64MiB !",
                          "reservations.memory: added: 67108865B !", "replicas: 2 -> 3",
                          "update.order: stop-first -> start-first"));
  EXPECT_THAT(lines_of(spec_from("replicated { replicas: 2 }"), spec_from("global {}")),
              ElementsAre("mode: replicated replicas=2 -> global"));
}

TEST(SpecChanges, ListsAreComparedByTheirKeys) {
  EXPECT_THAT(lines_of(with_container("env: ['A=1', 'B=2', 'C=3'] mounts { target: '/a' } mounts { target: '/b' }"),
                       with_container("env: ['C=3', 'B=', 'D'] mounts { target: '/b' read_only: true }")),
              ElementsAre("env[A]: removed: 1 !", "env[B]: 2 -> \"\" !", "env[D]: added !", "mounts[/a]: removed !",
                          "mounts[/b].read_only: false -> true !"));
  const std::string second = "ports { target_port: 80 published_port: 2 }";
  EXPECT_THAT(lines_of(spec_from("endpoint { ports { target_port: 80 published_port: 1 } " + second + " }"),
                       spec_from("endpoint { " + second + " }")),
              ElementsAre("ports[80/tcp]: removed: published_port=1 !"));
}

TEST(SpecChanges, AnotherFormIsAChangeOnlyIfItRestartsTasks) {
  EXPECT_THAT(lines_of(spec_from(""), spec_from("replicated { replicas: 1 } update { parallelism: 1 }")), IsEmpty());
  EXPECT_THAT(lines_of(with_container("env: ['A=1', 'B=2']"), with_container("env: ['B=2', 'A=1']")),
              ElementsAre("env: the same in another order or form !"));
  EXPECT_THAT(lines_of(with_container(""), with_container("stop_grace_ns: 10000000000")),
              ElementsAre("stop_grace_period: the same in another order or form !"));
}

TEST(SpecChanges, NetworksAndFilesCountByName) {
  const CompareOptions names{[](const std::string& id) { return id == "id3" ? "back" : "front"; }};
  const auto on = [](const std::string& id) {
    return spec_from("task { networks { target: '" + id + "' } container { secrets { name: 'k' id: '" + id + "' } } }");
  };
  EXPECT_THAT(lines_of(on("id1"), on("id2"), names), IsEmpty());
  EXPECT_THAT(lines_of(on("id1"), on("id3"), names),
              ElementsAre("networks[back]: added !", "networks[front]: removed !"));
}

TEST(SpecChanges, ContentsAndCredentialsAreNeverShown) {
  FileSpec before, after;
  before.set_payload("digest1");
  before.set_payload_size(6);
  after.set_payload("digest2");
  after.set_payload_size(7);
  EXPECT_THAT(lines_of(before, after), ElementsAre("content: replaced"));
  EXPECT_THAT(lines_of(with_container("secrets { name: 'k' }"),
                       with_container("secrets { name: 'k' content: 'digest2' } pull { auth_payload: 'x' }")),
              ElementsAre("secrets[k].content: replaced !", "registry_auth: set"));
}

TEST(SpecChanges, AChangeOfAHiddenValueIsShownWithoutTheValue) {
  const CompareOptions reader{{}, [](Message& spec) {
                                visit_values(dynamic_cast<ServiceSpec&>(spec), [](const ValueLocation& place) {
                                  place.text.replace(place.from, std::string::npos, "hidden");
                                });
                              }};
  EXPECT_THAT(lines_of(with_container("args: 's3cret1' env: ['A=s3cret1', 'B=s3cret']"),
                       with_container("args: 's3cret2' env: ['A=s3cret2', 'B=s3cret', 'C=s3cret', 'D: s3cret=x']"
                                      "mounts { target: '/v' volume_options { key: 'o' value: 's3cret' } }"),
                       reader),
              ElementsAre("args: changed !", "env[?]: added: hidden !", "env[A]: changed !", "env[C]: added: hidden !",
                          "mounts[/v]: added: volume_options[o]=hidden !"));
}

TEST(SpecChanges, ErasedValuesAreNoChanges) {
  const ServiceSpec whole = with_container("image: 'a' args: 'x' env: ['A=1', 'B: 2']");
  ServiceSpec erased = whole;
  ASSERT_TRUE(erase_values(erased, 7));
  EXPECT_THAT(lines_of(erased, whole), IsEmpty());
  EXPECT_THAT(lines_of(erased, with_container("image: 'b' args: 'y' env: ['A=2', 'B: 2', 'C=3']")),
              ElementsAre("image: a -> b !", "env[C]: added: 3 !"));
}

}  // namespace
}  // namespace skein::spec_changes_test
