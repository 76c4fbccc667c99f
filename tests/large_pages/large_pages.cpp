// Preloaded into a test program, this makes sysconf() report the page size in SKEIN_TEST_PAGE_BYTES. LMDB then creates
// its files as it does on an arm64 kernel with such pages. The kernel's own pages stay as they are.
#include <dlfcn.h>
#include <unistd.h>

#include <cstdlib>

extern "C" long sysconf(int name) noexcept {
  static const auto real = reinterpret_cast<decltype(&sysconf)>(::dlsym(RTLD_NEXT, "sysconf"));
  const char* bytes = name == _SC_PAGESIZE ? std::getenv("SKEIN_TEST_PAGE_BYTES") : nullptr;
  return bytes == nullptr ? real(name) : std::atol(bytes);
}
