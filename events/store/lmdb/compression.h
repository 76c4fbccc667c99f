// zstd for values that are stored in LMDB. Any thread: each keeps a context, because making one costs more than
// decompressing a small value.
#pragma once
#include <string>
#include <string_view>

namespace skein {

void append_compressed(std::string_view plain, std::string& out);
// False: `compressed` is not what append_compressed() wrote. REQUIRES: it was authenticated, because the size that it
// states is allocated.
[[nodiscard]] bool decompress(std::string_view compressed, std::string& plain);

}  // namespace skein
