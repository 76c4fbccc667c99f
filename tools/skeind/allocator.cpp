// How jemalloc is to behave in skeind. It reads this when it starts; MALLOC_CONF in the environment overrules it.
//
// Freed memory is kept for most of a minute, where jemalloc keeps it for ten seconds. A busy leader wants it back soon,
// and the kernel has to clear it first: with 400,000 tasks each new one took a seventh more CPU. A thread of jemalloc's
// own gives it back: else only arenas that are still in use do, and what a burst took stays with an idle daemon. When
// little is left in each arena, that thread sleeps for a whole period, so the last 20 MiB or so can take 80 s.
extern "C" {
extern const char* malloc_conf;  // jemalloc(3)
const char* malloc_conf = "background_thread:true,max_background_threads:1,dirty_decay_ms:40000,muzzy_decay_ms:0";
}
