// The made-up images of world.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

#include "tests/runtime/api/world.h"

namespace skein {

Result<void> FakeImages::login(const std::string& registry, const RegistryCredentials& credentials) {
  asked += "login " + registry + " " + credentials.username + ":" + credentials.password + "\n";
  if (credentials.password != "right") return Refusal{Errc::unauthenticated, "incorrect username or password"};
  return {};
}

Result<Image> FakeImages::find(const std::string& reference) const {
  for (const Image& image : images) {
    if (reference.starts_with("sha256:") && image.id.starts_with(reference)) return image;
    for (const std::string& tag : image.tags)
      if (tag == reference) return image;
  }
  return Refusal{Errc::not_found, "No such image: " + reference};
}
Result<nlohmann::json> FakeImages::history(const std::string&) const { return nlohmann::json::array(); }
Result<void> FakeImages::load(const ByteSource& archive, const Progress& progress) {
  progress({{"status", "Loading layer"}, {"id", "1"}});
  std::array<char, 65536> piece;
  while (true) {
    auto count = archive(piece.data(), piece.size());
    if (!count) return count.refusal();
    if (*count == 0) break;
    loaded_bytes += *count;
  }
  progress({{"stream", "Loaded image: bb:1\n"}});
  return {};
}
Result<std::string> FakeImages::import(const ByteSource&, const ImageImport& wanted) {
  asked += fmt::format("import {} {} {} {}{}\n", wanted.repository, wanted.tag, fmt::join(wanted.changes, ","),
                       wanted.message, wanted.platform);
  return std::string{"sha256:new"};
}
Result<void> FakeImages::tag(const std::string& reference, const std::string& repository, const std::string& tag) {
  asked += fmt::format("tag {} {} {}\n", reference, repository, tag);
  if (reference == "sha256:made") return {};  // derive()'s
  auto image = find(reference);
  if (!image) return image.refusal();
  return {};
}
Result<RemovedImage> FakeImages::remove(const std::string& reference, bool force,
                                        const std::function<std::string(const std::string&)>&) {
  asked += fmt::format("remove {} {}\n", reference, force);
  auto image = find(reference);
  if (!image) return image.refusal();
  return RemovedImage{{reference}, {image->id}};
}
Result<std::string> FakeImages::pull(const PullRequest& request, const Progress& progress) {
  asked += fmt::format("pull {} {} {}\n", request.reference, request.platform, request.credentials.username);
  if (request.reference == "gone:1") return Refusal{Errc::not_found, "manifest for gone:1 not found: manifest unknown"};
  progress({{"status", "Pulling from library/bb"}, {"id", "1"}});
  if (request.reference == "broken:1") return Refusal{Errc::fault, "unexpected EOF"};
  progress({{"status", "Status: Downloaded newer image for bb:1"}});
  return std::string{"sha256:dcb8"};
}
Result<void> FakeImages::push(const PushRequest& request, const Progress& progress) {
  asked += fmt::format("push {} {} {}\n", request.reference, request.all_tags, request.credentials.username);
  progress({{"status", "The push refers to repository [docker.io/library/bb]"}});
  return {};
}
Result<void> FakeImages::save(const std::vector<std::string>& references,
                              const std::function<bool(std::string_view)>& sink) {
  asked += fmt::format("save {}\n", fmt::join(references, ","));
  sink("a tar");
  return {};
}
Result<std::string> FakeImages::derive(const DerivedImage& wanted) {
  asked += fmt::format("derive {} {} {} {} {}\n", wanted.base, wanted.config_json, wanted.comment, wanted.author,
                       fmt::join(wanted.names, ","));
  return std::string{"sha256:made"};
}
Result<Distribution> FakeImages::distribution(const PullRequest& request) {
  asked += fmt::format("distribution {}\n", request.credentials.username);
  if (request.reference.starts_with("multi:1"))
    return Distribution{
        "application/vnd.oci.image.index.v1+json", "sha256:feed", 7, {{"amd64", "linux"}, {"arm", "linux"}}};
  return Refusal{Errc::not_found, "no basic auth credentials for " + request.reference};
}

}  // namespace skein
