// The specs of a clone reach neither the original's data nor the outside.
#include "tools/skein/compose/stack_clone.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "events/domain/spec/service_spec.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/stored_fields.h"

namespace skein::cli {
namespace {

constexpr const char* kStateToClone = R"(
  index: 77
  networks { id: "n1" spec { name: "shop_back" labels { key: "com.docker.stack.namespace" value: "shop" }
                             ipam { subnet: "10.9.0.0/24" } } }
  networks { id: "n2" spec { name: "back" } }
  secrets { id: "s1" spec { name: "shop_key" payload: "first" } }
  volumes { id: "v1" spec { name: "shop_data-1" options { key: "copies" value: "3" }
                            options { key: "size" value: "1G" } } }
  volumes { id: "v2" spec { name: "shop_data-2" } }
  services { spec {
    name: "shop_db" labels { key: "com.docker.stack.namespace" value: "shop" } replicated { replicas: 2 }
    task { networks { target: "n1" aliases: "db" } networks { target: "n2" aliases: "sql" }
           container { image: "db:1" secrets { id: "s1" name: "shop_key" file_name: "key" }
                       mounts { type: VOLUME source: "shop_data-{{.Task.Slot}}" target: "/data" volume_driver: "skein"
                                has_volume_options: true volume_options { key: "copies" value: "3" } } } } } }
  services { spec {
    name: "shop_web" labels { key: "com.docker.stack.namespace" value: "shop" }
    labels { key: "skein.depends-on" value: "db,shop_report,other" } labels { key: "traefik.enable" value: "true" }
    replicated { replicas: 1 } endpoint { ports { target_port: 80 published_port: 80 } }
    task { networks { target: "host" } log_driver { name: "syslog" }
           container { image: "web:1" pull { auth_payload: "login" }
                       mounts { type: VOLUME source: "uploads" target: "/a" volume_driver: "local"
                                has_volume_options: true volume_options { key: "type" value: "nfs" } }
                       mounts { type: BIND source: "/srv/pages" target: "/b" }
                       mounts { type: BIND source: "/srv/../var/run" target: "/c" }
                       mounts { type: BIND source: "/srv/api.sock" target: "/d" } } } } }
  services { spec {
    name: "shop_report" labels { key: "com.docker.stack.namespace" value: "shop" }
    labels { key: "skein.cron" value: "0 3 * * *" } replicated_job { total_completions: 1 } } }
  services { spec { name: "other" } })";

class StackCloneTest : public testing::Test {
 protected:
  StackCloneTest() {
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(kStateToClone, &past));
    now = past;
  }
  StackClone cloned() const {
    const Result<StackClone> clone = clone_of_stack(past, now, "shop", "try");
    EXPECT_TRUE(clone) << clone.refusal().text;
    return clone ? *clone : StackClone{};
  }
  std::string refusal(const std::string& stack = "shop", const std::string& copy = "try") const {
    const Result<StackClone> clone = clone_of_stack(past, now, stack, copy);
    return clone ? std::string{} : clone.refusal().text;
  }

  Snapshot past, now;
};

TEST_F(StackCloneTest, EachSlotGetsOneCopyOfItsVolume) {
  const StackClone clone = cloned();
  ASSERT_EQ(clone.volumes.size(), 2U);
  EXPECT_EQ(clone.volumes[1].original, "shop_data-2");
  EXPECT_EQ(clone.volumes[1].spec.name(), "try_data-2");
  ASSERT_EQ(clone.volumes[0].spec.options_size(), 2);
  EXPECT_EQ(clone.volumes[0].spec.options(0).value(), "1");
  EXPECT_EQ(clone.volumes[0].spec.options(1).value(), "1G");
  const Mount& mount = clone.services.at(0).task().container().mounts(0);
  EXPECT_EQ(mount.source(), "try_data-{{.Task.Slot}}");
  EXPECT_TRUE(mount.volume_options().empty());
}

TEST_F(StackCloneTest, HasOnlyNewInternalNetworks) {
  const StackClone clone = cloned();
  std::vector<std::string> names;
  for (const NetworkSpec& spec : clone.networks) {
    names.push_back(spec.name());
    EXPECT_TRUE(spec.internal() && spec.ipam().empty()) << spec.name();
  }
  EXPECT_EQ(names, (std::vector<std::string>{"try_back", "try_back_", "try_default"}));
  const TaskSpec& db = clone.services.at(0).task();
  ASSERT_EQ(db.networks_size(), 2);
  EXPECT_EQ(db.networks(0).ShortDebugString(), R"(target: "try_back" aliases: "db" aliases: "shop_db")");
  EXPECT_EQ(db.networks(1).ShortDebugString(), R"(target: "try_back_" aliases: "shop_db" aliases: "sql")");
  EXPECT_EQ(clone.services.at(1).task().networks(0).target(), "try_default");
}

TEST_F(StackCloneTest, LeavesOutWhatReachesTheOutside) {
  const StackClone clone = cloned();
  ASSERT_EQ(clone.services.size(), 2U);
  const ServiceSpec& web = clone.services[1];
  EXPECT_TRUE(web.endpoint().ports().empty());
  EXPECT_EQ(service::depends_on(web), std::vector<std::string>{"try_db"});
  for (const char* word : {"traefik", "syslog", "nfs", "login"})
    EXPECT_EQ(web.DebugString().find(word), std::string::npos) << word;
  const ContainerSpec& container = web.task().container();
  ASSERT_EQ(container.mounts_size(), 2);
  EXPECT_EQ(container.mounts(0).source(), "try_uploads_77");
  EXPECT_TRUE(container.mounts(1).read_only());
  const Result<void> valid = service::validate(web);
  EXPECT_TRUE(valid) << valid.refusal().text;
}

TEST_F(StackCloneTest, PinsTheOldContentOfASecretIfItIsKept) {
  now.mutable_secrets(0)->mutable_spec()->set_payload("second");
  EXPECT_EQ(cloned().services.at(0).task().container().secrets(0).content(), "second");
  KeptContents all;
  KeptContent& kept = *all.add_kept();
  kept.set_file_id("s1");
  kept.set_payload("first");
  kept.set_number(1);
  copy_fields(*KeptContents::descriptor(), all, *now.mutable_cluster());
  EXPECT_EQ(cloned().services.at(0).task().container().secrets(0).content(), "first");
  now.clear_secrets();
  EXPECT_EQ(refusal(), "secret shop_key was removed; create it again first");
}

TEST_F(StackCloneTest, IsRefusedIfItWouldUseWhatExists) {
  EXPECT_TRUE(refusal("shop", "shop").starts_with("stack shop exists already"));
  EXPECT_EQ(refusal("none"), "stack none has no services at that moment");
  Mount& mount = *now.mutable_services(3)->mutable_spec()->mutable_task()->mutable_container()->add_mounts();
  mount.set_type(Mount::VOLUME);
  mount.set_source("try_data-2");
  EXPECT_TRUE(refusal().starts_with("volume try_data-2 exists already"));
  now.mutable_volumes(0)->set_id("v3");
  EXPECT_TRUE(refusal().starts_with("volume shop_data-1 was removed"));
}

}  // namespace
}  // namespace skein::cli
