// How jemalloc is to behave in skeind. It reads this when it starts; MALLOC_CONF in the environment overrules it.
//
// Freed memory is kept for 25 s instead of jemalloc's 10 s. A busy leader soon needs it again, and the kernel has to
// clear it first: with 400,000 tasks, each new one takes a seventh more CPU at 10 s than at 40 s. A background thread
// returns it, because otherwise only arenas that are still in use do. When little is left, that thread sleeps for a
// second period, so two periods must be less than the documented minute.
//
// One arena for each core instead of four, and thread caches for blocks of up to 4 KiB instead of 32 KiB: free blocks
// in both are of no use to other threads. After the start of 100 tasks, that saves 4 MiB.
extern "C" {
extern const char* malloc_conf;  // jemalloc(3)
const char* malloc_conf =
    "background_thread:true,max_background_threads:1,dirty_decay_ms:25000,muzzy_decay_ms:0,"
    "narenas_ratio:1,tcache_max:4096";
}
