/* backup_node.c - what a node file says about its node: files, components, peers (backup.h). */
#include "backup.h"
#include "host/later_hosts.h"
#include "node/host.h"
#include "present.h"
#include "host/releases.h"
#include "host/successors.h"
#include "target.h"
#include "known_services.h"

#include <coalition/bind.h>
#include <internal/bond_hosts.h>
#include <internal/libc.h>

#include <string.h>

/** Notes each file that is read through it. */
struct recorder {
    struct coa_service_loader base;
    json_t *named;
};

static int backup_record(struct coa_loader *l, const char *path, struct mk_buf *ret,
                         struct mk_fault *reterr)
{
    if (path_exists(path) || strcmp(mk_file_name(path), COA_HOSTS_FILE) != 0) /* it is optional */
        json_object_set_new_nocheck(mk_container_of(l, struct recorder, base.loader)->named, path,
                                    json_true());
    return read_file(path, ret, reterr);
}

static void backup_note_file(struct backup_node *n, struct mk_str path)
{
    if (path.p != NULL)
        json_object_set_new_nocheck(n->named, mk_files_beside(&n->arena, n->path, path),
                                    json_true());
}

/** The first address of a peer counts. */
static void backup_note_address(struct backup_node *n, struct mk_str address)
{
    struct coa_contact contact;
    char peer[MK_ID_HEX];

    if (coa_contact_parse(&contact, address, NULL) == 0 &&
        json_object_get(n->addresses, mk_peer_hex(&contact.peer, peer)) == NULL)
        json_object_set_new(n->addresses, peer, json_text(address));
}

/** Notes a coalition or organism file, the files that it names, and its peers. */
static int backup_note_config(struct backup_node *n, struct mk_str path, struct mk_fault *reterr)
{
    struct recorder recorder = {COA_SERVICE_LOADER(backup_record, coa_known_services()), n->named};
    struct coa_coalition_file f;
    int rv;

    if (path.p == NULL)
        return 0;
    rv =
        coa_file_open(&f, mk_files_beside(&n->arena, n->path, path), &recorder.base.loader, reterr);
    for (size_t i = 0; rv == 0 && i < f.peers.n; i++)
        backup_note_address(n, f.peers.v[i].address);
    coa_coalition_file_done(&f);
    return rv;
}

/* A restored node needs these to find a committee whose first hosts are gone. A file with a
 * mistake is kept too, because its other lines may be the only record of them. */
static void backup_note_later_hosts(struct backup_node *n)
{
    struct coa_contacts hosts = {0};

    if (later_hosts_read(program_io(), &hosts, target_directory(n->path), &n->arena, NULL) == 0 &&
        hosts.n == 0)
        return;
    backup_note_file(n, MK_STR(LATER_HOSTS_FILE));
    for (size_t i = 0; i < hosts.n; i++)
        backup_note_address(n, hosts.v[i].address);
}

/* backup_note_code_folder() notes the files. */
static void backup_skip_code(void *arg, const struct code_subject *s)
{
    (void)arg;
    (void)s;
}

/* Machine code is never among these: it is in the user's cache, and is made again. */
static void backup_note_code_folder(struct backup_node *n)
{
    const char *folder = mk_files_beside(&n->arena, n->path, MK_STR("."));
    json_t *names = json_array();

    if (path_exists(backup_join(&n->arena, folder, CODE_FOLDER "/.")))
        backup_list(names, folder, CODE_FOLDER "/");
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));

        if (code_is_kept_name(name + strlen(CODE_FOLDER "/")))
            backup_note_file(n, mk_str_of(name));
    }
    json_decref(names);
}

static int backup_note_component(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    struct backup_node *n = arg;

    (void)fault;
    for (size_t i = 0; i < o->n_addresses; i++)
        backup_note_address(n, o->addresses[i]);
    if (!o->replica)
        json_object_set_new(n->components, MK_HEX(&o->deployment),
                            json_pack("{s:o, s:s, s:o}", "name", json_text(o->label), "type",
                                      o->type, "stable_id", json_id(&o->stable_id)));
    if (o->machine != NULL)
        o->machine->ops->free(o->machine);
    return 0;
}

static void backup_note_setting(struct backup_node *n, const char *base, struct mk_str text)
{
    if (text.n > 0 && text.n < PATH_MAX)
        json_object_set_new_nocheck(n->in_settings, mk_files_beside(&n->arena, base, text),
                                    json_true());
}

void backup_each_text(const struct mk_type *t, const void *value,
                      void (*visit)(void *arg, const struct mk_str *text), void *arg)
{
    const uint8_t *bytes = value;

    if (t->kind == MK_KIND_STR) {
        visit(arg, value);
    } else if (t->kind == MK_KIND_OPTION && *(const bool *)value) {
        backup_each_text(t->inner, bytes + t->offset, visit, arg);
    } else if (t->kind == MK_KIND_SEQ) {
        const struct mk_ids *seq = value;

        for (size_t i = 0; i < seq->n; i++)
            backup_each_text(t->inner, (const uint8_t *)seq->v + i * t->inner->size, visit, arg);
    } else if (t->kind == MK_KIND_STRUCT || t->kind == MK_KIND_ENUM) {
        for (const struct mk_field *f = t->fields; f < t->fields + t->n_fields; f++) {
            if (t->kind == MK_KIND_STRUCT || f->tag == *(const uint32_t *)value)
                backup_each_text(f->type, bytes + f->offset, visit, arg);
        }
    }
}

struct noting {
    struct backup_node *node;
    const struct coa_node_component *component;
};

/* Settings do not declare which of their texts are paths, so each text is a candidate. */
static void backup_note_text(void *arg, const struct mk_str *text)
{
    const struct noting *x = arg;
    struct backup_node *n = x->node;
    const struct mk_str file = x->component->settings;

    backup_note_setting(n, file.p != NULL ? mk_files_beside(&n->arena, n->path, file) : n->path,
                        *text);
}

/* `restore` comes here too, before the user has put a settings file from elsewhere in place. */
static int backup_note_with_settings(void *arg, struct mk_component_options *o,
                                     struct mk_fault *fault)
{
    const struct noting *x = arg;
    struct backup_node *n = x->node;
    const struct coa_service *service = coa_service_of(coa_known_services(), mk_str_of(o->type));
    const struct mk_str file = x->component->settings;
    struct coa_start start = {0};

    if (service != NULL && service->settings.type != NULL &&
        (file.p != NULL || x->component->settings_table != NULL || !o->replica) &&
        load_settings(program_io(), &start, service, n->path, x->component, &n->arena,
                      &n->bad_settings) == 0)
        backup_each_text(service->settings.type, start.settings, backup_note_text, arg);
    return backup_note_component(n, o, fault);
}

static int backup_note_one(struct backup_node *n, const struct coa_node_component *c,
                           struct mk_fault *reterr)
{
    struct noting noting = {n, c};
    struct coa_node_file alone = n->file;

    alone.components = c;
    alone.n_components = 1;
    return each_component(
        program_io(), n->path, &alone,
        (struct component_use){backup_note_with_settings, &noting, .names_code = backup_skip_code},
        &n->arena, reterr);
}

static void backup_note_attestation(struct backup_node *n)
{
    const struct coa_attest *attest = n->file.attest;

    if (n->file.sealing != NULL) {
        backup_note_file(n, n->file.sealing->signer);
        backup_note_setting(n, n->path, n->file.sealing->host_key);
    }
    if (attest == NULL)
        return;
    backup_note_file(n, attest->root);
    backup_note_setting(n, n->path, attest->emulator);
    backup_note_setting(n, n->path, attest->collateral);
    for (size_t i = 0; i < attest->n_published; i++)
        backup_note_file(n, attest->published[i]);
}

static int backup_note_all(struct backup_node *n, struct mk_fault *reterr)
{
    int rv = 0;

    json_object_set_new_nocheck(n->named, n->path, json_true());
    for (size_t i = 0; i < n->file.peers.n; i++)
        backup_note_address(n, n->file.peers.v[i].address);
    for (size_t i = 0; i < n->file.n_tickets; i++)
        backup_note_file(n, n->file.tickets[i]);
    for (size_t i = 0; rv == 0 && i < n->file.n_components; i++) {
        const struct coa_node_component *c = &n->file.components[i];

        backup_note_file(n, c->deployment);
        backup_note_file(n, c->settings);
        rv = backup_note_config(n, c->coalition, reterr);
        if (rv == 0)
            rv = backup_note_config(n, c->file, reterr);
        if (rv == 0)
            rv = backup_note_one(n, c, reterr);
    }
    backup_note_setting(n, n->path, n->file.anchor_key);
    backup_note_attestation(n);
    backup_note_later_hosts(n);
    backup_note_code_folder(n);
    return rv;
}

/* A node runs on beside a release that cannot start, so that is no reason to refuse a backup. */
static void backup_note_releases(struct backup_node *n)
{
    struct mk_fault fault = {{0}};
    struct releases *releases = releases_new(program_io(), n->path, &n->file, &n->peer);
    const struct component_use use = {backup_note_component, n, .names_code = backup_skip_code};
    int rv;

    releases_scan(releases);
    rv = releases_start(releases, use, &fault);
    if (rv == 0)
        rv = successors_use(program_io(), n->path, &n->file, &n->peer, use, &n->arena, &fault);
    if (rv != 0)
        complain_from(STATUS_DONE, &fault, "warning: %s", fault.text);
    releases_free(releases);
}

static void backup_note_retired(struct backup_node *n)
{
    struct mk_id deployment, stable_id;
    struct present present;
    const char *hex;
    json_t *c;

    (void)present_read(&present, n->path, NULL); /* what it cannot read does not count as retired */
    json_object_foreach(n->components, hex, c)
    {
        if (mk_id_unhex(&deployment, mk_str_of(hex)) == 0 &&
            mk_id_unhex(&stable_id, mk_str_of(text_at(c, "stable_id"))) == 0)
            json_object_set_new(c, "retired",
                                json_boolean(present_has_ended(&present, &stable_id, &deployment)));
    }
    present_done(&present);
}

int backup_node_open(struct backup_node *ret, const char *path)
{
    struct mk_fault fault = {{0}};
    struct mk_key key;

    *ret = (struct backup_node){path, .components = json_object(), .addresses = json_object(),
                                .named = json_object(), .in_settings = json_object()};
    if (load_node(&ret->file, path, &fault) != 0 || backup_note_all(ret, &fault) != 0)
        return complain_of(MK_EINVALID, &fault);
    if (path_exists(mk_files_beside(&ret->arena, path, MK_STR(HOST_JOIN_FILE))))
        backup_note_file(ret, MK_STR(HOST_JOIN_FILE));
    ret->dir = mk_files_beside(&ret->arena, path, ret->file.dir);
    ret->key = mk_files_beside(&ret->arena, path, ret->file.key);
    if (node_key_fetch(&key, path, &ret->file, ret->file.key, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s; the node's own key must be in place",
                             fault.text);
    ret->peer = key.peer;
    mk_key_done(&key);
    if (store_key_fetch(&ret->store, path, &ret->file, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s; the node's store key must be in place",
                             fault.text);
    if (ret->store.some)
        ret->store_key = mk_files_beside(&ret->arena, path, ret->file.store_key);
    backup_note_releases(ret);
    backup_note_retired(ret);
    return 0;
}

void backup_node_close(struct backup_node *n)
{
    mk_key_done(&n->store.key);
    json_decref(n->components);
    json_decref(n->addresses);
    json_decref(n->named);
    json_decref(n->in_settings);
    coa_node_file_done(&n->file);
    mk_arena_done(&n->arena);
}

json_t *backup_describe(const struct backup_node *n, const struct mk_stored_log *log)
{
    char hex[MK_ID_HEX];
    const json_t *named = json_object_get(n->components, mk_id_hex(&log->roster.deployment, hex));

    return json_pack("{s:O, s:O, s:s, s:I, s:I}", "component", json_object_get(named, "name"),
                     "type", json_object_get(named, "type"), "deployment", hex, "entries",
                     (json_int_t)log->last, "members", (json_int_t)log->roster.peers.n);
}

const char *backup_name_of(const json_t *log)
{
    return text_at(log,
                   json_is_string(json_object_get(log, "component")) ? "component" : "deployment");
}

int backup_check_logs(const char *folder, const struct store_key *key, struct mk_stored_logs *ret,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_env *loop = NULL;
    int rv = store_loop_open(&loop, folder, key, reterr);

    if (rv == 0)
        rv = mk_stored_logs_check(loop, ret, a, reterr);
    mk_loop_free(loop);
    return rv;
}
