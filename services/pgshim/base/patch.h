/* Changes to the read-only tables of the running program. */
#ifndef PGSHIM_PATCH_H
#define PGSHIM_PATCH_H

#include <stdint.h>

#pragma GCC visibility push(hidden)

/* Stores an aligned word. Returns 0, with errno, if the page cannot be made writable. */
int patch_program(void *word, uintptr_t value);

/* Libraries that are loaded from now on get the replacement for an exported function. The program's own calls do not. */
int redirect_export(const void *function, const void *replacement);

#pragma GCC visibility pop

#endif
