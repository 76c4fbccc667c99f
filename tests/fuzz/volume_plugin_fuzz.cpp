// Answers of volume plugins.
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "events/base/check.h"
#include "events/base/text_encoding.h"
#include "runtime/containers/drivers/plugin_answers.h"
#include "runtime/input/json_text.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

void read_as_plugin_answer(std::string_view body, bool is_ok) {
  const std::map<std::string, std::string> options{{"o", "user=ana,password=hunter2"}, {"token", "Zq"}};
  const Result<nlohmann::json> answer = read_plugin_answer(body, is_ok, options);
  if (!answer) {
    const std::string& text = answer.refusal().text;
    CHECK(!text.empty() && bounded_text(text, 1000) == text, "an error is short, and is UTF-8");
    CHECK(text.find("hunter2") == std::string::npos && text.find("Zq") == std::string::npos, "it has no password");
    return;
  }
  CHECK(is_ok && answer->is_object());
  (void)has_global_scope(*answer);
  if (const Result<Volume> volume = with_plugin_details({}, *answer); volume && !volume->status.empty())
    CHECK(json_or_null(volume->status).is_object());
  if (const auto volumes = listed_by_plugin(*answer))
    for (const Volume& volume : *volumes) CHECK(is_driver_volume_name(volume.name));
}

SKEIN_FUZZ(
    volume_plugin, R"({"Err": "mount -o user=ana,password=hunter2 failed\n", "Mountpoint": "/mnt/a"})",
    R"({"volume": {"Name": "a", "Mountpoint": "/a", "CreatedAt": "2020-01-02T03:04:05Z", "Status": {"a": [1]}}})",
    R"({"Volumes": [{"Name": "a/b", "CreatedAt": "0001-01-01T00:00:00Z"}, null, {"Name": "\u0000"}], "Err": ""})",
    R"({"Capabilities": {"Scope": "global"}})", "token Zq: hunter2hunter2", "null") {
  read_as_plugin_answer(input, true);
  read_as_plugin_answer(input, false);
}
SKEIN_FUZZ_LARGE(volume_plugin, R"({"Volumes":[)" + fuzz::repeated(R"({"Name":"a"},)", 10'000) + "{}]}",
                 R"({"Volume":{"Status":)" + fuzz::nested(R"({"a":)", "1", "}", 97) + "}}",
                 fuzz::repeated("x", 996) + "hunter2")

}  // namespace
}  // namespace skein
