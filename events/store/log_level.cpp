#include "events/store/log_level.h"

#include <algorithm>

#include "events/domain/access.h"
#include "events/domain/alarms.h"
#include "events/domain/plain_backups.h"
#include "events/domain/reasons.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/volume_options.h"
#include "events/domain/tunnel.h"
#include "events/domain/values.h"

namespace skein {
namespace {

const ServiceSpec& service_spec_in(const Event& event) {
  return event.has_service_created() ? event.service_created().spec() : event.service_updated().spec();
}

bool has_resolved_image(const ServiceSpec& spec) {
  const ImagePin& pin = spec.task().container().pin();
  return pin.resolved_at_ns() != 0 || pin.adopted() || (pin.has_image() && pin.image().id().empty());
}

}  // namespace

std::uint32_t level_of(const Event& event) {
  const ServiceSpec& spec = service_spec_in(event);
  if (has_resolved_image(spec)) return kResolvedImagesLevel;
  if (const ValuesErased& erased = event.values_erased();
      erased.edition() != 0 || erased.has_output() || !erased.error_tasks().empty())
    return kValuesByFieldLevel;
  if (plain_backups::is_about_plain_backup(event)) return plain_backups::kLevel;
  if (!event.access_token_created().token().scopes().empty()) return access::kScopesLevel;
  if (alarms::is_about_alarms(event)) return alarms::kLevel;
  if (event.has_node_tunnel_set()) return tunnel::kLevel;
  if (event.body_case() > Event::kCertificateRemoved) return kLogLevel;  // aggregates of this release
  if (route::has_newer_labels(spec)) return kLogLevel;
  if (event.body_case() >= Event::kVolumeCreated) return 2;
  if (spec.task().container().has_pin() || route::has_routes(spec) || volume::names_driver(spec)) return 2;
  switch (event.body_case()) {
    case Event::kClockStepped:
    case Event::kValuesErased:
    case Event::kErasureFinished:
    case Event::kContentKept:
    case Event::kContentsDropped:
    case Event::kSecretReplaced:
    case Event::kSecretReissued:
    case Event::kConfigReplaced:
    case Event::kConfigReissued:
    case Event::kSettingChanged:
    case Event::kVolumePlaced:
    case Event::kVolumeLeftBehind:
    case Event::kVolumeForgotten:
    case Event::kTagCreated:
    case Event::kTagRemoved:
    case Event::kRevertBegun:
    case Event::kRevertEnded:
    case Event::kValueKeyCreated:
    case Event::kRecordsDropped:
    case Event::kServiceCanaryProgressed:
      return 2;
    case Event::kServiceUpdated:
      return event.service_updated().keeps_run() ? 2 : kFirstLogLevel;
    case Event::kServiceCreated:
      return event.service_created().skips_run() ? 2 : kFirstLogLevel;
    case Event::kServiceRolledBack:
      return event.service_rolled_back().keeps_run() ? 2 : kFirstLogLevel;
    case Event::kNetworkCreated: {  // an earlier leader would not tell nodes about a network that is not an overlay
      const std::string& driver = event.network_created().spec().driver();
      return driver == "macvlan" || driver == "ipvlan" || driver == "bridge" ? 2 : kFirstLogLevel;
    }
    default:
      return kFirstLogLevel;
  }
}

std::uint32_t readable_level(const NodeDescription& node) { return std::max(node.log_level(), kPreviousLogLevel); }

// Without a pin, the nodes look the name of the image up.
void drop_optional_parts(Event& event) {
  reasons::drop(event);
  if (!has_resolved_image(service_spec_in(event))) return;
  ServiceSpec& spec = event.has_service_created() ? *event.mutable_service_created()->mutable_spec()
                                                  : *event.mutable_service_updated()->mutable_spec();
  spec.mutable_task()->mutable_container()->clear_pin();
}

}  // namespace skein
