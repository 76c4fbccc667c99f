// LocalImageStore: the ImageStore on this machine's disk; joins the parts of this folder, holds no logic of its own.
#pragma once
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "runtime/images/archive/archive_saver.h"
#include "runtime/images/image_store.h"
#include "runtime/images/registry/registry_client.h"
#include "runtime/images/registry/shared_pulls.h"
#include "runtime/images/store/content.h"
#include "runtime/images/store/image_removal.h"
#include "runtime/images/store/kept_images.h"
#include "runtime/system/mutex.h"
#include "runtime/system/published.h"

namespace skein::images {

class LocalImageStore final : public ImageStore {
 public:
  LocalImageStore(Options options, std::unique_ptr<Content> content);

  std::vector<Image> list() const override;
  std::size_t count() const override;
  Result<Image> find(const std::string& reference) const override;
  std::string id_of(const std::string& reference) const override;
  Result<nlohmann::json> history(const std::string& reference) const override;
  Result<void> load(const ByteSource& archive, const Progress& progress) override;
  Result<std::string> import(const ByteSource& archive, const ImageImport& wanted) override;
  Result<void> tag(const std::string& reference, const std::string& repository, const std::string& tag) override;
  Result<RemovedImage> remove(const std::string& reference, bool force,
                              const std::function<std::string(const std::string& image_id)>& in_use) override;
  std::vector<Result<RemovedImage>> remove_listed(
      std::span<const Image> images, const std::function<std::string(const std::string& image_id)>& in_use) override;
  Result<std::string> pull(const PullRequest& request, const Progress& progress) override;
  Result<std::vector<std::string>> tags(const PullRequest& request) override;
  Result<void> push(const PushRequest& request, const Progress& progress) override;
  Result<void> save(const std::vector<std::string>& references,
                    const std::function<bool(std::string_view)>& sink) override;
  Result<void> send(const std::string& reference, const std::set<std::string>& layers_there,
                    const std::function<bool(std::string_view)>& sink) override;
  std::vector<std::string> layers_here() const override;
  Result<void> load_as(const std::string& reference, const std::string& id, const ByteSource& archive,
                       ImageSender sender) override;
  Result<std::string> derive(const DerivedImage& wanted) override;
  void note_task_use(const std::string& id, const std::string& service, WallTime at) override;
  void set_retention(const PruneRules& retention) override;
  std::map<std::string, KeptImage> kept(WallTime now) const override;
  std::vector<Image> expired(const std::set<std::string>& in_use, WallTime now) override;  // in expired_images.cpp
  void note_use(const std::string& id) override;                                           // likewise
  void set_registries(RegistrySettings settings) override;
  void stop_transfers() override { ending_.request_stop(); }
  Result<Distribution> distribution(const PullRequest& request) override;
  Result<void> login(const std::string& registry, const RegistryCredentials& credentials) override;
  Result<std::vector<std::string>> layers(const std::string& image_id) const override;

 private:
  struct Names {  // of one image
    std::vector<std::string> tags, digests;
    bool is_base = false;  // others are built on it
  };
  static std::map<std::string, Names> names_by_image(const References& references);
  using LayerSizes = std::map<std::string, std::uint64_t>;  // bytes by chain id, as far as they have been read
  Image view(const ImageIndex& index, const ImageDocument& document, const Names& names, LayerSizes& sizes) const;
  Result<RegistryAccess> access(const PullRequest& request) const;
  RegistryAccess access_to(Reference reference, const RegistryCredentials& credentials) const;
  std::vector<RegistryAccess> sources_of(const RegistryAccess& home) const;
  template <class Answer>
  Result<Answer> ask_sources(const RegistryAccess& home,
                             const std::function<Result<Answer>(const RegistryAccess&)>& ask) const;
  std::vector<Result<RemovedImage>> remove_together(
      std::size_t count, const std::function<Result<RemovedImage>(RemovalPlan&, std::size_t n)>& remove_nth);
  Result<void> write_archive(const std::vector<std::string>& references, ArchiveSaver saver);
  Result<void> have_archives(const std::vector<std::string>& ids, const RegistryCredentials& credentials);

  const Options options_;
  Published<RegistrySettings> registries_;
  // Of the last find(), because each start of a container finds its image several times. Any thread may replace it.
  struct FoundSizes {
    std::weak_ptr<const ImageIndex> index;
    std::string image_id;
    LayerSizes sizes;
  };
  mutable Published<FoundSizes> last_found_{FoundSizes{}};
  // Of distribution() without retries, so that many services of one unknown image do not each wait for the registry.
  struct LastFailure {
    std::string reference;
    std::chrono::steady_clock::time_point until;
  };
  Published<LastFailure> last_failure_{LastFailure{}};
  std::unique_ptr<Content> content_;
  std::stop_source ending_;
  SharedPulls pulls_;
  const KeptImages kept_{options_.root + "/kept"};
};

}  // namespace skein::images
