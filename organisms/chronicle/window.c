/* window.c - which entries the state holds, from revision 1 on.
 *
 * It holds a segment's worth of the newest. Each member also writes every full bundle to its own
 * files, and reports how far they reach. A bundle that is past the segment leaves the state once a
 * majority has it. What no majority has yet is a cap that authors share. */
#include "chronicle/envelope.h"
#include "chronicle/member.h"

#include <mosaik/cap.h>
#include <mosaik/crypto.h>
#include <mosaik/roster.h>
#include <string.h>

/* Authors are counted in classes, so that the table has one size however many keys write. */
static uint32_t window_class(const struct mk_peer *author)
{
    struct mk_id hash = mk_hash(MK_ID_BYTES(author));

    return (uint32_t)(hash.b[0] << 8 | hash.b[1]) % CHRONICLE_CLASSES;
}

/** Counts the entry at an index, which is in memory, as coming or as going. Only entries of
 * revision 1 are counted, so the machine has made each envelope among them. */
static void window_count(struct chronicle_machine *m, uint64_t index, bool comes)
{
    struct chronicle_window *w = &m->window;
    struct chronicle_entry e = chronicle_log_entry(&m->log, index);
    const struct mk_peer author = chronicle_entry_named_author(&e);
    uint64_t *own = &w->classes[window_class(&author)];
    uint64_t n = chronicle_log_bytes(&m->log, index).n;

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
static bool window_is_stored(const struct chronicle_machine *m, const struct mk_roster *roster,
                             uint64_t number)
{
    size_t holders = 0;

    if (number >= m->published.size / TLOG_WIDTH)
        return false;
    for (size_t i = 0; i < roster->peers.n; i++)
        holders += chronicle_window_stored_by(m, &roster->peers.v[i]) > number;
    return holders >= mk_roster_majority(roster);
}

void chronicle_window_trim(struct chronicle_machine *m, const struct mk_roster *roster)
{
    struct chronicle_window *w = &m->window;

    while (window_is_stored(m, roster, w->counted_from / TLOG_WIDTH))
        window_count(m, w->counted_from++, false);
    while (window_is_stored(m, roster, m->log.dropped) &&
           chronicle_log_can_drop(&m->log, m->limits.keep))
        chronicle_log_drop(&m->log);
}

/* With the root, a report about another history, as before a restore, proves nothing here. */
struct mk_bytes chronicle_stored_record(const struct chronicle_log *l, uint64_t bundles,
                                        struct mk_arena *a)
{
    struct mk_buf record = {0};
    struct mk_bytes lent;

    mk_buf_put_u64le(&record, bundles);
    mk_buf_put(&record, chronicle_log_bundle_root(l, bundles - 1), sizeof(struct mk_b32));
    lent = MK_BYTES(mk_arena_copy(a, record.p, record.n), record.n);
    mk_buf_done(&record);
    return lent;
}

int chronicle_window_report(struct chronicle_machine *m, struct mk_apply *a,
                            const struct chronicle_stored *report)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    struct chronicle_window *w = &m->window;
    size_t n = 0;

    if (report->bundles > m->log.size / TLOG_WIDTH)
        return mk_refuse(a, "bundles: the log has fewer full ones");
    if (report->bundles <= chronicle_window_stored_by(m, &report->peer))
        return 0; /* anybody may bring an old report again */
    if (!mk_roster_has(roster, &report->peer) ||
        mk_verify_record(&report->peer, CHRONICLE_STORED_TAG, &m->log.module,
                         chronicle_stored_record(&m->log, report->bundles, mk_apply_arena(a)),
                         &report->signature) != 0)
        return mk_refuse(a, "signature: not a member's report of these bundles");
    for (size_t i = 0; i < w->n; i++) {
        if (mk_roster_has(roster, &w->reports[i].peer) &&
            !mk_peer_eq(&w->reports[i].peer, &report->peer) && n + 1 < MK_ROSTER_MAX)
            w->reports[n++] = w->reports[i];
    }
    w->reports[n] = (struct chronicle_holder){report->peer, report->bundles};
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
}

void chronicle_window_read(struct chronicle_machine *m, struct mk_reader *in)
{
    struct chronicle_window *w = &m->window;
    uint64_t n;

    w->counted_from = mk_read_varint(in);
    n = mk_read_varint(in);
    in->failed |= n > MK_ROSTER_MAX;
    for (; w->n < n && !in->failed; w->n++) {
        chronicle_read_exactly(in, &w->reports[w->n].peer, sizeof(struct mk_peer));
        w->reports[w->n].bundles = mk_read_varint(in);
    }
    chronicle_log_read_past(&m->log, in);
}

int chronicle_window_recount(struct chronicle_machine *m, uint64_t size)
{
    const struct chronicle_log *l = &m->log;
    uint64_t from = m->window.counted_from;

    if (l->size != size || from > size || from < l->dropped * TLOG_WIDTH ||
        (l->dropped > 0 && l->resident_bytes == 0))
        return MK_EMALFORMED;
    for (uint64_t i = from; i < size; i++)
        window_count(m, i, true);
    return 0;
}
