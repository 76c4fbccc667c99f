// The only code of the stub of libsystemd (../systemd_stub.h). symbols.ld gives it the names of that library.
#include <cerrno>

extern "C" int unsupported() { return -ENOSYS; }  // libsystemd reports errors in this form
