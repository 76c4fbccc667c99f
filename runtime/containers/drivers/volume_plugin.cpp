#include "runtime/containers/drivers/volume_plugin.h"

#include <fmt/format.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "runtime/containers/drivers/plugin_answers.h"
#include "runtime/plugins/docker_plugin.h"

namespace skein {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kVolumeKind = "VolumeDriver";
// The time for a start, for Get, and for Create and Mount is dockerd's.
constexpr seconds kPluginStartTime{15}, kShortAnswerTime{5}, kListTime{15}, kGetTime{60}, kChangeTime{120};
constexpr milliseconds kConnectPause{200};
constexpr std::size_t kListBytesMax = std::size_t{16} << 20;

PluginRequest volume_request(const char* call, const nlohmann::json& body, seconds timeout) {
  return {std::string{kVolumeKind} + "." + call, body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace),
          timeout};
}

template <class T>
Result<T> of_method(const std::string& method, Result<T> result) {
  if (result) return result;
  return Refusal{result.refusal().code, method + ": " + result.refusal().text};
}

}  // namespace

Result<nlohmann::json> VolumePlugin::send(PluginRequest request, const Volume& volume, Patience patience) const {
  using Kind = PluginReply::Kind;
  if (patience == Patience::short_answer) request.timeout = kShortAnswerTime;
  const auto deadline = std::chrono::steady_clock::now() + (patience == Patience::start ? kPluginStartTime : seconds{});
  for (;;) {
    const Result<PluginAddress> address = find_plugin(name_, folders_);
    const PluginReply reply =
        address ? post_to_plugin(*address, request, gate_) : PluginReply{Kind::unsent, address.refusal().text};
    if (reply.kind == Kind::lost)
      return Refusal{Errc::outcome_unknown,
                     fmt::format("{}: no valid answer from plugin {}: {}", request.method, name_, reply.text)};
    if (reply.kind != Kind::unsent)
      return of_method(request.method, read_plugin_answer(reply.text, reply.kind == Kind::answered, volume.options));
    if (std::chrono::steady_clock::now() >= deadline || !gate_.wait_for(kConnectPause))
      return Refusal{Errc::unavailable,
                     fmt::format("{}: cannot reach plugin {}: {}", request.method, name_, reply.text)};
  }
}

// Capabilities is optional: a plugin that refuses it has the scope local.
Result<VolumePlugin::Manifest> VolumePlugin::read_manifest(Patience patience) const {
  const Result<nlohmann::json> kinds = send({"Plugin.Activate", "", kListTime}, {}, patience);
  if (!kinds) return kinds.refusal();
  if (!plugin_implements(*kinds, kVolumeKind)) return Manifest{};
  const auto scope = send(volume_request("Capabilities", nlohmann::json::object(), kListTime), {}, patience);
  if (!scope && scope.refusal().code == Errc::unavailable) return scope.refusal();
  return Manifest{true, scope && has_global_scope(*scope)};
}

Result<void> VolumePlugin::activate(Patience patience) {
  if (!manifest_.get()) {
    const Result<Manifest> manifest = read_manifest(patience);
    if (!manifest) return Refusal{Errc::unavailable, manifest.refusal().text};
    manifest_.set(*manifest);
    if (manifest->has_volumes) on_active_();
  }
  if (is_active()) return {};
  return Refusal{Errc::unimplemented, not_implemented_by(name_, kVolumeKind)};
}

bool VolumePlugin::is_active() const {
  const auto manifest = manifest_.get();
  return manifest && manifest->has_volumes;
}

bool VolumePlugin::is_of_other_kind() const {
  const auto manifest = manifest_.get();
  return manifest && !manifest->has_volumes;
}

Result<nlohmann::json> VolumePlugin::call(PluginRequest request, const Volume& volume, Patience patience) {
  if (const Result<void> active = activate(patience); !active) return active.refusal();
  return send(std::move(request), volume, patience);
}

Volume VolumePlugin::as_own(Volume volume) const {
  volume.driver = name_;
  volume.is_global = manifest_.get()->is_global;
  return volume;
}

// The protocol has no code for a missing volume, so every error that the plugin reports counts as one.
Result<Volume> VolumePlugin::get(const Volume& volume, Patience patience) {
  const auto answer = call(volume_request("Get", {{"Name", volume.name}}, kGetTime), volume, patience);
  if (answer) return of_method("VolumeDriver.Get", with_plugin_details(as_own(volume), *answer));
  const Refusal& why = answer.refusal();
  return Refusal{why.code == Errc::fault ? Errc::not_found : why.code, why.text};
}

Result<std::vector<Volume>> VolumePlugin::list() {
  PluginRequest request = volume_request("List", nlohmann::json::object(), kListTime);
  request.answer_max = kListBytesMax;
  const auto answer = call(std::move(request), {}, Patience::answer);
  if (!answer) return answer.refusal();
  Result<std::vector<Volume>> volumes = of_method("VolumeDriver.List", listed_by_plugin(*answer));
  if (volumes)
    for (Volume& volume : *volumes) volume = as_own(std::move(volume));
  return volumes;
}

Result<void> VolumePlugin::create(const Volume& volume) {
  const nlohmann::json body{{"Name", volume.name}, {"Opts", volume.options}};
  return without_value(call(volume_request("Create", body, kChangeTime), volume, Patience::start));
}

Result<void> VolumePlugin::remove(const Volume& volume) {
  return without_value(call(volume_request("Remove", {{"Name", volume.name}}, kChangeTime), volume, Patience::start));
}

Result<std::string> VolumePlugin::mount(const Volume& volume, const std::string& id) {
  const nlohmann::json body{{"Name", volume.name}, {"ID", id}};
  const auto answer = call(volume_request("Mount", body, kChangeTime), volume, Patience::start);
  if (!answer) return answer.refusal();
  return plugin_text(*answer, "Mountpoint");
}

Result<void> VolumePlugin::unmount(const Volume& volume, const std::string& id, Patience patience) {
  const nlohmann::json body{{"Name", volume.name}, {"ID", id}};
  return without_value(call(volume_request("Unmount", body, kChangeTime), volume, patience));
}

}  // namespace skein
