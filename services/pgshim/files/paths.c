/* Recognizes relation, SLRU, temporary and WAL files by their paths. */
#include "paths.h"

#include <stdlib.h>

#include "../base/environment.h"

static int is_relation_name(const char *p)
{
    if (!(p = skip_digits(p))) return 0;
    if (!strncmp(p, "_fsm", 4)) p += 4;
    else if (!strncmp(p, "_vm", 3)) p += 3;
    else if (!strncmp(p, "_init", 5)) p += 5;
    if (*p == '.') p = skip_digits(p + 1);
    return p && *p == 0;
}

static int is_slru_name(const char *p)
{
    size_t n = strlen(p);
    return n >= 4 && n <= 15 && strspn(p, "0123456789ABCDEF") == n;
}

/* The data directory is PostgreSQL's working directory. */
const char *relative_path(const char *p)
{
    char cwd[4096];
    size_t n;
    if (p[0] == '.' && p[1] == '/') p += 2;
    if (p[0] != '/') return p;
    if (!getcwd(cwd, sizeof cwd)) return NULL;
    n = strlen(cwd);
    return strncmp(p, cwd, n) || p[n] != '/' ? NULL : p + n + 1;
}

/* PostgreSQL's own paths are relative and plain, so they cost no system call. */
const char *resolve_path(const char *path, char *buffer)
{
    int saved = errno;
    if (!is_active || (path[0] != '/' && !strstr(path, "//") && !strstr(path, "./"))) return path;
    const char *rel = realpath(path, buffer) ? relative_path(buffer) : NULL;
    errno = saved;
    return rel && (tracked_path(rel) || log_file_start(rel)) ? buffer : path;
}

const char *path_of(int fd, char *path, size_t capacity)
{
    char name[32];
    size_t n = strlen(data_folder);
    int saved = errno;
    ssize_t length;
    snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    length = readlink(name, path, capacity - 1);
    errno = saved;
    if (length <= 0) return NULL;
    path[length] = 0;
    return strncmp(path, data_folder, n) || path[n] != '/' ? NULL : path + n + 1;
}

const char *tracked_path(const char *p)
{
    const char *q;
    if (!strncmp(p, "base/", 5)) return (q = skip_digits(p + 5)) && *q == '/' && is_relation_name(q + 1) ? p : NULL;
    if (!strncmp(p, "global/", 7)) return is_relation_name(p + 7) ? p : NULL;
    if (p[0] != 'p' || p[1] != 'g' || p[2] != '_') return NULL;
    if (!strncmp(p, "pg_tblspc/", 10))
    {
        if (!(q = skip_digits(p + 10)) || strncmp(q, "/PG_", 4) || !(q = strchr(q + 1, '/')) || !(q = skip_digits(q + 1))) return NULL;
        return *q == '/' && is_relation_name(q + 1) ? p : NULL;
    }
    if (!strncmp(p, "pg_xact/", 8)) return is_slru_name(p + 8) ? p : NULL;
    if (!strncmp(p, "pg_multixact/offsets/", 21)) return is_slru_name(p + 21) ? p : NULL;
    if (!strncmp(p, "pg_multixact/members/", 21)) return is_slru_name(p + 21) ? p : NULL;
    if (!strncmp(p, "pg_subtrans/", 12)) return is_slru_name(p + 12) ? p : NULL;
    if (!strncmp(p, "pg_serial/", 10) || !strncmp(p, "pg_notify/", 10)) return is_slru_name(p + 10) ? p : NULL;
    if (!strncmp(p, "pg_commit_ts/", 13)) return is_slru_name(p + 13) ? p : NULL;
    return NULL;
}

int is_main_fork_path(const char *p) { return (p[0] != 'p' || !strncmp(p, "pg_tblspc/", 10)) && !strchr(strrchr(p, '/'), '_'); }

int is_scratch_path(const char *p)
{
    const char *name = strrchr(p, '/');
    if (strncmp(p, "base/", 5) && strncmp(p, "pg_tblspc/", 10)) return 0;
    return strstr(p, "/pgsql_tmp") != NULL || (name[1] == 't' && skip_digits(name + 2));
}

int is_spill_path(const char *p) { return !strncmp(p, "pg_replslot/", 12) && ends_with(p, ".spill"); }

int parse_hex(const char *p, int n, uint64_t *value)
{
    for (*value = 0; n > 0; n--, p++)
    {
        int digit;
        if (*p >= '0' && *p <= '9') digit = *p - '0';
        else if (*p >= 'A' && *p <= 'F') digit = *p - 'A' + 10;
        else return 0;
        *value = *value << 4 | (uint64_t) digit;
    }
    return 1;
}

uint64_t log_file_start(const char *p)
{
    uint64_t timeline, high, low;
    if (strncmp(p, "pg_wal/", 7) || strlen(p) != 7 + 24) return 0;
    if (!parse_hex(p + 7, 8, &timeline) || !parse_hex(p + 15, 8, &high) || !parse_hex(p + 23, 8, &low)) return 0;
    return high << 32 | low * LOG_FILE_SIZE;
}
