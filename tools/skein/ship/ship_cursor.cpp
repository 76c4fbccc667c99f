#include "tools/skein/ship/ship_cursor.h"

#include <fcntl.h>

#include <filesystem>
#include <set>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "events/base/text_encoding.h"
#include "events/store/chain.h"

namespace skein::cli {
namespace {

constexpr std::size_t kCursorNameDigits = 16;

// The default path without its ending.
std::string cursor_stem(const std::string& destination) {
  std::string name;
  for (const char c : destination.substr(0, 200)) {
    if (is_alphanumeric(c))
      name += c;
    else if (!name.empty() && name.back() != '-')
      name += '-';
  }
  return "/var/lib/skein-ship/" + name;
}

Refusal damaged_cursor(const std::string& name) {
  return {Errc::fault, name + " is damaged; give another --cursor, and --from where to begin"};
}

}  // namespace

Result<ShipCursor> ShipCursor::open(const std::string& path) {
  std::error_code error;
  const auto folder = std::filesystem::absolute(path, error).parent_path();
  std::filesystem::create_directories(folder, error);
  if (error) return Refusal{Errc::fault, "cannot make " + folder.string() + ": " + error.message()};
  auto lock = DiskFile::open(path + ".lock", O_RDWR | O_CREAT);  // another file, because the cursor's file is replaced
  if (!lock) return lock.refusal();
  if (!lock->try_lock()) return Refusal{Errc::conflict, "another `skein log ship` uses " + path};
  ShipCursor cursor{path, std::move(*lock)};
  if (!cursor.read(path)) return damaged_cursor(path);
  return cursor;
}

bool ShipCursor::read(const std::string& path) {
  const auto text = read_file(path);
  if (!text) return true;
  const Json json = Json::parse(*text, nullptr, false);
  if (!json.is_object() || json.value("position", "").empty()) return false;
  position_ = json.value("position", "");
  mark_ = {json.value("record", std::uint64_t{0}), json.value("digest", "")};
  return true;
}

Result<void> ShipCursor::inherit(const std::string& path) {
  if (!read(path)) return damaged_cursor("the cursor that release 0.2 wrote for this destination");
  return position_.empty() ? Result<void>{} : move_on({.text = {}, .position = position_});
}

Result<void> ShipCursor::move_on(const EventLine& line) {
  position_ = line.position;
  if (line.mark.index != 0) mark_ = line.mark;
  const Json stored{{"position", position_}, {"record", mark_.index}, {"digest", mark_.digest}};
  return replace_file(path_, dump(stored) + "\n");
}

std::string default_cursor(const ShipFlags& flags) {
  const SinkOptions& sink = flags.sink;
  std::string key;
  for (const std::string& part : {sink.destination, flags.format, sink.header_file, sink.client_config})
    key += part + '\0';
  for (const std::string& filter : std::set<std::string>{flags.filters.begin(), flags.filters.end()})
    key += filter + '\0';
  const Digest digest = sha256(key);
  return cursor_stem(shown_destination(sink.destination)) + "." + hex(view(digest)).substr(0, kCursorNameDigits) +
         ".json";
}

std::string shared_default_cursor(const std::string& destination) { return cursor_stem(destination) + ".json"; }

}  // namespace skein::cli
