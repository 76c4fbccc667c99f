// Journal: a file of fixed size in which small things reach the disk by one write and one flush. A ring of entries.
//
// Is not: the log. Whoever appends takes what entries say to where it is to stay, and then releases them; only entries
// not yet released are kept. JournaledLog does that; this class knows neither records nor LMDB.
//
// An entry starts at a multiple of 4096 bytes, so that nothing acknowledged is ever written again, and does not wrap:
//   magic (8) | number (8) | size (4) | the content, sealed (`size` bytes) | zeros
// Numbers rise by one. Only the last entry can be torn by a crash, and then it was never acknowledged: it is left out.
// An entry that is missing before a later one is damage.
//
// Threads: one that appends and asks; release() from any. Errors: Errc::fault naming the file. After a failed append
// nobody can know what reached the disk: open it anew.
#pragma once
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/store/disk_file.h"
#include "events/store/sealing.h"

namespace skein {

class Journal {
 public:
  static constexpr std::size_t kBytes = std::size_t{4} << 20;
  static constexpr std::size_t kContentMax = std::size_t{1} << 20;

  // Where the journal stands after an entry.
  struct Mark {
    std::uint64_t number = 0;
    std::uint64_t end = 0;  // bytes written since it was opened, with what was left out at the end of the file
  };

  // Without an entry, on the disk when this returns; the next one will be `last` + 1. `sealer` must outlive it.
  static Result<std::unique_ptr<Journal>> create(const std::string& path, const Sealer& sealer, std::uint64_t last);
  // `found` becomes the contents of the entries after `last`, in order and on the disk for certain. They count as
  // released: REQUIRES that nothing is appended before they are where they are to stay.
  static Result<std::unique_ptr<Journal>> open(const std::string& path, const Sealer& sealer, std::uint64_t last,
                                               std::vector<std::string>& found);

  // The contents of the entries after `last`, without changing the file.
  static Result<std::vector<std::string>> read(const std::string& path, const Sealer& sealer, std::uint64_t last);

  bool has_room(std::size_t content) const;  // always, once everything is released
  // Durable on return. REQUIRES has_room, at most kContentMax. `erasable`: wipe() is to overwrite it.
  Result<void> append(std::string_view content, bool erasable = false);
  Mark mark() const { return mark_; }

  std::size_t used() const { return used_up_to(mark_); }  // bytes
  // Any thread. REQUIRES: nothing after `mark` is released.
  std::size_t used_up_to(const Mark& mark) const { return mark.end - released_; }

  void release(const Mark& upto) { released_ = upto.end; }
  Result<void> clear();  // overwrites the old entries with zeros. REQUIRES: all are released
  // Does so only with released entries that are erasable, and with all that open() has found in the file.
  Result<void> wipe();
  Result<void> check_in_place() const { return file_.check_in_place(); }

 private:
  Journal(DiskFile file, const Sealer& sealer, std::uint64_t last)
      : file_{std::move(file)}, sealer_{sealer}, mark_{last, 0} {}
  Result<void> recover(std::vector<std::string>& found);
  bool read_entry(std::string_view from, std::uint64_t& number, std::string& content) const;
  std::uint64_t start_of(std::size_t bytes) const;

  DiskFile file_;
  const Sealer& sealer_;
  Mark mark_;
  std::atomic<std::uint64_t> released_ = 0;
  std::string buffer_;
  std::map<std::size_t, std::uint64_t> erasable_;  // number of a block -> Mark::end of its entry
};

}  // namespace skein
