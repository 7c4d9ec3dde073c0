/* commands.c - `bridge sweep` and `bridge retire`. Both work from a node's files and never touch
 * its directory, so they run beside it or on another host. */
#include "bridge/commands.h"

#include <coalition/bind.h>
#include <coalition/retirement.h>
#include <mosaik/files.h>
#include <mosaik/map.h>

struct bridge_node {
    struct coa_tool *tool;
    const char *path, *coalition;
    struct coa_node_file file;
    struct coa_organism_file organism;
    const struct bridge_content *content;
    struct bridge_fleet fleet;
    struct bridge_keys keys[BRIDGE_STALLS_MAX];
    struct compute_client module; /* without a key */
    struct mk_key key;            /* the node's, where it signs the marker */
    struct mk_fault fault;
};

/* --- a node's files --------------------------------------------------------------------------- */

static const char *commands_beside(struct bridge_node *n, struct mk_str path)
{
    return mk_files_beside(&n->tool->arena, n->path, path);
}

static int commands_read_organism(struct bridge_node *n, struct coa_organism_file *ret,
                                  const char *path)
{
    struct mk_bytes bytes;
    int status = coa_tool_read(n->tool, path, false, &bytes);

    return status != 0
               ? status
               : coa_tool_fail(n->tool, coa_disk_parse(ret, path, bytes, &n->fault), &n->fault);
}

static int commands_open_fleet(struct bridge_node *n, const struct coa_node_component *c)
{
    struct bridge_settings settings = bridge_settings_defaults;
    struct coa_tool *t = n->tool;
    const char *folder = commands_beside(n, MK_STR("."));
    int rv = 0;

    if (c->settings_table != NULL) {
        rv = coa_read_tree(&settings, &bridge_service.settings, c->settings_table, &t->arena,
                           &n->fault);
    } else if (c->settings.p != NULL) {
        folder = mk_files_beside(&t->arena, commands_beside(n, c->settings), MK_STR("."));
        rv = coa_disk_read_form(n->module.loop, &settings, &bridge_service.settings,
                                commands_beside(n, c->settings), &t->arena, &n->fault);
    }
    if (rv == 0)
        rv = bridge_fleet_open(&n->fleet, n->module.loop, &settings, folder, &n->fault);
    for (size_t i = 0; rv == 0 && i < n->content->stalls.n; i++)
        bridge_keys_of(&n->keys[i], &n->fleet.secret, &n->content->stalls.v[i]);
    for (size_t i = 0; rv == 0 && i < n->fleet.n_sites; i++)
        rv = bridge_site_check(&n->fleet.sites[i], n->content, &n->fault);
    return coa_tool_fail(t, rv, &n->fault);
}

static int commands_find_bridge(struct bridge_node *n)
{
    for (size_t i = 0; i < n->file.n_components; i++) {
        const struct coa_node_component *c = &n->file.components[i];
        int status = c->component.p == NULL
                         ? commands_read_organism(n, &n->organism, commands_beside(n, c->file))
                         : 0;

        if (status != 0)
            return status;
        if (c->component.p == NULL && n->organism.service == &bridge_service &&
            n->organism.content != NULL && c->coalition.p != NULL) {
            n->content = n->organism.content;
            n->coalition = commands_beside(n, c->coalition);
            return commands_open_fleet(n, c);
        }
        coa_organism_file_done(&n->organism);
    }
    return coa_tool_misuse(n->tool, "NODE is the file of a node with a bridge and a `coalition`");
}

static int commands_on_node(struct coa_tool *t, int (*run)(struct bridge_node *n))
{
    const char *path = coa_tool_word(t, "NODE", 0);
    struct bridge_node n = {t, path, .module = {t->loop}};
    struct mk_reference module;
    struct mk_bytes bytes;
    int status = coa_tool_read(t, path, false, &bytes);

    if (status == 0)
        status = coa_tool_fail(t, coa_node_file_parse(&n.file, path, bytes, &n.fault), &n.fault);
    if (status == 0)
        status = commands_find_bridge(&n);
    if (status == 0)
        status = coa_tool_bond(t, n.coalition, "compute", &n.module.bond);
    if (status == 0) /* to another module every machine would be an orphan */
        status = coa_tool_fail(
            t, bridge_module_reference(&module, n.content, t->coalition, &t->arena, &n.fault),
            &n.fault);
    if (status == 0)
        status = run(&n);
    bridge_fleet_done(&n.fleet);
    coa_organism_file_done(&n.organism);
    coa_node_file_done(&n.file);
    mk_wipe(&n, sizeof n);
    return status;
}

/* --- sweep ------------------------------------------------------------------------------------ */

#define COMMANDS_SWEPT_TABLE(F, S) \
    F(S, mk_text, backend)         \
    F(S, mk_u32, machines)         \
    F(S, mk_u32, ended)
MK_STRUCT_DECLARE(bridge_swept, COMMANDS_SWEPT_TABLE)
MK_STRUCT_DEFINE(bridge_swept, "BridgeSwept", COMMANDS_SWEPT_TABLE)

/* Only the running bridge knows which of two machines its receipt names, so both stay. */
static bool commands_wanted(struct bridge_sweep *s, const struct bridge_machine *m,
                            const struct compute_job *job)
{
    (void)s;
    (void)m;
    return job != NULL && job->phase == compute_phase_Granted;
}

/* A retired module may still answer queries, and knows none of its successor's grants. */
static int commands_check_module(struct bridge_node *n)
{
    struct mk_map *cards = NULL;
    int rv = mk_map_open(n->module.bond, &cards, &compute_surfaces[COMPUTE_PROVIDERS], NULL, NULL);

    if (rv == 0)
        rv = mk_map_wait(cards, 0, coa_tool_left_ms(n->tool), &n->fault);
    mk_map_close(cards);
    return coa_tool_fail(n->tool, rv, &n->fault);
}

static int commands_sweep_all(struct bridge_node *n)
{
    int status = commands_check_module(n);

    if (status != 0)
        return status;
    for (size_t i = 0; i < n->fleet.n_sites; i++) {
        struct bridge_sweep s = {&n->fleet.sites[i], n->module, commands_wanted};
        const struct bridge_stall *stall = bridge_stall_of(n->content, &s.site->stall.provider);

        s.client.key = &n->keys[stall - n->content->stalls.v].operator_;
        for (bridge_sweep_start(&s, &n->fleet); s.busy;)
            mk_loop_turn(n->module.loop, BRIDGE_CALL_MS);
        if (s.judged)
            coa_tool_say(n->tool, &bridge_swept_type,
                         &(struct bridge_swept){mk_str_of(s.site->label), s.listed, s.ended});
        if (s.why.text[0] != '\0')
            status =
                coa_tool_error_from(n->tool, MK_EIO, &s.why, "%s: %s", s.site->label, s.why.text);
    }
    return status;
}

static int commands_sweep(struct coa_tool *t)
{
    return commands_on_node(t, commands_sweep_all);
}

/* --- retire ----------------------------------------------------------------------------------- */

static int commands_make_marker(struct bridge_node *n, struct mk_retirement_marker *ret)
{
    struct mk_component_ref next = {.kind = MK_COMPONENT_ORGANISM, .role = MK_STR("bridge")};
    const char *to = coa_tool_word(n->tool, "--to", 0);
    struct coa_organism_file file = {0};
    int status = 0;

    if (to != NULL && mk_id_unhex(&next.stable_id, mk_str_of(to)) != 0) {
        status = commands_read_organism(n, &file, to);
        if (status == 0)
            next.stable_id = coa_organism_stable_id(&file.config);
        next.operator = file.notes.operator;
        coa_organism_file_done(&file);
    }
    *ret = to != NULL ? coa_rotation(coa_at_sequence(0), next) : coa_retired(coa_at_sequence(0));
    return status;
}

static int commands_find_signer(struct bridge_node *n, const struct mk_key **ret)
{
    struct mk_bytes bytes;
    int status;

    if (coa_tool_has(n->tool, "--key"))
        return coa_tool_key(n->tool, 0, ret);
    if (n->organism.notes.committee.n != 1)
        return coa_tool_misuse(n->tool, "a bridge of several members needs its operator's --key");
    *ret = &n->key;
    status = coa_tool_read(n->tool, commands_beside(n, n->file.key), true, &bytes);
    return status != 0 ? status
                       : coa_tool_fail(n->tool, mk_key_parse(&n->key, bytes, &n->fault), &n->fault);
}

/* Waits until the stall has served its grants and withdrawn its card. */
static int commands_drain(struct bridge_node *n, size_t stall)
{
    const struct compute_query query = {.provider = {true, n->keys[stall].operator_.peer}};
    struct compute_report r = {.registered = true};
    size_t told = SIZE_MAX;
    int rv = 0;

    while (rv == 0 && (r.registered || r.jobs.n > 0)) {
        struct mk_arena arena = {0};

        compute_pause(&n->module);
        rv = compute_report_wait(&n->module, &r, &query, BRIDGE_CALL_MS, &arena, &n->fault);
        if (rv == 0 && r.jobs.n != told)
            coa_tool_note(
                n->tool,
                "%.*s sells no more; grants left: %zu; after them it waits one `card_every`",
                BRIDGE_TEXT(n->content->stalls.v[stall].region), r.jobs.n);
        told = r.jobs.n;
        mk_arena_done(&arena);
    }
    return coa_tool_fail(n->tool, rv, &n->fault);
}

static int commands_commit_marker(struct bridge_node *n, const struct mk_id *deployment,
                                  const struct mk_retirement_marker *marker,
                                  const struct mk_key *key)
{
    const struct coa_contacts members = n->organism.notes.committee;
    int rv = mk_fault(&n->fault, MK_EUNREACHABLE,
                      "its file has no `committee`; finish with `coalition retire`");

    for (size_t i = 0; (rv == MK_EUNREACHABLE || rv == MK_ENOTLEADER) && i < members.n; i++)
        rv = mk_node_retire(n->tool->network, members.v[i].address, deployment, marker,
                            &(struct mk_signers){key, 1}, BRIDGE_CALL_MS, &n->fault);
    if (rv == 0)
        coa_tool_print(n->tool,
                       n->tool->json ? "{\"deployment\":\"%s\"}"
                                     : "Deployment %s is retired. Its node may be stopped.",
                       MK_HEX(deployment));
    return coa_tool_fail(n->tool, rv, &n->fault);
}

static int commands_retire_node(struct bridge_node *n)
{
    struct bridge_command close = {bridge_command_Close, .u.close = {n->keys[0].operator_.peer}};
    struct mk_retirement_marker marker;
    const struct mk_key *signer = NULL;
    struct coa_organism_ids ids;
    struct mk_bond *bond = NULL;
    int status = commands_make_marker(n, &marker);

    coa_organism_file_ids(&n->organism, &ids);
    mk_sign_value(&bridge_close_type, &close.u.close, BRIDGE_CLOSE_TAG, &ids.organism_id,
                  &n->keys[0].operator_);
    if (status == 0)
        status = commands_find_signer(n, &signer);
    if (status == 0)
        status = coa_tool_bond(n->tool, n->coalition, MK_HEX(&ids.stable_id), &bond);
    if (status == 0)
        status = coa_tool_execute(n->tool, bond, &bridge_command_type, &close, NULL);
    for (size_t i = 0; status == 0 && i < n->content->stalls.n; i++)
        status = commands_drain(n, i);
    return status != 0 ? status : commands_commit_marker(n, &ids.organism_id, &marker, signer);
}

static int commands_retire(struct coa_tool *t)
{
    return commands_on_node(t, commands_retire_node);
}

const struct coa_command bridge_commands[] = {
    {"bridge new",
     "-o DIR [--name NAME] [--join COALITION] [--admit PEER...] [--shuffle] [--hidden] [--slot "
     "DURATION] [--port N]",
     "Write a bridge's files and keys.\n"
     "The bridge's offers are configured in DIR/bridge.settings.toml. If that file is missing, a "
     "template is written.",
     "file, stalls", bridge_command_new,
     (const char *const[]){
         "-o: The directory",
         "--name: The coalition's name; the bridge is NAME.bridge (default: market)",
         "--join: Add the bridge to this coalition file, which changes its id, instead of writing "
         "one",
         "--admit: Who may order machines at your cost besides the operator: peer ids, or `all`",
         "--shuffle: Add a zipnet, through which requesters write anonymously",
         "--hidden: The same, and the module takes requests through it (`compute shuffle`); it "
         "needs `--admit all`",
         "--slot: The length of that zipnet's slots (default: 2s)",
         "--port: The first of four ports on loopback (default: any)", NULL},
     .offline = true},
    {"bridge sweep", "NODE",
     "Terminate a bridge's machines that have no valid grant.\n"
     "NODE is its node file. Run this from cron on another host, in case the bridge is down.",
     "backend, machines, ended", commands_sweep},
    {"bridge retire", "NODE [--to REF]",
     "Stop selling, serve the last grants, and retire a bridge.\n"
     "This cannot be undone. After Ctrl-C the bridge keeps draining; run the command again to "
     "commit the retirement marker.",
     "deployment", commands_retire,
     (const char *const[]){"--to: The successor's organism file or stable id", NULL}},
    {0},
};
