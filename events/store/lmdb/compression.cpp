#include "events/store/lmdb/compression.h"

#include <zstd.h>

#include <memory>

namespace skein {
namespace {

constexpr int kCompressionLevel = 2;  // level 3 takes up to 1.5 times as long, for about the same size

struct EndDecompression {
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
};

}  // namespace

void append_compressed(std::string_view plain, std::string& out) {
  const std::size_t size_max = ZSTD_compressBound(plain.size());
  const auto room = std::make_unique_for_overwrite<char[]>(size_max);  // most of its pages are never touched
  const std::size_t size = ZSTD_compress(room.get(), size_max, plain.data(), plain.size(), kCompressionLevel);
  CHECK(ZSTD_isError(size) == 0, "zstd cannot compress a value");
  out.append(room.get(), size);
}

bool decompress(std::string_view compressed, std::string& plain) {
  thread_local const std::unique_ptr<ZSTD_DCtx, EndDecompression> context{ZSTD_createDCtx()};
  const unsigned long long size = ZSTD_getFrameContentSize(compressed.data(), compressed.size());
  if (size == ZSTD_CONTENTSIZE_UNKNOWN || size == ZSTD_CONTENTSIZE_ERROR) return false;
  plain.resize(size);
  return ZSTD_decompressDCtx(context.get(), plain.data(), plain.size(), compressed.data(), compressed.size()) == size;
}

}  // namespace skein
