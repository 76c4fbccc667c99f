#include "tools/skein/migrate/image_copy.h"

#include <fmt/format.h>

#include "events/base/text_encoding.h"
#include "tools/skein/client/image_pull.h"
#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

Result<void> post(EngineClient& engine, const std::string& path) {
  const auto done = engine.post(path);
  return done ? Result<void>{} : done.refusal();
}

Result<void> load_from(EngineClient& from, EngineClient& to, const Json& image, const Transferred& told) {
  std::string names;
  for (const Json& tag : part(image, "Tags")) names += "&names=" + percent_encode(tag.get<std::string>());
  if (names.empty()) names = "&names=" + percent_encode(text_part(image, "Id"));
  return transfer(download_of(from, {.path = "/images/get?" + names.substr(1)}), to,
                  {.method = "POST", .path = "/images/load?quiet=true", .content_type = "application/x-tar"}, told);
}

}  // namespace

Result<void> copy_image(EngineClient& from, EngineClient& to, const MigrationStep& step, const Transferred& told) {
  const Json& image = step.body;
  std::string here = text_part(image, "Here");
  const bool is_here = !here.empty();
  if (!is_here) {
    if (auto done = load_from(from, to, image, told); !done) return done;
    here = part(image, "Tags").empty() ? text_part(image, "Id") : part(image, "Tags").front().get<std::string>();
  }
  for (const Json& each : part(image, "Tags")) {
    const auto [name, tag] = split_tag(each.get<std::string>());
    if (!is_here) break;  // the archive contained the name
    auto named = post(to, fmt::format("/images/{}/tag?repo={}&tag={}", here, percent_encode(name), tag));
    if (!named) return named;
  }
  for (const Json& each : part(image, "Digests")) {
    const std::string name = each.get<std::string>();
    const std::size_t at = name.find('@');
    auto named = post(to, fmt::format("/images/{}/tag?repo={}&tag={}", here, percent_encode(name.substr(0, at)),
                                      percent_encode(name.substr(at + 1))));
    if (!named) return named;
  }
  return {};
}

}  // namespace skein::cli
