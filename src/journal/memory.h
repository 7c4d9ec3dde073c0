/* memory.h - how much memory a journal may use. It must have a gap rather than end its node. */
#ifndef JOURNAL_MEMORY_H
#define JOURNAL_MEMORY_H

#include "env/env.h"

/** The most bytes of records that one buffer may take now. */
uint64_t mk_journal_memory_limit(struct mk_env *e);
/** Makes room for n more bytes and their framing. False: the allocator has refused, which it can do
 * below that limit too, and b is unchanged. */
bool mk_journal_reserve(struct mk_buf *b, size_t n);

#endif
