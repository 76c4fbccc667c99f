// Copies volumes from another engine, with owners, modes, times, links and capabilities.
//
// On each side, a container that is created but never started holds the volume, and an archive of its directory is
// transferred. The old engine makes the archive, or this process does, if the files are on this machine
// (volume_folder.h). A copy fails if a container may have written meanwhile. Nothing is left on the old engine: the
// container and its empty image are removed afterwards. The container here is created together with the volume, and
// removed when the copy is complete. So is a marker volume (migration_plan.h). If either is still there, the copy was
// interrupted, and the next one starts again.
// Threads: one. Errors: those of both engines.
#pragma once
#include <string>

#include "tools/skein/migrate/engine_pipe.h"
#include "tools/skein/migrate/migration_step.h"

namespace skein::cli {

// Creates containers that hold volumes on one engine.
class VolumeHolders {
 public:
  explicit VolumeHolders(EngineClient& engine) : engine_{engine} {}
  ~VolumeHolders();  // removes the image
  VolumeHolders(const VolumeHolders&) = delete;
  VolumeHolders& operator=(const VolumeHolders&) = delete;

  // Returns the container's id. `volume`: as for POST /volumes/create. `make`: creates the volume, which is writable,
  // and marks it as unfinished (migration_plan.h).
  Result<std::string> hold(const Json& volume, bool make);
  Result<void> release(const std::string& id);
  Result<void> unmark(const std::string& volume);
  // Removes what an interrupted copy of this volume has left; with `with_volume` also the volume.
  Result<void> clear(const std::string& volume, bool with_volume);

 private:
  Result<void> have_image();
  Result<void> mark(const std::string& volume);
  EngineClient& engine_;
  bool has_image_ = false;
};

class VolumeCopy {
 public:
  // `socket`: the path of the old engine's socket.
  VolumeCopy(EngineClient& from, std::string socket, EngineClient& to)
      : from_{from}, to_{to}, socket_{std::move(socket)}, there_{from}, here_{to} {}
  // The step's body is that of POST /volumes/create. A volume with options is only created, because they say where its
  // content is.
  Result<void> copy(const MigrationStep& step, const Transferred& told);

 private:
  Result<void> copy_from(const std::string& source, const Json& volume, const Transferred& told);
  void give_up(const Json& volume);
  EngineClient &from_, &to_;
  const std::string socket_;
  VolumeHolders there_, here_;
};

}  // namespace skein::cli
