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
#include <utility>

#include "events/base/files.h"
#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr std::string_view kSealedMark = "skein-sealed-v1\n";
constexpr std::string_view kSealedMarkOfAnyVersion = "skein-sealed-v";
constexpr int kSealedSaltBytes = 16;
constexpr int kSealedTagBytes = 16;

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

Result<SealingKey> sealing_key(const std::string& password, std::string salt) {
  SealingKey key{};
  if (EVP_PBE_scrypt(password.data(), password.size(), sealed_bytes(salt), salt.size(), 1U << 16, 8, 1,
                     std::uint64_t{128} << 20, key.data(), key.size()) != 1)
    return Refusal{Errc::fault, "cannot derive a key from the password"};
  return key;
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

Result<void> seal_stream(int in, int out, const std::string& password, const std::function<bool()>& is_stopped) {
  Result<SealedWriter> writer = SealedWriter::begin(out, password);
  if (!writer) return writer.refusal();
  while (!is_stopped()) {
    const Result<std::string> piece = read_sealing_input(in, kSealedPieceBytes);
    if (!piece) return piece.refusal();
    if (piece->empty()) return writer->finish();
    if (Result<void> written = writer->write(*piece); !written) return written;
  }
  return Refusal{Errc::unavailable, "it was interrupted"};
}

Result<void> unseal_stream(int in, int out, const std::string& password, const std::function<bool()>& is_stopped) {
  Result<SealedReader> reader = SealedReader::open(in, password);
  if (!reader) return reader.refusal();
  while (!is_stopped()) {
    const Result<std::string_view> piece = reader->next();
    if (!piece) return piece.refusal();
    if (piece->empty()) return {};
    if (!write_all(out, *piece)) return sealing_fault("write the manager's backup");
  }
  return Refusal{Errc::unavailable, "it was interrupted"};
}

Result<void> convert_sealed_file(const std::string& from, const std::string& to,
                                 const std::function<Result<void>(int in, int out)>& convert) {
  const UniqueFd in{::open(from.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!in) return sealing_fault("open " + from);
  const UniqueFd out{::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!out) return sealing_fault("create " + to);
  auto done = convert(in.get(), out.get());
  if (!done) ::unlink(to.c_str());
  return done;
}

}  // namespace

bool is_sealed(int fd) {
  std::string mark(kSealedMarkOfAnyVersion.size(), '\0');
  return ::pread(fd, mark.data(), mark.size(), 0) > 0 && mark == kSealedMarkOfAnyVersion;
}

Result<SealedWriter> SealedWriter::begin(int fd, const std::string& password) {
  std::string salt(kSealedSaltBytes, '\0');
  if (RAND_bytes(sealed_bytes(salt), kSealedSaltBytes) != 1) return Refusal{Errc::fault, "no random numbers"};
  if (!write_all(fd, std::string{kSealedMark} + salt)) return sealing_fault("write the manager's backup");
  const Result<SealingKey> key = sealing_key(password, salt);
  if (!key) return key.refusal();
  return SealedWriter{fd, *key};
}

Result<void> SealedWriter::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kSealedPieceBytes - piece_.size());
    piece_ += part;
    bytes.remove_prefix(part.size());
    if (piece_.size() < kSealedPieceBytes) break;
    if (Result<void> written = write_piece(); !written) return written;
  }
  return {};
}

Result<void> SealedWriter::finish() { return write_piece(); }

Result<void> SealedWriter::write_piece() {
  if (!convert_sealed_piece(key_, true, number_++, piece_.size() < kSealedPieceBytes, piece_))
    return Refusal{Errc::fault, "cannot encrypt the manager's backup"};
  if (!write_all(fd_, piece_)) return sealing_fault("write the manager's backup");
  piece_.clear();
  return {};
}

Result<SealedReader> SealedReader::open(int fd, const std::string& password) {
  const auto header = read_sealing_input(fd, kSealedMark.size() + kSealedSaltBytes);
  if (!header) return header.refusal();
  if (header->size() < kSealedMark.size() + kSealedSaltBytes || !header->starts_with(kSealedMarkOfAnyVersion))
    return invalid("it is not the backup of a manager");
  if (!header->starts_with(kSealedMark)) return invalid("it was written by a later release of skein");
  const Result<SealingKey> key = sealing_key(password, header->substr(kSealedMark.size()));
  if (!key) return key.refusal();
  return SealedReader{fd, *key};
}

Result<std::string_view> SealedReader::next() {
  if (ended_) return std::string_view{};
  constexpr std::size_t kWhole = kSealedPieceBytes + kSealedTagBytes;
  Result<std::string> read = read_sealing_input(fd_, kWhole);
  if (!read) return read.refusal();
  piece_ = *std::move(read);
  const bool is_last = piece_.size() < kWhole;
  if (!convert_sealed_piece(key_, false, number_, is_last, piece_))
    return invalid("it was written with another password, or has been changed");
  ++number_;
  ended_ = is_last;
  return std::string_view{piece_};
}

Result<void> seal_file(const std::string& from, const std::string& to, const std::string& password,
                       const std::function<bool()>& is_stopped) {
  return convert_sealed_file(from, to, [&](int in, int out) { return seal_stream(in, out, password, is_stopped); });
}

Result<void> unseal_file(const std::string& from, const std::string& to, const std::string& password,
                         const std::function<bool()>& is_stopped) {
  return convert_sealed_file(from, to, [&](int in, int out) { return unseal_stream(in, out, password, is_stopped); });
}

}  // namespace skein
