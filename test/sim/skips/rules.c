/* Directed scenarios for the planted bugs that the swarm of skipped inputs does not catch.
 *
 * Each scenario must pass as it is. It is then played with its bug in a child process, which a
 * checker or an assertion of the product must abort. */
#include "base/planted.h"
#include "group/group_int.h"
#include "hunt.h"
#include "jobs.h"
#include "liars/signatures.h"
#include "liars/usurp.h"
#include "outcomes.h"
#include "senders.h"
#include "state/runs.h"
#include "state/skips.h"
#include "group/core/order.h"

#include <stdlib.h>
#include <string.h>

#define HEAD_PREFIX "mosaik.head.v1"
#define BACKUP_NODE 40u
#define MEMBERS 4u
#define LIMIT_MS 50u /* too short for a run to cause an election */
#define PATIENCE_MS 120000u
#define FAILING_MS 20000u /* several times as long as an election and a vote take */

static struct cluster *c;
static struct senders *senders;

/* --- the committee ---------------------------------------------------------------------------- */

/* The scenario has not reached its situation. This must not count as catching a bug. */
static _Noreturn void rules_give_up(const char *why)
{
    (void)fprintf(stderr, "the scenario does not work: %s\n", why);
    abort();
}

static void rules_applied(void *process, uint64_t index)
{
    const struct process *p = process;

    (void)index;
    if (p->group != NULL)
        outcomes_applied(p);
}

static void rules_open(uint64_t seed, unsigned spares)
{
    static struct job_counts counts;
    const struct cluster_options o = {seed, MEMBERS, spares, .trust = MK_TRUST_MAJORITY,
                                      .applied = rules_applied};

    c = jobs_open(o, LIMIT_MS, &counts);
    outcomes_open(c, 0);
    if (!cluster_until_ready(c, PATIENCE_MS))
        rules_give_up("the committee has no leader");
    world_run(c->w, 2000);
    senders = senders_new(c, PATIENCE_MS);
}

static void rules_close(void)
{
    senders_free(senders);
    jobs_close();
    outcomes_close();
}

static uint32_t rules_send(enum job_kind kind)
{
    const uint32_t job = jobs_add((struct job){kind});

    senders_send(senders, 0, job, /* certified= */ true);
    return job;
}

static bool rules_was_answered(void *job)
{
    return senders_was_answered(senders, *(uint32_t *)job);
}

static void rules_expect(uint32_t job, enum outcome outcome)
{
    if (!world_run_until(c->w, rules_was_answered, &job, PATIENCE_MS))
        cluster_violation("writes have stopped: job %u gets no certified answer", job);
    if (outcomes_of(job) != outcome)
        cluster_violation("job %u has the wrong outcome", job);
}

/* --- a completed run -------------------------------------------------------------------------- */

static bool rules_one_has_skipped(void *unused)
{
    (void)unused;
    for (unsigned i = 0; i < MEMBERS; i++)
        if (cluster_group(c, i) != NULL && mk_state_n_skips(cluster_group(c, i)->st) > 0)
            return true;
    return false;
}

/* All members restart with too little memory to replay the only input, which is certified. */
static void rules_fail_a_replay(uint64_t seed)
{
    uint32_t job;

    rules_open(seed, 0);
    job = rules_send(JOB_BORDERLINE);
    rules_expect(job, OUTCOME_RAN);
    for (unsigned i = 0; i < MEMBERS; i++) {
        world_kill(c->w, i);
        jobs_host(i)->fails = true;
        jobs_start(i);
    }
    if (world_run_until(c->w, rules_one_has_skipped, NULL, FAILING_MS))
        outcomes_finalize_skip(job, "the committed log");
    for (unsigned i = 0; i < MEMBERS; i++)
        jobs_host(i)->fails = false;
    rules_expect(rules_send(JOB_GOOD), OUTCOME_RAN);
    rules_close();
}

/* A removal applies the log again, and there a signature under the change counts as a vote. */
static void rules_fail_in_a_removal(uint64_t seed)
{
    const unsigned leaves = 1, joins = 1u << MEMBERS, stay = (joins - 1) & ~leaves;
    uint32_t job;

    rules_open(seed, 1);
    job = rules_send(JOB_BORDERLINE);
    rules_expect(job, OUTCOME_RAN);
    world_kill(c->w, 0);
    for (unsigned i = 0; i < MEMBERS; i++)
        jobs_host(i)->fails = true;
    (void)cluster_remove(c, stay, leaves, joins, FAILING_MS);
    if (rules_one_has_skipped(NULL))
        outcomes_finalize_skip(job, "a removal");
    for (unsigned i = 0; i < MEMBERS; i++)
        jobs_host(i)->fails = false;
    if (!cluster_remove(c, stay, leaves, joins, PATIENCE_MS))
        cluster_violation("the removal does not end");
    rules_expect(rules_send(JOB_GOOD), OUTCOME_RAN);
    rules_close();
}

/* --- an undecided run ------------------------------------------------------------------------- */

/* Appends to the leader's log without the checks that an honest leader makes. */
static void rules_append(struct mk_group *g, const struct mk_logged *e)
{
    struct mk_blob *blob = mk_input_encode(e);
    uint64_t index;

    blob->p[0] = MK_ENTRY_MARK;
    if (mk_consensus_submit(g->drive.raft, &index, &blob, 1, mk_drive_now_ms(g)) != 0)
        rules_give_up("the leader cannot append to its log");
    mk_group_wake(g);
}

/* The change adds the spare, and all owners have signed it. */
static void rules_append_change(struct mk_group *g)
{
    const struct mk_roster next = {
        c->deployment, c->roster.epoch + 1, mk_roster_id(&c->roster), {c->peers, c->n}};
    struct mk_peer_signature v[MEMBERS];
    struct mk_buf message = {0};

    mk_proposal_message(&message, &next);
    for (unsigned i = 0; i < MEMBERS; i++) {
        v[i].peer = c->peers[i];
        mk_sign(&c->keys[i], mk_buf_bytes(&message), &v[i].signature);
    }
    mk_buf_done(&message);
    rules_append(g, &(struct mk_logged){mk_logged_Propose, .u.propose = {next, {v, MEMBERS}}});
}

static bool rules_leader_is_in_doubt(void *unused)
{
    const int leader = cluster_leader(c);

    (void)unused;
    return leader >= 0 && mk_state_in_doubt(cluster_group(c, (unsigned)leader)->st);
}

/* A Byzantine leader logs a roster change between an endless input and the votes to skip it. */
static void rules_change_before_votes(uint64_t seed)
{
    uint32_t job;

    rules_open(seed, 1);
    rules_expect(rules_send(JOB_GOOD), OUTCOME_RAN);
    job = rules_send(JOB_ENDLESS);
    if (!world_run_until(c->w, rules_leader_is_in_doubt, NULL, PATIENCE_MS))
        rules_give_up("the leader has not abandoned the endless run");
    rules_append_change(cluster_group(c, (unsigned)cluster_leader(c)));
    rules_expect(job, OUTCOME_SKIPPED);
    rules_expect(rules_send(JOB_GOOD), OUTCOME_RAN);
    rules_close();
}

/* --- a withdrawal that is not sealed ---------------------------------------------------------- */

static void rules_signed(void *liar, const struct mk_peer *signer, struct mk_bytes message,
                         const struct mk_roster_change *change)
{
    const size_t n = sizeof HEAD_PREFIX - 1;
    struct mk_arena none = {0};
    struct mk_head h;

    (void)change;
    if (message.n <= n || memcmp(message.p, HEAD_PREFIX, n) != 0 ||
        mk_decode(&h, &mk_head_type, MK_BYTES(message.p + n, message.n - n), &none, NULL) != 0)
        return;
    for (unsigned i = 0; i < MEMBERS; i++)
        if (i != *(unsigned *)liar && mk_peer_eq(&c->peers[i], signer))
            outcomes_signed(i, &h);
}

static void rules_cut(unsigned a, unsigned b)
{
    world_cut(c->w, a, b);
    world_cut(c->w, b, a);
}

/* The liar's vote for a run that lacks only this one. */
static struct mk_skip_ballot rules_last_vote(unsigned liar, unsigned voter)
{
    const struct mk_state *s = cluster_group(c, liar)->st;
    const struct mk_skip_ballot *logged = mk_state_ballot(s, &c->peers[voter]);
    struct mk_skip_ballot b;

    if (logged == NULL || mk_state_votes(s, &logged->place) != 2)
        rules_give_up("the two slow members have not voted");
    b = (struct mk_skip_ballot){c->peers[liar], mk_state_seat(s, &c->peers[liar]), logged->place};
    mk_skip_ballot_sign(&b, &c->keys[liar], &c->deployment);
    return b;
}

/* The liar commits entries with the victim alone. The victim then stops, and the liar leads the
 * others from its earlier disk. */
static void rules_fork(unsigned liar, unsigned victim, unsigned slow)
{
    world_disk_copy(c->w, BACKUP_NODE, liar, NULL);
    world_heal(c->w);
    for (unsigned i = 0; i < MEMBERS; i++)
        if (i != liar && i != victim)
            rules_cut(liar, i);
    world_isolate(c->w, slow); /* so that the others elect no leader */
    for (unsigned ms = 0; ms < 4000 && mk_group_leads(cluster_group(c, liar)); ms += 20) {
        usurp_acknowledge(c, cluster_group(c, liar), 1u << liar | 1u << victim);
        world_run(c->w, 20);
    }
    for (unsigned i = 0; i < MEMBERS; i++)
        world_kill(c->w, i); /* A mended link would deliver the entries that wait in it. */
    jobs_wipe(liar);
    world_disk_copy(c->w, liar, BACKUP_NODE, NULL);
    for (unsigned i = 0; i < MEMBERS; i++)
        if (i != victim)
            jobs_start(i);
    world_run(c->w, 100);
    world_heal(c->w);
    usurp_lead(c, cluster_group(c, liar));
}

/* Two slow members vote to skip a run. One withdraws its vote in a log that only it is shown, so
 * it must not sign the run's result: its vote still counts in the others' log. */
static void rules_withdraw_in_a_fork(uint64_t seed)
{
    unsigned liar, victim, slow, fast;
    struct mk_skip_ballot vote;
    uint32_t job;

    rules_open(seed, 0);
    rules_expect(rules_send(JOB_GOOD), OUTCOME_RAN);
    liar = (unsigned)cluster_leader(c);
    victim = (liar + 1) % MEMBERS;
    slow = (liar + 2) % MEMBERS;
    fast = (liar + 3) % MEMBERS;
    signatures_watch(rules_signed, &liar);
    jobs_host(victim)->slowness = jobs_host(slow)->slowness = 1; /* the others need no time */
    rules_cut(fast, victim); /* They would withdraw as soon as they heard of a second result. */
    rules_cut(fast, slow);
    job = jobs_add((struct job){JOB_BORDERLINE, 150});
    senders_send(senders, 0, job, /* certified= */ true);
    world_run(c->w, 1000);
    vote = rules_last_vote(liar, victim);
    rules_fork(liar, victim, slow);
    rules_append(cluster_group(c, liar), &(struct mk_logged){mk_logged_Ballot, .u.ballot = vote});
    if (!world_run_until(c->w, rules_one_has_skipped, NULL, PATIENCE_MS))
        rules_give_up("three votes have not skipped the run");
    outcomes_finalize_skip(job, "the committed log");
    signatures_watch(NULL, NULL);
    rules_close();
}

/* --- the member's own check ------------------------------------------------------------------- */

/* Nothing but the check after each turn looks at this relation. */
static void rules_break_an_invariant(uint64_t seed)
{
    struct mk_group *g;

    rules_open(seed, 0);
    g = cluster_group(c, 0);
    g->completed.stored = UINT64_MAX;
    rules_expect(rules_send(JOB_GOOD), OUTCOME_RAN);
    rules_close();
}

int main(void)
{
    static const struct {
        struct planted bug;
        void (*play)(uint64_t seed);
    } cases[] = {
        {{"forgotten-run", "a member votes to skip a completed run", MK_PLANTED_FORGOTTEN_RUN},
         rules_fail_a_replay},
        {{"forgotten-run (removal)", "a removal skips a completed run", MK_PLANTED_FORGOTTEN_RUN},
         rules_fail_in_a_removal},
        {{"unsettled-change", "a change follows an undecided run", MK_PLANTED_UNSETTLED_CHANGE},
         rules_change_before_votes},
        {{"unsealed-ballot", "a ballot is final before it is sealed", MK_PLANTED_UNSEALED_BALLOT},
         rules_withdraw_in_a_fork},
    };
    const uint64_t seed = hunt_env("SKIPS_FROM", 1);
    unsigned number = 0;
    bool all = true;

    printf("1..%zu\n", 2 * MK_COUNT(cases) + 1);
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        cases[i].play(seed);
        printf("ok %u - the scenario passes without %s\n", ++number, cases[i].bug.name);
        all = hunt_once(&cases[i].bug, ++number, seed, cases[i].play) && all;
    }
    all = hunt_once(&(struct planted){"a broken invariant"}, ++number, seed,
                    rules_break_an_invariant) &&
          all;
    return all ? 0 : 1;
}
