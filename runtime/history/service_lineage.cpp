#include "runtime/history/service_lineage.h"

#include <ranges>
#include <set>

#include "events/views/event_targets.h"
#include "runtime/history/last_seen.h"

namespace skein {
namespace {

constexpr std::size_t kFormerServicesMax = 200;  // the newest

Result<ServicePtr> before_its_removal(Gateway& gateway, const std::string& id, const std::function<bool()>& gone) {
  const Result<RecordPtr> removal = last_record_with(gateway, Event::kServiceRemoved, id, kOpenEnd, gone);
  if (!removal) return removal.refusal();
  ServicePtr service;
  if (!*removal) return service;
  const Result<void> read = gateway.read_specs_at(Moment{LogIndex{(*removal)->index() - 1}},
                                                  [&](const View& view) { service = view.service(id); });
  return read ? Result<ServicePtr>{service} : read.refusal();
}

Result<ServiceLineage> with_former(Gateway& gateway, std::vector<ServicePtr> present, const std::string& name,
                                   const std::string& stack, const std::function<bool()>& gone) {
  const Result<std::vector<PastService>> ever = services_ever(gateway, name, stack, gone);
  if (!ever) return ever.refusal();
  ServiceLineage lineage{{}, std::move(present)};
  std::set<std::string> known;
  for (const ServicePtr& service : lineage.newest) known.insert(lineage.names[service->id()] = service->spec().name());
  for (const PastService& former : *ever | std::views::reverse | std::views::take(kFormerServicesMax)) {
    if (!known.contains(former.name)) {
      const Result<ServicePtr> last = before_its_removal(gateway, former.id, gone);
      if (!last) return last.refusal();
      if (!*last) continue;  // it has left the stack
      lineage.newest.push_back(*last);
      known.insert(former.name);
    }
    lineage.names[former.id] = former.name;
  }
  return lineage;
}

}  // namespace

std::vector<std::string> ServiceLineage::ids() const {
  return names | std::views::keys | std::ranges::to<std::vector>();
}

Result<ServicePtr> service_as_last_seen(Gateway& gateway, const std::string& id, const std::function<bool()>& gone) {
  ServicePtr service;
  gateway.read([&](const View& view) { service = view.service(id); });
  return service ? service : before_its_removal(gateway, id, gone);
}

Result<ServiceLineage> lineage_of_service(Gateway& gateway, const std::string& typed,
                                          const std::function<bool()>& gone) {
  Result<ServicePtr> found = ServicePtr{};
  gateway.read([&](const View& view) { found = view.find_service(typed); });
  if (typed.empty() && !found) return found.refusal();
  const bool is_name = found && (*found)->spec().name() == typed;
  Result<ServiceLineage> lineage =
      with_former(gateway, is_name ? std::vector{*found} : std::vector<ServicePtr>{}, typed, {}, gone);
  if (!lineage || !lineage->newest.empty()) return lineage;
  if (!found) return found.refusal();
  return ServiceLineage{{{(*found)->id(), (*found)->spec().name()}}, {*found}};
}

Result<ServiceLineage> lineage_of_stack(Gateway& gateway, const std::string& stack, const std::function<bool()>& gone) {
  std::vector<ServicePtr> present;
  gateway.read([&](const View& view) {
    for (const ServicePtr& service : view.services())
      if (stack_in(service->spec().labels()) == stack) present.push_back(service);
  });
  Result<ServiceLineage> lineage = with_former(gateway, std::move(present), {}, stack, gone);
  if (lineage && lineage->newest.empty()) return Refusal{Errc::not_found, "nothing found in stack: " + stack};
  return lineage;
}

}  // namespace skein
