/* programs.c - the change NEW_PROGRAM: a native program with the next revision (pairs.h).
 *
 * All hosts share one process, so a host's "program" only decides which revision its machine
 * knows. This file stands in for `host agree` and for the process that restarts a node. */
#include "pairs.h"

#define PROGRAMS_EVERY 7u /* seeds; the others draw what they drew before this kind existed */
#define PROGRAMS_NEW "node/programs/new"

static const struct mk_str programs_words[] = {{"old", 3}, {PROGRAMS_NEW, sizeof PROGRAMS_NEW - 1}};
static bool programs_is_new[HOSTS_MAX]; /* what each node file names */
static unsigned programs_restarting;    /* bits of the hosts that have asked to restart */

void programs_draw(uint64_t seed)
{
    if (seed % PROGRAMS_EVERY == 0 && scene.changes[1].kind != UPGRADE)
        scene.changes[0].kind = scene.changes[0].edit = NEW_PROGRAM;
}

/* --- the node's process ----------------------------------------------------------------------- */

static int programs_adding(void *arg, const struct mk_component_options *o, struct mk_fault *reterr)
{
    const struct sim_host *h = arg;
    struct mk_machine *m = o->machine;
    struct mk_machine_ops *ops;

    (void)reterr;
    while (m != NULL && m->inner != NULL)
        m = m->inner;
    if (m == NULL || h->command.v != &programs_words[1] || !mk_str_is(o->label, "notes"))
        return 0;
    ops = mk_arena_copy(&scene.arena, m->ops, sizeof *ops);
    ops->revision = 1;
    m->ops = ops;
    return 0;
}

void programs_boot(struct sim_host *h, unsigned i)
{
    /* A newcomer is given the program that the first host runs by then. */
    programs_is_new[i] |= i >= scene.n_first && programs_is_new[HOME];
    h->command = (struct program_words){&programs_words[programs_is_new[i]], 1};
    h->adding = programs_adding;
}

bool programs_restarts(struct sim_host *h, unsigned i)
{
    struct program_switch s;

    if (!h->run.program.must_restart)
        return false;
    if (!program_switch_read(&h->io, &s, SIM_HOST_CONFIG, &scene.arena))
        pairs_fail("n%u restarts without a switch", i);
    for (unsigned k = 0; k < HOSTS_MAX && !scene.has_faults; k++) {
        if (k != i && (plan_lasting_hosts() & BIT(k)) != 0 &&
            (plan_lasting_hosts() & BIT(i)) != 0 && ((programs_restarting & BIT(k)) != 0))
            pairs_fail("n%u and n%u restart together", i, k);
    }
    programs_is_new[i] = s.stage == PROGRAM_TRYING;
    programs_restarting |= BIT(i);
    return true;
}

/* A node takes a moment to stop, in which a second one must not follow it. */
static void programs_run_launcher(struct mk_env *e)
{
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        if ((programs_restarting & BIT(i)) == 0)
            continue;
        mk_loop_pause(e, 1000);
        programs_restarting &= ~BIT(i);
        if ((scene.started & BIT(i)) != 0)
            hosts_start(i);
    }
}

/* --- the owners ------------------------------------------------------------------------------- */

void programs_accept(struct sim_host *h, const struct mk_proposal_header *header)
{
    const struct program_copy copy = {programs_words[1], mk_hash(mk_str_bytes(programs_words[1]))};
    struct program_terms t;

    if (program_terms_read(&t, header, NULL) != 0)
        return;
    files_write(h->run.loop, PROGRAMS_NEW, programs_words[1]);
    MUST(program_consent_write(&h->io, SIM_HOST_CONFIG, &t.digest,
                               &(struct program_consent){{&copy, 1}}, &scene.fault));
}

/* A newcomer that was started with the old program is restarted by hand. */
static void programs_update_newcomers(void)
{
    for (unsigned i = scene.n_first; i < HOSTS_MAX; i++) {
        if (!programs_is_new[i] && (scene.started & BIT(i)) != 0)
            hosts_start(i);
    }
}

bool programs_attempt(struct mk_env *e, struct planned *c)
{
    const struct outlook o = hosts_look(e);
    struct mk_proposals_client client = hosts_client(hosts_connect(e, NULL), HOME);
    const struct program_terms t = {1, mk_hash(mk_str_bytes(programs_words[1]))};
    const struct mk_proposal_header h = {.kind = mk_str_of(program_kind.name),
                                         .expires_ms = mk_wall_ms(e) + MK_PROPOSAL_DAY_MS,
                                         .committees = {&o.committees[NOTES], 1},
                                         .body =
                                             mk_encode_in(&scene.arena, &program_terms_type, &t)};
    const struct mk_proposal_record r = mk_proposal_sign(&h, client.as);
    struct mk_proposal_view v = {0};
    int rv = 0;

    while (!v.ended && (rv == 0 || rv == MK_EUNREACHABLE || rv == MK_ETIMEDOUT)) {
        mk_loop_pause(e, 500);
        programs_run_launcher(e);
        if (programs_is_new[HOME])
            programs_update_newcomers();
        rv = mk_proposals_hand(&client, &v, &r, MK_BYTES(NULL, 0), MK_BYTES(NULL, 0), &scene.arena,
                               &c->waits);
        if (rv == 0)
            mk_fault(&c->waits, 0, "%.*s", (int)v.note.n, v.note.p);
    }
    mk_network_close(client.network);
    for (unsigned i = 0; v.state == MK_PROPOSAL_DONE && i < scene.n_first; i++) {
        if ((plan_lasting_hosts() & BIT(i)) != 0 && !programs_is_new[i])
            pairs_fail("the proposal is done, but n%u runs the old program", i);
    }
    return v.state == MK_PROPOSAL_DONE;
}
