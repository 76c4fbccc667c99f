#include "events/domain/spec/skein_labels.h"

#include <string_view>

#include "events/base/duration.h"
#include "events/domain/service.h"
#include "events/domain/spec/route_labels.h"

namespace skein::service {
namespace {

constexpr std::string_view kCron = "skein.cron";
constexpr std::string_view kDependsOn = "skein.depends-on";
constexpr std::string_view kRebalance = "skein.rebalance";
constexpr std::string_view kVolumes = "skein.volumes";
constexpr std::string_view kFailoverAfter = "skein.failover-after";
constexpr std::int64_t kFailoverAfterMax_ns = 86'400 * kSecondNs;  // then the tasks of a node are orphaned

const std::string* find(const ServiceSpec& spec, std::string_view key) {
  for (const Label& label : spec.labels())
    if (label.key() == key) return &label.value();
  return nullptr;
}

Refusal invalid(std::string_view label, const std::string& why) {
  return {Errc::invalid, "label " + std::string{label} + ": " + why};
}

}  // namespace

Result<void> validate_skein_labels(const ServiceSpec& spec) {
  if (const std::string* text = find(spec, kCron)) {
    if (!is_job(spec)) return invalid(kCron, "only a replicated-job or a global-job can run on a schedule");
    if (auto schedule = CronSchedule::parse(*text); !schedule) return invalid(kCron, schedule.refusal().text);
  }
  if (const std::string* text = find(spec, kRebalance)) {
    if (*text != "true" && *text != "false") return invalid(kRebalance, "must be true or false, not '" + *text + "'");
    if (!spec.has_replicated()) return invalid(kRebalance, "only a replicated service can be rebalanced");
  }
  if (const std::string* text = find(spec, kVolumes); text != nullptr && *text != "disposable" && *text != "shared")
    return invalid(kVolumes, "must be disposable or shared, not '" + *text + "'");
  if (const std::string* text = find(spec, kFailoverAfter); text != nullptr && !failover_after_ns(spec))
    return invalid(kFailoverAfter, "must be a time such as 0s, 30s or 5m, and 24h at most, not '" + *text + "'");
  if (const auto routes = route::parse_routes(spec); !routes) return routes.refusal();
  return {};
}

std::optional<CronSchedule> cron_of(const ServiceSpec& spec) {
  const std::string* text = find(spec, kCron);
  if (text == nullptr) return std::nullopt;
  auto schedule = CronSchedule::parse(*text);
  return schedule ? std::optional{*schedule} : std::nullopt;
}

std::vector<std::string> depends_on(const ServiceSpec& spec) {
  std::vector<std::string> names;
  const std::string* text = find(spec, kDependsOn);
  for (std::size_t at = 0; text != nullptr && at < text->size();) {
    const std::size_t end = std::min(text->find_first_of(", ", at), text->size());
    if (end > at) names.push_back(text->substr(at, end - at));
    at = end + 1;
  }
  return names;
}

bool is_rebalanced(const ServiceSpec& spec) {
  const std::string* text = find(spec, kRebalance);
  return text != nullptr && *text == "true";
}

bool has_disposable_volumes(const ServiceSpec& spec) {
  const std::string* text = find(spec, kVolumes);
  return text != nullptr && *text == "disposable";
}

std::optional<std::int64_t> failover_after_ns(const ServiceSpec& spec) {
  const std::string* text = find(spec, kFailoverAfter);
  if (text == nullptr) return std::nullopt;
  const Result<std::int64_t> time = parse_duration(*text);
  return time && *time <= kFailoverAfterMax_ns ? std::optional{*time} : std::nullopt;
}

bool has_same_schedule(const ServiceSpec& a, const ServiceSpec& b) {
  const std::string* one = find(a, kCron);
  const std::string* other = find(b, kCron);
  return one == nullptr || other == nullptr ? one == other : *one == *other;
}

std::string stack_prefix(const ServiceSpec& spec) {
  const std::string* stack = find(spec, "com.docker.stack.namespace");
  return stack == nullptr ? std::string{} : *stack + "_";
}

}  // namespace skein::service
