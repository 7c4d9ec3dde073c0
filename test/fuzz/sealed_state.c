/* sealed_state.c - the state of a committee in which a minority may lie: a log as a lying leader
 * may write it, and a snapshot as a member judges it before installing. */
#include "targets.h"

#include "base/protocol.h"
#include "state/access.h"
#include "state/admissions.h"
#include "state/image.h"
#include "state/writes.h"

#include <mosaik/deployment.h>

#include <stdlib.h>

#define SEALED_MEMBERS 3u
#define SEALED_KEYS 5u /* the members, the operator, and a writer who may follow it */
#define SEALED_ENTRIES_MAX 24u
#define SEALED_UNSIGNED 2u /* beside MK_ENTRY_MARK in an input's byte before an entry */

static struct mk_key sealed_keys[SEALED_KEYS];
static struct mk_peer sealed_peers[SEALED_KEYS];

static int sealed_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static const struct mk_roster *sealed_roster(void)
{
    static struct mk_roster roster;

    if (roster.epoch != 0)
        return &roster;
    for (uint8_t i = 0; i < SEALED_KEYS; i++)
        mk_key_from_seed(&sealed_keys[i], (uint8_t[32]){i});
    qsort(sealed_keys, SEALED_KEYS, sizeof sealed_keys[0], sealed_order);
    for (unsigned i = 0; i < SEALED_KEYS; i++)
        sealed_peers[i] = sealed_keys[i].peer;
    roster = (struct mk_roster){.epoch = 1, .peers = {sealed_peers, SEALED_MEMBERS}};
    return &roster;
}

static int sealed_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    (void)m;
    if (command.n == 0)
        return mk_refuse(a, "it is empty");
    mk_stream_append(a, 0, MK_BYTES(command.p, 1));
    return 0;
}

static void sealed_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_state *sealed_state(void)
{
    static const struct mk_surface_spec stream = {MK_SURFACE_STREAM, "s", .value = &mk_u8_type};
    static const struct mk_machine_ops ops = {"sealed",           1, &stream, 1, sealed_apply,
                                              .free = sealed_free};
    const struct mk_roster *roster = sealed_roster();
    const struct mk_acl_clause listed = {mk_acl_clause_Listed,
                                         .u.listed.peers = {&sealed_peers[SEALED_KEYS - 1], 1}};
    const struct mk_acl_composition acl = {{&listed, 1}};
    struct mk_machine *m = mk_alloc(sizeof *m);

    m->ops = &ops;
    return mk_state_new(&(struct mk_state_options){
        .roster = roster, .trust = {MK_TRUST_MAJORITY, 1}, .machine = m, .acl = &acl});
}

/* --- a log ------------------------------------------------------------------------------------ */

/** That peer's key; of any other peer, a key that is not its own. */
static const struct mk_key *sealed_key_of(const struct mk_peer *peer)
{
    unsigned i = 0;

    while (i + 1 < SEALED_KEYS && !mk_peer_eq(peer, &sealed_peers[i]))
        i++;
    return &sealed_keys[i];
}

static void sealed_sign_all(struct mk_peer_signatures all, const struct mk_buf *message)
{
    for (size_t i = 0; i < all.n; i++)
        mk_sign(sealed_key_of(&all.v[i].peer), mk_buf_bytes(message),
                (struct mk_signature *)&all.v[i].signature);
}

/* No fuzzer guesses a signature, so those whom an entry names sign it. */
static void sealed_sign(struct mk_logged *e)
{
    struct mk_buf m = {0};

    if (e->tag == mk_logged_Advance) {
        mk_buf_put_str(&m, "mosaik.time.v1");
        mk_buf_put(&m, MK_ZERO_ID.b, sizeof MK_ZERO_ID.b);
        mk_buf_put_u64le(&m, e->u.advance.unix_ms);
        mk_sign(sealed_key_of(&e->u.advance.peer), mk_buf_bytes(&m), &e->u.advance.signature);
    } else if (e->tag == mk_logged_SignedSeat) {
        mk_seat_message(&m, &MK_ZERO_ID, e->u.signed_seat.seat.raft_id);
        mk_sign(sealed_key_of(&e->u.signed_seat.seat.peer), mk_buf_bytes(&m),
                &e->u.signed_seat.signature);
    } else if (e->tag == mk_logged_Propose) {
        mk_proposal_message(&m, &e->u.propose.roster);
        sealed_sign_all(e->u.propose.signatures, &m);
    } else if (e->tag == mk_logged_Access) {
        mk_access_message(&m, &MK_ZERO_ID, &e->u.access.change);
        sealed_sign_all(e->u.access.signatures, &m);
    } else if (e->tag == mk_logged_Write) {
        mk_write_sign(&e->u.write, sealed_key_of(&e->u.write.sender), &MK_ZERO_ID);
    } else if (e->tag == mk_logged_Handover) {
        mk_deployment_sign(&e->u.handover.statement,
                           sealed_key_of(&e->u.handover.statement.operator));
        mk_deployment_sign(&e->u.handover.successor,
                           sealed_key_of(&e->u.handover.successor.operator));
    }
    for (size_t i = 0; e->tag == mk_logged_Admit && i < e->u.admit.shares.n; i++) {
        struct mk_admit_share *x = (struct mk_admit_share *)&e->u.admit.shares.v[i];

        x->signature =
            mk_admit_sign(sealed_key_of(&x->member), &MK_ZERO_ID, &e->u.admit.writer, x->until_ms)
                .signature;
    }
    mk_buf_done(&m);
}

/** Appends the next entry of an input as the log has it; true if it was left unsigned. */
static bool sealed_next(struct mk_buf *out, struct mk_reader *in)
{
    const uint8_t flags = mk_read_u8(in);
    const struct mk_bytes bytes = mk_read_bytes(in, mk_read_varint(in));
    struct mk_arena arena = {0};
    struct mk_logged e;
    const bool signs =
        (flags & SEALED_UNSIGNED) == 0 && mk_decode(&e, &mk_logged_type, bytes, &arena, NULL) == 0;

    mk_buf_put_u8(out, flags & MK_ENTRY_MARK);
    if (signs) {
        sealed_sign(&e);
        mk_encode(out, &mk_logged_type, &e);
    } else {
        mk_buf_put(out, bytes.p, bytes.n);
    }
    mk_arena_done(&arena);
    return !signs;
}

/** Applies the next entry; false if the state may be used no more. Nothing unsigned writes. */
static bool sealed_step(struct mk_state *s, struct mk_reader *in)
{
    struct mk_buf entry = {0};
    const bool is_unsigned = sealed_next(&entry, in);
    const uint64_t commits = mk_state_surfaces(s)->v[0].index;
    struct mk_applied applied;

    mk_state_apply(s, mk_state_index(s) + 1, mk_buf_bytes(&entry), &applied);
    FUZZ_CHECK(!is_unsigned || mk_state_surfaces(s)->v[0].index == commits);
    FUZZ_CHECK(!is_unsigned || applied.refused || applied.kind < mk_logged_SignedSeat);
    mk_buf_done(&entry);
    return applied.beyond == NULL;
}

/* A twin that goes through its snapshot after each entry decides alike. */
bool fuzz_sealed_log(const uint8_t *p, size_t n)
{
    struct mk_state *s = sealed_state(), *twin = sealed_state();
    struct mk_reader in = {p, n}, again = in;
    struct mk_buf snapshot = {0};

    for (unsigned i = 0; i < SEALED_ENTRIES_MAX && in.n > 0 && !in.failed && sealed_step(s, &in);
         i++) {
        const struct mk_id hash = mk_state_hash(s);
        struct mk_id twins;

        FUZZ_CHECK(sealed_step(twin, &again));
        mk_buf_clear(&snapshot);
        mk_state_snapshot(twin, &snapshot);
        FUZZ_CHECK(mk_state_restore(twin, mk_buf_bytes(&snapshot), NULL) == 0);
        twins = mk_state_hash(twin);
        FUZZ_CHECK(mk_id_eq(&hash, &twins));
    }
    mk_buf_done(&snapshot);
    mk_state_free(s);
    mk_state_free(twin);
    return !in.failed;
}

static void sealed_put(struct mk_buf *out, uint8_t flags, struct mk_buf *taken)
{
    mk_buf_put_u8(out, flags);
    mk_put_varint(out, taken->n);
    mk_buf_put(out, taken->p, taken->n);
    mk_buf_done(taken);
}

/** The founding, and then some of what makes a committee's state rich. */
static void sealed_put_lawful(struct fuzz_random *r, struct mk_buf *out)
{
    static const uint64_t raft_ids[SEALED_MEMBERS] = {1, 2, 3};
    const struct mk_roster *roster = sealed_roster();
    const struct mk_peer *k = sealed_peers, *writer = &k[SEALED_KEYS - 1];
    const struct mk_admit_share shares[] = {{k[0], 9}, {k[1], 14}};
    const struct mk_write_command commands[] = {{1, 1, 8, MK_BYTES("a", 1)}, {2, 1, 12}};
    const struct mk_peer_signature signers[] = {{k[0]}, {k[1]}};
    struct mk_logged all[] = {
        {mk_logged_Genesis, .u.genesis = {.roster = *roster,
                                          .raft_ids = {raft_ids, SEALED_MEMBERS},
                                          .default_operator = {true, k[SEALED_MEMBERS]}}},
        {mk_logged_Admit, .u.admit = {*writer, {shares, 2}}},
        {mk_logged_Advance, .u.advance = {k[0], 1}},
        {mk_logged_Advance, .u.advance = {k[1], 2}},
        {mk_logged_Write, .u.write = {{commands, 2}, .sender = *writer}},
        {mk_logged_Level, .u.level = {MK_PROTOCOL_TRUST + 1}},
        {mk_logged_Level, .u.level = {MK_PROTOCOL_TRUST + 2}},
        {mk_logged_Access,
         .u.access = {{0, {k, 1}, {writer, 1}, {fuzz_below(r, 2) == 0, k[0]}}, {signers, 2}}},
        {mk_logged_Propose,
         .u.propose = {{.epoch = 2, .previous = mk_roster_id(roster), .peers = {k, 4}},
                       {signers, 2}}},
        {mk_logged_Handover, .u.handover = {mk_handover_statement(&MK_ZERO_ID, writer),
                                            {.version = 1, .roster = *roster}}},
    };

    all[MK_COUNT(all) - 1].u.handover.statement.operator = k[SEALED_MEMBERS];
    all[MK_COUNT(all) - 1].u.handover.successor.operator = *writer;
    for (size_t i = 0; i < MK_COUNT(all); i++) {
        struct mk_buf entry = {0};

        if (i > 0 && fuzz_below(r, 4) == 0)
            continue;
        mk_encode(&entry, &mk_logged_type, &all[i]);
        sealed_put(out, (uint8_t)fuzz_below(r, 2), &entry);
    }
}

void fuzz_make_sealed_log(struct fuzz_random *r, struct mk_buf *out)
{
    const struct fuzz_known known = {{&MK_ZERO_ID, 1}, {sealed_peers, SEALED_KEYS}};

    sealed_put_lawful(r, out);
    for (uint64_t left = fuzz_below(r, 10); left > 0; left--) {
        struct mk_buf entry = {0};

        fuzz_make_known(&mk_logged_type, r, &known, &entry);
        sealed_put(out, fuzz_below(r, 4) == 0 ? SEALED_UNSIGNED : MK_ENTRY_MARK, &entry);
    }
}

/* --- a snapshot ------------------------------------------------------------------------------- */

/* The hash of bytes that a state has written is the hash of that state. */
bool fuzz_sealed_state(const uint8_t *p, size_t n)
{
    struct mk_state *s = sealed_state();
    struct mk_filling *f = mk_state_fill(s);
    struct mk_buf again = {0};
    struct mk_bytes founding;
    struct mk_id hash, own;
    size_t cut = n > 0 ? p[n - 1] % n : 0;
    bool accepted = n > 0 && mk_filling_put(f, MK_BYTES(p, cut), NULL) == 0 &&
                    mk_filling_put(f, MK_BYTES(p + cut, n - cut), NULL) == 0 &&
                    mk_filling_is_whole(f) && mk_filling_hash(f, &hash);

    if (accepted && mk_filling_founding(f, &founding))
        FUZZ_CHECK(founding.n < n);
    mk_filling_free(f);
    accepted = accepted && mk_state_restore(s, MK_BYTES(p, n), NULL) == 0;
    if (accepted) {
        mk_state_snapshot(s, &again);
        own = mk_state_hash(s);
        FUZZ_CHECK(!mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n)) || mk_id_eq(&hash, &own));
    }
    mk_buf_done(&again);
    mk_state_free(s);
    return accepted;
}

void fuzz_make_sealed_state(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_state *s = sealed_state();
    struct mk_buf log = {0};

    sealed_put_lawful(r, &log);
    for (struct mk_reader in = {log.p, log.n}; in.n > 0;)
        FUZZ_CHECK(sealed_step(s, &in));
    mk_state_snapshot(s, out);
    mk_buf_done(&log);
    mk_state_free(s);
}
