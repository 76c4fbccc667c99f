#include "events/views/state_summary.h"

#include <algorithm>

#include "events/domain/erased_values.h"
#include "events/views/state_digest.h"

namespace skein {

void StateSummary::take_values(ServiceSpec& spec, const std::string& service_id, std::uint64_t version) {
  const bool is_early = spec.erased_by() > index_;
  specs_.push_back({DigestSum::of(DigestKind::spec, spec), is_early});
  if (is_early) erased_early_.push_back({service_id, version, spec.erased_by()});
  erase_values(spec, 1);
}

StateSummary StateSummary::of(const View& view) {
  StateSummary summary;
  summary.index_ = view.index().value();
  DigestSum& sum = summary.without_values_ = view.digest_without_commands();
  for (const ServicePtr& each : view.services()) {
    Service service = *each;
    sum -= state_digest(DigestKind::service, service);
    summary.take_values(*service.mutable_spec(), service.id(), service.spec_version());
    if (service.has_previous_spec())
      summary.take_values(*service.mutable_previous_spec(), service.id(), service.previous_spec_version());
    sum += state_digest(DigestKind::service, service);
  }
  for (const SpecPtr& each : view.specs()) {
    SpecVersion spec = *each;
    sum -= DigestSum::of(DigestKind::spec, spec);
    summary.take_values(*spec.mutable_spec(), spec.service_id(), spec.version());
    sum += DigestSum::of(DigestKind::spec, spec);
  }
  return summary;
}

bool StateSummary::agrees_with(const StateSummary& other) const {
  const auto agree = [](const Spec& a, const Spec& b) {
    return a.erased_early || b.erased_early || a.with_values == b.with_values;
  };
  return without_values_ == other.without_values_ && std::ranges::equal(specs_, other.specs_, agree);
}

}  // namespace skein
