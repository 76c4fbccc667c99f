#include "runtime/images/store/content.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <set>
#include <tuple>

#include "runtime/attempts/caught.h"
#include "runtime/images/digest.h"

namespace skein::images {
namespace {

std::string image_subject(const std::string& id) { return "image " + id; }

}  // namespace

Content::Content(const std::string& root, std::shared_ptr<Attempts> attempts)
    : root_{root},
      attempts_{std::move(attempts)},
      scratch_{root + "/tmp"},
      blobs_{root, scratch_},
      layers_{root, scratch_} {}

Result<std::unique_ptr<Content>> Content::open(const std::string& root, std::shared_ptr<Attempts> attempts) {
  std::unique_ptr<Content> content{new Content{root, std::move(attempts)}};
  if (auto r = content->start(); !r) return r.refusal();
  return content;
}

Result<void> Content::start() {
  if (auto r = make_directory(root_); !r) return r;
  auto owner = open_file(root_ + "/lock", O_RDWR | O_CREAT);
  if (!owner) return owner.refusal();
  if (::flock(owner->get(), LOCK_EX | LOCK_NB) != 0) {
    return Refusal{Errc::unavailable, root_ + " is in use by another process"};
  }
  owner_ = *std::move(owner);
  if (auto r = scratch_.empty(); !r) return r;
  if (auto r = blobs_.open(); !r) return r;
  if (auto r = layers_.open(); !r) return r;
  auto references = load_references(references_path());
  if (!references) return references.refusal();
  auto index = std::make_shared<ImageIndex>();
  index->references = *std::move(references);
  for (const auto& [id, manifest] : index->references.images) read_stored(id, *index);
  index_.set_shared(std::move(index));
  collect();
  // The store opens on a full disk, too. Each change tries again.
  if (struct stat list = {}; ::stat(references_path().c_str(), &list) == 0)
    std::ignore = reserve_space(static_cast<std::size_t>(list.st_size));
  return {};
}

void Content::read_stored(const std::string& id, ImageIndex& into) const {
  const std::string subject = image_subject(id);
  const auto read = caught([&]() -> Result<std::shared_ptr<const ImageDocument>> {
    if (const unsigned ends = attempts_->ends(subject); ends >= Attempts::kEndsMax)
      return Refusal{Errc::fault, fmt::format("the daemon ended {} times while reading it", ends)};
    const auto attempt = attempts_->begin(subject, "read");
    return document(into, id);
  });
  if (read) {
    into.documents[id] = *read;
    return;
  }
  auto empty = std::make_shared<ImageDocument>();
  empty->image.id = id;
  into.documents[id] = std::move(empty);
  const std::vector<std::string> names = into.references.names_of(id);
  const std::string what = names.empty() ? short_id(id) : familiar_reference(names.front()) + " (" + short_id(id) + ")";
  into.set_aside[id] =
      attempts_->set_aside(subject, "image " + what, read.refusal().text + ". Load or pull it again, or remove it");
}

// An image that was set aside has been stored again.
void Content::restore(ImageDocument document) {
  const MutexLock lock{mutex_};
  const std::string id = document.image.id;
  if (!index()->set_aside.contains(id)) return;
  auto after = std::make_shared<ImageIndex>(*index());
  after->set_aside.erase(id);
  after->documents[id] = std::make_shared<ImageDocument>(std::move(document));
  attempts_->forget(image_subject(id));
  index_.set_shared(std::move(after));
}

Result<std::shared_ptr<const ImageDocument>> Content::document(const ImageIndex& before, const std::string& id) const {
  if (const auto known = before.documents.find(id); known != before.documents.end()) return known->second;
  auto config = blobs_.read(id);
  if (!config) return Refusal{Errc::fault, "its configuration cannot be read: " + config.refusal().text};
  auto parsed = parse_image_document(*config);
  if (!parsed) return parsed.refusal();
  return std::shared_ptr<const ImageDocument>{std::make_shared<ImageDocument>(*std::move(parsed))};
}

std::string now_rfc3339() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return rfc3339(WallTime{std::chrono::duration_cast<std::chrono::nanoseconds>(since).count()});
}

Result<std::string> Content::add(const NewImage& image) {
  auto parsed = new_image_document(image.config);
  if (!parsed) return parsed.refusal();
  for (const auto& chain : parsed->chains) {
    if (!layers_.has(chain)) return Refusal{Errc::fault, "layer " + chain + " is missing"};
  }
  auto id = blobs_.put(image.config);
  if (!id) return id.refusal();
  auto changed = change([&](References& references) -> Result<void> {
    std::string& manifest = references.images[*id];
    if (!image.manifest.empty()) manifest = image.manifest;
    for (const auto& name : image.names) {
      const bool is_new = std::exchange(references.names[name], *id) != *id;
      references.own[name] = !image.is_copy && image.digests.empty();
      if (image.is_copy)
        references.named.erase(name);
      else if (is_new || image.digests.empty())  // a pull that finds nothing new writes nothing
        references.named[name] = now_rfc3339();
    }
    for (const auto& digest : image.digests) references.digests[digest] = *id;
    if (references.images.contains(image.parent) && image.parent != *id) references.parents[*id] = image.parent;
    if (!image.tagged.empty() && !image.names.empty()) references.tagged[*id] = image.tagged;
    return {};
  });
  if (!changed) return changed.refusal();
  restore(*std::move(parsed));
  return id;
}

Result<void> Content::change(const std::function<Result<void>(References&)>& edit) {
  const MutexLock lock{mutex_};
  const auto before = index();
  auto after = std::make_shared<ImageIndex>();
  after->references = before->references;
  if (auto r = edit(after->references); !r) return r;
  const auto is_gone = [&after](const auto& each) { return !after->references.names.contains(each.first); };
  std::erase_if(after->references.named, is_gone);
  std::erase_if(after->references.own, is_gone);
  if (after->references == before->references) return {};
  for (const auto& [id, manifest] : after->references.images) {
    auto read = document(*before, id);
    if (!read) return read.refusal();
    after->documents[id] = *read;
  }
  if (auto r = save(before->references, after->references); !r) return r;
  for (const auto& [id, message] : before->set_aside) {
    if (after->references.images.contains(id))
      after->set_aside[id] = message;
    else
      attempts_->forget(image_subject(id));
  }
  index_.set_shared(std::move(after));
  return {};
}

// A removal needs space for the new list before it frees any. On a full disk the list is written over the reserve,
// and the former list becomes the reserve: space that is free for a moment goes to other writers.
Result<void> Content::save(const References& before, const References& after) {
  const auto entries = [](const References& all) { return all.images.size() + all.names.size() + all.digests.size(); };
  const bool is_removal = entries(after) < entries(before);
  const std::string text = references_text(after);
  Result<void> saved = reserve_space(text.size());
  if (saved) saved = replace_file(scratch_.path("references").str(), references_path(), text);
  return !saved && is_removal ? exchange_file(reserve_path(), references_path(), text) : saved;
}

// A file system without fallocate gets no reserve.
Result<void> Content::reserve_space(std::size_t bytes) const {
  const auto file = open_file(reserve_path(), O_WRONLY | O_CREAT);
  if (!file) return file.refusal();
  if (::fallocate(file->get(), 0, 0, static_cast<off_t>(bytes)) != 0 && (errno == ENOSPC || errno == EDQUOT))
    return disk_fault("allocate " + reserve_path(), errno);
  return {};
}

void Content::collect() {
  std::vector<ScratchPath> graves;  // emptied after the lock is gone: large trees take long
  const MutexLock lock{mutex_};
  const auto now = index();
  std::set<std::string> wanted;
  for (const auto& [id, manifest] : now->references.images) {
    wanted.insert(id);
    wanted.insert(manifest);
  }
  for (const auto& [name, id] : now->references.digests)  // indexes, too: they prove the digest to other nodes
    wanted.insert(name.substr(name.find('@') + 1));
  for (const auto& [id, document] : now->documents) wanted.insert(document->chains.begin(), document->chains.end());
  wanted.insert(leased_.begin(), leased_.end());
  for (const auto& digest : blobs_.all()) {
    if (wanted.contains(digest)) continue;
    if (auto r = blobs_.drop(digest); !r)
      spdlog::warn("images: cannot remove unused data error={:?}", r.refusal().text);
  }
  for (const auto& chain : layers_.all()) {
    if (!now->set_aside.empty() || wanted.contains(chain)) continue;
    auto grave = layers_.retire(chain);
    if (grave) {
      graves.push_back(*std::move(grave));
    } else {
      spdlog::warn("images: cannot remove unused data error={:?}", grave.refusal().text);
    }
  }
}

}  // namespace skein::images
