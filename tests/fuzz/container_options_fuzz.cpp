// The bodies of `docker create` and `docker update`, with their log options and device rules.
#include <memory>
#include <nlohmann/json.hpp>

#include "events/base/check.h"
#include "runtime/api/json/containers/container_json.h"
#include "runtime/api/json/containers/standalone_json.h"
#include "runtime/api/json/containers/update_json.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/containers/logs/log_message.h"
#include "runtime/containers/logs/log_settings.h"
#include "runtime/containers/oci/devices.h"
#include "runtime/containers/oci/process_plan.h"
#include "runtime/containers/oci/run_options.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

ContainerRecord record_with(StandaloneSpec spec) {
  ContainerRecord container;
  container.id = std::string(64, 'a');
  spec.name = "one";
  container.argv = {"sleep", std::string(100, '1')};
  set_spec(container, std::move(spec));
  return container;
}

void write_a_log_line(const ContainerRecord& container) {
  const LogDriver& driver = container.task->spec().log_driver();
  const auto settings = log_settings(driver);
  (void)log_details(container);
  if (!settings || !settings->forwarded()) return;
  const auto destination = log_destination(driver);
  CHECK(destination);
  (void)LogMessages{*destination, container, "host"}.of({}, "text");
}

void create_from(const nlohmann::json& body) {
  ReadFault fault;
  StandaloneWanted wanted = standalone_from_json(JsonReader{body, "ContainerConfig", fault});
  if (!fault.result()) return;
  ContainerRecord container = record_with(spec_of_stored(stored_task(wanted.spec)));
  CHECK(stored_task(spec_of_stored(stored_task(wanted.spec))).SerializeAsString() ==
        stored_task(wanted.spec).SerializeAsString());
  if (const auto plan = plan_process(*container.task, {}, container.id, {})) container.env = plan->env;
  (void)changeable_limits(*container.standalone, true);
  (void)dump(container_to_json(container, {}));
  write_a_log_line(container);
}

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long inputs take several lines
SKEIN_FUZZ(container_options,
           R"({"Image":"a","Cmd":["a"],"Env":["A=1"],"Labels":{"a":"b"},"HostConfig":{"LogConfig":{"Type":"syslog",)"
           R"("Config":{"tag":"{{.Command}}/{{ .ID }}","labels-regex":"^a.*","env":"A","syslog-format":"rfc5424"}}}})",
           R"({"Image":"a","HostConfig":{"LogConfig":{"Config":{"max-size":"10m","max-file":"3","env-regex":"A"}}}})",
           R"({"Image":"a","ExposedPorts":{"80/tcp":{}},"Healthcheck":{"Test":["CMD","a"],"Interval":1000000},)"
           R"("HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"::1","HostPort":"8-9"}]},"Binds":["v:/a:ro"],)"
           R"("Mounts":[{"Type":"tmpfs","Target":"/t"}],"Tmpfs":{"/u":"size=1m"},"ExtraHosts":["a:1.2.3.4"]}})",
           R"({"Image":"a","HostConfig":{"DeviceCgroupRules":["c 1:* rw"],"Ulimits":[{"Name":"nofile","Soft":1,)"
           R"("Hard":2}],"SecurityOpt":["no-new-privileges"],"CpusetCpus":"0-1","Sysctls":{"net.a":"1"}},)"
           R"("NetworkingConfig":{"EndpointsConfig":{"n":{"Aliases":["a"],"IPAMConfig":{"IPv4Address":"1.2.3.4"}}}}})",
           R"({"Memory":8000000,"MemorySwap":-1,"NanoCpus":5000000,"PidsLimit":9,"BlkioWeight":10,)"
           R"("RestartPolicy":{"Name":"on-failure","MaximumRetryCount":2}})",
           "b 8:* rwm", "{{.Command}}{{.Name}}") {
  const std::string text{input};
  const ContainerRecord plain = record_with({});
  CHECK(is_device_rule(text) == device_rule(text).is_object());
  CHECK(expand_tag(text, plain).size() <= kTagBytesMax);
  const auto body = parse_json(text);
  if (!body) return;
  create_from(*body);
  (void)updated_spec(plain, *body, {});
}
// NOLINTEND(bugprone-suspicious-missing-comma)
SKEIN_FUZZ_LARGE(container_options, fuzz::repeated("{{.Command}}"), "{{" + fuzz::repeated(" "),
                 R"({"Image":"a","Labels":{")" + fuzz::repeated("a") +
                     R"(":"1"},"HostConfig":{"LogConfig":{"Type":"syslog","Config":{"labels-regex":".*"}}}})",
                 R"({"Image":"a","HostConfig":{"PublishAllPorts":true,"PortBindings":{"80":[{"x":)" +
                     fuzz::nested("[", "", "]", 95) + "}]}}}",
                 R"({"Image":"a","HostConfig":{"CapAdd":[)" + fuzz::repeated(R"("KILL",)", 50'000) + R"("KILL"]}})")

}  // namespace
}  // namespace skein
