// Encrypts a file under a password, in pieces, so that its size does not matter.
//
// Format 1: "skein-sealed-v1\n", 16 bytes of salt, then pieces of AES-256-GCM, each followed by its tag. The key:
// scrypt (N = 2^16, r = 8, p = 1). A piece has 1 MiB; the last is shorter, and may be empty. The nonce is the piece's
// number and a mark for the last one, so pieces cannot be left out or exchanged.
// Threads: any. `to` must not exist; it gets mode 0600, and is removed after a failure.
#pragma once
#include <cstddef>
#include <functional>
#include <string>

#include "events/base/result.h"

namespace skein {

inline constexpr std::size_t kSealedPieceBytes = std::size_t{1} << 20;

// `is_stopped` is asked before each piece.
Result<void> seal_file(const std::string& from, const std::string& to, const std::string& password,
                       const std::function<bool()>& is_stopped);
// invalid: another format, another password, or changed content.
Result<void> unseal_file(const std::string& from, const std::string& to, const std::string& password,
                         const std::function<bool()>& is_stopped);

}  // namespace skein
