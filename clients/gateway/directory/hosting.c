/* hosting.c - the deployments that run in an agent's process: its own, its shadow's, and all
 * earlier ones, which stay readable so that their trials can be checked.
 *
 * agent.toml states the first. Each later one is an entry of HOME/deployments.json with its
 * `params`, durable before its Deployment is signed. Entries that began from another agent.toml are
 * ignored. */
#include "gateway/directory/home.h"

#include <mosaik/deployment.h>
#include <mosaik/files.h>
#include <mosaik/redeploy.h>

#define HISTORY "deployments.json"
#define HISTORY_MAX (16u << 20)

struct door_hosted *door_hosted_find(const struct door *d, const struct mk_id *deployment)
{
    struct door_hosted *h = d->home.hosted;

    while (h != NULL && !mk_id_eq(&h->ids.organism_id, deployment))
        h = h->next;
    return h;
}

/* The ids of the component's constitution with other params. */
static int hosting_derive(struct coa_organism_ids *ret, const struct door_component *k,
                          const json_t *params, struct mk_fault *reterr)
{
    struct agent_content content = *(const struct agent_content *)k->organism->content;
    struct coa_organism_config config = k->organism->config;
    struct mk_buf text = {0};
    struct mk_arena arena = {0};
    int rv = 0;

    if (params != NULL) {
        web_dump(&text, params, 0);
        rv = coa_read_json(&content.params, &agent_params_type, "params",
                           mk_arena_keep(&arena, &text), &arena, reterr);
    }
    if (rv == 0) {
        config.content = mk_encode_in(&arena, &agent_content_type, &content);
        coa_organism_derive(&config, ret, NULL);
    }
    mk_arena_done(&arena);
    return rv;
}

/* Makes it the component's present deployment. */
static void hosting_choose(struct door *d, struct door_component *k,
                           const struct coa_organism_ids *ids)
{
    k->hosted = door_hosted_find(d, &ids->organism_id);
    if (k->hosted != NULL)
        return;
    k->hosted = mk_arena_take(&d->catalog.arena, sizeof *k->hosted);
    *k->hosted = (struct door_hosted){d->home.hosted, k, *ids, d->home.component->reference.roster};
    k->hosted->roster.deployment = ids->organism_id;
    d->home.hosted = k->hosted;
}

static struct door_component *hosting_component(struct door *d, bool shadow)
{
    if (shadow && d->home.shadow == NULL)
        d->home.shadow = door_catalog_add_shadow(&d->catalog, d->home.component);
    return shadow ? d->home.shadow : d->home.component;
}

/* --- Deployments ------------------------------------------------------------------------------ */

static const char *hosting_record_path(struct door *d, const struct door_component *k)
{
    return door_home_file(d, k == d->home.shadow ? "shadow.deployment" : "agent.deployment");
}

/* The Deployment on disk if it still describes the component, else the next version, unsigned. */
static struct mk_deployment hosting_plan_record(struct door *d, const struct door_component *k)
{
    const struct mk_reference *r = &k->reference;
    const struct door_hosted *h = k->hosted;
    struct mk_deployment next, old = {0};
    struct mk_buf file = {0};

    /* A malformed record counts as a missing one. */
    if (mk_files_read(d->loop, &file, hosting_record_path(d, k), 0, COA_FILE_MAX, NULL) == 0)
        (void)mk_decode(&old, &mk_deployment_type, mk_buf_bytes(&file), &d->catalog.arena, NULL);
    next =
        (struct mk_deployment){r->stable_id,   h->ids.organism_id, h->ids.content_hash,
                               old.version,    h->roster,          {r->addresses, r->n_addresses},
                               r->operator_.v, old.signature};
    next.version += mk_deployment_verify(&next) != 0;
    mk_buf_done(&file);
    return next;
}

uint64_t door_hosting_version(struct door *d)
{
    return d->home.component != NULL ? hosting_plan_record(d, d->home.component).version : 0;
}

/* Signs and spreads the present Deployment. A stated committee can do without one. */
static int hosting_announce(struct door *d, const struct door_component *k, struct mk_fault *reterr)
{
    struct mk_deployment record = hosting_plan_record(d, k);
    bool fresh = mk_deployment_verify(&record) != 0;
    struct mk_buf encoded = {0};
    struct mk_key key;
    int rv = fresh ? door_operator_key(d, &key, reterr) : 0;

    if (rv != 0)
        return k->reference.has_version0 ? 0 : rv;
    if (fresh) {
        mk_deployment_sign(&record, &key);
        mk_key_done(&key);
    }
    mk_encode(&encoded, &mk_deployment_type, &record);
    if (fresh)
        rv = mk_files_write(d->loop, hosting_record_path(d, k), 0, mk_buf_bytes(&encoded), reterr);
    if (rv == 0)
        rv = mk_network_publish(d->net, mk_buf_bytes(&encoded), reterr);
    if (rv == 0)
        rv = mk_network_publish(d->home.reader, mk_buf_bytes(&encoded), reterr);
    mk_buf_done(&encoded);
    return rv;
}

/* --- running ---------------------------------------------------------------------------------- */

static int hosting_driver_start(struct mk_driver *driver, struct mk_host *host,
                                struct mk_fault *reterr)
{
    (void)reterr;
    mk_container_of(driver, struct door_hosted, driver)->host = host;
    return 0;
}

static void hosting_driver_stop(struct mk_driver *driver)
{
    mk_container_of(driver, struct door_hosted, driver)->host = NULL;
}

static int hosting_run(struct door *d, struct door_hosted *h, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = hosting_driver_start,
                                             .stop = hosting_driver_stop};
    const struct coa_organism_file *own = h->component->organism;
    const struct mk_reference *r = &h->component->reference;
    struct mk_founding founding = {h->ids.organism_id, h->roster, .default_operator = r->operator_};
    struct mk_component_options o = {.label = own->config.name,
                                     .stable_id = r->stable_id,
                                     .content_hash = h->ids.content_hash,
                                     .deployment = h->ids.organism_id,
                                     .roster = &h->roster,
                                     .addresses = r->addresses,
                                     .n_addresses = r->n_addresses,
                                     .founding = &founding,
                                     .acl = &own->config.acl,
                                     .driver = &h->driver,
                                     .found = true,
                                     .trust = r->trust};
    int rv = 0;

    if (h->driver.ops == NULL) {
        h->driver.ops = &ops;
        rv = agent_machine_new(&o.machine, &(struct coa_start){.content = own->content}, reterr);
        if (rv == 0)
            rv = mk_node_add(d->home.node, &o, reterr);
    }
    return rv == 0 && h == h->component->hosted ? hosting_announce(d, h->component, reterr) : rv;
}

/* --- the history ------------------------------------------------------------------------------ */

static int hosting_recall(struct door *d, const json_t *entry, struct mk_fault *reterr)
{
    struct mk_id origin = web_get_id(entry, "origin");
    struct coa_organism_ids ids;
    struct door_component *k;
    int rv;

    if (!mk_id_eq(&origin, &d->home.component->reference.deployment))
        return 0;
    k = hosting_component(d, json_is_true(json_object_get(entry, "shadow")));
    rv = hosting_derive(&ids, k, json_object_get(entry, "params"), reterr);
    if (rv == 0)
        hosting_choose(d, k, &ids);
    return rv;
}

int door_hosting_read(struct door *d, struct mk_fault *reterr)
{
    const char *path = door_home_file(d, HISTORY);
    struct coa_organism_ids ids;
    struct mk_bytes file = {0};
    int rv = coa_disk_read(d->loop, &file, path, HISTORY_MAX, &d->catalog.arena, reterr);

    rv = rv == MK_ENOTFOUND ? 0 : rv;
    d->home.history = file.n > 0 ? door_parse(file) : json_array();
    if (!json_is_array(d->home.history))
        return mk_fault(reterr, MK_ECORRUPT, "%s is damaged; restore it from a backup", path);
    coa_organism_file_ids(d->home.component->organism, &ids);
    hosting_choose(d, d->home.component, &ids);
    for (size_t i = 0; rv == 0 && i < json_array_size(d->home.history); i++)
        rv = hosting_recall(d, json_array_get(d->home.history, i), reterr);
    return rv;
}

int door_hosting_start(struct door *d, struct mk_fault *reterr)
{
    int rv = 0;

    for (struct door_hosted *h = d->home.hosted; rv == 0 && h != NULL; h = h->next)
        rv = hosting_run(d, h, reterr);
    return rv;
}

static int hosting_remember(struct door *d, bool shadow, json_t *params, struct mk_fault *reterr)
{
    json_t *origin = web_json_hex(MK_ID_BYTES(&d->home.component->reference.deployment));
    json_t *history = d->home.history;
    struct mk_buf text = {0};
    int rv;

    json_array_append_new(
        history, json_pack("{s:o,s:b,s:O*}", "origin", origin, "shadow", shadow, "params", params));
    web_dump(&text, history, 0);
    rv = mk_files_write(d->loop, door_home_file(d, HISTORY), 0, mk_buf_bytes(&text), reterr);
    if (rv != 0)
        json_array_remove(history, json_array_size(history) - 1);
    mk_buf_done(&text);
    return rv;
}

int door_hosting_deploy(struct door *d, bool shadow, json_t *params, struct mk_fault *reterr)
{
    struct door_component *k = hosting_component(d, shadow);
    struct coa_organism_ids ids;
    struct door_hosted *known;
    struct mk_key key;
    int rv = hosting_derive(&ids, k, params, reterr);

    if (rv != 0)
        return rv;
    known = door_hosted_find(d, &ids.organism_id);
    if (known != NULL && known == k->hosted)
        return 0;
    if (known != NULL && !shadow)
        return mk_fault(reterr, MK_EREFUSED, "params: their deployment is retired");
    rv = door_operator_key(d, &key, reterr); /* before anything is written */
    mk_key_done(&key);
    if (rv == 0)
        rv = hosting_remember(d, shadow, params, reterr);
    if (rv != 0)
        return rv;
    hosting_choose(d, k, &ids);
    return hosting_run(d, k->hosted, reterr);
}
