// BuiltInDriver: the driver `skein`, whose volumes belong to the cluster (docs/dev/design/volumes.md).
//
// It exists as long as the daemon, and passes calls to a source while the node's part in a swarm runs. Without a source
// it has no volumes, unless the node has notes of some: then calls fail, after waiting briefly if they may. A mount
// ends with its entry in the MountLedger, so unmount() has nothing to do.
// Threads: any but an actor's, except attach().
#pragma once
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/containers/drivers/volume_driver.h"
#include "runtime/system/gate.h"
#include "runtime/system/published.h"

namespace skein {

inline constexpr const char* kBuiltInVolumeDriver = "skein";

class BuiltInDriver final : public VolumeDriver {
 public:
  class Source {
   public:
    virtual ~Source() = default;
    virtual Result<Volume> find(const std::string& name) = 0;  // not_found: this node has no part in it
    virtual Result<std::vector<Volume>> list() = 0;
    virtual Result<std::string> mount(const std::string& name) = 0;
  };
  explicit BuiltInDriver(const Gate& gate) : gate_{gate} {}

  void attach(std::shared_ptr<Source> source) { source_.set(std::move(source)); }  // null: there is none
  // `folder` exists if this node has had a volume in its current swarm.
  void set_notes_folder(std::string folder) { notes_.set(std::move(folder)); }
  bool may_have_volumes() const;
  // Another node may take these over, so only SIGKILL thaws their containers. One writer at a time.
  Published<std::set<std::string>> frozen_volumes{std::set<std::string>{}};

  Result<Volume> get(const Volume& volume, Patience patience) override;
  Result<std::vector<Volume>> list() override;
  Result<void> create(const Volume& volume) override;
  Result<void> remove(const Volume& volume) override;
  Result<std::string> mount(const Volume& volume, const std::string& id) override;
  Result<void> unmount(const Volume&, const std::string&, Patience) override { return {}; }

 private:
  Result<std::shared_ptr<Source>> source(Patience patience) const;

  const Gate& gate_;
  Published<std::shared_ptr<Source>> source_{nullptr};
  Published<std::string> notes_{std::string{}};
};

}  // namespace skein
