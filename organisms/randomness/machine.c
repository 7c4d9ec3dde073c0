/* machine.c - one round is open at a time. It ends with a value that its source proves, or with a
 * skip after ten periods. Who sends a command never matters. */
#include "randomness/internal.h"

#include <internal/checked.h>

#include <inttypes.h>
#include <string.h>

#define MACHINE_STEPS_PER_PERIOD 2u /* of machine time, which dates the ticks */

struct machine {
    struct mk_machine base;
    struct randomness_sources sources;
    struct randomness_position at;
    struct mk_evidence_book book;
};
#define MACHINE_OF(m) mk_container_of(m, struct machine, base)

static int machine_register(struct machine *m, struct mk_apply *a, const struct compute_card *card)
{
    const struct compute_card *before = mk_apply_get(a, RANDOMNESS_PROVIDERS, &card->provider_id);
    bool listed = false;
    struct mk_fault fault;
    int rv;

    for (size_t i = 0; i < m->sources.n; i++)
        listed |=
            memcmp(&m->sources.v[i].provider, &card->provider_id, sizeof(struct mk_member_id)) == 0;
    if (!listed)
        return mk_refuse(a, "provider: the card describes no source of this module");
    rv = compute_card_check(card, &m->sources.module, before != NULL ? &before->refreshed_at : NULL,
                            mk_apply_time_ms(a), &fault);
    if (rv != 0) {
        mk_refuse(a, "%s", fault.text);
        return rv;
    }
    return mk_apply_set(a, RANDOMNESS_PROVIDERS, &card->provider_id, card);
}

static int machine_check_round(const struct machine *m, struct mk_apply *a, uint64_t round)
{
    if (m->sources.n == 0)
        return mk_refuse(a, "round: this module has no sources");
    if (round == m->at.round)
        return 0;
    mk_refuse(a, "round: %" PRIu64 " is open, not %" PRIu64, m->at.round, round);
    return round < m->at.round ? MK_ESTALE : MK_EREFUSED;
}

static void machine_open_next(struct machine *m)
{
    m->at.round++;
    m->at.skip_at_ms = 0;
}

static int machine_commit(struct machine *m, struct mk_apply *a, const struct randomness_commit *c)
{
    struct randomness_tick tick = {.round = c->round,
                                   .value = c->value,
                                   .proof = c->proof,
                                   .committed_at = mk_apply_time_ms(a)};
    struct mk_fault fault;
    int rv = machine_check_round(m, a, c->round);

    if (rv != 0)
        return rv;
    if (randomness_verify(&m->sources, &m->at, c, &m->book, &fault) != 0)
        return mk_refuse(a, "proof: %.150s", fault.text);
    tick.provider = randomness_source_of(&m->sources, c->round)->provider;
    mk_apply_append(a, RANDOMNESS_BEACON, &tick);
    m->at.previous = c->value;
    machine_open_next(m);
    return 0;
}

static int machine_skip(struct machine *m, struct mk_apply *a, uint64_t round)
{
    int rv = machine_check_round(m, a, round);

    if (rv != 0)
        return rv;
    if (m->at.skip_at_ms == 0 || m->at.time_ms < m->at.skip_at_ms)
        return mk_refuse(a, "skip: the source has %u periods for its value",
                         RANDOMNESS_SKIP_PERIODS);
    m->at.skipped++;
    machine_open_next(m);
    return 0;
}

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    const struct randomness_command *c = mk_apply_command(a, &randomness_command_type, command);

    if (c == NULL)
        return MK_EREFUSED;
    if (c->tag == randomness_command_RegisterProvider)
        return machine_register(MACHINE_OF(base), a, &c->u.card);
    if (c->tag == randomness_command_CommitBeacon)
        return machine_commit(MACHINE_OF(base), a, &c->u.commit);
    return machine_skip(MACHINE_OF(base), a, c->u.skipped.round);
}

/* Machine time moves in steps and may be old when a round opens, so the ten periods count from the
 * step after that. */
static void machine_advanced(struct mk_machine *base, struct mk_apply *a)
{
    struct machine *m = MACHINE_OF(base);
    uint64_t from;

    m->at.time_ms = mk_apply_time_ms(a);
    if (m->sources.n == 0 || m->at.skip_at_ms != 0)
        return;
    from = mk_max(randomness_due_ms(&m->sources, m->at.round), m->at.time_ms);
    m->at.skip_at_ms = from + (uint64_t)RANDOMNESS_SKIP_PERIODS * m->sources.period_ms;
}

static uint64_t machine_waits_for(const struct mk_machine *base)
{
    const struct machine *m = MACHINE_OF(base);

    if (m->sources.n == 0)
        return UINT64_MAX;
    return m->at.time_ms + 1 + m->sources.period_ms / MACHINE_STEPS_PER_PERIOD;
}

static int machine_query(struct mk_machine *base, const struct mk_surfaces *s,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    (void)s;
    if (query.n != 0)
        return mk_fault(reterr, MK_EMALFORMED, "query: it must be empty");
    mk_encode(answer, &randomness_position_type, &MACHINE_OF(base)->at);
    return 0;
}

static void machine_snapshot(const struct mk_machine *base, struct mk_buf *out)
{
    const struct machine *m = MACHINE_OF(base);

    mk_put_varint(out, mk_encoded_len(&randomness_position_type, &m->at));
    mk_encode(out, &randomness_position_type, &m->at);
    mk_evidence_book_snapshot(&m->book, out);
}

static int machine_restore(struct mk_machine *base, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct machine *m = MACHINE_OF(base);
    struct mk_reader r = {snapshot.p, snapshot.n, false};
    struct mk_bytes position = mk_read_stated(&r, mk_read_varint(&r));
    int rv = mk_decode(&m->at, &randomness_position_type, position, NULL, reterr);

    mk_evidence_book_done(&m->book);
    return rv != 0 ? rv : mk_evidence_book_restore(&m->book, MK_BYTES(r.p, r.n), reterr);
}

static void machine_free(struct mk_machine *base)
{
    struct machine *m = MACHINE_OF(base);

    mk_evidence_book_done(&m->book);
    randomness_sources_done(&m->sources);
    mk_free(m);
}

static const struct mk_machine_ops machine_ops = {
    .name = "randomness",
    .version = 1,
    .surfaces = randomness_surfaces,
    .n_surfaces = RANDOMNESS_SURFACES,
    .apply = machine_apply,
    .query = machine_query,
    .snapshot = machine_snapshot,
    .restore = machine_restore,
    .advanced = machine_advanced,
    .waits_for = machine_waits_for,
    .free = machine_free,
};

int randomness_machine_new(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    struct machine *m = mk_alloc(sizeof *m);
    int rv = randomness_sources_init(&m->sources, s, reterr);

    if (rv != 0) {
        machine_free(&m->base);
        return rv;
    }
    m->base.ops = &machine_ops;
    m->at.round = m->sources.first_round;
    *ret = &m->base;
    return 0;
}

const struct randomness_position *randomness_machine_position(const struct mk_machine *m)
{
    return &MACHINE_OF(m)->at;
}
