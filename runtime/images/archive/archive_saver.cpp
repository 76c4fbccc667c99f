#include "runtime/images/archive/archive_saver.h"

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <vector>

#include "runtime/images/digest.h"
#include "runtime/images/reference.h"

namespace skein::images {
namespace {

using nlohmann::json;

constexpr const char* kManifestType = "application/vnd.oci.image.manifest.v1+json";
constexpr const char* kConfigType = "application/vnd.oci.image.config.v1+json";
constexpr const char* kLayerType = "application/vnd.oci.image.layer.v1.tar";

la_ssize_t pass_on(struct archive*, void* sink, const void* bytes, std::size_t size) {
  const std::string_view block{static_cast<const char*>(bytes), size};
  return (*static_cast<const ArchiveSaver::Sink*>(sink))(block) ? static_cast<la_ssize_t>(size) : -1;
}

std::string blob_path(const std::string& digest) { return "blobs/sha256/" + hex_of(digest); }

json descriptor(const char* type, const std::string& digest, std::uint64_t size) {
  return {{"mediaType", type}, {"digest", digest}, {"size", size}};
}

}  // namespace

// Writes the tar file; an entry that it has already is not written again.
class ArchiveSaver::Tar {
 public:
  explicit Tar(const Sink& sink) : archive_{::archive_write_new()} {
    CHECK(archive_);
    ::archive_write_set_format_pax_restricted(archive_);
    ::archive_write_set_bytes_in_last_block(archive_, 1);
    ::archive_write_open(archive_, const_cast<Sink*>(&sink), nullptr, pass_on, nullptr);
  }
  ~Tar() {
    ::archive_write_fail(archive_);  // otherwise free() would write the end of the archive
    ::archive_write_free(archive_);
  }
  Tar(const Tar&) = delete;
  Tar& operator=(const Tar&) = delete;

  Result<void> add(const std::string& name, std::string_view text) {
    if (!names_.insert(name).second) return {};
    if (auto r = begin(name, text.size()); !r) return r;
    return write(text);
  }
  Result<void> add(const std::string& name, const LayerStore::Archive& layer) {
    if (!names_.insert(name).second) return {};
    if (auto r = begin(name, layer.size); !r) return r;
    std::vector<char> block(std::size_t{128} << 10);  // too large for the stack of an HTTP connection
    for (;;) {
      auto n = layer.bytes(block.data(), block.size());
      if (!n) return n.refusal();
      if (*n == 0) return {};
      if (auto r = write({block.data(), *n}); !r) return r;
    }
  }
  Result<void> finish() { return ::archive_write_close(archive_) == ARCHIVE_OK ? Result<void>{} : gone(); }

 private:
  static Refusal gone() { return {Errc::unavailable, "the archive was not saved: the client has disconnected"}; }
  Result<void> begin(const std::string& name, std::uint64_t size) {
    const std::unique_ptr<struct archive_entry, decltype(&::archive_entry_free)> entry{::archive_entry_new(),
                                                                                       ::archive_entry_free};
    ::archive_entry_set_pathname(entry.get(), name.c_str());
    ::archive_entry_set_filetype(entry.get(), AE_IFREG);
    ::archive_entry_set_perm(entry.get(), 0644);
    ::archive_entry_set_size(entry.get(), static_cast<la_int64_t>(size));
    return ::archive_write_header(archive_, entry.get()) == ARCHIVE_OK ? Result<void>{} : gone();
  }
  Result<void> write(std::string_view bytes) {
    const auto written = ::archive_write_data(archive_, bytes.data(), bytes.size());
    return written == static_cast<la_ssize_t>(bytes.size()) ? Result<void>{} : gone();
  }

  struct archive* archive_;
  std::set<std::string> names_;
};

Result<SavedImages> saved_images(const ImageIndex& index, const std::vector<std::string>& typed) {
  SavedImages out;
  for (const std::string& each : typed) {
    const auto reference = parse_reference(each);
    bool by_repository = false;
    if (reference && reference->tag.empty() && reference->digest.empty())
      for (const auto& [name, id] : index.references.names) {
        if (!name.starts_with(reference->name() + ":")) continue;
        out[id].push_back(name);
        by_repository = true;
      }
    if (by_repository) continue;
    const auto id = index.resolve(each);
    if (!id) return id.refusal();
    auto& names = out[*id];
    if (reference && !reference->tag.empty() && !index.is_id_prefix(each, *id)) names.push_back(reference->text());
  }
  for (auto& [id, names] : out) {
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
  }
  return out;
}

struct ArchiveSaver::Lists {
  json items = json::array(), index = json::array(), repositories = json::object();
};

// Adds the layers to the tar file and returns their descriptors.
Result<json> ArchiveSaver::add_layers(const ImageDocument& document, Tar& tar) {
  json layers = json::array();
  for (std::size_t i = 0; i < document.chains.size(); ++i) {
    const std::string& diff_id = document.image.diff_ids[i];
    auto layer = content_.layers().archive(document.chains[i], diff_id);
    if (!layer) return layer.refusal();
    if (!left_out_.contains(document.chains[i]))
      if (auto r = tar.add(blob_path(diff_id), *layer); !r) return r.refusal();
    layers.push_back(descriptor(kLayerType, diff_id, layer->size));
  }
  return layers;
}

Result<void> ArchiveSaver::add_image(const ImageDocument& document, const std::vector<std::string>& names, Tar& tar,
                                     Lists& lists) {
  const std::string& id = document.image.id;
  auto config = content_.blobs().read(id);
  if (!config) return config.refusal();
  auto layers = add_layers(document, tar);
  if (!layers) return layers.refusal();
  json item = {{"Config", blob_path(id)}, {"RepoTags", nullptr}, {"Layers", json::array()}};
  for (const std::string& diff_id : document.image.diff_ids) item["Layers"].push_back(blob_path(diff_id));
  if (auto r = tar.add(blob_path(id), *config); !r) return r;
  const std::string manifest = json{
      {"schemaVersion", 2},
      {"mediaType", kManifestType},
      {"config", descriptor(kConfigType, id, config->size())},
      {"layers",
       *std::move(layers)}}.dump();
  if (auto r = tar.add(blob_path(sha256_of(manifest)), manifest); !r) return r;
  json described = descriptor(kManifestType, sha256_of(manifest), manifest.size());
  if (names.empty()) lists.index.push_back(described);
  for (const std::string& name : names) {
    const auto reference = parse_reference(name);
    if (!reference) return reference.refusal();
    item["RepoTags"].push_back(reference->familiar());
    lists.repositories[reference->familiar_name()][reference->tag] =
        document.image.diff_ids.empty() ? "" : hex_of(document.image.diff_ids.back());
    described["annotations"] = {{"io.containerd.image.name", name},
                                {"org.opencontainers.image.ref.name", reference->tag}};
    lists.index.push_back(described);
  }
  lists.items.push_back(std::move(item));
  return {};
}

Result<void> ArchiveSaver::save(const SavedImages& images) {
  Tar tar{sink_};
  Lists lists;
  const auto index = content_.index();
  for (const auto& [id, names] : images) {
    const auto document = index->documents.find(id);
    if (document == index->documents.end()) return no_such_image(id);
    if (auto r = add_image(*document->second, names, tar, lists); !r) return r;
  }
  for (const std::string& document : documents_)
    if (auto r = tar.add(blob_path(sha256_of(document)), document); !r) return r;
  const json top = {{"schemaVersion", 2},
                    {"mediaType", "application/vnd.oci.image.index.v1+json"},
                    {"manifests", std::move(lists.index)}};
  for (const auto& [name, text] : {std::pair{"index.json", top.dump()}, std::pair{"manifest.json", lists.items.dump()},
                                   std::pair{"oci-layout", json{{"imageLayoutVersion", "1.0.0"}}.dump()},
                                   std::pair{"repositories", lists.repositories.dump()}})
    if (auto r = tar.add(name, text); !r) return r;
  return tar.finish();
}

}  // namespace skein::images
