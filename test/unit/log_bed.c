/* log_bed.c - see the header. */
#include "log_bed.h"

#include "base/assert.h"
#include "base/protocol.h"

#include <stdlib.h>

const struct mk_surface_spec log_bed_specs[BED_SURFACES] = {
    {MK_SURFACE_MAP, "map", &mk_u8_type, &mk_u8_type, 2, 0, 0},
    {MK_SURFACE_SET, "set", NULL, &mk_u8_type, 2, 0, 0},
    {MK_SURFACE_CELL, "cell", NULL, &mk_u8_type, 2, 0, 0},
    {MK_SURFACE_QUEUE, "queue", &mk_u8_type, &mk_u8_type, 2, 0, 2},
    {MK_SURFACE_VEC, "vec", NULL, &mk_u8_type, 2, 0, 0},
    {MK_SURFACE_STREAM, "stream", NULL, &mk_u8_type, 2, 0, 0},
};

static void bed_compare(struct log_bed *b)
{
    struct mk_buf ours = {0}, theirs = {0};

    mk_state_snapshot(b->s, &ours);
    mk_state_snapshot(b->twin, &theirs);
    MK_ASSERT(mk_bytes_eq(mk_buf_bytes(&ours), mk_buf_bytes(&theirs)));
    MK_ASSERT(mk_state_restore(b->twin, mk_buf_bytes(&theirs), NULL) == 0);
    MK_ASSERT(mk_state_waits_for(b->s) == mk_state_waits_for(b->twin));
    mk_buf_done(&ours);
    mk_buf_done(&theirs);
}

static void bed_apply(struct log_bed *b, const struct mk_logged *e)
{
    uint64_t index = mk_state_index(b->s) + 1;
    struct mk_buf entry = {0};
    struct mk_applied applied;

    mk_buf_put_u8(&entry, MK_ENTRY_MARK);
    mk_encode(&entry, &mk_logged_type, e);
    mk_arena_done(&b->arena);
    mk_state_apply(b->s, index, mk_buf_bytes(&entry), &applied);
    if (e->tag == mk_logged_Execute)
        MK_ASSERT(mk_decode(&b->outcome, &mk_outcome_type, applied.outcome, &b->arena, NULL) == 0);
    if (b->twin != NULL) {
        mk_state_apply(b->twin, index, mk_buf_bytes(&entry), &applied);
        bed_compare(b);
    }
    mk_buf_done(&entry);
}

static struct mk_state *bed_state(struct log_bed *b, struct mk_machine *m)
{
    if (m == NULL)
        m = mk_collections_machine_new("bed", 1, log_bed_specs, BED_SURFACES);
    return mk_state_new(&(struct mk_state_options){.roster = &b->roster, .machine = m});
}

static int bed_order(const void *a, const void *b)
{
    const struct mk_key *x = a, *y = b;

    return mk_peer_cmp(&x->peer, &y->peer);
}

void log_bed_open(struct log_bed *b, uint16_t level, struct mk_machine *twin)
{
    static const uint64_t ids[3] = {1, 2, 3};

    *b = (struct log_bed){.roster = {.epoch = 1, .peers = {b->peers, 3}}};
    for (uint8_t i = 0; i < 3; i++)
        mk_key_from_seed(&b->keys[i], (uint8_t[32]){i});
    qsort(b->keys, 3, sizeof b->keys[0], bed_order);
    for (unsigned i = 0; i < 3; i++)
        b->peers[i] = b->keys[i].peer;
    b->s = bed_state(b, NULL);
    b->twin = bed_state(b, twin);
    bed_apply(b, &(struct mk_logged){.tag = mk_logged_Genesis,
                                     .u.genesis = {.roster = b->roster,
                                                   .raft_ids = {ids, 3},
                                                   .default_operator = {true, b->peers[2]}}});
    log_bed_level(b, level);
}

void log_bed_close(struct log_bed *b)
{
    mk_state_free(b->s);
    mk_state_free(b->twin);
    mk_buf_done(&b->command);
    mk_arena_done(&b->arena);
    for (unsigned i = 0; i < 3; i++)
        mk_key_done(&b->keys[i]);
}

void log_bed_level(struct log_bed *b, uint16_t level)
{
    for (uint16_t at = mk_state_level(b->s); at < level;)
        bed_apply(b, &(struct mk_logged){.tag = mk_logged_Level, .u.level = {++at}});
}

void log_bed_revise(struct log_bed *b)
{
    log_bed_level(b, MK_PROTOCOL_REVISIONS);
    bed_apply(b, &(struct mk_logged){.tag = mk_logged_Revise, .u.revise = {MK_STR("bed"), 1}});
}

void log_bed_advance(struct log_bed *b, unsigned member, uint64_t unix_ms)
{
    struct mk_advance a = {.peer = b->peers[member], .unix_ms = unix_ms};
    struct mk_buf message = {0};

    mk_buf_put_str(&message, "mosaik.time.v1");
    mk_buf_put(&message, MK_ZERO_ID.b, sizeof MK_ZERO_ID.b);
    mk_buf_put_u64le(&message, unix_ms);
    mk_sign(&b->keys[member], mk_buf_bytes(&message), &a.signature);
    mk_buf_done(&message);
    bed_apply(b, &(struct mk_logged){.tag = mk_logged_Advance, .u.advance = a});
}

int log_bed_execute(struct log_bed *b, unsigned sender, struct mk_bytes command)
{
    struct mk_execute x = {.sender = b->peers[sender],
                           .session = b->sessions[sender],
                           .number = ++b->numbers[sender],
                           .command = command};
    struct mk_bytes kept;

    if (mk_state_look(b->s, &x.sender, x.session, x.number, &kept) != MK_SESSION_NEW) {
        x.session = ++b->sessions[sender]; /* the last one has expired */
        x.number = b->numbers[sender] = 1;
    }
    bed_apply(b, &(struct mk_logged){.tag = mk_logged_Execute, .u.execute = x});
    return -(int)b->outcome.status;
}

int log_bed_write(struct log_bed *b, unsigned surface, const struct mk_op *op)
{
    mk_buf_clear(&b->command);
    mk_collection_command_put(&b->command, &log_bed_specs[surface], op);
    return log_bed_execute(b, 0, mk_buf_bytes(&b->command));
}

static int bed_request(struct log_bed *b, unsigned sender, const struct mk_type *t, void *ret)
{
    int rv = log_bed_execute(b, sender, mk_buf_bytes(&b->command));

    MK_ASSERT(rv != 0 || mk_decode(ret, t, b->outcome.answer, &b->arena, NULL) == 0);
    return rv;
}

int log_bed_commit(struct log_bed *b, struct mk_txn *t)
{
    int rv;

    mk_buf_clear(&b->command);
    rv = mk_txn_command_put(&b->command, t, NULL);
    mk_txn_free(t);
    return rv != 0 ? rv : bed_request(b, 0, &mk_txn_result_type, &b->result);
}

int log_bed_lease(struct log_bed *b, unsigned sender, enum mk_request_tag tag, uint64_t number)
{
    struct mk_request r = {.tag = tag, .u.ttl = {number}};

    if (tag == mk_request_Grant)
        r.u.grant.ttl_ms = (uint32_t)number;
    mk_buf_clear(&b->command);
    mk_request_put(&b->command, &r);
    return bed_request(b, sender, &mk_lease_answer_type, &b->leases);
}
