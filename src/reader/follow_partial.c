/* follow_partial.c - how a follower of one key or a prefix gets its first entries.
 *
 * It sends a look-up together with its hello. The member answers both in one turn, so the answer
 * has the certificate of the very head that the welcome names: the anchor (partial.h).
 *
 *   a key      hello(Lookups), look-up -> welcome, value with proof; then hello(After) -> commits
 *   a prefix   hello(Snapshot), look-up -> welcome, answer, snapshot, commits
 *
 * Members of every release serve this. */
#include "reader/follow_int.h"

struct mk_from mk_follow_partial_from(const struct mk_follow *f)
{
    const struct mk_chain *c = &f->chain;

    if (c->based)
        return (struct mk_from){.tag = mk_from_After, .u.after = {c->base_index, c->base_commit}};
    return (struct mk_from){.tag = f->scans ? mk_from_Snapshot : mk_from_Lookups};
}

static void partial_retry(struct mk_follow *f, const char *why)
{
    mk_follow_drop_member(f, MK_CLOSE_NONE, why, /* lied= */ false);
}

void mk_follow_partial_ask(struct mk_follow *f)
{
    const struct mk_lookup ask = {.id = 1, .key = f->chain.partial->selection.bytes};
    const int rv = mk_conv_send_datum(f->conv, &mk_lookup_type, &ask);

    if (rv != 0)
        partial_retry(f, mk_strerror(rv));
}

static void partial_reload(struct mk_follow *f)
{
    mk_follow_forget_shown(f);
    f->loading = true;
    mk_follow_ask(f, f->conv->link);
}

bool mk_follow_partial_welcome(struct mk_follow *f, const struct mk_welcome *w)
{
    struct mk_chain *c = &f->chain;

    if (!f->loading) {
        if (!w->follows)
            partial_reload(f);
        return !w->follows;
    }
    f->welcomed = w->index;
    f->snap_begun = false;
    if (f->state != FOLLOW_HELLO || (c->based && !w->follows)) {
        partial_retry(f, "it no longer has the commits after the entries that it sent");
    } else if (c->based) {
        f->state = FOLLOW_FOLLOWS;
    } else if (f->scans) {
        f->state = FOLLOW_SNAPSHOT;
    } else {
        f->state = FOLLOW_LOOKUP;
        mk_chain_begin(c, w->next - 1, &w->before);
    }
    return true;
}

static void partial_on_found(struct mk_follow *f, const struct mk_found *found)
{
    struct mk_fault fault;

    if (mk_partial_prove(f->chain.partial, &f->chain.base, found, &fault) != 0)
        mk_follow_reject_liar(f, fault.text);
    else
        mk_follow_ask(f, f->conv->link);
}

void mk_follow_partial_answer(struct mk_follow *f, const struct mk_surface_message *m)
{
    const bool gone = m->tag == mk_surface_message_Gone;
    const struct mk_certificate *c = gone ? &m->u.gone.certificate : &m->u.found.certificate;

    if (!f->loading || f->chain.partial->anchored) {
        mk_follow_reject_liar(f, "an unsolicited answer");
        return;
    }
    if (!mk_follow_accept(f, c))
        return;
    if (c->head.index != f->welcomed || !f->chain.based) {
        partial_retry(f, "the map changed between its welcome and its answer");
        return;
    }
    mk_partial_anchor(f->chain.partial, &c->head);
    if (f->scans) {
        mk_follow_certify(f);
    } else if (gone) { /* a retired map answers no look-ups, but still sends its last snapshot */
        f->scans = true;
        partial_reload(f);
    } else {
        partial_on_found(f, &m->u.found);
    }
}
