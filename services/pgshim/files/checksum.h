/* Computes the checksum that the page map keeps for a page. The agent computes the same (PageSum.cs). */
#ifndef PGSHIM_CHECKSUM_H
#define PGSHIM_CHECKSUM_H
#include "map.h"

#ifdef __aarch64__
#define WITH_CRC __attribute__((target("+crc")))
#define CRC32C(state, word) __builtin_aarch64_crc32cx((uint32_t) (state), word)
#else
#define WITH_CRC __attribute__((target("sse4.2")))
#define CRC32C(state, word) __builtin_ia32_crc32di(state, word)
#endif

static inline uint64_t word_at(const char *bytes)
{
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    return word;
}

static inline int is_zeros(const char *page) { return word_at(page) == 0 && memcmp(page, page + 8, PAGE - 8) == 0; }

/* Returns the CRC-32C of the CRC-32Cs of the page's four quarters, which the CPU computes in parallel. */
static inline WITH_CRC uint32_t sum_of(const char *page)
{
    uint64_t a = 1, b = 2, c = 3, d = 4;
    uint32_t sum;
    if (is_zeros(page)) return SUM_ZEROS;
    for (const char *p = page; p < page + PAGE / 4; p += sizeof a)
    {
        a = CRC32C(a, word_at(p));
        b = CRC32C(b, word_at(p + PAGE / 4));
        c = CRC32C(c, word_at(p + PAGE / 2));
        d = CRC32C(d, word_at(p + 3 * PAGE / 4));
    }
    sum = (uint32_t) CRC32C(CRC32C(0, a | b << 32), c | d << 32);
    return sum > SUM_ZEROS ? sum : ~sum;
}

#endif
