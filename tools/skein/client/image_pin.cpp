#include "tools/skein/client/image_pin.h"

#include "tools/skein/flags/credentials.h"

namespace skein::cli {
namespace {

// Nodes and images name the ARM variants differently, so docker requires no architecture for them.
void put_platforms(const Json& platforms, Placement& placement) {
  placement.clear_platforms();
  for (const Json& each : platforms) {
    Platform& platform = *placement.add_platforms();
    const std::string architecture = each.value("architecture", std::string{});
    if (architecture != "arm") platform.set_architecture(architecture);
    platform.set_os(each.value("os", std::string{}));
  }
}

}  // namespace

void pin_image(Session& session, ServiceSpec& spec) {
  std::string& image = *spec.mutable_task()->mutable_container()->mutable_image();
  const auto found = session.engine().ask(
      {.path = "/distribution/" + image + "/json", .registry_auth = registry_auth_for(session.console, image)});
  if (!found) return;
  if (const Json platforms = found->value("Platforms", Json::array()); !platforms.empty())
    put_platforms(platforms, *spec.mutable_task()->mutable_placement());
  if (image.find('@') != std::string::npos) return;
  const std::string last = image.substr(image.rfind('/') + 1);
  if (last.find(':') == std::string::npos) image += ":latest";
  image += "@" + found->at("Descriptor").value("digest", std::string{});
}

}  // namespace skein::cli
