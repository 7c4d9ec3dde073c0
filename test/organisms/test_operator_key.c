/* test_operator_key.c - each row of "What the operator's key can do" in
 * docs/reference/one-member.md.
 *
 * One of four owners holds every operator's key, one host of each committee, and four machines of
 * its own. It tries each row here, or in the test that the row names. The state is restored from
 * its snapshot after each entry. */
#include "span/test/bed.h"
#include "span/test/count.h"

#include "atlas/internal.h"
#include "sim/citer.h"
#include "collections/certificate.h"
#include "example.h"
#include "span/state.h"
#include "state/state_int.h"
#include "state/writes.h"

#include <internal/descent.h>
#include <internal/levels.h>
#include <mosaik/deployment.h>
#include <mosaik/handover.h>
#include <mosaik/roster.h>

#include <stdio.h>
#include <stdlib.h>

#define HOSTS 4u
#define MANUAL "docs/reference/one-member.md"

/** Four keys in the order of a roster. */
struct hosts {
    struct mk_key keys[HOSTS];
    struct mk_peer peers[HOSTS];
};

static const struct mk_trust majority = {MK_TRUST_MAJORITY, 1};
static struct hosts ours, theirs, later, forgers, mixed; /* theirs and later: the source's */
static struct mk_key operator_;                          /* of our committee */
static const struct mk_key *const liar = &ours.keys[0];
static struct {
    struct coa_example example;
    struct mk_roster roster;
    struct mk_state *s;
    struct bed scratch; /* its arena is the test's */
    struct bed_member source;
    struct mk_evidence_anchor anchor;
    struct mk_str rule; /* that refused the last command */
} t;
static struct mk_arena *const arena = &t.scratch.arena;

#define assert_refused(call, text)                                 \
    do {                                                           \
        assert_int_equal(call, MK_EREFUSED);                       \
        if (strstr(t.rule.p, text) == NULL)                        \
            fail_msg("wanted \"%s\", got \"%s\"", text, t.rule.p); \
    } while (0)

/* --- our committee ---------------------------------------------------------------------------- */

static int key_order(const void *x, const void *y)
{
    return mk_peer_cmp(&((const struct mk_key *)x)->peer, &((const struct mk_key *)y)->peer);
}

/* Each letter names a set of keys, and gives one of them. */
static struct hosts hosts_of(const char *sets)
{
    struct hosts h;

    for (unsigned i = 0; i < HOSTS; i++)
        mk_key_from_seed(&h.keys[i], (const uint8_t[32]){(uint8_t)sets[i], (uint8_t)i});
    qsort(h.keys, HOSTS, sizeof *h.keys, key_order);
    for (unsigned i = 0; i < HOSTS; i++)
        h.peers[i] = h.keys[i].peer;
    return h;
}

static int set_up(void **state)
{
    (void)state;
    memset(&t, 0, sizeof t);
    t.source = bed_member(0, (struct mk_evidence_surface){&count_numbers});
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    mk_state_free(t.s);
    if (t.example.start.content != NULL)
        coa_example_done(&t.example);
    mk_arena_done(arena);
    return 0;
}

/* Returns the status of the entry, or of its command. */
static int apply(struct mk_logged e)
{
    struct mk_outcome outcome = {0};
    struct mk_applied applied;
    struct mk_buf b = {0};

    mk_buf_put_u8(&b, 0);
    mk_encode(&b, &mk_logged_type, &e);
    mk_state_apply(t.s, t.s->index + 1, mk_buf_bytes(&b), &applied);
    mk_buf_clear(&b);
    if (e.tag == mk_logged_Write) {
        assert_false(applied.refused);
        assert_int_equal(
            mk_decode(&outcome, &mk_outcome_type, applied.commands[0].outcome, arena, NULL), 0);
        mk_buf_put(&b, outcome.rule.p, outcome.rule.n);
        mk_buf_put_u8(&b, 0);
        t.rule = mk_bytes_str(mk_arena_keep_bytes(arena, &b));
        b = (struct mk_buf){0};
    }
    if (!t.scratch.hurried) {
        mk_state_snapshot(t.s, &b);
        assert_int_equal(mk_state_restore(t.s, mk_buf_bytes(&b), NULL), 0);
    }
    mk_buf_done(&b);
    return applied.refused ? MK_EREFUSED : -(int)outcome.status;
}

static void raise_level(uint16_t level)
{
    while (mk_state_level(t.s) < level)
        assert_int_equal(apply((struct mk_logged){
                             mk_logged_Level, .u.level = {(uint16_t)(mk_state_level(t.s) + 1)}}),
                         0);
}

static void found(struct mk_machine *m, uint16_t level)
{
    static const uint64_t seats[HOSTS] = {10, 11, 12, 13};
    const struct mk_id id = t.example.start.deployment;
    struct mk_admit_share shares[2];

    t.roster = (struct mk_roster){id, 1, .peers = {ours.peers, HOSTS}};
    t.s = mk_state_new(
        &(struct mk_state_options){id, t.example.start.stable_id, &t.roster, majority, m});
    apply((struct mk_logged){
        mk_logged_Genesis,
        .u.genesis = {id, t.roster, {seats, HOSTS}, .default_operator = {true, operator_.peer}}});
    raise_level(level);
    for (; m != NULL; m = m->inner) {
        while (m->revision < m->ops->revision) {
            const struct mk_revise next = {mk_str_of(m->ops->name), (uint16_t)(m->revision + 1)};

            assert_int_equal(apply((struct mk_logged){mk_logged_Revise, .u.revise = next}), 0);
        }
    }
    for (unsigned i = 0; i < MK_COUNT(shares); i++)
        shares[i] = mk_admit_sign(&ours.keys[i], &id, &mk_anybody, UINT64_MAX);
    apply((struct mk_logged){mk_logged_Admit, .u.admit = {mk_anybody, {shares, 2}}});
}

/* Frees the command. */
static int say(const struct mk_key *by, struct mk_buf *command)
{
    const struct mk_write_command c = {t.s->index, 1, MK_WRITE_LIFE_MS,
                                       mk_arena_keep_bytes(arena, command)};
    struct mk_logged e = {mk_logged_Write, .u.write.commands = {&c, 1}};

    mk_write_sign(&e.u.write, by, &t.roster.deployment);
    return apply(e);
}

static int signature_order(const void *x, const void *y)
{
    return mk_peer_cmp(&((const struct mk_peer_signature *)x)->peer,
                       &((const struct mk_peer_signature *)y)->peer);
}

/* By the first n of h, and by `also` unless that is NULL. Frees the message. */
static struct mk_peer_signatures signed_by(const struct hosts *h, unsigned n,
                                           const struct mk_key *also, struct mk_buf *message)
{
    const size_t all = n + (also != NULL);
    struct mk_peer_signature *v = mk_arena_take(arena, all * sizeof *v);

    for (size_t i = 0; i < all; i++) {
        const struct mk_key *key = i < n ? &h->keys[i] : also;

        v[i].peer = key->peer;
        mk_sign(key, mk_buf_bytes(message), &v[i].signature);
    }
    mk_buf_done(message);
    qsort(v, all, sizeof *v, signature_order);
    return (struct mk_peer_signatures){v, all};
}

/* --- the source ------------------------------------------------------------------------------- */

static struct mk_roster roster_of(const struct hosts *h)
{
    return (struct mk_roster){t.source.deployment, 1, .peers = {h->peers, HOSTS}};
}

static struct mk_deployment record_of(const struct hosts *h, struct mk_trust trust)
{
    struct mk_deployment d = {t.source.stable_id, t.source.deployment,
                              .version = ++t.source.version, .roster = roster_of(h)};

    mk_deployment_state_trust(&d, &trust, arena);
    mk_deployment_sign(&d, &t.source.operator_);
    return d;
}

static void certify(struct mk_exhibit *e, const struct hosts *h)
{
    struct mk_peer_signature *v = mk_arena_take(arena, HOSTS * sizeof *v);

    for (unsigned i = 0; i < HOSTS; i++) {
        v[i].peer = h->peers[i];
        mk_head_sign(&h->keys[i], &e->certificate.head, &v[i].signature);
    }
    e->certificate.signatures = (struct mk_peer_signatures){v, HOSTS};
}

/* The next commit, as h certify it under a Deployment that names them. */
static struct mk_exhibit commit_by(const struct hosts *h, struct mk_trust trust)
{
    struct mk_exhibit e = bed_commit(&t.scratch, &t.source, &(uint64_t){7});

    e.record = (struct mk_opt_deployment){true, record_of(h, trust)};
    certify(&e, h);
    return e;
}

/* --- the committee's own decisions ------------------------------------------------------------ */

static int propose_roster(unsigned hosts)
{
    const struct mk_roster next = {
        t.roster.deployment, 2, mk_roster_id(&t.roster), {ours.peers, HOSTS - 1}};
    struct mk_buf m = {0};

    mk_proposal_message(&m, &next);
    return apply((struct mk_logged){mk_logged_Propose,
                                    .u.propose = {next, signed_by(&ours, hosts, &operator_, &m)}});
}

static int retire(unsigned hosts)
{
    const struct mk_retirement_marker marker = {.reason.tag = mk_retirement_reason_Retired};
    struct mk_buf m = {0};

    mk_retire_message(&m, &t.roster.deployment, &marker);
    return apply((struct mk_logged){mk_logged_Retire,
                                    .u.retire = {marker, signed_by(&ours, hosts, &operator_, &m)}});
}

static int name_operator(unsigned hosts)
{
    const struct mk_access_change c = {.next_operator = {true, forgers.peers[0]}};
    struct mk_buf m = {0};

    mk_access_message(&m, &t.roster.deployment, &c);
    return apply((struct mk_logged){mk_logged_Access,
                                    .u.access = {c, signed_by(&ours, hosts, &operator_, &m)}});
}

static void try_decisions(void **state)
{
    int (*const decide[])(unsigned hosts) = {propose_roster, retire, name_operator};

    for (size_t i = 0; i < MK_COUNT(decide); i++) {
        tear_down(state);
        set_up(state);
        found(citer_new(&t.anchor), MK_PROTOCOL_NEWEST);
        for (unsigned hosts = 0; hosts < 3; hosts++)
            assert_int_equal(decide[i](hosts), MK_EREFUSED);
        assert_int_equal(decide[i](3), 0);
    }
}

/* --- a machine that takes evidence ------------------------------------------------------------ */

static void found_citer(uint16_t level)
{
    t.anchor = (struct mk_evidence_anchor){t.source.stable_id,
                                           .operator_ = {true, t.source.operator_.peer},
                                           .surfaces = &t.source.surface, .n_surfaces = 1};
    found(citer_new(&t.anchor), level);
}

static int cite(struct mk_exhibit e)
{
    struct mk_buf b = {0};

    citer_put(&b, &e, 1);
    return say(liar, &b);
}

/* Under the present deployment's id, and under a new one. */
static void assert_nobody_forges_evidence(const struct hosts *h, struct mk_trust trust)
{
    const struct bed_member real = t.source;

    assert_refused(cite(commit_by(h, trust)), "does not descend");
    bed_redeploy(&t.source);
    assert_refused(cite(commit_by(h, trust)), "does not descend");
    t.source = real;
}

static struct mk_exhibit commit_after_change(const struct hosts *from, const struct hosts *to)
{
    struct mk_exhibit e = commit_by(from, majority);
    struct mk_roster_change *c = mk_arena_take(arena, sizeof *c);
    struct mk_buf old = {0}, new = {0};

    c->roster = (struct mk_roster){
        t.source.deployment, 2, mk_roster_id(&e.record.v.roster), {to->peers, HOSTS}};
    mk_roster_change_message(&old, c);
    mk_roster_change_message(&new, c);
    c->old = signed_by(from, HOSTS, NULL, &old);
    c->new = signed_by(to, HOSTS, NULL, &new);
    e.chain = (struct mk_roster_changes){c, 1};
    e.certificate.head.epoch = 2;
    certify(&e, to);
    return e;
}

static void try_evidence(void **state)
{
    (void)state;
    found_citer(MK_PROTOCOL_DESCENT);
    assert_int_equal(cite(commit_by(&theirs, majority)), 0);
    assert_nobody_forges_evidence(&forgers, majority);
    assert_nobody_forges_evidence(&mixed, majority);
    assert_nobody_forges_evidence(&forgers, (struct mk_trust){0});
    assert_nobody_forges_evidence(&forgers, (struct mk_trust){MK_TRUST_TWO_THIRDS, 1});
    assert_int_equal(cite(commit_by(&theirs, majority)), 0);

    bed_redeploy(&t.source); /* the same hosts start empty, and later replace one */
    assert_int_equal(cite(commit_after_change(&theirs, &later)), 0);
    bed_redeploy(&t.source);
    assert_refused(cite(commit_by(&theirs, majority)), "does not descend");
    assert_int_equal(cite(commit_by(&later, majority)), 0);
}

static void try_first_evidence(void **state)
{
    struct bed_member real = t.source;

    (void)state;
    found_citer(MK_PROTOCOL_DESCENT);
    assert_int_equal(cite(commit_by(&forgers, majority)), 0);
    t.source = real; /* a source on our own hosts takes its place back */
    assert_int_equal(cite(commit_by(&ours, majority)), 0);
    assert_nobody_forges_evidence(&forgers, majority);
}

static void test_another_source_pushes_out_no_roster(void **state)
{
    const struct bed_member real = t.source;

    (void)state;
    found_citer(MK_PROTOCOL_DESCENT);
    assert_int_equal(cite(commit_by(&theirs, majority)), 0);
    t.anchor.stable_id = t.source.stable_id = (struct mk_id){{9}};
    assert_refused(cite(commit_by(&forgers, majority)), "does not descend"); /* its deployment */
    t.scratch.hurried = true;                                                /* no snapshots */
    for (unsigned i = 0; i < MK_EVIDENCE_DEPLOYMENTS_MAX; i++) {
        struct mk_exhibit e;
        struct mk_buf b = {0};

        bed_redeploy(&t.source);
        e = bed_commit(&t.scratch, &t.source, &(uint64_t){7});
        e.record =
            (struct mk_opt_deployment){true, bed_enrolment(&t.source, SPAN_JUDGE).u.enrol.record};
        e.certificate.head.time_ms = 1; /* later than the real source's */
        mk_head_sign(&t.source.key, &e.certificate.head,
                     (struct mk_signature *)(uintptr_t)&e.certificate.signatures.v->signature);
        citer_put(&b, &e, 1);
        assert_int_equal(say(liar, &b), 0);
    }
    t.source = real;
    t.anchor.stable_id = real.stable_id;
    assert_nobody_forges_evidence(&forgers, majority);
}

static void test_earlier_levels_replay_as_they_ran(void **state)
{
    (void)state;
    found_citer(MK_PROTOCOL_DESCENT - 1);
    bed_redeploy(&t.source);
    assert_int_equal(cite(commit_by(&mixed, majority)), 0);
    bed_redeploy(&t.source);
    assert_int_equal(cite(commit_by(&theirs, majority)), 0);
    raise_level(MK_PROTOCOL_DESCENT);
    assert_nobody_forges_evidence(&forgers, majority);
    assert_int_equal(cite(commit_by(&theirs, majority)), 0);
}

/* --- an observer ------------------------------------------------------------------------------ */

static int tell(const struct mk_key *by, struct span_command c)
{
    struct mk_buf b = {0};

    if (span_within(mk_state_machine(t.s))->late)
        mk_put_varint(&b, SPAN_LATE_TAG);
    span_command_put(&b, &c, NULL);
    return say(by, &b);
}

static int enrol(const struct mk_key *by, const struct hosts *h, struct mk_trust trust)
{
    return tell(by, (struct span_command){span_command_Enrol,
                                          .u.enrol = {SPAN_JUDGE, record_of(h, trust)}});
}

static const struct span_seat *seat(void)
{
    return span_within(mk_state_machine(t.s))->seats;
}

static void found_observer(void)
{
    const struct span_member listed = bed_listed(&t.source, SPAN_JUDGE);

    found(count_new(&(struct span_frame){{&listed, 1}, .per_operator = 1}, false),
          MK_PROTOCOL_NEWEST);
    assert_int_equal(enrol(liar, &theirs, majority), 0);
}

static void assert_nobody_enrols(const struct hosts *h, struct mk_trust trust, const char *why)
{
    const struct mk_key *senders[] = {&t.source.operator_, &operator_, liar};

    for (size_t i = 0; i < 2 * MK_COUNT(senders); i++) {
        if (i == MK_COUNT(senders))
            bed_redeploy(&t.source);
        assert_refused(enrol(senders[i % MK_COUNT(senders)], h, trust), why);
    }
}

static void try_other_hosts(void **state)
{
    (void)state;
    found_observer();
    assert_nobody_enrols(&mixed, majority, "does not descend");
}

static void try_less_trust(void **state)
{
    (void)state;
    found_observer();
    assert_nobody_enrols(&theirs, (struct mk_trust){0}, "never lowered");
}

static int dismiss(const struct mk_key *by)
{
    return tell(by, (struct span_command){span_command_Dismiss,
                                          .u.dismiss = {mk_member_id_of(&t.source.stable_id)}});
}

static void try_dismissal_of_itself(void **state)
{
    (void)state;
    found_observer();
    assert_refused(dismiss(&t.source.operator_), "cannot withdraw");
}

static void try_dismissal(void **state)
{
    (void)state;
    found_observer();
    assert_int_equal(dismiss(&operator_), 0);
    assert_int_not_equal(seat()->activity.bars, 0);
    assert_refused(enrol(&operator_, &forgers, majority), "does not descend");
}

static void try_acceptance(void **state)
{
    struct span_command c = {span_command_AcceptDeployment};

    (void)state;
    found_observer();
    c.u.accept_deployment.record = record_of(&forgers, majority);
    assert_refused(tell(&operator_, c), "a quorum of them");
    assert_refused(tell(&t.source.operator_, c), "a quorum of them");
    for (unsigned i = 0; i < 3; i++) {
        assert_true(mk_roster_has(&seat()->record.roster, theirs.peers));
        assert_int_equal(tell(&ours.keys[i], c), 0);
    }
    assert_true(mk_roster_has(&seat()->record.roster, forgers.peers));
}

static int bare_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    (void)m, (void)command;
    return mk_refuse(a, "no command");
}

static int bare_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                      struct mk_buf *answer, struct mk_fault *reterr)
{
    (void)m, (void)s, (void)query, (void)answer;
    return mk_fault(reterr, MK_EREFUSED, "no query");
}

static void bare_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    (void)m, (void)out;
}

static int bare_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    (void)m, (void)snapshot, (void)reterr;
    return 0;
}

static void bare_advanced(struct mk_machine *m, struct mk_apply *a)
{
    (void)m, (void)a;
}

static uint64_t bare_waits_for(const struct mk_machine *m)
{
    (void)m;
    return UINT64_MAX;
}

static void bare_free(struct mk_machine *m)
{
    mk_free(m);
}

static void test_an_observer_since_a_revision_keeps_to_the_hosts(void **state)
{
    static const struct mk_machine_ops ops = {.name = "bare",
                                              .apply = bare_apply,
                                              .query = bare_query,
                                              .snapshot = bare_snapshot,
                                              .restore = bare_restore,
                                              .advanced = bare_advanced,
                                              .waits_for = bare_waits_for,
                                              .free = bare_free};
    const struct span_rules rules = {.cited = {[SPAN_JUDGE] = {{&count_numbers}}}};
    struct mk_machine *m = mk_alloc(sizeof *m);

    (void)state;
    m->ops = &ops;
    assert_int_equal(span_machine_new_late(&m, m, &rules, 0, NULL), 0);
    found(m, MK_PROTOCOL_DESCENT - 1);
    assert_int_equal(enrol(&operator_, &forgers, majority), 0);
    bed_redeploy(&t.source);
    assert_int_equal(enrol(&operator_, &theirs, majority), 0); /* as such logs ran */
    raise_level(MK_PROTOCOL_DESCENT);
    assert_nobody_enrols(&forgers, majority, "does not descend");
    assert_int_equal(span_revision(span_within(m)), SPAN_REVISION_DESCENT);
}

/* --- the Atlas -------------------------------------------------------------------------------- */

static const struct coa_atlas_member *atlas_member(void)
{
    return ((const struct coa_atlas_content *)t.example.start.content)->members.v;
}

static int tell_atlas(const struct mk_key *by, const struct atlas_command *c)
{
    struct mk_buf b = {0};

    mk_encode(&b, &atlas_command_type, c);
    return say(by, &b);
}

static int appoint(const struct mk_key *by, const struct mk_key *next, uint64_t number)
{
    struct atlas_command c = {
        atlas_command_Appoint,
        .u.appoint = {{atlas_member()->stable_id, next->peer, number}, by->peer}};
    struct mk_buf message = {0};

    mk_buf_put_str(&message, ATLAS_APPOINT_TAG);
    mk_buf_put(&message, &t.roster.deployment, sizeof t.roster.deployment);
    mk_encode(&message, &atlas_appoint_type, &c.u.appoint.vote);
    mk_sign(by, mk_buf_bytes(&message), &c.u.appoint.signature);
    mk_buf_done(&message);
    return tell_atlas(by, &c);
}

static int publish_card(const struct mk_key *by)
{
    const struct coa_atlas_member *m = atlas_member();
    struct atlas_command c = {atlas_command_Publish,
                              .u.publish = {mk_member_id_of(&m->stable_id), m->stable_id, m->kind,
                                            m->role, .version = t.s->index}};

    atlas_card_sign(&c.u.publish, &t.roster.deployment, by);
    return tell_atlas(by, &c);
}

static void try_card(void **state)
{
    const struct coa_service *atlas = coa_service_of(coa_services, MK_STR("atlas"));
    struct mk_machine *m = NULL;

    (void)state;
    assert_int_equal(coa_example_open(&t.example, atlas, NULL, NULL), 0);
    assert_int_equal(atlas->machine(&m, &t.example.start, NULL), 0);
    found(m, MK_PROTOCOL_NEWEST);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(appoint(&ours.keys[i], &operator_, 1), 0);
    assert_int_equal(publish_card(&operator_), 0);
    for (unsigned i = 1; i < HOSTS; i++) /* the owners have replaced the key */
        assert_int_equal(appoint(&ours.keys[i], theirs.keys, 2), 0);
    assert_int_equal(appoint(&operator_, &operator_, 3), MK_EREFUSED);
    assert_int_equal(appoint(liar, &operator_, 3), 0);
    assert_int_equal(publish_card(&operator_), MK_EREFUSED);
    assert_int_equal(publish_card(theirs.keys), 0);
}

/* --- the table -------------------------------------------------------------------------------- */

#define OTHER_HOSTS "clients/rotation/test/live_other_hosts.py"

/** `act` begins a row of the manual. What takes running nodes or a service's own set-up is tried
 * by the test in `file` that has the text `test`. */
static const struct row {
    const char *act;
    CMUnitTestFunction run;
    const char *file, *test;
} rows[] = {
    {"a roster, a retirement", try_decisions, "test/live/live_owners.py",
     "the operator and two members change no roster"},
    {"a rotation", NULL, "test/sim/scenario_carry_liars.c",
     "test_a_liar_and_the_operator_convince_no_member_and_no_reader"},
    {"a Deployment with other hosts", try_other_hosts, OTHER_HOSTS, "def alone("},
    {"the first Deployment", try_first_evidence, OTHER_HOSTS, "def first_contact("},
    {"a Deployment inside [evidence]", try_evidence},
    {"a Deployment with less trust", try_less_trust, "test/unit/test_certificate.c",
     "test_the_operator_lowers_nothing"},
    {"a hand-over", NULL, "lib/span/test/test_descent.c", "hand_over(&forgers)"},
    {"a card", try_card},
    {"`dismiss`, as a source's", try_dismissal_of_itself},
    {"`enrol`, `dismiss`", try_dismissal},
    {"`accept-deployment`", try_acceptance},
    {"`committee --transfer`", NULL, "test/live/live_members.py",
     "leadership goes where the operator wants it"},
    {"a write at a [cap]", NULL, "lib/span/test/test_caps.c",
     "test_one_key_has_a_share_and_the_operator_a_reserve"},
    {"a Chronicle's entries", NULL, "organisms/chronicle/test/live_changes.py",
     "an operator's words arrive as text"},
    {"a service's own commands", NULL, "organisms/compute/test/attestation.c",
     "test_only_the_operator_changes_the_root"},
};

static char *read_source(const char *file)
{
    enum { MOST = 1 << 18 };
    char path[4096], *text = mk_arena_take(arena, MOST);
    FILE *f;

    snprintf(path, sizeof path, "%s/../%s", getenv("MK_ORGANISMS"), file);
    f = fopen(path, "r");
    if (f == NULL)
        fail_msg("cannot read %s", path);
    text[fread(text, 1, MOST - 1, f)] = 0;
    fclose(f);
    return text;
}

static void test_the_table_has_the_rows_of_the_manual(void **state)
{
    const char *at = strstr(read_source(MANUAL), "| it signs or sends |");
    size_t n = 0;

    (void)state;
    assert_non_null(at);
    at = strchr(at, '\n') + 1; /* the rule under the head */
    while (*(at = strchr(at, '\n') + 1) == '|') {
        const struct row *r = &rows[n];

        if (n++ == MK_COUNT(rows) || strncmp(at + 2, r->act, strlen(r->act)) != 0)
            fail_msg("no test for this row of " MANUAL ": %.60s", at);
        assert_true(r->run != NULL || r->file != NULL);
        if (r->file != NULL && strstr(read_source(r->file), r->test) == NULL)
            fail_msg("%s no longer has \"%s\"", r->file, r->test);
    }
    assert_int_equal(n, MK_COUNT(rows));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    struct CMUnitTest tests[4 + MK_COUNT(rows)] = {
        TEST(test_the_table_has_the_rows_of_the_manual),
        TEST(test_another_source_pushes_out_no_roster),
        TEST(test_earlier_levels_replay_as_they_ran),
        TEST(test_an_observer_since_a_revision_keeps_to_the_hosts)};
    size_t n = 4;

    ours = hosts_of("oooo");
    theirs = hosts_of("ssss");
    later = hosts_of("sssl");
    forgers = hosts_of("ffff");
    mixed = hosts_of("sssf");
    mk_key_from_seed(&operator_, (const uint8_t[32]){'p'});
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        if (rows[i].run != NULL)
            tests[n++] = (struct CMUnitTest){rows[i].act, rows[i].run, set_up, tear_down};
    }
    return _cmocka_run_group_tests("operator_key", tests, n, NULL, NULL);
}
