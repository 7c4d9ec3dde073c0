/* follow_stored.c - see stored.h. */
#include "reader/follow_int.h"
#include "reader/stored.h"

#include "base/assert.h"

#include <string.h>

#define STORED_ENTRIES_MAX (1u << 28)
#define STORED_CHANGES_FREE 1024u /* so many are on their way before a welcome can be checked */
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

/* --- the remembered head ---------------------------------------------------------------------- */

static struct mk_id stored_probe_commit(void)
{
    struct mk_id commit;

    memset(commit.b, MK_PROBE_BYTE, sizeof commit.b);
    return commit;
}

bool mk_from_is_probe(const struct mk_from *from)
{
    const struct mk_id probe = stored_probe_commit();

    return from->tag == mk_from_After && mk_id_eq(&from->u.after.commit, &probe);
}

bool mk_welcome_is_far(const struct mk_welcome *w)
{
    return mk_sub_sat(w->index, w->next - 1) > MK_PROBE_NEAR;
}

void mk_follow_check_remembered(struct mk_follow *f)
{
    const struct mk_certificate *c;

    MK_ASSERT(f->o.from == mk_from_Newest && f->conv == NULL);
    if (mk_reader_newest(f->memory, &f->o.surface, &c) == 0)
        f->remembered = (struct mk_from_after){c->head.index, c->head.commit};
    f->catches_up = true;
}

void mk_follow_probe(struct mk_follow *f, struct mk_from *ret)
{
    f->probing = f->remembered.index > 0 && !f->chain.have;
    if (f->probing)
        *ret = (struct mk_from){mk_from_After,
                                .u.after = {f->remembered.index, stored_probe_commit()}};
}

bool mk_follow_ends_probe(struct mk_follow *f, const struct mk_welcome *w)
{
    if (!f->probing)
        return false;
    f->probing = false;
    if (w->next <= f->remembered.index ||
        (w->next == f->remembered.index + 1 && !mk_id_eq(&w->before, &f->remembered.commit))) {
        mk_follow_reject_diverging(f);
        return true;
    }
    if (!mk_welcome_is_far(w))
        return false;
    f->remembered.index = 0;
    mk_follow_ask(f, f->conv->link);
    return true;
}

/* --- progress --------------------------------------------------------------------------------- */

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
