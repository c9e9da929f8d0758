/*
 * The marks of a replica: an absent page must be read from storage at or after the last record that was skipped for its page.
 *
 * Pages share marks by a hash. A shared mark may be a later record, at which the page is the same. Each protection group has its own marks,
 * because the agent must name the end of one of the group's records when it reads.
 */
#include "../base/system.h"

#include "../base/postgres_abi.h"
#include "skip.h"

#define MARKS_MAGIC 0x4B4D4452u
#define STRIPE_BLOCKS 128

struct marks *marks;

void marks_map(const char *path)
{
    struct stat st;
    int fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0 || sys_fstat(fd, &st) != 0) die("cannot open REDOUBT_SHIM_MARKS", path);
    marks = mmap(NULL, (size_t) st.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (marks == MAP_FAILED) die("cannot map", path);
    if (marks->magic != MARKS_MAGIC || marks->version != 1 || !marks->groups || !marks->slots
        || sizeof *marks + (size_t) marks->groups * marks->slots * sizeof (uint64_t) > (size_t) st.st_size)
        die_with(EPROTO, "not made by this agent:", path);
    sys_close(fd);
}

/* The protection group of a main fork's page, computed as in GroupRouter.GroupOf: a SplitMix64 hash of the relation and the stripe. */
uint32_t marks_group(uint32_t relation, uint32_t block)
{
    uint64_t x = (((uint64_t) relation << 32) ^ ((uint64_t) (block / STRIPE_BLOCKS) << 4)) + 0x9E3779B97F4A7C15ULL;
    if (marks->groups == 1) return 0;
    x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9ULL;
    x = (x ^ (x >> 27)) * 0x94D049BB133111EBULL;
    return (uint32_t) ((x ^ (x >> 31)) % marks->groups);
}

static uint64_t *mark_of(uint32_t relation, uint32_t block)
{
    size_t slot = mix((uint64_t) relation << 32 | block) & (marks->slots - 1);
    return &marks->mark[(size_t) marks_group(relation, block) * marks->slots + slot];
}

void marks_set(uint32_t relation, uint32_t block, uint64_t lsn)
{
    uint64_t *mark = mark_of(relation, block);
    if (*mark < lsn) __atomic_store_n(mark, lsn, __ATOMIC_SEQ_CST);
}

uint32_t marks_sum(const char *path, off_t off, size_t length)
{
    uint32_t relation, segment = 0, sum = 0;
    const char *rest = marks ? strrchr(path, '/') : NULL;
    if (!rest) return 0;
    rest = parse_decimal(rest + 1, &relation);
    if (*rest == '.') rest = parse_decimal(rest + 1, &segment);
    if (*rest) return 0; /* no main fork */
    for (off_t block = off / ABI_BLCKSZ; block * ABI_BLCKSZ < off + (off_t) length; block++)
        sum += (uint32_t) (__atomic_load_n(mark_of(relation, segment * ABI_RELSEG_SIZE + (uint32_t) block), __ATOMIC_SEQ_CST) / 8);
    return sum;
}
