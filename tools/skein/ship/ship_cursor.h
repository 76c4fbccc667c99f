// ShipCursor: the progress of `skein log ship`, in a small file that survives a crash.
//
// It contains a position, and the index and digest of the last record that was shipped or did not pass the filter.
// One thread; one process for each file.
#pragma once
#include <string>

#include "events/base/result.h"
#include "events/store/disk_file.h"
#include "tools/skein/ship/event_sink.h"
#include "tools/skein/ship/log_ship.h"

namespace skein::cli {

class ShipCursor {
 public:
  // conflict: another process uses it. fault: the file is damaged. Creates the folder.
  static Result<ShipCursor> open(const std::string& path);

  // Begins at the position of the cursor at `path`, if that exists. Leaves it there for other commands that shared it.
  Result<void> inherit(const std::string& path);

  const std::string& path() const { return path_; }
  const std::string& position() const { return position_; }  // empty: nothing was shipped yet
  const LogMark& mark() const { return mark_; }

  // Call it after the destination has accepted the event. Durable on return.
  Result<void> move_on(const EventLine& line);

 private:
  ShipCursor(std::string path, DiskFile lock) : path_{std::move(path)}, lock_{std::move(lock)} {}
  bool read(const std::string& path);  // false: the file is damaged

  std::string path_;
  DiskFile lock_;
  std::string position_;
  LogMark mark_;
};

// The default path of the cursor: one file for each destination, set of filters, format and file of credentials.
std::string default_cursor(const ShipFlags& flags);
// The default path in release 0.2, which commands with similar destinations share. It may contain a token of the URL.
std::string shared_default_cursor(const std::string& destination);

}  // namespace skein::cli
