/* follow_partial.c - how a follower of only some keys gets its first entries.
 *
 * It sends a look-up together with its hello. The member answers both in one turn, so the answer
 * has the certificate of the very head that the welcome names: the anchor (partial.h).
 *
 *   a key      hello(Lookups), look-up -> welcome, value with proof; then hello(After) -> commits
 *   a range    hello(Ranges), look-up -> welcome, certificate, page; further pages; then as a key
 *   a prefix   hello(Snapshot), look-up -> welcome, answer, snapshot, commits
 *
 * Members of every release serve this, if they have such a map. */
#include "reader/follow_int.h"

static bool partial_wants_pages(const struct mk_follow *f)
{
    return f->chain.partial->selection.kind == MK_SELECT_RANGE && !f->scans;
}

struct mk_from mk_follow_partial_from(const struct mk_follow *f)
{
    const struct mk_chain *c = &f->chain;

    if (c->based)
        return (struct mk_from){.tag = mk_from_After, .u.after = {c->base_index, c->base_commit}};
    if (partial_wants_pages(f))
        return (struct mk_from){.tag = mk_from_Ranges};
    return (struct mk_from){.tag = f->scans ? mk_from_Snapshot : mk_from_Lookups};
}

static void partial_retry(struct mk_follow *f, const char *why)
{
    mk_follow_drop_member(f, MK_CLOSE_NONE, why, /* lied= */ false);
}

void mk_follow_partial_ask(struct mk_follow *f)
{
    const struct mk_partial *p = f->chain.partial;
    struct mk_arena arena = {0};
    const int rv =
        partial_wants_pages(f)
            ? mk_conv_send_datum(f->conv, &mk_range_lookup_type,
                                 &(struct mk_range_lookup){1, mk_partial_rest(p, &arena)})
            : mk_conv_send_datum(f->conv, &mk_lookup_type,
                                 &(struct mk_lookup){1, p->selection.bytes});

    mk_arena_done(&arena);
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

/* The first certificate is the anchor. False: the member was left. */
static bool partial_anchor(struct mk_follow *f, const struct mk_certificate *c)
{
    if (!mk_follow_accept(f, c))
        return false;
    if (c->head.index != f->welcomed || !f->chain.based) {
        partial_retry(f, "the map changed between its welcome and its answer");
        return false;
    }
    mk_partial_anchor(f->chain.partial, &c->head);
    return true;
}

/* A retired map answers no look-ups, but still sends its last snapshot. */
static void partial_scan_instead(struct mk_follow *f)
{
    f->scans = true;
    partial_reload(f);
}

static void partial_on_page(struct mk_follow *f, const struct mk_range_proof *proof)
{
    struct mk_partial *p = f->chain.partial;
    struct mk_fault fault;
    size_t bytes = 0;

    if (mk_partial_page(p, &f->chain.base, proof, &fault) != 0) {
        mk_follow_reject_liar(f, fault.text);
        return;
    }
    for (size_t i = 0; i < proof->entries.n; i++)
        bytes += proof->entries.v[i].key.n + proof->entries.v[i].value.n;
    mk_pace_advance(&f->pace, mk_now(f->env), bytes);
    if (p->proven)
        mk_follow_ask(f, f->conv->link);
    else
        mk_follow_partial_ask(f);
}

static void partial_on_range(struct mk_follow *f, const struct mk_surface_message *m)
{
    struct mk_partial *p = f->chain.partial;
    const struct mk_certificate *c = &m->u.certificate;

    if (m->tag == mk_surface_message_Gone)
        partial_scan_instead(f);
    else if (m->tag == mk_surface_message_FoundRange && p->anchored)
        partial_on_page(f, &m->u.found_range.proof);
    else if (m->tag != mk_surface_message_Certificate)
        mk_follow_reject_liar(f, "an unsolicited answer");
    else if (!p->anchored)
        (void)partial_anchor(f, c);
    else if (mk_follow_accept(f, c) && !mk_partial_move(p, &c->head))
        partial_retry(f, "its pages are of another roster, or go back");
}

bool mk_follow_partial_pages(const struct mk_follow *f)
{
    return f->state == FOLLOW_LOOKUP && partial_wants_pages(f);
}

void mk_follow_partial_answer(struct mk_follow *f, const struct mk_surface_message *m)
{
    const bool gone = m->tag == mk_surface_message_Gone;

    if (mk_follow_partial_pages(f)) {
        partial_on_range(f, m);
        return;
    }
    if (!f->loading || f->chain.partial->anchored || partial_wants_pages(f) ||
        m->tag == mk_surface_message_FoundRange) {
        mk_follow_reject_liar(f, "an unsolicited answer");
        return;
    }
    if (!partial_anchor(f, gone ? &m->u.gone.certificate : &m->u.found.certificate))
        return;
    if (f->scans)
        mk_follow_certify(f);
    else if (gone)
        partial_scan_instead(f);
    else
        partial_on_found(f, &m->u.found);
}
