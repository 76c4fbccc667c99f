// DiskWatch: reports when the disk of the data root is full or does not respond. The node then gets no new tasks.
//
// Threads: one thread writes to the disk every second, and may block there for ever; a second
// one measures how long that takes, and calls back. Nothing waits for the first, not even the destructor.
#pragma once
#include <sys/statvfs.h>

#include <functional>
#include <memory>
#include <string>
#include <thread>

namespace skein {

// `was_full`: then twice as much must be free, so that the answer does not change with every small file.
bool is_disk_full(const struct statvfs& disk, bool was_full);

class DiskWatch {
 public:
  using Changed = std::function<void(const std::string& trouble)>;  // empty: the disk is usable again
  // `changed` is not called after the destructor has returned.
  DiskWatch(std::string data_root, Changed changed);
  ~DiskWatch();
  DiskWatch(const DiskWatch&) = delete;
  DiskWatch& operator=(const DiskWatch&) = delete;

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;
  std::thread judge_;
};

}  // namespace skein
