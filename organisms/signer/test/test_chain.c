/* test_chain.c - a validator's guard under a chain's clock: whatever is asked, and however often
 * the guard is freed, no two signed duties can be slashed. */
#include "unit.h"

#include "signer/ethereum/eth2.h"

#include <mosaik/values.h>

#define CHAIN_SEEDS 400u
#define CHAIN_STEPS 200u
#define CHAIN_EPOCH_SLOTS 2u

static const struct signer_fork chain_fork = {MK_STR_INIT("fulu")};
static const struct signer_chain chain = {0, 1, CHAIN_EPOCH_SLOTS, 4, {&chain_fork, 1}};

struct life {
    uint64_t random, now_ms;
    struct signer_guard guard;
    struct signer_opt_freed freed;
    struct signer_object done[CHAIN_STEPS];
    size_t n;
};

static uint64_t life_below(struct life *l, uint64_t n)
{
    l->random = l->random * 6364136223846793005u + 1442695040888963407u;
    return (l->random >> 33) % n;
}

static bool chain_surrounds(const struct signer_vote *a, const struct signer_vote *b)
{
    return a->source < b->source && b->target < a->target;
}

/* No two duties of a life are equal. */
static bool chain_is_slashable(const struct signer_object *a, const struct signer_object *b)
{
    if (a->tag != b->tag)
        return false;
    if (a->tag == signer_object_Block)
        return a->u.block.slot == b->u.block.slot;
    return a->u.vote.target == b->u.vote.target || chain_surrounds(&a->u.vote, &b->u.vote) ||
           chain_surrounds(&b->u.vote, &a->u.vote);
}

/* With c NULL it is asked as before the chain was known, for up to 30 epochs ahead. */
static bool life_ask(struct life *l, const struct signer_chain *c)
{
    uint64_t epoch = signer_chain_now(&chain, l->now_ms).epoch + life_below(l, c != NULL ? 4 : 30);
    struct signer_context context = {&MK_ZERO_ID, c, l->now_ms, l->freed.some ? &l->freed.v : NULL};
    struct signer_duty d = {.duty = {signer_object_Block}};

    if (life_below(l, 2) == 0)
        d.duty.u.block = (struct signer_block){epoch * CHAIN_EPOCH_SLOTS + life_below(l, 2), l->n};
    else
        d.duty = (struct signer_object){signer_object_Vote,
                                        .u.vote = {.index = l->n,
                                                   .source = mk_sub_sat(epoch, life_below(l, 8)),
                                                   .target = epoch}};
    if (signer_duty_judge(NULL, &l->guard, &d, &context) != NULL)
        return false;
    for (size_t i = 0; i < l->n; i++)
        assert_false(chain_is_slashable(&l->done[i], &d.duty));
    l->done[l->n++] = d.duty;
    return true;
}

/* The history goes through an interchange file, as the operator's does. */
static bool life_free(struct life *l)
{
    struct signer_moment horizon = signer_chain_horizon(&chain, l->now_ms);
    struct signer_history history;
    struct mk_buf json = {0};

    mk_buf_printf(&json,
                  "{\"metadata\":{\"interchange_format_version\":\"5\",\"genesis_validators_root\":"
                  "\"0x%064d\"},\"data\":[",
                  0);
    for (const struct signer_object *o = l->done; o < l->done + l->n; o++) {
        if (o->tag == signer_object_Block)
            mk_buf_printf(&json, "{\"signed_attestations\":[],\"signed_blocks\":[{\"slot\":%u}]",
                          (unsigned)o->u.block.slot);
        else
            mk_buf_printf(&json,
                          "{\"signed_blocks\":[],\"signed_attestations\":[{\"source_epoch\":%u,"
                          "\"target_epoch\":%u}]",
                          (unsigned)o->u.vote.source, (unsigned)o->u.vote.target);
        mk_buf_put_str(&json, ",\"pubkey\":\"0x6b\"},");
    }
    mk_buf_put_str(&json,
                   "{\"pubkey\":\"0x6b\",\"signed_blocks\":[],\"signed_attestations\":[]}]}");
    assert_int_equal(signer_history_parse(&history, mk_buf_bytes(&json), &MK_ZERO_ID,
                                          MK_BYTES("k", 1), horizon, NULL),
                     0);
    mk_buf_done(&json);
    if (signer_guard_free(&l->freed, &l->guard, &history, &chain, l->now_ms) != NULL)
        return false;
    signer_guard_lower(&l->guard, &l->freed.v, horizon);
    return true;
}

static void test_freeing_never_lets_a_slashable_duty_through(void **state)
{
    unsigned refused = 0, below_the_lock[2] = {0};

    (void)state;
    for (uint64_t seed = 1; seed <= CHAIN_SEEDS; seed++) {
        struct life l = {seed};

        for (unsigned step = 0; step < CHAIN_STEPS; step++) {
            uint64_t what = life_below(&l, 20);
            const struct signer_object *last = &l.done[l.n];

            l.now_ms += life_below(&l, 1000);
            if (what == 0)
                refused += !life_free(&l);
            else if (life_ask(&l, what == 1 ? NULL : &chain))
                below_the_lock[last->tag] += last->tag == signer_object_Block
                                                 ? last->u.block.slot < l.freed.v.locked.slot.v
                                                 : last->u.vote.target < l.freed.v.locked.target.v;
        }
    }
    assert_true(refused > 0 && below_the_lock[0] > 0 && below_the_lock[1] > 0);
}

/* Stored logs replay by these rows. A change of chains/public.h needs a new revision. */
static void test_each_revision_keeps_its_public_networks(void **)
{
    static const struct {
        const char *root;
        uint64_t gloas;
        const char *first_rows; /* their hash, as release 0.7.0 has them */
    } networks[] = {
        {"4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95", 505600,
         "07cf7911657fbffe349dab350a2100d6a67942cd9647e4c579879340e9704e71"},
        {"d8ea171f3c94aea21ebc42a1ed61052acf3f9209c00e4efbaaddac09ed9b8078", 353024,
         "7a5c898c1cbc0d87517e8a95241e883da6377e8c82a964bc69b9d4072a46d232"},
        {"212f13fc4df078b6cb7db228f1c8307566dcecf900867401a92023d7ba99cb5f", 143616,
         "3b79c70475f928c522d8b92a4f718cbf5599feeac7da0d0a32393794d4ef7166"},
        {"f5dcb5564e829aab27264b9becd5dfaa017085611224cb3036f573368dbb9d47", SIGNER_UNDATED,
         "711de86485b0b93830f3a41e2ea4112c5ad46bc6719118c24c9523136b7db7a8"},
        {"9d642dac73058fbf39c0ae41ab1e34e4d889043cb199851ded7095bc99eb4c1e", SIGNER_UNDATED,
         "2e94af159eda0ebc18f632e04110c3295f17642447980b04df4f20f901133daf"},
    };

    for (size_t i = 0; i < MK_COUNT(networks); i++) {
        const uint64_t epoch = networks[i].gloas;
        const struct signer_chain *before, *after;
        struct signer_b4 fulu, gloas;
        struct mk_id root, hash;

        assert_int_equal(mk_id_unhex(&root, mk_str_of(networks[i].root)), 0);
        before = signer_chain_builtin(&root, SIGNER_REVISION_GLOAS - 1);
        after = signer_chain_builtin(&root, SIGNER_REVISION_GLOAS);
        hash = mk_hash_value("", NULL, &signer_chain_type, before);
        assert_string_equal(MK_HEX(&hash), networks[i].first_rows);
        assert_int_equal(after->forks.v[SIGNER_FORM_GLOAS].epoch, epoch);
        assert_null(signer_chain_check_for(before, &root));
        assert_null(signer_chain_check_for(after, &root));
        if (epoch == SIGNER_UNDATED)
            continue;
        fulu = after->forks.v[SIGNER_FORM_FULU].version;
        gloas = after->forks.v[SIGNER_FORM_GLOAS].version;
        assert_true(signer_version_fits(before, fulu, epoch) &&
                    signer_version_fits(before, gloas, epoch - 1));
        assert_true(signer_version_fits(after, fulu, epoch - 1) &&
                    signer_version_fits(after, gloas, epoch));
        assert_false(signer_version_fits(after, fulu, epoch) ||
                     signer_version_fits(after, gloas, epoch - 1));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_freeing_never_lets_a_slashable_duty_through),
        cmocka_unit_test(test_each_revision_keeps_its_public_networks)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
