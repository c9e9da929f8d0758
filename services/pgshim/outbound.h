/* Between pgshim.c and outbound.c. Nothing here is exported. */
#ifndef PGSHIM_OUTBOUND_H
#define PGSHIM_OUTBOUND_H

/* What an error message says for this errno if it is that of a refused connection; otherwise NULL. */
__attribute__((visibility("hidden"))) char *outbound_error_text(int error);

#endif
