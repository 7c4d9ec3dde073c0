/* hosts.c - each host runs a node, and has an owner who agrees to everything (pairs.h). */
#include "pairs.h"

#include "host/additions.h"
#include "host/upgrade/upgrade.h"
#include "rotation/proposal.h"

#include <internal/gather.h>
#include <internal/present_hosts.h>
#include <internal/recovery.h>

#include <string.h>

#define OWNER_PAUSE_MAX_MS 4000u

struct machine {
    struct sim_host host;
    unsigned index;
    bool is_open;
};

struct sim_host *hosts_at(unsigned i)
{
    struct machine *m = world_state(scene.w, i);

    return m != NULL && m->is_open ? &m->host : NULL;
}

struct mk_network *hosts_connect(struct mk_env *e, const struct mk_key *key)
{
    struct mk_network *net;

    MUST(mk_network_open(e, &net, &(struct mk_network_options){key}, &scene.fault));
    return net;
}

struct mk_proposals_client hosts_client(struct mk_network *net, unsigned i)
{
    return (struct mk_proposals_client){net, mk_str_of(strchr(files_contact(i), '=') + 1),
                                        &scene.hosts[i], REQUEST_MS};
}

/* --- the owner, with `coalition host agree` --------------------------------------------------- */

static void hosts_accept_additions(struct machine *m, const struct mk_id *proposal)
{
    struct proposal_files files = {0};
    const struct proposal_site site = {&m->host.io, SIM_HOST_CONFIG, .loop = m->host.run.loop,
                                       .files = &files};

    for (const struct planned *c = scene.changes; c < scene.changes + CHANGES; c++) {
        if (c->edit == ADD_ORGANISM)
            files_write(site.loop, additions_consent_path(&site, proposal, &c->added, &scene.arena),
                        MK_STR(""));
    }
}

static void hosts_accept_missed_upgrades(struct machine *m, struct mk_arena *a)
{
    struct host_io *io = &m->host.io;
    struct present p;

    MUST(present_load(io, &p, SIM_HOST_CONFIG, &scene.fault));
    for (const struct present_component *c = p.v; c < p.v + p.n; c++) {
        const struct mk_ids history =
            upgrade_history_read(io, SIM_HOST_CONFIG, &c->deployment, a).modules;
        const struct code_subject subject = {c->stable_id, mk_hash(notes_module(0)), c->deployment};
        struct mk_ids allowed;

        MUST(code_allowed(io, &allowed, SIM_HOST_CONFIG, &subject, a, &scene.fault));
        if (upgrade_common(history, allowed) < history.n &&
            io_has(io, code_path(a, SIM_HOST_CONFIG, &history.v[history.n - 1])))
            MUST(code_allow_chain(io, SIM_HOST_CONFIG, &subject, history, &scene.fault));
    }
    present_done(&p);
}

static void hosts_agree(struct machine *m, const struct mk_proposals_client *client)
{
    struct mk_proposal_views all = {0};
    struct mk_arena a = {0};

    (void)mk_proposals_list(client, &all, &a, NULL);
    for (size_t i = 0; i < all.n; i++) {
        const struct mk_proposal_view *v = &all.v[(i + m->index) % all.n];
        struct mk_proposal_record r = v->record;

        if (v->ended || mk_str_is(r.header.kind, MK_RECOVERY_KIND) ||
            mk_proposal_agreed_by(&r, &client->as->peer))
            continue;
        if (mk_str_is(r.header.kind, ROTATION_KIND))
            hosts_accept_additions(m, &v->hash);
        programs_accept(&m->host, &r.header);
        mk_proposal_decide(&r, client->as, /* agrees= */ true, mk_wall_ms(m->host.run.loop), &a);
        (void)mk_proposals_hand(client, NULL, &r, MK_BYTES(NULL, 0), MK_BYTES(NULL, 0), &a, NULL);
    }
    if (scene.is_wasm)
        hosts_accept_missed_upgrades(m, &a);
    mk_arena_done(&a);
}

static void hosts_run_owner(struct mk_env *e, void *arg)
{
    struct machine *m = arg;
    struct mk_proposals_client client = hosts_client(hosts_connect(e, NULL), m->index);

    for (;;) {
        mk_loop_pause(e, (uint32_t)world_workload(scene.w, OWNER_PAUSE_MAX_MS));
        if (m->index != scene.absent || scene.owner_is_back)
            hosts_agree(m, &client);
    }
}

/* --- the node --------------------------------------------------------------------------------- */

static void hosts_log(void *io, const struct mk_log_line *line)
{
    const struct machine *m = mk_container_of((struct host_io *)io, struct machine, host.io);

    pairs_say(m->index, "%s %.*s: %s", line->event, (int)line->component.n,
              line->component.n > 0 ? line->component.p : "", line->text);
}

static void hosts_warn(struct host_io *io, const struct coa_warnings *w)
{
    for (size_t i = 0; i < w->n; i++)
        hosts_log(io, &(struct mk_log_line){"file", .text = w->v[i].p});
}

static bool hosts_is_due(void *run)
{
    return running_is_due(run);
}

static void hosts_run_node(struct mk_env *e, void *arg)
{
    struct machine *m = arg;

    pairs_say(m->index, "STARTS as %.16s", MK_HEX(&scene.hosts[m->index].peer));
    programs_boot(&m->host, m->index);
    MUST(sim_host_open(&m->host, e, &scene.hosts[m->index], /* vouched= */ false, &scene.fault));
    m->is_open = true;
    sim_thread_start(e, hosts_run_owner, m);
    for (;;) {
        mk_loop_run_until(e, hosts_is_due, &m->host.run, RUNNING_ROUND_MS);
        running_work(&m->host.run);
        while (programs_restarts(&m->host, m->index))
            mk_loop_pause(e, PATIENCE_MS);
    }
}

static void *hosts_boot(struct mk_env *e, unsigned i, void *arg)
{
    struct machine *m = mk_alloc(sizeof *m);

    (void)arg;
    *m = (struct machine){{.io = {.log = hosts_log, .warn = hosts_warn}}, i};
    sim_thread_start(e, hosts_run_node, m);
    return m;
}

void hosts_start(unsigned i)
{
    static const struct world_program program = {hosts_boot};

    world_kill(scene.w, i);
    world_boot(scene.w, i, &program, NULL);
    scene.started |= BIT(i);
}

static struct mk_str hosts_notes_name(struct rotation_texts files)
{
    for (size_t i = 1; i < files.n; i++) {
        if (strstr(files.v[i].text.p, "name = \"notes\"") != NULL)
            return files.v[i].name;
    }
    pairs_fail("the coalition's files lack that of notes");
}

/* Only HOME gets the module, and the others fetch it. */
struct mk_env *hosts_configure(unsigned i, struct rotation_texts files, bool founds)
{
    struct mk_env *e;

    world_kill(scene.w, i);
    world_boot(scene.w, i, NULL, NULL);
    e = world_node(scene.w, i);
    files_save(e, SIM_HOST_DIR, files);
    if (scene.is_wasm && i == HOME)
        files_write(e, SIM_HOST_DIR "/notes.wasm", mk_bytes_str(notes_module(0)));
    MUST(sim_host_configure(e, i, &scene.hosts[i],
                            TEXT("{ file = 'coalition.toml', component = 'atlas' }, "
                                 "{ file = '%s', coalition = 'coalition.toml' }",
                                 hosts_notes_name(files).p),
                            founds, &scene.fault));
    return e;
}

/* --- the present files ------------------------------------------------------------------------ */

static bool hosts_look_at(struct outlook *io, struct sim_host *h, const struct present *p,
                          enum committee which)
{
    const struct present_component *c = p->v;
    struct rotation_texts *files = &io->files[which];
    const struct mk_roster *roster;
    struct mk_buf text = {0};

    while (c < p->v + p->n && strcmp(c->name, committee_names[which]) != 0)
        c++;
    if (c == p->v + p->n || !mk_seating_roster(h->run.node, &roster, &c->deployment))
        return false;
    io->committees[which] = (struct mk_proposal_committee){c->deployment, roster->epoch};
    MUST(rotation_texts_gather(files, c->file, h->io.loader, &scene.arena, &scene.fault));
    mk_buf_put(&text, files->v[0].text.p, files->v[0].text.n);
    MUST(coa_amend_peers(&text, io->hosts, &scene.fault));
    rotation_texts_put(files,
                       (struct rotation_text){files->v[0].name, mk_arena_keep(&scene.arena, &text)},
                       &scene.arena);
    return true;
}

static bool hosts_try_look(struct outlook *io, struct sim_host *h)
{
    struct present p;
    bool found;

    MUST(present_load(&h->io, &p, SIM_HOST_CONFIG, &scene.fault));
    io->hosts = coa_contacts_merge(p.hosts, (struct coa_contacts){0}, &scene.arena);
    found = hosts_look_at(io, h, &p, ATLAS) && hosts_look_at(io, h, &p, NOTES);
    present_done(&p);
    return found;
}

struct outlook hosts_look(struct mk_env *e)
{
    struct outlook o = {0};

    while (hosts_at(HOME) == NULL || !hosts_try_look(&o, hosts_at(HOME)))
        mk_loop_pause(e, 1000);
    rotation_texts_put(
        &o.files[ATLAS],
        (struct rotation_text){hosts_notes_name(o.files[ATLAS]), o.files[NOTES].v[0].text},
        &scene.arena);
    return o;
}
