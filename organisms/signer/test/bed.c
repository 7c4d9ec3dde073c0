/* bed.c - see bed.h. */
#include "bed.h"

#include "compute/card.h"
#include "node/node.h"
#include "web/text.h"

#include <mosaik/files.h>
#include <stdlib.h>

#define BED_TESTS_MAX 80u

struct bed bed;
const struct mk_witness_options *(*bed_witness)(unsigned node);

static struct {
    struct mk_buf text;
    struct coa_organism_file file;
    struct mk_reference reference;
    struct mk_network *network;
    struct mk_bond *bond;
    const struct bed_image *image; /* for the node that boots next */
    struct mk_machine_ops honest, cheating;
    uint64_t given[THRESHOLD_SLOTS];
    struct coa_table seen; /* each partial by the hash of its secret's public value */
    int status;
} own;

unsigned bed_size(unsigned usual, unsigned thorough)
{
    return getenv("TEST_LONG") != NULL ? thorough : usual;
}

struct signer_driver *bed_driver(unsigned node)
{
    struct mk_node *n = world_state(bed.w, node);

    return n != NULL
               ? SIGNER_DRIVER_OF(mk_container_of(n->hosts.next, struct mk_host, node)->driver)
               : NULL;
}

struct signer_machine *bed_machine(unsigned node)
{
    return bed_driver(node) != NULL ? (struct signer_machine *)bed_driver(node)->m : NULL;
}

/* --- cheating and watching -------------------------------------------------------------------- */

static int bed_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    struct signer_machine *m = SIGNER_MACHINE_OF(base);
    struct mk_buf changed = {0};
    struct mk_arena arena = {0};
    struct signer_command c;
    unsigned node = 1;
    int rv;

    while (node <= bed.n && bed_machine(node) != m)
        node++;
    assert_int_equal(mk_decode(&c, &signer_command_type, command, &arena, NULL), 0);
    for (size_t i = 0; bed.tamper != NULL && c.tag == signer_command_Words && i < c.u.words.list.n;
         i++) {
        struct signer_signed_word *w = (struct signer_signed_word *)&c.u.words.list.v[i];
        unsigned holder = threshold_number(own.reference.roster.peers, &w->peer);

        if (bed.tamper(&w->word, holder, node))
            w->signature =
                signer_sign_numbered(&bed.keys[holder], SIGNER_TAG_WORD, &m->key.deployment,
                                     w->number, &signer_word_type, &w->word);
    }
    mk_encode(&changed, &signer_command_type, &c);
    rv = own.honest.apply(base, a, mk_buf_bytes(&changed));
    if (bed.meddle != NULL)
        bed.meddle(m, node);
    if (bed.restless && node == 1) {
        mk_buf_clear(&changed);
        own.honest.snapshot(base, &changed);
        assert_int_equal(own.honest.restore(base, mk_buf_bytes(&changed), NULL), 0);
    }
    mk_buf_done(&changed);
    mk_arena_done(&arena);
    return rv;
}

void bed_undo_revisions(void)
{
    own.cheating.baseline = 0;
    for (unsigned i = 1; i <= bed.n; i++)
        bed_machine(i)->base.machine.revision = 0;
}

static void bed_intercept(struct mk_machine *m)
{
    if (m->ops == &own.cheating)
        return;
    own.honest = own.cheating = *m->ops;
    own.cheating.apply = bed_apply;
    m->ops = &own.cheating;
}

static void bed_watch_job(const struct signer_driver *d, const struct signer_job *job)
{
    const struct signer_received *given = coa_table_find(
        &d->exchange.received, &(struct signer_received){*mk_host_peer(d->host), {job->binding}});
    size_t length = 2 * mk_point_len(d->key->suite);
    struct signer_finished use = {0}, *first;
    struct mk_bytes shown = job->material;

    if (given == NULL || !threshold_has(job->bound, given->partial.number))
        return;
    if (d->key->frost != NULL)
        shown =
            MK_BYTES(shown.p + length * threshold_count(job->bound &
                                                        THRESHOLD_ALL(given->partial.number - 1)),
                     length);
    else
        shown =
            MK_BYTES(((const struct threshold_presignature *)shown.p)->nonce.r, THRESHOLD_SEC1_LEN);
    use.id = mk_hash_many(THRESHOLD_PARTS(shown, MK_ID_BYTES(&given->from)));
    use.signature = given->partial.share;
    first = coa_table_ensure(&own.seen, &use);
    bed.reused += !mk_bytes_eq(first->signature, use.signature);
    bed.partials = (unsigned)own.seen.n;
}

static void bed_watch(void *arg)
{
    (void)arg;
    THRESHOLD_EACH (node, THRESHOLD_ALL(bed.n) | THRESHOLD_ONE(BED_COPY)) {
        const struct signer_driver *d = bed_driver(node);

        if (d == NULL)
            continue;
        bed_intercept(&bed_machine(node)->base.machine);
        for (size_t i = 0; d->key->bls == NULL && d->given != own.given[node] && i < d->m->jobs.n;
             i++)
            bed_watch_job(d, coa_table_at(&d->m->jobs, i));
        own.given[node] = d->given;
    }
}

/* --- nodes ------------------------------------------------------------------------------------ */

static void bed_must(int rv)
{
    if (rv != 0)
        fail_msg("%s: %s", mk_strerror(rv), bed.fault.text);
}

static void *bed_boot_member(struct mk_env *e, unsigned at, void *key)
{
    static const struct signer_settings settings;
    const struct mk_reference *r = &own.reference;
    struct mk_founding founding = {r->deployment, r->roster,
                                   .default_operator = {true, bed.operator_.peer}};
    struct mk_component_options o = {.label = r->label,
                                     .stable_id = r->stable_id,
                                     .content_hash = r->deployed_content,
                                     .deployment = r->deployment,
                                     .roster = &r->roster,
                                     .addresses = r->addresses,
                                     .n_addresses = r->n_addresses,
                                     .founding = &founding,
                                     .acl = r->acl,
                                     .machine = signer_machine_new(&bed.key),
                                     .found = bed.client == NULL,
                                     .type = signer_service.type,
                                     .signs = signer_service.signs,
                                     .trust = r->trust};
    struct mk_node *node = NULL;
    char listen[32];

    snprintf(listen, sizeof listen, "n%u:7000", at);
    for (; own.image != NULL; own.image = own.image->next)
        bed_must(mk_files_write(e, own.image->path, MK_FILES_OWN, own.image->content, &bed.fault));
    own.given[at] = 0;
    mk_env_vouch(e, &((struct mk_key *)key)->peer);
    bed_intercept(o.machine);
    bed_must(signer_driver_new(
        &o.driver, &(struct coa_start){.settings = &settings, .machine = o.machine}, &bed.fault));
    bed_must(mk_node_open(
        e, &node,
        &(struct mk_node_options){.key = key,
                                  .listen = listen,
                                  .witness = bed_witness != NULL ? bed_witness(at) : NULL,
                                  .vouched = true},
        &bed.fault));
    bed_must(mk_node_add(node, &o, &bed.fault));
    return node;
}

static void bed_end_member(void *node)
{
    mk_node_close(node);
}

void bed_boot_from(unsigned node, unsigned holder, const struct bed_image *image)
{
    static const struct world_program member = {bed_boot_member, bed_end_member};

    if (image != NULL)
        world_lose_disk(bed.w, node);
    own.image = image;
    world_boot(bed.w, node, &member, &bed.keys[holder]);
}

struct listing {
    unsigned node;
    const char *folder;
    struct bed_image **image;
};

static void bed_save_entry(void *arg, const char *name)
{
    const struct listing *l = arg;
    struct listing inner = {l->node, mk_files_join(&bed.arena, l->folder, mk_str_of(name)),
                            l->image};
    struct mk_buf file = {0};

    mk_dir_list(world_node(bed.w, l->node), inner.folder, bed_save_entry, &inner);
    if (world_disk_read(bed.w, l->node, inner.folder, &file) == 0 && file.n > 0)
        *l->image = mk_arena_copy(
            &bed.arena,
            &(struct bed_image){
                *l->image, inner.folder, {mk_arena_copy(&bed.arena, file.p, file.n), file.n}},
            sizeof **l->image);
    mk_buf_done(&file);
}

const struct bed_image *bed_save_disk(unsigned node)
{
    struct bed_image *image = NULL;

    mk_dir_list(world_node(bed.w, node), "", bed_save_entry, &(struct listing){node, NULL, &image});
    assert_non_null(image);
    return image;
}

/* --- opening and closing ---------------------------------------------------------------------- */

static int bed_read_file(void)
{
    int rv;

    coa_organism_file_done(&own.file);
    rv = signer_file_read(&own.file, &bed.key, "bed", mk_buf_bytes(&own.text), &bed.fault);
    own.reference = signer_reference(&bed.key, &own.file.notes, &own.file.config.acl, &bed.arena);
    return rv;
}

static int bed_key_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static void bed_open_network(const struct mk_key *key)
{
    mk_env_vouch(world_node(bed.w, 0), &key->peer);
    bed_must(mk_network_open(
        world_node(bed.w, 0), &own.network,
        &(struct mk_network_options){
            .key = key, .witness = bed_witness != NULL ? bed_witness(0) : NULL, .vouched = true},
        &bed.fault));
}

static void bed_open_client(void)
{
    bed_must(
        signer_client_open(&bed.client, world_node(bed.w, 0), own.network, &own.file, &bed.fault));
    own.bond = signer_client_bond(bed.client);
}

void bed_connect_as(const struct mk_key *key)
{
    signer_client_close(bed.client);
    mk_network_close(own.network);
    bed_open_network(key);
    bed_open_client();
}

void bed_open(uint64_t seed, const char *content, unsigned n)
{
    bed_open_with(seed, "", content, n);
}

void bed_open_with(uint64_t seed, const char *keys, const char *content, unsigned n)
{
    int rv;

    bed_close();
    bed = (struct bed){.w = world_new(seed), .n = n};
    own.seen = (struct coa_table){&signer_finished_type, sizeof(struct mk_id)};
    mk_key_from_seed(&bed.operator_, (const uint8_t[32]){'o'});
    for (uint8_t i = 0; i <= n; i++)
        mk_key_from_seed(&bed.keys[i], (const uint8_t[32]){'m', i});
    qsort(bed.keys + 1, n, sizeof *bed.keys, bed_key_order);
    mk_buf_put_str(
        &own.text,
        "schema_version = 1\nkind = \"organism\"\nname = \"bed\"\nacl = []\ncommittee = [");
    for (unsigned i = 1; i <= n; i++)
        mk_buf_printf(&own.text, "\"%s@n%u:7000\",",
                      web_hex(MK_ID_BYTES(&bed.keys[i].peer), &bed.arena), i);
    mk_buf_printf(&own.text, "]\n%s[content]\ntype = \"signer\"\ncommittee_size = %u\n%s", keys, n,
                  content);
    if ((rv = bed_read_file()) == MK_ENOTSUP)
        skip();
    bed_must(rv);
    bed_open_network(&bed.keys[0]);
    for (unsigned i = 1; i <= n; i++)
        bed_boot_from(i, i, NULL);
    world_on_step(bed.w, bed_watch, NULL);
}

bool bed_has_epoch(uint64_t epoch)
{
    for (unsigned i = 1; i <= bed.n; i++) {
        const struct signer_driver *d = bed_driver(i);

        if (d == NULL || d->holder == 0 || !signer_vault_durable(&d->vault) ||
            d->vault.shares.file.work.some || d->vault.shares.file.held.n != 1 ||
            d->vault.shares.held[0].epoch != epoch)
            return false;
    }
    return true;
}

void bed_create(void)
{
    BED_AWAIT(bed_has_epoch(1));
    mk_buf_printf(&own.text, "key = \"%s\"\n",
                  web_hex(bed_machine(1)->key.content.key, &bed.arena));
    bed_must(bed_read_file());
    bed_open_client();
}

void bed_start(const char *content, unsigned n)
{
    bed_open(1, content, n);
    bed_create();
}

void bed_close(void)
{
    if (bed.w == NULL)
        return;
    signer_client_close(bed.client);
    if (own.network != NULL)
        mk_network_close(own.network);
    world_free(bed.w);
    coa_organism_file_done(&own.file);
    coa_table_clear(&own.seen);
    mk_buf_done(&own.text);
    mk_arena_done(&bed.arena);
    memset(&own, 0, sizeof own);
    bed.w = NULL;
}

/* --- commands --------------------------------------------------------------------------------- */

static void bed_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    x->cb = NULL;
    own.status = status;
    if (status == 0)
        mk_datum_copy(&bed.answer, &mk_blob_type, &outcome->answer, &bed.arena);
    else
        bed.fault = *fault;
}

static int bed_call(const struct mk_type *type, const void *value)
{
    static struct mk_exec exec;
    struct mk_bond_status bond;
    struct mk_buf bytes = {0};

    if (own.bond == NULL)
        bed_must(mk_bond_open(own.network, &own.bond, &own.reference, &bed.fault));
    BED_AWAIT((mk_bond_status(own.bond, &bond), bond.state == MK_BOND_READY));
    mk_encode(&bytes, type, value);
    exec.cb = bed_answered;
    if (type == &signer_query_type)
        bed_must(
            mk_query(own.bond, &exec, mk_buf_bytes(&bytes), MK_READ_LINEAR, BED_PATIENCE_MS / 2));
    else
        bed_must(mk_execute(own.bond, &exec, mk_buf_bytes(&bytes), MK_STEP_COMMITTED,
                            BED_PATIENCE_MS / 2));
    mk_buf_done(&bytes);
    BED_AWAIT(exec.cb == NULL);
    return own.status;
}

int bed_send(struct signer_command command)
{
    return bed_call(&signer_command_type, &command);
}

int bed_log(unsigned member, struct signer_command command)
{
    static struct mk_exec exec;

    exec = (struct mk_exec){bed_answered};
    bed_must(
        mk_host_execute_value(bed_driver(member)->host, &exec, &signer_command_type, &command));
    BED_AWAIT(exec.cb == NULL);
    return own.status;
}

int bed_query(struct signer_query query)
{
    return bed_call(&signer_query_type, &query);
}

int bed_say(unsigned holder, struct signer_word word)
{
    world_run(bed.w, 20); /* the holder's own words go first */
    return bed_send((struct signer_command){
        signer_command_Word,
        .u.word = signer_sign_word(bed_driver(holder), &bed.key.deployment, word)});
}

int bed_order(struct signer_order order)
{
    struct signer_signed_order o = {world_time_ns(bed.w), order};

    o.signature = signer_sign_numbered(&bed.operator_, SIGNER_TAG_ORDER, &bed.key.deployment,
                                       o.number, &signer_order_type, &order);
    return bed_send((struct signer_command){signer_command_Order, .u.order = o});
}

struct signer_request bed_request(const char *body)
{
    return (struct signer_request){bed.keys[0].peer, .body = MK_BYTES(body, strlen(body)),
                                   .deadline_ms =
                                       mk_wall_ms(world_node(bed.w, 0)) + BED_PATIENCE_MS / 2};
}

struct signer_command bed_signed(struct signer_request r)
{
    mk_sign_value(&signer_request_type, &r, SIGNER_TAG_REQUEST, &bed.key.deployment, &bed.keys[0]);
    return (struct signer_command){signer_command_Request, .u.request = r};
}

int bed_sign(struct mk_bytes body)
{
    bed.call = (struct signer_call){bed.client, body, bed.call.floor, BED_PATIENCE_MS * 3 / 4};
    signer_call_start(&bed.call);
    BED_AWAIT(bed.call.impl == NULL);
    bed.fault = bed.call.fault;
    return bed.call.status;
}

/* --- results ---------------------------------------------------------------------------------- */

void bed_item(void *ret, unsigned surface, uint64_t back)
{
    const struct mk_surfaces *s = mk_host_surfaces(bed_driver(1)->host);
    struct mk_bytes item;

    bed_must(mk_stream_get(s, surface, mk_surface_index(s, surface) - back, &item));
    item.p = mk_arena_copy(&bed.arena, item.p, item.n);
    bed_must(mk_decode(ret, signer_all_surfaces[surface].value, item, &bed.arena, &bed.fault));
}

struct signer_outcome bed_last_outcome(void)
{
    struct signer_outcome outcome;

    world_run(bed.w, 20);
    BED_AWAIT(bed_machine(1)->jobs.n == 0);
    bed_item(&outcome, SIGNER_OUTCOMES, 0);
    return outcome;
}

void bed_expect_fault(unsigned holder, const char *rule)
{
    struct signer_event event = {0};

    BED_AWAIT(bed_machine(1)->tallies.n > 0);
    world_run(bed.w, 20);
    for (unsigned back = 0; event.tag != signer_event_Fault; back++)
        bed_item(&event, SIGNER_EVENTS, back);
    assert_string_equal(mk_arena_str(&bed.arena, event.u.fault.rule).p, rule);
    assert_true(mk_peer_eq(&event.u.fault.peer, &bed.keys[holder].peer));
    for (unsigned i = 1; i <= bed.n; i++)
        assert_int_equal(signer_is_faulty(bed_machine(1), &bed.keys[i].peer), i == holder);
}

struct mk_bytes bed_flipped(struct mk_bytes b, size_t at)
{
    uint8_t *copy = mk_arena_copy(&bed.arena, b.p, b.n);

    copy[at] ^= 1;
    return MK_BYTES(copy, b.n);
}

/* An argument selects tests by a pattern, as "*nonce*". */
int main(int argc, char **argv)
{
    const struct CMUnitTest *files[] = {ceremony_tests, signing_tests,   request_tests,
                                        life_tests,     table_tests,     image_tests,
                                        together_tests, one_member_tests};
    struct CMUnitTest all[BED_TESTS_MAX];
    size_t n = 0;
    int failed;

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        for (const struct CMUnitTest *t = files[i]; t->name != NULL; t++)
            all[n++] = *t;
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    failed = _cmocka_run_group_tests("signer", all, n, NULL, NULL);
    bed_close();
    return failed;
}
