/* Isolates a branch or a restored copy from other servers. */
#ifndef PGSHIM_OUTBOUND_H
#define PGSHIM_OUTBOUND_H

__attribute__((visibility("hidden"))) void outbound_start(void);

/* Whether a copy must not truncate this file. It then sets errno. */
__attribute__((visibility("hidden"))) int outbound_refuses_overwrite(const char *path);

/* The error text if this errno is that of a refusal; otherwise NULL. The text for a file or a program is returned only once. */
__attribute__((visibility("hidden"))) char *outbound_error_text(int error);

#endif
