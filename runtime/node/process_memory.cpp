#include "runtime/node/process_memory.h"

#include <link.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace skein {
namespace {

// Segments that nobody can write are as the file has them; the linker's relocations are in others.
int unmap_read_only(dl_phdr_info* object, std::size_t /*size*/, void* /*unused*/) {
  const auto page = static_cast<std::uintptr_t>(::getpagesize());
  for (int n = 0; n < object->dlpi_phnum; ++n) {
    const ElfW(Phdr)& segment = object->dlpi_phdr[n];
    if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
    const std::uintptr_t begin = (object->dlpi_addr + segment.p_vaddr) & ~(page - 1);
    const std::uintptr_t end = object->dlpi_addr + segment.p_vaddr + segment.p_filesz;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the linker tells addresses as numbers
    ::madvise(reinterpret_cast<void*>(begin), end - begin, MADV_DONTNEED);
  }
  return 0;
}

}  // namespace

void unmap_unused_code() { ::dl_iterate_phdr(unmap_read_only, nullptr); }

// RLIMIT_CORE would be inherited by containers.
void keep_memory_off_the_disk() { CHECK(::prctl(PR_SET_DUMPABLE, 0) == 0); }

}  // namespace skein
