/* components.c - opens what a node file names: files, ids, machine and driver of each component.
 *
 * A service is known by its line in organisms/all.c alone: an organism's is named by its [content],
 * and a module's has the module's name. */
#include "host/components.h"
#include "host/code/code.h"
#include "host/emit.h"
#include "known_services.h"

#include "compute/admission.h"
#include "organism/reports.h"
#include "wasm/module.h"

#include <coalition/bind.h>
#include <coalition/members.h>
#include <coalition/service.h>
#include <internal/choices.h>
#include <internal/hosted.h>
#include <internal/bond_hosts.h>
#include <internal/freed.h>
#include <mosaik/cause.h>
#include <internal/libc.h>
#include <internal/calls.h>
#include <mosaik/describe.h>
#include <mosaik/standing.h>

#include <string.h>

#define CONFIG_MAX (1u << 20) /* it is given out in one message */

struct adding {
    struct host_io *io;
    const char *config;
    struct component_use use;
    struct mk_arena *arena;
    const struct coa_node_component *c;
    struct coa_coalition_file *coalition; /* that ships it, or that the node file names; or NULL */
};

static void components_put_addresses(struct adding *a, struct mk_component_options *o,
                                     const struct coa_contacts *c)
{
    struct mk_str *v = mk_arena_take(a->arena, (c->n + 1) * sizeof *v);

    for (size_t i = 0; i < c->n; i++)
        v[i] = mk_arena_str(a->arena, c->v[i].address);
    o->addresses = v;
    o->n_addresses = c->n;
}

/** What the node file says, else what is published beside the component where that can be kept to
 * the letter; a text for people ("a week of routes") promises nothing here. */
static void components_put_retention(struct adding *a, const struct coa_notes *notes,
                                     struct mk_component_options *o)
{
    struct mk_str text = a->c->retention.p != NULL ? a->c->retention : notes->retention;
    struct mk_retention *kept = mk_arena_take(a->arena, sizeof *kept);

    if (text.p != NULL && mk_retention_parse(kept, text, NULL) == 0)
        o->retain = kept;
}

/* --- what coalition files say besides ----------------------------------------------------- */

static int components_load_beside(struct adding *a, struct mk_str path,
                                  struct coa_coalition_file **ret,
                                  struct coa_coalition_ids *ret_ids, struct mk_fault *fault)
{
    struct coa_coalition_file *f = mk_arena_take(a->arena, sizeof *f);
    const char *file = mk_files_beside(a->arena, a->config, path);
    struct mk_buf text = {0};
    int rv = io_read(a->io, file, &text, fault);

    if (rv == 0)
        rv = coa_coalition_file_parse(f, file, mk_buf_bytes(&text), a->io->loader, fault);
    mk_buf_done(&text);
    if (rv != 0)
        return MK_EMALFORMED;
    io_warn_all(a->io, &f->warnings);
    coa_hosts_load(f, file, a->io->loader);
    coa_coalition_derive(&f->config, ret_ids, NULL);
    if (a->use.net != NULL)
        rv = coa_know_issuers(f, ret_ids, mk_network_issuers(a->use.net), fault);
    for (size_t i = 0; a->use.net != NULL && i < f->peers.n && rv == 0; i++)
        rv = mk_network_hint(a->use.net, f->peers.v[i].address, fault);
    *ret = f;
    return rv;
}

/** Organisms whose cards a component may judge by: those that the coalition file says how to bind.
 */
static int components_follow_organisms(struct adding *a, const struct coa_coalition_file *f,
                                       const struct mk_acl_composition *acl, struct mk_fault *fault)
{
    int rv = 0;

    for (size_t i = 0; a->use.net != NULL && i < acl->clauses.n && rv == 0; i++) {
        const struct mk_acl_clause *c = &acl->clauses.v[i];
        const struct mk_id *named =
            c->tag == mk_acl_clause_ReputationFloor    ? &c->u.reputation_floor.organism
            : c->tag == mk_acl_clause_MarketSettlement ? &c->u.market_settlement.organism
                                                       : NULL;

        for (size_t j = 0; named != NULL && j < f->config.organisms.n && rv == 0; j++) {
            struct mk_reference ref;

            if (!mk_id_eq(&f->config.organisms.v[j].stable_id, named))
                continue;
            coa_organism_binding(f, j, &ref, a->arena);
            rv = mk_network_follow(a->use.net, &ref, fault);
        }
    }
    return rv;
}

/** Everything that an ACL judges by. A clause may defer to the Compute module's ACL. */
static int components_follow(struct adding *a, const struct coa_coalition_file *f,
                             const struct mk_acl_composition *acl, struct mk_fault *fault)
{
    int rv = components_follow_organisms(a, f, acl, fault);

    if (rv != 0 || a->use.net == NULL || f->config.compute == NULL)
        return rv;
    rv = components_follow_organisms(a, f, &f->config.compute->body.acl, fault);
    return rv != 0 ? rv : compute_admission_follow(a->use.net, f, acl, fault);
}

static void components_hint(struct adding *a, const struct mk_reference *ref)
{
    for (size_t k = 0; k < ref->n_addresses; k++)
        mk_network_hint(a->use.net, ref->addresses[k], NULL);
}

static void components_hint_lattice(struct adding *a, size_t i)
{
    for (unsigned k = 0; k < COA_LATTICE_ORGANISMS; k++) {
        struct mk_reference ref;

        coa_lattice_binding(a->coalition, i, k, &ref, a->arena);
        components_hint(a, &ref);
    }
}

/** First contacts for a driver: the committees of what its organism spans. */
static void components_hint_spanned(struct adding *a, const struct coa_organism_config *own)
{
    const struct coa_coalition_file *f = a->coalition;

    for (size_t i = 0; i < f->config.organisms.n; i++) {
        struct mk_reference ref = {0};

        for (size_t k = 0; k < own->organisms.n; k++) {
            if (mk_id_eq(&own->organisms.v[k].stable_id, &f->config.organisms.v[i].stable_id))
                coa_organism_binding(f, i, &ref, a->arena);
        }
        components_hint(a, &ref);
    }
    for (size_t i = 0; i < f->config.lattices.n; i++) {
        for (size_t k = 0; k < own->lattices.n; k++) {
            if (mk_id_eq(&own->lattices.v[k].stable_id, &f->config.lattices.v[i].stable_id))
                components_hint_lattice(a, i);
        }
    }
}

/** Tells the network whom an organism's ACL and span name. */
static int components_know_others(struct adding *a, const struct coa_organism_file *own,
                                  struct mk_fault *fault)
{
    const struct coa_coalition_file issuers = {.foreign = own->foreign};
    struct coa_coalition_ids ids = {0};
    int rv;

    if (a->use.net == NULL)
        return 0;
    for (size_t i = 0; i < own->peers.n; i++)
        mk_network_hint(a->use.net, own->peers.v[i].address, NULL);
    rv = coa_know_issuers(&issuers, &ids, mk_network_issuers(a->use.net), fault);
    if (rv != 0 || a->c->coalition.p == NULL)
        return rv;
    rv = components_load_beside(a, a->c->coalition, &a->coalition, &ids, fault);
    if (rv != 0)
        return rv;
    components_hint_spanned(a, &own->config);
    return components_follow(a, a->coalition, &own->config.acl, fault);
}

static int components_compare_operators(const void *x, const void *y)
{
    const struct mk_member_operator *a = x, *b = y;

    return mk_id_cmp(&a->member, &b->member);
}

/** The operators that the file states of its members. */
static struct mk_member_operators components_operators_of(struct adding *a,
                                                          const struct coa_coalition_file *f)
{
    const struct coa_coalition_config *c = &f->config;
    struct mk_member_operator *v =
        mk_arena_take(a->arena, (c->lattices.n + c->organisms.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < c->lattices.n; i++) {
        const struct coa_notes *o = &f->lattices[i];

        if (o->operator.some)
            v[n++] = (struct mk_member_operator){c->lattices.v[i].stable_id, o->operator.v};
    }
    for (size_t i = 0; i < c->organisms.n; i++) {
        const struct coa_notes *o = &f->organisms[i];

        if (o->operator.some)
            v[n++] = (struct mk_member_operator){c->organisms.v[i].stable_id, o->operator.v};
    }
    mk_sort(v, n, sizeof *v, components_compare_operators);
    return (struct mk_member_operators){v, n};
}

/* --- a service ------------------------------------------------------------------------------ */

int load_settings(struct host_io *io, struct coa_start *start, const struct coa_service *service,
                  const char *config, const struct coa_node_component *c, struct mk_arena *arena,
                  struct mk_fault *fault)
{
    const char *file = c->settings.p != NULL ? mk_files_beside(arena, config, c->settings) : config;
    const struct coa_form *form = &service->settings;
    struct mk_fault rule = {{0}};
    struct mk_bytes text;
    void *value;

    start->folder = mk_files_beside(arena, file, MK_STR("."));
    if (form->type == NULL && (c->settings.p != NULL || c->settings_table != NULL))
        return mk_fault(fault, MK_EINVALID, "%s: the service %s has no settings; remove `settings`",
                        file, service->type);
    if (form->type == NULL)
        return 0;
    start->settings = value = mk_arena_take(arena, form->type->size);
    if (c->settings_table != NULL)
        return coa_read_tree(value, form, c->settings_table, arena, fault);
    if (c->settings.p != NULL) {
        if (io_load(io, arena, file, &text, fault) != 0)
            return MK_EINVALID;
        return coa_read(value, form, file, mk_bytes_str(text), arena, fault);
    }
    if (coa_read(value, form, "", MK_STR("{}"), arena, &rule) == 0)
        return 0;
    return mk_fault(fault, MK_EMALFORMED, "%s: the service %s needs `settings` (%s)", config,
                    service->type, rule.text + strspn(rule.text, ":1 "));
}

static int components_open_driver(struct adding *a, const struct coa_service *service,
                                  struct coa_start s, struct mk_component_options *o,
                                  struct mk_fault *fault)
{
    int rv = load_settings(a->io, &s, service, a->config, a->c, a->arena, fault);

    for (const char *const *role = service->beside; role != NULL && *role != NULL; role++) {
        if (mk_str_is(a->c->role, *role))
            s.role = *role;
    }
    if (rv == 0 && a->c->role.p != NULL && s.role == NULL)
        rv = mk_fault(fault, MK_EINVALID, "%s: the service %s has no role \"%s\"", a->config,
                      service->type, a->c->role.p);
    s.source = a->c->source.p != NULL ? mk_arena_str(a->arena, a->c->source).p : NULL;
    s.machine = o->machine;
    s.program = a->io->executable != NULL ? a->io->executable() : NULL;
    return rv == 0 && service->driver != NULL ? service->driver(&o->driver, &s, fault) : rv;
}

/** Its machine, its driver where one is wanted, and what it is founded with. */
static int components_open_service(struct adding *a, const struct coa_service *service,
                                   struct coa_start *s, struct mk_founding *founding,
                                   struct mk_component_options *o, struct mk_fault *fault)
{
    int rv;

    s->folder = mk_files_beside(a->arena, a->config, MK_STR("."));
    s->member = !a->c->replica;
    o->stable_id = s->stable_id;
    o->deployment = s->deployment;
    o->type = service->type;
    o->signs = service->signs;
    if (a->use.names_code != NULL && code_is_type(service->type))
        return 0;
    rv = a->use.machine != NULL ? a->use.machine(&o->machine, service, s, fault)
                                : service->machine(&o->machine, s, fault);
    if (rv != 0)
        return rv;
    s->coalition = a->coalition;
    if (service->founding != NULL)
        service->founding(founding, s, a->arena);
    else
        founding->operators = (struct mk_member_operators){0};
    if (a->use.drives)
        rv = components_open_driver(a, service, *s, o, fault);
    if (rv != 0)
        o->machine->ops->free(o->machine);
    return rv;
}

/* A stored committee keeps its file, whatever that omits. A rotation checks the files of a release.
 */
static int components_check_choices(const struct adding *a, const struct coa_chooser *c,
                                    const struct coa_service *service,
                                    const struct mk_roster *first, struct mk_str name,
                                    struct mk_fault *fault)
{
    struct mk_fault why;

    if (a->use.founds_at == NULL || a->use.released || a->c->replica ||
        !mk_roster_has(first, mk_network_peer(a->use.net)) ||
        mk_hosted_has_log(a->use.node, &first->deployment) ||
        mk_node_has_freed(a->use.node, &first->deployment))
        return 0;
    if (organism_check_driver_admitted(service, c->acl, first->peers, &why) != 0)
        return mk_fault_from(fault, MK_EINVALID, &why, "%.*s: %s", (int)name.n, name.p, why.text);
    return coa_choices_check_new(c, name, a->use.founds_at, fault);
}

/** Passes the component to its user; roster is its first roster. */
static int components_use(struct adding *a, const struct coa_service *service, struct coa_start *s,
                          const struct mk_roster *roster, struct mk_founding *founding,
                          const struct coa_notes *notes, struct mk_component_options *o,
                          struct mk_fault *fault)
{
    struct coa_component *almanac = mk_arena_take(a->arena, sizeof *almanac);
    int rv;

    if (a->use.node != NULL && !a->c->replica && mk_node_has_freed(a->use.node, &s->deployment))
        return 0;
    if (a->coalition != NULL && a->coalition->config.almanac != NULL &&
        coa_file_component(almanac, a->coalition, "almanac", a->arena, NULL) == 0)
        o->almanac = &almanac->reference;
    founding->deployment = roster->deployment;
    founding->roster = *roster;
    /* A release also names a host that the committee gets later. */
    o->join = a->use.released && a->use.net != NULL &&
              !mk_roster_has(roster, mk_network_peer(a->use.net));
    o->join |= a->use.has_run;
    o->found &= !o->join;
    o->roster = roster;
    o->founding = founding;
    o->trust = notes->trust;
    if (a->c->private_)
        o->inner = mk_derive(&s->deployment, MK_STR("private"));
    components_put_addresses(a, o, &notes->committee);
    components_put_retention(a, notes, o);
    rv = components_open_service(a, service, s, founding, o, fault);
    return rv == 0 ? a->use.use(a->use.arg, o, fault) : rv;
}

static int components_add_module(struct adding *a, struct mk_component_options *o,
                                 struct mk_fault *fault)
{
    const struct coa_service *service = coa_service_of(coa_known_services(), a->c->component);
    const struct coa_module_config *body;
    struct coa_coalition_ids ids;
    struct mk_founding founding;
    struct mk_roster roster;
    struct coa_start s = {0};
    enum coa_module_kind kind;
    int rv = components_load_beside(a, a->c->file, &a->coalition, &ids, fault);
    const struct coa_coalition_file *f = a->coalition;

    if (rv != 0)
        return rv;
    if (coa_module_kind_of(&kind, a->c->component) != 0 || service == NULL)
        return mk_fault(fault, MK_ENOTSUP,
                        "%s: component \"%.*s\": this build does not have it; `coalition services` "
                        "lists what it has",
                        a->config, (int)a->c->component.n, a->c->component.p);
    body = coa_module_body(&f->config, kind);
    if (body == NULL || !coa_first_roster(f, &ids, kind, &roster, a->arena))
        return mk_fault(fault, MK_EINVALID,
                        "%s: the coalition file ships no %s, or states no committee for it",
                        a->config, coa_module_name(kind));
    rv = coa_module_start(&s, &f->config, kind, a->arena, fault);
    founding = (struct mk_founding){.operators = components_operators_of(a, f),
                                    .default_operator = f->operator};
    o->label = a->c->component;
    o->content_hash = ids.modules[kind].content_hash;
    o->acl = &body->acl;
    o->own_issuer = f->config.ticket_issuer != NULL ? ids.tickets_root : MK_ZERO_ID;
    if (rv == 0)
        rv = components_check_choices(
            a, (const struct coa_chooser[]){coa_chooser_of(NULL, f, kind, coa_known_services())},
            NULL, &roster, o->label, fault);
    if (rv == 0)
        rv = components_follow(a, f, o->acl, fault);
    if (rv == 0)
        rv = components_use(a, service, &s, &roster, &founding, &f->modules[kind], o, fault);
    return rv;
}

/** An ACL that keeps readers out keeps its content and its own clauses from them too. */
static void components_describe(struct mk_node *node, const struct coa_organism_file *f,
                                const struct mk_id *deployment)
{
    struct coa_organism_file folded = *f;
    struct mk_buf text = {0};

    if (mk_acl_gates_readers(&f->config.acl))
        return;
    folded.notes = (struct coa_notes){0};
    folded.publish = (struct coa_publish){0};
    emit_organism(&text, &folded, NULL);
    coa_neutral_put(&text, f, CONFIG_MAX);
    mk_node_describe(node, deployment, mk_buf_bytes(&text));
    mk_buf_done(&text);
}

/* --- WebAssembly modules ---------------------------------------------------------------------- */

/* The node must go on when the author's folder is gone. A read-only folder leaves the store. */
static int components_keep_code(struct adding *a, const struct code_subject *s,
                                const struct code_places *at, const struct coa_service *service,
                                struct mk_fault *fault)
{
    struct mk_fault ignored;

    if (code_keep_chain(a->io, a->config, service, &ignored) == 0)
        code_allow(a->io, a->config, s, &s->first, &ignored);
    return at->loop != NULL ? code_store_chain(at->loop, &at->deployment, service, fault) : 0;
}

/* It blocks while a module is compiled, so a running node compiles it beforehand. */
static int components_open_code(struct adding *a, struct coa_organism_file *f,
                                const struct code_subject *s, const struct code_places *at,
                                struct mk_fault *fault)
{
    struct mk_ids chain;
    int rv;

    if (a->use.names_code != NULL) {
        a->use.names_code(a->use.arg, s);
        return 0;
    }
    rv = code_runnable(a->io, &chain, a->config, s, a->use.released, a->arena, fault);
    if (rv == 0 && a->use.choose_code != NULL)
        a->use.choose_code(a->use.arg, &chain, at);
    if (rv == 0)
        rv = code_attach(f, at, chain, fault);
    if (rv == 0)
        rv = wasm_service_prepare(f->service, fault);
    return rv == 0 && a->use.node != NULL ? components_keep_code(a, s, at, f->service, fault) : rv;
}

/** Reads an organism's file, with its modules. *ret_skipped: `unopened` has got it. */
static int components_load(struct adding *a, struct coa_organism_file *f, bool *ret_skipped,
                           struct mk_fault *fault)
{
    const char *path = mk_files_beside(a->arena, a->config, a->c->file);
    struct mk_fault why = {{0}};
    struct component_unopened x = {a->c, &a->use, a->c->file, .why = &why};
    struct coa_organism_ids ids;
    struct code_subject s;

    io_enter_node(a->io, a->config);
    x.status = io_load_organism(a->io, f, path, &why);
    if (x.status != 0 && mk_cause_of(x.status, &why) != MK_CAUSE_NO_MODULE)
        return mk_fault_from(fault, MK_EMALFORMED, &why, "%s", why.text);
    if (x.status == 0 && code_subject_of(&s, f)) {
        coa_organism_file_ids(f, &ids);
        x.label = f->config.name;
        x.deployment = ids.organism_id;
        x.status = components_open_code(
            a, f, &s, &(struct code_places){a->io, a->config, path, a->use.loop, x.deployment},
            &why);
    }
    *ret_skipped = x.status != 0 && a->use.unopened != NULL;
    if (x.status == 0)
        io_warn_all(a->io, &f->warnings);
    else if (*ret_skipped)
        a->use.unopened(a->use.arg, &x);
    else if (mk_id_is_zero(&x.deployment))
        return mk_fault_from(fault, x.status, &why, "%s", why.text);
    else
        return mk_fault_from(fault, x.status, &why, "%.*s: %s", (int)x.label.n, x.label.p,
                             why.text);
    return 0;
}

/* --- an organism ------------------------------------------------------------------------------ */

static int components_add_organism(struct adding *a, struct mk_component_options *o,
                                   struct mk_fault *fault)
{
    struct coa_organism_file *f = mk_arena_take(a->arena, sizeof *f);
    struct coa_organism_ids ids;
    struct mk_founding founding;
    struct mk_roster roster;
    struct coa_start s = {0};
    bool skipped = false, is_described;
    int rv = components_load(a, f, &skipped, fault);

    if (rv != 0 || skipped) {
        coa_organism_file_done(f);
        return rv;
    }
    coa_organism_file_ids(f, &ids);
    is_described = f->published != NULL && code_is_type(f->published->type);
    if (!coa_organism_first_roster(f, &ids.organism_id, &roster, a->arena)) {
        rv = mk_fault(fault, MK_EINVALID,
                      "%.*s: the organism file states no committee; add `committee`, or run it "
                      "with `coalition up`",
                      (int)a->c->file.n, a->c->file.p);
    } else if (f->published != NULL && !is_described) {
        rv = mk_fault_for(
            fault, MK_ENOTSUP, MK_CAUSE_LAYOUTS_ONLY,
            "%.*s: this program lacks the code for its type, %s; name the organism's own "
            "program with --program, or as `program` in the node file",
            (int)a->c->file.n, a->c->file.p, f->published->type);
    } else if (!is_described && (f->service == NULL || f->service->machine == NULL)) {
        rv = mk_fault(fault, MK_ENOTSUP,
                      "%.*s: no service of this build runs it; state the type and fields of its "
                      "[content], or [[surface]] tables without a content",
                      (int)a->c->file.n, a->c->file.p);
    } else {
        struct coa_chooser chooser = coa_chooser_of_organism(f);

        /* A society's hosts lift the time limits. */
        if (io_has(a->io, mk_files_beside(a->arena, a->config, MK_STR("membership.json"))))
            chooser.omitted_keys = 0;
        coa_organism_start(&s, f);
        founding = (struct mk_founding){.default_operator = f->notes.operator};
        o->label = f->config.name;
        o->content_hash = ids.content_hash;
        o->acl = &f->config.acl;
        rv = components_check_choices(a, &chooser, f->service, &roster, o->label, fault);
        if (rv == 0)
            rv = components_know_others(a, f, fault);
        if (rv == 0)
            rv = components_use(a, coa_organism_interface(f), &s, &roster, &founding, &f->notes, o,
                                fault);
        if (rv == 0 && a->use.node != NULL)
            components_describe(a->use.node, f, &ids.organism_id);
    }
    coa_organism_file_done(f);
    return rv;
}

const struct coa_service ticket_issuer_service = {
    .type = "ticket_issuer", .settings = {&mk_issuer_policy_type, &MK_ISSUER_POLICY_DEFAULT}};

/** record: its Deployment, or empty. */
static int components_add_issuer(struct adding *a, struct mk_bytes record, struct mk_fault *fault)
{
    struct mk_issuer_options o = {.record = record};
    const struct coa_coalition_file *f;
    struct coa_coalition_ids ids;
    struct coa_start s = {0};
    int rv = components_load_beside(a, a->c->file, &a->coalition, &ids, fault);

    if (rv != 0 || a->use.sign == NULL)
        return rv;
    f = a->coalition;
    if (f->config.ticket_issuer == NULL || f->issuer.committee.n == 0)
        return mk_fault(
            fault, MK_EINVALID,
            "%s: the coalition file ships no ticket_issuer, or states no committee for it",
            a->config);
    /* An issuer keeps no log, so it counts as new only on a blank node that may found. */
    if (a->use.founds_at != NULL && !a->use.released && !a->use.had_stored)
        rv = coa_choices_check_new((const struct coa_chooser[]){coa_chooser_of_issuer(f)},
                                   MK_STR("ticket_issuer"), a->use.founds_at, fault);
    if (rv == 0)
        rv = load_settings(a->io, &s, &ticket_issuer_service, a->config, a->c, a->arena, fault);
    if (rv != 0)
        return rv;
    o.root = ids.tickets_root;
    o.acl = f->config.ticket_issuer->acl;
    o.operator_ = f->issuer.operator.some ? f->issuer.operator : f->operator;
    o.policy = *(const struct mk_issuer_policy *)s.settings;
    for (size_t i = 0; i < f->issuer.committee.n; i++)
        mk_network_hint(a->use.net, f->issuer.committee.v[i].address, NULL);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) /* they need its revocations */
        for (size_t i = 0; i < f->modules[kind].committee.n; i++)
            mk_network_hint(a->use.net, f->modules[kind].committee.v[i].address, NULL);
    rv = components_follow(a, f, &o.acl, fault);
    return rv != 0 ? rv : a->use.sign(a->use.arg, &o, fault);
}

int each_component(struct host_io *io, const char *config, const struct coa_node_file *file,
                   struct component_use u, struct mk_arena *arena, struct mk_fault *fault)
{
    int rv = 0;

    for (size_t i = 0; i < file->n_components && rv == 0; i++) {
        struct adding a = {io, config, u, arena, &file->components[i]};
        struct mk_component_options o = {
            .replica = a.c->replica, .read_leases = a.c->read_leases, .found = u.found};

        if (u.list != NULL) {
            rv = u.list(u.arg, a.c, fault);
            continue;
        }
        if (a.c->deployment.p != NULL)
            rv = io_load(io, arena, mk_files_beside(arena, config, a.c->deployment), &o.record,
                         fault);
        if (rv == 0 && mk_str_is(a.c->component, ticket_issuer_service.type))
            rv = components_add_issuer(&a, o.record, fault);
        else if (rv == 0)
            rv = a.c->component.p != NULL ? components_add_module(&a, &o, fault)
                                          : components_add_organism(&a, &o, fault);
        if (a.coalition != NULL)
            coa_coalition_file_done(a.coalition);
    }
    return rv;
}
