/* upgrade_target.c - see upgrade_target.h. */
#include "upgrade/upgrade_target.h"
#include "health.h"
#include "host_names.h"
#include "target.h"

#include <internal/code_transfer.h>
#include <internal/libc.h>
#include <internal/pause.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#define AIM_ASK_MS 5000u
#define AIM_PAUSE_MS 200u
#define AIM_FRESH_MS 10000u /* of the certificate of the code map */

/** An organism that the command may mean. */
struct aim_choice {
    const char *name;
    struct mk_id deployment;
    const char *type; /* of its module; NULL: it is native */
    bool is_named;    /* by --component */
    bool is_builtin;  /* such as the Atlas, which a user seldom means */
    const char *dir;  /* of a node that runs it */
    struct component component;
};

struct aim_choices {
    struct mk_buf all;
    const char *component;
};

static const char *aim_type_of(const struct coa_organism_file *f, struct mk_arena *a)
{
    struct coa_code code;

    return f != NULL && coa_code_of(&code, f->config.content) ? mk_arena_str(a, code.type).p : NULL;
}

static int aim_choose(struct aim_choice *ret, const struct aim_choices *c, const char *path,
                      const char *type)
{
    const struct aim_choice *v = (const void *)c->all.p, *best = NULL;
    unsigned best_rank = 0;
    bool several = false;

    for (size_t i = 0; i < c->all.n / sizeof *v; i++) {
        const unsigned rank = c->component != NULL && !v[i].is_named         ? 0
                              : v[i].is_builtin                              ? 1
                              : v[i].type == NULL                            ? 2
                              : type == NULL || strcmp(v[i].type, type) != 0 ? 3
                                                                             : 4;

        if (rank > best_rank) {
            best = &v[i];
            best_rank = rank;
            several = false;
        } else if (rank > 0 && rank == best_rank) {
            several |= !mk_id_eq(&best->deployment, &v[i].deployment);
        }
    }
    if (best == NULL)
        return complain(STATUS_USAGE, "%s has no organism%s%s; `coalition status` lists what runs",
                        path, c->component != NULL ? " called " : "",
                        c->component != NULL ? c->component : "");
    if (best->type == NULL)
        return complain(STATUS_CHECK,
                        "%s is a native organism, whose [content] names no WebAssembly module; "
                        "upgrade it by proposing its script or executable "
                        "(docs/reference/revisions.md), or " CODE_ADVICE_NATIVE,
                        best->name);
    if (several)
        return complain(STATUS_USAGE, "%s has several such organisms; name one with --component",
                        path);
    *ret = *best;
    return 0;
}

/* --- owners ----------------------------------------------------------------------------------- */

static bool aim_is_named(struct present *p, const struct present_component *c, const char *name)
{
    struct coa_component found;

    return name != NULL &&
           (strcmp(c->name, name) == 0 ||
            (p->opened_file != NULL &&
             coa_file_component(&found, p->opened_file, name, &p->generations.arena, NULL) == 0 &&
             mk_id_eq(&found.reference.stable_id, &c->stable_id)));
}

static void aim_add_node(struct upgrade_target *t, struct aim_choices *io, const char *dir)
{
    struct present p;

    (void)present_read(&p, dir, NULL); /* it lists whatever it can read */
    for (const struct present_component *c = p.v; c < p.v + p.n; c++) {
        struct aim_choice x = {mk_arena_printf(&t->arena, "%s", c->name), c->deployment,
                               .is_named = aim_is_named(&p, c, io->component),
                               .is_builtin = c->kind != NULL, .dir = dir};
        struct coa_coalition_file f;

        if (c->replica || c->has_successor)
            continue;
        if (c->kind == NULL && coa_file_open(&f, c->file, disk_loader(), NULL) == 0) {
            x.type = aim_type_of(f.alone, &t->arena);
            coa_coalition_file_done(&f);
        }
        mk_buf_put(&io->all, &x, sizeof x);
    }
    present_done(&p);
}

static void aim_add_nodes_below(struct upgrade_target *t, struct aim_choices *io, const char *dir)
{
    struct dirent **names = NULL;
    const int n = scandir(dir, &names, NULL, alphasort);

    for (int i = 0; i < n; i++) {
        const char *member = mk_files_join(&t->arena, dir, mk_str_of(names[i]->d_name));

        if (names[i]->d_name[0] != '.' && target_has(member, "node.toml"))
            aim_add_node(t, io, member);
        free(names[i]);
    }
    free(names);
}

static int aim_open_owners(struct upgrade_target *t, const struct aim_choices *c)
{
    const struct aim_choice *v = (const void *)c->all.p;
    const size_t n = c->all.n / sizeof *v;
    struct mk_fault why = {{0}};
    int rv = 0;

    t->owners = mk_arena_take(&t->arena, n * sizeof *t->owners);
    for (size_t i = 0; rv == 0 && i < n; i++) {
        if (mk_id_eq(&v[i].deployment, &t->deployment))
            rv = host_owner_open(&t->owners[t->n_owners++], v[i].dir);
    }
    if (rv != 0)
        return rv;
    for (size_t i = 0; i < t->n_owners; i++) {
        t->owner = &t->owners[i];
        t->client = t->owner->client;
        t->key = &t->owner->key;
        t->loop = t->owner->site.loop;
        rv = mk_proposals_list(&t->client, &t->proposals, &t->arena, &why);
        if (rv == 0)
            return 0;
    }
    if (rv == MK_EUNREACHABLE && t->n_owners > 1)
        return complain(STATUS_TIMEOUT, "no member answers; is `coalition up` running?");
    return host_owner_complain(t->owner, rv, &why);
}

/* --- the operator ----------------------------------------------------------------------------- */

static void aim_add_components(struct upgrade_target *t, struct aim_choices *io,
                               uint32_t timeout_ms)
{
    struct component *v;

    agent_fetch_all(&t->agent, timeout_ms);
    for (size_t i = agent_components(&t->agent, &v); i-- > 0;) {
        const struct aim_choice x = {mk_arena_str(&t->arena, v[i].reference.label).p,
                                     v[i].reference.deployment,
                                     aim_type_of(v[i].organism, &t->arena),
                                     io->component != NULL && agent_is_named(&v[i], io->component),
                                     .is_builtin = v[i].is_module,
                                     .component = v[i]};

        mk_buf_put(&io->all, &x, sizeof x);
    }
}

/* The members of the first roster, and the later hosts that the file names. */
static size_t aim_addresses(struct upgrade_target *t, const struct mk_str **ret)
{
    const struct mk_reference *r = &t->component.reference;
    const struct coa_contacts later = t->agent.file.peers;
    struct mk_str *v = mk_arena_take(&t->arena, (r->n_addresses + later.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < r->n_addresses; i++)
        v[n++] = r->addresses[i];
    for (size_t i = 0; i < later.n; i++)
        v[n++] = later.v[i].address;
    *ret = v;
    return n;
}

static bool aim_runs_it(struct upgrade_target *t, struct mk_str address)
{
    struct mk_peer_status *status;
    const struct mk_component_status *c;
    bool runs;

    (void)mk_peer_status_ask(t->agent.net, &status, address, AIM_ASK_MS, NULL);
    c = mk_peer_component(status, &t->deployment);
    runs = c != NULL && health_own_problem(c) == NULL;
    mk_peer_status_free(status);
    return runs;
}

static int aim_open_operator(struct upgrade_target *t)
{
    const struct mk_str *addresses;
    const size_t n = aim_addresses(t, &addresses);
    struct mk_fault why = {{0}};

    t->key = &t->agent.key;
    t->loop = t->agent.loop;
    for (size_t i = 0; i < n; i++) {
        t->client = (struct mk_proposals_client){t->agent.net, addresses[i], NULL, AIM_ASK_MS};
        if (aim_runs_it(t, addresses[i]))
            return complain_of(mk_proposals_list(&t->client, &t->proposals, &t->arena, &why), &why);
    }
    return complain(STATUS_TIMEOUT, "no working member of %s answers; %s", t->name,
                    agent_silence_advice(&t->agent));
}

/* --- both ------------------------------------------------------------------------------------- */

static int aim_list(struct upgrade_target *t, struct aim_choices *io, const char *path,
                    const struct reach *reach)
{
    const enum target_kind kind = target_kind_of(path);
    int status = 0;

    if (reach->key != NULL) {
        t->has_agent = true;
        status = agent_open(&t->agent, path, reach);
        if (status == 0)
            aim_add_components(t, io, reach->timeout_ms);
    } else if (kind == TARGET_UP) {
        aim_add_nodes_below(t, io, path);
    } else if (kind == TARGET_NODE || strcmp(mk_file_name(path), "node.toml") == 0) {
        aim_add_node(t, io, path);
    } else {
        status = complain(STATUS_USAGE,
                          "%s is not the directory of a node or of `up`; as the operator, add "
                          "--key with your key",
                          path);
    }
    return status;
}

int upgrade_target_open(struct upgrade_target *ret, const char *path, const struct reach *reach,
                        const char *component, const char *type)
{
    struct aim_choices choices = {.component = component};
    struct aim_choice chosen = {0};
    int status;

    *ret = (struct upgrade_target){0};
    status = aim_list(ret, &choices, path, reach);
    if (status == 0)
        status = aim_choose(&chosen, &choices, path, type);
    ret->name = chosen.name;
    ret->deployment = chosen.deployment;
    ret->component = chosen.component;
    if (status == 0)
        status = ret->has_agent ? aim_open_operator(ret) : aim_open_owners(ret, &choices);
    mk_buf_done(&choices.all);
    return status;
}

void upgrade_target_close(struct upgrade_target *t)
{
    for (size_t i = 0; i < t->n_owners; i++)
        host_owner_close(&t->owners[i]);
    if (t->has_agent)
        agent_close(&t->agent);
    mk_arena_done(&t->arena);
}

void upgrade_target_pause(struct upgrade_target *t)
{
    mk_loop_pause(t->loop, AIM_PAUSE_MS);
}

static int aim_certified_history(struct upgrade_target *t, struct upgrade_history *ret,
                                 uint32_t timeout_ms)
{
    struct mk_bond *bond = NULL;
    struct mk_fault why = {{0}};
    struct code_map map;
    int rv = mk_bond_open(t->agent.net, &bond, &t->component.reference, &why);

    if (rv == 0)
        rv = mk_bond_wait(bond, timeout_ms, &why);
    if (rv == 0)
        rv = organism_code_fetch(bond, &map, AIM_FRESH_MS, timeout_ms, &t->arena, &why);
    if (rv == 0)
        *ret = upgrade_history_of(&map, &t->arena);
    mk_bond_close(bond);
    return complain_of(rv, &why);
}

int upgrade_target_history(struct upgrade_target *t, struct upgrade_history *ret,
                           uint32_t timeout_ms)
{
    const uint64_t deadline = deadline_in(timeout_ms);
    int status = 0;

    *ret = (struct upgrade_history){0};
    while (status == 0) {
        if (t->owner != NULL)
            *ret = upgrade_history_read(program_io(), t->owner->site.config, &t->deployment,
                                        &t->arena);
        else
            status = aim_certified_history(t, ret, timeout_ms);
        if (status != 0 || ret->modules.n > 0)
            break;
        if (left_until(deadline) <= 1)
            status = complain(STATUS_TIMEOUT, "%s has not started yet; `coalition status` says why",
                              t->name);
        upgrade_target_pause(t);
    }
    return status;
}

/* The interpreter is not needed, and may be large. */
struct aim_fetch {
    struct mk_code_fetch file;
    struct wasm_module **ret;
    struct mk_fault why;
    bool ended;
    int status;
};

static void aim_fetched_cb(struct mk_code_fetch *x, int status, struct mk_bytes file,
                           const struct mk_fault *fault)
{
    struct aim_fetch *f = mk_container_of(x, struct aim_fetch, file);

    f->ended = true;
    f->status = status == 0
                    ? wasm_module_read(f->ret, file, &f->why)
                    : mk_fault_from(&f->why, status, fault, "no member sent the module %.16s: %s",
                                    MK_HEX(&x->hash), fault->text);
}

int upgrade_target_module(struct upgrade_target *t, struct wasm_module **ret,
                          const struct mk_id *hash, uint32_t timeout_ms)
{
    struct mk_code_sources from = {t->client.network, NULL, t->deployment, &t->client.address, 1};
    struct aim_fetch f = {{aim_fetched_cb, *hash, WASM_FILE_MAX}, ret};

    if (t->owner != NULL)
        return complain_of(
            upgrade_load(ret, &(struct code_places){program_io(), t->owner->site.config}, hash,
                         /* linked= */ false, &f.why),
            &f.why);
    f.status = mk_code_fetch(&f.file, &from, timeout_ms);
    while (f.status == 0 && !f.ended)
        mk_loop_turn(t->loop, AIM_PAUSE_MS);
    return complain_of(f.status, &f.why);
}

const struct mk_key *upgrade_target_key(const struct upgrade_target *t, const struct mk_peer *peer)
{
    for (size_t i = 0; i < t->n_owners; i++) {
        if (mk_peer_eq(&t->owners[i].key.peer, peer))
            return &t->owners[i].key;
    }
    return mk_peer_eq(&t->key->peer, peer) ? t->key : NULL;
}

const char *upgrade_target_host(struct upgrade_target *t, const struct mk_peer *peer)
{
    const char *name = host_name_of(MK_HEX(peer));

    if (t->owner != NULL)
        return proposal_site_name(&t->owner->site, peer, &t->arena);
    return name != NULL ? name : mk_arena_printf(&t->arena, "%.16s", MK_HEX(peer));
}
