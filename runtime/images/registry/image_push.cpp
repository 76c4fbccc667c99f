#include "runtime/images/registry/image_push.h"

#include <fcntl.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "runtime/images/archive/byte_pipe.h"
#include "runtime/images/archive/gzip.h"
#include "runtime/images/digest.h"
#include "runtime/images/progress.h"
#include "runtime/images/store/files.h"

namespace skein::images {
namespace {

using nlohmann::json;

constexpr const char* kManifest = "application/vnd.docker.distribution.manifest.v2+json";
constexpr const char* kConfig = "application/vnd.docker.container.image.v1+json";
constexpr std::size_t kPushedPiece = std::size_t{128} << 10;
constexpr std::size_t kMountAttemptsMax = 3;  // for one layer, as in Docker
constexpr const char* kLayer = "application/vnd.docker.image.rootfs.diff.tar.gzip";

RegistryAccess for_writing(RegistryAccess access) {
  access.writes = true;
  return access;
}

bool is_gzip(const Descriptor& blob) { return blob.media_type.ends_with("gzip"); }

json described(const Descriptor& blob) {
  return {{"mediaType", blob.media_type}, {"size", blob.size}, {"digest", blob.digest}};
}

}  // namespace

Result<PushedTags> pushed_tags(const ImageIndex& index, const Reference& reference, bool all) {
  PushedTags tags;
  const std::string begins = reference.name() + ":";
  for (const auto& [name, id] : index.references.names)
    if (all ? name.starts_with(begins) : name == reference.text()) tags[name.substr(begins.size())] = id;
  if (!tags.empty()) return tags;
  if (all)
    return Refusal{Errc::not_found, "An image does not exist locally with the tag: " + reference.familiar_name()};
  return Refusal{Errc::not_found, "tag does not exist: " + reference.familiar()};
}

ImagePush::ImagePush(Content& content, RegistryAccess access, const Progress& progress)
    : content_{content},
      access_{std::move(access)},
      progress_{progress},
      known_{known_blobs(content)},
      registry_{for_writing(access_)},
      upload_{registry_} {}

Result<void> ImagePush::run(const PushedTags& tags) {
  tell_status(progress_, "The push refers to repository [" + access_.reference.name() + "]");
  if (auto r = registry_.connect(); !r) return r;
  for (const auto& [tag, id] : tags)
    if (auto r = push(tag, id); !r) return r;
  return {};
}

Result<void> ImagePush::push(const std::string& tag, const std::string& id) {
  const auto index = content_.index();
  const auto found = index->documents.find(id);
  if (found == index->documents.end()) return no_such_image(id);
  const ImageDocument& image = *found->second;
  for (const std::string& diff_id : image.image.diff_ids)
    if (!pushed_.contains(diff_id)) tell_status(progress_, "Preparing", short_id(diff_id));
  std::vector<Descriptor> layers;
  for (std::size_t i = 0; i < image.chains.size(); ++i) {
    auto layer = push_layer(image.chains[i], image.image.diff_ids[i]);
    if (!layer) return layer.refusal();
    layers.push_back(*std::move(layer));
  }
  const auto config = content_.blobs().read(id);
  if (!config) return config.refusal();
  const auto there = upload_.has(id);
  if (!there) return there.refusal();
  if (!*there)
    if (auto r = upload_.put_text({kConfig, id, config->size(), {}, {}}, *config); !r) return r;
  return push_manifest(tag, image, *config, layers);
}

// True: the registry has the blob already, or has copied it from another of its repositories.
Result<bool> ImagePush::is_there(const std::string& id, const KnownBlob& known) {
  auto there = upload_.has(known.blob.digest);
  if (!there) return there;
  if (*there) {
    tell_status(progress_, "Layer already exists", id);
    return true;
  }
  std::set<std::string> tried;
  for (const Reference& from : known.repositories) {
    if (from.domain != access_.reference.domain || from.path == access_.reference.path) continue;
    if (tried.size() == kMountAttemptsMax) break;
    if (!tried.insert(from.path).second) continue;
    auto mounted = upload_.mount(known.blob.digest, from.path);
    if (!mounted) return mounted;
    if (!*mounted) continue;
    tell_status(progress_, "Mounted from " + from.path, id);
    return true;
  }
  return false;
}

Result<Descriptor> ImagePush::push_layer(const std::string& chain, const std::string& diff_id) {
  if (const auto done = pushed_.find(diff_id); done != pushed_.end()) return done->second;
  const std::string id = short_id(diff_id);
  if (const auto known = known_.find(diff_id); known != known_.end() && is_gzip(known->second.blob)) {
    const auto there = is_there(id, known->second);
    if (!there) return there.refusal();
    if (*there) return pushed_[diff_id] = {kLayer, known->second.blob.digest, known->second.blob.size, {}, {}};
  }
  const ScratchPath file = content_.scratch().path("push");
  auto packed = compress(chain, diff_id, file.str());
  if (!packed) return packed;
  const auto there = upload_.has(packed->digest);
  if (!there) return there.refusal();
  if (!*there) {
    Meter meter{progress_, "Pushing", id, packed->size};
    if (auto r = upload_.put_file(*packed, file.str(), [&](std::uint64_t sent) { meter.at(sent); }); !r)
      return r.refusal();
  }
  tell_status(progress_, *there ? "Layer already exists" : "Pushed", id);
  return pushed_[diff_id] = *packed;
}

Result<Descriptor> ImagePush::compress(const std::string& chain, const std::string& diff_id, const std::string& file) {
  const auto archive = content_.layers().archive(chain, diff_id);
  if (!archive) return archive.refusal();
  const auto fd = open_file(file, O_WRONLY | O_CREAT | O_EXCL);
  if (!fd) return fd.refusal();
  Sha256 hash;
  std::uint64_t size = 0;
  GzipWriter gzip{[&](std::string_view packed) {
    hash.update(packed);
    size += packed.size();
    return write_all(fd->get(), packed, file);
  }};
  const ByteSource bytes = read_ahead(archive->bytes);
  std::vector<char> block(kPushedPiece);
  for (;;) {
    const auto n = bytes(block.data(), block.size());
    if (!n) return n.refusal();
    if (*n == 0) break;
    if (auto r = gzip.write({block.data(), *n}); !r) return r.refusal();
  }
  if (auto r = gzip.finish(); !r) return r.refusal();
  return Descriptor{kLayer, hash.digest(), size, {}, {}};
}

Result<void> ImagePush::push_manifest(const std::string& tag, const ImageDocument& image, const std::string& config,
                                      const std::vector<Descriptor>& layers) {
  json wanted = {{"schemaVersion", 2},
                 {"mediaType", kManifest},
                 {"config", described({kConfig, image.image.id, config.size(), {}, {}})},
                 {"layers", json::array()}};
  for (const Descriptor& layer : layers) wanted["layers"].push_back(described(layer));
  std::string text = wanted.dump(3), media_type = kManifest;
  const auto index = content_.index();
  const auto before = index->references.images.find(image.image.id);
  const auto kept = before == index->references.images.end() || before->second.empty()
                        ? Result<std::string>{Refusal{}}
                        : content_.blobs().read(before->second);
  const auto manifest = kept ? parse_manifest(*kept, "") : Result<Manifest>{Refusal{}};
  const auto same = [](const Descriptor& a, const Descriptor& b) { return a.digest == b.digest; };
  if (manifest && std::equal(manifest->parts.begin(), manifest->parts.end(), layers.begin(), layers.end(), same)) {
    text = *kept;
    media_type = manifest->media_type;
  }
  if (auto r = upload_.put_manifest(tag, media_type, text); !r) return r;
  const std::string digest = sha256_of(text);
  if (content_.index()->documents.contains(image.image.id)) {  // otherwise this would restore a removed image
    Lease lease{content_};
    lease.add(digest);
    if (auto r = content_.blobs().put(text); !r) return r.refusal();
    if (auto r = content_.add({config, digest, {}, {access_.reference.name() + "@" + digest}, ""}); !r)
      return r.refusal();
    const auto follow_registry = [&, name = access_.reference.name() + ":" + tag](References& references) {
      const auto named = references.names.find(name);
      if (named != references.names.end() && named->second == image.image.id) references.own[name] = false;
      return Result<void>{};
    };
    if (auto r = content_.change(follow_registry); !r) return r;
  }
  tell_status(progress_, tag + ": digest: " + digest + " size: " + std::to_string(text.size()));
  progress_({{"progressDetail", json::object()}, {"aux", {{"Tag", tag}, {"Digest", digest}, {"Size", text.size()}}}});
  return {};
}

}  // namespace skein::images
