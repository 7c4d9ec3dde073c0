/* state_bed.c - see state_bed.h. */
#include "state_bed.h"

#include "toy.h"

#include <string.h>

const struct mk_retention *retain;

struct mk_state *state_of(struct bed *b)
{
    return mk_state_new(
        &(struct mk_state_options){.deployment = b->deployment,
                                   .stable_id = MK_UNIVERSE,
                                   .roster = &b->roster,
                                   .machine = toy_new(),
                                   .retain = retain != NULL ? *retain : (struct mk_retention){0},
                                   .seed = 9});
}

struct bed *bed_new(void)
{
    struct bed *b = mk_alloc(sizeof *b);

    for (unsigned i = 0; i < 3; i++) {
        uint8_t seed[32] = {(uint8_t)(i + 1)};
        unsigned at = i;

        mk_key_from_seed(&b->keys[i], seed);
        for (; at > 0 && mk_peer_cmp(&b->keys[at - 1].peer, &b->keys[at].peer) > 0; at--) {
            struct mk_key t = b->keys[at];

            b->keys[at] = b->keys[at - 1];
            b->keys[at - 1] = t;
        }
    }
    for (unsigned i = 0; i < 3; i++)
        b->peers[i] = b->keys[i].peer;
    b->sender = b->peers[0];
    b->deployment = mk_id_of_text(MK_STR("deployment"));
    b->roster = (struct mk_roster){.deployment = b->deployment, .epoch = 1};
    b->roster.peers = (struct mk_peers){b->peers, 3};
    b->s = state_of(b);
    return b;
}

void bed_free(struct bed *b)
{
    mk_state_free(b->s);
    mk_free(b);
}

void apply(struct bed *b, const struct mk_logged *e, unsigned frame)
{
    struct mk_buf out = {0};

    mk_buf_put_u8(&out, (uint8_t)frame);
    mk_encode(&out, &mk_logged_type, e);
    mk_state_apply(b->s, ++b->index, mk_buf_bytes(&out), &b->last);
    mk_buf_done(&out);
}

void found(struct bed *b)
{
    static const uint64_t ids[3] = {11, 12, 13};
    struct mk_logged e = {
        .tag = mk_logged_Genesis,
        .u.genesis = {.deployment = b->deployment, .roster = b->roster, .raft_ids = {ids, 3}}};

    apply(b, &e, 0);
}

void advance(struct bed *b, unsigned who, uint64_t ms, unsigned frame)
{
    struct mk_logged e = {.tag = mk_logged_Advance,
                          .u.advance = {.peer = b->peers[who], .unix_ms = ms}};
    struct mk_buf m = {0};

    mk_buf_put_str(&m, "mosaik.time.v1");
    mk_buf_put(&m, b->deployment.b, 32);
    mk_buf_put_u64le(&m, ms);
    mk_sign(&b->keys[who], mk_buf_bytes(&m), &e.u.advance.signature);
    mk_buf_done(&m);
    apply(b, &e, frame);
}

int execute(struct bed *b, uint64_t session, uint64_t number, const char *text, unsigned frame)
{
    struct mk_logged e = {.tag = mk_logged_Execute,
                          .u.execute = {.sender = b->sender,
                                        .session = session,
                                        .number = number,
                                        .command = MK_BYTES(text, strlen(text))}};
    struct mk_arena arena = {0};
    struct mk_outcome o;

    apply(b, &e, frame);
    assert_int_equal(mk_decode(&o, &mk_outcome_type, b->last.outcome, &arena, NULL), 0);
    mk_arena_done(&arena);
    return -(int)o.status;
}
