#include "runtime/api/json/cluster_volume_json.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <type_traits>
#include <utility>

#include "events/domain/backup.h"
#include "events/domain/volume.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/query/state_names.h"

namespace skein {
namespace {

constexpr std::string_view kNoTopology = "the constraints of its services decide where a volume is";
constexpr std::string_view kNoVolumeSecrets = "the driver skein needs none";
constexpr std::string_view kPoolIsBtrfs = "Skein chooses the file system and its options";
// Docker's client sends the first two beside AccessMode; Docker's reference has them inside it.
constexpr Unsupported kClusterVolumeUnsupported[] = {
    {"ClusterVolumeSpec.AccessibilityRequirements", kNoTopology},
    {"ClusterVolumeSpec.Secrets", kNoVolumeSecrets},
    {"ClusterVolumeSpec.AccessMode.AccessibilityRequirements", kNoTopology},
    {"ClusterVolumeSpec.AccessMode.Secrets", kNoVolumeSecrets},
    {"ClusterVolumeSpec.AccessMode.MountVolume.FsType", kPoolIsBtrfs},
    {"ClusterVolumeSpec.AccessMode.MountVolume.MountFlags", kPoolIsBtrfs}};
constexpr Unsupported kVolumeUpdateUnsupported[] = {
    {"AccessibilityRequirements", kNoTopology}, {"Secrets", kNoVolumeSecrets}, {"MountVolume", kPoolIsBtrfs}};

// The limit if there is one, since the pool's size is also the most that the volume can hold.
void read_volume_capacity(const JsonReader& range, VolumeSpec& spec) {
  const std::int64_t required = range.integer("RequiredBytes"), limit = range.integer("LimitBytes");
  if (required < 0 || limit < 0 || (limit != 0 && limit < required))
    return range.complain("invalid CapacityRange: 0 <= RequiredBytes <= LimitBytes must hold");
  if (required == 0 && limit == 0) return;
  if (std::ranges::any_of(spec.options(), [](const Label& option) { return option.key() == "size"; }))
    return range.complain("give either the option size, or required and limit bytes");
  Label& size = *spec.add_options();
  size.set_key("size");
  size.set_value(std::to_string(limit != 0 ? limit : std::max(required, volume::kSizeBytesMin)));
  std::sort(spec.mutable_options()->begin(), spec.mutable_options()->end(),
            [](const Label& a, const Label& b) { return a.key() < b.key(); });
}

void read_volume_access_mode(const JsonReader& mode, VolumeSpec& spec) {
  constexpr std::array<std::string_view, 5> kSharings{"", "none", "readonly", "onewriter", "all"};
  if (const std::string scope = mode.text("Scope"); !scope.empty() && scope != "single")
    mode.complain("scope \"" + scope + "\" is not supported: one node at a time uses a volume of the driver skein");
  const std::string sharing = mode.text("Sharing");
  if (std::ranges::find(kSharings, std::string_view{sharing}) == kSharings.end())
    mode.complain("invalid Sharing: \"" + sharing + "\"");
  spec.set_sharing(sharing);
}

// "node2 (4s), node3 (no data)"
std::string copies_with_ages(const ShownVolume& shown) {
  std::string text;
  const auto add = [&text](const std::string& copy) { text += (text.empty() ? "" : ", ") + copy; };
  if (shown.status == nullptr) {
    for (const VolumeCopy& copy : shown.state->copies()) add(copy.hostname());
    return text;
  }
  // The ages come from the owner, which knows none without its pool.
  const char* no_age = shown.status->pool_bytes() == 0 && !shown.state->has_opening() ? "age unknown" : "no data";
  for (const VolumeCopyStatus& copy : shown.status->copies()) {
    const std::string age = copy.data_at_ns() == 0 ? no_age : whole_seconds(copy_age_ns(copy, shown.now));
    add(copy.hostname() + " (" + age + (copy.reachable() ? ")" : "; unreachable)"));
  }
  return text;
}

Json volume_copies_json(const ShownVolume& shown) {
  Json out = Json::array();
  for (const VolumeCopy& copy : shown.state->copies()) {
    Json each{{"Node", copy.hostname()}, {"NodeID", copy.node_id()}, {"Standby", copy.standby_index() != 0}};
    if (shown.status != nullptr)
      for (const VolumeCopyStatus& seen : shown.status->copies()) {
        if (seen.node_id() != copy.node_id()) continue;
        each["Reachable"] = seen.reachable();
        put(each, "Error", seen.error());
        if (seen.data_at_ns() == 0) continue;
        each["DataAt"] = time_json(seen.data_at_ns());
        each["AgeSeconds"] = copy_age_ns(seen, shown.now) / kSecondNs;
      }
    out.push_back(std::move(each));
  }
  return out;
}

Json volume_status_json(const ShownVolume& shown) {
  const ClusterVolume& state = *shown.state;
  Json out{{"Owner", state.owner_hostname()},
           {"OwnerID", state.owner()},
           {"Epoch", state.epoch()},
           {"Copies", volume_copies_json(shown)},
           {"MissingCopies", missing_copies(shown)},
           {"Snapshots", state.snapshots_size()}};
  if (shown.status != nullptr) {
    put(out, "UsedBytes", shown.status->used_bytes());
    put(out, "PoolBytes", shown.status->pool_bytes());
  }
  if (state.has_move()) {
    Json move{{"To", state.move().to_hostname()}, {"Phase", move_phase_name(state.move().phase())}};
    if (shown.status != nullptr) put(move, "Bytes", shown.status->progress().bytes());
    out[state.move().has_restores() ? "Restore" : "Move"] = std::move(move);
  }
  put(out, "MoveFailure", state.move_failure());
  if (!state.backup().id().empty())
    out["Backup"] = Json{{"ID", state.backup().id()}, {"DataAt", time_json(state.backup().data_at_ns())}};
  put(out, "Problem", volume_problem(shown));
  return out;
}

Json docker_cluster_volume_json(const ShownVolume& shown) {
  const ClusterVolume& state = *shown.state;
  const VolumeSpec& spec = state.spec();
  const std::int64_t size = volume::options_of(state).size_bytes;
  Json out = object_head(state);
  Json& shown_spec = out["Spec"] = Json::object();
  put(shown_spec, "Group", spec.group());
  shown_spec["AccessMode"] = Json{{"Scope", "single"},
                                  {"Sharing", spec.sharing().empty() ? std::string{"all"} : spec.sharing()},
                                  {"MountVolume", Json::object()}};
  if (size != 0) shown_spec["CapacityRange"] = Json{{"RequiredBytes", size}, {"LimitBytes", size}};
  shown_spec["Availability"] = volume_availability_name(spec.availability());
  if (shown.status != nullptr && shown.status->in_use() && !state.owner().empty()) {
    Json published{{"NodeID", state.owner()}, {"State", state.has_opening() ? "pending-publish" : "published"}};
    out["PublishStatus"].push_back(std::move(published));
  }
  Json& info = out["Info"] = Json::object();
  put(info, "CapacityBytes", size);
  info["VolumeID"] = state.id();
  return out;
}

}  // namespace

const VolumeStatus* find_volume_status(const VolumeStatusList& list, const std::string& volume_id) {
  for (const VolumeStatus& status : list.volumes())
    if (status.volume_id() == volume_id) return &status;
  return nullptr;
}

std::int64_t copy_age_ns(const VolumeCopyStatus& copy, WallTime now) {
  return copy.current() ? 0 : std::max<std::int64_t>(now.ns - copy.data_at_ns(), 0);
}

std::uint64_t missing_copies(const ShownVolume& shown) {
  const ClusterVolume& state = *shown.state;
  if (state.owner().empty() || state.removing()) return 0;
  const auto is_usable = [](const VolumeCopyStatus& copy) { return copy.data_at_ns() != 0 && copy.reachable(); };
  std::uint64_t present = 1 + static_cast<std::uint64_t>(state.copies_size());
  if (shown.status != nullptr)
    present = 1 + static_cast<std::uint64_t>(std::ranges::count_if(shown.status->copies(), is_usable));
  const std::uint64_t wanted = volume::options_of(state).copies;
  return wanted - std::min(wanted, present);
}

std::string volume_problem(const ShownVolume& shown) {
  std::string text = shown.status != nullptr ? shown.status->problem() : std::string{};
  if (shown.state->removing()) return text.empty() ? "it is being removed" : text;
  if (shown.cluster == nullptr) return text;
  const std::string of_backup = backup::problem(*shown.cluster, *shown.backup, *shown.state, shown.now);
  return text + (text.empty() || of_backup.empty() ? "" : "; ") + of_backup;
}

Json cluster_volume_to_json(const ShownVolume& shown) {
  const ClusterVolume& state = *shown.state;
  Json labels = labels_json(state.spec().labels());
  for (const char* key : {"skein.owner", "skein.copies", "skein.backup", "skein.problem"}) labels.erase(key);
  put(labels, "skein.owner", state.owner_hostname());
  put(labels, "skein.copies", copies_with_ages(shown));
  if (!state.backup().id().empty()) labels["skein.backup"] = whole_seconds(shown.now.ns - state.backup().data_at_ns());
  put(labels, "skein.problem", volume_problem(shown));
  return Json{{"ClusterVolume", docker_cluster_volume_json(shown)},
              {"CreatedAt", time_json(state.created_at_ns())},
              {"Driver", std::string{volume::kDriver}},
              {"Labels", std::move(labels)},
              {"Mountpoint", ""},
              {"Name", state.spec().name()},
              {"Options", labels_json(state.spec().options())},
              {"Scope", "global"},
              {"Status", volume_status_json(shown)}};
}

Result<Filters> parse_volume_filters(const std::string& json) {
  auto filters = Filters::parse(json, {"dangling", "driver", "label", "name"});
  if (!filters) return filters;
  if (const auto dangling = filters->flag("dangling", false); !dangling) return dangling.refusal();
  return filters;
}

bool cluster_volume_matches(const Filters& filters, const Json& shown) {
  if (const auto dangling = filters.flag("dangling", false); !dangling || *dangling) return false;
  Labels labels;
  for (const auto& item : shown.at("Labels").items()) {
    Label& label = *labels.Add();
    label.set_key(item.key());
    label.set_value(item.value().get<std::string>());
  }
  return filters.exact("driver", volume::kDriver) && filters.matches("name", shown.at("Name").get<std::string>()) &&
         filters.labels("label", labels);
}

VolumeSpec::Availability read_volume_availability(const JsonReader& cluster_volume_spec) {
  const JsonReader& from = cluster_volume_spec;
  const std::string text = (from.has("Availability") ? from : from.object("AccessMode")).text("Availability");
  for (const auto each : {VolumeSpec::ACTIVE, VolumeSpec::PAUSE, VolumeSpec::DRAIN})
    if (text == volume_availability_name(each)) return each;
  if (!text.empty()) from.complain("invalid Availability: \"" + text + "\"; use active, pause or drain");
  return VolumeSpec::ACTIVE;
}

void refuse_volume_changes(const JsonReader& given, const ClusterVolume& state) {
  const auto refuse = [&given](bool differs, const std::string& field) {
    if (differs) given.complain(field + " cannot be updated: only Availability can");
  };
  const auto is_other = [](const auto& value, const auto& kept) {
    return value != std::decay_t<decltype(value)>{} && value != kept;
  };
  const JsonReader mode = given.object("AccessMode");
  refuse(is_other(given.text("Group"), state.spec().group()), "Group");
  refuse(is_other(mode.text("Scope"), "single"), "Scope");
  refuse(is_other(mode.text("Sharing"), state.spec().sharing().empty() ? "all" : state.spec().sharing()), "Sharing");
  for (const JsonReader& holder : {given, mode}) {
    refuse_unsupported(holder, kVolumeUpdateUnsupported);
    for (const char* bound : {"RequiredBytes", "LimitBytes"})
      refuse(is_other(holder.object("CapacityRange").integer(bound), volume::options_of(state).size_bytes), bound);
  }
}

VolumeSpec volume_spec_from_json(const JsonReader& create_options) {
  VolumeSpec spec;
  spec.set_name(create_options.text("Name"));
  create_options.labels("Labels", spec.mutable_labels());
  create_options.labels("DriverOpts", spec.mutable_options());
  refuse_unsupported(create_options, kClusterVolumeUnsupported);
  const JsonReader from = create_options.object("ClusterVolumeSpec");
  const JsonReader mode = from.object("AccessMode");
  spec.set_group(from.text("Group"));
  spec.set_availability(read_volume_availability(from));
  read_volume_access_mode(mode, spec);
  read_volume_capacity((from.has("CapacityRange") ? from : mode).object("CapacityRange"), spec);
  return spec;
}

}  // namespace skein
