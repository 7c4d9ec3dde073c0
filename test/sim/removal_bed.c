/* removal_bed.c - see removal_bed.h. */
#include "removal_bed.h"
#include "group/group_int.h"
#include "group/simplex/driver_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

void write_certified(struct bed *t, unsigned n)
{
    for (; n > 0; n--) {
        struct call x = {0};
        char command[40];

        snprintf(command, sizeof command, "set w%u v%u", t->written, t->written);
        reader_start(t->r, &x, command, MK_WANT_CERTIFIED, PATIENCE_MS);
        if (reader_finish(t->r, &x) != 0)
            fail_msg("write %u: %s", t->written, x.text);
        t->written++;
    }
}

struct bed bed_of(struct cluster_options o)
{
    struct bed t = {0};

    o.n = o.n != 0 ? o.n : 4;
    o.trust = o.trust != MK_TRUST_ALL ? o.trust : MK_TRUST_MAJORITY;
    t.c = cluster_new(&o);
    assert_true(cluster_until_ready(t.c, 10000));
    t.r = reader_new(t.c, READER_NODE);
    write_certified(&t, 3);
    world_run(t.c->w, 200);
    t.liar = (unsigned)cluster_leader(t.c);
    t.honest = (BIT(o.n) - 1) & ~BIT(t.liar);
    t.a = (t.liar + 1) % o.n;
    t.b = (t.liar + 2) % o.n;
    t.d = (t.liar + 3) % o.n;
    return t;
}

void bed_done(struct bed *t)
{
    reader_free(t->r);
    cluster_free(t->c);
}

bool has_writes(const struct bed *t, unsigned i)
{
    for (unsigned k = 0; k < t->written; k++) {
        char key[16], value[16];

        snprintf(key, sizeof key, "w%u", k);
        snprintf(value, sizeof value, "v%u", k);
        if (strcmp(cluster_value(t->c, i, key), value) != 0)
            return false;
    }
    return true;
}

bool votes(const struct bed *t, unsigned members, uint64_t ms)
{
    for (uint64_t end = world_time(t->c->w) + ms; world_time(t->c->w) < end;) {
        bool all = true;

        world_run(t->c->w, 50);
        for (unsigned i = 0; i < t->c->n; i++) {
            const struct mk_group *g = cluster_group(t->c, i);

            all = all && ((members & BIT(i)) == 0 || (mk_group_settled(g) && !g->rejoin.sign_wait &&
                                                      !g->seals.paused && has_writes(t, i)));
        }
        if (all)
            return true;
    }
    return false;
}

void goes_on(struct bed *t, unsigned members)
{
    write_certified(t, 2);
    assert_true(votes(t, members, PATIENCE_MS));
}

void remove_liar(struct bed *t)
{
    assert_true(cluster_remove(t->c, t->honest, BIT(t->liar), 0, PATIENCE_MS));
    goes_on(t, t->honest);
}

/* --- lies ------------------------------------------------------------------------------------- */

struct mk_group *liar_of(struct bed *t)
{
    t->c->deceived = true;
    t->c->rogues |= BIT(t->liar);
    return ((struct process *)world_state(t->c->w, t->liar))->group;
}

void append_to(struct bed *t, unsigned to, enum mk_entry_type type, struct mk_bytes bytes,
               uint64_t jump)
{
    const struct mk_consensus *theirs = cluster_group(t->c, to)->drive.raft;
    struct mk_message m = {.kind = MK_MSG_APPEND,
                           .term = mk_consensus_term(theirs) + jump,
                           .index = mk_consensus_last(theirs),
                           .index_term = mk_consensus_last_term(theirs),
                           .commit = mk_consensus_last(theirs) + 1,
                           .n = 1};
    struct mk_member_message msg = {.tag = mk_member_message_Raft};
    struct mk_log log = {.first = m.commit};
    struct mk_buf b = {0};

    mk_log_append(&log, (struct mk_entry){m.term, type, mk_blob_new(bytes.p, bytes.n)});
    mk_message_encode(&m, &log, &b);
    msg.u.raft = mk_buf_bytes(&b);
    assert_true(mk_member_send(mk_member_of_peer(liar_of(t), &t->c->peers[to]), &msg));
    world_run(t->c->w, 10);
    /* Again, since a commit counts only up to what is stored. */
    mk_member_send(mk_member_of_peer(liar_of(t), &t->c->peers[to]), &msg);
    world_run(t->c->w, 10);
    mk_log_done(&log);
    mk_buf_done(&b);
}

void log_to(struct bed *t, unsigned to, const struct mk_logged *e, uint64_t jump)
{
    struct mk_buf b = {0};

    mk_buf_put_u8(&b, MK_ENTRY_MARK);
    mk_encode(&b, &mk_logged_type, e);
    if (world_uses_simplex()) {
        const struct mk_sx_input in = {cluster_group(t->c, to)->order.committed,
                                       MK_BYTES(b.p + 1, b.n - 1)};

        assert_true(mk_sx_send(mk_member_of_peer(liar_of(t), &t->c->peers[to]),
                               &(struct mk_sx_message){mk_sx_message_Input, .u.input = in}));
        world_run(t->c->w, 20);
    } else {
        append_to(t, to, MK_ENTRY_COMMAND, mk_buf_bytes(&b), jump);
    }
    mk_buf_done(&b);
}

void liar_falls_silent(struct bed *t)
{
    struct mk_group *g = liar_of(t);

    if (world_uses_simplex()) { /* it keeps its links, as a restored member does at first */
        g->restored.listens = true;
        g->restored.until_ns = UINT64_MAX;
        return;
    }
    mk_snap_take_stop(g);
    mk_drive_close(g);
    mk_drive_init(g);
    g->life.state = MK_GROUP_OUTSIDE;
    g->drive.role = MK_ROLE_FOLLOWER;
}

void give_each_another_log(struct bed *t)
{
    liar_falls_silent(t);
    for (unsigned i = 0; i < t->c->roster.peers.n; i++)
        if (i != t->liar)
            log_to(t, i, &(struct mk_logged){.tag = mk_logged_Check, .u.check = {100 + i}}, 0);
}

void is_stuck(struct bed *t)
{
    struct call x = {0};

    reader_start(t->r, &x, "set stuck 1", MK_WANT_CERTIFIED, 3000);
    assert_int_not_equal(reader_finish(t->r, &x), 0);
}
