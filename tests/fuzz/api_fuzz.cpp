// What clients of the engine API send.
#include "events/base/check.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/json/service_spec_json.h"
#include "runtime/api/query_time.h"
#include "runtime/api/streams/stream_pump.h"
#include "runtime/api/web_guard.h"
#include "runtime/containers/oci/templates.h"
#include "runtime/http/target.h"
#include "runtime/http/web_socket.h"
#include "runtime/query/filters.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

SKEIN_FUZZ(http_target, "/v1.44/images/a%2Fb%3A1/json?all=1&filters=%7B%22a%22%3A%5B%22b%22%5D%7D#x",
           "/?a+b=%c3%a9&&=") {
  const auto target = parse_target(input);
  if (!target) return;
  for (const std::string& segment : target->segments) CHECK(segment.find('\0') == std::string::npos);
  (void)target->query.natural("all");
}

SKEIN_FUZZ(filters, R"({"name":["^web$"],"label":{"a=b":true,"c":false}})", R"({"until":["24h"]})") {
  const auto filters = Filters::parse(std::string{input}, {"name", "label", "until"});
  if (!filters) return;
  (void)filters->matches("name", "web");
  (void)filters->flag("name", true);
  (void)pruned_until(*filters, WallTime{1});
}
SKEIN_FUZZ_LARGE(filters, R"({"name":[")" + fuzz::nested("(", "a", ")", 2000) + R"("]})",
                 R"({"name":[)" + fuzz::repeated(R"("\\pL{400}",)") + R"("a"]})")

SKEIN_FUZZ(query_time, "1700000000.000000123", "2024-01-31T10:30:00.5+01:00", "2024-01-31", "1h30m2.5s", "10ms") {
  (void)query_time(std::string{input});
  (void)time_before(std::string{input}, WallTime{1'700'000'000'000'000'000});
}

// What was read is written so that it reads the same.
SKEIN_FUZZ(service_spec,
           R"({"Name":"w","Labels":{"a":"b"},"Mode":{"Replicated":{"Replicas":3}},"TaskTemplate":{"ContainerSpec":)"
           R"({"Image":"bb:1","Env":["A=1"],"Mounts":[{"Type":"tmpfs","Target":"/t","TmpfsOptions":{"Mode":7}}]},)"
           R"("Resources":{"Limits":{"NanoCPUs":500000000}},"Placement":{"Constraints":["node.role==worker"]}},)"
           R"("EndpointSpec":{"Ports":[{"TargetPort":80,"Protocol":"udp"}]},"UpdateConfig":{"MaxFailureRatio":0.5}})") {
  const auto document = parse_json(std::string{input});
  if (!document) return;
  ReadFault fault;
  const ServiceSpec spec = service_spec_from_json(JsonReader{*document, "ServiceSpec", fault});
  if (!fault.result()) return;
  const nlohmann::json written = nlohmann::json::parse(dump(service_spec_to_json(spec)));
  const ServiceSpec again = service_spec_from_json(JsonReader{written, "ServiceSpec", fault});
  CHECK(fault.result() && nlohmann::json::parse(dump(service_spec_to_json(again))) == written);
}
SKEIN_FUZZ_LARGE(service_spec, R"({"Labels":)" + fuzz::nested("[", "", "]") + "}",
                 R"({"TaskTemplate":{"ContainerSpec":{"Privileges":{"CredentialSpec":)" +
                     fuzz::nested("[", "", "]", 96) + "}}}}",
                 R"({"TaskTemplate":{"ContainerSpec":{"Args":[)" + fuzz::repeated(R"("a",)", 50'000) + R"("a"]}}})")

SKEIN_FUZZ(base64, "aGVsbG8=", "aGVsbG8", "/+8=\r\n") { (void)from_base64(input); }

SKEIN_FUZZ(detach_keys, "ctrl-p,ctrl-q", "a,ctrl-@", "ctrl-[") { (void)parse_detach_keys(std::string{input}); }

SKEIN_FUZZ(web_socket, "\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58", "\x89\x80mask") {
  std::string bytes{input};
  WebSocketFrames frames;
  CHECK(frames.decode(bytes.data(), bytes.size()) <= input.size());
}

SKEIN_FUZZ(web_guard, "localhost:2375", "[::1]:80", "http://evil.example", "application/json; charset=utf-8") {
  Request request;
  for (const char* name : {"Host", "Origin", "Content-Type"}) request.headers[name] = std::string{input};
  (void)refuse_web_pages(request);
  (void)check_json_type(request);
}

SKEIN_FUZZ(templates, "{{.Service.Name}}-{{- .Task.Slot -}}", R"({{index .Service.Labels "a"}}{{env "HOME"}})",
           "{{}}") {
  AssignedTask task;
  task.set_service_name("web");
  const NodeFacts node{"id", "host", "x86_64", "linux"};
  constexpr std::size_t kWorkMax = 100'000;  // keeps runs short
  task.set_service_id("s");
  (void)TaskTemplates{task, node, kWorkMax}.expand(
      std::string{input}, [](const std::string& name, const std::string&) -> std::optional<Result<std::string>> {
        if (name != "env") return std::nullopt;
        return Result<std::string>{std::string{"value"}};
      });
}
SKEIN_FUZZ_LARGE(templates, fuzz::nested("{{if 1}}", "", "{{end}}"), "{{" + fuzz::nested("(", "1", ")") + "}}",
                 "{{1" + fuzz::repeated("|and 1") + "}}", "{{if 0}}" + fuzz::repeated("{{else if 0}}") + "{{end}}",
                 R"({{define "a"}}{{range 1}}{{)" + fuzz::nested("(", "1", ")", 97) +
                     R"(}}{{template "a"}}{{end}}{{end}}{{template "a"}})",
                 R"({{define "a"}}{{range 1}}{{template "a"}}{{end}}{{end}}{{template "a"}})")

}  // namespace
}  // namespace skein
