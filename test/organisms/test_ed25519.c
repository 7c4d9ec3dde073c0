/* test_ed25519.c - every path that verifies Ed25519 accepts the same edge cases, the first time and
 * again. Replicas that disagreed about one signature would part. The messages are spelt out as the
 * specification has them. */
#include "ed25519_edges.h"
#include "twins.h"
#include "unit.h"

#include "chronicle/envelope.h"
#include "chronicle/log.h"
#include "collections/certificate.h"
#include "state/writes.h"
#include "tickets/quorum.h"

#include <sodium.h>

extern const struct coa_service chronicle_service;

static const struct mk_id deployment = {{7}};
static struct twins *chronicle;

struct attempt {
    struct edge edge;
    struct mk_peer peer;
    uint64_t number; /* another for each case */
    bool due;        /* the verdict of the rule */
};

static struct mk_buf message_of(const char *tag, const struct mk_id *id)
{
    struct mk_buf m = {0};

    mk_buf_put_str(&m, tag);
    if (id != NULL)
        mk_buf_put(&m, id->b, sizeof id->b);
    return m;
}

/** Frees the message. */
static struct mk_signature attempt_sign(struct attempt *x, struct mk_buf *message)
{
    struct mk_signature s;

    x->due = edge_sign(&s, x->edge, mk_buf_bytes(message));
    mk_buf_done(message);
    return s;
}

/* What the released builds ask, after checks that refuse nothing more in libsodium 1.0.18. */
static bool by_libsodium(struct attempt *x)
{
    struct mk_buf m = message_of("sodium", NULL);
    const struct mk_signature s = attempt_sign(x, &m);

    return crypto_sign_verify_detached(s.b, (const uint8_t *)"sodium", 6, x->peer.b) == 0;
}

static bool by_itself(struct attempt *x)
{
    struct mk_buf m = message_of("plain", NULL);
    const struct mk_signature s = attempt_sign(x, &m);

    return mk_verify(&x->peer, MK_BYTES("plain", 5), &s) == 0;
}

static bool as_record(struct attempt *x)
{
    struct mk_buf m = message_of("test.v1", &deployment);
    const struct mk_signature s = attempt_sign(x, &m);

    return mk_verify_record(&x->peer, "test.v1", &deployment, MK_BYTES("", 0), &s) == 0;
}

static bool in_ticket(struct attempt *x)
{
    const struct mk_roster roster = {.epoch = 1, .peers = {&x->peer, 1}};
    struct mk_buf m = message_of("ticket", NULL);
    const struct mk_peer_signature s = {x->peer, attempt_sign(x, &m)};

    return mk_quorum_check(&roster, NULL, MK_BYTES("ticket", 6), &s, 1, NULL) == 0;
}

static bool in_certificate(struct attempt *x)
{
    const struct mk_roster roster = {.epoch = 1, .peers = {&x->peer, 1}};
    struct mk_peer_signature s = {x->peer};
    const struct mk_certificate c = {{.epoch = 1}, {&s, 1}};
    struct mk_buf m = message_of("mosaik.head.v1", NULL);
    int rv;

    mk_encode(&m, &mk_head_type, &c.head);
    s.signature = attempt_sign(x, &m);
    rv = mk_certificate_check(&c, &roster, NULL);
    assert_int_equal(mk_head_verify(&c.head, &x->peer, &s.signature), rv);
    return rv == 0;
}

static struct mk_id write_digest(const struct mk_signed_write *w)
{
    const struct mk_write_command *c = w->commands.v;
    const struct mk_id command = mk_hash(c->command);
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, w->sender.b, sizeof w->sender.b);
    mk_hasher_put_u64le(&h, w->barrier);
    mk_hasher_put_u64le(&h, c->session);
    mk_hasher_put_u64le(&h, c->number);
    mk_hasher_put_u64le(&h, c->end_ms);
    mk_hasher_put(&h, command.b, sizeof command.b);
    return mk_hasher_end(&h);
}

static bool state_takes(struct mk_state *s, const struct mk_logged *e)
{
    struct mk_applied applied;
    struct mk_buf b = {0};

    mk_buf_put_u8(&b, 0);
    mk_encode(&b, &mk_logged_type, e);
    mk_state_apply(s, mk_state_index(s) + 1, mk_buf_bytes(&b), &applied);
    mk_buf_done(&b);
    return !applied.refused;
}

static bool in_signed_write(struct attempt *x)
{
    static const uint64_t raft_ids[] = {1, 2, 3};
    const struct mk_roster *roster = &chronicle->roster;
    const struct mk_write_command command = {1, 1, 1, MK_BYTES("x", 1)};
    struct mk_logged e = {mk_logged_Write,
                          .u.write = {.commands = {&command, 1}, .sender = x->peer}};
    struct mk_state *s =
        mk_state_new(&(struct mk_state_options){.deployment = roster->deployment,
                                                .roster = roster,
                                                .trust = {MK_TRUST_MAJORITY, 1},
                                                .machine = twins_machine(chronicle)});
    struct mk_buf m = message_of("mosaik.write.v1", &roster->deployment);
    const struct mk_id digest = write_digest(&e.u.write);
    bool taken;

    mk_buf_put(&m, digest.b, sizeof digest.b);
    e.u.write.signature = attempt_sign(x, &m);
    assert_true(state_takes(
        s, &(struct mk_logged){mk_logged_Genesis, .u.genesis = {.deployment = roster->deployment,
                                                                .roster = *roster,
                                                                .raft_ids = {raft_ids, 3}}}));
    taken = state_takes(s, &e);
    mk_state_free(s);
    return taken;
}

static bool chronicle_takes(const struct chronicle_command *c)
{
    return twins_send(chronicle, &chronicle->stranger, &chronicle_command_type, c) == 0;
}

static bool in_entry(struct attempt *x)
{
    const struct mk_id *module = &chronicle->example.start.deployment;
    struct chronicle_command c = {.u.append = {{chronicle_kind_Other, .u.other = {MK_STR("t")}},
                                               .author = x->peer,
                                               .author_nonce = x->number}};
    struct chronicle_entry e = {.kind = c.u.append.kind, .author = x->peer, x->number};
    struct mk_buf m = {0};
    bool taken;

    chronicle_draft_message(&m, &c.u.append, module);
    e.author_signature = c.u.append.author_signature = attempt_sign(x, &m);
    taken = chronicle_takes(&c);
    assert_int_equal(chronicle_entry_check(&e, module, NULL) == 0, taken);
    return taken;
}

static bool in_batch(struct attempt *x)
{
    const struct mk_id *module = &chronicle->example.start.deployment;
    const struct chronicle_item item = {{chronicle_kind_Other, .u.other = {MK_STR("t")}},
                                        .author_nonce = x->number};
    struct chronicle_command c = {chronicle_command_AppendBatch,
                                  .u.append_batch = {x->peer, .items = {&item, 1}}};
    struct mk_buf m = message_of("chronicle.batch.v1", module);
    struct chronicle_entry e = {0};
    struct chronicle_tree tree;
    struct chronicle_draft d;
    bool taken;

    chronicle_tree_build(&tree, c.u.append_batch.items);
    mk_buf_put_u64le(&m, 0);
    mk_buf_put_u64le(&m, 1);
    mk_buf_put(&m, tree.nodes, sizeof *tree.nodes);
    c.u.append_batch.signature = attempt_sign(x, &m);
    taken = chronicle_takes(&c);
    d = chronicle_envelope_of(&c.u.append_batch, &tree, 0, module, &chronicle->example.arena);
    e = (struct chronicle_entry){.kind = d.kind, .payload = d.payload, d.author, d.author_nonce};
    assert_int_equal(chronicle_entry_unbatch(&e, module), taken);
    return taken;
}

struct path {
    bool (*accepts)(struct attempt *x);
};

/* In the second round the cache holds the good ones. A machine takes a nonce once, so there the
 * reader after it has that part. */
static void test_path(void **state)
{
    const struct path *path = *state;
    unsigned mixed_good = 0, cofactored_only = 0;

    chronicle = twins_open(&chronicle_service, NULL);
    for (unsigned n = 0; n < 2 * EDGE_CASES; n++) {
        const struct edge e = edge_case(n / 2);
        struct attempt x = {e, edge_peer(e), n};
        bool accepted = path->accepts(&x);

        if (accepted != x.due)
            fail_msg("case %u is %s", n / 2, accepted ? "accepted" : "refused");
        mixed_good += accepted && e.i > 0 && e.j > 0;
        cofactored_only += !accepted && !e.small_a && !e.small_r && e.form == EDGE_CANONICAL;
    }
    assert_true(mixed_good >= 8 && cofactored_only >= 8);
    assert_true(twins_close(chronicle));
}

#define PATH(f)                                                      \
    {                                                                \
        "edge cases " #f, test_path, .initial_state = &(struct path) \
        {                                                            \
            f                                                        \
        }                                                            \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        PATH(by_libsodium),   PATH(by_itself),       PATH(as_record), PATH(in_ticket),
        PATH(in_certificate), PATH(in_signed_write), PATH(in_entry),  PATH(in_batch),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
