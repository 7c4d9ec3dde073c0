/* host_file.c - a host's node file, derived from the public files.
 *
 * The committees already say which key runs which component at which address, so an operator need
 * not repeat it. Deployments are found beside the files, under the names that `up` uses,
 * tickets in the node's folder, and settings in either place (host_settings.c). */
#include "host.h"
#include "host_relays.h"
#include "toml_out.h"
#include "project.h"
#include "known_services.h"

#include <internal/choices.h>
#include <internal/code_key.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/** An organism that runs here, and has no Deployment beside its file. */
struct undeployed {
    const char *path, *name;
    struct mk_id stable_id;
};

struct draft {
    const struct host_plan *plan;
    const struct mk_peer *peer;
    struct mk_arena arena;
    struct mk_buf components;
    json_t *names;
    const char *address;       /* host:port, from the first contact that has this peer */
    const char *elsewhere;     /* a later one with another port */
    const char *coalition;     /* the last coalition file so far */
    json_t *peers;             /* addresses of the lattices' committees, by peer */
    struct mk_buf contents;    /* of all organisms, one after the other */
    struct mk_buf undeployed;  /* struct undeployed */
    struct mk_buf added;       /* struct mk_id: what identifies each component so far */
    struct mk_id coalition_id; /* of `coalition` */
    bool has_role;
    int status;
};

static void file_put_key(struct mk_buf *b, const char *before, const char *text)
{
    if (text == NULL)
        return;
    mk_buf_put_str(b, before);
    coa_toml_put(b, "\"%s\"", text);
}

/** Is this host among the contacts? Then its address is noted. */
static bool file_find_host(struct draft *d, const struct coa_contacts *contacts)
{
    for (size_t i = 0; i < contacts->n; i++) {
        const char *address = strchr(contacts->v[i].address.p, '@') + 1;

        if (!mk_peer_eq(&contacts->v[i].peer, d->peer))
            continue;
        if (d->address == NULL)
            d->address = mk_arena_printf(&d->arena, "%s", address);
        else if (strcmp(strrchr(address, ':'), strrchr(d->address, ':')) != 0)
            d->elsewhere = mk_arena_printf(&d->arena, "%s", address);
        return true;
    }
    return false;
}

/** The path of STEM and SUFFIX beside a file; NULL: there is no such file. */
static const char *file_beside(struct draft *d, const char *file, const char *stem,
                               const char *suffix)
{
    const char *name = mk_arena_printf(&d->arena, "%s%s", stem, suffix);
    const char *path = mk_files_beside(&d->arena, file, mk_str_of(name));

    return path_exists(path) ? path : NULL;
}

static const char *file_stem(struct draft *d, const char *path)
{
    char *stem = mk_arena_printf(&d->arena, "%s", strrchr(path, '/') + 1);
    char *dot = strrchr(stem, '.');

    if (dot != NULL)
        *dot = '\0';
    return stem;
}

/** Of options NAME or NAME=VALUE, the value of that name, which may be empty; NULL: none has it. */
static const char *file_option_for(const char *const *options, unsigned n, const char *name)
{
    for (unsigned i = 0; i < n; i++) {
        size_t length = strcspn(options[i], "=");

        if (mk_str_is((struct mk_str){options[i], length}, name))
            return options[i] + length + (options[i][length] == '=');
    }
    return NULL;
}

static void file_add_peers(struct draft *d, const struct coa_contacts *committee)
{
    for (const struct coa_contact *c = committee->v; c < committee->v + committee->n; c++) {
        if (!mk_peer_eq(&c->peer, d->peer))
            json_object_set_new(d->peers, MK_HEX(&c->peer), json_text(c->address));
    }
}

/** A path as the node file states it; path may be NULL. */
static const char *file_stated(struct draft *d, const char *path)
{
    struct mk_str rest = mk_str_of(path != NULL ? path : "");

    if (d->plan->self_contained && mk_str_skip(&rest, host_absolute(&d->arena, d->plan->dir)) &&
        mk_str_skip(&rest, "/"))
        return rest.p;
    return path;
}

/** A component may be named twice, as by a coalition's `config` and on the command line. */
static bool file_is_first(struct draft *d, const char *name, const struct coa_organism_file *own)
{
    struct coa_organism_ids ids = {.organism_id = mk_derive(&d->coalition_id, mk_str_of(name))};

    if (own != NULL)
        coa_organism_file_ids(own, &ids);
    for (size_t at = 0; at < d->added.n; at += sizeof ids.organism_id) {
        if (memcmp(d->added.p + at, &ids.organism_id, sizeof ids.organism_id) == 0)
            return false;
    }
    mk_buf_put(&d->added, &ids.organism_id, sizeof ids.organism_id);
    return true;
}

static int file_check_runnable(const struct draft *d, const char *path, const char *name,
                               const struct coa_organism_file *own)
{
    const bool lacks_code =
        own != NULL && own->published != NULL && !coa_code_of(NULL, own->config.content);

    /* A script may run `host configure` without the program, and name it only for `host start`. */
    if (lacks_code && !d->plan->self_contained)
        complain(STATUS_DONE,
                 "warning: %s is of the type %s, which is not built in; the node will not start "
                 "unless you give --program FILE, here or to `coalition host start`",
                 name, own->published->type);
    else if (lacks_code && *coa_added_services() != NULL)
        return complain(STATUS_USAGE,
                        "%s is of the type %s, but the given program defines %s; name the program "
                        "of %s with --program",
                        name, own->published->type, (*coa_added_services())->type, name);
    else if (lacks_code)
        return complain(STATUS_USAGE,
                        "%s is of the type %s, which is not built in; get its program from its "
                        "author, and if you trust it, add --program FILE",
                        name, own->published->type);
    if (!path_exists(path))
        return complain(STATUS_USAGE,
                        "the file of %s is inside a handshake, where a node cannot read it; "
                        "`coalition host start` unpacks it",
                        name);
    return 0;
}

/** The copies' own names mean nothing to an owner, so their settings are named after the organism.
 * Other files' settings may have that name too. */
static const char *file_settings_stem(struct draft *d, const char *path, const char *name)
{
    const char *stem = file_stem(d, path), *dir = d->plan->dir;

    if (strchr(name, '/') != NULL)
        return stem;
    if (d->plan->self_contained)
        return name;
    return !path_exists(mk_arena_printf(&d->arena, "%s/%s.settings.toml", dir, stem)) &&
                   path_exists(mk_arena_printf(&d->arena, "%s/%s.settings.toml", dir, name))
               ? name
               : stem;
}

/** own is NULL for a module. */
static void file_add(struct draft *d, const char *path, const char *name,
                     const struct coa_organism_file *own, struct coa_chooser chooser)
{
    const struct host_plan *plan = d->plan;
    struct host_wish w = {path, own != NULL ? file_settings_stem(d, path, name) : name,
                          host_seat(&d->arena, path, d->peer), own != NULL ? own->service : NULL};
    const char *role = NULL, *settings = NULL;
    const char *deployment = file_beside(d, path, name, ".deployment");
    struct mk_buf *line = &d->components;
    struct mk_fault fault;
    bool is_first_member;

    if (deployment == NULL)
        deployment = file_beside(d, path, w.stem, ".deployment");
    is_first_member = file_find_host(d, &chooser.notes->committee);
    w.member = is_first_member || file_option_for(plan->joins, plan->n_joins, name) != NULL;
    if (!w.member && own != NULL)
        role = host_role(plan, own, w.seat, d->peer);
    if (d->status != 0 || (!w.member && role == NULL) || !file_is_first(d, name, own))
        return;
    d->status = file_check_runnable(d, path, name, own);
    if (d->status == 0 && plan->founds && is_first_member &&
        coa_choices_check_new(&chooser, mk_str_of(name), plan->listen, &fault) != 0)
        d->status = complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    if (d->status == 0)
        d->status = host_settings(&settings, plan, &w, &d->arena);
    if (own != NULL && coa_code_of(NULL, own->config.content))
        mk_buf_put(plan->code_files, path, strlen(path) + 1);
    d->has_role |= role != NULL;
    file_put_key(line, "    { file = ", file_stated(d, path));
    file_put_key(line, ", component = ", own == NULL ? name : NULL);
    file_put_key(line, ", replica = true, role = ", role);
    file_put_key(line, ", coalition = ", own == NULL ? NULL : file_stated(d, d->coalition));
    file_put_key(line, ", deployment = ", file_stated(d, deployment));
    file_put_key(line, ", settings = ", file_stated(d, settings));
    file_put_key(line, ", source = ", file_option_for(plan->sources, plan->n_sources, name));
    mk_buf_put_str(line, " },\n");
    json_array_append_new(d->names, json_string(name));
    if (own != NULL && w.member && deployment == NULL)
        mk_buf_put(&d->undeployed,
                   &(struct undeployed){path, name, coa_organism_stable_id(&own->config)},
                   sizeof(struct undeployed));
}

static void file_add_organism(struct draft *d, const char *path, const struct coa_organism_file *f)
{
    file_add(d, path, mk_arena_str(&d->arena, f->config.name).p, f, coa_chooser_of_organism(f));
    mk_buf_put(&d->contents, f->config.content.p, f->config.content.n);
}

static void file_add_lattice(struct draft *d, const char *path, const struct coa_lattice_file *f)
{
    const size_t before = d->components.n;

    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++)
        file_add_organism(d, mk_files_beside(&d->arena, path, f->paths[i]), f->organisms[i]);
    /* Each finds the one before it by gossip, and a lattice file has no `peers`. */
    for (unsigned i = 0; d->components.n > before && i < COA_LATTICE_ORGANISMS; i++)
        file_add_peers(d, &f->organisms[i]->notes.committee);
}

static void file_add_coalition(struct draft *d, const char *path,
                               const struct coa_coalition_file *f)
{
    struct coa_coalition_ids ids;

    if (f->serialised)
        return; /* it has no committees */
    coa_coalition_derive(&f->config, &ids, NULL);
    d->coalition = path;
    d->coalition_id = ids.coalition_id;
    file_find_host(d, &f->peers);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        if (f->modules[kind].committee.n > 0)
            file_add(d, path, coa_module_name(kind), NULL,
                     coa_chooser_of(NULL, f, kind, coa_services));
        else if (coa_module_body(&f->config, kind) != NULL)
            complain(STATUS_DONE,
                     "warning: %s ships %s without a `committee`, so no host runs it; add the "
                     "lines that `coalition host init` prints",
                     path, coa_module_name(kind));
    }
    if (f->issuer.committee.n > 0)
        file_add(d, path, "ticket_issuer", NULL, coa_chooser_of_issuer(f));
    for (size_t i = 0; i < f->config.organisms.n; i++)
        if (f->organisms[i].organism != NULL)
            file_add_organism(d, mk_files_beside(&d->arena, path, f->organisms[i].config),
                              f->organisms[i].organism);
    for (size_t i = 0; i < f->config.lattices.n; i++)
        if (f->lattices[i].lattice != NULL)
            file_add_lattice(d, mk_files_beside(&d->arena, path, f->lattices[i].config),
                             f->lattices[i].lattice);
}

static int file_add_any(struct draft *d, const char *path)
{
    struct coa_coalition_file coalition = {0};
    struct coa_organism_file organism = {0};
    struct coa_lattice_file lattice = {0};
    enum coa_file_kind kind;
    int status = load_kind(&kind, path);

    if (status != 0)
        return status;
    switch (kind) {
    case COA_FILE_COALITION:
        if ((status = load_coalition(&coalition, path)) == 0)
            file_add_coalition(d, path, &coalition);
        break;
    case COA_FILE_ORGANISM:
        if ((status = load_organism(&organism, path)) == 0)
            file_add_organism(d, path, &organism);
        break;
    case COA_FILE_LATTICE:
        if ((status = load_lattice(&lattice, path)) == 0)
            file_add_lattice(d, path, &lattice);
        break;
    }
    coa_coalition_file_done(&coalition);
    coa_organism_file_done(&organism);
    coa_lattice_file_done(&lattice);
    return status != 0 ? status : d->status;
}

static int file_check_used(const struct draft *d, const char *flag, const char *const *options,
                           unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        bool used = false;

        for (size_t k = 0; k < json_array_size(d->names); k++)
            used |= file_option_for(&options[i], 1,
                                    json_string_value(json_array_get(d->names, k))) != NULL;
        if (!used)
            return complain(STATUS_USAGE,
                            "%s %s: this host runs no such component; give a module's kind, or the "
                            "`name` in an organism's file",
                            flag, options[i]);
    }
    return 0;
}

static int file_check(const struct draft *d)
{
    int status = file_check_used(d, "--join", d->plan->joins, d->plan->n_joins);

    if (status != 0)
        return status;
    if (d->plan->role != NULL && !d->has_role)
        return complain(STATUS_USAGE,
                        "--role %s: no organism of these files has that role for this host; zipnet "
                        "has aggregator and cover, for hosts outside its committee",
                        d->plan->role);
    if (d->plan->self_contained && d->plan->n_joins == 0 && d->components.n == 0)
        return complain(
            STATUS_CHECK,
            "no committee of this file has this host's key, %s. If the coalition is new, "
            "send the line that `coalition host init` prints to whoever composes the "
            "file. If it runs, use `coalition host join`",
            MK_HEX(d->peer));
    if ((d->address == NULL && !d->has_role) || d->components.n == 0)
        return complain(
            STATUS_CHECK,
            "no committee of these files has this host's key, %s; if the committee is "
            "new, add the line that `coalition host init` prints to it; if it runs, add "
            "that line to `peers` and give --join COMPONENT; a covering client needs --role cover",
            MK_HEX(d->peer));
    if (d->elsewhere != NULL && d->plan->listen == NULL)
        return complain(STATUS_USAGE,
                        "the files put this host at %s and at %s, but a node has one port; correct "
                        "them, or choose with --listen",
                        d->address, d->elsewhere);
    return file_check_used(d, "--source", d->plan->sources, d->plan->n_sources);
}

/** A content that names another organism finds it only by its Deployment. */
static void file_warn_of_records(const struct draft *d)
{
    const struct undeployed *v = (const void *)d->undeployed.p;

    for (size_t i = 0; d->contents.n > 0 && i < d->undeployed.n / sizeof *v; i++) {
        if (memmem(d->contents.p, d->contents.n, &v[i].stable_id, sizeof v[i].stable_id) != NULL)
            complain(STATUS_DONE,
                     "warning: those who read %s find it only by its Deployment; its operator "
                     "signs one with `coalition deploy`, as %s.deployment beside %s",
                     v[i].name, v[i].name, v[i].path);
    }
}

static void file_put_peers(const struct draft *d, struct mk_buf *text)
{
    const char *peer;
    json_t *address;

    if (json_object_size(d->peers) == 0)
        return;
    mk_buf_put_str(text, "\npeers      = [\n");
    json_object_foreach(d->peers, peer, address)
    {
        coa_toml_put(text, "    \"%s\",\n", json_string_value(address));
    }
    mk_buf_put_str(text, "]");
}

static int file_is_ticket(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');

    return dot != NULL && strcmp(dot, ".ticket") == 0;
}

static void file_put_tickets(const struct draft *d, struct mk_buf *text)
{
    struct dirent **entries = NULL;
    int n = scandir(d->plan->dir, &entries, file_is_ticket, alphasort);

    mk_buf_put_str(text, "\ntickets    = [");
    for (int i = 0; i < n; i++) {
        file_put_key(text, i > 0 ? ", " : "", entries[i]->d_name);
        free(entries[i]);
    }
    mk_buf_put_str(text, "]");
    free(entries);
}

/* A service manager does not pass this command's environment on to the node. */
static const char *file_engine(const struct draft *d)
{
    const char *library = getenv("COALITION_WASMTIME");

    return d->plan->code_files->n > 0 && library != NULL && library[0] == '/' ? library : NULL;
}

/* No file has the address of a host that is in no committee. */
static void file_recall_address(struct draft *d)
{
    struct mk_bytes text;

    if (d->address == NULL && d->plan->listen == NULL &&
        load_kept(&d->arena, host_path(&d->arena, d->plan->dir, HOST_ADDRESS), &text, NULL) == 0 &&
        memchr(text.p, ':', text.n) != NULL)
        d->address = mk_arena_str(&d->arena, mk_str_trim(mk_bytes_str(text))).p;
}

static int file_put(struct draft *d, struct mk_buf *text)
{
    const char *address = d->address != NULL ? d->address : ":" HOST_PEER_PORT;
    const char *listen =
        d->plan->listen != NULL ? d->plan->listen : host_listen_address(&d->arena, address);

    mk_buf_put_str(text, d->plan->self_contained ? "# Written by `coalition host`."
                                                 : "# Written by `coalition host configure`.");
    file_put_key(text, "\nkey        = ", d->plan->key);
    file_put_key(text, "\ndir        = ", HOST_STATE);
    file_put_key(text, "\nreleases   = ", HOST_RELEASES);
    file_put_key(text, "\nlisten     = ", listen);
    file_put_key(text, "\nadvertise  = ", d->address);
    file_put_key(text, "\nhttp       = ",
                 d->plan->http != NULL ? d->plan->http
                                       : host_choose_http(&d->arena, d->plan, listen));
    file_put_key(text, "\nwasmtime   = ", file_engine(d));
    file_put_tickets(d, text);
    file_put_peers(d, text);
    mk_buf_printf(text, "\ncomponents = [\n%.*s]\n", (int)d->components.n,
                  (const char *)d->components.p);
    return project_put_program(text, host_path(&d->arena, d->plan->dir, HOST_CONFIG));
}

static int file_put_budgets(struct draft *d, struct mk_buf *io)
{
    const struct coa_budgets all =
        budgets_load(host_path(&d->arena, d->plan->dir, HOST_CONFIG), &d->plan->budgets, &d->arena);
    const int status = budgets_check_names(&d->plan->budgets, d->names);

    return status == 0 && all.n > 0 ? budgets_put(io, all) : status;
}

static int file_put_origins(struct draft *d, struct mk_buf *io)
{
    const struct mk_origins all =
        origins_load(host_path(&d->arena, d->plan->dir, HOST_CONFIG), &d->plan->origins, &d->arena);

    return all.n > 0 ? origins_put(io, all) : 0;
}

static int file_put_journal(struct draft *d, struct mk_buf *io)
{
    const char *config = host_path(&d->arena, d->plan->dir, HOST_CONFIG);
    struct coa_journal_settings s;
    const int status = journal_load(&s, config, d->plan->journal, &d->arena);

    return status == 0 ? journal_put(io, &s) : status;
}

int host_node_file(const struct host_plan *plan, const struct mk_peer *peer, struct mk_buf *text,
                   json_t *names)
{
    struct draft d = {.plan = plan,
                      .peer = peer,
                      .names = names,
                      .peers = json_object(),
                      .address = plan->address};
    int status = 0;

    for (unsigned i = 0; i < plan->n_files && status == 0; i++)
        status = file_add_any(&d, plan->files[i]);
    if (status == 0)
        status = file_check(&d);
    if (status == 0) {
        file_warn_of_records(&d);
        file_recall_address(&d);
        status = file_put(&d, text);
    }
    if (status == 0)
        status = file_put_budgets(&d, text);
    if (status == 0)
        status = host_relays_put(
            text, plan->relays.n > 0 ? plan->relays : host_relays_load(plan->dir, &d.arena),
            &d.arena);
    if (status == 0)
        status = file_put_origins(&d, text);
    if (status == 0)
        status = host_keep_url(text, host_path(&d.arena, plan->dir, HOST_CONFIG), &d.arena);
    if (status == 0)
        status = file_put_journal(&d, text);
    json_decref(d.peers);
    mk_buf_done(&d.added);
    mk_buf_done(&d.contents);
    mk_buf_done(&d.undeployed);
    mk_buf_done(&d.components);
    mk_arena_done(&d.arena);
    return status;
}
