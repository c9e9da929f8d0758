/*
 * Adds deferred files to the listing of a database's folder. Files that are deferred when the listing begins come last, and are left out of
 * what the file system returns. So a file that is created meanwhile is listed exactly once, as a base backup and a database copy require.
 */
#include "../base/system.h"

#include <dirent.h>
#include <stdlib.h>

#include "../base/dlsym.h"
#include "../base/process.h"
#include "../files/deferred.h"
#include "../files/descriptors.h"
#include "../wal/kept_files.h"

struct listing
{
    struct deferred_range folder;
    long next; /* NOT_LISTED while the file system has more */
    struct dirent result;
    uint8_t was_deferred[];
};

static struct listing *listings[MAX_FDS];

/* glibc's closedir accepts NULL although its header says otherwise, so the compiler must not drop the check. */
static struct listing *listing_of(DIR *volatile stream) { return stream && dirfd(stream) < MAX_FDS ? listings[dirfd(stream)] : NULL; }

static void restart(struct listing *listing)
{
    listing->next = NOT_LISTED;
    for (long entry = listing->folder.first; entry < listing->folder.end; entry++)
        listing->was_deferred[entry - listing->folder.first] = (uint8_t) is_deferred(entry);
}

static DIR *begin(DIR *stream, struct deferred_range folder)
{
    struct listing *listing;
    int fd;
    if (!stream || folder.first == folder.end) return stream;
    fd = dirfd(stream);
    if (fd >= MAX_FDS || !(listing = malloc(sizeof *listing + (size_t) (folder.end - folder.first))))
    {
        closedir(stream);
        errno = fd >= MAX_FDS ? EMFILE : ENOMEM;
        return NULL;
    }
    listing->folder = folder;
    listing->result = (struct dirent) { .d_reclen = sizeof (struct dirent), .d_type = DT_REG };
    restart(listing);
    listings[fd] = listing;
    return stream;
}

static int comes_last(const struct listing *listing, long entry)
{
    return entry != NOT_LISTED && listing->was_deferred[entry - listing->folder.first];
}

static struct dirent *next_entry(DIR *stream)
{
    struct listing *listing = listing_of(stream);
    int saved = errno;
    REAL(readdir);
    errno = saved;
    if (!listing) return real(stream);
    while (listing->next == NOT_LISTED)
    {
        struct dirent *found;
        errno = 0;
        if (!(found = real(stream)) && errno) return NULL;
        errno = saved;
        if (!found) listing->next = listing->folder.first;
        else if (!comes_last(listing, entry_in_folder(listing->folder, found->d_name))) return found;
    }
    while (listing->next < listing->folder.end)
    {
        long entry = listing->next++;
        if (!comes_last(listing, entry)) continue;
        listing->result.d_ino = ~(ino_t) entry;
        deferred_name(entry, listing->result.d_name);
        return &listing->result;
    }
    return NULL;
}

/*
 * Recreates the files of a folder that were deleted from outside, because a base backup or a copy of a database would leave them out. The
 * postmaster is exempt because it lists folders only to clean up, and pg_notify because it is listed too often.
 */
static void repair_listed(const char *path)
{
    char file[MAX_PATH_LEN];
    const char *rel;
    if (!postmaster_pid || *postmaster_pid == getpid() || snprintf(file, sizeof file, "%s/1000", path) >= (int) sizeof file) return;
    if (!(rel = mapped_name(AT_FDCWD, file)) || !tracked_path(rel) || !strncmp(rel, "pg_notify/", 10)) return;
    *strrchr(file, '/') = 0;
    repair_folder(rel);
}

EXPORT DIR *opendir(const char *path)
{
    struct deferred_range folder = deferred_folder(AT_FDCWD, path);
    REAL(opendir);
    repair_listed(path);
    invalidate_lost_slots(path);
    return begin(real(path), folder);
}

EXPORT DIR *fdopendir(int fd)
{
    struct deferred_range folder = deferred_folder(fd, ".");
    REAL(fdopendir);
    return begin(real(fd), folder);
}

EXPORT struct dirent *readdir(DIR *stream) { return next_entry(stream); }
EXPORT struct dirent64 *readdir64(DIR *stream) { return (struct dirent64 *) next_entry(stream); }

EXPORT void rewinddir(DIR *stream)
{
    struct listing *listing = listing_of(stream);
    REAL(rewinddir);
    if (listing) restart(listing);
    real(stream);
}

EXPORT int closedir(DIR *stream)
{
    struct listing *listing = listing_of(stream);
    REAL(closedir);
    if (listing) listings[dirfd(stream)] = NULL;
    free(listing);
    return real(stream);
}
