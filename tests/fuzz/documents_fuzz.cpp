// Texts of images, registries and clients: JSON, patterns, image configurations, changes, .dockerignore, moments,
// and requests to the catalog.
#include <nlohmann/json.hpp>

#include "events/base/check.h"
#include "runtime/build/change_variables.h"
#include "runtime/catalog/request_reader.h"
#include "runtime/event_stream/event_question.h"
#include "runtime/event_stream/moment.h"
#include "runtime/history/filter_check.h"
#include "runtime/images/config_changes.h"
#include "runtime/images/image_document.h"
#include "runtime/images/registry/registry_auth.h"
#include "runtime/images/registry/registry_errors.h"
#include "runtime/input/json_text.h"
#include "runtime/input/pattern.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

constexpr WallTime kDocumentsNow{1'795'176'000'000'000'000};

// Within the limits, the result is that of the library's own parser.
void read_as_json(const std::string& text) {
  JsonFault fault;
  const auto read = read_json(text, {}, &fault);
  if (fault.kind == JsonFault::Kind::limit) return;
  CHECK(static_cast<bool>(read) == nlohmann::json::accept(text));
  if (!read) return;
  CHECK(read->dump() == nlohmann::json::parse(text).dump());
  if (text.size() < 10'000) CHECK(ordered_json_or_null(text).dump() == nlohmann::ordered_json::parse(text).dump());
}

void read_as_image(const std::string& text) {
  const auto document = images::new_image_document(text);
  if (!document || document->image.config_json.empty()) return;
  nlohmann::json config = json_or_null(document->image.config_json);
  CHECK(config.is_object());
  (void)images::apply_changes({"ENV a=b", "LABEL a=b", "EXPOSE 1", "VOLUME a", "WORKDIR a", "ONBUILD RUN a"}, config);
}

void read_as_change(const std::string& text) {
  const auto changes = build::expand_changes({text, text}, {"a=1"});
  nlohmann::json config = nlohmann::json::object();
  if (changes && images::apply_changes(*changes, config)) CHECK(!config.dump().empty());
}

void read_as_registry_answer(const std::string& text) {
  images::HttpReply reply;
  reply.status = 400;
  reply.body = text;
  CHECK(!images::plain_registry_refusal(reply).text.empty());
  CHECK(!images::registry_refusal(reply, {"localhost", "a", "1", ""}).text.empty());
}

void read_as_question(const std::string& text) {
  for (const Bound bound : {Bound::from, Bound::at, Bound::to}) (void)parse_moment(text, kDocumentsNow, bound);
  (void)is_index_or_time(text);
  (void)parse_lifetime(text, kDocumentsNow);
  auto target = parse_target("/?" + text);
  if (!target) return;
  Request request;
  request.target = std::move(*target);
  (void)read_stream_question(request, kDocumentsNow);
  (void)check_filter_forms(request.target.query.all("filter"));
}

void read_as_requests(std::string_view text) {
  using Found = catalog::RequestReader::Found;
  catalog::RequestReader reader;
  for (const std::string_view part : {text.substr(0, text.size() / 2), text.substr(text.size() / 2)}) {
    reader.add(part);
    for (Found found = reader.next().found; found != Found::nothing; found = reader.next().found)
      if (found == Found::refusal) return;
  }
}

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long inputs take several lines
SKEIN_FUZZ(
    documents, R"({"b":[1,-2,3.5e3,true,null,"\u00e9"],"a":{"a":1,"a":{}}})", R"(^(a|b)*\d{2,3}[[:alpha:]]$)",
    R"({"rootfs":{"type":"layers","diff_ids":[]},"history":[{"empty_layer":true}],"config":{"Env":["a=1"],)"
    R"("Labels":{"a":"b"},"OnBuild":["RUN a"],"WorkingDir":"/","Volumes":{},"Healthcheck":{"Test":["NONE"]}}})",
    R"(ENV a=${a:-x}$a "b=c d")", "HEALTHCHECK --interval=1m30s --retries=3 CMD [\"a\"]", "EXPOSE 80-90/udp 1",
    "ONBUILD\tFROM a", R"({"errors":[{"code":"DENIED","message":"no"}]})", "**/a*\n!sub/[Dd]ockerfile\n",
    "2026-12-22t00:10:01.5+01:00", "yesterday 14:00", "1h 30 minutes ago", "1700000000.25",
    "from=10m&after=7.1&last=3&follow=1&heartbeat=5&format=sse&filter=type%3Dtask",
    "GET /v1/a?b=c HTTP/1.1\r\nHost: a\r\n\r\nPUT / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\na",
    "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n") {
  const std::string text{input};
  read_as_json(text);
  if (const auto pattern = Pattern::compile(text)) (void)pattern->found_in(text);
  read_as_image(text);
  read_as_change(text);
  read_as_registry_answer(text);
  read_as_question(text);
  read_as_requests(text);
}
// NOLINTEND(bugprone-suspicious-missing-comma)
SKEIN_FUZZ_LARGE(documents, "[" + fuzz::repeated("{},", 600'000) + "{}]", fuzz::nested("[", "", "]", 100),
                 fuzz::nested("(", "a", ")", 2000), fuzz::nested("(", "a", ")*", 1300), fuzz::repeated("\\pL", 1300),
                 "ENV" + fuzz::repeated(" a=$a$a", 50'000), "EXPOSE" + fuzz::repeated(" 1-65535", 1000),
                 "HEALTHCHECK" + fuzz::repeated(" --retries=1", 50'000) + " NONE", fuzz::repeated("*a"),
                 fuzz::repeated("filter=type%3Dtask&", 4000), fuzz::repeated("GET / HTTP/1.1\r\n\r\n", 10'000))

}  // namespace
}  // namespace skein
