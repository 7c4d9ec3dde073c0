/* new_node.c - writes the fork's node file and its components' settings (fork.h).
 *
 * Settings do not declare which of their texts are paths. So each text that names a file in the
 * source counts as one, and that file is copied. */
#include "host/components.h"
#include "fork/fork.h"
#include "node/host.h"
#include "operate/backup.h"
#include "project.h"
#include "toml_out.h"
#include "host/emit.h"

#include <internal/libc.h>
#include <mosaik/attest.h>
#include <mosaik/reach.h>
#include <mosaik/text.h>

#include <string.h>
#include <sys/stat.h>

/* --- settings --------------------------------------------------------------------------------- */

struct settings_copy {
    struct fork *fork;
    const char *base, *folder; /* the file that has the settings; where their copy goes */
    unsigned renamed;
    int status;
};

static void new_copy_named(struct settings_copy *c, struct mk_str *io_text)
{
    struct fork *f = c->fork;
    const char *text = mk_arena_str(&f->arena, *io_text).p, *from, *to;
    struct stat st;

    if (c->status != 0 || text[0] == '\0' || (text[0] == '/' && f->unpacked == NULL))
        return;
    from = fork_source_path(f, c->base, mk_str_of(text));
    if (stat(from, &st) != 0 || (f->unpacked != NULL && backup_below(from, f->unpacked) == NULL))
        return;
    if (!S_ISREG(st.st_mode)) {
        complain(STATUS_DONE, "warning: %s names the folder %s, which is not copied", c->base,
                 text);
        return;
    }
    if (text[0] == '/' || strstr(text, "..") != NULL) {
        text = mk_arena_printf(&f->arena, "%u-%s", ++c->renamed, mk_file_name(text));
        *io_text = mk_str_of(text);
    }
    to = backup_join(&f->arena, c->folder, text);
    c->status = backup_copy(from, to);
    if (c->status == 0 && (st.st_mode & S_IXUSR) != 0 && chmod(to, S_IRWXU) != 0)
        c->status = backup_failed(to);
    if (c->status == 0)
        c->status = backup_sync(to);
}

/* The value is the fork's own copy, so it can be changed in place. */
static void new_visit_text(void *arg, const struct mk_str *text)
{
    new_copy_named(arg, (struct mk_str *)(uintptr_t)text);
}

/* A list of audiences limits the signer, so it must name the forks. */
static void new_follow_audiences(struct fork *f, struct mk_issuer_policy *io)
{
    struct mk_id *v = mk_arena_take(&f->arena, (io->audiences.n + 1) * sizeof *v);

    for (size_t i = 0; i < io->audiences.n; i++) {
        const struct fork_part *p = fork_chosen(f, &io->audiences.v[i]);

        v[i] = p != NULL ? fork_reference(f, p).stable_id : io->audiences.v[i];
    }
    io->audiences.v = v;
}

/** Copies an entry's settings to settings/STEM, and appends the key that names them to `line`. */
static int new_put_settings(struct fork *f, struct mk_buf *line, const struct coa_service *service,
                            const struct coa_node_component *entry, const char *stem)
{
    const char *name = mk_arena_printf(&f->arena, "settings/%s/settings.toml", stem);
    struct settings_copy c = {f, entry->settings.p != NULL ? entry->settings.p : f->config,
                              fork_path(f, "settings/%s", stem)};
    struct mk_fault fault = {{0}};
    struct coa_start start = {0};
    struct mk_buf text = {0};
    void *value;
    int rv;

    if (entry->settings.p == NULL && entry->settings_table == NULL)
        return 0;
    rv = load_settings(program_io(), &start, service, f->config, entry, &f->arena, &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    value = mk_arena_take(&f->arena, service->settings.type->size);
    mk_datum_copy(value, service->settings.type, start.settings, &f->arena);
    if (service == &ticket_issuer_service)
        new_follow_audiences(f, value);
    backup_each_text(service->settings.type, value, new_visit_text, &c);
    if (c.status != 0)
        return c.status;
    coa_print_toml(&text, &service->settings, value);
    coa_toml_put(line, ", settings = \"%s\"", name);
    return fork_write(fork_path(f, "%s", name), &text, 0600);
}

/* --- components ------------------------------------------------------------------------------- */

static void new_put_key(struct mk_buf *line, const char *key, struct mk_str text)
{
    if (text.p != NULL)
        coa_toml_put(line, ", %s = \"%.*s\"", key, (int)text.n, text.p);
}

static struct mk_str new_source(struct fork *f, struct mk_str source)
{
    struct mk_str path = source;

    if (source.p == NULL || f->unpacked != NULL || !mk_str_skip(&path, "file:"))
        return source;
    return mk_str_of(mk_arena_printf(&f->arena, "file:%s", fork_source_path(f, f->config, path)));
}

/* Commands that are given a node's directory take its `coalition` for what the node runs. So an
 * organism names the original coalition only if it must find other components through it. */
static bool new_needs_coalition(const struct coa_organism_config *o)
{
    for (size_t i = 0; i < o->acl.clauses.n; i++) {
        const uint32_t tag = o->acl.clauses.v[i].tag;

        if (tag == mk_acl_clause_ReputationFloor || tag == mk_acl_clause_MarketSettlement ||
            tag == mk_acl_clause_ComputeModulePin || tag == mk_acl_clause_RequesterAcl ||
            tag == mk_acl_clause_RecogniseAnyIssuer)
            return true;
    }
    return o->organisms.n + o->lattices.n > 0;
}

static int new_put_part(struct fork *f, struct mk_buf *out, const struct fork_part *p)
{
    const struct fork_coalition *c = p->coalition;
    int status = 0;

    coa_toml_put(out, "    { file = \"%s\"", fork_file_of(f, p));
    if (p->component.is_module)
        new_put_key(out, "component", mk_str_of(p->name));
    else if (c != NULL && c->forked)
        coa_toml_put(out, ", coalition = \"" FORK_PUBLIC "/%s.toml\"", c->name);
    else if (c != NULL && new_needs_coalition(&p->fork.config))
        coa_toml_put(out, ", coalition = \"" FORK_PUBLIC "/%s/coalition.toml\"", c->original);
    new_put_key(out, "retention", p->entry.retention);
    new_put_key(out, "source", new_source(f, p->entry.source));
    mk_buf_put_str(out, p->entry.read_leases ? ", read_leases = true" : "");
    mk_buf_put_str(out, p->entry.private_ ? ", private = true" : "");
    /* A Chronicle's settings say where the original's anchors and archive go. */
    if (!p->component.is_module || p->component.kind != COA_CHRONICLE)
        status = new_put_settings(f, out, p->service, &p->entry, p->stem);
    mk_buf_put_str(out, " },\n");
    return status;
}

static int new_put_signer(struct fork *f, struct mk_buf *out, const struct fork_coalition *c)
{
    int status;

    coa_toml_put(out, "    { file = \"" FORK_PUBLIC "/%s.toml\", component = \"%s\"", c->name,
                 ticket_issuer_service.type);
    status = new_put_settings(f, out, &ticket_issuer_service, c->signer,
                              mk_arena_printf(&f->arena, "%s_issuer", c->name));
    mk_buf_put_str(out, " },\n");
    return status;
}

static int new_put_components(struct fork *f, struct mk_buf *out)
{
    int status = 0;

    mk_buf_put_str(out, "components = [\n");
    FORK_EACH_CHOSEN(p, f)
    {
        if (status == 0)
            status = new_put_part(f, out, p);
    }
    for (const struct fork_coalition *c = f->coalitions; c != NULL && status == 0; c = c->next) {
        if (c->forked && c->signer != NULL)
            status = new_put_signer(f, out, c);
    }
    mk_buf_put_str(out, "]\n");
    return status;
}

/* --- the node file ---------------------------------------------------------------------------- */

static void new_put_relay(struct mk_buf *out, const struct mk_relay_options *r)
{
    mk_buf_printf(out, "\n[relay]\nmbit = %u\npeers = %u\n", r->mbit, r->peers);
    if (r->acl != NULL)
        emit_acl(out, r->acl, (struct coa_foreign_issuers){0});
}

/* These files belong to the machine, so they are named where they are, and not copied. */
static struct mk_str new_machine_path(struct fork *f, struct mk_str path)
{
    return path.p == NULL || f->unpacked != NULL
               ? path
               : mk_str_of(mk_files_beside(&f->arena, f->config, path));
}

static void new_put_attest(struct fork *f, struct mk_buf *out, const struct coa_attest *a)
{
    struct mk_str *published = mk_arena_take(&f->arena, (a->n_published + 1) * sizeof *published);
    struct mk_str statuses[MK_TCB_Revoked];
    size_t n = 0;

    mk_buf_put_str(out, "\n[attest]\n");
    coa_toml_text(out, "source", a->source);
    coa_toml_text(out, "tsm", new_machine_path(f, a->tsm));
    coa_toml_text(out, "emulator", new_machine_path(f, a->emulator));
    coa_toml_text(out, "root", new_machine_path(f, a->root));
    coa_toml_text(out, "collateral", new_machine_path(f, a->collateral));
    coa_toml_text(out, "fetch", a->fetch);
    if (a->reload_s > 0)
        mk_buf_printf(out, "reload_s = %u\n", a->reload_s);
    for (unsigned s = 0; s < MK_TCB_Revoked; s++) {
        if ((a->statuses >> s & 1) != 0)
            statuses[n++] = mk_str_of(mk_tcb_status_name(s));
    }
    if (n > 0)
        coa_toml_list(out, "tcb", statuses, n);
    for (size_t i = 0; i < a->n_published; i++)
        published[i] = new_machine_path(f, a->published[i]);
    if (a->n_published > 0)
        coa_toml_list(out, "published", published, a->n_published);
}

/* With lower limits, the fork could skip inputs that the original has run. */
static void new_put_rules(struct mk_buf *out, const struct coa_rule_limits *r)
{
    if (r->time_ms > 0 || r->query_ms > 0 || r->memory_mib > 0)
        mk_buf_put_str(out, "\n[rules]\n");
    if (r->time_ms > 0)
        mk_buf_printf(out, "time_ms = %u\n", r->time_ms);
    if (r->query_ms > 0)
        mk_buf_printf(out, "query_ms = %u\n", r->query_ms);
    if (r->memory_mib > 0)
        mk_buf_printf(out, "memory_mib = %u\n", r->memory_mib);
}

static void new_put_node(struct fork *f, struct mk_buf *out)
{
    const struct coa_node_file *old = &f->generations.node;

    if (project_engine() != NULL)
        coa_toml_text(out, "wasmtime", mk_str_of(project_engine()));
    coa_toml_text(out, "key", MK_STR(HOST_KEY));
    if (f->store.some)
        coa_toml_text(out, "store_key", MK_STR(FORK_STORE_KEY));
    coa_toml_text(out, "dir", MK_STR(HOST_STATE));
    coa_toml_text(out, "releases", MK_STR(HOST_RELEASES));
    coa_toml_text(out, "listen", mk_str_of(f->listen));
    coa_toml_text(out, "advertise", mk_str_of(f->address));
    if (f->http != NULL)
        coa_toml_text(out, "http", mk_str_of(f->http));
    coa_toml_text(out, "proxy", old->proxy);
    coa_toml_text(out, "lan", old->lan);
    if (old->n_tags > 0)
        coa_toml_list(out, "tags", old->tags, old->n_tags);
}

/* The organisms have new names. */
static int new_put_journals(struct fork *f, struct mk_buf *io)
{
    struct coa_journal_settings old, s = {};
    const int status = journal_load(&old, f->config, (struct journal_words){0}, &f->arena);

    if (status != 0)
        return status;
    s.keep = old.keep;
    FORK_EACH_CHOSEN(p, f)
    {
        struct coa_journal x;

        if (p->component.is_module)
            continue;
        x = coa_journal_of(&old, p->component.organism->config.name);
        x.name = p->fork.config.name;
        *coa_journal_edit(&s, x.name, &f->arena) = x;
    }
    return journal_put(io, &s);
}

int fork_write_node(struct fork *f)
{
    const struct coa_node_file *old = &f->generations.node;
    const char *path = fork_path(f, HOST_CONFIG);
    struct coa_node_file check = {0};
    struct mk_fault fault = {{0}};
    struct mk_buf text = {0};
    int status = host_make_folder(fork_path(f, HOST_RELEASES));

    mk_buf_put_str(&text, "# Written by `coalition fork`.\n");
    if (status == 0)
        status = project_put_program(&text, path);
    new_put_node(f, &text);
    if (status == 0)
        status = new_put_components(f, &text);
    if (status == 0)
        status = new_put_journals(f, &text);
    new_put_rules(&text, &old->rules);
    if (old->relay != NULL)
        new_put_relay(&text, old->relay);
    if (old->attest != NULL)
        new_put_attest(f, &text, old->attest);
    if (status == 0)
        status =
            complain_of(coa_node_file_parse(&check, path, mk_buf_bytes(&text), &fault), &fault);
    if (status == 0) /* the proxy's URL may hold a password */
        status = fork_write(path, &text, 0600);
    coa_node_file_done(&check);
    mk_buf_wipe(&text);
    return status;
}
