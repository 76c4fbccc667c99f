#include "events/domain/spec/canary_labels.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <string_view>

#include "events/base/clock.h"
#include "events/base/duration.h"
#include "events/domain/service.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::canary {
namespace {

constexpr std::string_view kStepsLabel = "skein.canary";
constexpr std::string_view kOptionPrefix = "skein.canary.";
constexpr std::uint32_t kManualPercent = 10;
constexpr std::int64_t kStepMax_ns = 86'400 * kSecondNs;
constexpr double kMaxErrorsLeast = 0.01;  // percent

Refusal refuse_label(std::string_view label, const std::string& why) {
  return {Errc::invalid, "label " + std::string{label} + ": " + why};
}

std::string_view without_spaces(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  return text;
}

std::optional<double> percent_in(std::string_view text) {
  const std::optional<double> number = take_number(text);
  return number && without_spaces(text) == "%" ? number : std::nullopt;
}

Result<Step> parse_step(std::string_view text) {
  if (text == "manual") return Step{kManualPercent, 0};
  const std::string typed = "'" + std::string{text} + "'";
  const std::size_t colon = text.find(':');
  const std::optional<double> percent = percent_in(text.substr(0, colon));
  if (percent && *percent >= 100)
    return refuse_label(kStepsLabel, "a step has 99% at most, not " + typed + "; all requests follow the last step");
  if (colon == std::string_view::npos || !percent || *percent != std::floor(*percent))
    return refuse_label(kStepsLabel, "a step must be like 10%:2m, 10%:manual or manual, not " + typed);
  Step step{static_cast<std::uint32_t>(*percent), 0};
  const std::string_view time = without_spaces(text.substr(colon + 1));
  if (time == "manual") return step;
  const Result<std::int64_t> time_ns = parse_duration(time);
  if (!time_ns || *time_ns < kSecondNs || *time_ns > kStepMax_ns)
    return refuse_label(kStepsLabel, "the time of a step must be from 1s to 24h, or manual, not " + typed);
  step.time_ns = *time_ns;
  return step;
}

Result<void> parse_steps(std::string_view text, Policy& policy) {
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    if (policy.steps.size() == kStepsMax) return refuse_label(kStepsLabel, "a canary has 10 steps at most");
    const Result<Step> step = parse_step(without_spaces(text.substr(at, end - at)));
    if (!step) return step.refusal();
    if (!policy.steps.empty() && step->percent < policy.steps.back().percent)
      return refuse_label(kStepsLabel, "a step must not have a smaller share than the one before it");
    policy.steps.push_back(*step);
    at = end + 1;
  }
  return {};
}

Result<void> parse_option(const Label& label, Policy& policy) {
  const std::string_view key = std::string_view{label.key()}.substr(kOptionPrefix.size());
  const std::string& value = label.value();
  if (key == "max-errors") {
    const std::optional<double> percent = percent_in(value);
    if (!percent || *percent < kMaxErrorsLeast || *percent > 100)
      return refuse_label(label.key(), "must be from 0.01% to 100%, not '" + value + "'");
    policy.max_errors = *percent / 100;
    return {};
  }
  if (key == "max-slowdown") {
    std::string_view rest = value;
    policy.max_slowdown = take_number(rest).value_or(0);
    if (value == "off" || (policy.max_slowdown > 1 && (rest.empty() || rest == "x"))) return {};
    return refuse_label(label.key(), "must be a factor above 1, or off, not '" + value + "'");
  }
  if (key != "low-traffic")
    return refuse_label(label.key(), "is not known; there are skein.canary.max-errors, max-slowdown and low-traffic");
  if (value != "continue" && value != "wait")
    return refuse_label(label.key(), "must be continue or wait, not '" + value + "'");
  policy.waits_for_traffic = value == "wait";
  return {};
}

// Without steps if the spec asks for no canary.
Result<Policy> parse_policy(const ServiceSpec& spec) {
  Policy policy;
  for (const Label& label : spec.labels()) {
    Result<void> parsed;
    if (label.key() == kStepsLabel) parsed = parse_steps(label.value(), policy);
    if (label.key().starts_with(kOptionPrefix)) parsed = parse_option(label, policy);
    if (!parsed) return parsed.refusal();
  }
  return policy;
}

bool writes_named_volume(const Mount& mount) {
  return mount.type() == Mount::VOLUME && !mount.source().empty() && !mount.read_only();
}

bool is_fixed_host_port(const PortConfig& port) {
  return port.publish_mode() == PortConfig::HOST && port.published_port() != 0;
}

}  // namespace

Result<void> validate_labels(const ServiceSpec& spec) {
  const Result<Policy> policy = parse_policy(spec);
  if (!policy) return policy.refusal();
  if (policy->steps.empty()) return {};
  if (service::is_job(spec)) return refuse_label(kStepsLabel, "a job cannot have a canary");
  const bool shares_node = spec.has_global();
  const bool shares_volume = shares_node && !service::has_disposable_volumes(spec) &&
                             std::ranges::any_of(spec.task().container().mounts(), writes_named_volume);
  if (shares_volume || service::owns_volumes(spec))
    return refuse_label(kStepsLabel,
                        "an old and a new task would run at once, but a volume of the service has one writer");
  if (shares_node && std::ranges::any_of(spec.endpoint().ports(), is_fixed_host_port))
    return refuse_label(kStepsLabel,
                        "an old and a new task would run on one node, but cannot share a port in host mode");
  return {};
}

std::optional<Policy> policy_of(const ServiceSpec& spec) {
  const Result<Policy> policy = parse_policy(spec);
  return policy && !policy->steps.empty() ? std::optional{*policy} : std::nullopt;
}

}  // namespace skein::canary
