#include "runtime/images/store/local_image_store.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <set>

#include "events/base/clock.h"
#include "runtime/attempts/caught.h"
#include "runtime/images/archive/archive_loader.h"
#include "runtime/images/archive/image_derivation.h"
#include "runtime/images/archive/manifest_proof.h"
#include "runtime/images/archive/rootfs_import.h"
#include "runtime/images/digest.h"
#include "runtime/images/json_read.h"
#include "runtime/images/reference.h"
#include "runtime/images/registry/archive_recovery.h"
#include "runtime/images/registry/image_pull.h"
#include "runtime/images/registry/image_push.h"
#include "runtime/images/registry/registry_trust.h"
#include "runtime/images/registry/tag_list.h"
#include "runtime/system/either_stop.h"

namespace skein {
namespace images {
namespace {

using nlohmann::json;

std::vector<std::string> familiar(const std::vector<std::string>& normal) {
  std::vector<std::string> names;
  for (const auto& name : normal) names.push_back(familiar_reference(name));
  std::sort(names.begin(), names.end());
  return names;
}

json history_line(const HistoryStep& step, std::uint64_t size) {
  return {{"Id", "<missing>"},
          {"Created", unix_seconds(step.created)},
          {"CreatedBy", step.created_by},
          {"Tags", nullptr},
          {"Size", size},
          {"Comment", step.comment}};
}

// Refuses names that nobody could tell from an id.
Result<std::string> tag_target(const std::string& repository, const std::string& tag) {
  auto reference = parse_reference(repository);
  if (!reference) return reference.refusal();
  if (!reference->digest.empty()) return Refusal{Errc::invalid, "refusing to create a tag with a digest reference"};
  if (!tag.empty() && !is_tag(tag)) return Refusal{Errc::invalid, "invalid tag format"};
  if (!tag.empty()) reference->tag = tag;
  if (reference->tag.empty()) reference->tag = "latest";
  if (reference->familiar_name() == "sha256") {
    return Refusal{Errc::invalid, "refusing to create an ambiguous tag using digest algorithm as name"};
  }
  return reference->text();
}

Result<std::string> digest_target(const std::string& repository, const std::string& digest) {
  const auto reference = parse_reference(repository);
  return reference ? Result<std::string>{reference->name() + "@" + digest} : reference.refusal();
}

Result<Distribution> describe(RegistryClient& registry, const ServedManifest& top) {
  Distribution distribution{top.manifest.media_type, top.digest, top.bytes.size(), {}};
  if (top.manifest.is_index) {
    for (const auto& part : top.manifest.parts) {
      if (!part.platform.os.empty()) distribution.platforms.emplace_back(part.platform.architecture, part.platform.os);
    }
    return distribution;
  }
  auto config = registry.small_blob(top.manifest.config);
  if (!config) return config.refusal();
  const json document = parse_json(*config);
  distribution.platforms.emplace_back(text_at(document, "architecture"), text_at(document, "os"));
  return distribution;
}

}  // namespace

LocalImageStore::LocalImageStore(Options options, std::unique_ptr<Content> content)
    : options_{std::move(options)}, registries_{options_.registries}, content_{std::move(content)} {}

void LocalImageStore::set_registries(RegistrySettings settings) { registries_.set(std::move(settings)); }

void LocalImageStore::note_task_use(const std::string& id, const std::string& service, WallTime at) {
  kept_.note_use(id, service, at);
}

void LocalImageStore::set_retention(const PruneRules& retention) { kept_.set_retention(retention); }

std::map<std::string, KeptImage> LocalImageStore::kept(WallTime now) const {
  const auto index = content_->index();
  std::vector<std::string> ids;
  for (const auto& [id, document] : index->documents) ids.push_back(id);
  return kept_.among(ids, now);
}

std::map<std::string, LocalImageStore::Names> LocalImageStore::names_by_image(const References& references) {
  std::map<std::string, Names> all;
  for (const auto& [name, id] : references.names) all[id].tags.push_back(name);
  for (const auto& [digest, id] : references.digests) all[id].digests.push_back(digest);
  for (const auto& [id, parent] : references.parents) all[parent].is_base = true;
  return all;
}

Image LocalImageStore::view(const ImageIndex& index, const ImageDocument& document, const Names& names,
                            LayerSizes& sizes) const {
  Image image = document.image;
  image.tags = familiar(names.tags);
  image.digests = familiar(names.digests);
  image.parent = index.references.parent_of(image.id);
  if (const auto tagged = index.references.tagged.find(image.id); tagged != index.references.tagged.end())
    image.last_tagged = tagged->second;
  image.intermediate = names.is_base && names.tags.empty() && names.digests.empty();
  for (const auto& chain : document.chains) {
    const auto [known, is_new] = sizes.try_emplace(chain, 0);  // a layer that went missing is layers()'s to report
    if (is_new)
      if (const auto size = content_->layers().size_bytes(chain)) known->second = *size;
    image.layer_bytes.push_back(known->second);
    image.size_bytes += image.layer_bytes.back();
  }
  return image;
}

std::vector<Image> LocalImageStore::list() const {
  const auto index = content_->index();
  auto names = names_by_image(index->references);
  LayerSizes sizes;
  std::vector<Image> images;
  for (const auto& [id, document] : index->documents) images.push_back(view(*index, *document, names[id], sizes));
  std::stable_sort(images.begin(), images.end(),
                   [](const Image& a, const Image& b) { return a.created_s > b.created_s; });
  return images;
}

std::size_t LocalImageStore::count() const { return content_->index()->documents.size(); }

Result<Image> LocalImageStore::find(const std::string& reference) const {
  const auto index = content_->index();
  auto id = index->resolve(reference);
  if (!id) return id.refusal();
  if (auto usable = index->check_usable(*id); !usable) return usable.refusal();
  const References& all = index->references;
  const auto last = last_found_.get();
  const bool is_same = last->image_id == *id && last->index.lock() == index;
  LayerSizes sizes = is_same ? last->sizes : LayerSizes{};
  Image image = view(*index, *index->documents.at(*id),
                     {all.names_of(*id), all.digests_of(*id), all.is_intermediate(*id)}, sizes);
  std::erase_if(sizes, [](const auto& layer) { return layer.second == 0; });  // its file may have been unreadable
  if (!is_same) last_found_.set({index, *id, std::move(sizes)});
  const Result<Reference> name = parse_tagged_reference(reference);
  const std::string text = name ? name->text() : std::string{};
  image.named_at = all.named_at(text);
  if (all.is_own(text)) image.own_since = std::max(image.named_at, WallTime{1});
  return image;
}

std::string LocalImageStore::id_of(const std::string& reference) const {
  const auto id = content_->index()->resolve(reference);
  return id ? *id : "";
}

Result<nlohmann::json> LocalImageStore::history(const std::string& reference) const {
  const auto index = content_->index();
  auto id = index->resolve(reference);
  if (!id) return id.refusal();
  if (auto usable = index->check_usable(*id); !usable) return usable.refusal();
  const ImageDocument& document = *index->documents.at(*id);
  json lines = json::array();
  std::size_t layer = 0;
  for (const auto& step : document.history) {
    std::uint64_t size = 0;
    if (!step.empty_layer && layer < document.chains.size()) {
      if (const auto known = content_->layers().size_bytes(document.chains[layer++])) size = *known;
    }
    lines.insert(lines.begin(), history_line(step, size));
  }
  if (lines.empty()) return lines;
  lines[0]["Id"] = *id;
  const auto tags = familiar(index->references.names_of(*id));
  if (!tags.empty()) lines[0]["Tags"] = tags;
  return lines;
}

Result<void> LocalImageStore::load(const ByteSource& archive, const Progress& progress) {
  auto loaded = ArchiveLoader{*content_, progress}.load(archive);
  if (!loaded) content_->collect();  // what it had unpacked so far
  return loaded;
}

Result<std::string> LocalImageStore::import(const ByteSource& archive, const ImageImport& wanted) {
  auto name = import_name(wanted.repository, wanted.tag);
  if (!name) return name.refusal();
  auto platform = parse_platform(wanted.platform);
  if (!platform) return platform.refusal();
  if (platform->os != this_platform().os) return Refusal{Errc::invalid, "operating system is not supported"};
  return import_rootfs(*content_, archive, {*name, wanted.changes, wanted.message, now_rfc3339(), *platform});
}

// A digest in place of a tag says under which one a registry has the image, which no archive shows: `skein migrate`
// knows it from the engine that the image comes from.
Result<void> LocalImageStore::tag(const std::string& reference, const std::string& repository, const std::string& tag) {
  const bool by_digest = is_sha256(tag);
  auto name = by_digest ? digest_target(repository, tag) : tag_target(repository, tag);
  if (!name) return name.refusal();
  return content_->change([&](References& references) -> Result<void> {
    auto id = content_->index()->resolve(reference);
    if (!id) return id.refusal();
    (by_digest ? references.digests : references.names)[*name] = *id;
    if (!by_digest) references.named[*name] = references.tagged[*id] = now_rfc3339();
    if (!by_digest) references.own[*name] = true;
    for (const std::string& each : by_digest ? references.names_of(*id) : std::vector<std::string>{})
      if (each.starts_with(name->substr(0, name->find('@')) + ":")) references.own[each] = false;
    return {};
  });
}

std::vector<Result<RemovedImage>> LocalImageStore::remove_together(
    std::size_t count, const std::function<Result<RemovedImage>(RemovalPlan&, std::size_t n)>& remove_nth) {
  std::vector<Result<RemovedImage>> results;
  std::vector<std::string> ids;  // of deleted images
  const auto changed = content_->change([&](References& references) -> Result<void> {
    const auto before = content_->index();
    RemovalPlan plan{*before, references};
    while (results.size() < count) {
      Result<RemovedImage>& removed = results.emplace_back(remove_nth(plan, results.size()));
      if (!removed) continue;
      for (const std::string& digest : removed->deleted) {
        if (before->documents.contains(digest))
          ids.push_back(digest);
        else if (const auto size = content_->layers().size_bytes(digest))
          removed->freed_bytes += *size;
      }
    }
    return {};
  });
  if (!changed) results.assign(count, changed.refusal());
  if (!changed || ids.empty()) return results;
  for (const std::string& id : ids) kept_.forget(id);
  content_->collect();
  return results;
}

Result<RemovedImage> LocalImageStore::remove(const std::string& reference, bool force,
                                             const std::function<std::string(const std::string& image_id)>& in_use) {
  const auto remove_one = [&](RemovalPlan& plan, std::size_t) { return plan.remove({reference, force, in_use}); };
  return remove_together(1, remove_one).front();
}

std::vector<Result<RemovedImage>> LocalImageStore::remove_listed(
    std::span<const Image> images, const std::function<std::string(const std::string& image_id)>& in_use) {
  return remove_together(images.size(), [&](RemovalPlan& plan, std::size_t n) -> Result<RemovedImage> {
    const Image& image = images[n];
    if (familiar(plan.tags_of(image.id)) != image.tags)
      return Refusal{Errc::conflict, "the tags of image " + short_id(image.id) + " have changed"};
    return plan.remove({image.id, true, in_use});
  });
}

Result<RegistryAccess> LocalImageStore::access(const PullRequest& request) const {
  auto reference = parse_tagged_reference(request.reference);
  if (!reference) return reference.refusal();
  return access_to(*std::move(reference), request.credentials);
}

RegistryAccess LocalImageStore::access_to(Reference reference, const RegistryCredentials& credentials) const {
  const RegistrySettings settings = *registries_.get();
  const bool insecure = is_insecure_registry(reference.domain, settings.insecure);
  const std::string certificates = options_.certificates_root + "/" + reference.domain;
  RegistryAccess access{std::move(reference), credentials, insecure, options_.registry_silence_s, certificates};
  access.attempts = settings.download_attempts;
  access.retry_delay_s = settings.retry_delay_s;
  access.downloads_max = settings.downloads_max;
  access.stop = ending_.get_token();
  return access;
}

// Where to pull from, one after the other. Mirrors do not hear what the user is called at Docker Hub.
std::vector<RegistryAccess> LocalImageStore::sources_of(const RegistryAccess& home) const {
  std::vector<RegistryAccess> sources;
  const RegistrySettings settings = *registries_.get();
  if (home.reference.domain == "docker.io") {
    for (const std::string& mirror : settings.mirrors) {
      RegistryAccess access = home;
      const std::string host = mirror_host(mirror);
      access.credentials = {};
      access.mirror = mirror;
      access.insecure = mirror.starts_with("http://") || is_insecure_registry(host, settings.insecure);
      access.certificates = options_.certificates_root + "/" + host;
      sources.push_back(std::move(access));
    }
  }
  sources.push_back(home);
  return sources;
}

// "https://index.docker.io/v1/" and "" are Docker Hub.
Result<void> LocalImageStore::login(const std::string& registry, const RegistryCredentials& credentials) {
  std::string host = registry.substr(registry.find("://") == std::string::npos ? 0 : registry.find("://") + 3);
  host = host.substr(0, host.find('/'));
  if (host.empty() || host == "index.docker.io") host = "docker.io";
  RegistryClient client{access_to({.domain = host, .path = {}, .tag = {}, .digest = {}}, credentials)};
  if (auto r = client.connect(); !r) return r;
  return client.log_in();
}

// The first answer of a mirror, else the registry's own.
template <class Answer>
Result<Answer> LocalImageStore::ask_sources(const RegistryAccess& home,
                                            const std::function<Result<Answer>(const RegistryAccess&)>& ask) const {
  const std::vector<RegistryAccess> sources = sources_of(home);
  for (const RegistryAccess& source : sources) {
    if (source.mirror.empty()) break;
    Result<Answer> answer = ask(source);
    if (answer || home.stop.stop_requested()) return answer;
    spdlog::warn("images: no answer from a mirror, trying the next registry mirror={:?} error={:?}", source.mirror,
                 answer.refusal().text);
  }
  return ask(sources.back());
}

Result<std::string> LocalImageStore::pull(const PullRequest& request, const Progress& progress) {
  auto to = access(request);
  if (!to) return to.refusal();
  auto platform = parse_platform(request.platform);
  if (!platform) return platform.refusal();
  const auto& own = request.credentials;
  const std::string key = to->reference.text() + '\0' + platform->text() + '\0' + own.username + '\0' + own.password +
                          '\0' + own.identity_token + '\0' + own.registry_token;
  const EitherStop unwanted{request.stop, ending_.get_token()};
  auto id = pulls_.run(key, progress, unwanted.token(), [&](const Progress& shared, const std::stop_token& stop) {
    to->stop = stop;
    return ask_sources<std::string>(*to, [&](const RegistryAccess& source) {
      return caught([&] { return ImagePull{*content_, {source, *platform}, shared}.run(); });
    });
  });
  if (!id) content_->collect();
  return id;
}

Result<std::vector<std::string>> LocalImageStore::tags(const PullRequest& request) {
  auto to = access(request);
  if (!to) return to.refusal();
  return ask_sources<std::vector<std::string>>(*to,
                                               [](const RegistryAccess& source) -> Result<std::vector<std::string>> {
                                                 RegistryClient registry{source};
                                                 if (auto connected = registry.connect(); !connected)
                                                   return connected.refusal();
                                                 return tags_of(registry);
                                               });
}

// Layers that an earlier release has stored are asked for once more where they came from.
Result<void> LocalImageStore::have_archives(const std::vector<std::string>& ids,
                                            const RegistryCredentials& credentials) {
  const auto access = [&](const Reference& repository) { return access_to(repository, credentials); };
  for (const std::string& id : ids) {
    if (const auto stored = layers(id); !stored) return stored.refusal();
    if (auto there = ArchiveRecovery{*content_, access}.have_all(id); !there) return there;
  }
  return {};
}

Result<void> LocalImageStore::push(const PushRequest& request, const Progress& progress) {
  auto reference = request.all_tags ? parse_reference(request.reference) : parse_tagged_reference(request.reference);
  if (!reference) return reference.refusal();
  if (!reference->digest.empty()) return Refusal{Errc::invalid, "cannot push a digest reference"};
  const auto tags = pushed_tags(*content_->index(), *reference, request.all_tags);
  if (!tags) return tags.refusal();
  std::vector<std::string> ids;
  for (const auto& [tag, id] : *tags) ids.push_back(id);
  return while_kept(*content_, ids, [&]() -> Result<void> {
    if (auto there = have_archives(ids, request.credentials); !there) return there;
    const EitherStop unwanted{request.stop, ending_.get_token()};
    RegistryAccess to = access_to(*reference, request.credentials);
    to.stop = unwanted.token();
    return ImagePush{*content_, std::move(to), progress}.run(*tags);
  });
}

Result<void> LocalImageStore::save(const std::vector<std::string>& references,
                                   const std::function<bool(std::string_view)>& sink) {
  return write_archive(references, {*content_, sink});
}

Result<void> LocalImageStore::send(const std::string& reference, const std::set<std::string>& layers_there,
                                   const std::function<bool(std::string_view)>& sink) {
  const auto named = parse_reference(reference);
  const auto id = content_->index()->resolve(reference);
  const auto read = [&](const std::string& digest) { return content_->blobs().read(digest); };
  const auto proof = named && id ? manifest_proof(named->digest, *id, read) : std::nullopt;
  return write_archive({reference}, {*content_, sink, layers_there, proof.value_or(ManifestProof{}).documents});
}

std::vector<std::string> LocalImageStore::layers_here() const {
  std::vector<std::string> chains = content_->layers().all();
  std::erase_if(chains, [&](const std::string& chain) { return !content_->layers().has_archive(chain); });
  return chains;
}

Result<void> LocalImageStore::write_archive(const std::vector<std::string>& references, ArchiveSaver saver) {
  auto chosen = saved_images(*content_->index(), references);
  if (!chosen) return chosen.refusal();
  std::vector<std::string> ids;
  for (const auto& [id, names] : *chosen) ids.push_back(id);
  return while_kept(*content_, ids, [&] {
    const Result<void> there = have_archives(ids, {});
    return there ? saver.save(*chosen) : there;
  });
}

Result<void> LocalImageStore::load_as(const std::string& reference, const std::string& id, const ByteSource& archive,
                                      ImageSender sender) {
  const bool by_id = is_sha256(reference);
  if (by_id && reference != id) return Refusal{Errc::fault, "another image was sent in place of " + reference};
  const auto named = by_id ? Result<Reference>{Reference{}} : parse_tagged_reference(reference);
  if (!named) return named.refusal();
  std::shared_ptr<void> attempt;  // a manager is asked during a pull, which its caller counts
  if (sender == ImageSender::worker) {
    const std::string subject = "search " + (by_id ? id : named->text());
    if (auto may = content_->attempts().admit(subject, "image " + reference, "fetching it from a node"); !may)
      return may;
    attempt = content_->attempts().begin(subject, "load");
  }
  const Progress silent = [](const nlohmann::json&) {};
  auto loaded = caught([&] { return ArchiveLoader{*content_, silent}.load_sent(archive, *named, id, sender); });
  if (!loaded) content_->collect();
  return loaded;
}

Result<std::string> LocalImageStore::derive(const DerivedImage& wanted) {
  std::vector<std::string> names;
  for (const std::string& typed : wanted.names) {
    auto name = tag_target(typed, "");
    if (!name) return name.refusal();
    names.push_back(*std::move(name));
  }
  return derive_image(*content_, wanted, names, now_rfc3339());
}

Result<Distribution> LocalImageStore::distribution(const PullRequest& request) {
  auto to = access(request);
  if (!to) return to.refusal();
  const auto failed = last_failure_.get();
  if (!request.retries && failed->reference == request.reference && std::chrono::steady_clock::now() < failed->until)
    return Refusal{Errc::unavailable, "the last request for " + request.reference + " has just failed"};
  const EitherStop unwanted{request.stop, ending_.get_token()};
  to->stop = unwanted.token();
  if (!request.retries) to->attempts = 1;
  auto said = ask_sources<Distribution>(*to, [](const RegistryAccess& source) -> Result<Distribution> {
    RegistryClient registry{source};
    if (auto connected = registry.connect(); !connected) return connected.refusal();
    const Reference& wanted = source.reference;
    auto top = registry.manifest(wanted.digest.empty() ? wanted.tag : wanted.digest);
    if (!top) return top.refusal();
    return describe(registry, *top);
  });
  if (!said) last_failure_.set({request.reference, std::chrono::steady_clock::now() + std::chrono::seconds{1}});
  return said;
}

Result<std::vector<std::string>> LocalImageStore::layers(const std::string& image_id) const {
  const auto index = content_->index();
  const auto found = index->documents.find(image_id);
  if (found == index->documents.end()) return no_such_image(image_id);
  if (auto usable = index->check_usable(image_id); !usable) return usable.refusal();
  std::vector<std::string> directories;
  for (const auto& chain : found->second->chains) {
    if (!content_->layers().has(chain)) {
      return Refusal{Errc::fault,
                     "layer " + chain + " of image " + image_id + " is missing; pull or load the image again"};
    }
    directories.push_back(content_->layers().directory(chain));
  }
  return directories;
}

}  // namespace images

Result<std::unique_ptr<ImageStore>> ImageStore::open(Options options) {
  auto content =
      images::Content::open(options.root, options.attempts ? options.attempts : std::make_shared<Attempts>());
  if (!content) return content.refusal();
  return std::unique_ptr<ImageStore>{
      std::make_unique<images::LocalImageStore>(std::move(options), *std::move(content))};
}

}  // namespace skein
