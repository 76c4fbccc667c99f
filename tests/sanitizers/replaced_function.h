// Finds the library function that a function of the same name in the program replaces. Threads: any.
#pragma once
#include <dlfcn.h>

#include <cstdio>
#include <cstdlib>

namespace skein {

// Call it from the replacement itself, whose symbol is found by the return address. The caller must be compiled without
// optimization, so that it is neither inlined nor split. A member function takes `this` as its first parameter.
template <class Signature>
[[gnu::noinline]] Signature* replaced_function() {
  Dl_info caller{};
  const bool named = ::dladdr(__builtin_return_address(0), &caller) != 0 && caller.dli_sname != nullptr;
  void* const found = named ? ::dlsym(RTLD_NEXT, caller.dli_sname) : nullptr;
  if (found == nullptr) {
    std::fprintf(stderr, "no library has the function %s\n", named ? caller.dli_sname : "that is replaced here");
    std::abort();
  }
  return reinterpret_cast<Signature*>(found);
}

}  // namespace skein
