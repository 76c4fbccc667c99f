# The toolchain of SKEIN_KIND=arm64: the cross compiler and the libraries that tools/build/arm64-root unpacks.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(compiler /var/cache/skein/arm64-compiler)
set(CMAKE_C_COMPILER ${compiler}/bin/aarch64-conda-linux-gnu-gcc)
set(CMAKE_CXX_COMPILER ${compiler}/bin/aarch64-conda-linux-gnu-g++)
set(CMAKE_SYSROOT /var/cache/skein/arm64-root)

# This compiler does not search Debian's multiarch folders.
set(libraries ${CMAKE_SYSROOT}/lib/aarch64-linux-gnu:${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu)
set(CMAKE_C_FLAGS_INIT
    "-idirafter ${CMAKE_SYSROOT}/usr/include/aarch64-linux-gnu -B${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu")
set(CMAKE_CXX_FLAGS_INIT ${CMAKE_C_FLAGS_INIT})
file(GLOB runtime ${compiler}/lib/gcc/aarch64-conda-linux-gnu/*)  # its libstdc++ is newer than Debian's

set(SKEIN_QEMU ${CMAKE_SYSROOT}/qemu-aarch64)
set(SKEIN_QEMU_CPU neoverse-n1)  # common in servers, and quicker to emulate than the default with all features
set(CMAKE_CROSSCOMPILING_EMULATOR ${SKEIN_QEMU} -cpu ${SKEIN_QEMU_CPU})

# The programs find their libraries by themselves. With qemu's option -L, they would see the sysroot's other files, too.
set(skein_sysroot_link
    LINKER:--dynamic-linker=${CMAKE_SYSROOT}/lib/ld-linux-aarch64.so.1,--disable-new-dtags
    LINKER:-rpath,${runtime}:${libraries})

# Generators such as protoc are this machine's.
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig)
