#include "runtime/swarm/backup.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "events/store/disk_file.h"
#include "runtime/volumes/backup/sealed_file.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPieceBytes = 1 << 16;
constexpr const char* kPackedFrom = "/backup";       // after the path of the swarm's folder
constexpr const char* kUnpackedInto = ".unpacking";  // likewise
// In this order: the last one says that the backup is whole.
const std::vector<std::string> kBackupFiles = {"certificates/swarm-node.key",
                                               "certificates/swarm-node.crt",
                                               "certificates/swarm-root-ca.crt",
                                               "data.key",
                                               "log/payload.keys",
                                               "log/data.mdb",
                                               "node.json"};

struct Free {
  void operator()(archive* one) const { archive_free(one); }
  void operator()(archive_entry* entry) const { archive_entry_free(entry); }
};

// A folder of a manager's files, gone when this goes, unless kept. Its keys may be in the clear: they are overwritten.
struct Scratch {
  explicit Scratch(std::string at) : path{std::move(at)} {}
  ~Scratch() {
    if (!path.empty()) clear(path);
  }
  static void clear(const std::string& path) {
    for (const char* key : {"/data.key", "/certificates/swarm-node.key"}) (void)remove_secret_file(path + key);
    discard_path(path);
  }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  std::string path;
};

// The file while it is written. It has no name (O_TMPFILE), so a crash leaves nothing. On other file systems it gets a
// random name, because other users may write to the folder.
class Draft {
 public:
  static Result<Draft> beside(const std::string& file) {
    const std::string folder = fs::path{file}.parent_path();
    if (const int fd = ::open(folder.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600); fd >= 0) return Draft{fd, {}};
    std::string path = file + ".XXXXXX";
    const int fd = ::mkostemp(path.data(), O_CLOEXEC);
    if (fd < 0) return Refusal{Errc::fault, "cannot create " + path + ": " + std::generic_category().message(errno)};
    return Draft{fd, path};
  }
  Draft(Draft&& other) noexcept : fd_{std::exchange(other.fd_, -1)}, path_{std::move(other.path_)} {}
  Draft& operator=(Draft&&) = delete;
  ~Draft() {
    if (fd_ < 0) return;
    if (!path_.empty()) ::unlink(path_.c_str());
    ::close(fd_);
  }
  int fd() const { return fd_; }

  // The very file that was written gets the name. Not rename(2): it would overwrite what somebody else has put there.
  Result<void> publish(const std::string& file) const {
    const std::string self = "/proc/self/fd/" + std::to_string(fd_);
    if (::fsync(fd_) == 0 && ::linkat(AT_FDCWD, self.c_str(), AT_FDCWD, file.c_str(), AT_SYMLINK_FOLLOW) == 0)
      return flush_folder_of(file);
    return Refusal{errno == EEXIST ? Errc::already_exists : Errc::fault,
                   "cannot write " + file + ": " + std::generic_category().message(errno)};
  }

 private:
  Draft(int fd, std::string path) : fd_{fd}, path_{std::move(path)} {}
  int fd_;
  std::string path_;
};

Refusal no_backup(const std::string& file) {
  return {Errc::invalid, file + " is not a complete backup of a manager; nothing was restored"};
}

Refusal failed(archive* writing, const std::string& file) {
  if (const int code = archive_errno(writing); code > 0)
    return {Errc::fault, "cannot write " + file + ": " + std::generic_category().message(code)};
  const char* const why = archive_error_string(writing);
  return {Errc::fault, "cannot write " + file + ": " + (why != nullptr ? why : "unknown error")};
}

Result<void> pack(archive* out, const std::string& path, const std::string& name, const std::string& file) {
  auto from = DiskFile::open(path, O_RDONLY);
  if (!from) return from.refusal();
  const auto size = from->size();
  if (!size) return size.refusal();
  const std::unique_ptr<archive_entry, Free> entry{archive_entry_new()};
  archive_entry_set_pathname(entry.get(), name.c_str());
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(*size));
  archive_entry_set_filetype(entry.get(), AE_IFREG);
  archive_entry_set_perm(entry.get(), 0600);
  if (archive_write_header(out, entry.get()) != ARCHIVE_OK) return failed(out, file);
  std::vector<char> piece(kPieceBytes);
  for (std::uint64_t done = 0; done < *size;) {
    const std::size_t wanted = std::min<std::uint64_t>(piece.size(), *size - done);
    if (auto read = from->read_at(done, {piece.data(), wanted}); !read) return read;
    if (archive_write_data(out, piece.data(), wanted) != static_cast<la_ssize_t>(wanted)) return failed(out, file);
    done += wanted;
  }
  return {};
}

// A key that fits the certificate: if the certificate is renewed meanwhile, both are read again.
Result<void> copy_identity(const std::string& from, const std::string& into) {
  const std::string cert_file = from + "/certificates/swarm-node.crt";
  for (;;) {
    const auto cert = read_whole_file(cert_file);
    if (!cert) return cert.refusal();
    for (const std::string& name : kBackupFiles) {
      if (name.starts_with("log/")) continue;
      const auto content = read_whole_file(from + "/" + name);
      if (!content) return content.refusal();
      if (auto put = replace_file(into + "/" + name, *content); !put) return put;
    }
    const auto again = read_whole_file(cert_file);
    if (!again) return again.refusal();
    if (*again == *cert) return {};
  }
}

Result<void> make_folders(const std::string& dir) {
  for (const char* folder : {"", "/certificates"}) {
    std::error_code error;
    fs::create_directories(dir + folder, error);
    if (error || ::chmod((dir + folder).c_str(), 0700) != 0)
      return Refusal{Errc::fault, "cannot create " + dir + folder + (error ? ": " + error.message() : "")};
  }
  return {};
}

Result<void> copy_manager(const std::string& swarm_dir, JournaledLog& log, const std::string& into) {
  Scratch::clear(into);  // of an attempt that was cut off
  if (auto made = make_folders(into); !made) return made;
  if (auto copied = log.copy_to(into + "/log"); !copied) return copied;
  return copy_identity(swarm_dir, into);
}

// Only what a backup holds may come out of one: no other names, no links.
Result<void> unpack_one(archive* in, archive_entry* entry, const std::string& name, const std::string& into) {
  const char* const found = archive_entry_pathname(entry);
  if (found == nullptr || name != found || archive_entry_filetype(entry) != AE_IFREG)
    return Refusal{Errc::invalid, "unexpected entry"};
  auto file = DiskFile::open(into + "/" + name, O_WRONLY | O_CREAT | O_EXCL);
  if (!file) return file.refusal();
  std::vector<char> piece(kPieceBytes);
  for (std::uint64_t done = 0;;) {
    const la_ssize_t size = archive_read_data(in, piece.data(), piece.size());
    if (size < 0) return Refusal{Errc::invalid, "truncated"};
    if (size == 0) return file->sync();
    if (auto put = file->write_at(done, {piece.data(), static_cast<std::size_t>(size)}); !put) return put;
    done += static_cast<std::uint64_t>(size);
  }
}

la_ssize_t write_sealed_block(archive* out, void* writer, const void* bytes, std::size_t size) {
  const Result<void> written = static_cast<SealedWriter*>(writer)->write({static_cast<const char*>(bytes), size});
  if (written) return static_cast<la_ssize_t>(size);
  archive_set_error(out, 0, "%s", written.refusal().text.c_str());
  return -1;
}

Result<void> pack_folder(const std::string& folder, int fd, const BackupFile& file) {
  std::optional<SealedWriter> sealed;  // outlives `out`, whose end may write
  if (!file.key.empty()) {
    Result<SealedWriter> begun = SealedWriter::begin(fd, file.key);
    if (!begun) return begun.refusal();
    sealed = *std::move(begun);
  }
  const std::unique_ptr<archive, Free> out{archive_write_new()};
  archive_write_set_format_pax_restricted(out.get());
  const int opened = sealed ? archive_write_open(out.get(), &*sealed, nullptr, write_sealed_block, nullptr)
                            : archive_write_open_fd(out.get(), fd);
  if (opened != ARCHIVE_OK) return failed(out.get(), file.path);
  for (const std::string& name : kBackupFiles)
    if (auto packed = pack(out.get(), (fs::path{folder} / name).string(), name, file.path); !packed) return packed;
  if (archive_write_close(out.get()) != ARCHIVE_OK) return failed(out.get(), file.path);
  return sealed ? sealed->finish() : Result<void>{};
}

la_ssize_t read_sealed_block(archive* /*in*/, void* reader, const void** bytes) {
  const Result<std::string_view> piece = static_cast<SealedReader*>(reader)->next();
  if (!piece) return -1;
  *bytes = piece->data();
  return static_cast<la_ssize_t>(piece->size());
}

Result<void> unpack_entries(archive* in, const std::string& file, const std::string& into) {
  for (const std::string& name : kBackupFiles) {
    archive_entry* entry = nullptr;
    if (archive_read_next_header(in, &entry) != ARCHIVE_OK) return no_backup(file);
    if (auto unpacked = unpack_one(in, entry, name, into); !unpacked)
      return unpacked.refusal().code == Errc::invalid ? no_backup(file) : unpacked.refusal();
  }
  return {};
}

Refusal wrong_backup_key(const std::string& why) {
  return {Errc::forbidden, why +
                               "; nothing was restored. Give --key-file with the key that `skein backup` has named, by "
                               "default ~/.config/skein/backup.key of the user who made the backup"};
}

Result<void> unpack_sealed(int fd, const BackupFile& file, const std::string& into) {
  if (file.key.empty()) return wrong_backup_key(file.path + " is sealed, and there is no key");
  Result<SealedReader> sealed = SealedReader::open(fd, file.key);
  if (!sealed) return Refusal{sealed.refusal().code, file.path + " cannot be read: " + sealed.refusal().text};
  const std::unique_ptr<archive, Free> in{archive_read_new()};
  archive_read_support_format_tar(in.get());
  if (archive_read_open(in.get(), &*sealed, nullptr, read_sealed_block, nullptr) == ARCHIVE_OK)
    return unpack_entries(in.get(), file.path, into);
  if (sealed->has_read()) return no_backup(file.path);
  return wrong_backup_key(file.path + " was sealed with another key, or is damaged");
}

Result<void> unpack_file(const BackupFile& file, const std::string& into) {
  const UniqueFd fd{::open(file.path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!fd) return no_backup(file.path);
  if (is_sealed(fd.get())) return unpack_sealed(fd.get(), file, into);
  const std::unique_ptr<archive, Free> in{archive_read_new()};
  archive_read_support_format_tar(in.get());
  if (archive_read_open_fd(in.get(), fd.get(), kPieceBytes) != ARCHIVE_OK) return no_backup(file.path);
  return unpack_entries(in.get(), file.path, into);
}

}  // namespace

Result<void> write_backup(const std::string& swarm_dir, JournaledLog& log, const BackupFile& file,
                          const BackupFolderStep& check) {
  if (fs::exists(file.path)) return Refusal{Errc::already_exists, file.path + " already exists"};
  Scratch copy{swarm_dir + kPackedFrom};
  if (!copy_manager(swarm_dir, log, copy.path)) {  // the disk of the data root may be full
    Scratch::clear(std::exchange(copy.path, file.path + ".skein-parts"));
    if (auto copied = copy_manager(swarm_dir, log, copy.path); !copied) return copied;
  }
  const auto draft = Draft::beside(file.path);
  if (!draft) return draft.refusal();
  if (auto packed = pack_folder(copy.path, draft->fd(), file); !packed) return packed;
  if (auto published = draft->publish(file.path); !published || !check) return published;
  return check(copy.path);
}

Result<void> unpack_backup(const BackupFile& file, const std::string& swarm_dir, const BackupFolderStep& prepare) {
  if (fs::exists(swarm_dir)) return Refusal{Errc::already_exists, swarm_dir + " already exists"};
  Scratch draft{swarm_dir + kUnpackedInto};
  Scratch::clear(draft.path);
  if (auto made = make_folders(draft.path); !made) return made;
  std::error_code error;
  fs::create_directory(draft.path + "/log", error);
  if (auto unpacked = unpack_file(file, draft.path); !unpacked) return unpacked;
  if (auto prepared = prepare ? prepare(draft.path) : Result<void>{}; !prepared) return prepared;
  if (::rename(draft.path.c_str(), swarm_dir.c_str()) != 0)
    return Refusal{Errc::fault, "cannot rename " + draft.path + " to " + swarm_dir};
  draft.path.clear();
  return flush_folder_of(swarm_dir);
}

void discard_backup_folders(const std::string& swarm_dir) {
  for (const char* name : {kPackedFrom, kUnpackedInto}) Scratch::clear(swarm_dir + name);
}

}  // namespace skein
