/* pgshim runs in images that are older than the one it is compiled on, and glibc 2.34 gave dlsym a new version. */
#ifndef PGSHIM_DLSYM_H
#define PGSHIM_DLSYM_H
#include <dlfcn.h>

#if defined(__x86_64__)
__asm__(".symver dlsym, dlsym@GLIBC_2.2.5");
#elif defined(__aarch64__)
__asm__(".symver dlsym, dlsym@GLIBC_2.17");
#endif

#endif
