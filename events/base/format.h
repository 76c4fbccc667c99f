// Keeps fmt's formatting code in the library: fmt 9 compiles all of it into every source that logs or calls format_to,
// which takes three seconds each. Included before every source (tools/build).
#pragma once
#include <fmt/format.h>

#if FMT_VERSION < 100000
FMT_BEGIN_NAMESPACE
namespace detail {
extern template void vformat_to<char>(buffer<char>&, basic_string_view<char>, basic_format_args<buffer_context<char>>,
                                      locale_ref);
}  // namespace detail
FMT_END_NAMESPACE
#endif
