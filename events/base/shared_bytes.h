// SharedBytes: a part of a block that never changes, for bytes that many receivers get. Keeps the whole block alive.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein {

struct SharedBytes {
  std::shared_ptr<const std::string> block;
  std::string_view bytes;  // within it

  static SharedBytes of(std::string whole) {
    auto block = std::make_shared<const std::string>(std::move(whole));
    return {block, *block};
  }
};

// Stands for its elements, one after another.
using ByteChain = std::vector<SharedBytes>;

inline std::size_t chain_size(const ByteChain& chain) {
  std::size_t size = 0;
  for (const SharedBytes& each : chain) size += each.bytes.size();
  return size;
}

inline std::string chain_bytes(const ByteChain& chain) {
  std::string out;
  out.reserve(chain_size(chain));
  for (const SharedBytes& each : chain) out += each.bytes;
  return out;
}

}  // namespace skein
