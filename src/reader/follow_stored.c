/* follow_stored.c - see stored.h. */
#include "reader/follow_int.h"
#include "reader/stored.h"

#include "base/assert.h"

#define STORED_ENTRIES_MAX (1u << 28)
#define STORED_CHANGES_FREE 1024u /* so many are on their way before a welcome can be judged */
#define STORED_STALLED_NS (15 * MK_S)

MK_SEQ_DEFINE(mk_stored_entries, mk_snap_item, STORED_ENTRIES_MAX, 0)
MK_STRUCT_DEFINE(mk_stored_copy, "StoredCopy", MK_STORED_COPY_TABLE)

void mk_follow_catch_up_first(struct mk_follow *f)
{
    f->catches_up = true;
}

int mk_follow_restore(struct mk_follow *f, const struct mk_stored_copy *copy)
{
    const struct mk_head *head = &copy->certificate.head;
    bool fresh;
    int rv;

    MK_ASSERT(f->chain.is_map && f->chain.partial == NULL && f->conv == NULL && !f->chain.have);
    mk_chain_begin(&f->chain, head->index, &head->commit);
    rv = mk_chain_items(&f->chain, copy->entries.v, copy->entries.n, NULL);
    if (rv == 0)
        rv = mk_chain_certify(&f->chain, head, &fresh, NULL);
    mk_chain_forget(&f->chain);
    f->restored = f->catches_up = rv == 0;
    return rv;
}

bool mk_follow_discards_restored(struct mk_follow *f, const struct mk_welcome *w)
{
    struct mk_chain *c = &f->chain;

    if (!f->restored || f->has_certificate || !w->follows ||
        (w->next == c->index + 1 && mk_id_eq(&w->before, &c->commit) &&
         mk_sub_sat(w->index, c->index) <= c->map.count + STORED_CHANGES_FREE))
        return false;
    mk_follow_forget_shown(f);
    mk_trie_clear(&c->map);
    c->have = f->restored = false;
    mk_follow_ask(f, f->conv->link);
    return true;
}

uint64_t mk_follow_unverified_bytes(const struct mk_follow *f)
{
    struct mk_arriving arriving;

    if (f->conv == NULL)
        return 0;
    arriving = mk_conv_arriving(f->conv);
    if (mk_now(f->env) > mk_max(f->pace.moved_ns, arriving.at_ns) + STORED_STALLED_NS)
        return 0;
    return f->pace.bytes + arriving.bytes;
}
