// What users write into specs.
#include "events/base/check.h"
#include "events/domain/image_reference.h"
#include "events/domain/ip_prefix.h"
#include "events/domain/spec/constraint_expression.h"
#include "events/domain/spec/cron.h"
#include "events/domain/spec/skein_labels.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

constexpr WallTime kSomeDay{1'795'176'000'000'000'000};

SKEIN_FUZZ(cron, "30 3 * * mon-fri", "*/5 0-23/2 1,15 jan-dec 7", "@daily", "0 0 31 2 *") {
  const auto schedule = CronSchedule::parse(input);
  if (!schedule) return;
  const auto next = schedule->next(kSomeDay);
  CHECK(!next || *next > kSomeDay);
}

SKEIN_FUZZ(constraint, "node.labels.zone==a b", "node.role != manager", "engine.labels.x==^$.*") {
  const auto expression = constraint::parse(input);
  if (!expression) return;
  CHECK(constraint::matches(*expression, expression->value) == (expression->op == constraint::Operator::eq));
}

SKEIN_FUZZ(ip_prefix, "10.0.0.1/24", "fd00::1/64", "0.0.0.0/0", "::ffff:1.2.3.4/128") {
  const auto prefix = IpPrefix::parse(input);
  if (prefix) {
    CHECK(IpPrefix::parse(prefix->text()) == prefix);
    CHECK(prefix->contains(prefix->network()) && prefix->subnet(prefix->length(), 0) == prefix->network());
  }
  if (const auto address = IpPrefix::parse_address(input))
    CHECK(IpPrefix::parse_address(address->address_text()) == address);
}

SKEIN_FUZZ(image_reference, "registry.example:5000/a/b-c:1.2@sha256:0123456789abcdef0123456789abcdef", "bb", "a__b/c") {
  (void)is_image_reference(input);
}

SKEIN_FUZZ(skein_labels, "db, cache queue", "true", "*/5 * * * *") {
  ServiceSpec spec;
  spec.mutable_replicated_job();
  for (const char* key : {"skein.cron", "skein.depends-on", "skein.rebalance", "com.docker.stack.namespace"}) {
    Label& label = *spec.add_labels();
    label.set_key(key);
    label.set_value(std::string{input});
  }
  (void)service::validate_skein_labels(spec);
  for (const std::string& name : service::depends_on(spec)) CHECK(!name.empty());
  (void)service::stack_prefix(spec);
}

}  // namespace
}  // namespace skein
