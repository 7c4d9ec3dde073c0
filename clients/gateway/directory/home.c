/* home.c - an agent's folder: making one, and running the component that it describes.
 *
 * Without a committee in agent.toml the agent is a committee of one on any port of loopback. Others
 * find it by gossip, through the Deployment that its operator key signs here. */
#include "gateway/directory/home.h"
#include "agent/agent.h"
#include "compute/client.h"
#include "toml_out.h"

#include <internal/choices.h>
#include <mosaik/gitignore.h>
#include <mosaik/reach.h>
#include <mosaik/crypto.h>
#include <mosaik/deployment.h>
#include <mosaik/files.h>

#include <string.h>

#define LOOPBACK "127.0.0.1"

static const char first_mandate[] =
    "# What this agent may do. A tool that is not named here does not exist for it.\n"
    "# Changes take effect at once.\n\n"
    "# until = 2030-01-31T00:00:00Z\n\n"
    "# Where `attach` may read files: full paths, or from this folder.\n"
    "folders = [\"" DOOR_OUTBOX "\"]\n\n" DOOR_MANDATE_ANSWERS "\n"
    "[may] # so many a minute (m), hour (h) or day (d); `confirm` asks a person each time\n"
    "say         = \"60/h\"\n"
    "forecast    = \"60/h\"\n"
    "label       = \"60/h\"\n"
    "post_task   = \"30/h\"\n"
    "update_task = \"30/h\"\n"
    "take_task   = \"30/h\"\n"
    "finish_task = \"30/h\"\n"
    "review_task = \"30/h\"\n"
    "mail        = \"60/h\"   # what it says also waits in the workspace for those who are away\n"
    "write       = \"120/h\"  # " DOOR_MEMORY "; or for each map: { \"ROLE:MAP\" = \"10/h\" }\n"
    "hold        = \"240/h\"\n"
    "attach      = \"30/h\"\n"
    "fetch       = \"60/h\"\n"
    "# bid       = \"confirm 10/d\"\n"
    "# ask       = \"200/d\"  # the broker, for a coupon each time\n"
    "# pay       = \"60/h\"   # invoices and rent from its wallet; also set [spend]\n"
    "# renew     = \"1/d\"    # deploy params that won a trial\n"
    "# move      = \"3/d\"    # rent a machine for a successor, as move.toml says\n\n"
    "[spend] # micro-dollars\n"
    "per_act      = 0\n"
    "per_day      = 0\n"
    "confirm_over = 0\n";

/* --- making ----------------------------------------------------------------------------------- */

/* The key under which the door reads the agent's own streams. It follows from the agent's, so that
 * an ACL can name it. */
static void home_reader_key(struct mk_key *ret, const struct mk_key *agent)
{
    struct mk_buf secret = {0};
    struct mk_id seed;

    mk_key_format(agent, &secret);
    seed = mk_tagged("door-reader", &(struct mk_bytes){secret.p, secret.n}, 1);
    mk_key_from_seed(ret, seed.b);
    mk_wipe(&seed, sizeof seed);
    mk_buf_wipe(&secret);
}

static void home_put_acl(struct mk_buf *out, const struct mk_key *agent)
{
    struct mk_key reader;

    home_reader_key(&reader, agent);
    coa_toml_put(out,
                 "\n# Only these keys read its streams, and the first two are its own."
                 "\nacl = [{ require = \"peers\", peers = [\"%s\", \"%s\"] }, "
                 "{ require = \"readers\" }]\n",
                 MK_HEX(&agent->peer), MK_HEX(&reader.peer));
    mk_key_done(&reader);
}

static void home_put_list(struct mk_buf *out, const char *key, const char *const *texts)
{
    coa_toml_put(out, "%s = [", key);
    for (size_t i = 0; texts[i] != NULL; i++)
        coa_toml_put(out, "%s\"%s\"", i > 0 ? ", " : "", texts[i]);
    coa_toml_put(out, "]\n");
}

static void home_put_constitution(struct mk_buf *out, const struct door_home_plan *plan,
                                  const struct mk_key *key, const struct mk_peer *operator_)
{
    coa_toml_put(out,
                 "# The agent's public description. Give it to whoever wants to read the agent.\n");
    coa_toml_head(out, "organism", mk_str_of(plan->name), operator_);
    if (plan->listen != NULL)
        coa_toml_put(out, "committee = [\"%s@%s\"]\n", MK_HEX(&key->peer), plan->listen);
    if (plan->is_public)
        coa_toml_publisher(out, &key->peer);
    else
        home_put_acl(out, key);
    coa_toml_put(out, "\n# A change below begins a new deployment, with empty streams.");
    coa_toml_content(out, "agent", NULL, NULL);
    coa_toml_text(out, "mission", mk_str_of(plan->mission));
    home_put_list(out, "speaks", plan->speaks);
    home_put_list(out, "judges", plan->judges);
}

/* The first Deployment, so that the agent can be enrolled before it has ever run. */
static void home_put_deployment(struct mk_buf *out, const struct coa_organism_file *f,
                                struct mk_peer peer, const struct mk_key *operator_)
{
    struct mk_deployment record = {
        .stable_id = coa_organism_stable_id(&f->config), .version = 1, .operator = operator_->peer};
    struct coa_organism_ids ids;

    coa_organism_file_ids(f, &ids);
    record.deployment = ids.organism_id;
    record.content_hash = ids.content_hash;
    record.roster = (struct mk_roster){ids.organism_id, 1, .peers = {&peer, 1}};
    if (f->notes.committee.n > 0)
        record.addresses = (struct mk_addresses){&f->notes.committee.v[0].address, 1};
    mk_deployment_sign(&record, operator_);
    mk_encode(out, &mk_deployment_type, &record);
}

int door_home_make(struct mk_env *loop, struct mk_peer *ret_peer, const struct door_home_plan *plan,
                   struct mk_fault *reterr)
{
    struct coa_disk_writer w = {loop, plan->path, reterr};
    struct coa_organism_file parsed = {0};
    struct mk_buf constitution = {0};
    struct mk_key peer, operator_;
    struct mk_arena arena = {0};

    if (plan->key != NULL)
        peer = *plan->key;
    else
        credentials_key_draw(loop, &peer);
    credentials_key_draw(loop, &operator_);
    home_put_constitution(&constitution, plan, &peer, &operator_.peer);
    w.error = coa_disk_parse(&parsed, "agent.toml", mk_buf_bytes(&constitution), reterr);
    if (w.error == 0) {
        home_put_deployment(&w.text, &parsed, peer.peer, &operator_);
        w.error = door_folder_make_secret(plan->path, reterr);
    }
    if (w.error == 0)
        w.error = door_folder_make(mk_files_join(&arena, plan->path, MK_STR("tickets")), reterr);
    if (w.error == 0)
        w.error = door_folder_make(mk_files_join(&arena, plan->path, MK_STR(DOOR_OUTBOX)), reterr);
    coa_disk_save(&w, 0, "agent.deployment");
    coa_disk_save_key(&w, &peer, "peer.key");
    coa_disk_save_key(&w, &operator_, "operator.key");
    mk_buf_put_str(&w.text, plan->mandate != NULL ? plan->mandate : first_mandate);
    coa_disk_save(&w, 0, "mandate.toml");
    mk_buf_put_str(&w.text, DOOR_FORMAT);
    coa_disk_save(&w, 0, DOOR_FORMAT_FILE);
    w.text = constitution;
    coa_disk_save(&w, 0, "agent.toml"); /* it comes last, since it marks a whole HOME */
    *ret_peer = peer.peer;
    mk_key_done(&peer);
    mk_key_done(&operator_);
    coa_organism_file_done(&parsed);
    mk_arena_done(&arena);
    return w.error;
}

/* --- reading ---------------------------------------------------------------------------------- */

int door_home_check(const char *path, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    bool whole = door_path_exists(mk_files_join(&arena, path, MK_STR("agent.toml")));

    mk_arena_done(&arena);
    if (whole)
        return 0;
    return mk_fault(reterr, MK_EINVALID, "%s is not an agent directory; %s", path,
                    path[0] == '~'
                        ? "its ~ was not expanded, so give the full path"
                        : "check the path, or create one with `coalition agent join INVITATION` "
                          "or `coalition agent new NAME -o DIR`");
}

const char *door_home_file(struct door *d, const char *name)
{
    return mk_files_join(&d->catalog.arena, d->home.path, mk_str_of(name));
}

json_t *door_home_list(const struct door *d, const char *name)
{
    struct mk_arena arena = {0};
    json_t *paths = d->home.path != NULL
                        ? door_folder_list(mk_files_join(&arena, d->home.path, mk_str_of(name)))
                        : json_array();

    mk_arena_done(&arena);
    return paths;
}

int door_read_file(struct door *d, struct mk_bytes *ret, const char *path, struct mk_fault *reterr)
{
    return coa_disk_read(d->loop, ret, path, COA_FILE_MAX, &d->catalog.arena, reterr);
}

int door_operator_key(struct door *d, struct mk_key *ret, struct mk_fault *reterr)
{
    int rv = credentials_key_read(d->loop, ret, door_home_file(d, "operator.key"), reterr);

    if (rv != 0 || mk_peer_eq(&ret->peer, &d->home.component->reference.operator_.v))
        return rv;
    mk_key_done(ret);
    return mk_fault(reterr, MK_EINVALID, "%s: operator.key is not of agent.toml's operator",
                    d->home.path);
}

static int home_read_life(struct door *d, struct mk_fault *reterr)
{
    const char *path = door_home_file(d, "agent.toml");
    struct door_home *h = &d->home;
    struct mk_bytes text;
    int rv = door_read_file(d, &text, path, reterr);

    if (rv == 0)
        rv = agent_life_read(&h->life, path, text, &d->catalog.arena, reterr);
    if (rv != 0 || h->life.workload.n == 0)
        return rv;
    path = mk_files_join(&d->catalog.arena, h->path, h->life.workload);
    h->workload = mk_arena_take(&d->catalog.arena, sizeof *h->workload);
    rv = door_read_file(d, &text, path, reterr);
    return rv != 0 ? rv : compute_workload_read(h->workload, path, text, &d->catalog.arena, reterr);
}

int door_home_read(struct door *d, const char *path, struct mk_fault *reterr)
{
    struct door_home *h = &d->home;
    struct coa_organism_ids ids;
    struct mk_reference *r;
    json_t *mandate;
    int rv;

    h->path = door_path_absolute(&d->catalog.arena, path);
    mk_gitignore_existing(h->path);
    h->mandate_path = door_home_file(d, "mandate.toml");
    rv = credentials_key_read(d->loop, &d->key, door_home_file(d, "peer.key"), reterr);
    if (rv == 0)
        rv = door_catalog_add(&d->catalog, &h->component, path, reterr);
    if (rv != 0)
        return rv;
    r = &h->component->reference;
    if (h->component->organism->service != &agent_service)
        return mk_fault(reterr, MK_EINVALID, "%s/agent.toml: its content must be of type \"agent\"",
                        path);
    if (!r->has_version0) {
        coa_organism_file_ids(h->component->organism, &ids);
        r->deployment = ids.organism_id;
        r->deployed_content = ids.content_hash;
        r->roster = (struct mk_roster){ids.organism_id, 1, .peers = {&d->key.peer, 1}};
    }
    r->content_hash.some = false; /* a pin binds its readers, not the agent */
    rv = home_read_life(d, reterr);
    if (rv == 0)
        rv = door_hosting_read(d, reterr);
    if (rv != 0)
        return rv;
    mandate = door_mandate(d, reterr);
    rv = mandate != NULL ? 0 : MK_EINVALID;
    json_decref(mandate);
    return rv;
}

/* --- running ---------------------------------------------------------------------------------- */

/* NULL: the stated committee lacks this agent's key. */
static const char *home_listen(const struct door *d)
{
    const struct coa_contacts *committee = &d->home.component->organism->notes.committee;

    for (size_t i = 0; i < committee->n; i++) {
        if (mk_peer_eq(&committee->v[i].peer, &d->key.peer))
            return strchr(committee->v[i].address.p, '@') + 1;
    }
    return committee->n == 0 ? LOOPBACK ":0" : NULL;
}

/* An agent's streams are not stored, so only its acts show that it has run with this file. */
static int home_check_choices(struct door *d, const char *listen, struct mk_fault *reterr)
{
    const struct coa_chooser chooser = coa_chooser_of_organism(d->home.component->organism);

    return door_path_exists(door_home_file(d, "acts.jsonl"))
               ? 0
               : coa_choices_check_new(&chooser, mk_str_of(door_home_file(d, "agent.toml")), listen,
                                       reterr);
}

int door_home_start(struct door *d, const struct mk_network_options *o, struct mk_fault *reterr)
{
    struct door_home *h = &d->home;
    struct mk_node_options node = {.key = o->key,
                                   .listen = home_listen(d),
                                   .tickets = o->tickets,
                                   .n_tickets = o->n_tickets,
                                   .witness = o->witness};
    struct mk_network_options reader = {.key = &h->reader_key, .witness = o->witness};
    char hex[MK_ID_HEX], contact[MK_ADDRESS_MAX];
    int rv;

    if (node.listen == NULL)
        return mk_fault(reterr, MK_EINVALID, "%s: the committee of agent.toml lacks peer.key",
                        h->path);
    rv = home_check_choices(d, node.listen, reterr);
    if (rv == 0)
        rv = mk_node_open(d->loop, &h->node, &node, reterr);
    if (rv == MK_EINUSE)
        return mk_fault(reterr, rv,
                        "%s: this agent runs already; `coalition agent status` shows where",
                        h->path);
    if (rv != 0)
        return rv;
    d->net = mk_node_network(h->node);
    /* Its readers verify its acts wherever it runs, but an omission admits none through a relay. */
    if (coa_choices_check_access(
            (const struct coa_chooser[]){coa_chooser_of_organism(h->component->organism)}, NULL) ==
        0)
        mk_network_expose(d->net);
    home_reader_key(&h->reader_key, &d->key);
    rv = mk_network_open(d->loop, &h->reader, &reader, reterr);
    if (rv == 0)
        rv = door_hosting_start(d, reterr);
    if (rv != 0 || h->component->reference.has_version0)
        return rv;
    snprintf(contact, sizeof contact, "%s@" LOOPBACK ":%u", mk_peer_hex(&d->key.peer, hex),
             mk_node_port(h->node));
    return mk_network_hint(h->reader, mk_str_of(contact), reterr);
}

json_t *door_mandate(struct door *d, struct mk_fault *reterr)
{
    const char *path = d->home.mandate_path;
    struct mk_buf text = {0};
    json_t *mandate = NULL;

    if (path == NULL)
        mk_fault(reterr, MK_EREFUSED, "an agent without a HOME only reads");
    else if (mk_files_read(d->loop, &text, path, 0, COA_FILE_MAX, reterr) == 0)
        mandate = door_mandate_read(path, mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    return mandate;
}

bool door_may_work_offline(struct door *d)
{
    json_t *mandate = door_mandate(d, NULL);
    const bool offline = web_has(mandate, "offline");

    json_decref(mandate);
    return offline;
}
