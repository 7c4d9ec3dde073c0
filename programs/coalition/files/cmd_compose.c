/* cmd_compose.c - `coalition compose TYPE NAME MEMBER...`: the file of a composite organism, or of
 * a coalition, from its members' files; or an author's organism file, completed for real hosts.
 *
 * The text is parsed before it is written, so the service's own rules say what is still missing. */
#include "code.h"
#include "compose.h"
#include "compose_member.h"
#include "compose_trial.h"
#include "digests.h"
#include "overlay.h"
#include "project.h"
#include "target.h"
#include "toml_out.h"
#include "known_services.h"
#include "organism/reports.h"

#include <coalition/bind.h>
#include <coalition/changes.h>
#include <coalition/report.h>
#include <internal/assert.h>
#include <internal/calls.h>
#include <internal/choices.h>
#include <internal/contacts.h>
#include <internal/libc.h>
#include <mosaik/text.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COMPOSE_SETS_MAX 32u

struct composing {
    struct words words; /* TYPE NAME MEMBER... */
    const char *output, *operator_, *key, *sets[COMPOSE_SETS_MAX], *modules[COA_MODULE_KINDS];
    unsigned n_sets, n_modules;
    struct compose_hosts hosts;
    bool is_coalition;
    bool restricts;                    /* an option other than --admit says who reads or writes */
    const struct coa_service *service; /* of an organism; NULL if it is not known */
    const char *base;                  /* the file that TYPE `organism` completes; else NULL */
    bool base_has_acl;
    struct coa_contacts base_peers;
    struct mk_buf text; /* of the new file */
    struct mk_buf keys, lattices, members, span;
    struct mk_arena arena;
};

/** [ROLE=]FILE[:PART] */
struct member {
    const char *role, *path, *part;
    struct coa_coalition_file file;
};

static void compose_parse(struct composing *c, int argc, char **argv)
{
    unsigned n_maps = 0;
    const struct cli_option options[] = {
        {"output", 'o', "FILE", "Write to this new file (default: standard output)",
         .text = &c->output},
        {"set", 's', "KEY=VALUE",
         "An additional line of TOML for [content], or for the top of a coalition file; may be "
         "repeated",
         .text = c->sets, .count = &c->n_sets, .max = COMPOSE_SETS_MAX},
        {"operator", 0, "PEER", "The operator of the new file, and of members that state none",
         .text = &c->operator_},
        {"key", 'k', "FILE", "The same, by the operator's key file; only its peer id is written",
         .text = &c->key},
        {"hosts", 0, "FILE...", "The hosts that run it: the contacts that `host init` printed",
         .text = c->hosts.words, .count = &c->hosts.n_words, .max = MK_ROSTER_MAX,
         .takes_list = true},
        {"quorum", 0, "Q",
         "With --hosts: how many must sign, `two-thirds` or `majority` (default: two-thirds)",
         .text = &c->hosts.quorum},
        {"module", 'm', "KIND", "Ship this module, such as atlas or chronicle; may be repeated",
         .text = c->modules, .count = &c->n_modules, .max = COA_MODULE_KINDS},
        {"admit", 'a', "PEER", "Let this key write too, or everybody with `all`; may be repeated",
         .text = c->hosts.admits, .count = &c->hosts.n_admits, .max = COMPOSE_ADMITS_MAX},
        {"public", 0, NULL, "Let anybody read the organism", .given = &c->hosts.is_public},
        {"listed", 0, NULL, "Let only listed keys write, even if FILE states `public`",
         .given = &c->hosts.listed},
        {"admit-map", 0, "MAP", "Also admit each key that the organism's rules put into this map",
         .text = &c->hosts.map, .count = &n_maps, .max = 1},
        {"readers", 0, NULL,
         "Let only the hosts and the writers read, even if FILE states `public` or it is a module",
         .given = &c->hosts.readers},
        {0},
    };
    const struct syntax syntax = {
        .usage = "TYPE NAME [ROLE=]FILE[:PART]...\norganism NAME FILE [[ROLE=]FILE[:PART]...]",
        .options = options,
        .least = 2,
        .most = WORDS_MAX - 1,
    };

    parse_command(&c->words, &syntax, argc, argv);
    c->is_coalition = strcmp(c->words.v[0], "coalition") == 0;
    if (c->n_modules > 0 && !c->is_coalition)
        wrong_usage("--module needs the TYPE `coalition`");
    if (c->n_modules == 0)
        expect_words(&c->words, 3, syntax.most, syntax.usage);
    if (c->is_coalition && c->n_modules == 0 && c->hosts.n_admits > 0)
        wrong_usage("--admit names a coalition's writers only for a --module; each organism has "
                    "its own list");
    if (c->is_coalition && c->hosts.map != NULL)
        wrong_usage("--admit-map names a map of one organism; give it to `compose organism`");
    if (c->is_coalition && c->n_modules == 0 && (c->hosts.readers || c->hosts.is_public))
        wrong_usage("%s applies to a coalition only for a --module; give it to `compose organism`",
                    c->hosts.readers ? "--readers" : "--public");
    if (c->hosts.readers && c->hosts.is_public)
        wrong_usage("--readers and --public exclude each other");
    c->hosts.listed = !c->is_coalition && (c->hosts.listed || c->hosts.map != NULL);
    c->restricts = c->hosts.listed || c->hosts.readers || c->hosts.is_public;
    if (c->hosts.quorum != NULL &&
        (c->hosts.n_words == 0 ||
         (strcmp(c->hosts.quorum, "two-thirds") != 0 && strcmp(c->hosts.quorum, "majority") != 0)))
        wrong_usage("--quorum goes with --hosts, and must be two-thirds or majority");
    if (c->key != NULL && c->operator_ != NULL)
        wrong_usage("--key and --operator exclude each other");
}

/** Do the options say who runs it or who may write? */
static bool compose_is_for_hosts(const struct composing *c)
{
    return c->hosts.n_words > 0 || c->hosts.n_admits > 0 || c->n_modules > 0 || c->restricts;
}

static int compose_read_operator(struct composing *c)
{
    struct mk_fault fault;
    struct mk_peer peer;
    struct mk_key key;

    if (c->key != NULL) {
        if (load_key(&key, c->key, &fault) != 0)
            return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
        c->operator_ = mk_arena_printf(&c->arena, "%s", MK_HEX(&key.peer));
        mk_key_done(&key);
    }
    if (c->operator_ != NULL && mk_peer_unhex(&peer, mk_str_of(c->operator_)) == 0)
        compose_hosts_admit(&c->hosts, &peer);
    if (c->operator_ == NULL &&
        (c->hosts.n_words > 0 || c->restricts || (c->n_modules > 0 && c->hosts.n_admits == 0)))
        wrong_usage("name the operator with --key FILE, after `coalition key new FILE`");
    return 0;
}

static bool compose_has_field(const struct coa_service *s, const char *name)
{
    for (size_t i = 0; s != NULL && s->content.type != NULL && i < s->content.type->n_fields; i++) {
        if (strcmp(s->content.type->fields[i].name, name) == 0)
            return true;
    }
    return false;
}

/** Is it one of an author's, with sources? */
static bool compose_is_own_composite(const struct coa_service *s)
{
    return compose_has_field(s, "members") && compose_has_field(s, "enrol");
}

static bool compose_observes(const struct coa_service *s)
{
    return compose_has_field(s, "frame") || compose_is_own_composite(s);
}

/* This process is that script (project.h). Of several organisms, NAME may choose one by its type.
 */
static int compose_begin_script(struct composing *c)
{
    const struct coa_service *named =
        coa_service_of(coa_added_services(), mk_str_of(c->words.v[1]));

    c->base = c->words.v[2];
    c->service = named != NULL ? named : *coa_added_services();
    if (c->service == NULL)
        return complain(STATUS_USAGE, "%s did not run; leave --program out", c->base);
    coa_toml_head(&c->text, "organism", mk_str_of(c->words.v[1]), NULL);
    coa_toml_content(&c->text, c->service->type, NULL, NULL);
    return 0;
}

static int compose_begin_module(struct composing *c)
{
    c->base = c->words.v[2];
    c->service = code_given_service();
    code_put_given(&c->text, c->words.v[1]);
    return 0;
}

/* The edited text needs the module, unless only its hosts change. */
static void compose_find_module(struct composing *c, struct coa_organism_file *f)
{
    struct mk_fault ignored;

    if (coa_code_of(NULL, f->config.content))
        code_attach(f, &(struct code_places){program_io(), .file = c->base}, (struct mk_ids){0},
                    &ignored);
}

static int compose_read_file(struct composing *c)
{
    struct coa_organism_file f = {0};
    struct mk_fault fault;
    int status;

    c->base = target_organism_file(file_in_folder(c->words.v[2], "example.toml"));
    status = complain_of(read_named(c->base, &c->text, &fault), &fault);
    if (status == 0)
        code_set_given(&c->text);
    if (status == 0 &&
        coa_organism_file_read(&f, c->base, mk_buf_bytes(&c->text), disk_loader(), &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    compose_find_module(c, &f);
    c->service = f.service;
    c->base_peers = coa_contacts_merge(f.peers, (struct coa_contacts){0}, &c->arena);
    c->base_has_acl = f.config.acl.clauses.n > 0;
    c->hosts.stated = (struct coa_notes){.trust = f.notes.trust, .choices = f.notes.choices};
    if (c->operator_ == NULL && c->key == NULL && f.notes.operator.some)
        c->operator_ = mk_arena_printf(&c->arena, "%s", MK_HEX(&f.notes.operator.v));
    coa_organism_file_done(&f);
    return status;
}

static int compose_read_base(struct composing *c)
{
    const int status = code_is_module_path(c->words.v[2]) ? compose_begin_module(c)
                       : project_is_script(c->words.v[2]) ? compose_begin_script(c)
                                                          : compose_read_file(c);

    if (status == 0 && c->words.n > 3 && !compose_is_own_composite(c->service))
        return complain(STATUS_USAGE,
                        "%s: %s is not an author's organism with sources, so it takes no members",
                        c->words.v[3], c->base);
    if (status == 0 && c->base_has_acl &&
        (c->hosts.n_admits > 0 || c->hosts.listed || c->hosts.readers))
        return complain(STATUS_USAGE, "%s: %s has an `acl` of its own; change that instead",
                        c->hosts.map != NULL ? "--admit-map"
                        : c->hosts.listed    ? "--listed"
                        : c->hosts.readers   ? "--readers"
                                             : "--admit",
                        c->base);
    return status;
}

static int compose_choose_service(struct composing *c)
{
    const char *known = "coalition, organism";

    if (c->is_coalition)
        return 0;
    if (strcmp(c->words.v[0], "organism") == 0)
        return compose_read_base(c);
    c->service = coa_service_of(coa_known_services(), mk_str_of(c->words.v[0]));
    if (compose_observes(c->service))
        return 0;
    for (const struct coa_service *const *s = coa_known_services(); *s != NULL; s++) {
        if (compose_observes(*s))
            known = mk_arena_printf(&c->arena, "%s, %s", known, (*s)->type);
    }
    return complain(STATUS_USAGE,
                    "%s is not composed; TYPE is one of %s. For another type, start from "
                    "`coalition services TYPE --example`",
                    c->words.v[0], known);
}

/** A word that is a file as it stands is not split. */
static struct member compose_split(struct composing *c, const char *word)
{
    char *path = mk_arena_printf(&c->arena, "%s", word), *cut = strchr(path, '=');
    struct member m = {.path = path};

    if (cut != NULL && !path_exists(path)) {
        *cut = '\0';
        m = (struct member){path, cut + 1};
    }
    cut = strrchr(m.path, ':');
    if (cut != NULL && !path_exists(m.path)) {
        *cut = '\0';
        m.part = cut + 1;
    }
    return m;
}

static void compose_put_lattice(struct mk_buf *out, const char *table,
                                const struct coa_lattice_file *l)
{
    const struct mk_id stable_id = coa_lattice_stable_id(&l->config);

    coa_toml_put(out, "\n[[%s]]\nname = \"%s\"\nstable_id = \"%s\"\n", table, l->config.name.p,
                 MK_HEX(&stable_id));
}

/* --- a coalition ------------------------------------------------------------------------------ */

/** The path as the new file must state it: relative to its folder if it lies below that. */
static const char *compose_path(struct composing *c, const char *path)
{
    const char *beside =
        mk_files_beside(&c->arena, c->output != NULL ? c->output : "", MK_STR("."));
    char folder[PATH_MAX], full[PATH_MAX];
    size_t n;

    if (realpath(beside, folder) == NULL || realpath(path, full) == NULL)
        return path;
    n = strlen(folder);
    return mk_arena_printf(&c->arena, "%s",
                           strncmp(full, folder, n) == 0 && full[n] == '/' ? full + n + 1 : full);
}

const struct coa_notes *compose_put_member(struct mk_buf *out, const char *role,
                                           const struct coa_coalition_file *member,
                                           const char *config)
{
    const struct coa_organism_ref *o = member->config.organisms.v;
    const struct coa_notes *own =
        member->lattice != NULL ? &member->lattice->notes : &member->alone->notes;

    if (member->lattice != NULL) {
        compose_put_lattice(out, "lattice", member->lattice);
        coa_toml_text(out, "config", mk_str_of(config));
    } else {
        coa_toml_organism(out, "organism", role != NULL ? mk_str_of(role) : o->role, &o->stable_id,
                          NULL, config);
    }
    /* The modules do not read `config`: without this line the member's card is the coalition's. */
    if (own->operator.some)
        coa_toml_put(out, "operator = \"%s\"\n", MK_HEX(&own->operator.v));
    return own;
}

static int compose_list(struct composing *c, const struct member *m)
{
    const char *path = compose_path(c, target_file(m->path));
    const struct coa_notes *own;

    if (m->part != NULL || (m->file.lattice == NULL && m->file.alone == NULL))
        return complain(STATUS_USAGE, "%s: a coalition's member is a whole lattice or organism",
                        m->path);
    own = compose_put_member(&c->span, m->role, &m->file, path);
    if (own->operator.some)
        compose_hosts_admit(&c->hosts, &own->operator.v);
    if (c->hosts.n > 0 && m->file.alone != NULL && own->committee.n == 0)
        complain(
            STATUS_DONE,
            "warning: %s has no `committee`, so these hosts will not run it; its operator adds "
            "one with `coalition compose organism --hosts`",
            m->path);
    return 0;
}

/** Of a line such as "almanac.cadence_ms = 500", the part after that module's name; else NULL. */
static const char *compose_set_of(const char *line, const char *module)
{
    struct mk_str rest = mk_str_of(line);

    return mk_str_skip(&rest, module) && mk_str_skip(&rest, ".") ? rest.p : NULL;
}

static bool compose_set_is_for_module(const struct composing *c, const char *line)
{
    for (unsigned i = 0; i < c->n_modules; i++) {
        if (compose_set_of(line, c->modules[i]) != NULL)
            return true;
    }
    return false;
}

static void compose_put_module(struct composing *c, const char *name)
{
    enum coa_module_kind kind;

    if (coa_module_kind_of(&kind, mk_str_of(name)) != 0)
        wrong_usage("--module %s: expected atlas, almanac, chronicle, compute or randomness", name);
    mk_buf_printf(&c->text, "\n[%s]\ninstance = \"default\"\n", name);
    for (unsigned i = 0; i < c->n_sets; i++) {
        if (compose_set_of(c->sets[i], name) != NULL)
            mk_buf_printf(&c->text, "%s\n", compose_set_of(c->sets[i], name));
    }
    mk_buf_printf(&c->text, "acl = %s\n", compose_hosts_acl(&c->hosts));
    if (c->hosts.n > 0)
        mk_buf_printf(&c->text, "committee = %s\n", compose_hosts_committee(&c->hosts));
    compose_hosts_put_choices(&c->hosts, &c->text);
}

/* --- a composite ------------------------------------------------------------------------------ */

static const char *compose_part(const struct composing *c, const struct member *m)
{
    static const char *const usual[][2] = {{"intents", "unseal"}, {"ledger", "tally"}};

    for (size_t i = 0; m->part == NULL && m->file.lattice != NULL && i < MK_COUNT(usual); i++) {
        if (strcmp(c->service->type, usual[i][0]) == 0)
            return usual[i][1];
    }
    return m->part;
}

static void compose_put_clock(struct composing *c, const struct coa_coalition_file *f)
{
    struct coa_start s = {0};

    if (coa_module_start(&s, &f->config, COA_ALMANAC, &c->arena, NULL) == 0)
        coa_toml_put(&c->keys, "clock = { almanac = \"%s\", cadence_ms = %u }\n",
                     MK_HEX(&s.deployment),
                     (unsigned)((const struct coa_almanac_content *)s.content)->cadence_ms);
}

static void compose_span(struct composing *c, const struct member *m,
                         const struct coa_component *of)
{
    struct mk_id lattice;

    if (of->is_module && of->kind == COA_ALMANAC)
        compose_put_clock(c, &m->file);
    if (of->is_module)
        return;
    if (m->file.lattice == NULL || !compose_has_field(c->service, "lattices") ||
        (m->role != NULL && strcmp(m->role, "voice") != 0)) {
        coa_toml_organism(&c->span, "span.organism",
                          of->organism != NULL ? of->organism->config.name : of->reference.label,
                          &of->reference.stable_id, NULL, NULL);
        return;
    }
    lattice = coa_lattice_stable_id(&m->file.lattice->config);
    coa_toml_put(&c->lattices, "    \"%s\",\n", MK_HEX(&lattice));
    compose_put_lattice(&c->span, "span.lattice", m->file.lattice);
}

static int compose_observe(struct composing *c, const struct member *m)
{
    const char *operator_ = c->operator_;
    char hex[MK_ID_HEX];
    struct mk_fault fault;
    struct coa_component of;

    if (coa_file_component(&of, &m->file, compose_part(c, m), &c->arena, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s: %s; give it as FILE:PART", m->path,
                             fault.text);
    if (of.reference.operator_.some)
        operator_ = mk_peer_hex(&of.reference.operator_.v, hex);
    if (operator_ == NULL)
        return complain(STATUS_USAGE, "%s states no operator; add one to it, or give --operator",
                        m->path);
    coa_toml_put(&c->members, "\n[[content.members]]\nstable_id = \"%s\"\noperator = \"%s\"\n",
                 MK_HEX(&of.reference.stable_id), operator_);
    if (m->role != NULL || (of.is_module && of.kind == COA_ALMANAC))
        coa_toml_text(&c->members, "role", mk_str_of(m->role != NULL ? m->role : "clock"));
    if (of.reference.trust.rule != MK_TRUST_ALL)
        complain(STATUS_DONE,
                 "warning: the operator of %s can forge this input until the observer first hears "
                 "it; to pin its hosts, list both organisms in one coalition",
                 m->path);
    compose_span(c, m, &of);
    return 0;
}

/* --- the file --------------------------------------------------------------------------------- */

static void compose_begin(struct composing *c)
{
    struct mk_buf *out = &c->text;

    coa_toml_head(out, c->is_coalition ? NULL : "organism", mk_str_of(c->words.v[1]), NULL);
    if (c->operator_ != NULL)
        coa_toml_text(out, "operator", mk_str_of(c->operator_));
    if (c->is_coalition && c->hosts.n > 0)
        mk_buf_printf(out, "peers = %s\n", compose_hosts_committee(&c->hosts));
    if (!c->is_coalition)
        coa_toml_content(out, c->service->type, NULL, NULL);
    for (unsigned i = 0; i < c->n_sets; i++) {
        if (!compose_set_is_for_module(c, c->sets[i]))
            mk_buf_printf(out, "%s\n", c->sets[i]);
    }
    mk_buf_put(out, c->keys.p, c->keys.n);
    if (c->lattices.n > 0)
        mk_buf_printf(out, "lattices = [\n%s]\n", mk_buf_text(&c->lattices));
}

static int compose_set_text(struct composing *c, const char *key, const char *text,
                            struct mk_fault *reterr)
{
    struct mk_buf quoted = {0};

    coa_toml_put(&quoted, "\"%s\"", text);
    return coa_text_set(&c->text, key, mk_arena_keep(&c->arena, &quoted).p, reterr);
}

/** The author's comments and other keys stay as they are. */
static int compose_edit_base(struct composing *c)
{
    struct mk_fault fault;
    int rv = compose_set_text(c, "name", c->words.v[1], &fault);

    if (rv == 0 && c->operator_ != NULL)
        rv = compose_set_text(c, "operator", c->operator_, &fault);
    for (unsigned i = 0; rv == 0 && i < c->n_sets; i++) {
        struct mk_str value = mk_str_of(c->sets[i]);
        const struct mk_str key = mk_str_trim(mk_str_cut(&value, '='));

        rv = coa_text_set(&c->text, mk_arena_printf(&c->arena, "content.%.*s", (int)key.n, key.p),
                          mk_arena_str(&c->arena, mk_str_trim(value)).p, &fault);
    }
    return rv != 0 ? complain_from(STATUS_USAGE, &fault, "%s: %s", c->base, fault.text) : 0;
}

static int compose_text(struct composing *c)
{
    struct mk_fault fault;
    int status = 0;

    if (c->base != NULL)
        status = compose_edit_base(c);
    else
        compose_begin(c);
    if (status == 0 && !c->is_coalition)
        status = compose_hosts_apply(&c->hosts, &c->text);
    if (status == 0 && !c->is_coalition && compose_is_for_hosts(c) && !c->base_has_acl)
        status = compose_hosts_put_access(&c->hosts, &c->text);
    else if (status == 0 && c->base_has_acl && c->restricts)
        status = complain_of(coa_text_set(&c->text, "public", "\"read\"", &fault), &fault);
    if (status == 0)
        status = compose_hosts_put_routes(
            &c->hosts, &c->text,
            c->is_coalition ? (struct coa_contacts){c->hosts.v, c->hosts.n} : c->base_peers);
    mk_buf_put(&c->text, c->members.p, c->members.n);
    mk_buf_put(&c->text, c->span.p, c->span.n);
    for (unsigned i = 0; i < c->n_modules; i++)
        compose_put_module(c, c->modules[i]);
    return status;
}

/* Other defaults would give the same command other ids. */
static void compose_warn_of_defaults(struct composing *c, const struct coa_coalition_config *config)
{
    struct coa_start s = {0};

    if (coa_module_start(&s, config, COA_COMPUTE, &c->arena, NULL) == 0) {
        const struct coa_compute_content *compute = s.content;

        if (compute->clock.tag != coa_clock_Tick && compute->card_max_age < COA_SECOND_MS)
            complain(STATUS_DONE,
                     "warning: a provider's card in Compute lasts only %u ms; compose it with "
                     "--set 'compute.card_max_age = 120000'",
                     (unsigned)compute->card_max_age);
    }
    if (coa_module_start(&s, config, COA_RANDOMNESS, &c->arena, NULL) == 0 &&
        ((const struct coa_randomness_content *)s.content)->sources.n == 0)
        complain(STATUS_DONE,
                 "warning: Randomness has no source, so it will publish nothing; compose it with "
                 "--set 'randomness.sources = [...]' (organisms/randomness/README.md)");
}

static int compose_check_for_hosts(const struct composing *c, const struct coa_organism_file *f,
                                   const char *name)
{
    const struct coa_chooser chooser = coa_chooser_of_organism(f);
    struct mk_peer hosts[MK_ROSTER_MAX];
    struct mk_fault fault;

    for (size_t i = 0; i < c->hosts.n; i++)
        hosts[i] = c->hosts.v[i].peer;
    if (coa_choices_check_new(&chooser, mk_str_of(name), NULL, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    if (organism_check_driver_admitted(c->service, chooser.acl,
                                       (struct mk_peers){hosts, c->hosts.n}, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault,
                             "%s: %s. Or --admit each host, which can then send every command",
                             name, fault.text);
    return 0;
}

/* The neutral form lets a program without the author's code read the file. */
static int compose_check(struct composing *c)
{
    const char *name = c->output != NULL ? c->output : "the new file";
    const struct mk_bytes text = mk_buf_bytes(&c->text);
    struct coa_coalition_file coalition = {0};
    struct coa_organism_file organism = {0};
    struct mk_fault fault;
    int status = 0;
    const int rv = c->is_coalition
                       ? coa_coalition_file_parse(&coalition, name, text, disk_loader(), &fault)
                       : coa_organism_file_read(&organism, name, text, disk_loader(), &fault);

    if (rv == 0 &&
        (coa_code_of(NULL, organism.config.content) ||
         (organism.service != NULL &&
          coa_service_of(coa_added_services(), mk_str_of(organism.service->type)) != NULL)))
        coa_neutral_put(&c->text, &organism, COA_FILE_MAX);
    if (rv == 0 && c->is_coalition)
        compose_warn_of_defaults(c, &coalition.config);
    if (rv == 0 && !c->is_coalition && c->hosts.n > 0)
        status = compose_check_for_hosts(c, &organism, c->base != NULL ? c->base : name);
    coa_organism_file_done(&organism);
    coa_coalition_file_done(&coalition);
    if (rv != 0)
        return complain_from(STATUS_USAGE, &fault,
                             "%s; nothing was written. Keys are given as --set 'KEY = \"VALUE\"'",
                             fault.text);
    return status;
}

/** Reads the new file as if it had been written. */
struct compose_loader {
    struct coa_service_loader base;
    const struct composing *c;
};

static int compose_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                        struct mk_fault *reterr)
{
    const struct composing *c = mk_container_of(l, struct compose_loader, base.loader)->c;

    if (strcmp(path, c->output) != 0)
        return disk_loader()->load(disk_loader(), path, ret, reterr);
    mk_buf_put(ret, c->text.p, c->text.n);
    return 0;
}

static bool compose_writes_handshake(const struct composing *c)
{
    const char *dot = strrchr(c->output, '.');

    return compose_is_for_hosts(c) && dot != NULL && strcmp(dot, ".json") == 0;
}

static int compose_save(const struct composing *c)
{
    struct compose_loader loader = {COA_SERVICE_LOADER(compose_load, coa_known_services()), c};
    struct coa_handshake handshake;
    struct mk_fault fault;
    int status;

    if (path_exists(c->output))
        return complain(STATUS_CHECK, "%s exists; remove it, or choose another name", c->output);
    if (!compose_writes_handshake(c))
        return save_file(c->output, mk_buf_bytes(&c->text), 0644);
    if (coa_handshake_make(&handshake, c->output, &loader.base.loader, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    status = save_file(c->output, mk_str_bytes(handshake.json), 0644);
    coa_handshake_done(&handshake);
    return status;
}

static int compose_report(const struct composing *c)
{
    struct coa_coalition_file written = {0};
    struct mk_fault fault;
    json_t *digests;

    if (coa_file_open(&written, c->output, disk_loader(), &fault) != 0)
        return complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    printf("Wrote %s, which has no secret. `host start` must show each owner the same:\n",
           c->output);
    digests = digests_of(&written);
    digests_print(digests);
    json_decref(digests);
    if (!c->is_coalition || c->n_modules > 0)
        compose_hosts_explain(&c->hosts, &written);
    coa_coalition_file_done(&written);
    if (c->is_coalition && c->words.n > 2 && !compose_writes_handshake(c))
        puts("The hosts also need its members' files. With `-o NAME.json`, one file has them all.");
    return 0;
}

static int compose_finish(struct composing *c)
{
    int status = compose_text(c);

    if (status == 0)
        status = compose_check(c);
    if (status == 0 && c->output == NULL)
        return fwrite(c->text.p, 1, c->text.n, stdout) == c->text.n ? STATUS_DONE : STATUS_CHECK;
    if (status == 0)
        status = compose_save(c);
    return status == 0 && compose_is_for_hosts(c) ? compose_report(c) : status;
}

/** The program's only organism, or else the one that its file is named after. */
static int compose_choose_trial(const struct coa_service **ret, const char *program)
{
    const struct coa_service *const *all = coa_added_services();
    const char *name = mk_file_name(program);

    if (all[0] == NULL)
        return complain(STATUS_USAGE,
                        "%s defines no organism; `coalition new organism NAME` creates a program",
                        program);
    *ret = all[1] == NULL ? all[0] : coa_service_of(all, (struct mk_str){name, strcspn(name, ".")});
    if (*ret != NULL)
        return 0;
    return complain(STATUS_USAGE,
                    "%s defines several organisms, such as %s and %s; name the file of one, as in "
                    "`coalition up FILE --program %s`",
                    program, all[0]->type, all[1]->type, program);
}

int compose_trial(const char **ret, const char *program)
{
    const char *words[] = {"organism", NULL, program};
    struct composing c = {.words = {words, MK_COUNT(words)}, .hosts.arena = &c.arena};
    struct mk_fault fault;
    int status = compose_choose_trial(&c.service, program);

    if (status != 0)
        return status;
    MK_ASSERT(c.service != NULL);
    code_need_defaults(c.service, program);
    words[1] = c.service->type;
    status = compose_begin_script(&c);
    if (status == 0)
        status = complain_of(compose_set_text(&c, "trust", "majority", &fault), &fault);
    if (status == 0)
        *ret = coa_overlay_add(program, mk_buf_bytes(&c.text));
    mk_buf_done(&c.text);
    mk_arena_done(&c.arena);
    return status;
}

int cmd_compose(int argc, char **argv)
{
    struct composing c = {.hosts.arena = &c.arena};
    int status;

    compose_parse(&c, argc, argv);
    status = compose_choose_service(&c);
    if (status == 0)
        status = compose_read_operator(&c);
    if (status == 0)
        status = compose_hosts_read(&c.hosts, c.is_coalition);
    for (unsigned i = c.base != NULL ? 3 : 2; status == 0 && i < c.words.n; i++) {
        struct member m = compose_split(&c, c.words.v[i]);

        status = load_bindable(&m.file, m.path);
        if (status == 0)
            status = c.is_coalition ? compose_list(&c, &m) : compose_observe(&c, &m);
        coa_coalition_file_done(&m.file);
    }
    if (status == 0)
        status = compose_finish(&c);
    mk_buf_done(&c.text);
    mk_buf_done(&c.hosts.writers);
    mk_buf_done(&c.keys);
    mk_buf_done(&c.lattices);
    mk_buf_done(&c.members);
    mk_buf_done(&c.span);
    mk_arena_done(&c.arena);
    return status;
}
