#include "events/views/spec_table.h"

#include <algorithm>
#include <utility>

#include "events/base/check.h"
#include "events/domain/erased_values.h"
#include "events/views/aggregates.h"

namespace skein {
namespace {

SpecVersion spec_version_of(const Service& service) {
  SpecVersion spec;
  spec.set_service_id(service.id());
  spec.set_version(service.spec_version());
  *spec.mutable_spec() = service.spec();
  if (service.has_endpoint()) *spec.mutable_endpoint() = service.endpoint();
  return spec;
}

bool same_endpoint(const SpecVersion& spec, const Service& service) {
  return spec.has_endpoint() == service.has_endpoint() &&
         spec.endpoint().SerializeAsString() == service.endpoint().SerializeAsString();
}

}  // namespace

void SpecTable::set_service(const Service& service) {
  ServiceSpecs& specs = services_[service.id()];
  if (specs.current != service.spec_version() || specs.previous != service.previous_spec_version()) {
    specs.current = service.spec_version();
    specs.previous = service.previous_spec_version();
    to_check_.push_back(service.id());
  }
  Version& version = specs.versions[service.spec_version()];
  if (!version.spec || !same_endpoint(*version.spec, service)) put(version, spec_version_of(service));
}

void SpecTable::service_gone(const std::string& service_id) {
  const auto at = services_.find(service_id);
  CHECK(at != services_.end());
  at->second.current = 0;
  at->second.previous = 0;
  to_check_.push_back(service_id);
}

void SpecTable::task_born(const Task& task) {
  if (!task.service_id().empty()) tasks_born(task.service_id(), task.spec_version(), 1);
}

void SpecTable::tasks_born(std::string_view service_id, std::uint64_t version, std::uint64_t count) {
  const auto service = services_.find(service_id);
  CHECK(service != services_.end(), "a task was created for a service that does not exist");
  const auto spec = service->second.versions.find(version);
  CHECK(spec != service->second.versions.end(), "a task was created with a spec that does not exist");
  spec->second.uses += count;
}

void SpecTable::task_gone(std::string_view service_id, std::uint64_t spec_version) {
  if (service_id.empty()) return;
  Version& version = services_.find(service_id)->second.versions.at(spec_version);
  CHECK(version.uses > 0);
  if (--version.uses == 0) to_check_.emplace_back(service_id);
}

void SpecTable::drop_unnamed() {
  for (const std::string& service_id : to_check_) drop_unnamed(service_id);
  to_check_.clear();
}

void SpecTable::drop_unnamed(const std::string& service_id) {
  const auto at = services_.find(service_id);
  if (at == services_.end()) return;
  ServiceSpecs& specs = at->second;
  std::erase_if(specs.versions, [&](const auto& entry) {
    const bool named = entry.second.uses > 0 || entry.first == specs.current || entry.first == specs.previous;
    if (!named) take_out(entry.second);
    return !named;
  });
  if (specs.versions.empty()) services_.erase(at);
}

void SpecTable::take_out(const Version& version) {
  sum_ -= version.counted;
  if (version.spec && has_erased_values(version.spec->spec()))
    erased_by_.erase(erased_by_.find(version.spec->spec().erased_by()));
}

void SpecTable::erase_values(const std::string& service_id, const ValuesErased& erased, std::uint64_t by) {
  const auto service = services_.find(service_id);
  if (service == services_.end()) return;
  for (auto& [number, version] : service->second.versions) {
    if (!std::ranges::binary_search(erased.versions(), number)) continue;
    if (SpecVersion spec = *version.spec; skein::erase_values(*spec.mutable_spec(), by, ValueEdition{erased.edition()}))
      put(version, std::move(spec));
  }
}

void SpecTable::put(Version& version, SpecVersion spec) {
  take_out(version);
  if (has_erased_values(spec.spec())) erased_by_.insert(spec.spec().erased_by());
  version.counted = DigestSum::of(DigestKind::spec, spec);
  sum_ += version.counted;
  version.spec = std::make_shared<const SpecVersion>(std::move(spec));
}

void SpecTable::restore(const SpecVersion& spec) { put(services_[spec.service_id()].versions[spec.version()], spec); }

std::shared_ptr<const SpecVersion> SpecTable::find(std::string_view service_id, std::uint64_t version) const {
  const auto service = services_.find(service_id);
  if (service == services_.end()) return nullptr;
  const auto at = service->second.versions.find(version);
  return at == service->second.versions.end() ? nullptr : at->second.spec;
}

std::vector<std::shared_ptr<const SpecVersion>> SpecTable::of_service(std::string_view service_id) const {
  std::vector<std::shared_ptr<const SpecVersion>> out;
  if (const auto service = services_.find(service_id); service != services_.end())
    for (const auto& [number, version] : service->second.versions) out.push_back(version.spec);
  return out;
}

std::vector<std::shared_ptr<const SpecVersion>> SpecTable::all() const {
  std::vector<std::shared_ptr<const SpecVersion>> out;
  for (const auto& [id, specs] : services_) {
    for (const auto& [number, version] : specs.versions) out.push_back(version.spec);
  }
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) {
    return std::pair{std::string_view{a->service_id()}, a->version()} <
           std::pair{std::string_view{b->service_id()}, b->version()};
  });
  return out;
}

}  // namespace skein
