// Labels about the requests of a service: the steps of its canary, and Traefik's rules.
#include <algorithm>
#include <string>

#include "events/base/check.h"
#include "events/domain/spec/canary_labels.h"
#include "tests/fuzz/fuzz.h"
#include "tools/skein/migrate/traefik_rule.h"

SKEIN_FUZZ(canary_steps, "10%:2m, 50%:manual", "manual", "0%:1h30m", "0.5%") {
  for (const char* key : {"skein.canary", "skein.canary.max-errors", "skein.canary.max-slowdown"}) {
    skein::ServiceSpec spec;
    skein::Label& label = *spec.add_labels();
    label.set_key(key);
    label.set_value(std::string{input});
    (void)skein::canary::validate_labels(spec);
    if (const auto policy = skein::canary::policy_of(spec))
      CHECK(std::ranges::all_of(policy->steps, [](const auto& step) { return step.percent < 100; }));
  }
}

SKEIN_FUZZ(traefik_rule, "Host(`a.example`, \"b.example\") && (PathPrefix(`/a`) || PathPrefix(`/b/`))", "!Path(`/`)") {
  const auto places = skein::cli::parse_traefik_rule(input);
  if (!places) return;
  CHECK(places->size() <= skein::cli::kRuleHostPathsMax);
  for (const skein::cli::RuleHostPath& place : *places)
    CHECK(!place.host.empty() && (place.host + place.prefix).find_first_of(", \n") == std::string::npos);
}
SKEIN_FUZZ_LARGE(traefik_rule, skein::fuzz::nested("(", "Host(`a`)", ")"),
                 skein::fuzz::repeated("Host(`a`)||") + "Host(`a`)")
