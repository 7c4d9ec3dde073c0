/* machine.c - the Chronicle's rules (spec/services.md, "Chronicle").
 *
 * Whoever the ACL admits may append any entry that its author signed. Members must cosign the same
 * size for their signatures to add up, so the machine names one pending checkpoint at a time. A
 * majority publishes it, and the next one covers all that was appended meanwhile.
 *
 * At revision 0 the state holds the whole segment, up to a limit. From revision 1 on it holds as
 * much of the newest entries (window.c), and the members' files hold the rest. */
#include "chronicle/envelope.h"
#include "chronicle/member.h"

#include <inttypes.h>
#include <internal/checked.h>
#include <internal/assert.h>
#include <mosaik/collection.h>
#include <mosaik/distrust.h>
#include <mosaik/roster.h>

#define MACHINE_ENTRIES 0u
/* An idle group's time stands still, which would backdate entries. */
#define MACHINE_CLOCK_MS 5000u
#define MACHINE_SEAL_ROOM (1u << 20) /* the last bytes of a segment are kept for its seal */
#define MACHINE_BACKLOG (128u << 20)
#define MACHINE_OF(base) mk_container_of(base, struct chronicle_machine, machine)

const struct mk_surface_spec chronicle_surfaces[1] = {
    {.kind = MK_SURFACE_STREAM, .name = "entries", .value = &chronicle_entry_type},
};

/* --- rosters and checkpoints ------------------------------------------------------------------ */

const struct mk_roster *chronicle_machine_roster(const struct chronicle_machine *m)
{
    return chronicle_roster_after(&m->manifest.first, m->manifest.changes, m->manifest.changes.n);
}

bool chronicle_round_has(const struct chronicle_round *r, const struct mk_peer *peer)
{
    for (size_t i = 0; i < r->n; i++) {
        if (mk_peer_eq(&r->v[i].peer, peer))
            return true;
    }
    return false;
}

static void machine_open_round(struct chronicle_machine *m)
{
    uint64_t epoch = chronicle_machine_roster(m)->epoch, size = m->log.size;

    if (m->pending.epoch != epoch && (m->published.epoch != epoch || m->published.size < size))
        m->pending = (struct chronicle_round){epoch, size};
}

static int machine_load_manifest(struct chronicle_machine *m, struct mk_bytes file)
{
    mk_arena_done(&m->arena);
    m->manifest = (struct chronicle_manifest){0};
    m->manifest_file = (struct mk_bytes){0};
    if (file.n == 0)
        return 0;
    m->manifest_file = MK_BYTES(mk_arena_copy(&m->arena, file.p, file.n), file.n);
    return mk_decode(&m->manifest, &chronicle_manifest_type, m->manifest_file, &m->arena, NULL);
}

static void machine_set_rosters(struct chronicle_machine *m, const struct mk_roster *first,
                                struct mk_proof_chain changes)
{
    struct mk_buf file = {0};

    mk_encode(&file, &chronicle_manifest_type,
              &(struct chronicle_manifest){*first, changes, m->continues});
    machine_load_manifest(m, mk_buf_bytes(&file));
    mk_buf_done(&file);
    machine_open_round(m);
}

static int machine_rotate(struct chronicle_machine *m, struct mk_apply *a,
                          const struct mk_roster_change *change)
{
    const struct mk_roster *last = chronicle_machine_roster(m);
    struct mk_proof_chain old = m->manifest.changes;
    struct mk_buf changes = {0};
    struct mk_fault fault;

    if (change->roster.epoch <= last->epoch)
        return 0; /* each member brings it */
    if (change->roster.epoch > mk_apply_roster(a)->epoch)
        return mk_refuse(a, "roster: the committee has not reached this epoch");
    if (old.n == MK_PROOF_CHAIN_MAX)
        return mk_refuse(a, "roster: a segment has at most %u changes", MK_PROOF_CHAIN_MAX);
    if (mk_roster_change_check(change, last, &fault) != 0)
        return mk_refuse(a, "roster: %.120s", fault.text);
    mk_buf_put(&changes, old.v, old.n * sizeof *change);
    mk_buf_put(&changes, change, sizeof *change);
    machine_set_rosters(m, &m->manifest.first,
                        (struct mk_proof_chain){(void *)changes.p, old.n + 1});
    mk_buf_done(&changes);
    return 0;
}

static bool machine_is_cosigned(const struct chronicle_machine *m,
                                const struct chronicle_cosignature *c)
{
    struct mk_buf message = {0};
    int rv;

    tlog_cosignature_message(&message, c->unix_s, MK_BYTES("", 0));
    chronicle_checkpoint_put(&message, &m->log, c->size, NULL, 0);
    rv = mk_verify(&c->peer, mk_buf_bytes(&message), &c->signature);
    mk_buf_done(&message);
    return rv == 0;
}

static int machine_cosign(struct chronicle_machine *m, struct mk_apply *a,
                          const struct chronicle_cosignature *c)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    bool pending = m->pending.epoch != 0 && m->pending.size == c->size;
    struct chronicle_round *r = pending ? &m->pending : &m->published;

    if (r->size != c->size || r->epoch != roster->epoch) {
        mk_refuse(a, "size: no checkpoint of this size takes cosignatures now");
        return MK_ESTALE;
    }
    if (!mk_roster_has(roster, &c->peer) || !machine_is_cosigned(m, c))
        return mk_refuse(a, "signature: not a member's cosignature of this checkpoint");
    if (c->unix_s > INT64_MAX)
        return mk_refuse(a, "unix_s: a cosignature's time is below 2^63");
    if (!chronicle_round_has(r, &c->peer) && r->n < MK_ROSTER_MAX)
        r->v[r->n++] = *c;
    if (pending && r->n >= mk_trust_quorum(mk_apply_trust(a), roster)) {
        m->published = m->pending;
        m->pending = (struct chronicle_round){0};
        machine_open_round(m);
        if (m->machine.revision > 0)
            chronicle_window_trim(m, roster);
    }
    return 0;
}

/* --- entries ---------------------------------------------------------------------------------- */

static int machine_refuse_nonce(const struct chronicle_machine *m, struct mk_apply *a,
                                uint64_t earlier)
{
    return mk_refuse(a, "author_nonce: this author used it in entry %" PRIu64,
                     chronicle_log_seq(&m->log, earlier));
}

/** Refuses a nonce that the author has used outside of batches. */
static int machine_check_nonce(const struct chronicle_machine *m, struct mk_apply *a,
                               const struct mk_peer *author, uint64_t nonce)
{
    const uint64_t earlier = chronicle_log_find(
        &m->log, &(struct chronicle_entry){.author = *author, .author_nonce = nonce});

    return earlier == CHRONICLE_NOWHERE ? 0 : machine_refuse_nonce(m, a, earlier);
}

/** Refuses a nonce that the author has used in a batch, or whose envelope's nonce is taken though
 * `needs_envelope`. That one has only 64 bits, and anybody could take it at revision 0. So only an
 * envelope that opens may tell the author that its entry is there. */
static int machine_check_envelope(const struct chronicle_machine *m, struct mk_apply *a,
                                  const struct mk_peer *author, uint64_t nonce, bool needs_envelope)
{
    struct chronicle_entry e = {.author = chronicle_envelope_author,
                                .author_nonce = chronicle_envelope_nonce(author, nonce)};
    const uint64_t earlier = chronicle_log_find(&m->log, &e);

    if (earlier == CHRONICLE_NOWHERE)
        return 0;
    if (earlier / TLOG_WIDTH >= m->log.dropped) { /* members' files are no part of the state */
        e = chronicle_log_entry(&m->log, earlier);
        if (chronicle_entry_unbatch(&e, &m->log.module) && mk_peer_eq(&e.author, author) &&
            e.author_nonce == nonce)
            return machine_refuse_nonce(m, a, earlier);
        if (!needs_envelope)
            return 0;
    }
    return mk_refuse(a,
                     CHRONICLE_RULE_ENVELOPE ": entry %" PRIu64 " has the nonce of this one's "
                                             "envelope; unless that is yours, use another nonce",
                     chronicle_log_seq(&m->log, earlier));
}

/* Under the envelopes' key a stranger could take the nonces of others' items. */
static int machine_check_author(struct mk_apply *a, const struct mk_peer *author)
{
    if (mk_peer_eq(author, &chronicle_envelope_author))
        return mk_refuse(a, "author: this key is kept for the envelopes of batches");
    return 0;
}

/** fresh: its author has shown that it is no replay. */
static int machine_check(const struct chronicle_machine *m, struct mk_apply *a,
                         const struct chronicle_entry *e, size_t bytes, bool fresh)
{
    bool revised = m->machine.revision > 0;
    size_t room = e->kind.tag == chronicle_kind_Published ? MACHINE_SEAL_ROOM : 0;
    struct mk_fault fault;
    int rv = machine_check_nonce(m, a, &e->author, e->author_nonce);

    if (rv == 0 && revised && e->kind.tag == chronicle_kind_Other)
        rv = machine_check_envelope(m, a, &e->author, e->author_nonce, /* needs_envelope= */ false);
    if (rv == 0 && revised)
        rv = machine_check_author(a, &e->author);
    if (rv != 0)
        return rv;
    if ((!revised && m->log.bytes >= m->limits.segment + room) || e->seq == 0)
        return mk_refuse(a, "log: this segment is full; continue it with `chronicle seal`");
    if (chronicle_entry_check(e, &m->log.module, &fault) != 0)
        return mk_refuse(a, "%.150s", fault.text);
    if (!revised)
        return 0;
    if (e->kind.tag == chronicle_kind_Published && e->author_nonce == CHRONICLE_FIRST_NONCE &&
        m->log.size > 0)
        return mk_refuse(a, "author_nonce: this one is kept for the first entry of a log");
    if (!fresh && chronicle_nonces_may_lack(&m->log.nonces, &e->author))
        return mk_refuse(a, CHRONICLE_RULE_REPLAY
                         ": this author's oldest nonces are forgotten; connect "
                         "with its key from an up-to-date client, or send AppendFresh");
    return chronicle_window_admit(m, a, &e->author, bytes);
}

static struct chronicle_entry machine_entry(const struct mk_apply *a,
                                            const struct chronicle_draft *d, uint64_t seq,
                                            struct mk_id previous)
{
    return (struct chronicle_entry){
        .seq = seq,
        .kind = d->kind,
        .coalition = d->coalition,
        .tick = d->tick,
        .unix_ms = mk_apply_time_ms(a),
        .payload = d->payload,
        .author = d->author,
        .author_nonce = d->author_nonce,
        .author_signature = d->author_signature,
        .previous = previous,
    };
}

static int machine_append(struct chronicle_machine *m, struct mk_apply *a,
                          const struct chronicle_draft *d, bool fresh)
{
    const struct chronicle_entry e = machine_entry(a, d, chronicle_log_seq(&m->log, m->log.size),
                                                   chronicle_log_previous(&m->log, m->log.size));
    const struct mk_bytes bytes = mk_encode_in(mk_apply_arena(a), &chronicle_entry_type, &e);
    int rv = machine_check(m, a, &e, bytes.n, fresh);

    if (rv != 0)
        return rv;
    MK_MUST(chronicle_log_append(&m->log, bytes));
    if (m->machine.revision > 0)
        chronicle_window_appended(m);
    mk_stream_append(a, MACHINE_ENTRIES, bytes);
    machine_open_round(m);
    mk_apply_answer(a, &mk_u64_type, &e.seq);
    return 0;
}

/* If this command was accepted before, its entry stands after `size`, where all nonces are known.
 */
static int machine_append_fresh(struct chronicle_machine *m, struct mk_apply *a,
                                const struct chronicle_fresh *f)
{
    if (f->size < chronicle_nonces_first(&m->log.nonces) || f->size > m->log.size)
        return mk_refuse(a, "size: not a recent size of the log; ask for it and sign again");
    if (!chronicle_fresh_is_signed(f, &m->log.module))
        return mk_refuse(a, "signature: not the author's over this draft and this size");
    return machine_append(m, a, &f->draft, /* fresh= */ true);
}

/* --- batches ---------------------------------------------------------------------------------- */

_Static_assert(CHRONICLE_BATCH_MAX <= MK_OP_APPEND_MAX, "a batch is one Append to the stream");

static int machine_check_items(const struct chronicle_machine *m, struct mk_apply *a,
                               const struct chronicle_batch *b)
{
    uint64_t nonces[CHRONICLE_BATCH_MAX]; /* of the envelopes */
    struct mk_fault fault;
    int rv = 0;

    for (size_t i = 0; i < b->items.n && rv == 0; i++) {
        const struct chronicle_item *item = &b->items.v[i];

        if (chronicle_item_check(item, &fault) != 0)
            return mk_refuse(a, "%.150s", fault.text);
        nonces[i] = chronicle_envelope_nonce(&b->author, item->author_nonce);
        for (size_t k = 0; k < i; k++) {
            if (nonces[k] == nonces[i])
                return mk_refuse(a, "items: two have the same author_nonce");
        }
        rv = machine_check_nonce(m, a, &b->author, item->author_nonce);
        if (rv == 0)
            rv = machine_check_envelope(m, a, &b->author, item->author_nonce,
                                        /* needs_envelope= */ true);
    }
    return rv;
}

/* If a batch was accepted before, its entries stand after `size`, where all nonces are known. */
static int machine_check_batch(const struct chronicle_machine *m, struct mk_apply *a,
                               const struct chronicle_batch *b, struct chronicle_tree *ret)
{
    int rv = machine_check_author(a, &b->author);

    if (rv == 0)
        rv = machine_check_items(m, a, b);
    if (rv != 0)
        return rv;
    if (b->items.n == 0 || chronicle_log_seq(&m->log, m->log.size) - 1 > UINT64_MAX - b->items.n)
        return mk_refuse(a, "items: there is none, or no seq is left for them");
    if (b->size < chronicle_nonces_first(&m->log.nonces) || b->size > m->log.size)
        return mk_refuse(a, CHRONICLE_RULE_REPLAY
                         ": not a recent size of the log; ask for it and sign again");
    chronicle_tree_build(ret, b->items);
    if (!chronicle_batch_is_signed(b, ret, &m->log.module))
        return mk_refuse(a, "signature: not the author's over these items and this size");
    return 0;
}

/** The encoded envelopes, lent from the command's arena. Returns the sum of their lengths. */
static size_t machine_wrap(const struct chronicle_machine *m, struct mk_apply *a,
                           struct mk_bytes ret[CHRONICLE_BATCH_MAX],
                           const struct chronicle_batch *b, const struct chronicle_tree *tree)
{
    size_t bytes = 0;

    for (size_t i = 0; i < b->items.n; i++) {
        const struct chronicle_draft d =
            chronicle_envelope_of(b, tree, i, &m->log.module, mk_apply_arena(a));
        const struct chronicle_entry e = machine_entry(
            a, &d, chronicle_log_seq(&m->log, m->log.size + i),
            i > 0 ? mk_hash(ret[i - 1]) : chronicle_log_previous(&m->log, m->log.size));

        ret[i] = mk_encode_in(mk_apply_arena(a), &chronicle_entry_type, &e);
        bytes += ret[i].n;
    }
    return bytes;
}

static int machine_append_batch(struct chronicle_machine *m, struct mk_apply *a,
                                const struct chronicle_batch *b)
{
    struct mk_bytes entries[CHRONICLE_BATCH_MAX];
    const struct mk_op op = {.tag = mk_op_Append, .u.append = {{entries, b->items.n}}};
    const uint64_t seq = chronicle_log_seq(&m->log, m->log.size);
    struct chronicle_tree tree;
    struct mk_written written;
    struct mk_fault fault;
    int rv = machine_check_batch(m, a, b, &tree);

    if (rv == 0)
        rv = chronicle_window_admit(m, a, &b->author, machine_wrap(m, a, entries, b, &tree));
    if (rv != 0)
        return rv;
    if (mk_collection_apply(a, MACHINE_ENTRIES, &op, &written, &fault) != 0)
        return mk_refuse(a, "%.150s", fault.text);
    for (size_t i = 0; i < b->items.n; i++) {
        MK_MUST(chronicle_log_append(&m->log, entries[i]));
        chronicle_window_appended(m);
    }
    machine_open_round(m);
    mk_apply_answer(a, &mk_u64_type, &seq);
    return 0;
}

/* --- the machine's entry points --------------------------------------------------------------- */

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    const struct chronicle_command *c = mk_apply_command_until(
        a, &chronicle_command_type,
        base->revision > 0 ? chronicle_command_AppendBatch : chronicle_command_Rotate, command);

    if (c == NULL)
        return MK_EREFUSED;
    if (c->tag == chronicle_command_Append)
        return machine_append(MACHINE_OF(base), a, &c->u.append, /* fresh= */ false);
    if (c->tag == chronicle_command_AppendFresh)
        return machine_append_fresh(MACHINE_OF(base), a, &c->u.append_fresh);
    if (c->tag == chronicle_command_AppendBatch)
        return machine_append_batch(MACHINE_OF(base), a, &c->u.append_batch);
    if (c->tag == chronicle_command_Cosign)
        return machine_cosign(MACHINE_OF(base), a, &c->u.cosign);
    if (c->tag == chronicle_command_Stored)
        return chronicle_window_report(MACHINE_OF(base), a, &c->u.stored);
    return machine_rotate(MACHINE_OF(base), a, &c->u.rotate);
}

static void machine_founded(struct mk_machine *base, struct mk_apply *a)
{
    machine_set_rosters(MACHINE_OF(base), &mk_apply_founding(a)->roster,
                        (struct mk_proof_chain){0});
}

static void machine_revised(struct mk_machine *base, struct mk_apply *a)
{
    struct chronicle_machine *m = MACHINE_OF(base);

    m->window.counted_from = m->log.size;
    if (mk_apply_founding(a) != NULL)
        m->log.nonces.operator_ = mk_apply_founding(a)->default_operator;
}

static void machine_caps(const struct mk_machine *base, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    const struct chronicle_machine *m = MACHINE_OF(base);
    const struct chronicle_nonces *n = &m->log.nonces;

    (void)s;
    if (base->revision == 0) {
        mk_caps_put(io, (struct mk_cap){"segment_bytes", m->log.bytes, m->limits.segment, false,
                                        "upgrade every member"});
    } else {
        mk_caps_put(io, (struct mk_cap){"segment_bytes", mk_min(m->log.bytes, m->limits.keep),
                                        m->limits.keep, true});
        mk_caps_put(io, chronicle_window_cap(m));
    }
    mk_caps_put(io, (struct mk_cap){"nonces", n->size - chronicle_nonces_first(n),
                                    (uint64_t)n->span * CHRONICLE_GENERATIONS, true});
    mk_caps_put(io, (struct mk_cap){"roster_changes", m->manifest.changes.n, MK_PROOF_CHAIN_MAX,
                                    false, "continue the log with `chronicle seal`"});
}

static void machine_advanced(struct mk_machine *base, struct mk_apply *a)
{
    MACHINE_OF(base)->time_ms = mk_apply_time_ms(a);
}

static uint64_t machine_waits_for(const struct mk_machine *base)
{
    return MACHINE_OF(base)->time_ms + MACHINE_CLOCK_MS;
}

/* --- published files -------------------------------------------------------------------------- */

struct mk_bytes chronicle_machine_file(const struct chronicle_machine *m, struct mk_str path,
                                       struct mk_buf *scratch)
{
    const struct chronicle_round *r = &m->published;
    struct tlog_tile tile;

    if (mk_str_is(path, "manifest"))
        return m->manifest_file;
    if (tlog_tile_parse(&tile, path) == 0 &&
        tile.width <= tlog_tile_of(tile.level, tile.index, m->log.size).width)
        return chronicle_log_tile(&m->log, tile);
    if (mk_str_is(path, "checkpoint") && r->epoch != 0)
        chronicle_checkpoint_put(scratch, &m->log, r->size, r->v, r->n);
    else if (mk_str_is(path, "size"))
        mk_buf_printf(scratch, "%" PRIu64, m->log.size);
    else
        return (struct mk_bytes){0};
    return mk_buf_bytes(scratch);
}

static int machine_query(struct mk_machine *base, const struct mk_surfaces *s,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_buf scratch = {0};
    struct chronicle_query q;
    struct mk_bytes file;

    (void)s;
    if (mk_decode(&q, &chronicle_query_type, query, NULL, reterr) != 0)
        return MK_EMALFORMED;
    file = chronicle_machine_file(MACHINE_OF(base), q.path, &scratch);
    if (file.p != NULL && file.n == 0)
        return mk_fault(reterr, MK_EREFUSED, "this member is still fetching %.*s; try again",
                        (int)q.path.n, q.path.p);
    if (q.offset < file.n)
        mk_buf_put(answer, file.p + q.offset, mk_min(file.n - q.offset, MK_ANSWER_MAX));
    mk_buf_done(&scratch);
    return 0;
}

/* --- snapshots: the tree and the index are rebuilt from the entries --------------------------- */

static void machine_put_round(struct mk_buf *out, const struct chronicle_round *r)
{
    mk_put_varint(out, r->epoch);
    mk_put_varint(out, r->size);
    mk_put_varint(out, r->n);
    for (size_t i = 0; i < r->n; i++) {
        mk_put_varint(out, mk_encoded_len(&chronicle_cosignature_type, &r->v[i]));
        mk_encode(out, &chronicle_cosignature_type, &r->v[i]);
    }
}

static struct chronicle_round machine_read_round(struct mk_reader *in)
{
    struct chronicle_round r = {.epoch = mk_read_varint(in)};

    r.size = mk_read_varint(in);
    for (uint64_t n = mk_read_varint(in); r.n < n && !in->failed;) {
        struct mk_bytes bytes = mk_read_stated(in, mk_read_varint(in));

        in->failed |= r.n == MK_ROSTER_MAX ||
                      mk_decode(&r.v[r.n++], &chronicle_cosignature_type, bytes, NULL, NULL) != 0;
    }
    return r;
}

static void machine_share(const struct mk_machine *base, struct mk_buf *out, struct mk_blocks *rest)
{
    const struct chronicle_machine *m = MACHINE_OF(base);

    mk_put_varint(out, m->time_ms);
    machine_put_round(out, &m->published);
    machine_put_round(out, &m->pending);
    mk_put_varint(out, m->manifest_file.n);
    mk_buf_put(out, m->manifest_file.p, m->manifest_file.n);
    if (base->revision > 0)
        chronicle_window_put(out, m);
    chronicle_log_share_resident(rest, &m->log);
}

static void machine_snapshot(const struct mk_machine *base, struct mk_buf *out)
{
    struct mk_blocks rest = {0};

    machine_share(base, out, &rest);
    mk_blocks_put(out, &rest);
    mk_blocks_done(&rest);
}

/** Can the checkpoint's root be computed from what is in memory? */
static bool machine_covers(const struct chronicle_machine *m, const struct chronicle_round *r)
{
    return r->size <= m->log.size && (r->epoch == 0 || r->size / TLOG_WIDTH >= m->log.dropped);
}

/** All that stands before the entries. */
static int machine_parse_head(void *machine, struct mk_reader *in, struct mk_fault *reterr)
{
    struct chronicle_machine *m = machine;

    (void)reterr;
    chronicle_log_done(&m->log);
    m->window = (struct chronicle_window){0};
    m->log.nonces.operator_ = (struct mk_opt_peer){0};
    m->time_ms = mk_read_varint(in);
    m->published = machine_read_round(in);
    m->pending = machine_read_round(in);
    if (machine_load_manifest(m, mk_read_stated(in, mk_read_varint(in))) != 0)
        return MK_EMALFORMED;
    if (m->machine.revision > 0)
        chronicle_window_read(m, in);
    return in->failed ? MK_EMALFORMED : 0;
}

static int machine_restore_from(struct mk_machine *base, struct mk_source *in,
                                struct mk_fault *reterr)
{
    struct chronicle_machine *m = MACHINE_OF(base);
    int rv = mk_source_parse(in, machine_parse_head, m, reterr);
    uint64_t size = m->log.nonces.size;

    if (rv == 0)
        rv = chronicle_log_append_from(&m->log, in, reterr);
    if (rv == 0 && base->revision > 0)
        rv = chronicle_window_recount(m, size);
    if (rv == 0 && machine_covers(m, &m->published) && machine_covers(m, &m->pending))
        return 0;
    chronicle_log_done(&m->log);
    m->window = (struct chronicle_window){0};
    m->published = m->pending = (struct chronicle_round){0};
    if (rv != 0 && rv != MK_EMALFORMED)
        return rv;
    return mk_fault(reterr, MK_EMALFORMED, "chronicle: the snapshot is malformed");
}

static int machine_restore(struct mk_machine *base, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct mk_source in = mk_source_of(snapshot);

    return machine_restore_from(base, &in, reterr);
}

static void machine_free(struct mk_machine *base)
{
    struct chronicle_machine *m = MACHINE_OF(base);

    chronicle_log_done(&m->log);
    mk_arena_done(&m->arena);
    mk_free(m);
}

static const struct mk_machine_ops machine_ops = {
    .name = "chronicle",
    .version = 1,
    .surfaces = chronicle_surfaces,
    .n_surfaces = 1,
    .apply = machine_apply,
    .query = machine_query,
    .snapshot = machine_snapshot,
    .restore = machine_restore,
    .founded = machine_founded,
    .advanced = machine_advanced,
    .waits_for = machine_waits_for,
    .free = machine_free,
    .revision = 1,
    .baseline = 1,
    .revised = machine_revised,
    .caps = machine_caps,
    .share = machine_share,
    .restore_from = machine_restore_from,
};

int chronicle_machine_new(struct mk_machine **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    static const struct chronicle_limits limits = {CHRONICLE_LOG_MAX, MACHINE_BACKLOG,
                                                   CHRONICLE_NONCE_SPAN,
                                                   CHRONICLE_LOG_MAX - MACHINE_SEAL_ROOM};

    return chronicle_machine_new_within(ret, s, &limits, reterr);
}

int chronicle_machine_new_within(struct mk_machine **ret, const struct coa_start *s,
                                 const struct chronicle_limits *limits, struct mk_fault *reterr)
{
    const struct coa_chronicle_content *content = s->content;
    struct chronicle_machine *m;

    if (content->schema != 1)
        return mk_fault(reterr, MK_ENOTSUP, "chronicle: this build knows schema 1, not %u",
                        content->schema);
    m = mk_alloc(sizeof *m);
    m->machine.ops = &machine_ops;
    m->continues = content->continues;
    m->log = chronicle_log_new(&s->deployment, &content->continues);
    m->limits = *limits;
    m->log.nonces.span = limits->span;
    *ret = &m->machine;
    return 0;
}
