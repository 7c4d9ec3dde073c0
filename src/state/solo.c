/* solo.c - see internal/solo.h. It writes the entries that a leader would. */
#include "base/protocol.h"
#include "state/readings.h"
#include "state/revision.h"
#include "state/state_int.h"

#include <internal/apply.h>
#include <internal/outcome.h>
#include <internal/solo.h>
#include <mosaik/outcome.h>

struct mk_solo {
    struct mk_state *state;
    struct mk_key member;
};

static void solo_apply(struct mk_solo *s, struct mk_logged e)
{
    struct mk_buf entry = {0};
    struct mk_applied applied;

    mk_buf_put_u8(&entry, 0);
    mk_encode(&entry, &mk_logged_type, &e);
    mk_state_apply(s->state, mk_state_index(s->state) + 1, mk_buf_bytes(&entry), &applied);
    mk_buf_done(&entry);
    MK_ASSERT(!applied.refused || e.tag == mk_logged_Revise); /* its upgrade may be skipped */
}

void mk_solo_enter_level(struct mk_solo *s, unsigned protocol)
{
    for (unsigned level = s->state->level + 1u; level <= protocol; level++)
        solo_apply(s, (struct mk_logged){mk_logged_Level, .u.level = {(uint16_t)level}});
}

struct mk_solo *mk_solo_new(struct mk_machine *m, const struct mk_key *member,
                            const struct mk_peer *operator_)
{
    const struct mk_id id = mk_hash(mk_str_bytes(MK_STR("solo")));
    const struct mk_roster roster = {.deployment = id, .epoch = 1, .peers = {&member->peer, 1}};
    const uint64_t raft_id = 1;
    struct mk_solo *s = mk_alloc(sizeof *s);

    s->member = *member;
    s->state = mk_state_new(&(struct mk_state_options){
        .deployment = id, .stable_id = id, .roster = &roster, .machine = m});
    mk_state_stand_alone(s->state);
    mk_state_begin_trial(s->state);
    solo_apply(s, (struct mk_logged){mk_logged_Genesis,
                                     .u.genesis = {.deployment = id,
                                                   .roster = roster,
                                                   .raft_ids = {&raft_id, 1},
                                                   .default_operator = {true, *operator_}}});
    /* Not the newest protocol, so that the hashes in authors' tests outlast our releases. */
    mk_solo_enter_level(s, MK_PROTOCOL_REVISIONS);
    return s;
}

void mk_solo_free(struct mk_solo *s)
{
    if (s != NULL)
        mk_state_free(s->state);
    mk_free(s);
}

/* Nothing is ever sent twice, so the command needs no session. */
int mk_solo_execute(struct mk_solo *s, struct mk_bytes *ret_answer, const struct mk_peer *sender,
                    struct mk_bytes command, struct mk_fault *reterr)
{
    struct mk_applied applied = {0};
    struct mk_arena arena = {0};
    struct mk_outcome o;
    int rv;

    if (command.n > MK_COMMAND_MAX)
        return mk_fault(reterr, MK_EREFUSED, "command: it has over %u bytes", MK_COMMAND_MAX);
    mk_state_skip(s->state, mk_state_index(s->state) + 1);
    mk_state_run(s->state, &(struct mk_execute){.sender = *sender, .command = command}, &applied);
    rv = mk_decode(&o, &mk_outcome_type, mk_buf_bytes(&s->state->outcome), &arena, NULL);
    MK_ASSERT(rv == 0);
    mk_arena_done(&arena);
    if (o.status != 0) {
        mk_outcome_fault(&o, reterr);
        if (s->state->apply.refused) /* below protocol 8 the outcome lacks the cause */
            mk_apply_refusal(&s->state->apply, reterr);
        return -(int)o.status;
    }
    *ret_answer = o.answer;
    return 0;
}

void mk_solo_advance(struct mk_solo *s, uint64_t ms)
{
    const uint64_t now = mk_state_time_ms(s->state), then = mk_add_sat(now, ms);

    if (then > now)
        solo_apply(s, (struct mk_logged){mk_logged_Advance,
                                         .u.advance = mk_reading_sign(s->state, &s->member, then)});
}

void mk_solo_revise(struct mk_solo *s)
{
    const struct mk_machine *m = mk_state_machine(s->state);
    const struct mk_revise next = {mk_str_of(m->ops->name), (uint16_t)(m->revision + 1)};

    solo_apply(s, (struct mk_logged){mk_logged_Revise, .u.revise = next});
}

const struct mk_surfaces *mk_solo_surfaces(struct mk_solo *s)
{
    return mk_state_surfaces(s->state);
}

struct mk_id mk_solo_surfaces_hash(struct mk_solo *s, unsigned first)
{
    struct mk_surfaces rest = *mk_solo_surfaces(s);

    rest.v += first;
    rest.n -= first;
    return mk_surfaces_hash(&rest);
}

struct mk_id mk_solo_hash(struct mk_solo *s)
{
    return mk_state_hash(s->state);
}

void mk_solo_snapshot(struct mk_solo *s, struct mk_buf *out)
{
    mk_state_snapshot(s->state, out);
}

int mk_solo_restore(struct mk_solo *s, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    return mk_state_restore(s->state, snapshot, reterr);
}
