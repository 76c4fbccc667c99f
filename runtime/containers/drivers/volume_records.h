// VolumeRecords: what this node knows of volumes that other drivers store: driver, labels and options.
//
// One file for each volume, readable by root only, and flushed to disk. It is named by the digest of the volume's name,
// which may contain any character. Threads: any at once; a writer holds the volume's lock.
#pragma once
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/containers/drivers/volume_driver.h"

namespace skein {

std::string volume_key(const std::string& name);  // 64 hex digits

class VolumeRecords {
 public:
  explicit VolumeRecords(std::string folder) : folder_{std::move(folder)} {}

  std::optional<Volume> find(const std::string& name) const;
  std::vector<Volume> list() const;
  Result<void> save(const Volume& volume) const;  // creates the folder
  void forget(const std::string& name) const;

 private:
  std::string path_of(const std::string& name) const { return folder_ + "/" + volume_key(name) + ".json"; }

  const std::string folder_;
};

}  // namespace skein
