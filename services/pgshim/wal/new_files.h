/* Completes the WAL of new relation files before their transaction commits. */
#ifndef PGSHIM_NEW_FILES_H
#define PGSHIM_NEW_FILES_H

#pragma GCC visibility push(hidden)

/* Before main(), on a primary. */
void new_files_start(void);

/* A backend is about to create this file. */
void new_files_note(const char *path);

#pragma GCC visibility pop

#endif
