/* recoveries.c - too many hosts lose their disks, before or after the other change (pairs.h).
 *
 * It also plays a dishonest proposer, and owners who agree to whatever that proposes. */
#include "pairs.h"

#include "host/recovery_kind.h"

#include <string.h>

#define RECOVERIES_QUIET_MS 10000u

static struct {
    unsigned hosts, survivors, consenting; /* bits */
    unsigned quorum;
    struct mk_proposal_committee committees[COMMITTEES];
    struct mk_recovery_part parts[COMMITTEES];
    const struct mk_peer *loser; /* a survivor from which nobody may recover */
    struct mk_id awaited;
    uint64_t serial;
} loss;

struct mk_group;
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
int __real_mk_group_recover_by(struct mk_group *g, const struct mk_recovery *r,
                               const struct mk_log_end *end, const struct mk_peer_signatures *s,
                               struct mk_fault *reterr);
int __wrap_mk_group_recover_by(struct mk_group *g, const struct mk_recovery *r,
                               const struct mk_log_end *end, const struct mk_peer_signatures *s,
                               struct mk_fault *reterr);

int __wrap_mk_group_recover_by(struct mk_group *g, const struct mk_recovery *r,
                               const struct mk_log_end *end, const struct mk_peer_signatures *s,
                               struct mk_fault *reterr)
{
    if (loss.loser != NULL && mk_peer_eq(&r->survivor, loss.loser))
        pairs_fail("a node takes part in the later of two recoveries");
    for (size_t k = 0; k < s->n; k++) {
        for (unsigned i = 0; i < HOSTS_MAX; i++) {
            if (mk_peer_eq(&s->v[k].peer, &scene.hosts[i].peer) && (loss.consenting & BIT(i)) == 0)
                pairs_fail("n%u has signed a recovery that it must not sign", i);
        }
    }
    return __real_mk_group_recover_by(g, r, end, s, reterr);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static const struct mk_component_status *recoveries_said(unsigned host, enum committee which)
{
    const struct mk_component_status *c;
    struct mk_buf text = {0};

    if (hosts_at(host) == NULL)
        return &mk_no_component;
    mk_node_status(hosts_at(host)->run.node, &text);
    c = mk_peer_component(mk_peer_status_decode(mk_buf_bytes(&text)),
                          &loss.committees[which].deployment);
    mk_buf_done(&text);
    return c != NULL ? c : &mk_no_component;
}

static struct mk_env *recoveries_machine(void)
{
    world_kill(scene.w, CHECKER);
    world_lose_disk(scene.w, CHECKER);
    return world_node(scene.w, CHECKER);
}

static bool recoveries_is_data(const char *path)
{
    return !mk_str_starts(mk_str_of(path), SIM_HOST_DIR) || strstr(path, "state/") != NULL;
}

static const char *recoveries_unsettled(void)
{
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        for (enum committee k = 0; (loss.hosts & BIT(i)) != 0 && k < COMMITTEES; k++) {
            if (!recoveries_said(i, k)->remains.is_reported || recoveries_said(i, k)->disk_id == 0)
                return TEXT("n%u does not report the loss of %s", i, committee_names[k]);
        }
    }
    return NULL;
}

/* The writer pauses first, so that the survivors have every acknowledged write. */
static void recoveries_lose_disks(void)
{
    unsigned n = 1;

    world_kill(scene.w, WRITER);
    world_run(scene.w, 3000);
    loss.quorum = (unsigned)recoveries_said(HOME, NOTES)->trust.quorum;
    loss.survivors = BIT(HOME);
    for (unsigned i = 1; i < HOSTS_MAX; i++) {
        if ((loss.hosts & BIT(i)) != 0 && n + 1 < loss.quorum && world_chaos(scene.w, 2) == 0) {
            loss.survivors |= BIT(i);
            n++;
        }
    }
    world_crash(scene.w, CHECKER);
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        if ((loss.hosts & ~loss.survivors & BIT(i)) == 0)
            continue;
        pairs_say(i, "FAULT: loses its data");
        world_crash(scene.w, i);
        world_disk_copy(scene.w, CHECKER, i, recoveries_is_data);
        world_disk_copy(scene.w, i, CHECKER, NULL);
    }
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        if ((loss.hosts & ~loss.survivors & BIT(i)) != 0)
            hosts_start(i);
    }
    world_run(scene.w, RECOVERIES_QUIET_MS);
    checks_await(recoveries_unsettled, "every host reports the loss");
}

/* As `coalition host recover --survivor` does. */
static void recoveries_plan(unsigned survivor)
{
    for (enum committee k = 0; k < COMMITTEES; k++) {
        const struct mk_component_status *c = recoveries_said(survivor, k);
        uint64_t *disks = mk_arena_take(&scene.arena, MK_ROSTER_MAX * sizeof *disks);

        for (size_t at = 0; at < c->roster.n; at++) {
            for (unsigned i = 0; i < HOSTS_MAX; i++) {
                if (mk_peer_eq(&c->roster.v[at], &scene.hosts[i].peer))
                    disks[at] = recoveries_said(i, k)->disk_id;
            }
        }
        loss.parts[k] = (struct mk_recovery_part){
            scene.hosts[survivor].peer, {disks, c->roster.n}, recovery_log_end(c)};
    }
}

static struct mk_proposal_record recoveries_sign(const struct mk_recovery_part parts[COMMITTEES])
{
    const struct mk_proposal_header h = {
        .kind = MK_STR(MK_RECOVERY_KIND),
        .expires_ms = mk_wall_ms(recoveries_machine()) + MK_PROPOSAL_DAY_MS + loss.serial++,
        .committees = {mk_arena_copy(&scene.arena, loss.committees, sizeof loss.committees),
                       COMMITTEES},
        .body = mk_encode_in(&scene.arena, &mk_recovery_parts_type,
                             &(struct mk_recovery_parts){parts, COMMITTEES})};

    return mk_proposal_sign(&h, &scene.hosts[HOME]);
}

/** The first n hosts, as bits. */
static unsigned recoveries_owners(unsigned n)
{
    unsigned owners = 0;

    for (unsigned i = 0; i < HOSTS_MAX && (unsigned)__builtin_popcount(owners) < n; i++)
        owners |= loss.hosts & BIT(i);
    return owners;
}

static struct mk_id recoveries_agree(struct mk_proposal_record r, unsigned owners, unsigned at)
{
    struct mk_env *e = recoveries_machine();
    const struct mk_proposals_client client = hosts_client(hosts_connect(e, NULL), at);

    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        if ((owners & BIT(i)) != 0)
            mk_proposal_decide(&r, &scene.hosts[i], /* agrees= */ true, mk_wall_ms(e),
                               &scene.arena);
    }
    MUST(mk_proposals_hand(&client, NULL, &r, MK_BYTES(NULL, 0), MK_BYTES(NULL, 0), &scene.arena,
                           &scene.fault));
    return mk_proposal_hash(&r.header);
}

static struct mk_proposal_view recoveries_view(const struct mk_id *hash, unsigned host)
{
    const struct mk_proposals_client client =
        hosts_client(hosts_connect(recoveries_machine(), NULL), host);
    struct mk_proposal_view v = {.note = MK_STR("no answer")};

    (void)mk_proposals_show(&client, &v, hash, &scene.arena, NULL);
    return v;
}

static const char *recoveries_open(void)
{
    const struct mk_proposal_view v = recoveries_view(&loss.awaited, HOME);

    return v.ended ? NULL : TEXT("it waits: %.*s", (int)v.note.n, v.note.p);
}

static bool recoveries_is_done(struct mk_id hash, const char *what)
{
    loss.awaited = hash;
    checks_await(recoveries_open, TEXT("%s ends", what));
    return recoveries_view(&hash, HOME).state == MK_PROPOSAL_DONE;
}

/* Every owner agrees to it, and yet no quorum may sign. */
static void recoveries_refused(const struct mk_recovery_part parts[COMMITTEES], const char *what)
{
    loss.consenting = 0;
    if (recoveries_is_done(recoveries_agree(recoveries_sign(parts), loss.hosts, HOME), what))
        pairs_fail("%s counts as done", what);
}

static void recoveries_try_lies(void)
{
    static const uint64_t disks[MK_ROSTER_MAX] = {1, 2, 3, 4, 5, 6, 7};
    struct mk_recovery_part older[COMMITTEES], forged[COMMITTEES], stale[COMMITTEES];

    for (enum committee k = 0; k < COMMITTEES; k++) {
        older[k] = forged[k] = stale[k] = loss.parts[k];
        older[k].end.last--;
        older[k].end.view = mk_sub_sat(older[k].end.view, 1);
        forged[k].end.block.b[0] ^= 1;
        stale[k].raft_ids.v = disks;
    }
    recoveries_refused(older, "a recovery of older data");
    recoveries_refused(forged, "a recovery of other data");
    recoveries_refused(stale, "a recovery of other disks");
}

/* Its end is one that no member has passed. */
static void recoveries_try_needless(void)
{
    const struct outlook now = hosts_look(recoveries_machine());

    memcpy(loss.committees, now.committees, sizeof loss.committees);
    recoveries_plan((unsigned)__builtin_ctz(loss.hosts & ~BIT(HOME)));
    for (enum committee k = 0; k < COMMITTEES; k++)
        loss.parts[k].end = (struct mk_log_end){UINT32_MAX, UINT32_MAX};
    recoveries_refused(loss.parts, "a recovery of a committee that works");
}

/* One of these survivors is the one from which the committees have resumed. */
static void recoveries_try_replays(void)
{
    struct mk_recovery_part other[COMMITTEES];

    memcpy(other, loss.parts, sizeof other);
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        for (enum committee k = 0; k < COMMITTEES; k++) {
            other[k].survivor = scene.hosts[i].peer;
            other[k].end.view++;
        }
        if ((loss.hosts & BIT(i)) != 0)
            recoveries_refused(other, "a recovery of other data than the committee resumed from");
    }
}

/* Both have their quorum before either can begin, because a host is down. */
static void recoveries_tie(struct mk_proposal_record later, struct mk_proposal_record earlier)
{
    const unsigned down = 31 - (unsigned)__builtin_clz(loss.hosts & ~loss.survivors);

    world_crash(scene.w, down);
    world_run(scene.w, 1000);
    recoveries_agree(earlier, loss.consenting, HOME);
    recoveries_agree(later, loss.consenting, HOME);
    world_run(scene.w, RECOVERIES_QUIET_MS);
    loss.loser = &scene.hosts[HOME].peer;
    hosts_start(down);
}

/* With a second survivor, a rival proposal reaches its quorum there at about the same time. */
static void recoveries_recover(void)
{
    const unsigned owners = recoveries_owners(loss.quorum), others = loss.survivors & ~BIT(HOME);
    const unsigned second = others != 0 ? (unsigned)__builtin_ctz(others) : HOME;
    struct mk_proposal_record first, rival;
    struct mk_id hash, rival_hash;

    recoveries_plan(second);
    rival = recoveries_sign(loss.parts);
    recoveries_plan(HOME);
    first = recoveries_sign(loss.parts);
    loss.consenting = 0;
    hash = recoveries_agree(first, recoveries_owners(loss.quorum - 1), HOME);
    world_run(scene.w, RECOVERIES_QUIET_MS);
    if (recoveries_view(&hash, HOME).ended)
        pairs_fail("a recovery ends without a quorum");
    loss.consenting = owners;
    if (second != HOME && world_chaos(scene.w, 2) == 0)
        recoveries_tie(first, rival);
    recoveries_agree(first, owners, HOME);
    world_run(scene.w, world_chaos(scene.w, 300));
    rival_hash = second != HOME ? recoveries_agree(rival, owners, second) : hash;
    if (scene.has_faults)
        faults_run();
    if (second == HOME ? !recoveries_is_done(hash, "the recovery")
                       : recoveries_is_done(hash, "the recovery") &&
                             recoveries_is_done(rival_hash, "its rival"))
        pairs_fail(second == HOME ? "the recovery has failed" : "two recoveries have won");
    (void)recoveries_is_done(rival_hash, "its rival");
    loss.loser = NULL;
}

/* By the other change, which may follow the recovery at once. */
static bool recoveries_is_rotated(enum committee which)
{
    const struct outlook now = hosts_look(recoveries_machine());

    return !mk_id_eq(&now.committees[which].deployment, &loss.committees[which].deployment);
}

static const char *recoveries_unfinished(void)
{
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        for (enum committee k = 0; (loss.hosts & plan_last_hosts() & BIT(i)) != 0 && k < COMMITTEES;
             k++) {
            if (!recovery_can_survive(recoveries_said(i, k)) && !recoveries_is_rotated(k))
                return TEXT("n%u has no vote in %s", i, committee_names[k]);
        }
    }
    return NULL;
}

void recoveries_lose(unsigned hosts)
{
    loss.hosts = hosts;
    recoveries_try_needless();
    recoveries_lose_disks();
    recoveries_plan(HOME);
    recoveries_try_lies();
}

void recoveries_resume(void)
{
    recoveries_recover();
    checks_await(recoveries_unfinished, "every host votes again");
    checks_start_writer();
}

void recoveries_repeat(void)
{
    struct mk_recovery_part old[COMMITTEES];

    recoveries_try_replays();
    memcpy(old, loss.parts, sizeof old);
    recoveries_lose_disks();
    recoveries_refused(old, "the recovery from an earlier loss");
    recoveries_resume();
}
