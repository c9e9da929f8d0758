/* Pins dlsym to its old symbol version. glibc 2.34 gave it a new one, which older images lack. */
#ifndef PGSHIM_DLSYM_H
#define PGSHIM_DLSYM_H
#include <dlfcn.h>

#if defined(__x86_64__)
__asm__(".symver dlsym, dlsym@GLIBC_2.2.5");
#elif defined(__aarch64__)
__asm__(".symver dlsym, dlsym@GLIBC_2.17");
#endif

/* Declares `real`, which points to the libc function that pgshim replaces, or is NULL. The first use looks it up. */
#define REAL(name) static __typeof__(name) *real; if (!real) *(void **) &real = dlsym(RTLD_NEXT, #name)

#endif
