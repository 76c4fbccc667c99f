// Files of the operator, and records on a disk that may be damaged: access rules, daemon.json, digests of records.
#include <array>

#include "events/base/check.h"
#include "events/store/chain.h"
#include "events/store/hidden_values.h"
#include "runtime/access/access_rules.h"
#include "runtime/node/config/config_file.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

std::string record_with_a_variable() {
  Record record;
  record.set_index(1);
  record.set_term(1);
  auto& spec = *record.add_events()->mutable_service_created()->mutable_spec();
  spec.set_name("web");
  spec.mutable_task()->mutable_container()->add_env("PASSWORD=a");
  SeededRng rng{1};
  add_value_digests(record, std::string(kValueKeyBytes, 'k'), rng);
  std::string out;
  append_canonical(record, out);
  return out;
}

void read_as_rules(std::string_view text) {
  constexpr std::array<std::string_view, 2> kWords{"service rm", "container exec"};
  const auto rules = AccessRules::parse(text, kWords);
  if (!rules) return;
  const auto labels = [] { return LabelMap{{"tier", "prod"}}; };
  const auto in_group = [](const std::string&, const std::string& group) { return group == "ops"; };
  const auto allowed = rules->check("bob (uid 1000)", "service rm", labels, in_group);
  CHECK(allowed || allowed.refusal().code == Errc::forbidden);
}

SKEIN_FUZZ(stored_and_local,
           R"({"rules": [/* a */ {"users": ["*"], "except": ["alice", "%dev"], "deny": ["service *"],)"
           R"( "labels": ["tier=prod"], "message": "ask"}]})",
           R"({"debug": true, "labels": ["a=b"], "log-opts": {"max-size": "1m"}, "proxies": {"http-proxy": "a"},)"
           R"( "default-ulimits": {"nofile": {"Soft": 1, "Hard": 2}}, "default-address-pools": [{"size": 24}]})",
           fuzz::bytes("\xFF\xFE{\0}\0"), record_with_a_variable()) {
  read_as_rules(input);
  (void)parse_config(std::string{input});
  const google::protobuf::LogSilencer silence;  // about texts that are not UTF-8
  CHECK(record_digest("a", input) != record_digest("b", input), "a digest depends on the one before it");
}
SKEIN_FUZZ_LARGE(stored_and_local, R"({"rules": /* " */ )" + fuzz::nested("[", "", "]") + "}",
                 R"({"rules":[)" + fuzz::repeated(R"({"users":["a"],"deny":["*"]},)", 10'000) + "{}]}",
                 fuzz::nested(R"({"proxies":)", "{}", "}", 99), R"({"labels":)" + fuzz::nested("[", "", "]") + "}",
                 fuzz::nested("\xfb\x01", "", "\xfc\x01"))

}  // namespace
}  // namespace skein
