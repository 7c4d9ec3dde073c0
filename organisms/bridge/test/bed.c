/* bed.c - see bed.h. */
#include "bed.h"
#include "sim_program.h"

#include "compute/state.h"
#include "node/node.h"

#include <mosaik/files.h>

#define BED_KEY_LINES 3u /* that ssh's shell reads first */
#define BED_HOST(name)                                                                      \
    "[[backend.machines]]\nhost = '" name "'\naddress = '" name                             \
    "'\nkey = 'key'\nregion = 'home'\n"                                                     \
    "host_key = 'ssh-ed25519 A'\nports = [2200, 2207]\nmillicores = 4000\nram_mib = 4096\n" \
    "core = '0.02'\ngib = '0.002'\n"

struct bed bed;
extern const struct coa_service compute_service;
static const struct mk_id bed_secret = {{7}}, bed_reply = {{8}};

/* --- the hosts -------------------------------------------------------------------------------- */

static void bed_say(struct sim_process *p, struct bed_host *h, unsigned i)
{
    struct compute_status status = {.state = MK_STR("absent")};
    struct mk_buf json = {0};

    if (i < h->n) {
        status = h->workloads[i];
        status.state = mk_str_of(h->slow ? "starting" : "running");
        status.meter.cpu_ns = h->slow ? 0 : (world_time(bed.w) - h->began_ms[i]) * MK_MS / 2;
    }
    mk_print_json(&json, &compute_status_type, &status);
    sim_process_say(p, (struct mk_str){(char *)json.p, json.n});
    mk_buf_done(&json);
}

static unsigned bed_find(const struct bed_host *h, const char *text)
{
    char name[BRIDGE_NAME_TEXT];

    for (unsigned i = 0; i < h->n; i++) {
        mk_hex(name, &h->workloads[i].grant.v, COMPUTE_NAME_DIGITS / 2);
        if (strstr(text, name) != NULL)
            return i;
    }
    return h->n;
}

static void bed_start(struct sim_process *p, struct bed_host *h, struct mk_str text)
{
    const unsigned i = bed_find(h, mk_arena_str(&p->arena, text).p);
    struct compute_order o;

    assert_int_equal(coa_read(&o, &compute_order_form, "-", text, &p->arena, NULL), 0);
    if (i == h->n) {
        h->workloads[h->n] =
            (struct compute_status){{true, o.grant}, .port = o.port + h->starts++, .mark = o.mark};
        h->began_ms[h->n++] = world_time(bed.w);
    }
    bed_say(p, h, i);
}

static void bed_ssh(struct sim_process *p, const struct mk_str *text)
{
    struct bed_host *h = &bed.hosts[strstr(p->command, "'second'") != NULL];
    const bool start = strstr(p->command, "run start") != NULL;
    const unsigned i = bed_find(h, p->command);

    if (text == NULL)
        p->state = mk_arena_take(&p->arena, sizeof(unsigned));
    if (text == NULL || ++*(unsigned *)p->state < BED_KEY_LINES + start)
        return;
    if (h->trouble != NULL) {
        sim_process_say(p, mk_str_of(h->trouble));
    } else if (start) {
        bed_start(p, h, *text);
    } else if (strstr(p->command, "run list") != NULL) {
        for (unsigned k = 0; k < h->n; k++)
            bed_say(p, h, k);
    } else if (strstr(p->command, "run remove") != NULL && i < h->n) {
        h->workloads[i] = h->workloads[--h->n];
        h->began_ms[i] = h->began_ms[h->n];
    } else {
        bed_say(p, h, i);
    }
    sim_process_exit(p, h->trouble != NULL);
}

/* --- the committees --------------------------------------------------------------------------- */

struct sim_committee *bed_module(const struct sim_committee *after, unsigned card_max_age)
{
    char *text = mk_arena_take(&bed.arena, BUFSIZ), hex[MK_ID_HEX];

    snprintf(
        text, BUFSIZ,
        "schema_version = 1\ninstance_name = 'c'\n[[organism]]\nrole = 'any'\nstable_id = '%s'\n"
        "[compute]\ninstance = 'default'\nacl = []\ncard_max_age = %u\n",
        mk_id_hex(&MK_UNIVERSE, hex), card_max_age);
    return bed.all[bed.n_committees++] =
               sim_committee_open(bed.w, &(struct sim_committee_options){
                                             &compute_service, text, .members = 1, .after = after});
}

static int bed_driver(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    struct coa_start start = *s;

    start.coalition = &bed.module->example.coalition;
    start.folder = NULL;
    return bridge_driver_new(ret, &start, reterr);
}

struct sim_committee *bed_bridge(const struct sim_committee *after, const char *name,
                                 unsigned members, const char *content)
{
    static const char settings[] =
        "secret = 'secret'\ndeny = []\ncap = { day = '1', month = '1' }\nboot = '40s'\npatience = "
        "'40s'\n"
        "log_every = '20s'\ncard_every = '10s'\nprice_every = '20s'\nsweep_every = '20s'\n"
        "[[backend]]\nkind = 'metal'\n" BED_HOST("first") BED_HOST("second");
    static const char key[] = "no PRIVATE KEY-----";
    static const char login[] = "access_key_id = 'a'\nsecret_access_key = 's'";
    static struct coa_service service;
    char *text = mk_arena_take(&bed.arena, BUFSIZ), module[MK_ID_HEX], provider[MK_ID_HEX];

    service = bridge_service;
    service.driver = bed_driver;
    for (unsigned i = 0, node = after->first + after->members + 1; i < members; i++, node++) {
        assert_int_equal(
            mk_files_write(world_node(bed.w, node), "secret", 0, MK_ID_BYTES(&bed_secret), NULL),
            0);
        assert_int_equal(
            mk_files_write(world_node(bed.w, node), "key", 0, MK_BYTES(key, strlen(key)), NULL), 0);
        assert_int_equal(mk_files_write(world_node(bed.w, node), "login", 0,
                                        MK_BYTES(login, strlen(login)), NULL),
                         0);
        world_kill(bed.w, node);
    }
    snprintf(text, BUFSIZ,
             "schema_version = 1\nkind = 'organism'\nname = '%s'\n[content]\ntype = "
             "'bridge'\nmodule = '%s'\n"
             "backends = ['metal', 'aws']\nstalls = [{ region = 'home', provider = '%s' }]\n%s",
             name, mk_id_hex(&bed.module->reference.deployment, module),
             mk_id_hex(&bed.stall.provider, provider), content);
    return bed.all[bed.n_committees++] = sim_committee_open(
               bed.w,
               &(struct sim_committee_options){
                   &service, text, bed.settings != NULL ? bed.settings : settings, members, after});
}

void bed_init(struct world *w)
{
    bed = (struct bed){w, .ask = {.workload = {{{1}}, 500, 256}}};
    sim_program(bed.w, "set --", bed_ssh);
    mk_key_from_seed(&bed.requester, bed_reply.b);
    bridge_keys_of(&bed.stall, &bed_secret, &(struct bridge_stall){MK_STR("home")});
}

void bed_open(uint64_t seed, unsigned members)
{
    bed_init(world_new(seed));
    bed.module = bed_module(NULL, 120000);
    if (members == 0)
        return;
    bed.bridge = bed_bridge(bed.module, "bridge", members, "");
    BED_UNTIL(bed_card().declared_rates.n > 0);
}

int bed_close(void **state)
{
    (void)state;
    world_free(bed.w);
    bed_done();
    return 0;
}

void bed_done(void)
{
    while (bed.n_committees > 0)
        sim_committee_free(bed.all[--bed.n_committees]);
    mk_arena_done(&bed.arena);
}

struct bridge_shop *bed_shop(struct sim_committee *c)
{
    return mk_container_of(sim_committee_host(c, sim_committee_leader(c))->driver,
                           struct bridge_shop, driver);
}

bool bed_state_is(struct sim_committee *c, const char *state)
{
    json_t *report = bridge_report(bed_shop(c));
    const bool is = strstr(bridge_json_at(report, "/state"), state) != NULL;

    json_decref(report);
    return is;
}

uint64_t bed_refused(const char *rule)
{
    json_t *report = bridge_report(bed_shop(bed.bridge));
    const json_int_t n =
        json_integer_value(json_object_get(json_object_get(report, "refused"), rule));

    json_decref(report);
    return (uint64_t)n;
}

/* --- the requester ---------------------------------------------------------------------------- */

static struct compute *bed_compute(void)
{
    return COMPUTE_OF(sim_committee_host(bed.module, 0)->machine);
}

static void bed_send(struct compute_command *io)
{
    compute_command_sign(io, &bed.module->reference.deployment, &bed.requester);
    assert_int_equal(sim_committee_send(bed.module, &compute_command_type, io), 0);
}

const struct compute_job *bed_job(const struct compute_letter *l)
{
    return &compute_entry_of(bed_compute(), &l->grant)->job;
}

struct compute_letter bed_rent(uint32_t seconds)
{
    struct compute_letter l = {.size = 1, .ssh = {{1}}};
    struct compute_command c = {compute_command_Submit};
    struct mk_buf content = {0};

    mk_encode(&content, &compute_workload_type, &bed.ask.workload);
    l.content = c.u.submit.evidence.content =
        MK_BYTES(mk_arena_copy(&bed.arena, content.p, content.n), content.n);
    mk_buf_done(&content);
    c.u.submit.request =
        (struct compute_request){.nonce = world_time_ns(bed.w),
                                 .pin = {true, compute_content_hash(l.content, &l.acl_fp)},
                                 .duration_sec = seconds,
                                 .deadline = bed_compute()->progress.now + 20000};
    bed_send(&c);
    l.grant = compute_request_id(&c.u.submit.request, &bed.module->reference.deployment);
    mk_x25519(l.reply.b, bed_reply.b, NULL);
    BED_UNTIL(bed_job(&l)->phase != compute_phase_Open);
    return l;
}

void bed_post(struct compute_letter l, const struct mk_key *signer)
{
    struct bridge_command c = {bridge_command_Post};
    struct mk_buf item = {0};

    mk_sign_value(&compute_letter_type, &l, COMPUTE_LETTER_TAG, &bed.module->reference.deployment,
                  signer);
    compute_letter_seal(&item, &l, bed.stall.reply.b, l.signature.b);
    c.u.post.item = mk_buf_bytes(&item);
    assert_int_equal(sim_committee_send(bed.bridge, &bridge_command_type, &c), 0);
    mk_buf_done(&item);
}

static bool bed_read(void *ret, struct sim_committee *c, unsigned surface,
                     const struct mk_type *type, const struct mk_id *key)
{
    struct mk_bytes stored;

    return mk_map_get(sim_committee_surfaces(c), surface, MK_ID_BYTES(key), &stored) == 0 &&
           mk_decode(ret, type, stored, &bed.arena, NULL) == 0;
}

struct compute_receipt bed_receipt(const struct compute_letter *l)
{
    struct compute_receipt r = {0};
    struct bridge_sealed sealed;

    if (bed_read(&sealed, bed.bridge, BRIDGE_RECEIPTS, &bridge_sealed_type, &l->grant)) {
        assert_int_equal(compute_receipt_open(&r, sealed.item, bed_reply.b, &bed.arena), 0);
        assert_int_equal(compute_receipt_check(&r, &l->grant, &bed.stall.operator_.peer,
                                               &bed.module->reference.deployment, NULL),
                         0);
    }
    return r;
}

struct compute_card bed_card(void)
{
    struct compute_card card = {0};

    bed_read(&card, bed.module, COMPUTE_PROVIDERS, &compute_card_type, &bed.stall.provider);
    return card;
}

void bed_rival(const char *scheme)
{
    const struct mk_str region = MK_STR("home"), schemes = mk_str_of(scheme);
    struct compute_command c = {compute_command_Register};

    c.u.card = (struct compute_card){.capabilities = {{&region, 1}, false, 8000, 8192},
                                     .declared_rates = {&(struct compute_rate){region}, 1},
                                     .reply = bed.stall.reply,
                                     .refreshed_at = bed_compute()->progress.now,
                                     .schemes = {&schemes, 1}};
    bed_send(&c);
}
