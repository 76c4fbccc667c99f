#include "runtime/images/manifest.h"

#include <sys/utsname.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "events/base/ascii.h"
#include "runtime/images/digest.h"
#include "runtime/images/json_read.h"

namespace skein::images {
namespace {

using nlohmann::json;

const std::string kOciIndex = "application/vnd.oci.image.index.v1+json";
const std::string kOciManifest = "application/vnd.oci.image.manifest.v1+json";
const std::string kDockerList = "application/vnd.docker.distribution.manifest.list.v2+json";
const std::string kDockerManifest = "application/vnd.docker.distribution.manifest.v2+json";
constexpr std::size_t kPartsMax = 10'000;

Result<Descriptor> read_descriptor(const json& from) {
  Descriptor descriptor{text_at(from, "mediaType"), text_at(from, "digest"), number_at(from, "size"), {}, {}};
  if (!is_sha256(descriptor.digest))
    return Refusal{Errc::invalid, "invalid manifest: a descriptor has no sha256 digest"};
  const json& platform = member(from, "platform");
  descriptor.platform = {text_at(platform, "os"), text_at(platform, "architecture"), text_at(platform, "variant")};
  const json& annotations = member(from, "annotations");
  if (!annotations.is_object()) return descriptor;
  for (const auto& item : annotations.items()) descriptor.annotations[item.key()] = text_of(item.value());
  return descriptor;
}

std::string guessed_media_type(const json& document) {
  const std::string said = text_at(document, "mediaType");
  if (!said.empty()) return said;
  if (member(document, "manifests").is_array()) return kOciIndex;
  return member(document, "layers").is_array() ? kOciManifest : "";
}

Result<void> read_parts(const json& from, Manifest& into) {
  if (!from.is_array() || from.size() > kPartsMax) return Refusal{Errc::invalid, "invalid manifest: no list of parts"};
  for (const auto& part : from) {
    auto descriptor = read_descriptor(part);
    if (!descriptor) return descriptor.refusal();
    into.parts.push_back(*std::move(descriptor));
  }
  return {};
}

// Docker leaves the usual variant out or not.
std::string plain_variant(const Platform& platform) {
  if (platform.architecture == "arm") return platform.variant.empty() ? "v7" : platform.variant;
  const char* usual = platform.architecture == "arm64" ? "v8" : "v1";
  return platform.variant == usual ? "" : platform.variant;
}

bool is_same(const Platform& a, const Platform& b) {
  return a.os == b.os && a.architecture == b.architecture && plain_variant(a) == plain_variant(b);
}

// "v7", "v6", "v5": the variants below `newest`.
void add_older(const Platform& machine, const char* architecture, char newest, char oldest,
               std::vector<Platform>& out) {
  for (char version = static_cast<char>(newest - 1); version >= oldest; --version)
    out.push_back({machine.os, architecture, std::string{"v"} + version});
}

// What a machine of this platform can run, best first. Source: containerd platforms.Only.
std::vector<Platform> runnable_on(const Platform& machine) {
  std::vector<Platform> out{machine};
  const std::string variant = plain_variant(machine);
  const std::string& architecture = machine.architecture;
  if (architecture == "arm") add_older(machine, "arm", variant.back(), '5', out);
  if (architecture == "arm64") add_older(machine, "arm", '9', '5', out);
  if (architecture == "amd64" && !variant.empty()) add_older(machine, "amd64", variant.back(), '1', out);
  if (architecture == "amd64") out.push_back({machine.os, "386", ""});
  return out;
}

}  // namespace

std::string Platform::text() const { return os + "/" + architecture + (variant.empty() ? "" : "/" + variant); }

Result<Manifest> parse_manifest(const std::string& bytes, const std::string& media_type) {
  const auto read = read_json(bytes);
  if (!read) return Refusal{Errc::invalid, "invalid manifest: " + read.refusal().text};
  const json& document = *read;
  if (!document.is_object()) return Refusal{Errc::invalid, "invalid manifest: not a JSON object"};
  const std::string type = media_type.substr(0, media_type.find(';'));
  Manifest manifest;
  const bool is_known = type == kOciIndex || type == kOciManifest || type == kDockerList || type == kDockerManifest;
  manifest.media_type = is_known ? type : guessed_media_type(document);
  manifest.is_index = manifest.media_type == kOciIndex || manifest.media_type == kDockerList;
  if (!manifest.is_index && manifest.media_type != kOciManifest && manifest.media_type != kDockerManifest) {
    return Refusal{Errc::invalid, "unsupported manifest media type and no default available: " +
                                      (manifest.media_type.empty() ? type : manifest.media_type)};
  }
  if (auto r = read_parts(member(document, manifest.is_index ? "manifests" : "layers"), manifest); !r)
    return r.refusal();
  if (manifest.is_index) return manifest;
  auto config = read_descriptor(member(document, "config"));
  if (!config) return config.refusal();
  manifest.config = *std::move(config);
  return manifest;
}

bool runs_on(const Platform& offered, const Platform& wanted) {
  if (offered.os.empty()) return true;
  if (offered.os != wanted.os || offered.architecture != wanted.architecture) return false;
  return wanted.variant.empty() || plain_variant(offered) == plain_variant(wanted);
}

Result<Descriptor> choose_platform(const Manifest& index, const Platform& wanted) {
  CHECK(index.is_index);
  for (const Platform& platform : runnable_on(wanted))
    for (const Descriptor& part : index.parts)
      if (is_same(part.platform, platform)) return part;
  const auto found = std::find_if(index.parts.begin(), index.parts.end(),
                                  [&](const Descriptor& part) { return runs_on(part.platform, wanted); });
  if (found != index.parts.end()) return *found;
  return Refusal{Errc::not_found, "no matching manifest for " + wanted.text() + " in the manifest list entries"};
}

Platform this_platform() {
  struct utsname name {};
  CHECK(::uname(&name) == 0);
  const std::string machine = name.machine;
  if (machine == "x86_64") return {"linux", "amd64", ""};
  if (machine == "aarch64") return {"linux", "arm64", ""};
  if (machine.starts_with("armv7")) return {"linux", "arm", "v7"};
  if (machine.starts_with("armv6")) return {"linux", "arm", "v6"};
  return {"linux", machine, ""};
}

// "arm64" is for this machine's system, and "linux" for its processors.
static std::vector<std::string> completed(const std::string& part) {
  constexpr std::array<std::string_view, 13> kProcessors{"386",     "amd64",   "x86_64",  "x86-64",   "arm",
                                                         "arm64",   "aarch64", "loong64", "mips64le", "ppc64le",
                                                         "riscv64", "s390x",   "wasm"};
  const Platform here = this_platform();
  for (const char* system : {"linux", "darwin", "freebsd", "macos", "windows"})
    if (part == system) return {part, here.architecture};
  const bool known = std::find(kProcessors.begin(), kProcessors.end(), part) != kProcessors.end();
  return known ? std::vector<std::string>{here.os, part} : std::vector<std::string>{part};
}

Result<Platform> parse_platform(const std::string& text) {
  if (text.empty()) return this_platform();
  std::string rest = lower_case(text);
  if (rest.find_first_not_of(" /") == std::string::npos)
    return Refusal{Errc::invalid, "\"\" is an invalid OS component of \"" + text + "\": invalid argument"};
  if (rest.find(',') != std::string::npos)
    return Refusal{Errc::invalid, "\"" + text + "\": name one platform; images for several are not supported"};
  if (rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-./()+") != std::string::npos)
    return Refusal{Errc::invalid, "\"" + text + "\": unknown operating system or architecture: invalid argument"};
  std::vector<std::string> parts;
  for (std::size_t at = 0; at <= rest.size();) {
    const std::size_t end = std::min(rest.find('/', at), rest.size());
    parts.push_back(rest.substr(at, end - at));
    at = end + 1;
  }
  if (parts.size() == 1) parts = completed(parts.front());
  const bool has_gap = std::any_of(parts.begin(), parts.end(), [](const auto& part) { return part.empty(); });
  if (parts.size() < 2 || parts.size() > 3 || has_gap) {
    return Refusal{Errc::invalid, "\"" + text + "\": unknown operating system or architecture: invalid argument"};
  }
  Platform platform{parts[0], parts[1], parts.size() == 3 ? parts[2] : ""};
  if (platform.architecture == "x86_64" || platform.architecture == "x86-64") platform.architecture = "amd64";
  if (platform.architecture == "aarch64") platform.architecture = "arm64";
  return platform;
}

}  // namespace skein::images
