/* choices.c - see internal/choices.h. */
#include <internal/choices.h>

#include <coalition/file.h>
#include <coalition/modules.h>
#include <coalition/service.h>
#include <internal/access.h>
#include <internal/cleanup.h>
#include <internal/kept.h>
#include <mosaik/http_guard.h>
#include <mosaik/text.h>
#include <mosaik/ticket.h>

struct coa_chooser coa_chooser_of_organism(const struct coa_organism_file *f)
{
    /* Only an author's organism is known by its layouts alone. */
    return (struct coa_chooser){&f->notes,
                                &f->config.acl,
                                f->service == NULL || f->service->can_refuse_hosts,
                                .warnings = &f->warnings,
                                .service = f->service,
                                .organism = f,
                                .omitted_keys = f->omitted_keys};
}

struct coa_chooser coa_chooser_of(const struct coa_organism_file *organism,
                                  const struct coa_coalition_file *f, unsigned kind,
                                  const struct coa_service *const *services)
{
    const struct coa_module_config *module;

    if (organism != NULL)
        return coa_chooser_of_organism(organism);
    module = coa_module_body(&f->config, kind);
    return (struct coa_chooser){
        &f->modules[kind], &module->acl, .warnings = &f->warnings, .module = module,
        .service =
            services != NULL ? coa_service_of(services, mk_str_of(coa_module_name(kind))) : NULL};
}

struct coa_chooser coa_chooser_of_issuer(const struct coa_coalition_file *f)
{
    return (struct coa_chooser){&f->issuer, &f->config.ticket_issuer->acl, .is_issuer = true,
                                .warnings = &f->warnings};
}

/* --- trust ------------------------------------------------------------------------------------ */

struct mk_trust coa_choices_new_trust(const struct coa_notes *n, size_t members)
{
    if (n->trust.rule == MK_TRUST_TWO_THIRDS)
        return (struct mk_trust){MK_TRUST_TWO_THIRDS, 1};
    if (n->trust.rule == MK_TRUST_ALL && (n->choices.trusts_all || members < MK_TRUST_MEMBERS_MIN))
        return (struct mk_trust){0};
    if (n->choices.keeps_majority || members <= MK_TRUST_MEMBERS_MIN)
        return (struct mk_trust){MK_TRUST_MAJORITY, 1};
    return (struct mk_trust){MK_TRUST_TWO_THIRDS, 1};
}

enum mk_trust_rule coa_choices_next_rule(const struct coa_choices *c,
                                         const struct mk_tolerance *now, size_t members)
{
    const bool takes_trust = now->rule == MK_TRUST_ALL && !c->trusts_all &&
                             now->members < MK_TRUST_MEMBERS_MIN && members >= MK_TRUST_MEMBERS_MIN;
    const struct mk_tolerance next =
        mk_tolerance_of(takes_trust ? MK_TRUST_MAJORITY : now->rule, members);

    return !c->keeps_majority && mk_tolerance_wants_raise(now, &next) ? MK_TRUST_TWO_THIRDS
                                                                      : next.rule;
}

int coa_choices_check_trust(const struct coa_choices *c, const struct mk_tolerance *t,
                            struct mk_fault *reterr)
{
    if (t->rule == MK_TRUST_ALL && t->members >= MK_TRUST_MEMBERS_MIN && !c->trusts_all)
        return mk_fault(reterr, MK_EINVALID,
                        "any one of its %zu hosts could forge data; state trust = \"majority\"%s, "
                        "or trust = \"all\" if the owners trust each other",
                        t->members,
                        t->members > MK_TRUST_MEMBERS_MIN ? " and quorum = \"two-thirds\"" : "");
    if (mk_tolerance_gains_by_raise(t) && !c->keeps_majority)
        return mk_fault(reterr, MK_EINVALID,
                        "%zu of its %zu hosts could show two histories; state quorum = "
                        "\"two-thirds\", or quorum = \"majority\" if it must survive %zu failures",
                        t->to_fork, t->members, t->spare);
    return 0;
}

/* --- access ----------------------------------------------------------------------------------- */

/* What a client needs to pass that clause. NULL: it names keys, or does not judge clients. */
static const char *choices_credential(const struct mk_acl_clause *clause)
{
    switch (clause->tag) {
    case mk_acl_clause_RecogniseIssuer:
    case mk_acl_clause_RecogniseAnyIssuer:
    case mk_acl_clause_RecogniseOwnIssuer:
        return "a ticket";
    case mk_acl_clause_RequireTdx:
    case mk_acl_clause_TdxInSet:
    case mk_acl_clause_AttestationFloor:
        return "a TDX quote";
    case mk_acl_clause_RequireJwt:
        return "a token";
    case mk_acl_clause_ReputationFloor:
        return "a reputation";
    case mk_acl_clause_MarketSettlement:
        return "a settlement";
    case mk_acl_clause_ComputeModulePin:
    case mk_acl_clause_OwnComputeModule:
        return "a grant of Compute";
    case mk_acl_clause_RequesterAcl:
    case mk_acl_clause_OwnRequesterAcl:
        return "access to Compute";
    default:
        return NULL;
    }
}

const struct mk_peer_list *coa_choices_only_peers(const struct mk_acl_composition *acl)
{
    const struct mk_peer_list *found = NULL;

    for (size_t i = 0; i < acl->clauses.n; i++) {
        if (acl->clauses.v[i].tag != mk_acl_clause_PeerList)
            continue;
        if (found != NULL)
            return NULL;
        found = &acl->clauses.v[i].u.peer_list.peers;
    }
    return found;
}

static bool choices_name_keys(const struct mk_acl_composition *acl)
{
    for (size_t i = 0; i < acl->clauses.n; i++) {
        if (acl->clauses.v[i].tag == mk_acl_clause_PeerList)
            return true;
    }
    return mk_acl_first_writers(acl) != NULL || mk_acl_map(acl) != NULL;
}

/* Level 0 is that of a peer without a quote. */
static bool choices_judges(const struct mk_acl_clause *clause)
{
    return choices_credential(clause) != NULL &&
           (clause->tag != mk_acl_clause_AttestationFloor || clause->u.attestation_floor.level > 0);
}

static bool choices_admit_anybody(const struct mk_acl_composition *acl)
{
    for (size_t i = 0; i < acl->clauses.n; i++) {
        if (choices_judges(&acl->clauses.v[i]))
            return false;
    }
    return !choices_name_keys(acl);
}

static bool choices_let_anybody_read(const struct mk_acl_composition *acl)
{
    return !mk_acl_gates_readers(acl) || choices_admit_anybody(acl);
}

static size_t choices_count_hosts(const struct coa_chooser *c, const struct mk_peer_list *keys)
{
    const struct coa_contacts hosts = c->notes->committee;
    size_t n = 0;

    for (size_t i = 0; keys != NULL && i < hosts.n; i++)
        n += mk_peer_among(&hosts.v[i].peer, keys->v, keys->n);
    return n;
}

bool coa_choices_are_local(const struct coa_chooser *c, const char *listen)
{
    const struct coa_contacts hosts = c->notes->committee;

    for (size_t i = 0; i < hosts.n; i++) {
        struct mk_str place = hosts.v[i].address;

        mk_str_cut(&place, '@');
        if (!mk_http_is_loopback(place))
            return false;
    }
    return listen == NULL || mk_http_is_loopback(mk_str_of(listen));
}

int coa_choices_check_writers(const struct coa_chooser *c, struct mk_fault *reterr)
{
    if (c->notes->choices.open == COA_PUBLIC_WRITE)
        return 0;
    if (choices_admit_anybody(c->acl))
        return mk_fault(reterr, MK_EINVALID,
                        "anybody could %s; name those who may in `acl`, or state public = "
                        "\"write\"",
                        c->is_issuer ? "get a ticket" : "read and write");
    if (c->can_refuse_hosts && choices_name_keys(c->acl) && mk_acl_first_writers(c->acl) == NULL &&
        choices_count_hosts(c, coa_choices_only_peers(c->acl)) < c->notes->committee.n)
        return mk_fault(reterr, MK_EINVALID,
                        "each host could write with its own key; name the writers in `acl` with "
                        "the clause `listed`, and not `peers`");
    return 0;
}

int coa_choices_check_readers(const struct coa_chooser *c, struct mk_fault *reterr)
{
    if (c->is_issuer || !choices_let_anybody_read(c->acl) ||
        c->notes->choices.open != COA_PUBLIC_UNSTATED)
        return 0;
    return mk_fault(reterr, MK_EINVALID,
                    "anybody could read; add { require = \"readers\" } to `acl`, or state public = "
                    "\"read\"");
}

/* --- content ---------------------------------------------------------------------------------- */

int coa_choices_check_content(const struct coa_chooser *c, struct mk_fault *reterr)
{
    MK_AUTO_ARENA(arena);
    void *content;

    for (size_t i = 0; i < c->warnings->n; i++) {
        if (coa_warning_is_unpinned(c->warnings, i))
            return mk_fault(
                reterr, MK_EINVALID,
                "a machine's owner could run any program under its TDX pins; pin mr_td, "
                "rtmr1 and rtmr2, or state partial_pins = true");
    }
    if (c->service == NULL || c->service->check_exposed == NULL)
        return 0;
    if (c->organism != NULL)
        return c->organism->content != NULL
                   ? c->service->check_exposed(c->organism->content, reterr)
                   : 0;
    content = mk_arena_take(&arena, c->service->content.type->size);
    MK_TRY(mk_decode(content, c->service->content.type, c->module->content, &arena, reterr));
    return c->service->check_exposed(content, reterr);
}

static int choices_check_keys(const struct coa_chooser *c, struct mk_fault *reterr)
{
    MK_AUTO_BUF(missing);

    for (uint32_t rest = c->omitted_keys, i = 0; rest != 0; rest >>= 1, i++) {
        const struct coa_needed_key *k = &c->service->needed_keys[i];

        if ((rest & 1) != 0)
            mk_buf_printf(&missing, "%sit would %s; state `%s` in [content], such as %s",
                          missing.n > 0 ? ". And " : "", k->otherwise, k->key, k->example);
    }
    return missing.n == 0 ? 0 : mk_fault(reterr, MK_EINVALID, "%s", mk_buf_text(&missing));
}

/* --- all together ----------------------------------------------------------------------------- */

int coa_choices_check_access(const struct coa_chooser *c, struct mk_fault *reterr)
{
    MK_TRY(coa_choices_check_writers(c, reterr));
    MK_TRY(coa_choices_check_readers(c, reterr));
    return coa_choices_check_content(c, reterr);
}

int coa_choices_check_new(const struct coa_chooser *c, struct mk_str name, const char *listen,
                          struct mk_fault *reterr)
{
    const struct mk_tolerance t = mk_tolerance_of(c->notes->trust.rule, c->notes->committee.n);
    struct mk_fault why;

    /* An issuer's signers need a majority under either trust, and have no history to split. */
    if ((c->is_issuer || coa_choices_check_trust(&c->notes->choices, &t, &why) == 0) &&
        (coa_choices_are_local(c, listen) ||
         (coa_choices_check_access(c, &why) == 0 && choices_check_keys(c, &why) == 0)))
        return 0;
    return mk_fault_from(reterr, MK_EINVALID, &why, "%.*s: %s (docs/reference/files.md#choices)",
                         (int)name.n, name.p, why.text);
}

/* --- words ------------------------------------------------------------------------------------ */

static void choices_put_clients(struct mk_buf *out, const struct mk_acl_composition *acl)
{
    const struct mk_str *map = mk_acl_map(acl);
    const char *before = " with ";

    if (mk_acl_first_writers(acl) != NULL)
        mk_buf_put_str(out, "only the listed keys");
    else if (map != NULL)
        mk_buf_put_str(out, "only the operator");
    else
        mk_buf_put_str(out, choices_name_keys(acl) ? "only the keys in `acl`" : "only keys");
    if (map != NULL)
        mk_buf_printf(out, " and the keys in the map %.*s", (int)map->n, map->p);
    for (size_t i = 0; i < acl->clauses.n; i++) {
        if (choices_judges(&acl->clauses.v[i])) {
            mk_buf_printf(out, "%s%s", before, choices_credential(&acl->clauses.v[i]));
            before = " and ";
        }
    }
}

void coa_choices_put_readers(struct mk_buf *out, const struct coa_chooser *c)
{
    if (choices_let_anybody_read(c->acl)) {
        mk_buf_put_str(out, "anybody");
        return;
    }
    choices_put_clients(out, c->acl);
    mk_buf_put_str(out, ", and the hosts");
}

void coa_choices_put_writers(struct mk_buf *out, const struct coa_chooser *c)
{
    const struct mk_peer_list *listed = mk_acl_first_writers(c->acl);

    if (choices_admit_anybody(c->acl)) {
        mk_buf_put_str(out, "anybody");
        return;
    }
    choices_put_clients(out, c->acl);
    if (c->is_issuer)
        return;
    if (listed == NULL || !c->can_refuse_hosts) {
        mk_buf_put_str(out, ", and the hosts");
        return;
    }
    if (choices_count_hosts(c, listed) > 0)
        mk_buf_put_str(out, "; the file lists hosts too");
    if (c->service == NULL || c->service->driver != NULL)
        mk_buf_put_str(out, "; any host may send the reports that a driver declares");
}

void coa_choices_put_kept(struct mk_buf *out, const struct coa_chooser *c)
{
    MK_AUTO_ARENA(a);

    mk_buf_put_str(out, coa_kept_data(c->organism, c->service, c->notes->retention, &a));
    if (c->organism != NULL) /* a module has no journal */
        mk_buf_put_str(out, "; anything earlier only in a host's journal");
}

void coa_choices_put_toml(struct mk_buf *out, const struct coa_choices *c,
                          const struct mk_trust *trust)
{
    if (c->trusts_all && trust->rule == MK_TRUST_ALL)
        mk_buf_put_str(out, "trust = \"all\"\n");
    if (c->keeps_majority && trust->rule == MK_TRUST_MAJORITY)
        mk_buf_put_str(out, "quorum = \"majority\"\n");
    if (c->open != COA_PUBLIC_UNSTATED)
        mk_buf_printf(out, "public = \"%s\"\n", c->open == COA_PUBLIC_READ ? "read" : "write");
}
