// The pure parts: users, capabilities, templates, argv and environment, sizes, error texts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "events/base/sizes.h"
#include "runtime/containers/logs/log_settings.h"
#include "runtime/containers/oci/capabilities.h"
#include "runtime/containers/oci/process_plan.h"
#include "runtime/containers/oci/templates.h"
#include "runtime/containers/oci/user.h"
#include "runtime/containers/processes/crun.h"

namespace skein {
namespace {

using Strings = std::vector<std::string>;

const AccountFiles kFiles{"root:x:0:0:root:/root:/bin/sh\nbroken\nana:x:1000:1001::/home/ana:/bin/sh\n",
                          "root:x:0:\nstaff:x:50:bob,ana\nana:x:1001:\n"};

TEST(User, NamesAndNumbersAreLookedUp) {
  EXPECT_EQ(resolve_user("", {}, kFiles)->home, "/root");
  for (const char* typed : {"ana", "1000"}) {
    const auto user = resolve_user(typed, {}, kFiles);
    ASSERT_TRUE(user);
    EXPECT_EQ(user->uid, 1000U);
    EXPECT_EQ(user->gid, 1001U);
    EXPECT_EQ(user->additional_gids, (std::vector<std::uint32_t>{50, 1001}));
    EXPECT_EQ(user->home, "/home/ana");
  }
}

TEST(User, AGroupReplacesMemberships) {
  const auto user = resolve_user("ana:staff", {"7", "ana"}, kFiles);
  ASSERT_TRUE(user);
  EXPECT_EQ(user->gid, 50U);
  EXPECT_EQ(user->additional_gids, (std::vector<std::uint32_t>{7, 50, 1001}));
}

TEST(User, AnUnknownNumberIsTakenAsItIs) {
  const auto user = resolve_user("4321:99", {}, kFiles);
  ASSERT_TRUE(user);
  EXPECT_EQ(user->uid, 4321U);
  EXPECT_EQ(user->gid, 99U);
  EXPECT_EQ(user->home, "/");
  EXPECT_EQ(resolve_user("4321", {}, kFiles)->gid, 0U);
}

TEST(User, UnknownNamesAndHugeNumbersAreRefused) {
  EXPECT_EQ(resolve_user("eve", {}, kFiles).refusal().text,
            "unable to find user eve: no matching entries in passwd file");
  EXPECT_EQ(resolve_user("ana:x", {}, kFiles).refusal().text,
            "unable to find group x: no matching entries in group file");
  EXPECT_EQ(resolve_user("ana", {"x"}, kFiles).refusal().text,
            "unable to find group x: no matching entries in group file");
  EXPECT_EQ(resolve_user("3000000000", {}, kFiles).refusal().text, "uids and gids must be in range 0-2147483647");
}

TEST(Capabilities, FourteenByDefault) { EXPECT_EQ(effective_capabilities({}, {})->size(), 14U); }

TEST(Capabilities, AddAndDropInAnySpelling) {
  const auto some = effective_capabilities({"sys_time", "CAP_NET_ADMIN"}, {"ALL"});
  EXPECT_EQ(*some, (Strings{"CAP_NET_ADMIN", "CAP_SYS_TIME"}));
  const auto most = effective_capabilities({"all"}, {"chown"}, ~std::uint64_t{0});
  EXPECT_EQ(most->size(), 40U);
  EXPECT_EQ(most->front(), "CAP_DAC_OVERRIDE");
  EXPECT_EQ(*effective_capabilities({"all"}, {}, 0b101), (Strings{"CAP_CHOWN", "CAP_DAC_READ_SEARCH"}));
  EXPECT_EQ(effective_capabilities({}, {"KILL"})->size(), 13U);
  EXPECT_EQ(effective_capabilities({"FLY"}, {}).refusal().text, "invalid CapAdd: unknown capability: \"CAP_FLY\"");
}

AssignedTask task_of(std::uint64_t slot) {
  AssignedTask task;
  task.set_id("t1");
  task.set_node_id("n1");
  task.set_service_id("s1");
  task.set_service_name("web");
  task.set_slot(slot);
  auto* label = task.add_service_labels();
  label->set_key("tier");
  label->set_value("front");
  return task;
}
const NodeFacts kNode{"n1", "host1", "x86_64", "linux"};

Result<std::string> expand_template(const std::string& text, const AssignedTask& task, const NodeFacts& node) {
  return TaskTemplates{task, node}.expand(text);
}

TEST(Templates, FieldsAreExpanded) {
  const auto expand = [](const std::string& text) { return *expand_template(text, task_of(2), kNode); };
  EXPECT_EQ(expand("plain"), "plain");
  EXPECT_EQ(expand("{{.Service.ID}}/{{ .Service.Name }}"), "s1/web");
  EXPECT_EQ(expand("{{.Node.ID}} {{.Node.Hostname}} {{.Node.Platform.OS}}/{{.Node.Platform.Architecture}}"),
            "n1 host1 linux/x86_64");
  EXPECT_EQ(expand("{{.Task.ID}} {{.Task.Slot}} {{.Task.Name}}"), "t1 2 web.2.t1");
  EXPECT_EQ(expand("{{.Service.Labels.tier}} {{index .Service.Labels \"tier\"}} {{.Service.Labels}}"),
            "front front map[tier:front]");
  EXPECT_EQ(expand("a {{- .Task.Slot -}} b"), "a2b");
}

TEST(Templates, WorkAndNestingAreLimited) {
  const auto refusal = [](const std::string& text) { return expand_template(text, task_of(1), kNode).refusal().text; };
  EXPECT_THAT(refusal("{{range 1000000000000}}{{end}}"), testing::HasSubstr("too many steps"));
  EXPECT_THAT(refusal("{{$a := \"x\"}}{{range 99}}{{$a = print $a $a}}{{end}}"), testing::HasSubstr("too much output"));
  EXPECT_THAT(refusal(R"({{define "a"}}{{template "a"}}{{end}}{{template "a"}})"), testing::HasSubstr("depth"));
  EXPECT_THAT(refusal("{{" + std::string(100'000, '(') + "}}"), testing::HasSubstr("nested more than 100 deep"));
}

TEST(Templates, ThoseOfOneSpecShareALimit) {
  ContainerSpec spec;
  const std::string doubles = R"(A={{$a := "x"}}{{range 20}}{{$a = print $a $a}}{{end}})";
  spec.add_env(doubles);
  EXPECT_TRUE(check_templates(spec));
  for (int i = 0; i < 9'999; ++i) spec.add_env(doubles);
  EXPECT_THAT(check_templates(spec).refusal().text, testing::EndsWith("16777216 bytes for all templates together"));
}

TEST(Templates, ManyLabelsDoNotCountForTemplatesThatDoNotReadThem) {
  AssignedTask task = task_of(1);
  for (int i = 0; i < 10'000; ++i) task.add_service_labels()->set_key("label" + std::to_string(i));
  TaskTemplates templates{task, kNode};
  for (int i = 0; i < 10'000; ++i) ASSERT_EQ(*templates.expand("{{$.Task.Slot}}"), "1");
  EXPECT_EQ(*templates.expand(R"({{$ = "a"}}{{$}})"), "a");
}

TEST(Templates, SlotOfAGlobalTaskIsItsNode) {
  EXPECT_EQ(*expand_template("{{.Task.Slot}}", task_of(0), kNode), "n1");
  EXPECT_EQ(task_name(task_of(0)), "web.n1.t1");
}

TEST(Templates, WhatIsNotUnderstoodIsRefused) {
  EXPECT_FALSE(expand_template("{{.Service.Nope}}", task_of(1), kNode));
  for (const char* text : {"{{if true}}", "{{nope}}", "{{secret \"x\"}}", "{{eq .Task.Slot 1}}", "{{break}}", "{{$x}}"})
    EXPECT_FALSE(expand_template(text, task_of(1), kNode)) << text;
  EXPECT_FALSE(expand_template("{{.Task.ID", task_of(1), kNode));
  ContainerSpec spec;
  spec.set_hostname("{{.Node.Hostname}}");
  EXPECT_TRUE(check_templates(spec));
  auto& label = *spec.add_mounts()->add_volume_labels();
  label.set_value("{{.Task.Slot}}");
  EXPECT_TRUE(check_templates(spec));
  label.set_value("{{.Task.Nope}}");
  EXPECT_FALSE(check_templates(spec));
  spec.clear_mounts();
  spec.add_env("A={{.Service.Nope}}");
  EXPECT_FALSE(check_templates(spec));
}

TEST(ProcessPlan, EnvironmentKeepsTheLastOfAKeyInTheFirstOnesPlace) {
  auto task = task_of(1);
  auto& spec = *task.mutable_spec()->mutable_container();
  for (const char* entry : {"B=2", "A=3", "GONE", "B=4"}) spec.add_env(entry);
  ImageConfig image;
  image.cmd = {"run"};
  image.env = {"A=1", "GONE=1", "PATH=/mine"};
  const auto plan = plan_process(task, image, std::string(64, 'c'), kNode);
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->env, (Strings{"PATH=/mine", "HOSTNAME=cccccccccccc", "A=3", "B=4"}));
  EXPECT_EQ(plan->argv, Strings{"run"});
  EXPECT_EQ(plan->working_dir, "/");
}

TEST(ProcessPlan, NothingToRunIsRefused) {
  EXPECT_EQ(plan_process(task_of(1), {}, std::string(64, 'c'), kNode).refusal().text, "no command specified");
}

TEST(ProcessPlan, SignalsByNameAndNumber) {
  EXPECT_EQ(signal_number(""), SIGTERM);
  EXPECT_EQ(signal_number("SIGQUIT"), SIGQUIT);
  EXPECT_EQ(signal_number("usr2"), SIGUSR2);
  EXPECT_EQ(signal_number("9"), 9);
  EXPECT_EQ(signal_number("SIGRTMIN+3"), SIGRTMIN + 3);
  EXPECT_EQ(signal_number("SIGNOPE"), 0);
  EXPECT_EQ(signal_number("-1"), 0);
}

TEST(LogSettings, SizesHaveUnits) {
  EXPECT_EQ(*parse_size("10m"), 10 << 20);
  EXPECT_EQ(*parse_size("5KB"), 5 << 10);
  EXPECT_EQ(*parse_size("7"), 7);
  EXPECT_EQ(*parse_size("1g"), 1 << 30);
  EXPECT_EQ(*parse_size("1.5m"), 3 << 19);
  for (const char* bad : {"", "m", "10x", "-1", "1.5.2m", "9999999999t"}) EXPECT_FALSE(parse_size(bad)) << bad;
}

TEST(LogSettings, DefaultsOfTheNodeFillWhatIsNotSaid) {
  const auto driver = [](const char* name, std::initializer_list<std::pair<const char*, const char*>> options) {
    LogDriver out;
    out.set_name(name);
    for (const auto& [key, value] : options) {
      auto& option = *out.add_options();
      option.set_key(key);
      option.set_value(value);
    }
    return out;
  };
  const auto text = [](const LogDriver& log) {
    std::string out = log.name();
    for (const auto& option : log.options()) out += " " + option.key() + "=" + option.value();
    return out;
  };
  const auto of_node = driver("local", {{"max-size", "1m"}, {"max-file", "2"}});
  EXPECT_EQ(text(with_defaults({}, of_node)), "local max-size=1m max-file=2");
  EXPECT_EQ(text(with_defaults(driver("", {{"max-size", "5m"}}), of_node)), "local max-size=5m max-file=2");
  EXPECT_EQ(text(with_defaults(driver("json-file", {{"max-size", "5m"}}), of_node)), "json-file max-size=5m");
}

TEST(Crun, ErrorsAreSaidInDockersWords) {
  const std::string head =
      "failed to create shim task: OCI runtime create failed: crun create failed: "
      "unable to start container process: ";
  EXPECT_EQ(docker_error("executable file `x` not found in $PATH: No such file or directory", "x"),
            head + "exec: \"x\": executable file not found in $PATH: unknown");
  EXPECT_EQ(docker_error("something else", "x"), head + "something else: unknown");
  // The words of crun 1.21.
  EXPECT_EQ(docker_error("executable file `/x` not found: No such file or directory", "/x"),
            head + "exec: \"/x\": stat /x: no such file or directory: unknown");
  EXPECT_EQ(docker_error("the path `/x` is not a regular file: Operation not permitted", "/x"),
            head + "exec: \"/x\": permission denied: unknown");
  EXPECT_EQ(docker_error("the path `/x` exists but it is not executable: Operation not permitted", "/x"),
            head + "exec: \"/x\": permission denied: unknown");
}

}  // namespace
}  // namespace skein
