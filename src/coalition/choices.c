/* choices.c - see internal/choices.h. */
#include <internal/choices.h>

#include "coalition/toml.h"

#include <coalition/file.h>
#include <coalition/modules.h>
#include <coalition/service.h>
#include <internal/access.h>
#include <internal/cleanup.h>
#include <mosaik/http_guard.h>
#include <mosaik/text.h>
#include <mosaik/ticket.h>

#include <string.h>

struct coa_chooser coa_chooser_of_organism(const struct coa_organism_file *f)
{
    /* Only an author's organism is known by its layouts alone. */
    return (struct coa_chooser){&f->notes, &f->config.acl,
                                f->service == NULL || f->service->can_refuse_hosts,
                                .warnings = &f->warnings, .timed = f};
}

struct coa_chooser coa_chooser_of_module(const struct coa_coalition_file *f, unsigned kind)
{
    const struct coa_module_config *module = coa_module_body(&f->config, kind);

    return (struct coa_chooser){&f->modules[kind], &module->acl, .warnings = &f->warnings,
                                .randomness = kind == COA_RANDOMNESS ? module : NULL};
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

static const struct mk_peer_list *choices_fixed_keys(const struct mk_acl_composition *acl)
{
    for (size_t i = 0; i < acl->clauses.n; i++) {
        if (acl->clauses.v[i].tag == mk_acl_clause_PeerList)
            return &acl->clauses.v[i].u.peer_list.peers;
    }
    return NULL;
}

static bool choices_name_keys(const struct mk_acl_composition *acl)
{
    return mk_acl_first_writers(acl) != NULL || mk_acl_map(acl) != NULL ||
           choices_fixed_keys(acl) != NULL;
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
        choices_count_hosts(c, choices_fixed_keys(c->acl)) < c->notes->committee.n)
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

/* The VRF keys of the seeds 1 and 2, for which the driver of Randomness supplies values unasked. */
static bool choices_is_example_source(const struct coa_source *s)
{
    struct mk_id key;

    if (!mk_str_is(s->scheme, "vrf") || s->params.n != sizeof key.b)
        return false;
    memcpy(key.b, s->params.p, sizeof key.b);
    return strcmp(MK_HEX(&key),
                  "14e80d8043eb33c3cbf0c32999286511367d6e3a5b91fef2e0bd49431e510696") == 0 ||
           strcmp(MK_HEX(&key),
                  "7ccde00ea5971fb3bd2cae8c421a8e5a84989000b1aaba388d948d530e94bb42") == 0;
}

int coa_choices_check_content(const struct coa_chooser *c, struct mk_fault *reterr)
{
    MK_AUTO_ARENA(arena);
    struct coa_randomness_content content;

    for (size_t i = 0; i < c->warnings->n; i++) {
        if (coa_warning_is_unpinned(c->warnings, i))
            return mk_fault(
                reterr, MK_EINVALID,
                "a machine's owner could run any program under its TDX pins; pin mr_td, "
                "rtmr1 and rtmr2, or state partial_pins = true");
    }
    if (c->randomness == NULL)
        return 0;
    MK_TRY(mk_decode(&content, coa_module_content_type(COA_RANDOMNESS), c->randomness->content,
                     &arena, reterr));
    for (size_t i = 0; i < content.sources.n; i++) {
        if (choices_is_example_source(&content.sources.v[i]))
            return mk_fault(reterr, MK_EINVALID,
                            "anybody could predict source %zu, which has an example's key; make "
                            "your own with `coalition randomness source`",
                            i);
    }
    return 0;
}

/* --- time limits ------------------------------------------------------------------------------ */

/* These defaults enter the ids of stored committees, so they cannot change. */
static int choices_check_limits(const struct coa_organism_file *f, struct mk_fault *reterr)
{
    static const struct {
        const char *type, *key, *effect, *longest;
    } limits[] = {
        {"board", "review", "accept a result that nobody has reviewed after one day", "36500d"},
        {"board", "keep", "delete ended tasks and their results after 7 days", "36500d"},
        {"workspace", "keep", "delete attachments after 7 days", "365d"},
    };
    MK_AUTO_ARENA(arena);
    MK_AUTO_BUF(missing);
    struct coa_tree root;

    if (f == NULL || f->content_type.n == 0)
        return 0;
    MK_TRY(coa_toml_parse(&root, "the file", f->text, &arena, reterr));
    for (size_t i = 0; i < MK_COUNT(limits); i++) {
        if (mk_str_is(f->content_type, limits[i].type) &&
            coa_tree_at(&root, mk_arena_printf(&arena, "content.%s", limits[i].key)) == NULL)
            mk_buf_printf(&missing, "%sit would %s; state `%s` in [content], such as \"%s\"",
                          missing.n > 0 ? ". And " : "", limits[i].effect, limits[i].key,
                          limits[i].longest);
    }
    return missing.n == 0 ? 0 : mk_fault(reterr, MK_EINVALID, "%s", mk_buf_text(&missing));
}

int coa_choices_check_new(const struct coa_chooser *c, struct mk_str name, const char *listen,
                          struct mk_fault *reterr)
{
    const struct mk_tolerance t = mk_tolerance_of(c->notes->trust.rule, c->notes->committee.n);
    struct mk_fault why;

    /* An issuer's signers need a majority under either trust, and have no history to split. */
    if ((c->is_issuer || coa_choices_check_trust(&c->notes->choices, &t, &why) == 0) &&
        (coa_choices_are_local(c, listen) ||
         (coa_choices_check_writers(c, &why) == 0 && coa_choices_check_readers(c, &why) == 0 &&
          coa_choices_check_content(c, &why) == 0 && choices_check_limits(c->timed, &why) == 0)))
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
    if (listed == NULL || !c->can_refuse_hosts)
        mk_buf_put_str(out, ", and the hosts");
    else if (choices_count_hosts(c, listed) > 0)
        mk_buf_put_str(out, "; the file lists hosts too");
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
