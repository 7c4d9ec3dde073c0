/* up_parts.c - what `coalition up` is to run: the modules that the file ships, and the organisms
 * that --with names. */
#include "code.h"
#include "up.h"
#include "known_services.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

const struct part *up_part_of(const struct up *u, const struct mk_id *stable_id)
{
    for (unsigned i = 0; i < u->n_parts; i++) {
        if (mk_id_eq(&u->parts[i].ids.stable_id, stable_id))
            return &u->parts[i];
    }
    return NULL;
}

/** Only one member can have standard input, so a service that reads a source gets one. */
static unsigned parts_members_of(const struct part *p)
{
    if (p->notes->committee.n > 0)
        return (unsigned)p->notes->committee.n;
    if (p->organism != NULL && p->service->members != NULL)
        return p->service->members(p->organism->content);
    if (p->notes->trust.rule != MK_TRUST_ALL)
        return MEMBERS_TRUST;
    return p->service->reads_source ? 1 : MEMBERS_DEFAULT;
}

static int parts_add_module(struct up *u, enum coa_module_kind kind)
{
    const struct coa_module_ids *ids = &u->ids.modules[kind];
    struct part *p = &u->parts[u->n_parts++];

    snprintf(p->name, sizeof p->name, "%s", coa_module_name(kind));
    p->service = coa_service_of(coa_known_services(), mk_str_of(p->name));
    if (p->service == NULL)
        return complain(STATUS_USAGE, "%s: it ships %s, which this build does not have", u->in.file,
                        p->name);
    p->kind = kind;
    p->path = u->in.file;
    p->notes = &u->file.modules[kind];
    p->ids = (struct coa_organism_ids){.stable_id = ids->module_root,
                                       .content_hash = ids->content_hash,
                                       .organism_id = ids->module_id};
    p->n = parts_members_of(p);
    return 0;
}

int up_add_organism(struct up *u, const char *path)
{
    struct part *p = &u->parts[u->n_parts];
    int rv;

    if (u->n_parts == sizeof u->parts / sizeof *p)
        return complain(STATUS_USAGE, "%s: `up` runs at most %u components", path, u->n_parts);
    u->n_parts++;

    p->organism = mk_arena_take(&u->arena, sizeof *p->organism);
    rv = load_organism(p->organism, path);
    if (rv == 0)
        rv = code_attach_ready(p->organism, path);
    if (rv != 0)
        return rv;
    if (p->organism->published != NULL)
        return complain(STATUS_USAGE,
                        "%s: this program lacks the code for its type, %s; name the organism's own "
                        "program with --program",
                        path, p->organism->published->type);
    if (p->organism->service == NULL || p->organism->service->machine == NULL)
        return complain(
            STATUS_USAGE,
            "%s: there is nothing to run; state the type of its [content], or, without "
            "one, a [[surface]] with kind = \"map\", name = \"notes\", layout = \"str>str\"",
            path);
    p->path = path;
    p->service = p->organism->service;
    p->notes = &p->organism->notes;
    coa_organism_file_ids(p->organism, &p->ids);
    snprintf(p->name, sizeof p->name, "%.*s", (int)p->organism->config.name.n,
             p->organism->config.name.p);
    for (char *c = p->name; *c != '\0'; c++) {
        if (strchr("/\"\\", *c) != NULL)
            *c = '_';
    }
    for (const struct part *other = u->parts; other < p; other++) {
        if (strcmp(other->name, p->name) == 0)
            return complain(STATUS_USAGE, "%s: %s brings a component named %s already", path,
                            other->path, p->name);
    }
    p->n = parts_members_of(p);
    p->source = p->service->reads_source ? "-" : NULL;
    return 0;
}

/** A committee that starts here is founded with its trust, which takes enough members. */
static int parts_check_trust(const struct part *p)
{
    if (p->notes->trust.rule != MK_TRUST_ALL && p->n < MK_TRUST_MEMBERS_MIN)
        return complain(STATUS_USAGE,
                        "%s: trust needs at least %u members, and the content of %s gives it %u",
                        p->path, MK_TRUST_MEMBERS_MIN, p->name, p->n);
    return 0;
}

/** Where nothing else is to run, the file must mean the organisms that it names by `config`. Those
 * with `config_optional` always run, as lattices do, unless --with has brought another file. */
static int parts_add_configured(struct up *u)
{
    const bool all = u->n_parts == 0;
    int rv = 0;

    for (size_t i = 0; rv == 0 && u->file.organisms != NULL && i < u->file.config.organisms.n;
         i++) {
        if ((u->file.organisms[i].organism != NULL || u->file.organisms[i].unreadable.p != NULL) &&
            (all || (u->file.organisms[i].config_optional &&
                     up_part_of(u, &u->file.config.organisms.v[i].stable_id) == NULL)))
            rv = up_add_organism(
                u, mk_files_beside(&u->arena, u->in.file, u->file.organisms[i].config));
    }
    return rv;
}

/** A source that nobody reads is a mistaken name. */
static int parts_give_source(struct up *u, const char *option)
{
    struct mk_str name = {option, strcspn(option, "=")};

    for (struct part *p = u->parts; p < u->parts + u->n_parts; p++) {
        if (p->organism == NULL || !mk_str_eq(p->organism->config.name, name))
            continue;
        if (p->source == NULL)
            return complain(STATUS_USAGE,
                            "--source: %s is of type %s, which reads none; leave that --source out",
                            p->name, p->service->type);
        p->source = option + name.n + 1;
        p->source_given = true;
        return 0;
    }
    return complain(STATUS_USAGE, "--source: no organism of --with is named \"%.*s\"", (int)name.n,
                    name.p);
}

static void parts_name_files(struct up *u)
{
    for (unsigned i = 0; i < u->n_parts; i++) {
        struct part *p = &u->parts[i];
        struct mk_buf b = {0};

        snprintf(p->record, sizeof p->record, "%s.deployment",
                 mk_arena_str(&u->arena, mk_str_of(p->name)).p);
        mk_buf_printf(&b, "%s%s.toml", p->name, strcmp(p->name, "local") == 0 ? "-organism" : "");
        p->file_name = mk_arena_keep(&u->arena, &b).p;
    }
}

int up_collect_parts(struct up *u)
{
    int rv = 0;

    for (unsigned k = 0; rv == 0 && k < COA_MODULE_KINDS; k++) {
        if (u->ids.modules[k].shipped)
            rv = parts_add_module(u, k);
    }
    if (rv == 0 && u->file.alone != NULL)
        rv = up_add_organism(u, u->in.file);
    if (rv == 0)
        rv = up_collect_lattices(u);
    for (unsigned i = 0; rv == 0 && i < u->in.n_with; i++)
        rv = up_add_organism(u, u->in.with[i]);
    if (rv == 0)
        rv = parts_add_configured(u);
    for (unsigned i = 0; rv == 0 && i < u->in.n_sources; i++)
        rv = parts_give_source(u, u->in.sources[i]);
    for (unsigned i = 0; rv == 0 && i < u->n_parts; i++)
        rv = parts_check_trust(&u->parts[i]);
    if (rv == 0 && u->n_parts == 0)
        rv = complain(STATUS_USAGE,
                      "%s: it ships no module that could be run; name an organism with --with",
                      u->in.file);
    parts_name_files(u);
    return rv;
}
