// Volume, and VolumeDriver: storage for volumes other than the folders of the driver `local`.
//
// A driver stores data and mounts it. The store (driver_volumes.h) keeps labels and options, orders the calls that
// change one volume, and pairs each mount() with an unmount() of the same id. Threads: any at once; calls block.
// Errors: unavailable: the driver was not reached, and has done nothing. outcome_unknown: it may have carried the call
// out. Any other code: it has refused. No text contains the value of an option.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"

namespace skein {

inline constexpr const char* kLocalVolumeDriver = "local";

struct Volume {
  std::string name{}, mountpoint{};
  std::map<std::string, std::string> options, labels{};
  WallTime created{};
  bool anonymous = false;
  std::string driver = kLocalVolumeDriver;  // of a volume that is asked for, empty: whichever has it, else local
  bool is_global = false;                   // its driver offers the same volume on every node
  std::string status{};                     // a JSON object of the driver's; empty: none
};

inline bool is_other_driver(const std::string& driver) { return !driver.empty() && driver != kLocalVolumeDriver; }

struct VolumeListing {
  std::vector<Volume> volumes;
  std::vector<std::string> warnings;  // one for each driver that has not answered
};

class VolumeDriver {
 public:
  // How long a call waits for a driver that is down or slow.
  enum class Patience : unsigned char {
    short_answer,  // not for its start, and briefly for the answer: the caller may not need this driver at all
    answer,        // not for its start
    start          // also for its start; calls without this parameter do the same
  };
  virtual ~VolumeDriver() = default;

  // Returns `volume` with the driver's mountpoint, time, scope and status. not_found: it reports no such volume.
  virtual Result<Volume> get(const Volume& volume, Patience patience) = 0;
  virtual Result<std::vector<Volume>> list() = 0;
  virtual Result<void> create(const Volume& volume) = 0;
  virtual Result<void> remove(const Volume& volume) = 0;
  // Returns the path of the volume's files, which the caller checks.
  virtual Result<std::string> mount(const Volume& volume, const std::string& id) = 0;
  virtual Result<void> unmount(const Volume& volume, const std::string& id, Patience patience) = 0;
};

}  // namespace skein
