/* command_new.c - `coalition broker new` and `broker seat`.
 *
 * A lattice's plan supplies zipnet, unseal and three members, who also run the market and the
 * broker; with --hosts, the owners take their place. Each worker is a node of its own.
 * Every organism file is parsed before anything is
 * written. */
#include "broker/commands.h"
#include "kit/numbers.h"
#include "credentials/credentials.h"
#include "disk.h"
#include "lattice/owners.h"
#include "lattice/plan.h"
#include "lattice/seal.h"
#include "threshold/threshold.h"
#include "toml_out.h"

#include <internal/contacts.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define WORKERS 3u
#define PAYLOAD_MIN 512u
#define APERTIUM_FILES "/usr/share/apertium/apertium-eng-spa/*eng-spa.[!s]*"
#define ENDPOINT_WINDOW_MS 120000u /* a language model takes seconds for each prompt */
#define ADAPTER "apertium.py"

extern const char *const broker_embedded[][2];

enum { PART_MARKET = WORKERS, PART_BROKER, PARTS };
static const char *const roles[PARTS] = {"worker-0", "worker-1", "worker-2", "market", "broker"};

struct making {
    struct coa_tool *tool;
    const char *dir;
    struct lattice_plan plan;
    uint64_t window_ms;
    uint16_t take_bps, forget_bps;
    struct mk_key keys[WORKERS]; /* with --hosts, only the peers */
    struct coa_contacts workers; /* of --workers */
    struct lattice_seat seats[WORKERS], mint;
    /* The model. */
    struct broker_worker_content worker;
    struct broker_worker_settings settings;
    struct broker_file files[BROKER_MODEL_FILES_MAX];
    struct mk_str paths[BROKER_MODEL_FILES_MAX];
    bool adapter;
    /* The files. */
    struct mk_buf parts[PARTS], listing;
    struct coa_organism_ids ids[PARTS];
    struct mk_fault fault;
};

/* A scalar serves as an X25519 secret too. Returns the public key. */
static struct mk_b32 new_draw_seat(struct mk_env *loop, struct lattice_seat *ret, bool mint)
{
    struct mk_scalar secret;
    struct mk_b32 key;

    lattice_scalar_draw(loop, &secret);
    ret->number = 1;
    memcpy(ret->secret, secret.b, sizeof ret->secret);
    if (mint)
        key = broker_mint_public(&secret);
    else
        mk_x25519(key.b, ret->secret, NULL);
    mk_wipe(&secret, sizeof secret);
    return key;
}

/* --- the model -------------------------------------------------------------------------------- */

/* Workers run in another folder than this command. */
static struct mk_str new_whole_path(struct making *m, const char *path)
{
    char whole[PATH_MAX];

    return mk_arena_str(&m->tool->arena, mk_str_of(realpath(path, whole) != NULL ? whole : path));
}

static int new_add_file(struct making *m, const char *path)
{
    const size_t i = m->worker.files.n;

    if (i == BROKER_MODEL_FILES_MAX)
        return mk_fault(&m->fault, MK_ELIMIT, "a model has at most %u files",
                        BROKER_MODEL_FILES_MAX);
    m->paths[i] = new_whole_path(m, path);
    m->worker.files.n++;
    return broker_file_hash(&m->files[i], m->paths[i].p, &m->fault);
}

static int new_use_apertium(struct making *m)
{
    const char *adapter = broker_embedded[0][1];
    glob_t found;
    int rv = 0;

    if (glob(APERTIUM_FILES, 0, NULL, &found) != 0)
        return mk_fault(&m->fault, MK_ENOTFOUND,
                        "--model: install Debian's package apertium-eng-spa first");
    m->adapter = true;
    m->worker.model = MK_STR("apertium-eng-spa");
    m->settings.model = MK_STR("exec:python3 " ADAPTER);
    m->paths[0] = MK_STR(ADAPTER);
    m->files[m->worker.files.n++] =
        (struct broker_file){MK_STR(ADAPTER), mk_hash(MK_BYTES(adapter, strlen(adapter)))};
    for (size_t i = 0; rv == 0 && i < found.gl_pathc; i++)
        rv = new_add_file(m, found.gl_pathv[i]);
    globfree(&found);
    return rv;
}

static int new_use_endpoint(struct making *m, const char *model, const char *key_file)
{
    struct broker_endpoint e = {0};
    int rv = broker_endpoint_init(&e, mk_str_of(model), &m->fault);

    if (rv == 0 && key_file != NULL) {
        m->settings.api_key = new_whole_path(m, key_file);
        rv = broker_endpoint_authorize(&e, m->tool->loop, key_file, &m->fault);
    }
    if (rv == 0 && !coa_tool_has(m->tool, "--name"))
        m->worker.model = mk_arena_str(&m->tool->arena, mk_str_of(mk_buf_text(&e.model)));
    if (!coa_tool_has(m->tool, "--window"))
        m->window_ms = ENDPOINT_WINDOW_MS;
    broker_endpoint_done(&e);
    return rv;
}

static int new_choose_model(struct making *m)
{
    const char *model = coa_tool_word(m->tool, "--model", 0),
               *name = coa_tool_word(m->tool, "--name", 0);
    const char *key_file = coa_tool_word(m->tool, "--api-key", 0);
    const bool endpoint = model != NULL && mk_str_starts(mk_str_of(model), BROKER_ENDPOINT),
               own = endpoint || (model != NULL && mk_str_starts(mk_str_of(model), "exec:"));
    int rv = 0;

    m->worker = (struct broker_worker_content){.model = mk_str_of(name != NULL ? name : BROKER_TOY),
                                               .files.v = m->files};
    m->settings.model = mk_str_of(own ? model : BROKER_TOY);
    if (endpoint)
        rv = new_use_endpoint(m, model, key_file);
    else if (key_file != NULL)
        return mk_fault(&m->fault, MK_EINVALID,
                        "--api-key needs --model " BROKER_ENDPOINT "MODEL@URL");
    else if (own != (name != NULL) || (!own && coa_tool_has(m->tool, "--file")))
        return mk_fault(
            &m->fault, MK_EINVALID,
            "--model exec:COMMAND needs --name, and no built-in model takes --name or --file");
    if (model == NULL || strcmp(model, "apertium") == 0) {
        rv = new_use_apertium(m);
        return model == NULL && rv == MK_ENOTFOUND ? 0 : rv;
    }
    if (!own && strcmp(model, BROKER_TOY) != 0)
        return mk_fault(&m->fault, MK_EINVALID,
                        "--model: expected " BROKER_ENDPOINT
                        "MODEL@URL, exec:COMMAND, apertium or " BROKER_TOY);
    for (unsigned i = 0; rv == 0 && coa_tool_word(m->tool, "--file", i) != NULL; i++)
        rv = new_add_file(m, coa_tool_word(m->tool, "--file", i));
    return rv;
}

static const char *new_model_notice(const struct making *m)
{
    return mk_str_is(m->worker.model, BROKER_TOY) ? BROKER_TOY_NOTICE : m->worker.model.p;
}

/* --- organism files --------------------------------------------------------------------------- */

static struct mk_str new_name(struct making *m, const char *role)
{
    return mk_str_of(mk_arena_printf(&m->plan.arena, "%s.%s", m->plan.name, role));
}

static struct mk_id new_stable_id(struct making *m, const char *role)
{
    return coa_organism_stable_id(&(struct coa_organism_config){new_name(m, role)});
}

static struct mk_buf *new_begin_part(struct making *m, unsigned part, const char *type)
{
    struct mk_buf *out = &m->parts[part];

    coa_toml_head(out, "organism", new_name(m, roles[part]), &m->plan.operator_.peer);
    if (part >= WORKERS)
        lattice_plan_print_committee(&m->plan, out);
    else if (m->plan.owners != NULL)
        coa_toml_put(out, "committee = [\"%s\"]\n",
                     coa_contact_text(&m->workers.v[part], &m->plan.arena));
    else
        coa_toml_loopback(out, "committee", &m->keys[part].peer, 1,
                          m->plan.port + LATTICE_PLAN_MEMBERS + part);
    /* Clients buy coupons and fetch answers under keys that nobody knows. */
    if (part >= WORKERS)
        coa_toml_public(out, COA_PUBLIC_WRITE);
    else
        coa_toml_publisher(out, &m->plan.operator_.peer);
    coa_toml_content(out, type, NULL, NULL);
    return out;
}

static void new_put_member(struct making *m, const char *role, enum span_role as)
{
    const struct mk_id id = new_stable_id(m, role);

    coa_toml_put(&m->parts[PART_BROKER],
                 "\n[[content.members]]\nrole = \"%s\"\nstable_id = \"%s\"\noperator = \"%s\"\n"
                 "[[span.organism]]\nrole = \"%s\"\nstable_id = \"%s\"\n",
                 span_role_name(as), MK_HEX(&id), MK_HEX(&m->plan.operator_.peer), role,
                 MK_HEX(&id));
}

static void new_put_broker(struct making *m)
{
    const struct mk_id model = broker_model_id(m->worker.model, m->worker.files);
    struct mk_b32 key = new_draw_seat(m->tool->loop, &m->mint, true);
    struct mk_buf *out = new_begin_part(m, PART_BROKER, "broker");

    coa_toml_put(out,
                 "model = \"%s\"\nmint = \"%s\"\nwindow = %" PRIu64
                 "\nprompt_bytes = %zu\nanswer_bytes = %zu\nworkers = [\n",
                 MK_HEX(&model), MK_HEX(&key), m->window_ms,
                 broker_prompt_room(m->plan.zipnet.payload, WORKERS),
                 broker_answer_room(m->plan.zipnet.places));
    for (unsigned i = 0; i < WORKERS; i++) {
        key = new_draw_seat(m->tool->loop, &m->seats[i], false);
        coa_toml_put(out, "    { peer = \"%s\", dh = \"%s\" },\n", MK_HEX(&m->keys[i].peer),
                     MK_HEX(&key));
    }
    mk_buf_put_str(out, "]\n");
    if (m->take_bps > 0 || m->forget_bps > 0)
        coa_toml_put(out, "take_bps = %u\nforget_bps = %u\n", m->take_bps, m->forget_bps);
    new_put_member(m, "unseal", SPAN_JUDGE);
    new_put_member(m, roles[PART_MARKET], SPAN_MARKET);
    for (unsigned i = 0; i < WORKERS; i++)
        new_put_member(m, roles[i], SPAN_VOICE);
}

/* Parses a part's file, and pins it in the coalition's. */
static int new_list_part(struct making *m, unsigned part)
{
    struct coa_organism_file file;
    struct coa_organism_ids ids;
    int rv = coa_disk_parse(&file, roles[part], mk_buf_bytes(&m->parts[part]), &m->fault);

    if (rv != 0)
        return rv;
    coa_organism_file_ids(&file, &ids);
    m->ids[part] = ids;
    if (part == PART_BROKER) /* its id covers the span, so the name alone does not give it */
        m->worker.broker = ids.stable_id;
    coa_toml_organism(&m->listing, "organism", mk_str_of(roles[part]), &ids.stable_id,
                      &ids.content_hash, mk_arena_printf(&m->plan.arena, "%s.toml", roles[part]));
    coa_organism_file_done(&file);
    return 0;
}

static int new_compose(struct making *m)
{
    int rv;

    for (unsigned i = 0; i < WORKERS; i++) {
        if (m->plan.owners != NULL)
            m->keys[i].peer = m->workers.v[i].peer;
        else
            credentials_key_draw(m->tool->loop, &m->keys[i]);
    }
    mk_buf_put_str(new_begin_part(m, PART_MARKET, "market"),
                   "clearing = \"uniform\"\nsealed = false\n");
    new_put_broker(m);
    rv = new_list_part(m, PART_BROKER);
    for (unsigned i = 0; i < WORKERS; i++)
        coa_print_toml(new_begin_part(m, i, "broker-worker"),
                       &(struct coa_form){&broker_worker_content_type}, &m->worker);
    for (unsigned i = 0; rv == 0 && i < PART_BROKER; i++)
        rv = new_list_part(m, i);
    coa_toml_put(
        &m->listing,
        "\n# For `coalition handshake`. Add your contact and change_channel.\n[publish]\n"
        "notes = \"A confidential inference broker for texts of up to %zu bytes. Its model is %s. "
        "Get coupons with `coalition broker buy`, and ask with `coalition broker ask`.\"\n",
        broker_prompt_room(m->plan.zipnet.payload, WORKERS), new_model_notice(m));
    return rv;
}

/* --- writing ---------------------------------------------------------------------------------- */

static void new_save_worker(struct making *m, struct coa_disk_writer *w, unsigned i)
{
    struct mk_arena *a = &m->plan.arena;

    m->settings.seat = mk_str_of(mk_arena_printf(a, "seats/%s.seat", roles[i]));
    m->settings.mint = MK_STR("seats/mint.seat");
    m->settings.files = (struct broker_worker_paths){m->paths, m->worker.files.n};
    m->settings.timeout = m->window_ms / 2;
    m->settings.reasoning_tokens = BROKER_REASONING_TOKENS;
    coa_print_toml(&w->text, &(struct coa_form){&broker_worker_settings_type}, &m->settings);
    /* `up` looks for a file's stem, and `host start` for the organism's name. */
    coa_disk_save(w, 0,
                  mk_arena_printf(a, "%s.settings.toml",
                                  m->plan.owners != NULL ? new_name(m, roles[i]).p : roles[i]));
    lattice_seat_format(&w->text, &m->seats[i], "worker");
    coa_disk_save(w, MK_FILES_SECRET, m->settings.seat.p);
}

static void new_save_shared(struct making *m, struct coa_disk_writer *w)
{
    lattice_seat_format(&w->text, &m->mint, "mint");
    coa_disk_save(w, MK_FILES_SECRET, m->settings.mint.p);
    if (m->adapter) {
        mk_buf_put_str(&w->text, broker_embedded[0][1]);
        coa_disk_save(w, 0, ADAPTER);
    }
}

/* With --hosts, the folder goes to every host. So each worker's secrets get a folder of their own,
 * in the working directory. */
static void new_save_secrets(struct making *m, struct coa_disk_writer *w)
{
    for (unsigned i = 0; i < WORKERS; i++) {
        if (m->plan.owners != NULL)
            w->folder = new_name(m, roles[i]).p;
        new_save_worker(m, w, i);
        if (m->plan.owners == NULL)
            coa_disk_save_key(w, &m->keys[i],
                              mk_arena_printf(&m->plan.arena, "seats/%s.key", roles[i]));
        if (m->plan.owners != NULL || i == WORKERS - 1)
            new_save_shared(m, w);
    }
    w->folder = m->dir;
}

static int new_write(struct making *m, const char *file)
{
    struct coa_disk_writer w = {m->tool->loop, m->dir, &m->fault, .dry_run = true};

    new_save_secrets(m, &w);
    w.dry_run = false;
    if (w.error == 0)
        w.error = lattice_plan_write(&m->plan, w.loop, m->dir, &m->fault);
    for (unsigned i = 0; i < PARTS; i++) {
        mk_buf_put(&w.text, m->parts[i].p, m->parts[i].n);
        coa_disk_save(&w, 0, mk_arena_printf(&m->plan.arena, "%s.toml", roles[i]));
        if (m->plan.owners != NULL)
            lattice_plan_save_deployment(&m->plan, &w, new_name(m, roles[i]), &m->ids[i],
                                         i < WORKERS ? (struct coa_contacts){&m->workers.v[i], 1}
                                                     : m->plan.owners->hosts);
    }
    new_save_secrets(m, &w);
    if (w.error == 0)
        w.error = mk_files_read(w.loop, &w.text, file, 0, COA_FILE_MAX, &m->fault);
    mk_buf_put(&w.text, m->listing.p, m->listing.n);
    coa_disk_save(&w, 0, "coalition.toml");
    return w.error;
}

/* --- the commands ----------------------------------------------------------------------------- */

#define MADE_TABLE(F, S) \
    F(S, mk_text, file)  \
    F(S, mk_text, model) \
    F(S, mk_u64, prompt_bytes)
MK_STRUCT_DECLARE(broker_made, MADE_TABLE)
MK_STRUCT_DEFINE(broker_made, "BrokerMade", MADE_TABLE)

static void new_instruct_hosts(struct making *m, const char *file)
{
    coa_tool_print(m->tool,
                   "Wrote %s. Its model is %s. Send the folder %s to every host.\n"
                   "Send these secrets to the workers, who copy the contents into NODE, and then "
                   "delete them here:",
                   file, new_model_notice(m), m->dir);
    for (unsigned i = 0; i < WORKERS; i++)
        coa_tool_print(m->tool, "  %s to %s", new_name(m, roles[i]).p,
                       coa_contact_text(&m->workers.v[i], &m->plan.arena));
    coa_tool_print(m->tool,
                   "Each owner runs\n\n  coalition lattice install %s --dir NODE -o SEATS\n\n"
                   "Then they, the aggregators and the workers run\n\n"
                   "  coalition host start %s --dir NODE",
                   file, file);
}

static int new_make(struct making *m)
{
    const char *file = mk_arena_printf(&m->plan.arena, "%s/coalition.toml", m->dir);
    int rv;

    m->plan.has_public_pool = true; /* its prompts are encrypted to the workers */
    lattice_plan_choose(&m->plan);
    rv = lattice_plan_link(&m->plan, &m->fault);
    if (rv == 0)
        rv = new_choose_model(m);
    if (rv == 0)
        rv = new_compose(m);
    if (rv == 0)
        rv = new_write(m, file);
    if (rv == 0 && m->tool->json)
        coa_tool_say(m->tool, &broker_made_type,
                     &(struct broker_made){mk_str_of(file), m->settings.model,
                                           broker_prompt_room(m->plan.zipnet.payload, WORKERS)});
    else if (rv == 0 && m->plan.owners != NULL)
        new_instruct_hosts(m, file);
    else if (rv == 0)
        coa_tool_print(
            m->tool,
            "Wrote %s. Its secrets are in %s/seats.\nIts model is %s. Run and test it with\n\n"
            "  coalition up %s --http\n  coalition broker smoke %s --model '%s'%s",
            file, m->dir, new_model_notice(m), file, file,
            strchr(m->settings.model.p, '\'') == NULL ? m->settings.model.p : "exec:COMMAND",
            mk_str_starts(m->settings.model, BROKER_ENDPOINT)
                ? " --requests 10 --clients 2 --no-timing"
                : "");
    return rv;
}

static int new_read_options(struct making *m)
{
    struct coa_tool *t = m->tool;
    struct lattice_plan *p = &m->plan;
    uint64_t slot_ms = 0;
    int status = coa_tool_value(t, "--slot", 0, &coa_ms_type, &slot_ms);

    if (status != 0 || slot_ms > UINT32_MAX)
        return status != 0 ? status : coa_tool_misuse(t, "--slot is too long");
    lattice_plan_init(p, m->tool->loop, coa_tool_word(t, "NAME", 0), LATTICE_UNSEAL + 1,
                      lattice_preset_L2, (uint32_t)slot_ms);
    /* No block is built behind them, so zipnet and unseal may take nearly the whole slot. */
    p->zipnet.fold_ms = p->zipnet.clock.slot_ms / 20 * 11;
    p->zipnet.done_ms = p->zipnet.clock.slot_ms / 4;
    p->unseal.done_ms = 1;
    status = coa_tool_value(t, "--window", 0, &coa_ms_type, &m->window_ms);
    if (status == 0)
        status = coa_tool_value(t, "--take-bps", 0, &mk_u16_type, &m->take_bps);
    if (status == 0)
        status = coa_tool_value(t, "--forget-bps", 0, &mk_u16_type, &m->forget_bps);
    if (status == 0 && mk_max(m->take_bps, m->forget_bps) > SOCIETY_BPS)
        status = coa_tool_misuse(t, "--take-bps and --forget-bps are at most %u", SOCIETY_BPS);
    if (status == 0)
        status = coa_tool_value(t, "--payload", 0, &mk_u16_type, &p->zipnet.payload);
    if (status == 0 && (p->zipnet.payload < PAYLOAD_MIN || p->zipnet.payload > ZIPNET_PAYLOAD_MAX))
        status = coa_tool_misuse(t, "--payload is %u to %u", PAYLOAD_MIN, ZIPNET_PAYLOAD_MAX);
    if (status == 0)
        status = coa_tool_value(t, "--port", 0, &mk_u16_type, &p->port);
    if (status == 0 && (p->port == 0 || p->port > UINT16_MAX - LATTICE_PLAN_MEMBERS - WORKERS))
        status = coa_tool_misuse(t, "--port: it and the next five must be ports");
    return status;
}

/* A node cannot follow itself, so no worker shares a host with the broker or an aggregator. */
static int new_read_hosts(struct making *m)
{
    struct coa_tool *t = m->tool;
    const struct zipnet_aggregators *aggregators = &m->plan.zipnet.aggregators;
    int status;

    if (coa_tool_count(t, "--workers") != (coa_tool_has(t, "--hosts") ? WORKERS : 0))
        return coa_tool_misuse(t, "--hosts and --workers go together, with three workers");
    if (coa_tool_has(t, "--hosts") && coa_tool_has(t, "--port"))
        return coa_tool_misuse(t, "--hosts takes no --port");
    status = lattice_contacts_read(t, &m->workers, "--workers");
    if (status == 0)
        status = lattice_plan_take_hosts(t, &m->plan);
    for (size_t i = 0; status == 0 && i < m->workers.n; i++) {
        const struct mk_peer *peer = &m->workers.v[i].peer;

        if (coa_contacts_find(m->plan.owners->hosts, peer) != NULL ||
            mk_peer_among(peer, aggregators->v, aggregators->n))
            status = coa_tool_misuse(t, "--workers: each needs a node of its own; run `coalition "
                                        "host init` with another directory and port");
    }
    return status;
}

int broker_command_new(struct coa_tool *t)
{
    const struct broker_content *defaults = broker_service.content.defaults;
    struct making m = {t, .dir = coa_tool_word(t, "-o", 0), .window_ms = defaults->frame.window};
    int status = new_read_options(&m);

    if (status == 0)
        status = new_read_hosts(&m);
    if (status == 0)
        status = coa_tool_fail(t, new_make(&m), &m.fault);
    for (unsigned i = 0; i < PARTS; i++)
        mk_buf_done(&m.parts[i]);
    mk_buf_done(&m.listing);
    lattice_plan_done(&m.plan);
    mk_wipe(&m, sizeof m);
    return status;
}

int broker_command_seat(struct coa_tool *t)
{
    const char *kind = coa_tool_word(t, "KIND", 0);
    const bool mint = strcmp(kind, "mint") == 0;
    struct mk_buf text = {0};
    struct lattice_seat seat;
    struct mk_b32 key;
    int status;

    if (!mint && strcmp(kind, "worker") != 0)
        return coa_tool_misuse(t, "KIND is worker or mint");
    key = new_draw_seat(t->loop, &seat, mint);
    lattice_seat_format(&text, &seat, kind);
    status = coa_tool_write(t, coa_tool_word(t, "-o", 0), true, mk_buf_bytes(&text));
    if (status == 0)
        coa_tool_print(t, t->json ? "{\"public\":\"%s\"}" : "%s", MK_HEX(&key));
    mk_buf_wipe(&text);
    mk_wipe(&seat, sizeof seat);
    return status;
}
