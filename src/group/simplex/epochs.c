/* epochs.c - which instance of the protocol orders the next block.
 *
 * An instance ends with the block that holds a Changed with quorums of both rosters. Honest members
 * sign only the change that their log has begun, so the state will accept that entry. The driver
 * therefore need not wait until it is applied. Later blocks of that instance are void. */
#include "collections/certificate.h"
#include "collections/seal.h"
#include "group/core/core.h"
#include "group/simplex/driver_int.h"
#include "state/ordering.h"

#include <string.h>

unsigned mk_sx_quorum(const struct mk_sx_instance *in)
{
    return (unsigned)mk_trust_quorum(&in->trust, &in->roster);
}

/* The Founding names the deployment and the founders' disks, and the roster names its epoch. */
static struct mk_sx_instance *epochs_new(struct mk_sx *x, const struct mk_roster *r,
                                         struct mk_trust trust)
{
    struct mk_sx_instance *in = mk_alloc(sizeof *in);
    struct mk_buf name = {0};

    mk_encode(&name, &mk_founding_type, &x->g->found.founding);
    mk_encode(&name, &mk_roster_type, r);
    *in = (struct mk_sx_instance){x, mk_hash(mk_buf_bytes(&name)), .roster = *r, .trust = trust};
    in->first_origin = in->origin;
    in->chain = mk_votes_instance(&r->deployment, r->epoch, &in->origin);
    mk_buf_done(&name);
    MK_ASSERT(r->peers.n <= MK_COUNT(in->peers));
    in->roster.peers.v = memcpy(in->peers, r->peers.v, r->peers.n * sizeof *in->peers);
    mk_sx_instance_name(in);
    return in;
}

/* Later epochs keep the generation, since the lost log may have reached them too. */
static struct mk_id epochs_origin(const struct mk_sx_instance *in)
{
    const struct mk_sx_generations *all = &in->x->restart.record.generations;
    const struct mk_sx_generation *of =
        all->last.epoch <= in->roster.epoch ? &all->last : &all->earlier;
    struct mk_buf name = {0};
    struct mk_id id;

    if (of->epoch == 0 || of->epoch > in->roster.epoch)
        return in->first_origin;
    mk_buf_put_str(&name, "mosaik.simplex.recovered.v1");
    mk_buf_put(&name, in->chain.b, sizeof in->chain.b);
    mk_encode(&name, &mk_sx_generation_type, of);
    id = mk_hash(mk_buf_bytes(&name));
    mk_buf_done(&name);
    return id;
}

void mk_sx_instance_name(struct mk_sx_instance *in)
{
    const struct mk_id before = in->id;

    in->origin = epochs_origin(in);
    in->id = mk_votes_instance(&in->roster.deployment, in->roster.epoch, &in->origin);
    if (mk_id_eq(&in->id, &before))
        return;
    mk_simplex_free(in->core);
    in->core = NULL;
}

void mk_sx_instance_free(struct mk_sx_instance **io)
{
    if (*io != NULL)
        mk_simplex_free((*io)->core);
    mk_free(*io);
    *io = NULL;
}

void mk_sx_epoch_resume(struct mk_sx *x, const struct mk_simplex_ref *tip)
{
    const struct mk_state *st = x->g->st;
    const struct mk_roster *before = mk_state_roster_before(st);
    struct mk_trust trust = *mk_state_trust(st);

    if (mk_change_switches(mk_state_draft(st)))
        before = NULL; /* Raft has ordered that epoch */
    if (before != NULL && mk_change_raises(mk_state_draft(st)))
        trust.rule = MK_TRUST_MAJORITY; /* an instance keeps its quorum to its end */
    mk_sx_instance_free(&x->previous);
    mk_sx_instance_free(&x->current);
    x->current = epochs_new(x, before != NULL ? before : mk_state_roster(st), trust);
    x->current->tip = *tip;
}

void mk_sx_epoch_follow(struct mk_sx *x, struct mk_bytes input)
{
    struct mk_trust trust = x->current->trust;
    struct mk_arena arena = {0};
    struct mk_logged e;

    if (mk_sx_input_rank(input) == MK_SX_ENDING &&
        mk_decode(&e, &mk_logged_type, input, &arena, NULL) == 0 &&
        mk_trust_check_change(&trust, &e.u.changed, &x->current->roster, NULL) == 0) {
        if (mk_change_raises(&e.u.changed))
            trust.rule = MK_TRUST_TWO_THIRDS;
        mk_sx_instance_free(&x->previous);
        x->previous = x->current;
        x->previous->end = mk_sx_last(x);
        x->current = epochs_new(x, &e.u.changed.roster, trust);
    }
    mk_arena_done(&arena);
}
