/* files_bed.c - see files_bed.h. */
#include "files_bed.h"
#include "group/core/order.h"

#include "group/files/disk.h"
#include "group/files/files.h"
#include "group/files/parts.h"
#include "group/files/wire.h"
#include "group/raft/raft_int.h"
#include "group/roster/carry.h"
#include "state/retirement.h"

#include <internal/carry.h>
#include <internal/hosted.h>
#include <mosaik/encryption.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define CLIENT_NODE 10u
#define CLIENT_TIMEOUT_MS 15000u

/* --- the machine ------------------------------------------------------------------------------ */

/* A key is the uploader followed by pc(FileId), and its value says whether that is committed. A
 * command is a step followed by pc(FileId). */
static const struct mk_surface_spec names_spec = {
    .kind = MK_SURFACE_MAP, .name = "names", .key = &mk_blob_type, .value = &mk_bool_type};

static int machine_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const uint8_t committed = command.p[0] == FILES_COMMIT;
    struct mk_buf key = {0};
    bool changed;

    (void)m;
    mk_put_varint(&key, sizeof(struct mk_peer) + command.n - 1);
    mk_buf_put(&key, mk_apply_sender(a), sizeof(struct mk_peer));
    mk_buf_put(&key, command.p + 1, command.n - 1);
    if (command.p[0] == FILES_REMOVE)
        mk_map_remove(a, 0, mk_buf_bytes(&key), &changed);
    else
        mk_map_insert(a, 0, mk_buf_bytes(&key), MK_BYTES(&committed, 1), &changed);
    mk_buf_done(&key);
    return 0;
}

static bool machine_name(struct mk_named_file *ret, unsigned surface, struct mk_bytes key,
                         struct mk_bytes value)
{
    const size_t head = 1 + sizeof ret->uploader;

    (void)surface;
    memcpy(&ret->uploader, key.p + 1, sizeof ret->uploader);
    ret->committed = value.p[0] != 0;
    return mk_decode(&ret->id, &mk_file_id_type, MK_BYTES(key.p + head, key.n - head), NULL,
                     NULL) == 0;
}

static void machine_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_machine *machine_new(bool no_files)
{
    static const struct mk_file_hooks hooks = {1, machine_name, NULL};
    static const struct mk_machine_ops ops = {.name = "files",
                                              .version = 1,
                                              .surfaces = &names_spec,
                                              .n_surfaces = 1,
                                              .apply = machine_apply,
                                              .free = machine_free,
                                              .file_hooks = &hooks};
    static struct mk_machine_ops plain;
    struct mk_machine *m = mk_alloc(sizeof *m);

    plain = ops;
    plain.file_hooks = NULL;
    m->ops = no_files ? &plain : &ops;
    return m;
}

/* --- members ---------------------------------------------------------------------------------- */

static struct mk_reference reference_of(const struct files_bed *b, unsigned deployment)
{
    const struct mk_id id = {{1, (uint8_t)deployment}};

    return (struct mk_reference){.label = MK_STR_INIT("files"),
                                 .stable_id = {{2}},
                                 .operator_ = {true, b->operator_.peer},
                                 .has_version0 = true,
                                 .deployment = id,
                                 .deployed_content = {{3, (uint8_t)deployment}},
                                 .roster = {id, 1, .peers = {b->peers, b->options.members}},
                                 .addresses = b->addresses,
                                 .n_addresses = FILES_NODES,
                                 .trust = b->options.trust};
}

static void member_add(struct files_member *m, unsigned deployment)
{
    const struct files_bed *b = m->bed;
    const struct mk_reference r = reference_of(b, deployment);
    const struct mk_id first = reference_of(b, 0).deployment;
    const struct mk_founding founding = {.default_operator = r.operator_};
    const struct mk_component_options o = {
        .label = r.label,
        .stable_id = r.stable_id,
        .content_hash = r.deployed_content,
        .deployment = r.deployment,
        .roster = &r.roster,
        .addresses = r.addresses,
        .n_addresses = r.n_addresses,
        .founding = &founding,
        .acl = &b->acl,
        .trust = r.trust,
        .machine = machine_new(b->options.no_files),
        .inner =
            b->options.private_network ? mk_derive(&r.deployment, MK_STR("private")) : MK_ZERO_ID,
        .found = m->i < b->options.members,
        .join = m->i >= b->options.members};

    assert_int_equal(mk_node_add(m->node, &o, NULL), 0);
    if (deployment > 0)
        mk_node_carry(m->node, &r.deployment, &first);
}

static void *member_boot(struct mk_env *e, unsigned node, void *arg)
{
    struct files_member *m = arg;
    const struct mk_node_options o = {.key = &m->bed->keys[node],
                                      .listen = strchr(m->bed->address[node], '@') + 1,
                                      .vouched = true};

    mk_env_vouch(e, &o.key->peer);
    if (m->bed->options.encrypted)
        mk_encrypt_files(e, (uint8_t[32]){'k', (uint8_t)node});
    assert_int_equal(mk_node_open(e, &m->node, &o, NULL), 0);
    member_add(m, 0);
    if (m->has_successor)
        member_add(m, 1);
    return m;
}

static void member_destroy(void *state)
{
    struct files_member *m = state;

    mk_net_unserve(&m->liar);
    m->liar = (struct mk_service){0};
    mk_node_close(m->node);
    m->node = NULL;
}

void files_join(struct files_bed *b, unsigned member)
{
    static const struct world_program program = {member_boot, member_destroy};

    world_boot(b->w, member, &program, &b->members[member]);
}

struct mk_group *files_group(struct files_bed *b, unsigned member)
{
    const struct mk_id id = reference_of(b, b->deployment).deployment;

    return b->members[member].node != NULL ? mk_node_host_of(b->members[member].node, &id)->group
                                           : NULL;
}

struct mk_filestore *files_store(struct files_bed *b, unsigned member)
{
    return mk_group_filestore(files_group(b, member));
}

struct mk_filestore_status files_status(struct files_bed *b, unsigned member)
{
    struct mk_filestore_status status;

    mk_filestore_status(files_store(b, member), &status);
    return status;
}

static unsigned find_leader(struct files_bed *b)
{
    unsigned i = 0;

    while (i < FILES_NODES && !(files_group(b, i) != NULL && mk_order_is_hub(files_group(b, i)) &&
                                mk_group_level(files_group(b, i)) >= MK_PROTOCOL_FLOOR))
        i++;
    return i;
}

static bool has_leader(void *bed)
{
    return find_leader(bed) < FILES_NODES;
}

unsigned files_leader(struct files_bed *b)
{
    assert_true(world_run_until(b->w, has_leader, b, FILES_PATIENCE_MS));
    return find_leader(b);
}

/* --- liars ------------------------------------------------------------------------------------ */

static void liar_ignore(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

static unsigned liar_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                            char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = liar_ignore};
    static const uint8_t wrong[MK_FILE_MESSAGE];
    struct files_member *m = mk_container_of(s, struct files_member, liar);
    struct mk_arena arena = {0};
    struct mk_file_hello hello;
    uint64_t rest;

    detail[0] = '\0';
    assert_int_equal(mk_decode(&hello, &mk_file_hello_type, first, &arena, NULL), 0);
    mk_arena_done(&arena);
    if (m->lie == FILES_BUSY)
        return MK_CLOSE_BUSY;
    c->cbs = &cbs;
    m->n_lies += hello.request.tag != mk_file_request_Tell;
    if (hello.request.tag == mk_file_request_Put && m->lie == FILES_CLAIMS_STORED)
        mk_conv_send_datum(c, &mk_file_reply_type, &(struct mk_file_reply){mk_file_reply_Stored});
    if (hello.request.tag != mk_file_request_Get || m->lie == FILES_SILENT)
        return 0;
    rest = m->lie == FILES_CLAIMS_STORED ? 0 : hello.request.u.get.length;
    if (m->lie == FILES_WRONG_START)
        rest = rest > 2 * sizeof wrong ? 2 * sizeof wrong : 0;
    for (; rest > 0; rest -= mk_min(rest, sizeof wrong))
        assert_int_equal(mk_conv_send(c, MK_BYTES(wrong, mk_min(rest, sizeof wrong))), 0);
    mk_conv_close(c, m->lie == FILES_WRONG_START ? MK_CLOSE_BUSY : MK_CLOSE_NONE, "");
    return 0;
}

void files_make_liar(struct files_bed *b, unsigned member, enum files_lie lie)
{
    struct files_member *m = &b->members[member];
    struct mk_filestore *s = files_store(b, member);

    mk_net_unserve(&s->outer);
    mk_net_unserve(&m->liar);
    m->lie = lie;
    m->liar = (struct mk_service){s->protocol, liar_accept};
    assert_int_equal(mk_net_serve(m->node->network->net, &m->liar), 0);
}

/* --- files ------------------------------------------------------------------------------------ */

struct files_file files_make(struct files_bed *b, size_t size)
{
    uint8_t *p = mk_arena_take(&b->arena, size + 8);
    uint64_t x = world_workload(b->w, UINT64_MAX);

    for (size_t at = 0; at < size; at += sizeof x) {
        x = x * 6364136223846793005ull + 1442695040888963407ull;
        memcpy(p + at, &x, sizeof x);
    }
    return (struct files_file){{mk_hash(MK_BYTES(p, size)), size}, {p, size}};
}

struct mk_file_path files_path(struct files_bed *b, const struct files_file *f)
{
    const struct mk_id id = reference_of(b, b->deployment).deployment;

    return mk_file_path(&id, &f->id, NULL);
}

uint64_t files_disk_used(struct files_bed *b, unsigned member)
{
    return world_disk_used(b->w, member, MK_FILE_FOLDER "/");
}

struct awaited {
    struct files_bed *bed;
    unsigned member, members;
    const struct files_file *file;
};

static bool all_hold(void *arg)
{
    const struct awaited *a = arg;

    for (unsigned i = 0; i < FILES_NODES; i++) {
        if ((a->members >> i & 1) != 0 && !mk_filestore_has(files_store(a->bed, i), &a->file->id))
            return false;
    }
    return true;
}

void files_await_holders(struct files_bed *b, unsigned members, const struct files_file *f)
{
    assert_true(world_run_until(b->w, all_hold, &(struct awaited){b, 0, members, f},
                                3 * FILES_PATIENCE_MS));
    for (unsigned i = 0; i < FILES_NODES; i++) {
        struct mk_buf stored = {0};

        if ((members >> i & 1) == 0)
            continue;
        assert_int_equal(
            mk_filestore_load(world_node(b->w, i), &stored, &files_group(b, i)->deployment, &f->id),
            0);
        assert_true(mk_bytes_eq(mk_buf_bytes(&stored), f->content));
        mk_buf_done(&stored);
    }
}

/* --- clients ---------------------------------------------------------------------------------- */

static void client_end(struct files_client *c, int status, const struct mk_fault *fault)
{
    assert_false(c->done);
    c->done = true;
    c->status = status;
    c->fault = status != 0 ? *fault : (struct mk_fault){{0}};
}

static void client_executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    (void)outcome;
    client_end(mk_container_of(x, struct files_client, exec), status, fault);
}

static void client_uploaded(struct mk_file_upload *x, int status, const struct mk_fault *fault)
{
    client_end(mk_container_of(x, struct files_client, upload), status, fault);
}

static void client_fetched(struct mk_file_fetch *x, int status, struct mk_bytes piece,
                           const struct mk_fault *fault)
{
    struct files_client *c = mk_container_of(x, struct files_client, fetch);

    mk_buf_clear(&c->piece);
    mk_buf_put(&c->piece, piece.p, piece.n);
    client_end(c, status, fault);
}

static bool client_is_done(void *client)
{
    return ((struct files_client *)client)->done;
}

int files_await_client(struct files_bed *b, unsigned client)
{
    assert_true(world_run_until(b->w, client_is_done, &b->clients[client], 5 * FILES_PATIENCE_MS));
    return b->clients[client].status;
}

void files_command(struct files_bed *b, unsigned client, enum files_step step,
                   const struct files_file *f)
{
    struct files_client *c = &b->clients[client];
    struct mk_buf command = {0};

    mk_buf_put_u8(&command, (uint8_t)step);
    mk_encode(&command, &mk_file_id_type, &f->id);
    c->done = false;
    assert_int_equal(
        mk_execute(c->bond, &c->exec, mk_buf_bytes(&command), MK_STEP_COMMITTED, FILES_PATIENCE_MS),
        0);
    mk_buf_done(&command);
    assert_int_equal(files_await_client(b, client), 0);
}

void files_upload_start(struct files_bed *b, unsigned client, const struct files_file *f)
{
    struct files_client *c = &b->clients[client];

    c->done = false;
    c->upload = (struct mk_file_upload){client_uploaded, f->id, {f->content}};
    assert_int_equal(mk_file_upload(c->bond, &c->upload, CLIENT_TIMEOUT_MS), 0);
}

int files_upload(struct files_bed *b, unsigned client, const struct files_file *f)
{
    files_upload_start(b, client, f);
    return files_await_client(b, client);
}

struct files_file files_attach(struct files_bed *b, size_t size)
{
    const struct files_file f = files_make(b, size);

    files_command(b, 0, FILES_EXPECT, &f);
    if (files_upload(b, 0, &f) != 0)
        fail_msg("the upload failed: %s", b->clients[0].fault.text);
    files_command(b, 0, FILES_COMMIT, &f);
    return f;
}

int files_fetch(struct files_bed *b, unsigned client, const struct files_file *f, size_t offset,
                size_t length)
{
    const struct mk_bytes piece = {f->content.p + offset, length};
    struct files_client *c = &b->clients[client];

    c->done = false;
    c->fetch = (struct mk_file_fetch){client_fetched, NULL, f->id, offset, length, mk_hash(piece)};
    assert_int_equal(mk_file_fetch(c->bond, &c->fetch, CLIENT_TIMEOUT_MS), 0);
    if (files_await_client(b, client) == 0)
        assert_true(mk_bytes_eq(mk_buf_bytes(&c->piece), piece));
    return c->status;
}

static void client_open(struct files_bed *b, unsigned i)
{
    const struct mk_reference r = reference_of(b, 0);
    struct mk_env *e = world_node(b->w, CLIENT_NODE + i);
    struct files_client *c = &b->clients[i];

    c->exec.cb = client_executed;
    mk_env_vouch(e, &c->key.peer);
    assert_int_equal(mk_network_open(e, &c->network,
                                     &(struct mk_network_options){.key = &c->key, .vouched = true},
                                     NULL),
                     0);
    assert_int_equal(mk_bond_open(c->network, &c->bond, &r, NULL), 0);
}

/* --- rosters and deployments ------------------------------------------------------------------ */

static struct mk_peers peers_of(const struct files_bed *b, struct mk_peer room[FILES_NODES],
                                unsigned members)
{
    size_t n = 0;

    for (unsigned i = 0; i < FILES_NODES; i++) {
        if ((members >> i & 1) != 0)
            room[n++] = b->peers[i];
    }
    return (struct mk_peers){room, n};
}

int files_propose(struct files_bed *b, unsigned members, struct mk_fault *reterr)
{
    const unsigned leader = files_leader(b);
    const struct mk_roster *present = mk_group_roster(files_group(b, leader));
    struct mk_peer room[FILES_NODES];
    const struct mk_roster next = {present->deployment, present->epoch + 1, mk_roster_id(present),
                                   peers_of(b, room, members)};
    const bool by_owners = b->options.trust.rule != MK_TRUST_ALL;
    const size_t n = by_owners ? b->options.members : 1;
    struct mk_peer_signature signatures[FILES_NODES];
    struct mk_buf message = {0};

    mk_proposal_message(&message, &next);
    for (size_t i = 0; i < n; i++) {
        const struct mk_key *key = by_owners ? &b->keys[i] : &b->operator_;

        signatures[i].peer = key->peer;
        mk_sign(key, mk_buf_bytes(&message), &signatures[i].signature);
    }
    mk_buf_done(&message);
    return mk_hosted_propose(b->members[leader].node, &next,
                             (struct mk_peer_signatures){signatures, n}, reterr);
}

static bool has_roster(void *arg)
{
    const struct awaited *a = arg;
    const struct mk_group *g = files_group(a->bed, a->member);
    struct mk_peer room[FILES_NODES];
    const struct mk_peers is = mk_group_roster(g)->peers,
                          wanted = peers_of(a->bed, room, a->members);

    return is.n == wanted.n && memcmp(is.v, wanted.v, is.n * sizeof *is.v) == 0 &&
           mk_group_settled(g);
}

bool files_await_roster(struct files_bed *b, unsigned member, unsigned members, uint64_t ms)
{
    return world_run_until(b->w, has_roster, &(struct awaited){b, member, members}, ms);
}

void files_carry(struct files_bed *b)
{
    const struct mk_reference next = reference_of(b, 1);
    const struct mk_retirement_marker marker = mk_carry_marker(&next);
    struct mk_peer_signature signature = {b->operator_.peer};
    struct mk_buf message = {0};
    struct mk_group *g;

    for (unsigned i = 0; i < b->options.members; i++) {
        b->members[i].has_successor = true;
        member_add(&b->members[i], 1);
    }
    world_run(b->w, 2000);
    g = files_group(b, files_leader(b));
    mk_retire_message(&message, &g->deployment, &marker);
    mk_sign(&b->operator_, mk_buf_bytes(&message), &signature.signature);
    mk_buf_done(&message);
    assert_int_equal(mk_group_retire(g, &(struct mk_retire){marker, {&signature, 1}}, NULL), 0);
    b->deployment = 1;
    files_leader(b);
}

/* --- the bed ---------------------------------------------------------------------------------- */

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

static int by_key(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static void bed_make_keys(struct files_bed *b)
{
    mk_key_from_seed(&b->operator_, (uint8_t[32]){'o'});
    for (unsigned i = 0; i < FILES_NODES; i++)
        mk_key_from_seed(&b->keys[i], (uint8_t[32]){'m', (uint8_t)i});
    qsort(b->keys, FILES_NODES, sizeof b->keys[0], by_key);
    for (unsigned i = 0; i < FILES_CLIENTS; i++)
        mk_key_from_seed(&b->clients[i].key, (uint8_t[32]){'c', (uint8_t)i});
    for (size_t i = 0; i < MK_COUNT(b->listed); i++)
        b->listed[i] = b->clients[i].key.peer;
    qsort(b->listed, MK_COUNT(b->listed), sizeof b->listed[0], by_peer);
}

struct files_bed *files_bed_new(uint64_t seed, struct files_options o)
{
    struct files_bed *b = mk_alloc(sizeof *b);

    b->w = world_new(seed);
    b->options = o;
    world_hash_bytes(b->w, false);
    bed_make_keys(b);
    b->clauses[0] = (struct mk_acl_clause){mk_acl_clause_PeerList,
                                           .u.peer_list.peers = {b->listed, MK_COUNT(b->listed)}};
    b->clauses[1] = (struct mk_acl_clause){.tag = mk_acl_clause_GateReaders};
    b->acl = (struct mk_acl_composition){{b->clauses, o.closed ? 2 : 0}};
    for (unsigned i = 0; i < FILES_NODES; i++) {
        b->peers[i] = b->keys[i].peer;
        snprintf(b->address[i], sizeof b->address[i], "%s@n%u:7000", MK_HEX(&b->peers[i]), i);
        b->addresses[i] = mk_str_of(b->address[i]);
        b->members[i] = (struct files_member){b, i};
    }
    for (unsigned i = 0; i < o.members; i++)
        files_join(b, i);
    for (unsigned i = 0; i < FILES_CLIENTS; i++)
        client_open(b, i);
    files_leader(b);
    world_run(b->w, 1000);
    return b;
}

void files_bed_free(struct files_bed *b)
{
    for (unsigned i = 0; i < FILES_CLIENTS; i++) {
        mk_network_close(b->clients[i].network);
        mk_buf_done(&b->clients[i].piece);
    }
    world_free(b->w);
    mk_arena_done(&b->arena);
    mk_free(b);
}
