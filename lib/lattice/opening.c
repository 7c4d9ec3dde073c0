/* opening.c - see opening.h. */
#include "lattice/opening.h"

#include <string.h>

#define LISTED_TABLE(F, S) \
    F(S, mk_u8, place)     \
    F(S, mk_u8, kind)      \
    F(S, mk_peer, who)     \
    F(S, mk_blob, ciphertext)
MK_STRUCT_DECLARE(lattice_listed, LISTED_TABLE)
MK_STRUCT_DEFINE(lattice_listed, "LatticeListed", LISTED_TABLE)

#define SEAT_SHARES_TABLE(F, S) \
    F(S, mk_u8, seat)           \
    F(S, lattice_points, points)
MK_STRUCT_DECLARE(lattice_seat_shares, SEAT_SHARES_TABLE)
MK_STRUCT_DEFINE(lattice_seat_shares, "LatticeSeatShares", SEAT_SHARES_TABLE)

void lattice_opening_init(struct lattice_opening *o, struct lattice_machine *m,
                          const struct lattice_key *key)
{
    o->machine = m;
    mk_datum_copy(&o->key, &lattice_key_type, key, &m->state.arena);
    society_machine_table(&m->state, &o->sealed, &lattice_listed_type, sizeof(uint8_t));
    society_machine_table(&m->state, &o->shares, &lattice_seat_shares_type, sizeof(uint8_t));
}

void lattice_opening_clear(struct lattice_opening *o)
{
    coa_table_clear(&o->sealed);
    coa_table_clear(&o->shares);
}

void lattice_opening_add(struct lattice_opening *o, const struct lattice_label *l,
                         struct mk_bytes ciphertext)
{
    coa_table_put(&o->sealed,
                  &(struct lattice_listed){(uint8_t)o->sealed.n, l->kind, l->who, ciphertext});
}

static const struct lattice_listed *opening_listed(const struct lattice_opening *o, size_t i)
{
    return coa_table_at(&o->sealed, i);
}

struct lattice_label lattice_opening_label(const struct lattice_opening *o, size_t i)
{
    return (struct lattice_label){o->machine->deployment, opening_listed(o, i)->kind,
                                  o->machine->slot, opening_listed(o, i)->who};
}

static struct lattice_points opening_heads(const struct lattice_opening *o, struct mk_arena *a)
{
    struct mk_b32 *heads = mk_arena_take(a, o->sealed.n * sizeof *heads);

    for (size_t i = 0; i < o->sealed.n; i++) {
        if (opening_listed(o, i)->ciphertext.n >= sizeof *heads)
            memcpy(&heads[i], opening_listed(o, i)->ciphertext.p, sizeof *heads);
    }
    return (struct lattice_points){heads, o->sealed.n};
}

int lattice_opening_take(struct lattice_opening *o, struct mk_apply *a,
                         const struct lattice_shares *s)
{
    const struct lattice_points heads = opening_heads(o, mk_apply_arena(a));
    const struct mk_id of = lattice_heads_id(heads);
    struct lattice_label label;
    int rv = lattice_check_slot(o->machine, a, s->slot);

    if (rv != 0)
        return rv;
    if (heads.n == 0)
        return mk_refuse(a, "shares: nothing is to be opened");
    if (!mk_id_eq(&s->of, &of) || s->points.n != heads.n)
        return mk_refuse(a, "shares: of other ciphertexts");
    if (s->seat == 0 || s->seat > o->key.shares.n)
        return mk_refuse(a, "shares: there is no seat %u", s->seat);
    if (coa_table_find(&o->shares, &s->seat) != NULL)
        return mk_refuse(a, "shares: this seat has spoken");
    label = lattice_opening_label(o, 0);
    if (!lattice_shares_verify(s, &o->key, &label, heads))
        return mk_refuse(a, "shares: the proof is wrong");
    coa_table_put(&o->shares, &(struct lattice_seat_shares){s->seat, s->points});
    return 0;
}

bool lattice_opening_complete(const struct lattice_opening *o)
{
    return o->shares.n >= o->key.threshold;
}

struct mk_bytes lattice_opening_read(const struct lattice_opening *o, struct mk_apply *a, size_t i)
{
    const struct lattice_label label = lattice_opening_label(o, i);
    struct lattice_shares shares[MK_ROSTER_MAX] = {{0}};
    struct mk_bytes kept = {0};
    struct mk_buf plain = {0};
    struct mk_b32 secret;

    for (size_t k = 0; k < o->key.threshold; k++) {
        const struct lattice_seat_shares *s = coa_table_at(&o->shares, k);

        shares[k] = (struct lattice_shares){.seat = s->seat, .points = s->points};
    }
    secret = lattice_shares_combine(shares, o->key.threshold, i);
    if (lattice_open(&plain, &label, opening_listed(o, i)->ciphertext, &secret) == 0)
        kept = MK_BYTES(mk_arena_copy(mk_apply_arena(a), plain.p, plain.n), plain.n);
    mk_buf_done(&plain);
    return kept;
}

void lattice_opening_describe(const struct lattice_opening *o, struct mk_buf *text)
{
    mk_buf_printf(text, "waits for shares: %zu of %u", o->shares.n, o->key.threshold);
}

/* --- the driver's side ------------------------------------------------------------------------ */

#define OPENER_OF(d) mk_container_of(d, struct lattice_opener, base)

int lattice_opener_start(struct lattice_driver *d, struct mk_fault *reterr)
{
    if (d->seat.number == 0)
        mk_host_log(d->host, "this member has no `seat` in its settings, so it opens nothing");
    else if (!lattice_key_has_seat(&OPENER_OF(d)->opening->key, &d->seat))
        return mk_fault(reterr, MK_EINVALID,
                        "%s: this seat is of another ceremony than the content's key",
                        d->seat_path);
    return 0;
}

/* A corrupt leader could put any ciphertext into a snapshot, such as an old losing bid. */
static bool opening_is_checked(const struct lattice_opening *o)
{
    for (size_t i = 0; o->machine->restored && i < o->sealed.n; i++) {
        const struct lattice_label label = lattice_opening_label(o, i);

        if (!lattice_sealed_check(&label, opening_listed(o, i)->ciphertext))
            return false;
    }
    return true;
}

void lattice_opener_step(struct lattice_driver *d)
{
    const struct lattice_opening *o = OPENER_OF(d)->opening;
    struct lattice_proposal *p = &OPENER_OF(d)->shares;
    const uint32_t done_ms = d->stage_ms[d->machine->rules->n_stages - 1];
    const uint8_t seat = (uint8_t)d->seat.number;
    struct mk_arena arena = {0};
    struct lattice_shares shares;
    struct lattice_points heads;
    struct lattice_label label;
    struct mk_scalar nonce;
    uint64_t list; /* tells one list of a slot from the next */

    if (seat == 0 || o->sealed.n == 0 || coa_table_find(&o->shares, &seat) != NULL)
        return;
    label = lattice_opening_label(o, 0);
    /* Even a refused share stands in the log, so a member that replays a slot which ended Late
     * must send none: that would open what has to stay sealed. */
    if (lattice_reached(d, lattice_time_ms(&d->clock, label.slot, done_ms)))
        return;
    heads = opening_heads(o, &arena);
    memcpy(&list, heads.v, sizeof list);
    /* A leader could otherwise show each member a slot without the best bids, and read the rest. */
    if (mk_host_sealed(d->host, &OPENER_OF(d)->sighting,
                       MK_BYTES(heads.v, heads.n * sizeof *heads.v)) &&
        lattice_due(d, p, label.slot, list) && opening_is_checked(o)) {
        lattice_scalar_draw(d->loop, &nonce);
        if (lattice_shares_make(&shares, &d->seat, &label, heads, &nonce, &arena) == 0)
            lattice_propose_value(d, p, &lattice_shares_type, &shares);
        mk_wipe(&nonce, sizeof nonce);
    }
    mk_arena_done(&arena);
}
