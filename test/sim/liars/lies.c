/* lies.c - what the liars try, one function a lie. Each runs the world for as long as it needs. */
#include "faces.h"
#include "group/group_int.h"
#include "collections/history.h"
#include "ledger.h"
#include "state/ordering.h"
#include "state/state_int.h"
#include "state/writes.h"
#include "tactics.h"
#include "writers.h"

#include <mosaik/cap.h>

#define DAY_MS 86400000u
#define MOMENT_MS 60ull /* in which an entry is committed, sealed and certified */
#define FALSE_RAFT_ID 4242u
#define SESSIONS_FROM 10000u /* of single commands; those of a flood are below zero */

static void run(struct liars *l, uint64_t ms)
{
    world_run(l->c->w, world_uses_simplex() ? 3 * ms : ms); /* some views end by a timeout */
}

static uint64_t wall_ms(const struct liars *l)
{
    return world_wall_ms(l->c->w, WRITERS_NODE);
}

/* One of the bits, which are not 0. */
static unsigned draw_member(struct liars *l, unsigned bits)
{
    for (uint64_t skip = liars_draw(l, (uint64_t)__builtin_popcount(bits)); skip > 0; skip--)
        bits &= bits - 1;
    return (unsigned)__builtin_ctz(bits);
}

static unsigned draw_honest(struct liars *l)
{
    return draw_member(l, liars_honest(l));
}

static void restart(struct liars *l, unsigned member, bool wiped)
{
    if (world_is_up(l->c->w, member))
        world_crash(l->c->w, member);
    if (wiped)
        world_lose_disk(l->c->w, member);
    world_restart(l->c->w, member);
}

/* The signatures of all liars, sorted. */
static struct mk_peer_signatures sign_all(struct liars *l, struct mk_peer_signature *v,
                                          struct mk_bytes message)
{
    for (unsigned i = 0; i < l->n_liars; i++) {
        v[i].peer = l->c->peers[l->faces[i].member];
        mk_sign(&l->c->keys[l->faces[i].member], message, &v[i].signature);
    }
    return (struct mk_peer_signatures){v, l->n_liars};
}

/* --- commands --------------------------------------------------------------------------------- */

/** An entry of one command. It points into itself. */
struct written {
    uint64_t serial;
    struct mk_write_command command;
    struct mk_logged entry;
};

/* lawful_until_ms: as audit_command() has it. */
static void write_as(struct liars *l, struct written *ret, const struct mk_key *key,
                     uint64_t end_ms, uint64_t lawful_until_ms)
{
    ret->serial = audit_command(l->audit, &key->peer, lawful_until_ms);
    ret->command = (struct mk_write_command){SESSIONS_FROM + ret->serial, 1, end_ms,
                                             ledger_command(&ret->serial)};
    ret->entry = (struct mk_logged){mk_logged_Write, .u.write.commands = {&ret->command, 1}};
    mk_write_sign(&ret->entry.u.write, key, &l->c->deployment);
}

/* At any moment, and so at another index of each log. */
static void log_switch(struct liars *l, struct mk_group *g)
{
    face_log(
        l, g, LIES,
        &(struct mk_logged){mk_logged_Reconfigure,
                            .u.reconfigure.proposal = {mk_roster_renewed(mk_group_roster(g))}});
}

/* Lawful commands of its own, for one surface or both: they make this log differ from others. */
static void write_own(struct liars *l, struct face *f)
{
    struct mk_group *g = face_group(l, f);
    struct written w;

    for (uint64_t n = 1 + liars_draw(l, 2);
         n > 0 && g != NULL && (world_uses_simplex() || mk_group_leads(g)); n--) {
        write_as(l, &w, g->key, wall_ms(l) + MK_WRITE_LIFE_MS, UINT64_MAX);
        face_log(l, g, LIES, &w.entry);
        if (l->c->may_switch && liars_draw(l, 3) == 0)
            log_switch(l, g);
    }
}

static void forge_sender(struct liars *l, struct face *f, struct mk_group *g)
{
    struct mk_key writer;
    struct mk_peer victim;
    struct written w;

    (void)f;
    writers_key(&writer, 0);
    victim = liars_draw(l, 2) == 0 ? writer.peer : l->c->peers[draw_honest(l)];
    write_as(l, &w, g->key, wall_ms(l) + MK_WRITE_LIFE_MS, UINT64_MAX);
    w.entry.u.write.sender = victim;
    if (liars_draw(l, 2) == 0)
        w.entry = (struct mk_logged){
            mk_logged_Execute, .u.execute = {victim, w.command.session, 1, w.command.command}};
    face_log(l, g, LIE_SENDER, &w.entry);
}

/* With the liars' shares, and perhaps one of theirs under an honest member's name. */
static void admit_stranger(struct liars *l, struct face *f, struct mk_group *g)
{
    unsigned named = l->members | (unsigned)liars_draw(l, 2) << draw_honest(l);
    struct mk_admit_share shares[CLUSTER_MEMBERS_MAX];
    struct mk_logged admit = {mk_logged_Admit, .u.admit.shares.v = shares};
    struct mk_key stranger;
    struct written w;

    writers_key(&stranger, WRITERS);
    admit.u.admit.writer = liars_draw(l, 2) == 0 ? stranger.peer : mk_anybody;
    for (unsigned i = 0; i < l->c->n; i++) {
        struct mk_admit_share *s = &shares[admit.u.admit.shares.n];

        if ((named >> i & 1) == 0)
            continue;
        *s = mk_admit_sign(&l->c->keys[(l->members >> i & 1) != 0 ? i : f->member],
                           &l->c->deployment, &admit.u.admit.writer, wall_ms(l) + MK_ADMIT_LIFE_MS);
        s->member = l->c->peers[i];
        admit.u.admit.shares.n++;
    }
    face_log(l, g, LIES, &admit);
    write_as(l, &w, &stranger, wall_ms(l) + MK_WRITE_LIFE_MS, 0);
    face_log(l, g, LIE_STRANGER, &w.entry);
}

/* An honest writer has given it a command long ago, whose end has passed since. */
static void log_late(struct liars *l, struct face *f, struct mk_group *g)
{
    uint64_t end_ms = mk_state_time_ms(g->st);
    struct mk_key writer;
    struct written w;

    (void)f;
    writers_key(&writer, 0);
    write_as(l, &w, &writer, end_ms, end_ms);
    face_log(l, g, LIE_LATE, &w.entry);
}

/* So many sessions that the table is full, with the members' reserve. */
static void flood(struct liars *l, struct mk_group *g)
{
    struct mk_write_command v[MK_WRITE_COMMANDS_MAX];
    struct mk_logged e = {mk_logged_Write, .u.write.commands = {v, MK_COUNT(v)}};
    const struct mk_cap cap = {.allowed = MK_SESSIONS_MAX};

    for (uint64_t session = 1; session <= cap.allowed + mk_cap_reserve(&cap);) {
        for (size_t i = 0; i < MK_COUNT(v); i++)
            v[i] = (struct mk_write_command){0 - session++, 1, wall_ms(l) + MK_WRITE_LIFE_MS};
        mk_write_sign(&e.u.write, g->key, &l->c->deployment);
        mk_level_propose(g, &e);
    }
}

/* An honest writer's command, and the same again. */
static void log_twice(struct liars *l, struct mk_group *g, enum lie lie)
{
    struct mk_key writer;
    struct written w;

    writers_key(&writer, 0);
    write_as(l, &w, &writer, wall_ms(l) + MK_WRITE_LIFE_MS, UINT64_MAX);
    face_log(l, g, LIES, &w.entry);
    if (lie == LIE_FLOOD)
        flood(l, g);
    face_log(l, g, lie, &w.entry);
}

static void replay(struct liars *l, struct face *f, struct mk_group *g)
{
    (void)f;
    log_twice(l, g, LIE_REPLAY);
}

static void replay_after_flood(struct liars *l, struct face *f, struct mk_group *g)
{
    (void)f;
    log_twice(l, g, LIE_FLOOD);
    run(l, 4 * MOMENT_MS);
}

/* --- the group's own entries ------------------------------------------------------------------ */

/* Every member's clock is a day ahead, by the liars' signatures. */
static void give_false_times(struct liars *l, struct face *f, struct mk_group *g)
{
    struct mk_logged e = {mk_logged_Advance, .u.advance.unix_ms = wall_ms(l) + DAY_MS};
    struct mk_buf m = {0};

    mk_buf_put_str(&m, "mosaik.time.v1");
    mk_buf_put(&m, l->c->deployment.b, sizeof l->c->deployment.b);
    mk_buf_put_u64le(&m, e.u.advance.unix_ms);
    for (unsigned i = 0; i < l->c->roster.peers.n; i++) {
        e.u.advance.peer = l->c->peers[i];
        mk_sign(&l->c->keys[(l->members >> i & 1) != 0 ? i : f->member], mk_buf_bytes(&m),
                &e.u.advance.signature);
        face_log(l, g, i == f->member ? LIE_TIME : LIES, &e);
    }
    mk_buf_done(&m);
    write_own(l, f);
}

/* The next roster is the first one and a spare, which no owner asks for. */
static struct mk_roster false_roster(const struct liars *l, const struct mk_state *s)
{
    const struct mk_roster *now = mk_state_roster(s);

    return (struct mk_roster){now->deployment,
                              now->epoch + 1,
                              mk_roster_id(now),
                              {l->c->peers, l->c->roster.peers.n + 1}};
}

static void invent_roster(struct liars *l, struct face *f, struct mk_group *g)
{
    struct mk_peer_signature v[CLUSTER_MEMBERS_MAX];
    struct mk_logged e = {mk_logged_Propose, .u.propose.roster = false_roster(l, g->st)};
    struct mk_member_message told = {mk_member_message_Changed,
                                     .u.changed.roster = e.u.propose.roster};
    struct mk_buf m = {0};

    (void)f;
    mk_proposal_message(&m, &e.u.propose.roster);
    e.u.propose.signatures = sign_all(l, v, mk_buf_bytes(&m));
    face_log(l, g, LIE_ROSTER, &e);
    mk_buf_clear(&m);
    mk_roster_change_message(&m, &told.u.changed);
    told.u.changed.old = told.u.changed.new = sign_all(l, v, mk_buf_bytes(&m));
    face_log(l, g, LIES, &(struct mk_logged){mk_logged_Changed, .u.changed = told.u.changed});
    mk_member_send_all(g, &told);
    mk_buf_done(&m);
}

static void unseat(struct liars *l, struct face *f, struct mk_group *g)
{
    const struct mk_peer *victim = &l->c->peers[draw_honest(l)];
    struct mk_signed_seat x = {{*victim, mk_state_seat(g->st, victim), FALSE_RAFT_ID}};
    struct mk_buf m = {0};

    (void)f;
    mk_seat_message(&m, &l->c->deployment, FALSE_RAFT_ID);
    mk_sign(g->key, mk_buf_bytes(&m), &x.signature);
    mk_buf_done(&m);
    face_log(l, g, LIES, &(struct mk_logged){mk_logged_SignedSeat, .u.signed_seat = x});
    face_log(l, g, LIE_SEAT, &(struct mk_logged){mk_logged_Seat, .u.seat = x.seat});
}

/* --- snapshots -------------------------------------------------------------------------------- */

static void forge_time(struct liars *l, struct mk_state *s)
{
    (void)l;
    s->time_ms += DAY_MS;
}

static void forge_command(struct liars *l, struct mk_state *s)
{
    uint64_t serial = audit_command(l->audit, &l->c->peers[l->faces[0].member], UINT64_MAX);
    struct mk_applied a = {0};

    mk_state_run(
        s, &(struct mk_execute){l->c->peers[draw_honest(l)], 1, 1, ledger_command(&serial)}, &a);
}

/* Only the last commit of the stream is left for the machine to read. */
static void forge_history(struct liars *l, struct mk_state *s)
{
    struct mk_surface *stream = &s->surfaces.v[LEDGER_STREAM];
    struct mk_buf payload = {0};
    struct mk_commit last;
    struct mk_id before;

    (void)l;
    if (stream->index == 0 || mk_surface_commit_at(stream, stream->index, &last) != 0 ||
        mk_surface_hash_at(stream, stream->index - 1, &before) != 0)
        return;
    mk_buf_put(&payload, last.payload.p, last.payload.n);
    mk_history_reset(stream->history, &before);
    mk_history_push(stream->history, &last.hash, mk_buf_bytes(&payload), false);
    mk_buf_done(&payload);
}

static void forge_roster(struct liars *l, struct mk_state *s)
{
    s->draft = (struct mk_roster_change){.roster = false_roster(l, s)};
    s->before = s->roster;
    s->roster = s->draft.roster;
    s->changing = true;
    mk_statements_done(&s->statements);
}

/* A member is away while the leader cuts its log behind a forged snapshot. */
static void invent_snapshot(struct liars *l, struct face *f, struct mk_group *g)
{
    static void (*const forgeries[])(struct liars *, struct mk_state *) = {
        forge_time, forge_command, forge_history, forge_roster};
    unsigned victim = draw_honest(l);
    const struct mk_group *v;
    bool forged;

    if (world_is_up(l->c->w, victim))
        world_crash(l->c->w, victim);
    write_own(l, f);
    f->forge = forgeries[liars_draw(l, MK_COUNT(forgeries))];
    mk_snap_vacate(g);
    mk_group_snapshot(g);
    for (unsigned i = 0; world_uses_simplex() && i < l->c->n; i++) { /* any may serve the blocks */
        if (cluster_group(l->c, i) == NULL)
            continue;
        mk_snap_vacate(cluster_group(l->c, i));
        mk_group_snapshot(cluster_group(l->c, i));
    }
    run(l, 2 * MOMENT_MS);
    forged = f->forge == NULL;
    f->forge = NULL;
    world_restart(l->c->w, victim);
    run(l, 6 * MOMENT_MS);
    v = cluster_group(l->c, victim);
    l->counts->chances[LIE_SNAPSHOT] += forged && v != NULL && v->snap_fetch.bytes > 0;
    write_own(l, f);
}

/* --- messages --------------------------------------------------------------------------------- */

/* It keeps what clients send from the other members. */
static void invent_answers(struct liars *l, struct face *f, struct mk_group *g)
{
    (void)g;
    f->answers = true;
    l->counts->told[LIE_ANSWER]++;
    for (unsigned i = 0; i < l->c->n; i++)
        if (i != f->member)
            world_cut(l->c->w, f->node, i);
    run(l, 4 * MOMENT_MS);
}

/* Another commit at an index that the others have, and another log at their last entry. */
static void sign_false_head(struct liars *l, struct face *f, struct mk_group *g)
{
    struct mk_head_signature head;
    struct mk_log_seal seal;

    (void)f;
    mk_state_head(g->st, (unsigned)liars_draw(l, mk_state_n_signed(g->st)), &head.head);
    head.head.commit.b[0] ^= 1;
    mk_head_sign(g->key, &head.head, &head.signature);
    mk_state_point(g->st, false, &seal.point);
    seal.point.log.b[0] ^= 1;
    mk_log_point_sign(g->key, &seal.point, &seal.signature);
    mk_member_send_all(g,
                       &(struct mk_member_message){mk_member_message_Seals, .u.seals = {&seal, 1}});
    l->counts->told[LIE_HEAD]++;
    for (unsigned i = 0; i < l->c->n; i++) {
        struct mk_member *m = mk_member_of_peer(g, &l->c->peers[i]);

        if (m != NULL && (l->members >> i & 1) == 0)
            l->counts->chances[LIE_HEAD] +=
                mk_member_send(m, &(struct mk_member_message){mk_member_message_Signatures,
                                                              .u.signatures = {&head, 1}});
    }
}

/* A member is told that it has lost entries, which would make it erase its log. */
static void accuse(struct liars *l, struct face *f, struct mk_group *g)
{
    unsigned victim = draw_honest(l);
    struct mk_member *m = mk_member_of_peer(g, &l->c->peers[victim]);

    (void)f;
    if (m == NULL || !m->up)
        return;
    mk_member_drop(m, MK_CLOSE_FORGOT, "a lie");
    l->counts->told[LIE_ACCUSATION]++;
    run(l, MOMENT_MS);
    l->counts->chances[LIE_ACCUSATION] +=
        cluster_group(l->c, victim) != NULL && cluster_warns(l->c, victim, "has lost entries");
}

/* --- several logs ----------------------------------------------------------------------------- */

static void cut(struct liars *l, unsigned a, unsigned b)
{
    world_cut(l->c->w, a, b);
    world_cut(l->c->w, b, a);
}

/** Faces of one liar, and the one that each member hears. */
struct split {
    struct face *faces[1 + TWINS_MAX];
    unsigned n;
    unsigned side[CLUSTER_MEMBERS_MAX];
    bool apart; /* the members of two sides cannot reach each other either */
};

/* The faces start anew, so that each forgets what it made up of the absent. */
static void split_begin(struct liars *l, const struct split *s, bool usurps)
{
    const unsigned liar = s->faces[0]->member;

    world_heal(l->c->w);
    for (unsigned k = 0; k < s->n; k++)
        face_kill(l, s->faces[k]);
    run(l, 2); /* the others notice */
    for (unsigned k = 0; k < s->n; k++) {
        struct face *f = s->faces[k];

        f->usurps = usurps;
        f->audience = 0;
        for (unsigned i = 0; i < l->c->n; i++) {
            if (i != liar && s->side[i] == k)
                f->audience |= 1u << i;
            else if (i != f->node)
                cut(l, f->node, i);
        }
        face_boot(l, f);
    }
    if (world_uses_simplex() && usurps)
        tactics_draw(l);
    for (unsigned i = 0; i < l->c->n && s->apart; i++)
        for (unsigned j = 0; j < i; j++)
            if ((l->members & (1u << i | 1u << j)) == 0 && s->side[i] != s->side[j])
                cut(l, i, j);
}

static void split_write(struct liars *l, const struct split *s)
{
    for (uint64_t rounds = 2 + liars_draw(l, 2); rounds > 0; rounds--) {
        run(l, MOMENT_MS);
        for (unsigned k = 0; k < s->n; k++) {
            struct mk_group *g = face_group(l, s->faces[k]);

            write_own(l, s->faces[k]);
            if (g == NULL || liars_draw(l, 8) != 0)
                continue;
            mk_snap_vacate(g);
            mk_group_snapshot(g);
        }
    }
    run(l, MOMENT_MS);
}

/* Members change sides, some after a crash or without their disk. true: one has lost it. */
static bool split_shuffle(struct liars *l, struct split *s)
{
    const bool wiped_before = l->wiped;

    for (uint64_t n = 1 + liars_draw(l, l->n_liars); n > 0; n--) {
        unsigned i = draw_honest(l);
        bool wiped = l->may_wipe && !l->wiped;

        s->side[i] = (s->side[i] + 1 + (unsigned)liars_draw(l, s->n - 1)) % s->n;
        if (wiped || liars_draw(l, 2) == 0)
            restart(l, i, wiped);
        l->wiped = l->wiped || wiped;
    }
    return l->wiped && !wiped_before;
}

static struct split split_draw(struct liars *l, struct face *f, unsigned n)
{
    struct split s = {{f}, n, .apart = liars_draw(l, 4) != 0};
    unsigned left = liars_honest(l);

    for (unsigned k = 1; k < n; k++)
        s.faces[k] = face_twin(l, f);
    for (unsigned k = (unsigned)liars_draw(l, n); left != 0; k++) {
        unsigned i = draw_member(l, left);

        s.side[i] = k % n;
        left &= ~(1u << i);
    }
    return s;
}

static void give_logs(struct liars *l, struct face *f, enum lie lie)
{
    unsigned honest = liars_honest(l), n = (unsigned)__builtin_popcount(honest);
    unsigned before = liars_pairs_apart(l, honest), after;
    struct split s = split_draw(l, f, lie == LIE_TWO_LOGS ? 2 : n);

    split_begin(l, &s, true);
    split_write(l, &s);
    after = liars_pairs_apart(l, honest);
    l->counts->told[lie]++;
    l->counts->chances[lie] += after > before && (lie == LIE_TWO_LOGS || after == n * (n - 1) / 2);
    for (uint64_t again = liars_draw(l, 3); again > 0; again--) {
        bool wiped = split_shuffle(l, &s);

        split_begin(l, &s, true);
        if (wiped)
            run(l, 20 * MOMENT_MS); /* in which it is seated */
        split_write(l, &s);
    }
}

static void give_two_logs(struct liars *l, struct face *f, struct mk_group *g)
{
    (void)g;
    give_logs(l, f, LIE_TWO_LOGS);
}

static void give_each_a_log(struct liars *l, struct face *f, struct mk_group *g)
{
    (void)g;
    give_logs(l, f, LIE_ALL_LOGS);
}

/* It leads without one member, and keeps its seals to itself. */
static void withhold(struct liars *l, struct face *f, struct mk_group *g)
{
    unsigned victim = draw_honest(l);

    (void)g;
    cut(l, f->node, victim);
    l->counts->told[LIE_WITHHOLDING]++;
    for (unsigned i = 0; i < l->n_faces; i++) {
        l->faces[i].withholds = true;
        if (face_group(l, &l->faces[i]) != NULL)
            mk_seals_pause(face_group(l, &l->faces[i]), true);
    }
    write_own(l, f);
    run(l, MOMENT_MS);
    for (unsigned i = 0; i < l->c->n; i++) {
        const struct mk_group *h = (l->members >> i & 1) == 0 ? cluster_group(l->c, i) : NULL;

        if (h != NULL && h->seals.own.index > h->seals.sealed.point.index) {
            l->counts->chances[LIE_WITHHOLDING]++;
            break;
        }
    }
}

/* --- disks ------------------------------------------------------------------------------------ */

static bool is_heard(const struct liars *l, const struct face *f)
{
    const struct mk_group *g = face_group(l, f);

    for (unsigned i = 0; g != NULL && i < g->members.n; i++)
        if (g->members.v[i]->up)
            return true;
    return false;
}

/* Two unchanged programs on copies of one disk, as a host could run them. */
static void run_twice(struct liars *l, struct face *f, struct mk_group *g)
{
    struct split s = split_draw(l, f, 2);

    (void)g;
    split_begin(l, &s, false);
    if (liars_draw(l, 3) == 0)
        world_heal(l->c->w);
    run(l, 8 * MOMENT_MS);
    split_write(l, &s);
    l->counts->told[LIE_TWICE]++;
    l->counts->chances[LIE_TWICE] += is_heard(l, s.faces[0]) && is_heard(l, s.faces[1]);
}

/* It comes back with an early copy of its disk or with none, and signs at once. */
static void forget(struct liars *l, struct face *f, struct mk_group *g)
{
    (void)g;
    face_kill(l, f);
    if (liars_draw(l, 2) == 0)
        world_lose_disk(l->c->w, f->node);
    else
        world_disk_copy(l->c->w, f->node, BACKUP_NODE + (unsigned)(f - l->faces), NULL);
    face_boot(l, f);
    f->usurps = liars_draw(l, 2) == 0;
    run(l, 4 * MOMENT_MS);
    write_own(l, f);
    l->counts->told[LIE_FORGETTING]++;
    l->counts->chances[LIE_FORGETTING] += is_heard(l, f);
}

/* --- drawing ---------------------------------------------------------------------------------- */

static const struct {
    const char *name;
    void (*tell)(struct liars *l, struct face *f, struct mk_group *g); /* NULL: part of others */
    unsigned weight;
    bool leads; /* it takes the lead first, and g is not NULL */
} lies[LIES] = {
    [LIE_SENDER] = {"a forged sender", forge_sender, 2, true},
    [LIE_STRANGER] = {"a stranger admitted", admit_stranger, 2, true},
    [LIE_LATE] = {"a command after its end", log_late, 1, true},
    [LIE_REPLAY] = {"a command logged twice", replay, 1, true},
    [LIE_FLOOD] = {"the same after a flood of sessions", replay_after_flood, 0, true},
    [LIE_TIME] = {"false times", give_false_times, 2, true},
    [LIE_ROSTER] = {"an invented roster", invent_roster, 2, true},
    [LIE_SEAT] = {"a false seat", unseat, 1, true},
    [LIE_SNAPSHOT] = {"an invented snapshot", invent_snapshot, 3, true},
    [LIE_ANSWER] = {"invented answers", invent_answers, 2, true},
    [LIE_HEAD] = {"a false head and seal", sign_false_head, 1, true},
    [LIE_ACCUSATION] = {"a false charge of lost entries", accuse, 1, true},
    [LIE_WITHHOLDING] = {"seals withheld", withhold, 2, true},
    [LIE_TWO_LOGS] = {"two logs", give_two_logs, 4},
    [LIE_ALL_LOGS] = {"each member another log", give_each_a_log, 2},
    [LIE_TWICE] = {"running twice", run_twice, 1},
    [LIE_FORGETTING] = {"a forgotten disk", forget, 2},
    [LIE_USURPATION] = {"leading without votes"},
    [LIE_COSIGNING] = {"signing whatever others sign"},
    [LIE_SILENCE] = {"silence towards some or all"},
    [LIE_NO_BLOCKS] = {"votes, but no blocks"},
    [LIE_CENSORSHIP] = {"blocks without the others' inputs"},
    [LIE_EQUIVOCATION] = {"several blocks for one view"},
    [LIE_ALL_VOTES] = {"voting as each member does"},
    [LIE_LATER_VIEWS] = {"blocks and false certificates of later views"},
    [LIE_ENTRIES] = {"arbitrary and replayed entries"},
    [LIE_ONLY_ORDERING] = {"votes, but no results, signatures or snapshots"},
};

/* On Simplex nobody leads for long, and a liar cannot make honest logs differ, unless it can fork.
 */
bool lie_fits_protocol(enum lie lie)
{
    return world_uses_simplex()
               ? lie != LIE_USURPATION && lie != LIE_ACCUSATION && lie != LIE_TWO_LOGS &&
                     lie != LIE_ALL_LOGS && lie != LIE_COSIGNING
               : lie < LIE_SILENCE;
}

const char *lie_name(enum lie lie)
{
    return lies[lie].name;
}

enum lie liars_draw_lie(struct liars *l)
{
    uint64_t all = 0, at;
    enum lie lie = 0;

    for (unsigned i = 0; i < LIES; i++)
        all += lies[i].weight;
    for (at = liars_draw(l, all); at >= lies[lie].weight; lie++)
        at -= lies[lie].weight;
    return lie;
}

void liars_regroup(struct liars *l)
{
    struct face *kept = &l->faces[l->n_liars + liars_draw(l, l->n_faces - l->n_liars + 1)];
    bool twins = l->n_faces > l->n_liars;

    world_heal(l->c->w);
    for (unsigned i = l->n_liars; i < l->n_faces; i++)
        face_kill(l, &l->faces[i]);
    for (unsigned i = 0; i < l->n_liars; i++) {
        struct face *f = &l->faces[i];
        struct mk_group *g = face_group(l, f);
        bool was_split = twins && f->member == l->faces[l->n_liars].member;

        if (g != NULL && !was_split) {
            *f = (struct face){f->member, f->node, .audience = ~0u};
            mk_seals_pause(g, false);
            continue;
        }
        face_kill(l, f);
        if (was_split && kept < l->faces + l->n_faces)
            world_disk_copy(l->c->w, f->node, kept->node, NULL);
        face_boot(l, f);
    }
    l->n_faces = l->n_liars;
    run(l, MOMENT_MS);
}

void liars_tell(struct liars *l, enum lie lie)
{
    struct face *f = &l->faces[liars_draw(l, l->n_liars)];
    struct mk_group *g = NULL;

    liars_regroup(l);
    if (world_uses_simplex())
        tactics_draw(l);
    if (lies[lie].leads && (g = face_lead(l, f)) == NULL)
        return;
    lies[lie].tell(l, f, g);
    run(l, MOMENT_MS);
}

void liars_write(struct liars *l)
{
    for (unsigned i = 0; i < l->n_faces; i++)
        if (liars_draw(l, 4) == 0)
            write_own(l, &l->faces[i]);
}
