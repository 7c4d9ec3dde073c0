/* arbitrary.c - see arbitrary.h. */
#include "arbitrary.h"

#include "collections/certificate.h"
#include "state/readings.h"
#include "state/state_int.h"
#include "state/writes.h"

#include <mosaik/node.h>

void fuzz_broken(const char *what, const char *file, int line)
{
    mk_assert_failed(what, file, line);
}

static bool sometimes(struct arbitrary *a)
{
    return fuzz_below(a->random, 3) == 0;
}

static struct mk_peer any_member(struct arbitrary *a)
{
    const struct mk_peers *all = &a->state->roster.peers;

    return all->v[fuzz_below(a->random, all->n)];
}

static struct mk_peer signer(struct arbitrary *a)
{
    return sometimes(a) ? any_member(a) : a->key->peer;
}

static void randomize(struct arbitrary *a, const struct mk_type *type, void *ret)
{
    const struct fuzz_known known = {{&a->state->deployment, 1}, a->state->roster.peers};
    struct mk_buf pc = {0};

    fuzz_make_known(type, a->random, &known, &pc);
    FUZZ_CHECK(
        mk_decode(ret, type, mk_arena_bytes(&a->arena, mk_buf_bytes(&pc)), &a->arena, NULL) == 0);
    mk_buf_done(&pc);
}

/* Its own signature under every member's name. Frees the message. */
static struct mk_peer_signatures sign_as_all(struct arbitrary *a, struct mk_buf *message)
{
    const struct mk_peers *all = &a->state->roster.peers;
    struct mk_peer_signature *v = mk_arena_take(&a->arena, all->n * sizeof *v);
    struct mk_signature signature;

    mk_sign(a->key, mk_buf_bytes(message), &signature);
    for (size_t i = 0; i < all->n; i++)
        v[i] = (struct mk_peer_signature){all->v[i], signature};
    mk_buf_done(message);
    return (struct mk_peer_signatures){v, all->n};
}

static void aim_seat(struct arbitrary *a, struct mk_seat *x, struct mk_buf *message)
{
    x->peer = signer(a);
    x->before = mk_state_seat(a->state, &x->peer);
    mk_seat_message(message, &a->state->deployment, x->raft_id);
}

static void aim_proposal(struct arbitrary *a, struct mk_proposal *p, struct mk_buf *message)
{
    const struct mk_roster *now = &a->state->roster;

    p->roster = (struct mk_roster){
        now->deployment, now->epoch + 1, mk_roster_id(now), {now->peers.v, now->peers.n - 1}};
    mk_proposal_message(message, &p->roster);
    p->signatures = sign_as_all(a, message);
}

static void aim_revision(struct arbitrary *a, struct mk_revise *r)
{
    const struct mk_machine *m = a->state->machine;

    while (m->inner != NULL && sometimes(a))
        m = m->inner;
    r->revision = 1; /* of a machine that nobody has */
    if (!sometimes(a))
        *r = (struct mk_revise){mk_str_of(m->ops->name), (uint16_t)(m->revision + 1)};
}

static void aim_write(struct arbitrary *a, struct mk_signed_write *w)
{
    struct mk_write_command *c = mk_arena_copy(&a->arena, w->commands.v, sizeof *c);

    c->command = a->command;
    if (!sometimes(a)) {
        c->session = fuzz_u64(a->random);
        c->end_ms = a->state->time_ms + MK_WRITE_LIFE_MS;
        w->barrier = false;
    }
    w->commands = (struct mk_write_commands){c, 1};
    mk_write_sign(w, a->key, &a->state->deployment);
    w->sender = signer(a);
}

static void aim_admission(struct arbitrary *a, struct mk_admit *x)
{
    const struct mk_peers *all = &a->state->roster.peers;
    struct mk_admit_share *v = mk_arena_take(&a->arena, all->n * sizeof *v);

    x->writer = mk_anybody;
    x->shares = (struct mk_admit_shares){v, sometimes(a) ? 1 : all->n};
    v[0] = mk_admit_sign(a->key, &a->state->deployment, &x->writer, UINT64_MAX);
    for (size_t i = 0; x->shares.n > 1 && i < all->n; i++)
        v[i] = (struct mk_admit_share){all->v[i], UINT64_MAX, v[0].signature};
}

static void aim_ballot(struct arbitrary *a, struct mk_skip_ballot *b)
{
    const struct mk_peer member = signer(a);

    b->raft_id = mk_state_seat(a->state, &member);
    b->place = (struct mk_run_place){a->state->roster.epoch, mk_state_n_skips(a->state),
                                     a->state->membership_index};
    mk_skip_ballot_sign(b, a->key, &a->state->deployment);
    b->member = member;
}

static void aim_statement(struct arbitrary *a, struct mk_signed_claim *x)
{
    const struct mk_peer victim = any_member(a);

    if (x->claim.tag == mk_claim_Seat && sometimes(a))
        x->claim.u.seat = mk_state_seat(a->state, &victim);
    if (x->claim.tag == mk_claim_Knows && !sometimes(a)) {
        struct mk_known_revision *v = mk_arena_take(&a->arena, sizeof *v);

        *v = (struct mk_known_revision){
            mk_hash(mk_str_bytes(mk_str_of(a->state->machine->ops->name))), UINT16_MAX};
        x->claim.u.knows = (struct mk_knows){UINT16_MAX, {v, 1}};
    }
    *x = mk_statement_sign(a->state, a->key, x->claim).u.statement;
    x->member = signer(a);
}

/* false: this kind is missing here. */
static bool aim(struct arbitrary *a, struct mk_logged *e, struct mk_buf *m)
{
    struct mk_state *s = a->state;

    switch ((enum mk_logged_tag)e->tag) {
    case mk_logged_Genesis:
        e->u.genesis = s->founding;
        e->u.genesis.default_operator = (struct mk_opt_peer){true, a->key->peer};
        return true;
    case mk_logged_Advance:
        e->u.advance = mk_reading_sign(s, a->key, sometimes(a) ? UINT64_MAX : e->u.advance.unix_ms);
        e->u.advance.peer = signer(a);
        return true;
    case mk_logged_Execute:
        e->u.execute.command = a->command;
        return true;
    case mk_logged_Seat:
        aim_seat(a, &e->u.seat, m);
        return true;
    case mk_logged_SignedSeat:
        aim_seat(a, &e->u.signed_seat.seat, m);
        e->u.signed_seat.signature = sign_as_all(a, m).v->signature;
        return true;
    case mk_logged_Propose:
        aim_proposal(a, &e->u.propose, m);
        return true;
    case mk_logged_Reconfigure:
        aim_proposal(a, &e->u.reconfigure.proposal, m);
        return true;
    case mk_logged_Changed:
        e->u.changed = s->changing ? s->draft : e->u.changed;
        mk_roster_change_message(m, &e->u.changed);
        e->u.changed.old = e->u.changed.new = sign_as_all(a, m);
        return true;
    case mk_logged_Level:
        e->u.level.protocol = (uint16_t)(s->level + 1);
        return true;
    case mk_logged_Retire:
        mk_retire_message(m, &s->deployment, &e->u.retire.marker);
        e->u.retire.signatures = sign_as_all(a, m);
        return true;
    case mk_logged_Revise:
        aim_revision(a, &e->u.revise);
        return true;
    case mk_logged_Write:
        aim_write(a, &e->u.write);
        return true;
    case mk_logged_Admit:
        aim_admission(a, &e->u.admit);
        return true;
    case mk_logged_Handover:
        e->u.handover.statement.operator = mk_state_operator(s).v;
        e->u.handover.successor.operator = a->key->peer;
        return true;
    case mk_logged_Carried:
        e->u.carried.carry.founding = s->founding;
        mk_carry_message(m, &e->u.carried.carry);
        e->u.carried.signatures = sign_as_all(a, m);
        return true;
    case mk_logged_Ballot:
        aim_ballot(a, &e->u.ballot);
        return true;
    case mk_logged_Settled:
        mk_state_point(s, true, &e->u.settled.point);
        return true;
    case mk_logged_Access:
        e->u.access.change = (struct mk_access_change){.version = s->access.version,
                                                       .next_operator = {true, a->key->peer}};
        mk_access_message(m, &s->deployment, &e->u.access.change);
        e->u.access.signatures = sign_as_all(a, m);
        return true;
    case mk_logged_Statement:
        aim_statement(a, &e->u.statement);
        return true;
    case mk_logged_Check:
        return true;
    }
    return false;
}

struct mk_logged arbitrary_entry(struct arbitrary *a, size_t i)
{
    const struct mk_field *variant = &mk_logged_type.fields[i];
    struct mk_logged e = {variant->tag};
    struct mk_buf message = {0};

    randomize(a, variant->type, &e.u);
    if (fuzz_below(a->random, 8) != 0)
        FUZZ_CHECK(aim(a, &e, &message));
    mk_buf_done(&message);
    return e;
}
