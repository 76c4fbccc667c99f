#include "events/store/journal.h"

#include <fcntl.h>

#include <algorithm>
#include <map>

#include "events/base/check.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

constexpr std::size_t kBlock = 4096;
constexpr std::string_view kJournalMagic = "skein j\n";
constexpr std::size_t kHeadBytes = 20;

std::size_t bytes_of(std::size_t content) { return (kHeadBytes + kSealBytes + content + kBlock - 1) / kBlock * kBlock; }

Refusal damaged(const std::string& path, const std::string& what) {
  return {Errc::fault,
          "the journal " + path + " is damaged: " + what +
              "; restore the event log from a backup, or remove this manager from the swarm and join it again"};
}

}  // namespace

// Written, not only reserved: a flush then has to tell the disk of data alone, not of where the file lies.
Result<std::unique_ptr<Journal>> Journal::create(const std::string& path, const Sealer& sealer, std::uint64_t last) {
  auto file = DiskFile::open(path, O_RDWR | O_CREAT);
  if (!file) return file.refusal();
  std::unique_ptr<Journal> journal{new Journal{std::move(*file), sealer, last}};
  if (auto cleared = journal->clear(); !cleared) return cleared.refusal();
  if (auto synced = flush_folder_of(path); !synced) return synced.refusal();
  return journal;
}

Result<void> Journal::clear() {
  CHECK(used() == 0);
  std::string{}.swap(buffer_);
  // After larger writes the kernel caches the file in larger units, and each append would visit a whole one.
  const std::string zeros(kBlock, '\0');
  for (std::size_t at = 0; at < kBytes; at += zeros.size())
    if (auto written = file_.write_at(at, zeros); !written) return written;
  if (auto synced = file_.sync(); !synced) return synced;
  erasable_.clear();
  return {};
}

Result<void> Journal::wipe() {
  const auto is_released = [upto = released_.load()](const auto& block) { return block.second <= upto; };
  if (std::ranges::none_of(erasable_, is_released)) return {};
  const std::string zeros(kBlock, '\0');
  for (const auto& block : erasable_)
    if (auto written = is_released(block) ? file_.write_at(block.first * kBlock, zeros) : Result<void>{}; !written)
      return written;
  if (auto synced = file_.sync(); !synced) return synced;
  std::erase_if(erasable_, is_released);
  return {};
}

Result<std::vector<std::string>> Journal::read(const std::string& path, const Sealer& sealer, std::uint64_t last) {
  auto file = DiskFile::open(path, O_RDONLY);
  if (!file) return damaged(path, file.refusal().text);
  std::vector<std::string> found;
  if (auto recovered = Journal{std::move(*file), sealer, last}.recover(found); !recovered) return recovered.refusal();
  return found;
}

Result<std::unique_ptr<Journal>> Journal::open(const std::string& path, const Sealer& sealer, std::uint64_t last,
                                               std::vector<std::string>& found) {
  auto file = DiskFile::open(path, O_RDWR);
  if (!file) return damaged(path, file.refusal().text);
  std::unique_ptr<Journal> journal{new Journal{std::move(*file), sealer, last}};
  if (auto recovered = journal->recover(found); !recovered) return recovered.refusal();
  // A process that was killed may have written what it did not flush.
  if (auto synced = journal->file_.sync(); !synced) return synced.refusal();
  for (std::size_t block = 0; block < kBytes / kBlock; ++block) journal->erasable_[block] = 0;
  return journal;
}

// Entries are looked for everywhere, not one behind the other: so one that is missing in between is noticed.
Result<void> Journal::recover(std::vector<std::string>& found) {
  const auto size = file_.size();
  if (!size) return size.refusal();
  if (*size < kBytes) return damaged(file_.path(), "it is truncated");
  std::string all(kBytes, '\0');
  if (auto read = file_.read_at(0, all); !read) return read;
  std::map<std::uint64_t, std::string> entries;
  std::string content;
  std::uint64_t number = 0;
  for (std::size_t at = 0; at < kBytes; at += kBlock)
    if (read_entry(std::string_view{all}.substr(at), number, content)) entries[number] = std::move(content);
  for (auto& [there, text] : entries) {
    if (there != mark_.number + 1)
      return damaged(file_.path(), "entry " + std::to_string(mark_.number + 1) + " is missing");
    mark_.number = there;
    found.push_back(std::move(text));
  }
  return {};
}

// False: no entry begins here, or an old one, or a torn one.
bool Journal::read_entry(std::string_view from, std::uint64_t& number, std::string& content) const {
  if (!from.starts_with(kJournalMagic)) return false;
  number = decode_u64(from.substr(kJournalMagic.size()));
  const std::size_t size = decode_u32(from.substr(kJournalMagic.size() + 8));
  if (number <= mark_.number || size > from.size() - kHeadBytes) return false;
  return sealer_.unseal({"journal", encode_u64(number)}, from.substr(kHeadBytes, size), content);
}

// At the beginning of the file again if the rest of it is too short.
std::uint64_t Journal::start_of(std::size_t bytes) const {
  const std::size_t rest = kBytes - mark_.end % kBytes;
  return bytes <= rest ? mark_.end : mark_.end + rest;
}

bool Journal::has_room(std::size_t content) const {
  const std::size_t bytes = bytes_of(content);
  return start_of(bytes) + bytes - released_ <= kBytes;
}

Result<void> Journal::append(std::string_view content, bool erasable) {
  CHECK(content.size() <= kContentMax && has_room(content.size()));
  const std::size_t bytes = bytes_of(content.size());
  const std::uint64_t start = start_of(bytes);
  const std::string number = encode_u64(mark_.number + 1);
  buffer_ = kJournalMagic;
  buffer_ += number;
  buffer_ += encode_u32(static_cast<std::uint32_t>(content.size() + kSealBytes));
  buffer_.resize(bytes, '\0');
  sealer_.seal({"journal", number}, content, buffer_.data() + kHeadBytes);
  for (std::size_t at = start % kBytes; at < start % kBytes + bytes; at += kBlock)
    erasable ? void(erasable_[at / kBlock] = start + bytes) : void(erasable_.erase(at / kBlock));
  if (auto written = file_.write_at(start % kBytes, buffer_); !written) return written;
  if (auto synced = file_.sync(); !synced) return synced;
  mark_ = {mark_.number + 1, start + bytes};
  return {};
}

}  // namespace skein
