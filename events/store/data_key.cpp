#include "events/store/data_key.h"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "events/base/check.h"
#include "events/store/chain.h"
#include "events/store/disk_file.h"
#include "events/store/sealing.h"

namespace skein {
namespace {

constexpr SealedPlace kWrappedPlace{"data_key", "wrapped"};

DataKey derive(std::string_view unlock_key) {
  CHECK(!unlock_key.empty());
  Digest digest = sha256("skein unlock key\n", unlock_key);
  DataKey key = DataKey::from_bytes(view(digest));
  OPENSSL_cleanse(digest.data(), digest.size());
  return key;
}

constexpr std::size_t kWrappedBytes = DataKey::kBytes + kSealBytes;

Result<DataKey> load(const DiskFile& file, std::string_view unlock_key) {
  struct stat facts {};
  if (fstat(file.fd(), &facts) != 0) return file.fault("read", errno);
  if ((facts.st_mode & 077) != 0)
    return Refusal{Errc::fault, "data key " + file.path() + " can be read by other users; set its mode to 0600"};
  std::array<char, kWrappedBytes> bytes{};
  const auto size = static_cast<std::size_t>(facts.st_size);
  if (size != DataKey::kBytes && size != kWrappedBytes)
    return Refusal{Errc::fault, "data key " + file.path() +
                                    " is damaged: it must hold 32 bytes, or 60 if it is locked; restore it "
                                    "from a backup"};
  if (auto read = file.read_at(0, {bytes.data(), size}); !read) return read.refusal();
  if (size == kWrappedBytes) return DataKey::unwrap({bytes.data(), size}, unlock_key);
  DataKey key = DataKey::from_bytes({bytes.data(), size});
  OPENSSL_cleanse(bytes.data(), bytes.size());
  return key;
}

Result<DataKey> create(const std::string& path) {
  const DataKey key = DataKey::random();
  if (auto written = key.store(path, {}); !written) return written.refusal();
  return key;
}

}  // namespace

DataKey::~DataKey() { OPENSSL_cleanse(bytes_.data(), bytes_.size()); }

DataKey DataKey::random() {
  DataKey key;
  CHECK(RAND_priv_bytes(reinterpret_cast<unsigned char*>(key.bytes_.data()), static_cast<int>(kBytes)) == 1);
  return key;
}

std::vector<DataKey> DataKey::random(std::size_t count) {
  std::string all(count * kBytes, '\0');
  CHECK(RAND_priv_bytes_ex(nullptr, reinterpret_cast<unsigned char*>(all.data()), all.size(), 0) == 1);
  std::vector<DataKey> keys;
  keys.reserve(count);
  for (std::size_t at = 0; at < all.size(); at += kBytes) keys.push_back(from_bytes({all.data() + at, kBytes}));
  OPENSSL_cleanse(all.data(), all.size());
  return keys;
}

DataKey DataKey::from_bytes(std::string_view bytes) {
  CHECK(bytes.size() == kBytes);
  DataKey key;
  std::copy(bytes.begin(), bytes.end(), key.bytes_.begin());
  return key;
}

bool DataKey::is_locked(const std::string& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0 && static_cast<std::size_t>(facts.st_size) == kWrappedBytes;
}

Result<void> DataKey::store(const std::string& path, std::string_view unlock_key) const {
  return replace_secret_file(path, unlock_key.empty() ? std::string{bytes()} : wrap(unlock_key));
}

Result<DataKey> DataKey::load_or_create(const std::string& path, std::string_view unlock_key) {
  if (access(path.c_str(), F_OK) != 0 && errno == ENOENT) return create(path);
  auto file = DiskFile::open(path, O_RDONLY);
  if (!file) return file.refusal();
  return load(*file, unlock_key);
}

std::string DataKey::wrap(std::string_view unlock_key) const {
  return Sealer{derive(unlock_key)}.seal(kWrappedPlace, bytes());
}

Result<DataKey> DataKey::unwrap(std::string_view wrapped, std::string_view unlock_key) {
  std::string plain;
  if (unlock_key.empty() || !Sealer{derive(unlock_key)}.unseal(kWrappedPlace, wrapped, plain) || plain.size() != kBytes)
    return Refusal{Errc::failed_precondition, "invalid key"};
  DataKey key = from_bytes(plain);
  OPENSSL_cleanse(plain.data(), plain.size());
  return key;
}

}  // namespace skein
