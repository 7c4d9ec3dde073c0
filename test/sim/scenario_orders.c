/* A liar that takes part in a removal (spec/trust.md, "Removal"): what it says in the conversation
 * chooses no roster, and holds no member up. */
#include "cluster.h"
#include "group/core/core.h"
#include "group/raft/frozen/removal_int.h"
#include "group/simplex/driver_int.h"
#include "raft_only.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BIT(i) (1u << (i))
#define PATIENCE_MS 40000u

static struct cluster *committee(struct cluster_options o)
{
    struct cluster *c;

    o.n = 4;
    o.trust = MK_TRUST_MAJORITY;
    c = cluster_new(&o);
    assert_true(cluster_until_ready(c, 10000));
    assert_true(cluster_write_many(c, 3));
    assert_true(cluster_until_certified(c, 10000));
    return c;
}

static void ask_three(struct cluster *c, struct cluster_owner v[3])
{
    for (unsigned i = 0; i < 3; i++) {
        cluster_owner_ask(c, &v[i], MK_REMOVAL_ASK);
        world_run(c->w, 10);
    }
}

/* The owners replace a member that is dead. The liar says that the sealed point is a Propose of a
 * roster with keys of its own, which they would have to complete first. */
static void test_one_members_word_chooses_no_roster(void **state)
{
    struct cluster *c = committee((struct cluster_options){.seed = 1, .spares = 3});
    const unsigned liar = 2, dead = 3;
    const struct mk_peer own[] = {c->peers[liar], c->peers[5], c->peers[6]};
    const struct mk_roster forged = {c->deployment, 2, mk_roster_id(&c->roster), {own, 3}};
    struct cluster_owner v[3];
    const struct mk_roster_change *draft = NULL;

    (void)state;
    world_on_step(c->w, NULL, NULL);
    world_crash(c->w, dead);
    for (unsigned i = 0; i < 3; i++)
        v[i] = (struct cluster_owner){i, BIT(dead), BIT(4), .declines = true};
    while (v[0].step != MK_REMOVAL_PROPOSED || v[liar].step != MK_REMOVAL_PROPOSED)
        ask_three(c, v);
    for (unsigned k = 0; draft == NULL; k++) {
        assert_in_range(k, 0, 300);
        for (unsigned i = 0; i < liar; i++)
            mk_talk_party(cluster_group(c, i)->removal, &c->peers[liar])->stance.proposed =
                (struct mk_opt_order_roster){true, forged};
        for (unsigned i = 0; i < liar; i++) {
            v[i].declines = k == 0;
            cluster_owner_ask(c, &v[i], MK_REMOVAL_ASK);
        }
        if (k == 1) /* it confirms what they have */
            mk_agree_confirm(cluster_group(c, liar)->removal,
                             &cluster_group(c, 0)->removal->record.confirmed.v);
        world_run(c->w, 2);
        draft = mk_state_draft(cluster_group(c, 0)->st);
    }
    assert_true(mk_roster_has(&draft->roster, &c->peers[4]));
    assert_false(mk_roster_has(&draft->roster, &c->peers[5]));
    cluster_free(c);
}

static void swallow(struct mk_conv *c, struct mk_bytes bytes)
{
    mk_conv_consumed(c, bytes.n);
}

static void ignore_close(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)c;
    (void)close;
    (void)detail;
}

static unsigned accept_and_swallow(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                   char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = swallow, .closed = ignore_close};

    (void)s;
    (void)first;
    detail[0] = 0;
    c->cbs = &cbs;
    return 0;
}

/* The liar is the first source, and its snapshot never ends. true: it was asked for a chunk. */
static bool trickle(struct mk_removal *r, const struct mk_peer *liar, const struct mk_sealed *s)
{
    static const uint8_t zeros[MK_SNAP_CHUNK];
    struct mk_party *p = mk_talk_party(r, liar);

    for (unsigned i = 0; p != NULL && i < r->n_parties; i++) {
        if (r->parties[i] == p) {
            r->parties[i] = r->parties[0];
            r->parties[0] = p;
            p->stance.record.decision.some = true;
        }
    }
    if (r->rebuild.step != MK_REBUILD_FETCHING || !mk_peer_eq(&r->rebuild.source, liar))
        return false;
    mk_rebuild_received(p, &(struct mk_removal_message){
                               mk_removal_message_Chunk,
                               .u.chunk = {*s, r->rebuild.chunk, false, {zeros, sizeof zeros}}});
    return true;
}

/* A member whose signature is needed lacks the log. Returns how many chunks it took of the liar. */
static unsigned chunks_before_the_change(bool liar_leaves)
{
    struct cluster *c = committee((struct cluster_options){.seed = 2, .snapshot_entries = 16});
    const unsigned liar = (unsigned)cluster_leader(c), behind = (liar + 1) % 4;
    struct cluster_owner v[3];
    struct mk_sealed_copy snapshot;
    struct mk_sealed sealed;
    unsigned chunks = 0;

    mk_net_served(cluster_process(c, liar)->net, "removal")->accept = accept_and_swallow;
    world_crash(c->w, behind);
    assert_true(cluster_write_many(c, 40));
    world_run(c->w, 500);
    assert_true(mk_fact_get_sealed(cluster_group(c, liar), &snapshot, FACT_SNAPSHOT_SEALS));
    sealed = mk_sealed_of(&snapshot);
    world_on_step(c->w, NULL, NULL);
    for (unsigned i = 0; i < 3; i++) {
        v[i] = (struct cluster_owner){(liar + 1 + i) % 4, liar_leaves ? BIT(liar) : 0};
        if (v[i].i != behind)
            mk_group_fail(cluster_group(c, v[i].i), MK_ENOTSUP, "a liar logged an unknown level");
    }
    mk_group_fail(cluster_group(c, liar), MK_ENOTSUP, "it gives its log to nobody");
    world_restart(c->w, behind);
    for (uint64_t end = world_time(c->w) + PATIENCE_MS; v[0].step != MK_REMOVAL_DONE;) {
        assert_true(world_time(c->w) < end);
        ask_three(c, v);
        if (trickle(cluster_group(c, behind)->removal, &c->peers[liar], &sealed)) {
            chunks++;
            world_run(c->w, 2000);
        }
    }
    cluster_free(c);
    return chunks;
}

static void test_an_endless_snapshot_holds_no_signer_up(void **state)
{
    (void)state;
    assert_int_not_equal(chunks_before_the_change(false), 0);
    assert_int_equal(chunks_before_the_change(true), 0);
}

/* Under Simplex a member says only which roster its owner wants, and signs that. */
static void test_a_false_confirmation_does_not_count(void **state)
{
    struct cluster_owner v[3] = {{0, BIT(3)}, {1, BIT(3)}, {2, BIT(3), .declines = true}};
    struct mk_sx_message lie = {mk_sx_message_Wish, .u.wish.is_signed = true};
    struct cluster *c;

    (void)state;
    world_use_simplex(true);
    c = committee((struct cluster_options){.seed = 3});
    for (unsigned k = 0; k < 5; k++)
        ask_three(c, v);
    lie.u.wish.roster = v[0].order;
    mk_sx_send_all(cluster_group(c, 3)->simplex, &lie);
    world_run(c->w, 5000);
    ask_three(c, v);
    assert_int_equal(v[0].step, MK_REMOVAL_CONFIRMED);
    assert_int_equal(mk_group_roster(cluster_group(c, 0))->epoch, 1);
    assert_true(cluster_remove(c, 0x7, BIT(3), 0, PATIENCE_MS));
    cluster_free(c);
    world_use_simplex(false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RAFT_ONLY(test_one_members_word_chooses_no_roster),
        RAFT_ONLY(test_an_endless_snapshot_holds_no_signer_up),
        cmocka_unit_test(test_a_false_confirmation_does_not_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
