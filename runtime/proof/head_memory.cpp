#include "runtime/proof/head_memory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <utility>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "events/proof/signed_note.h"

namespace skein {
namespace {

constexpr std::uintmax_t kMemoryBytes = std::uintmax_t{1} << 20;
constexpr std::size_t kNewestForClaims = 8;
constexpr const char* kSizesFile = "/head-sizes";  // one number in each line
constexpr std::size_t kSizesBytesMax = std::size_t{4} << 20;
constexpr mode_t kReadableByAll = 0644;

std::string path_in(const std::string& directory, std::uint64_t epoch) {
  return directory + "/heads" + (epoch == 0 ? "" : "." + std::to_string(epoch));
}

std::vector<SignedNote> notes_in(const std::string& path) {
  Result<std::vector<SignedNote>> notes = SignedNote::parse_all(read_text(path));
  return notes ? *std::move(notes) : std::vector<SignedNote>{};
}

std::vector<std::uint64_t> sizes_of(const std::vector<SignedNote>& notes) {
  std::vector<std::uint64_t> sizes;
  for (const SignedNote& note : notes)
    if (const auto checkpoint = Checkpoint::parse(note.text)) sizes.push_back(checkpoint->head.size);
  return sizes;
}

}  // namespace

HeadMemory::HeadMemory(const std::string& directory, std::uint64_t epoch)
    : directory_{directory}, path_{path_in(directory, epoch)}, epoch_{epoch} {
  for (const SignedNote& note : notes_in(path_))
    if (const auto checkpoint = Checkpoint::parse(note.text)) heads_.push_back(checkpoint->head);
}

Result<void> HeadMemory::add(const TreeHead& head, const std::string& note) {
  if (!heads_.empty() && head.size <= heads_.back().size) return {};
  heads_.push_back(head);
  if (Result<void> added = append_note(path_, note); !added) return added;
  std::error_code none;
  return std::filesystem::file_size(path_, none) > kMemoryBytes && !none ? drop_older_half() : Result<void>{};
}

Result<void> HeadMemory::drop_older_half() {
  const std::string all = read_text(path_);
  const std::size_t next = all.find("\nskein/", all.size() / 2);  // the start of a note
  if (next == all.npos) return {};
  const auto kept = heads_.begin() + static_cast<std::ptrdiff_t>(heads_.size() / 2);
  std::string sizes = read_text(directory_ + kSizesFile);
  if (sizes.size() > kSizesBytesMax) sizes.erase(0, sizes.find('\n', sizes.size() / 2));
  if (const Result<std::vector<SignedNote>> older = SignedNote::parse_all(all.substr(0, next + 1)))
    for (const std::uint64_t size : sizes_of(*older)) sizes += std::to_string(size) + "\n";
  if (Result<void> noted = replace_file(directory_ + kSizesFile, sizes); !noted) return noted;
  heads_.erase(heads_.begin(), kept);
  return replace_file(path_, std::string_view{all}.substr(next + 1));
}

std::vector<std::uint64_t> HeadMemory::sizes_for_claims() const {
  std::vector<std::uint64_t> sizes;
  for (std::size_t back = 1; back <= heads_.size(); back += back < kNewestForClaims ? 1 : back)
    sizes.push_back(heads_[heads_.size() - back].size);
  return sizes;
}

std::vector<std::uint64_t> signed_sizes_in(const std::string& directory) {
  std::vector<std::uint64_t> sizes;
  std::istringstream lines{read_text(directory + kSizesFile)};
  for (std::uint64_t size = 0; lines >> size;) sizes.push_back(size);
  std::error_code error;
  for (std::filesystem::directory_iterator file{directory, error}, end; !error && file != end; file.increment(error))
    if (file->path().stem() == "heads")
      for (const std::uint64_t size : sizes_of(notes_in(file->path()))) sizes.push_back(size);
  return sizes;
}

Result<void> append_note(const std::string& path, const std::string& note) {
  const UniqueFd file{::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, kReadableByAll)};
  if (file.get() >= 0 && ::write(file.get(), note.data(), note.size()) == static_cast<ssize_t>(note.size())) return {};
  return Refusal{Errc::fault, "cannot write " + path + ": " + std::strerror(errno)};
}

}  // namespace skein
