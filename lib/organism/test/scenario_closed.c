/* Closed maps and streams (docs/spec/closed.md), on simulated nodes with public journals.
 *
 * One client stores a marker. Another, whom the ACL admits too, sends every kind of request, and
 * every byte that it receives is searched for the marker and for hashes that would confirm it. */
#include "journal_bed.h"
#include "world_int.h"

#include "collections/history.h"
#include "net/net_int.h"
#include "node/client/history.h"
#include "node/code/wire.h"
#include "node/proposals/wire.h"
#include "organism/closed.h"
#include "reader/carried.h"
#include "state/state_int.h"

#include <internal/cause.h>
#include <internal/libc.h>
#include <mosaik/collection.h>
#include <mosaik/read_transaction.h>
#include <mosaik/receipt.h>

#define VICTIM 0u
#define SPY 2u
#define MARKER "the victim's balance is 4711"
#define VARIANTS 64u /* more than any enum of a request has */

/* --- the organism ----------------------------------------------------------------------------- */

enum surface { NAMES, SECRETS, ORDERS, BALANCES, EVENTS, LATER, SURFACES };
enum command { STORE, FAIL, FILL };

#define NOTE_TABLE(F, S) F(S, mk_text, text)
COA_STRUCT(note, "Note", NOTE_TABLE)
#define ORDER_TABLE(F, S) \
    F(S, mk_peer, owner)  \
    F(S, mk_u32, number)
COA_STRUCT(order, "Order", ORDER_TABLE)

static struct mk_surface_spec specs[SURFACES];
static const struct coa_service *services[2]; /* by revision */

static void store_all(struct coa_context *c, const struct mk_peer *owner, const struct note *n)
{
    const struct order order = {*owner, (uint32_t)coa_count(c, EVENTS)};

    coa_set(c, NAMES, &order.number, &order.number);
    coa_set(c, SECRETS, &n->text, n);
    coa_set(c, ORDERS, &order, n);
    coa_set(c, BALANCES, owner, n);
    coa_append(c, EVENTS, n);
    if (c->revision >= 1)
        coa_set(c, LATER, &n->text, n);
}

static int store(struct coa_context *c, const void *input)
{
    store_all(c, c->sender, input);
    return 0;
}

static int fail_with_text(struct coa_context *c, const void *input)
{
    const struct note *n = input;
    char why[100];

    (void)snprintf(why, sizeof why, "%.*s", (int)n->text.n, n->text.p);
    return coa_fail(c, why);
}

static int fill(struct coa_context *c, const void *input)
{
    for (uint32_t i = 0; i < 2500; i++)
        coa_set(c, ORDERS, &(struct order){*c->sender, 1000 + i}, input);
    return 0;
}

/* It moves data that is private into the map that this revision closes. */
static int upgrade(struct coa_context *c, const void *input)
{
    struct mk_id cursor = {{0}};
    struct mk_str key;
    struct note n;

    (void)input;
    while (coa_next(c, SECRETS, &cursor, &key, &n))
        coa_set(c, LATER, &key, &n);
    return 0;
}

static struct mk_machine *machine_new(void)
{
    const struct coa_service *s = services[bed.revision];
    struct mk_machine *m = NULL;

    assert_int_equal(s->machine(&m, &(struct coa_start){.service = s}, NULL), 0);
    return m;
}

static void define(bool closes)
{
    static const struct coa_handler commands[] = {{"Store", &note_type, .rule = store},
                                                  {"Fail", &note_type, .rule = fail_with_text},
                                                  {"Fill", &note_type, .rule = fill}};
    static struct mk_surface_spec first[SURFACES];
    static struct coa_organism organisms[2];
    const uint8_t all = closes ? MK_CLOSED : MK_OPEN, own = closes ? MK_CLOSED_OWN_KEY : MK_OPEN;
    const struct mk_surface_spec v[SURFACES] = {
        {MK_SURFACE_MAP, "names", &mk_u32_type, &mk_u32_type},
        {MK_SURFACE_MAP, "secrets", &mk_text_type, &note_type, .closed = all},
        {MK_SURFACE_ORDERED, "orders", &order_type, &note_type, .closed = own},
        {MK_SURFACE_MAP, "balances", &mk_peer_type, &note_type, .closed = own},
        {MK_SURFACE_STREAM, "events", NULL, &note_type, .closed = all},
        {MK_SURFACE_MAP, "later", &mk_text_type, &note_type, .closed_since = closes, all}};

    memcpy(specs, v, sizeof v);
    memcpy(first, v, sizeof v);
    first[LATER].closed = first[LATER].closed_since = 0;
    for (uint16_t revision = 0; revision < 2; revision++) {
        organisms[revision] = (struct coa_organism){.type = "bank",
                                                    .revision = revision,
                                                    .specs = revision == 0 ? first : specs,
                                                    .n_specs = SURFACES,
                                                    COA_COMMANDS(commands),
                                                    .upgrade = upgrade};
        assert_int_equal(coa_organism_define(&services[revision], &organisms[revision], NULL), 0);
    }
}

/* --- what the spy receives, and what it must not ---------------------------------------------- */

static struct mk_buf received, forbidden;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's --wrap chooses these names */
int __real_sim_sock_write(struct mk_sock *s, const void *p, size_t n);
int __wrap_sim_sock_write(struct mk_sock *s, const void *p, size_t n);
/* NOLINTEND(bugprone-reserved-identifier) */
int __wrap_sim_sock_write(struct mk_sock *s, const void *p, size_t n)
{
    struct mk_peer to;

    if (sim_sock_vouched(s, &to) == 0 && mk_peer_eq(&to, &bed.clients[SPY].key.peer))
        mk_buf_put(&received, p, n);
    return __real_sim_sock_write(s, p, n);
}

struct secret {
    const char *what;
    struct mk_id hash;
};

static void forbid(const char *what, struct mk_id hash)
{
    for (size_t i = 0; i < forbidden.n / sizeof(struct secret); i++) {
        if (mk_id_eq(&((const struct secret *)(void *)forbidden.p)[i].hash, &hash))
            return;
    }
    if (!mk_id_is_zero(&hash))
        mk_buf_put(&forbidden, &(struct secret){what, hash}, sizeof(struct secret));
}

static bool has_marker(struct mk_bytes b)
{
    return b.n > 0 && memmem(b.p, b.n, MARKER, strlen(MARKER)) != NULL;
}

static void forbid_entries(struct mk_surface *s)
{
    struct mk_bytes key, value;
    struct mk_trie_walk walk;

    mk_trie_walk_begin(&walk, &s->map);
    while (mk_trie_walk_next(&walk, &key, &value)) {
        const struct mk_id parts[] = {mk_hash(key), mk_hash(value)};
        struct mk_hasher h;

        if (!has_marker(value))
            continue;
        mk_hasher_init(&h);
        mk_hasher_put_str(&h, "leaf|");
        mk_hasher_put(&h, parts, sizeof parts);
        forbid("a key's hash", parts[0]);
        forbid("a value's hash", parts[1]);
        forbid("a leaf", mk_hasher_end(&h));
        forbid("a root", mk_trie_root(&s->map));
    }
}

static void forbid_commits(const struct mk_surface *s)
{
    for (uint64_t index = mk_surface_oldest(s); index <= s->index; index++) {
        const struct mk_past *p = mk_history_at(s->history, index - mk_surface_oldest(s));
        const struct mk_id payload = mk_hash(MK_BYTES(p->payload, p->n_payload));
        struct mk_id before;

        if (!has_marker(MK_BYTES(p->payload, p->n_payload)))
            continue;
        assert_int_equal(mk_surface_hash_at(s, index - 1, &before), 0);
        forbid("a payload's hash", payload);
        forbid("a commit hash without a secret",
               mk_commit_hash(&before, index, &s->schema, &payload));
    }
}

static void forbid_state(void)
{
    struct mk_state *s = bed_group(0)->st;

    forbid("the entropy", s->entropy);
    for (unsigned i = 0; i < SURFACES; i++) {
        forbid("a secret digest", mk_state_surface(s, i)->closed.digest);
        forbid_entries(mk_state_surface(s, i));
        forbid_commits(mk_state_surface(s, i));
    }
}

static bool was_received(const void *p, size_t n)
{
    const char *hex = mk_arena_hex(&bed.arena, p, mk_min(n, 8));

    return memmem(received.p, received.n, p, n) != NULL ||
           memmem(received.p, received.n, hex, strlen(hex)) != NULL;
}

/* The kinds of secret that the spy has, with a semicolon after each. */
static const char *leaks(void)
{
    const struct secret *v = (const void *)forbidden.p;
    struct mk_buf found = {0};

    mk_buf_put_str(&found, was_received(MARKER, strlen(MARKER)) ? "the marker; " : "");
    for (size_t i = 0; i < forbidden.n / sizeof *v; i++) {
        if (strstr(mk_buf_text(&found), v[i].what) == NULL &&
            was_received(v[i].hash.b, sizeof v[i].hash.b))
            mk_buf_printf(&found, "%s; ", v[i].what);
    }
    return mk_arena_keep(&bed.arena, &found).p;
}

/* --- ordinary requests ------------------------------------------------------------------------ */

static struct mk_bytes call_of(unsigned tag, const struct mk_type *t, const void *input)
{
    struct mk_buf out = {0};

    mk_put_varint(&out, tag);
    mk_encode(&out, t, input);
    return mk_arena_keep_bytes(&bed.arena, &out);
}

static int execute(unsigned client, enum command command, const char *text)
{
    const struct mk_bytes bytes = call_of(command, &note_type, &(struct note){mk_str_of(text)});

    if (client == VICTIM)
        forbid("a command's hash", mk_hash(bytes));
    return mk_execute_wait(bed.clients[client].bond, NULL, bytes, MK_STEP_CERTIFIED, BED_MS,
                           &bed.arena, &bed.fault);
}

/* `after` is empty, or the encoded key. */
static struct mk_query_result ask_own(unsigned client, enum surface map, struct mk_bytes after)
{
    struct mk_query_result result;
    struct mk_buf query = {0};

    mk_put_varint(&query, ORGANISM_QUERY_OWN + map);
    mk_buf_put_u8(&query, after.n > 0);
    mk_buf_put(&query, after.p, after.n);
    bed_assert(mk_query_ask_wait(bed.clients[client].bond, &result,
                                 &(struct mk_query_request){mk_arena_keep_bytes(&bed.arena, &query),
                                                            MK_QUERY_CERTIFIED, true, BED_MS},
                                 &bed.arena, &bed.fault) == 0);
    assert_true(result.proof.n > 0);
    return result;
}

static int look_up(enum surface map, struct mk_bytes key)
{
    struct mk_buf proof = {0};
    const int rv = mk_collection_prove_wait(bed.clients[SPY].bond, &specs[map], key, 0, BED_MS,
                                            &proof, &bed.fault);

    mk_buf_done(&proof);
    return rv;
}

/* The victim's commits lie between the spy's, so the proof of the spy's would pass over them. */
static void write_together(void)
{
    const struct mk_bytes own = call_of(STORE, &note_type, &(struct note){MK_STR("the spy's")});
    struct mk_buf proof = {0};

    for (unsigned i = 0; i < 3; i++) {
        bed_assert(execute(SPY, STORE, "the spy's") == 0);
        bed_assert(execute(VICTIM, STORE, mk_arena_printf(&bed.arena, MARKER " %u", i)) == 0);
        forbid_state();
    }
    bed_assert(execute(VICTIM, FAIL, MARKER) == MK_EREFUSED);
    if (bed.o.majority)
        bed_assert(mk_execute_proven_wait(bed.clients[SPY].bond, NULL, &proof, own, BED_MS,
                                          &bed.arena, &bed.fault) == 0);
    mk_buf_done(&proof);
    forbid_state();
}

/* --- every kind of request -------------------------------------------------------------------- */

struct filling {
    unsigned variant;
    const struct mk_id *surface;
};

/* A value that names this component wherever it has an id, and has that variant of each enum. */
/* NOLINTNEXTLINE(misc-no-recursion): types are finite */
static void fill_value(uint8_t *out, const struct mk_type *t, const char *name, struct filling f)
{
    const struct mk_reference *r = &bed.references[bed.deployment];
    const struct mk_field *variant = t->n_fields > 0 ? &t->fields[f.variant % t->n_fields] : NULL;

    if (t->kind == MK_KIND_ID)
        memcpy(out,
               strcmp(name, "surface") == 0     ? f.surface
               : strcmp(name, "stable_id") == 0 ? &r->stable_id
                                                : &r->deployment,
               t->size);
    else if (t->kind == MK_KIND_PEER)
        memcpy(out, &bed.clients[SPY].key.peer, t->size);
    else if (t->kind == MK_KIND_U8)
        *out = (uint8_t)(variant != NULL ? variant->tag : f.variant % 8);
    for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < t->n_fields; i++)
        fill_value(out + t->fields[i].offset, t->fields[i].type, t->fields[i].name, f);
    if (t->kind == MK_KIND_ENUM && variant != NULL) {
        assert_true(t->n_fields <= VARIANTS);
        memcpy(out, &variant->tag, sizeof variant->tag);
        fill_value(out + variant->offset, variant->type, variant->name, f);
    }
}

/* Empty if such a value is not valid, as with a list that must have an item. */
static struct mk_bytes request_of(const struct mk_type *t, struct filling f)
{
    uint8_t *value = mk_arena_take(&bed.arena, t->size);

    fill_value(value, t, "", f);
    return mk_validate(t, value, NULL) == 0 ? mk_encode_in(&bed.arena, t, value) : MK_BYTES("", 0);
}

static const struct protocol {
    const char *name;
    const struct mk_type *first, *then;
} protocols[] = {
    {"exec", &mk_exec_hello_type, &mk_exec_request_type},
    {"surface", &mk_surface_hello_type, &mk_lookup_type},
    {"journal", &mk_journal_opening_type},
    {"operate", &mk_operate_type},
    {"history", &mk_history_question_type},
    {"carried", &mk_carried_question_type},
    {"code", &mk_code_request_type},
    {"proposals", &mk_proposal_request_type},
    {"signatures", &mk_gathered_type},
    {"group", &mk_member_message_type, &mk_member_message_type},
    {"roster", &mk_roster_message_type, &mk_roster_message_type},
    {"rosters", &mk_roster_known_type},
    {"room", &mk_room_question_type},
    {"beat", &mk_beat_message_type},
    {"snapshot", &mk_id_type, &mk_member_message_type},
    {"removal", &mk_id_type},
    {"config", &mk_id_type},
    {"status", &mk_id_type},
    /* These know nothing of a component's state, or only repeat one of the above. */
    {"status-of", &mk_id_type},
    {"trace", &mk_id_type},
    {"tickets", &mk_id_type},
    {"discovery", &mk_id_type},
    {"callback", &mk_id_type},
    {"relay", &mk_id_type},
    {"relayed", &mk_id_type},
    {"quote", &mk_id_type},
    {"stream", &mk_id_type},
};

static void on_message(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

static void on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)close, (void)detail;
    *(struct mk_conv **)c->owner = NULL;
}

static struct mk_link *spy_link(unsigned host)
{
    return mk_net_link(bed.clients[SPY].network->net, &bed.peers[host]);
}

static bool has_link(void *host)
{
    return spy_link(*(unsigned *)host) != NULL;
}

static void send_request(unsigned host, const struct protocol *p, struct filling f)
{
    static const struct mk_conv_cbs cbs = {.message = on_message, .closed = on_closed};
    struct mk_conv *c = NULL;

    bed_assert(world_run_until(bed.w, has_link, &host, world_time(bed.w) + BED_MS));
    assert_int_equal(mk_conv_open(spy_link(host), &c, p->name, request_of(p->first, f), &cbs, &c),
                     0);
    if (p->then != NULL)
        (void)mk_conv_send(c, request_of(p->then, f));
    world_run(bed.w, 30);
    if (c != NULL)
        mk_conv_close(c, MK_CLOSE_NONE, NULL);
}

static const struct protocol *protocol_named(const char *name)
{
    for (const struct protocol *p = protocols; p < protocols + MK_COUNT(protocols); p++) {
        if (strcmp(p->name, name) == 0)
            return p;
    }
    fail_msg("a node serves the protocol \"%s\"; add its requests to this test", name);
    return NULL;
}

static void send_raw_requests(unsigned host)
{
    mk_list_each_of (const struct mk_service, s, &bed.nodes[host]->network->net->services, node) {
        const struct protocol *p = protocol_named(s->proto);
        const bool reads = p->first == &mk_surface_hello_type;

        for (unsigned surface = 0; surface < (reads ? SURFACES : 1); surface++) {
            const struct mk_id id = mk_surface_id(&specs[surface], &bed.references[0].stable_id);
            const size_t n = reads                                        ? mk_from_type.n_fields
                             : p->first == &mk_id_type && p->then == NULL ? 1
                                                                          : VARIANTS;

            for (unsigned variant = 0; variant < n; variant++)
                send_request(host, p, (struct filling){variant, &id});
        }
    }
}

static void send_every_request(unsigned host)
{
    struct mk_read_transaction *t = NULL;

    send_raw_requests(host);
    bed_assert(mk_read_begin_wait(bed.clients[SPY].bond, &t,
                                  &(struct mk_read_request){BED_MS, true}, &bed.fault) == 0);
    mk_read_end(t);
}

/* --- tests ------------------------------------------------------------------------------------ */

static bool has_time(void *arg)
{
    (void)arg;
    return mk_state_time_ms(bed_group(0)->st) > 0;
}

static bool is_revised(void *arg)
{
    (void)arg;
    for (unsigned i = 0; i < BED_HOSTS; i++) {
        if ((bed.members >> i & 1) != 0 && mk_state_machine(bed_group(i)->st)->revision == 0)
            return false;
    }
    return true;
}

static void begin(bool majority, bool closes, uint16_t protocol)
{
    define(closes);
    bed_open((struct bed_options){1 + majority, majority, .keepers = BED_ALL_HOSTS,
                                  .snapshot_entries = 24, .protocol = protocol,
                                  .machine = machine_new, .is_public = true, .has_operator = true});
    bed_assert(world_run_until(bed.w, has_time, NULL, BED_MS));
    world_run(bed.w, 2000);
}

static int end(void **state)
{
    (void)bed_close(state);
    for (unsigned i = 0; i < MK_COUNT(services); i++)
        coa_organism_undefine(services[i]);
    memset((void *)services, 0, sizeof services);
    mk_buf_done(&received);
    mk_buf_done(&forbidden);
    return 0;
}

static void restart(unsigned hosts)
{
    for (unsigned i = 0; i < BED_HOSTS; i++) {
        if ((hosts >> i & 1) == 0)
            continue;
        world_crash(bed.w, i);
        world_restart(bed.w, i);
        world_run(bed.w, 3000);
    }
}

static const char *spy_through_a_year(bool majority, bool closes)
{
    struct mk_collection *copy = NULL;

    begin(majority, closes, 0);
    assert_int_equal(mk_collection_open(bed.clients[SPY].bond, &copy, &specs[LATER], NULL, NULL),
                     0);
    write_together();
    send_every_request(0);
    bed.revision = 1;
    restart(BED_ALL_HOSTS);
    bed_assert(world_run_until(bed.w, is_revised, NULL, world_time(bed.w) + BED_MS));
    forbid_state();
    write_together();
    bed_change_roster(BED_ALL_HOSTS & ~8u, MK_TRUST_ALL); /* it keeps its trust */
    write_together();
    send_every_request(4); /* it has its state from a snapshot */
    bed_rotate();
    write_together();
    send_every_request(1);
    bed.deployment = 0; /* the retired one */
    send_raw_requests(1);
    bed.deployment = 1;
    mk_collection_close(copy);
    return leaks();
}

static void test_no_request_shows_a_closed_surface(void **state)
{
    for (unsigned majority = 0; majority < 2; majority++) {
        assert_string_equal(spy_through_a_year(majority, /* closes= */ true), "");
        bed_assert(look_up(NAMES, MK_BYTES("", 1)) == 0);
        for (enum surface map = SECRETS; map < SURFACES; map++) {
            if (map != EVENTS)
                bed_assert(look_up(map, MK_BYTES("", 1)) == MK_EREFUSED &&
                           mk_fault_cause(&bed.fault) == MK_CAUSE_PRIVATE);
        }
        (void)end(state);
    }
}

static void test_the_same_requests_show_an_open_one(void **state)
{
    const char *found = spy_through_a_year(/* majority= */ false, /* closes= */ false);

    (void)state;
    assert_non_null(strstr(found, "the marker"));
    assert_non_null(strstr(found, "a root"));
    assert_non_null(strstr(found, "a leaf"));
    assert_non_null(strstr(found, "a commit hash"));
}

static void test_a_client_reads_only_its_own_entries(void **state)
{
    struct mk_bytes after = {0};
    size_t n = 0, pages = 0;

    (void)state;
    begin(/* majority= */ true, /* closes= */ true, 0);
    write_together();
    for (enum surface map = ORDERS; map <= BALANCES; map++) {
        assert_true(has_marker(ask_own(VICTIM, map, after).answer));
        assert_int_equal(ask_own(SPY, map, after).answer.p[0], map == ORDERS ? 4 : 1);
        assert_int_equal(ask_own(1, map, after).answer.p[0], 0);
    }
    /* No other key may follow `after`, whoever's that is. */
    for (unsigned client = 0; client < BED_CLIENTS; client++)
        (void)ask_own(
            SPY, ORDERS,
            mk_encode_in(&bed.arena, &order_type, &(struct order){bed.clients[client].key.peer}));
    assert_string_equal(leaks(), "");

    bed_assert(execute(1, FILL, "") == 0);
    for (bool more = true; more; pages++) {
        const struct mk_bytes answer = ask_own(1, ORDERS, after).answer;
        struct mk_reader in = {answer.p, answer.n};

        for (uint64_t left = mk_read_varint(&in); left > 0; left--, n++) {
            after.p = mk_read_bytes(&in, sizeof(struct mk_peer)).p;
            assert_int_equal(mk_read_varint(&in), 1000 + n);
            after.n = (size_t)(in.p - after.p);
            assert_int_equal(mk_read_u8(&in), 0);
        }
        more = mk_read_u8(&in) != 0;
    }
    assert_int_equal(n, 2500);
    assert_int_equal(pages, 3);
}

static void test_a_named_auditor_reads_the_whole_history(void **state)
{
    for (uint16_t protocol = MK_PROTOCOL_CLOSED - 1; protocol <= MK_PROTOCOL_CLOSED; protocol++) {
        const struct mk_journal_request request = {.complete = true, specs, SURFACES};
        struct mk_journal_reader *r;
        struct bed_history h;
        size_t stored = 0;

        begin(/* majority= */ true, /* closes= */ true, protocol);
        write_together();
        bed_assert(mk_journal_open(bed.clients[1].bond, &r, &request, &bed.fault) == 0);
        h = bed_drain(r, 0);
        bed_assert(h.status == 0 && h.is_complete && h.warning.text[0] == '\0');
        for (const struct mk_journal_record *x = h.v; x < h.v + h.n; x++) {
            stored += has_marker(x->command) && x->n_changes == EVENTS + 1;
            for (size_t i = 0; i < x->n_changes; i++)
                assert_int_equal(x->changes[i].is_attributed,
                                 protocol == MK_PROTOCOL_CLOSED || !x->changes[i].is_closed);
        }
        assert_int_equal(stored, 3);
        bed_assert(mk_journal_open(bed.clients[SPY].bond, &r, &request, &bed.fault) == 0);
        bed_assert(bed_drain(r, 0).status == MK_EREFUSED);
        (void)end(state);
    }
}

static int read_journal_as_spy(void)
{
    struct mk_journal_reader *r;

    bed_assert(mk_journal_open(bed.clients[SPY].bond, &r, &(struct mk_journal_request){0},
                               &bed.fault) == 0);
    return bed_drain(r, 0).status;
}

static void test_the_operator_reads_a_closed_journal_only_if_it_is_named(void **state)
{
    for (unsigned closes = 0; closes < 2; closes++) {
        begin(/* majority= */ true, closes, MK_PROTOCOL_CLOSED);
        write_together();
        bed_become_operator(SPY);
        for (size_t named = 0; named < 2; named++) {
            for (unsigned i = 0; i < BED_HOSTS; i++)
                mk_node_set_journal_readers(
                    bed.nodes[i], &bed.references[bed.deployment].deployment,
                    &(struct mk_journal_readers){.v = &bed.operator_.peer, .n = named});
            assert_int_equal(read_journal_as_spy(), closes && named == 0 ? MK_EREFUSED : 0);
        }
        (void)end(state);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_no_request_shows_a_closed_surface, end),
        cmocka_unit_test_teardown(test_the_same_requests_show_an_open_one, end),
        cmocka_unit_test_teardown(test_a_client_reads_only_its_own_entries, end),
        cmocka_unit_test_teardown(test_a_named_auditor_reads_the_whole_history, end),
        cmocka_unit_test_teardown(test_the_operator_reads_a_closed_journal_only_if_it_is_named,
                                  end),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
