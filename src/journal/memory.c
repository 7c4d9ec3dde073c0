/* memory.c - see memory.h. */
#include "journal/memory.h"

#include "base/alloc.h"
#include "env/cipher.h"

#define MEMORY_LIMIT_MIN (1u << 20) /* an ordinary page */
#define MEMORY_FRAMING 256u         /* bytes around a record, a commit or a block */

/* Such a buffer is copied, once more to encrypt it, and each copy may take twice its size. */
uint64_t mk_journal_memory_limit(struct mk_env *e)
{
    const struct mk_headroom room = mk_env_headroom(e);
    const uint64_t part = (room.memory_free - room.memory_in_gaps) / (mk_env_encrypts(e) ? 8 : 4);

    return mk_max(part, MEMORY_LIMIT_MIN);
}

bool mk_journal_reserve(struct mk_buf *b, size_t n)
{
    const size_t needed = b->n + n + MEMORY_FRAMING, cap = mk_max(needed, 2 * b->cap);
    uint8_t *p;

    if (needed <= b->cap)
        return true;
    p = mk_try_realloc(b->p, cap);
    if (p == NULL)
        return false;
    b->p = p;
    b->cap = cap;
    return true;
}
