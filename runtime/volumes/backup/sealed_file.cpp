#include "runtime/volumes/backup/sealed_file.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string_view>
#include <system_error>

#include "events/base/files.h"
#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr std::string_view kSealedMark = "skein-sealed-v1\n";
constexpr std::string_view kSealedMarkOfAnyVersion = "skein-sealed-v";
constexpr int kSealedSaltBytes = 16;
constexpr int kSealedTagBytes = 16;
using SealingKey = std::array<unsigned char, 32>;

struct Sealing {
  bool encrypts;
  const std::string& password;
  const std::function<bool()>& is_stopped;
};

unsigned char* sealed_bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

Refusal sealing_fault(const std::string& what) {
  return {Errc::fault, "cannot " + what + ": " + std::generic_category().message(errno)};
}

// Shorter only at the end of the file.
Result<std::string> read_sealing_input(int fd, std::size_t size) {
  std::string bytes(size, '\0');
  std::size_t have = 0;
  while (have < size) {
    const ssize_t got = ::read(fd, bytes.data() + have, size - have);
    if (got == 0) break;
    if (got < 0 && errno != EINTR) return sealing_fault("read the manager's backup");
    if (got > 0) have += static_cast<std::size_t>(got);
  }
  bytes.resize(have);
  return bytes;
}

// Writes or reads the header, and returns its salt.
Result<std::string> sealing_salt(int in, int out, bool encrypts) {
  if (encrypts) {
    std::string salt(kSealedSaltBytes, '\0');
    if (RAND_bytes(sealed_bytes(salt), kSealedSaltBytes) != 1) return Refusal{Errc::fault, "no random numbers"};
    if (!write_all(out, std::string{kSealedMark} + salt)) return sealing_fault("write the manager's backup");
    return salt;
  }
  const auto header = read_sealing_input(in, kSealedMark.size() + kSealedSaltBytes);
  if (!header) return header.refusal();
  if (header->size() < kSealedMark.size() + kSealedSaltBytes || !header->starts_with(kSealedMarkOfAnyVersion))
    return invalid("it is not the backup of a manager");
  if (!header->starts_with(kSealedMark)) return invalid("it was written by a later release of skein");
  return header->substr(kSealedMark.size());
}

// In place. Encrypting appends the tag; decrypting checks and removes it.
bool convert_sealed_piece(const SealingKey& key, bool encrypts, std::uint64_t number, bool is_last,
                          std::string& piece) {
  std::array<unsigned char, 12> nonce{};
  for (std::size_t i = 0; i < sizeof number; ++i) nonce[i] = static_cast<unsigned char>(number >> (8 * i));
  nonce.back() = is_last ? 1 : 0;
  if (encrypts) piece.append(kSealedTagBytes, '\0');
  if (piece.size() < std::size_t{kSealedTagBytes}) return false;
  const std::size_t size = piece.size() - kSealedTagBytes;
  unsigned char* const data = sealed_bytes(piece);
  unsigned char* const tag = data + size;
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> owner{EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free};
  EVP_CIPHER_CTX* const cipher = owner.get();
  int length = 0;
  const bool done =
      cipher != nullptr &&
      EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, key.data(), nonce.data(), encrypts ? 1 : 0) == 1 &&
      (size == 0 || EVP_CipherUpdate(cipher, data, &length, data, static_cast<int>(size)) == 1) &&
      (encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kSealedTagBytes, tag) == 1) &&
      EVP_CipherFinal_ex(cipher, tag, &length) == 1 &&
      (!encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kSealedTagBytes, tag) == 1);
  if (!encrypts) piece.resize(size);
  return done;
}

Result<void> convert_sealed_stream(int in, int out, const Sealing& how) {
  auto salt = sealing_salt(in, out, how.encrypts);
  if (!salt) return salt.refusal();
  SealingKey key{};
  if (EVP_PBE_scrypt(how.password.data(), how.password.size(), sealed_bytes(*salt), salt->size(), 1U << 16, 8, 1,
                     std::uint64_t{128} << 20, key.data(), key.size()) != 1)
    return Refusal{Errc::fault, "cannot derive a key from the password"};
  const std::size_t whole = kSealedPieceBytes + (how.encrypts ? 0 : kSealedTagBytes);
  for (std::uint64_t number = 0; !how.is_stopped(); ++number) {
    auto piece = read_sealing_input(in, whole);
    if (!piece) return piece.refusal();
    const bool is_last = piece->size() < whole;
    if (!convert_sealed_piece(key, how.encrypts, number, is_last, *piece))
      return how.encrypts ? Refusal{Errc::fault, "cannot encrypt the manager's backup"}
                          : invalid("it was written with another password, or has been changed");
    if (!write_all(out, *piece)) return sealing_fault("write the manager's backup");
    if (is_last) return {};
  }
  return Refusal{Errc::unavailable, "it was interrupted"};
}

Result<void> convert_sealed_file(const std::string& from, const std::string& to, const Sealing& how) {
  const UniqueFd in{::open(from.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!in) return sealing_fault("open " + from);
  const UniqueFd out{::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!out) return sealing_fault("create " + to);
  auto done = convert_sealed_stream(in.get(), out.get(), how);
  if (!done) ::unlink(to.c_str());
  return done;
}

}  // namespace

Result<void> seal_file(const std::string& from, const std::string& to, const std::string& password,
                       const std::function<bool()>& is_stopped) {
  return convert_sealed_file(from, to, {true, password, is_stopped});
}

Result<void> unseal_file(const std::string& from, const std::string& to, const std::string& password,
                         const std::function<bool()>& is_stopped) {
  return convert_sealed_file(from, to, {false, password, is_stopped});
}

}  // namespace skein
