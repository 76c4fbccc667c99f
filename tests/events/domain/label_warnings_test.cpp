// Labels that cannot have the effect that their author expects.
#include "events/domain/spec/label_warnings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "events/domain/update_warnings.h"

namespace skein::service {
namespace {

std::string warning_of_label(const std::string& key, const std::string& value, bool is_on_container = false) {
  ServiceSpec spec;
  spec.set_name("shop_db");
  spec.add_labels()->set_key("com.docker.stack.namespace");
  spec.mutable_labels(0)->set_value("shop");
  Label& label = is_on_container ? *spec.mutable_task()->mutable_container()->add_labels() : *spec.add_labels();
  label.set_key(key);
  label.set_value(value);
  EXPECT_THAT(warnings_of_labels(spec, spec), testing::IsEmpty());
  const std::vector<std::string> warnings = warnings_of_labels({}, spec);
  return warnings.empty() ? "" : warnings.front();
}

TEST(NetworkWarnings, NameNetworksBesideThatOfTheHost) {
  Service service;
  service.mutable_spec()->mutable_task()->add_networks()->set_target("host");
  ServiceSpec wanted = service.spec();
  EXPECT_THAT(warnings_of_creation(wanted), testing::IsEmpty());
  wanted.mutable_task()->add_networks()->set_target("overlay");
  const auto is_warning = testing::ElementsAre(testing::HasSubstr("cannot use its other networks"));
  EXPECT_THAT(warnings_of_creation(wanted), is_warning);
  EXPECT_THAT(warnings_of_update(service, wanted), is_warning);
}

TEST(LabelWarnings, NameTheMistake) {
  using testing::HasSubstr;
  EXPECT_THAT(warning_of_label("skein.depends_on", "web"), HasSubstr("did you mean \"skein.depends-on\""));
  EXPECT_THAT(warning_of_label("Skein.cron", "@daily"), HasSubstr("did you mean \"skein.cron\""));
  EXPECT_THAT(warning_of_label("skein.cron", "0 0 30 2 *"), HasSubstr("never runs"));
  EXPECT_THAT(warning_of_label("skein.depends-on", "web,db:started"), HasSubstr("waits for itself"));
  EXPECT_THAT(warning_of_label("skein.canary", "manual", true), HasSubstr("deploy.labels"));
}

TEST(LabelWarnings, SpareLabelsThatWork) {
  EXPECT_EQ(warning_of_label("skein.cron", "0 0 29 2 *"), "");
  EXPECT_EQ(warning_of_label("skein.depends-on", "web"), "");
  EXPECT_EQ(warning_of_label("skein.http.api.port", "80"), "");
  EXPECT_EQ(warning_of_label("skeins", "x"), "");
  EXPECT_EQ(warning_of_label("skein.failure-output", "false", true), "");
  EXPECT_EQ(warning_of_label("skein.restarts-with", "x", true), "");
}

}  // namespace
}  // namespace skein::service
