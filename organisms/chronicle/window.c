/* window.c - which entries the machine holds in memory, from revision 1 on.
 *
 * Each member reports how far its own files have the log. A bundle leaves the state once all
 * members have it, or a majority if the others lag by more than the limits' `patience`. So memory
 * fills only while no majority can write, and then authors share it as any cap. */
#include "chronicle/member.h"

#include <mosaik/cap.h>
#include <mosaik/roster.h>
#include <string.h>

/* Authors are counted in classes, so that the table has one size however many keys write. */
static uint32_t window_class(const struct mk_peer *author)
{
    struct mk_id hash = mk_hash(MK_ID_BYTES(author));

    return (uint32_t)(hash.b[0] << 8 | hash.b[1]) % CHRONICLE_CLASSES;
}

/** Counts the entry at an index, which is in memory, as coming or as going. */
static void window_count(struct chronicle_machine *m, uint64_t index, bool comes)
{
    struct chronicle_window *w = &m->window;
    struct chronicle_entry e;
    uint64_t *own, n;

    if (index < w->counted_from)
        return;
    e = chronicle_log_entry(&m->log, index);
    own = &w->classes[window_class(&e.author)];
    n = chronicle_log_bytes(&m->log, index).n;
    *own = comes ? *own + n : *own - n;
    w->counted = comes ? w->counted + n : w->counted - n;
}

void chronicle_window_appended(struct chronicle_machine *m)
{
    window_count(m, m->log.size - 1, true);
}

struct mk_cap chronicle_window_cap(const struct chronicle_machine *m)
{
    return (struct mk_cap){"unstored_bytes", m->window.counted, m->limits.backlog, false,
                           "a majority must write its `history`: see `coalition status`"};
}

int chronicle_window_admit(const struct chronicle_machine *m, struct mk_apply *a,
                           const struct mk_peer *author, size_t bytes)
{
    const struct mk_cap cap = chronicle_window_cap(m);

    return mk_cap_admit(a, &cap, author, m->window.classes[window_class(author)], bytes);
}

uint64_t chronicle_window_stored_by(const struct chronicle_machine *m, const struct mk_peer *peer)
{
    for (size_t i = 0; i < m->window.n; i++) {
        if (mk_peer_eq(&m->window.reports[i].peer, peer))
            return m->window.reports[i].bundles;
    }
    return 0;
}

/* Cosignatures are checked against the root of a checkpoint, which needs its last bundle. */
static bool window_may_drop(const struct chronicle_machine *m, const struct mk_roster *roster)
{
    size_t holders = 0;

    if (m->log.dropped >= m->published.size / TLOG_WIDTH)
        return false;
    for (size_t i = 0; i < roster->peers.n; i++)
        holders += chronicle_window_stored_by(m, &roster->peers.v[i]) > m->log.dropped;
    return holders >= mk_roster_majority(roster) &&
           chronicle_log_can_drop(&m->log,
                                  holders == roster->peers.n ? m->limits.keep : m->limits.patience);
}

void chronicle_window_trim(struct chronicle_machine *m, const struct mk_roster *roster)
{
    while (window_may_drop(m, roster)) {
        for (unsigned i = 0; i < TLOG_WIDTH; i++)
            window_count(m, m->log.dropped * TLOG_WIDTH + i, false);
        chronicle_log_drop(&m->log);
    }
}

int chronicle_window_report(struct chronicle_machine *m, struct mk_apply *a, uint64_t bundles)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    const struct mk_peer *sender = mk_apply_sender(a);
    struct chronicle_window *w = &m->window;
    size_t n = 0;

    if (sender == NULL || !mk_roster_has(roster, sender))
        return mk_refuse(a, "sender: only a member reports what it has stored");
    if (bundles > m->log.size / TLOG_WIDTH)
        return mk_refuse(a, "stored: the log has fewer full bundles");
    for (size_t i = 0; i < w->n; i++) {
        if (mk_roster_has(roster, &w->reports[i].peer) &&
            !mk_peer_eq(&w->reports[i].peer, sender) && n + 1 < MK_ROSTER_MAX)
            w->reports[n++] = w->reports[i];
    }
    w->reports[n] = (struct chronicle_stored){*sender, bundles};
    w->n = n + 1;
    chronicle_window_trim(m, roster);
    return 0;
}

/* --- as bytes: the counts are rebuilt from the entries ---------------------------------------- */

void chronicle_window_put(struct mk_buf *out, const struct chronicle_machine *m)
{
    mk_put_varint(out, m->window.counted_from);
    mk_put_varint(out, m->window.n);
    for (size_t i = 0; i < m->window.n; i++) {
        mk_buf_put(out, &m->window.reports[i].peer, sizeof(struct mk_peer));
        mk_put_varint(out, m->window.reports[i].bundles);
    }
    chronicle_log_put_past(out, &m->log);
    chronicle_log_put_resident(out, &m->log);
}

int chronicle_window_read(struct chronicle_machine *m, struct mk_reader *in)
{
    struct chronicle_window *w = &m->window;
    struct chronicle_log *l = &m->log;
    uint64_t n;

    w->counted_from = mk_read_varint(in);
    n = mk_read_varint(in);
    in->failed |= n > MK_ROSTER_MAX;
    for (; w->n < n && !in->failed; w->n++) {
        chronicle_read_exactly(in, &w->reports[w->n].peer, sizeof(struct mk_peer));
        w->reports[w->n].bundles = mk_read_varint(in);
    }
    chronicle_log_read_past(l, in);
    n = l->nonces.size;
    if (in->failed || chronicle_log_append_all(l, MK_BYTES(in->p, in->n)) != 0 || l->size != n ||
        (l->dropped > 0 && l->resident_bytes == 0))
        return MK_EMALFORMED;
    for (uint64_t i = l->dropped * TLOG_WIDTH; i < l->size; i++)
        window_count(m, i, true);
    return 0;
}
