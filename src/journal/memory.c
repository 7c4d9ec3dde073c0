/* memory.c - see memory.h. */
#include "journal/memory.h"

#include "env/cipher.h"

#define MEMORY_LIMIT_MIN (1u << 20) /* an ordinary page */

/* Such a buffer is copied, once more to encrypt it, and each copy may take twice its size. */
uint64_t mk_journal_memory_limit(struct mk_env *e)
{
    const struct mk_headroom room = mk_env_headroom(e);
    const uint64_t part = (room.memory_free - room.memory_in_gaps) / (mk_env_encrypts(e) ? 8 : 4);

    return mk_max(part, MEMORY_LIMIT_MIN);
}
