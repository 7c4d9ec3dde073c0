/* command_new.c - `coalition bridge new`.
 *
 * The content names the module, whose id folds the bridge's stable id. So the coalition file is
 * composed first, and lists the bridge without a pin. A lattice's plan supplies keys and zipnet. */
#include "bridge/commands.h"
#include "compute/shuffled.h"
#include "lattice/owners.h"
#include "lattice/plan.h"
#include "toml_out.h"
#include "credentials/credentials.h"

#include <mosaik/files.h>
#include <mosaik/text.h>

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define NEW_SETTINGS "bridge.settings.toml"
#define NEW_COMPUTE "\n[compute]\ninstance = \"default\"\ncard_max_age = 120000\n"

extern const char *const bridge_template[][2];

struct making {
    struct coa_tool *tool;
    struct mk_env *loop;
    const char *dir, *join, *file;
    struct mk_str name;
    struct lattice_plan plan;
    struct bridge_fleet fleet;
    struct bridge_content content;
    struct bridge_stall stalls[BRIDGE_STALLS_MAX];
    struct mk_str kinds[COMPUTE_LIST_MAX];
    struct mk_buf coalition;
    struct mk_key node;          /* the bridge's */
    struct mk_peer_list writers; /* of a new module */
    bool admits_all;             /* in their place */
    bool open;                   /* the module's file says that anybody may request */
    struct mk_fault fault;
};

static const char *new_path(struct making *m, const char *name)
{
    return mk_files_join(&m->tool->arena, m->dir, mk_str_of(name));
}

/* --- stalls ----------------------------------------------------------------------------------- */

static int new_open_fleet(struct making *m)
{
    const char *path = new_path(m, NEW_SETTINGS), *template = bridge_template[0][1];
    struct bridge_settings settings = {0};
    struct mk_id secret;
    int rv =
        mk_files_exists(m->loop, path, 0)
            ? 0
            : mk_files_write(m->loop, path, 0, MK_BYTES(template, strlen(template)), &m->fault);

    if (rv == 0)
        rv = coa_disk_read_form(m->loop, &settings, &bridge_service.settings, path, &m->tool->arena,
                                &m->fault);
    if (rv == 0 && settings.secret.some) {
        path = mk_files_join(&m->tool->arena, m->dir, settings.secret.v);
        mk_entropy(m->loop, &secret, sizeof secret);
        if (!mk_files_exists(m->loop, path, 0))
            rv = mk_files_write(m->loop, path, MK_FILES_SECRET | MK_FILES_NEW, MK_ID_BYTES(&secret),
                                &m->fault);
        mk_wipe(&secret, sizeof secret);
    }
    return rv != 0 ? rv : bridge_fleet_open(&m->fleet, m->loop, &settings, m->dir, &m->fault);
}

static int new_add_stall(struct making *m, struct bridge_stall stall, struct mk_str kind)
{
    struct bridge_content *c = &m->content;
    struct bridge_keys keys;

    bridge_keys_of(&keys, &m->fleet.secret, &stall);
    stall.provider = keys.provider;
    mk_wipe(&keys, sizeof keys);
    if (!bridge_has_backend(c, kind))
        m->kinds[c->backends.n++] = kind;
    if (bridge_stall_of(c, &stall.provider) != NULL)
        return 0;
    if (c->stalls.n == BRIDGE_STALLS_MAX)
        return mk_fault(&m->fault, MK_ELIMIT, "a bridge has at most %u listings",
                        BRIDGE_STALLS_MAX);
    m->stalls[c->stalls.n++] = stall;
    return 0;
}

static int new_find_stalls(struct making *m)
{
    int rv = new_open_fleet(m);

    m->content.stalls.v = m->stalls;
    m->content.backends.v = m->kinds;
    if (rv == 0 && m->fleet.n_sites == 0) /* that of the template */
        rv = new_add_stall(m, (struct bridge_stall){MK_STR("home")}, MK_STR("metal"));
    for (size_t i = 0; rv == 0 && i < m->fleet.n_sites; i++)
        rv = new_add_stall(m, m->fleet.sites[i].stall, m->fleet.sites[i].account->kind);
    return rv;
}

/* --- the coalition ---------------------------------------------------------------------------- */

static void new_list(struct making *m, const char *role, const struct mk_id *stable_id,
                     const char *config)
{
    char folder[PATH_MAX];

    if (m->join != NULL && realpath(m->dir, folder) != NULL)
        config = mk_arena_printf(&m->plan.arena, "%s/%s", folder, config);
    coa_toml_organism(&m->coalition, "organism", mk_str_of(role), stable_id, NULL, config);
}

/* MK_ENOTFOUND: the coalition ships no Compute. */
static int new_find_module(struct making *m)
{
    struct coa_coalition_file file;
    struct coa_coalition_ids ids;
    int rv = coa_coalition_file_parse(&file, m->file, mk_buf_bytes(&m->coalition), NULL, &m->fault);

    if (rv == 0) {
        coa_coalition_derive(&file.config, &ids, NULL);
        m->content.module = ids.modules[COA_COMPUTE].module_id;
        rv = ids.modules[COA_COMPUTE].shipped ? 0 : MK_ENOTFOUND;
        m->open = rv == 0 && file.config.compute->body.acl.clauses.n == 0 &&
                  file.modules[COA_COMPUTE].choices.open == COA_PUBLIC_WRITE;
    }
    coa_coalition_file_done(&file);
    return rv;
}

static int new_compose_coalition(struct making *m)
{
    const struct mk_id stable_id = coa_organism_stable_id(&(struct coa_organism_config){m->name});
    const struct coa_organism_ids *zipnet = &m->plan.ids[LATTICE_ZIPNET];
    int rv;

    if (m->join == NULL) {
        coa_toml_head(&m->coalition, NULL, mk_str_of(m->plan.name), NULL);
    } else if (mk_files_read(m->loop, &m->coalition, m->join, 0, COA_FILE_MAX, &m->fault) != 0) {
        return MK_EINVALID;
    }
    new_list(m, "bridge", &stable_id, "bridge.toml");
    m->content.shuffle.v =
        (struct lattice_source){zipnet->stable_id, zipnet->organism_id, m->plan.operator_.peer};
    if (m->content.shuffle.some)
        new_list(m, coa_tool_has(m->tool, "--hidden") ? COMPUTE_SHUFFLE_ROLE : "shuffle",
                 &zipnet->stable_id, "zipnet.toml");
    rv = new_find_module(m);
    if (rv == 0 && coa_tool_has(m->tool, "--admit"))
        return mk_fault(&m->fault, MK_EINVALID,
                        "--admit: %s has [compute] already, whose `acl` says who may rent",
                        m->file);
    if (rv != MK_ENOTFOUND)
        return rv;
    mk_buf_put_str(&m->coalition, NEW_COMPUTE);
    if (!m->admits_all)
        coa_toml_writers(&m->coalition, m->writers.v, m->writers.n);
    coa_toml_public(&m->coalition, m->admits_all ? COA_PUBLIC_WRITE : COA_PUBLIC_READ);
    return new_find_module(m);
}

/* --- writing ---------------------------------------------------------------------------------- */

static void new_save_organism(struct making *m, struct coa_disk_writer *w)
{
    coa_disk_save_key(w, &m->node, "seats/bridge.key");
    coa_toml_head(&w->text, "organism", m->name, &m->plan.operator_.peer);
    coa_toml_put(&w->text, "committee = [\"%s@127.0.0.1:%u\"]\n", MK_HEX(&m->node.peer),
                 m->plan.port + LATTICE_PLAN_MEMBERS);
    /* It is a mailbox. Only the module's grants get an answer, and that is encrypted. */
    coa_toml_public(&w->text, COA_PUBLIC_WRITE);
    coa_toml_content(&w->text, "bridge", &bridge_service.content, &m->content);
    coa_disk_save(w, 0, "bridge.toml");
}

static int new_make(struct making *m)
{
    struct coa_disk_writer w = {m->loop, m->dir, &m->fault};
    int rv;

    w.error = lattice_plan_check_dir(m->loop, m->dir, &m->fault);
    if (w.error == 0 && mk_files_exists(m->loop, new_path(m, "bridge.toml"), 0))
        w.error =
            mk_fault(&m->fault, MK_EEXISTS, "%s has a bridge; choose another directory", m->dir);
    coa_disk_expect_new(&w, "seats/bridge.key");
    rv = w.error;
    lattice_plan_choose(&m->plan);
    if (rv == 0)
        rv = lattice_plan_link(&m->plan, &m->fault);
    if (rv == 0)
        rv = new_find_stalls(m);
    if (rv == 0)
        rv = new_compose_coalition(m);
    if (rv == 0 && !m->open && coa_tool_has(m->tool, "--hidden"))
        rv = mk_fault(
            &m->fault, MK_EINVALID,
            "--hidden makes a zipnet that anybody can join, which would bypass the `acl` of "
            "[compute]; %s, or list a zipnet with an `acl` of its own as \"" COMPUTE_SHUFFLE_ROLE
            "\"",
            m->join == NULL ? "add `--admit all` if anybody may order machines at your cost"
                            : "open the module with public = \"write\" and no `acl`");
    if (rv != 0)
        return rv;
    if (m->content.shuffle.some)
        w.error = lattice_plan_write(&m->plan, m->loop, m->dir, &m->fault);
    else
        coa_disk_save_key(&w, &m->plan.operator_, "seats/operator-1.key");
    mk_files_remove(m->loop, new_path(m, "coalition.toml"), 0); /* the plan's own */
    new_save_organism(m, &w);
    return w.error != 0
               ? w.error
               : mk_files_write(m->loop, m->file, 0, mk_buf_bytes(&m->coalition), &m->fault);
}

#define NEW_MADE_TABLE(F, S) \
    F(S, mk_text, file)      \
    F(S, bridge_stalls, stalls)
MK_STRUCT_DECLARE(bridge_made, NEW_MADE_TABLE)
MK_STRUCT_DEFINE(bridge_made, "BridgeMade", NEW_MADE_TABLE)

static void new_report(struct making *m)
{
    if (m->tool->json) {
        coa_tool_say(m->tool, &bridge_made_type,
                     &(struct bridge_made){mk_str_of(m->file), m->content.stalls});
        return;
    }
    if (m->fleet.n_sites == 0)
        coa_tool_print(m->tool, "It has nothing to sell until you put your machines into %s.",
                       new_path(m, NEW_SETTINGS));
    if (m->join == NULL && !coa_tool_has(m->tool, "--admit"))
        coa_tool_print(m->tool, "Only you may rent, with --key %s.",
                       new_path(m, "seats/operator-1.key"));
    coa_tool_print(m->tool, "Wrote %s. Run it with\n\n  coalition up %s --with %s/bridge.toml%s",
                   m->file, m->file, m->dir,
                   m->content.shuffle.some
                       ? mk_arena_printf(&m->plan.arena, " --with %s/zipnet.toml", m->dir)
                       : "");
}

static int new_read_options(struct making *m)
{
    struct coa_tool *t = m->tool;
    uint64_t slot_ms = 0;
    int status = coa_tool_value(t, "--slot", 0, &coa_ms_type, &slot_ms);

    m->content.shuffle.some = coa_tool_has(t, "--shuffle") || coa_tool_has(t, "--hidden");
    if (status == 0 && (slot_ms > UINT32_MAX || (slot_ms > 0 && !m->content.shuffle.some)))
        status = coa_tool_misuse(t, "--slot needs --shuffle, and is at most 49d");
    if (status != 0)
        return status;
    lattice_plan_init(&m->plan, m->loop, coa_tool_word_or(t, "--name", "market"),
                      LATTICE_ZIPNET + 1, lattice_preset_L2, (uint32_t)slot_ms);
    /* Nothing is built behind this zipnet, so a slow round may take nearly the whole slot. */
    m->plan.zipnet.fold_ms = m->plan.zipnet.clock.slot_ms / 2;
    m->plan.zipnet.done_ms = m->plan.zipnet.clock.slot_ms / 10;
    m->name = mk_str_of(mk_arena_printf(&m->plan.arena, "%s.bridge", m->plan.name));
    m->file = m->join != NULL ? m->join : new_path(m, "coalition.toml");
    status = coa_tool_value(t, "--port", 0, &mk_u16_type, &m->plan.port);
    if (status == 0 && (m->plan.port == 0 || m->plan.port > UINT16_MAX - LATTICE_PLAN_MEMBERS))
        status = coa_tool_misuse(t, "--port: it and the next three must be ports");
    credentials_key_draw(m->loop, &m->node);
    return status != 0 ? status
                       : lattice_peers_read(
                             t, &m->writers, &m->admits_all, "--admit",
                             (struct mk_peers){
                                 (struct mk_peer[]){m->plan.operator_.peer, m->node.peer}, 2});
}

int bridge_command_new(struct coa_tool *t)
{
    struct making m = {t, t->loop, .dir = coa_tool_word(t, "-o", 0),
                       .join = coa_tool_word(t, "--join", 0)};
    int status = new_read_options(&m);

    if (status == 0)
        status = coa_tool_fail(t, new_make(&m), &m.fault);
    if (status == 0)
        new_report(&m);
    mk_buf_done(&m.coalition);
    mk_key_done(&m.node);
    bridge_fleet_done(&m.fleet);
    lattice_plan_done(&m.plan);
    return status;
}
