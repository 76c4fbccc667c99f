// Encrypts a file under a password, in pieces, so that its size does not matter.
//
// Format 1: "skein-sealed-v1\n", 16 bytes of salt, then pieces of AES-256-GCM, each followed by its tag. The key:
// scrypt (N = 2^16, r = 8, p = 1). A piece has 1 MiB; the last is shorter, and may be empty. The nonce is the piece's
// number and a mark for the last one, so pieces cannot be left out or exchanged.
// Threads: any. `to` must not exist; it gets mode 0600, and is removed after a failure.
#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein {

inline constexpr std::size_t kSealedPieceBytes = std::size_t{1} << 20;

using SealingKey = std::array<unsigned char, 32>;

bool is_sealed(int fd);  // by the file's first bytes; its offset stays

// These two do not own `fd`, and serve one thread.
class SealedWriter {
 public:
  static Result<SealedWriter> begin(int fd, const std::string& password);
  Result<void> write(std::string_view bytes);
  Result<void> finish();  // without it, the file cannot be read to its end

 private:
  SealedWriter(int fd, const SealingKey& key) : fd_{fd}, key_{key} {}
  Result<void> write_piece();

  int fd_;
  SealingKey key_;
  std::uint64_t number_ = 0;
  std::string piece_;
};

class SealedReader {
 public:
  static Result<SealedReader> open(int fd, const std::string& password);  // invalid: another format
  // Valid until the next call; empty at the end. invalid: another password, or changed content.
  Result<std::string_view> next();
  bool has_read() const { return number_ > 0; }  // a piece was genuine, so the password is right

 private:
  SealedReader(int fd, const SealingKey& key) : fd_{fd}, key_{key} {}

  int fd_;
  SealingKey key_;
  std::uint64_t number_ = 0;
  bool ended_ = false;
  std::string piece_;
};

// `is_stopped` is asked before each piece.
Result<void> seal_file(const std::string& from, const std::string& to, const std::string& password,
                       const std::function<bool()>& is_stopped);
// invalid: another format, another password, or changed content.
Result<void> unseal_file(const std::string& from, const std::string& to, const std::string& password,
                         const std::function<bool()>& is_stopped);

}  // namespace skein
