/* Patches tables of the running program in memory. It changes no machine code and no file. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <link.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "patch.h"

/* Binds to the old version of the symbol, because the glibc of older images lacks the new one (as in dlsym.h). */
#if defined(__x86_64__)
__asm__(".symver dladdr1, dladdr1@GLIBC_2.3.3");
#elif defined(__aarch64__)
__asm__(".symver dladdr1, dladdr1@GLIBC_2.17");
#endif

struct page { uintptr_t start, size; int protection; };

/* Called for the program and each library. The loader has made the whole pages of PT_GNU_RELRO read-only. */
static int find_protection(struct dl_phdr_info *program, size_t size, void *argument)
{
    (void)size;
    struct page *page = argument;
    int is_relro = 0;
    for (const ElfW(Phdr) *segment = program->dlpi_phdr; segment < program->dlpi_phdr + program->dlpi_phnum; segment++)
    {
        uintptr_t start = program->dlpi_addr + segment->p_vaddr, end = start + segment->p_memsz;
        if (page->start + page->size <= start || page->start >= end) continue;
        if (segment->p_type == PT_GNU_RELRO) is_relro = page->start + page->size <= end;
        if (segment->p_type == PT_LOAD)
            page->protection |= (segment->p_flags & PF_W ? PROT_WRITE : 0) | (segment->p_flags & PF_X ? PROT_EXEC : 0);
    }
    if (is_relro) page->protection = PROT_READ;
    return 0;
}

int patch_program(void *word, uintptr_t value)
{
    uintptr_t size = (uintptr_t) getpagesize();
    struct page page = { (uintptr_t) word & ~(size - 1), size, PROT_READ };
    dl_iterate_phdr(find_protection, &page);
    if (mprotect((void *) page.start, size, page.protection | PROT_WRITE) != 0) return 0;
    memcpy(word, &value, sizeof value);
    mprotect((void *) page.start, size, page.protection);
    return 1;
}

/* LD_PRELOAD cannot do this, because the loader looks in the program first. So the program's own symbol gets the other address. */
int redirect_export(const void *function, const void *replacement)
{
    Dl_info info;
    ElfW(Sym) *symbol = NULL;
    return dladdr1(function, &info, (void **) &symbol, RTLD_DL_SYMENT) && symbol && info.dli_saddr == function
        && patch_program(&symbol->st_value, symbol->st_value + ((uintptr_t) replacement - (uintptr_t) function));
}
