#include "tools/skein/ship/ship_cursor.h"

#include <fcntl.h>

#include <filesystem>

#include "events/base/ascii.h"
#include "events/base/files.h"

namespace skein::cli {

Result<ShipCursor> ShipCursor::open(const std::string& path) {
  std::error_code error;
  const auto folder = std::filesystem::absolute(path, error).parent_path();
  std::filesystem::create_directories(folder, error);
  if (error) return Refusal{Errc::fault, "cannot make " + folder.string() + ": " + error.message()};
  auto lock = DiskFile::open(path + ".lock", O_RDWR | O_CREAT);  // another file, because the cursor's file is replaced
  if (!lock) return lock.refusal();
  if (!lock->try_lock()) return Refusal{Errc::conflict, "another `skein log ship` uses " + path};
  ShipCursor cursor{path, std::move(*lock)};
  if (auto read = cursor.read(); !read) return read.refusal();
  return cursor;
}

Result<void> ShipCursor::read() {
  const auto text = read_file(path_);
  if (!text) return {};
  const Json json = Json::parse(*text, nullptr, false);
  if (!json.is_object() || json.value("position", "").empty())
    return Refusal{Errc::fault, path_ + " is damaged; give another --cursor, and --from where to begin"};
  position_ = json.value("position", "");
  mark_ = {json.value("record", std::uint64_t{0}), json.value("digest", "")};
  return {};
}

Result<void> ShipCursor::move_on(const EventLine& line) {
  position_ = line.position;
  if (line.mark.index != 0) mark_ = line.mark;
  const Json stored{{"position", position_}, {"record", mark_.index}, {"digest", mark_.digest}};
  return replace_file(path_, dump(stored) + "\n");
}

std::string default_cursor(const std::string& destination) {
  std::string name;
  for (const char c : destination.substr(0, 200)) {
    if (is_alphanumeric(c))
      name += c;
    else if (!name.empty() && name.back() != '-')
      name += '-';
  }
  return "/var/lib/skein-ship/" + name + ".json";
}

}  // namespace skein::cli
