/* explain.c - a proposed rotation in words, for an owner (proposal.h).
 *
 * The old side is the owner's own file, and names of hosts are the owner's own. So the proposer
 * chooses only the new files, and whatever they change is shown. */
#include "rotation/internal.h"
#include "rotation/rosters.h"
#include "web/json.h"

#include <coalition/report.h>
#include <internal/access.h>
#include <internal/choices.h>
#include <internal/cleanup.h>
#include <internal/code_key.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#define EXPLAIN_ASK_MS 3000u
#define EXPLAIN_CONTENT_MAX 2000u /* characters */

struct explaining {
    const struct rotation_owner *owner;
    struct rotation *r;
    struct mk_buf *out;
    const struct rotation_roster *present; /* of each deployment that ends */
    bool founds; /* of any move; the owner may then be naming another program */
};

static const char *explain_peer(struct explaining *x, const struct mk_peer *peer)
{
    const struct coa_contact *c = coa_contacts_find(x->owner->hosts, peer);

    if (c == NULL)
        return mk_arena_printf(&x->r->arena, "%s", MK_HEX(peer));
    return rotation_host_name(x->owner->hosts, peer, &x->r->arena);
}

/* A name may have spaces, and could otherwise read as a part of the description. */
static const char *explain_name(struct explaining *x, struct mk_str name)
{
    struct mk_buf text = {0};
    bool plain = true;

    for (size_t i = 0; i < name.n; i++)
        plain &= name.p[i] > ' ' && name.p[i] <= '~' && name.p[i] != '"';
    if (plain)
        mk_buf_put(&text, name.p, name.n);
    else
        mk_print_json_str(&text, name);
    return mk_arena_keep(&x->r->arena, &text).p;
}

/* --- what is in force already ----------------------------------------------------------------- */

/* A change of the operator edits no file. Only the owner's own node is believed about it. */
static bool explain_obeys(const struct explaining *x, const struct mk_reference *old,
                          const struct mk_opt_peer *peer)
{
    const struct mk_component_status *c = mk_peer_component(x->owner->status, &old->deployment);

    return c != NULL && peer->some && mk_opt_peer_is(&c->operator_, &peer->v);
}

static bool explain_keeps_operator(const struct explaining *x, const struct coa_part *old,
                                   const struct coa_part *new)
{
    return old != NULL && explain_obeys(x, &old->component.reference, &new->ref.operator);
}

/* Whoever has been given all modules operates the coalition. */
static bool explain_keeps_coalition_operator(const struct explaining *x)
{
    bool keeps = false;

    for (const struct rotation_move *m = x->r->moves; m < x->r->moves_end; m++) {
        const struct coa_part *old = m->change.before;

        if (old == NULL || !old->component.is_module)
            continue;
        if (!explain_obeys(x, &old->component.reference, &x->r->after.file.operator))
            return false;
        keeps = true;
    }
    return keeps;
}

static bool explain_keeps_hosts(const struct rotation_roster *present, const struct coa_part *new)
{
    const struct mk_roster *next = &new->component.reference.roster;
    bool keeps = present->confirmed && present->members.n == next->peers.n;

    for (size_t i = 0; keeps && i < present->members.n; i++)
        keeps = mk_roster_has(next, &present->members.v[i].peer);
    return keeps;
}

/** Does that line of `diff` only bring the files up to date? Members may share a role. */
static bool explain_is_in_force(struct explaining *x, const char *kind, const char *component)
{
    const bool of_operator =
        strcmp(kind, "operator-changed") == 0 || strcmp(kind, "member-operator-changed") == 0;
    const struct rotation_roster *next = x->present;
    size_t named = 0, kept = 0;

    if (of_operator && strcmp(component, "coalition") == 0)
        return explain_keeps_coalition_operator(x);
    for (const struct rotation_move *m = x->r->moves; m < x->r->moves_end; m++) {
        const struct coa_part *old = m->change.before, *new = m->change.after;
        const struct rotation_roster *present = m->ends ? next++ : NULL;
        struct mk_str name = mk_str_of(component);

        if (old == NULL || new == NULL ||
            mk_str_skip(&name, "organism ") == new->component.is_module ||
            !mk_str_eq(name, new->ref.role))
            continue;
        named++;
        if (of_operator)
            kept += explain_keeps_operator(x, old, new);
        else if (present != NULL && strcmp(kind, "first-roster-changed") == 0)
            kept += explain_keeps_hosts(present, new);
    }
    return named > 0 && kept == named;
}

static void explain_diff(struct explaining *x)
{
    struct mk_buf text = {0};
    json_t *diff, *change;
    size_t i;

    coa_file_diff(&text, &x->r->before.file, &x->r->after.file);
    diff = web_parse(mk_buf_bytes(&text), NULL);
    mk_buf_put_str(x->out, "Compared with this node's files:\n");
    json_array_foreach(json_object_get(diff, "rotations"), i, change)
    {
        const char *kind = web_get_text(change, "kind");
        const char *component = web_get_text(change, "component");

        if (!explain_is_in_force(x, kind, component))
            mk_buf_printf(x->out, "  %s: %s\n", kind, component);
    }
    if (x->r->republishes)
        mk_buf_put_str(x->out,
                       "  the fingerprint changes, so integrators need the new handshake\n");
    json_decref(diff);
    mk_buf_done(&text);
}

/* --- who takes part --------------------------------------------------------------------------- */

static bool explain_same_peer(const struct mk_opt_peer *a, const struct mk_opt_peer *b)
{
    return a->some == b->some && (!a->some || mk_peer_eq(&a->v, &b->v));
}

static void explain_operator(struct explaining *x, const struct mk_opt_peer *before,
                             const struct mk_opt_peer *after)
{
    if (after->some && !(before != NULL && before->some && mk_peer_eq(&before->v, &after->v)))
        mk_buf_printf(x->out, "  operator: %s%s\n", explain_peer(x, &after->v),
                      before != NULL ? " (CHANGED)" : "");
}

static void explain_trust(struct explaining *x, const struct mk_trust *trust,
                          const struct rotation_roster *present)
{
    const bool later = trust->since > 1;

    mk_buf_put_str(x->out, "trust: ");
    if (later)
        mk_buf_printf(x->out, "all until epoch %" PRIu64 ", then ", trust->since);
    mk_buf_printf(x->out, "%s%s\n", mk_trust_name(trust),
                  present != NULL && (later ? MK_TRUST_ALL : trust->rule) < present->trust
                      ? " (LOWER than now)"
                      : "");
}

/** present: NULL if it replaces nothing. */
static void explain_hosts(struct explaining *x, const struct mk_reference *new,
                          const struct rotation_roster *present)
{
    const struct mk_peers *peers = &new->roster.peers;

    for (size_t i = 0; i < peers->n; i++) {
        const bool joins =
            present != NULL && coa_contacts_find(present->members, &peers->v[i]) == NULL;

        mk_buf_printf(x->out, "%s%s%s", i == 0 ? "  hosts: " : ", ", explain_peer(x, &peers->v[i]),
                      joins ? " (NEW)" : "");
    }
    mk_buf_put_str(x->out, peers->n > 0 ? "; " : "  ");
    explain_trust(x, &new->trust, present);
    for (size_t i = 0; present != NULL && i < present->members.n; i++) {
        if (!mk_roster_has(&new->roster, &present->members.v[i].peer))
            mk_buf_printf(x->out, "  NO LONGER a host: %s\n",
                          explain_peer(x, &present->members.v[i].peer));
    }
    if (present != NULL && !present->confirmed)
        mk_buf_put_str(x->out, "  (too few present hosts answered to confirm this comparison)\n");
}

static void explain_peers(struct explaining *x, const char *what, const struct mk_peer_list *these,
                          const struct mk_peer_list *except)
{
    for (size_t i = 0; i < these->n; i++) {
        if (!mk_peer_among(&these->v[i], except->v, except->n) &&
            !rotation_is_placeholder(&these->v[i]))
            mk_buf_printf(x->out, "  %s: %s\n", what, explain_peer(x, &these->v[i]));
    }
}

static void explain_clauses(struct explaining *x, const char *what,
                            const struct mk_acl_composition *these,
                            const struct mk_acl_composition *except)
{
    const bool lists =
        coa_choices_only_peers(these) != NULL && coa_choices_only_peers(except) != NULL;
    struct mk_arena *a = &x->r->arena;

    for (size_t i = 0; i < these->clauses.n; i++) {
        const struct mk_acl_clause *c = &these->clauses.v[i];
        const struct mk_bytes encoded = mk_encode_in(a, &mk_acl_clause_type, c);
        bool common = lists && c->tag == mk_acl_clause_PeerList;

        for (size_t k = 0; !common && k < except->clauses.n; k++)
            common =
                mk_bytes_eq(encoded, mk_encode_in(a, &mk_acl_clause_type, &except->clauses.v[k]));
        if (common)
            continue;
        mk_buf_printf(x->out, "  %s: ", what);
        mk_print_json(x->out, &mk_acl_clause_type, c);
        mk_buf_put_u8(x->out, '\n');
    }
}

static void explain_acl(struct explaining *x, const struct mk_acl_composition *old,
                        const struct mk_acl_composition *new)
{
    static const struct mk_acl_composition open;

    old = old != NULL ? old : &open;
    new = new != NULL ? new : &open;
    if (coa_choices_only_peers(old) != NULL && coa_choices_only_peers(new) != NULL) {
        explain_peers(x, "admits", coa_choices_only_peers(new), coa_choices_only_peers(old));
        explain_peers(x, "no longer admits", coa_choices_only_peers(old),
                      coa_choices_only_peers(new));
    }
    explain_clauses(x, "its ACL gains", new, old);
    explain_clauses(x, "its ACL loses", old, new);
}

/* The names of clauses do not tell an owner that the data becomes public. old may be NULL. */
static void explain_access(struct explaining *x, const char *who,
                           void (*put)(struct mk_buf *, const struct coa_chooser *),
                           const struct coa_part *old, const struct coa_part *new)
{
    MK_AUTO_BUF(was);
    MK_AUTO_BUF(is);
    struct coa_chooser before, after;

    if (!rotation_chooser_of(&before, old) || !rotation_chooser_of(&after, new))
        return;
    put(&was, &before);
    put(&is, &after);
    if (!mk_bytes_eq(mk_buf_bytes(&was), mk_buf_bytes(&is)))
        mk_buf_printf(x->out, "  %s CHANGES to: %s\n", who, mk_buf_text(&is));
}

/* These rosters are part of no id, and `diff` does not compare them. */
static void explain_issuers(struct explaining *x, const struct coa_foreign_issuers *old,
                            const struct coa_foreign_issuers *new)
{
    for (size_t i = 0; i < new->n; i++) {
        const struct coa_foreign_issuer *n = &new->v[i];
        const char *signers = rotation_committee_text(n->committee, &x->r->arena);
        bool same = false;

        for (const struct coa_foreign_issuer *o = old->v; o != NULL && o < old->v + old->n; o++)
            same |= mk_id_eq(&o->root, &n->root) && o->trust.rule == n->trust.rule &&
                    o->trust.since == n->trust.since &&
                    explain_same_peer(&o->operator, &n->operator) &&
                    strcmp(rotation_committee_text(o->committee, &x->r->arena), signers) == 0;
        if (same)
            continue;
        mk_buf_printf(x->out, "Tickets of the root %s get other signers:\n", MK_HEX(&n->root));
        for (size_t k = 0; k < n->committee.n; k++)
            mk_buf_printf(x->out, "  signer: %s\n", explain_peer(x, &n->committee.v[k].peer));
        explain_operator(x, NULL, &n->operator);
        mk_buf_put_str(x->out, "  ");
        explain_trust(x, &n->trust, NULL);
    }
}

/* Also if the signers run no node, or the root stays: whoever signs decides who is admitted. */
static void explain_own_issuer(struct explaining *x)
{
    const struct mk_reference *old = &x->r->before.issuer, *new = &x->r->after.issuer;

    if (x->r->after.file.config.ticket_issuer == NULL)
        return;
    if (x->r->republishes)
        mk_buf_put_str(x->out, "The ticket issuer gets a new root\n");
    else if (!rotation_same_committee(old, new) ||
             !explain_same_peer(&old->operator_, &new->operator_))
        mk_buf_put_str(
            x->out,
            "The ticket issuer keeps its root, but gets OTHER signers, trust or operator\n");
    else
        return;
    explain_operator(x, &old->operator_, &new->operator_);
    explain_hosts(x, new, NULL);
}

static void explain_once(struct explaining *x, struct mk_buf *said, const char *line)
{
    if (strstr(mk_buf_text(said), line) == NULL)
        mk_buf_put_str(x->out, line);
    mk_buf_put_str(said, line);
}

static void explain_contacts(struct explaining *x, struct mk_buf *said, struct coa_contacts new)
{
    struct mk_arena *a = &x->r->arena;

    for (size_t i = 0; i < new.n; i++) {
        const struct coa_contact *c = &new.v[i];
        const struct coa_contact *known = coa_contacts_find(x->owner->hosts, &c->peer);
        const struct coa_contact *namesake = coa_contacts_named(x->owner->hosts, c->name);

        if (c->name.n > 0 && (namesake == NULL || namesake != known))
            explain_once(x, said,
                         mk_arena_printf(a, "The new files give %s the name %.*s%s\n",
                                         explain_peer(x, &c->peer), (int)c->name.n, c->name.p,
                                         namesake != NULL ? ", which is ANOTHER host's" : ""));
        if (known != NULL && !mk_str_eq(known->address, c->address))
            explain_once(x, said,
                         mk_arena_printf(a, "The new files give %s the address %s\n",
                                         explain_peer(x, &c->peer), strchr(c->address.p, '@') + 1));
    }
}

/* A node takes names and addresses from its newest files, and shows later proposals with them. */
static void explain_all_contacts(struct explaining *x)
{
    struct rotation *r = x->r;
    struct mk_buf said = {0};

    explain_contacts(x, &said, coa_file_contacts(&r->after.file, &r->arena));
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const struct coa_organism_file *own =
            m->starts || m->founds ? m->change.after->component.organism : NULL;

        if (own != NULL)
            explain_contacts(x, &said,
                             coa_contacts_merge(own->peers, own->notes.committee, &r->arena));
    }
    mk_buf_done(&said);
}

/* --- each part -------------------------------------------------------------------------------- */

static const char *explain_fate(const struct rotation_move *m)
{
    const struct coa_component *old = m->ends ? &m->change.before->component : NULL;

    if (old == NULL)
        return "starts as a new deployment";
    if (!m->starts)
        return "ENDS without a successor, and its data is LOST";
    if (m->carries)
        return "is deployed again, and its data is kept; writes pause during the cutover";
    if (old->is_module && old->kind == COA_CHRONICLE)
        return "is deployed again, and continues the old log";
    if (old->is_module && old->kind == COA_ATLAS)
        return "is deployed again; if its hosts stay, " ROTATION_CARDS_FATE;
    return "is deployed again and starts EMPTY: its data is LOST";
}

/* It decides which of the node's services runs, and with which parameters. */
static void explain_content(struct explaining *x, const struct coa_part *new, bool changes)
{
    struct rotation *r = x->r;
    json_t *table = rotation_content_of(r, &r->after, new);
    const size_t flags = JSON_ENCODE_ANY | JSON_ENSURE_ASCII, n = json_dumpb(table, NULL, 0, flags);
    char *content = mk_arena_take(&r->arena, n + 1);

    content[json_dumpb(table, content, n, flags)] = '\0';
    mk_buf_printf(x->out, "  its [content]%s: %.*s%s\n", changes ? " CHANGES to" : "",
                  (int)EXPLAIN_CONTENT_MAX, table != NULL ? content : "none",
                  n > EXPLAIN_CONTENT_MAX ? " (and more)" : "");
    json_decref(table);
}

static struct mk_str explain_retention_of(const struct coa_part *p)
{
    const struct coa_notes *notes =
        p->component.organism != NULL ? &p->component.organism->notes : p->notes;

    return notes->retention.p != NULL ? notes->retention : MK_STR("");
}

/* A node deletes history by it, unless its own file states a retention. */
static void explain_retention(struct explaining *x, const struct coa_part *old,
                              const struct coa_part *new)
{
    const struct mk_str text = explain_retention_of(new);

    if (mk_str_eq(text, old != NULL ? explain_retention_of(old) : MK_STR("")))
        return;
    mk_buf_printf(x->out, "  its retention of history%s: ", old != NULL ? " CHANGES to" : "");
    mk_print_json_str(x->out, text);
    mk_buf_put_u8(x->out, '\n');
}

/** old may be NULL. */
static void explain_successor(struct explaining *x, const struct coa_part *old,
                              const struct coa_part *new, const struct rotation_roster *present)
{
    static const struct coa_foreign_issuers none;
    const struct coa_organism_file *was = old != NULL ? old->component.organism : NULL;
    const struct coa_organism_file *is = new->component.organism;

    if (!explain_keeps_operator(x, old, new))
        explain_operator(x, old != NULL ? &old->ref.operator : NULL, &new->ref.operator);
    explain_hosts(x, &new->component.reference, present);
    if (is != NULL && (was == NULL || !mk_bytes_eq(was->config.content, is->config.content)))
        explain_content(x, new, was != NULL);
    explain_retention(x, old, new);
    explain_acl(x, old != NULL ? old->component.reference.acl : NULL, new->component.reference.acl);
    explain_access(x, "who reads", coa_choices_put_readers, old, new);
    explain_access(x, "who writes", coa_choices_put_writers, old, new);
    if (is != NULL)
        explain_issuers(x, was != NULL ? &was->foreign : &none, &is->foreign);
}

/* Even an unchanged ACL admits other keys once the log's changes are gone. */
static void explain_writers(struct explaining *x, const struct rotation_move *m)
{
    const struct coa_part *old = m->change.before;
    const struct mk_peer_list *first =
        mk_acl_first_writers(m->change.after->component.reference.acl);
    const bool was_listed =
        old != NULL && mk_acl_first_writers(old->component.reference.acl) != NULL;

    if (mk_acl_map(m->change.after->component.reference.acl) != NULL)
        mk_buf_put_str(x->out, "  its rules admit further keys, without the owners' consent\n");
    if (was_listed && first != NULL && m->carries)
        return;
    if (was_listed)
        mk_buf_put_str(x->out, "  it FORGETS which writers were admitted or excluded in its log\n");
    if (first == NULL)
        return;
    mk_buf_put_str(
        x->out,
        "  its log lists the writers; an unlisted host can send only its driver's reports\n");
    explain_peers(x, "first writer", first, &(struct mk_peer_list){0});
}

static void explain_listed(struct explaining *x, const struct coa_part *old,
                           const struct coa_part *new)
{
    const struct mk_opt_peer *was = &old->ref.operator, *is = &new->ref.operator;

    if (old->ref.deployment.some != new->ref.deployment.some ||
        (new->ref.deployment.some && !mk_id_eq(&old->ref.deployment.v, &new->ref.deployment.v))) {
        mk_buf_printf(x->out, "%s is listed with ANOTHER file than this node has, or with none\n",
                      explain_name(x, old->ref.role));
    }
    if (!is->some || explain_same_peer(was, is))
        return;
    if (explain_keeps_operator(x, old, new))
        mk_buf_printf(x->out, "%s is listed with the operator that it already has\n",
                      explain_name(x, old->ref.role));
    else
        mk_buf_printf(x->out, "%s is listed with ANOTHER operator: %s\n",
                      explain_name(x, old->ref.role), explain_peer(x, &is->v));
}

static void explain_move(struct explaining *x, const struct rotation_move *m,
                         const struct rotation_roster *present)
{
    const struct coa_part *old = m->change.before, *new = m->change.after;
    const struct coa_part *named = old != NULL ? old : new;

    if (named == NULL)
        return;
    if (m->starts || m->ends) {
        mk_buf_printf(x->out, "%s %s\n", explain_name(x, named->ref.role), explain_fate(m));
    } else if (old == NULL) {
        mk_buf_printf(x->out, "%s is listed, with the stable id %s\n",
                      explain_name(x, named->ref.role), MK_HEX(&named->ref.stable_id));
        explain_operator(x, NULL, &named->ref.operator);
    } else if (new == NULL) {
        mk_buf_printf(x->out, "%s is no longer listed, but keeps running\n",
                      explain_name(x, named->ref.role));
    } else {
        explain_listed(x, old, new);
    }
    if (new != NULL && m->ends && !m->starts)
        mk_buf_printf(x->out, "  its marker points readers to the stable id %s\n",
                      MK_HEX(&new->ref.stable_id));
    if (old != NULL && m->starts && !m->ends)
        mk_buf_put_str(x->out, "  it takes the role and your node's settings of ANOTHER organism, "
                               "which keeps running\n");
    if (new != NULL && m->starts) {
        explain_successor(x, old, new, present);
        explain_writers(x, m);
    }
}

static bool explain_is_started(const struct rotation *r, const struct mk_reference *new)
{
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if ((m->starts || m->founds) && mk_id_eq(&m->change.after->ref.stable_id, &new->stable_id))
            return true;
    }
    return false;
}

/* No id covers a committee, and the node's next handshake tells integrators to trust this one. */
static void explain_other_committees(struct explaining *x)
{
    struct rotation *r = x->r;
    struct coa_component *old, *new;
    const size_t n_old = coa_file_components(&r->before.file, &r->before.ids, &old, &r->arena);
    const size_t n_new = coa_file_components(&r->after.file, &r->after.ids, &new, &r->arena);

    for (size_t i = 0; i < n_new; i++) {
        const struct mk_reference *is = &new[i].reference, *was = NULL;
        bool same_hosts, same_operator;

        for (size_t k = 0; k < n_old; k++)
            was = mk_id_eq(&old[k].reference.stable_id, &is->stable_id) ? &old[k].reference : was;
        same_hosts = was != NULL ? rotation_same_committee(was, is) : !is->has_version0;
        same_operator = was == NULL || explain_same_peer(&was->operator_, &is->operator_) ||
                        explain_obeys(x, was, &is->operator_);
        if (explain_is_started(r, is) || (same_hosts && same_operator))
            continue;
        mk_buf_printf(x->out, "%s is listed with %s\n", explain_name(x, is->label),
                      was != NULL ? "OTHER hosts, trust or operator than in this node's files"
                                  : "these hosts");
        if (!same_operator)
            explain_operator(x, &was->operator_, &is->operator_);
        if (!same_hosts)
            explain_hosts(x, is, NULL);
    }
}

static int explain_code(struct explaining *x, const struct rotation_move *m)
{
    const struct coa_organism_file *new = rotation_new_code(m, x->owner->self);
    const struct coa_organism_file *kept = m->carries ? m->change.after->component.organism : NULL;

    if (kept != NULL && rotation_becomes_module(&m->change))
        mk_buf_put_str(x->out, "  a WebAssembly module REPLACES its native program\n");
    else if (kept != NULL && coa_code_of(NULL, kept->config.content))
        mk_buf_put_str(x->out, "  it keeps the WebAssembly module that is in force\n");
    if (rotation_reverts_code(m))
        mk_buf_put_str(x->out, "  it " ROTATION_REVERTS_CODE "\n  " ROTATION_REVERTS_ADVICE "\n");
    return new != NULL ? x->owner->explain_code(x->owner->arg, x->out, new, x->r->fault) : 0;
}

static int explain_addition(struct explaining *x, struct rotation_move *m)
{
    const struct rotation_owner *owner = x->owner;
    const struct coa_organism_file *f = rotation_addition(x->r, m, owner->self);
    const struct coa_part *new = m->change.after;
    struct mk_buf code = {0};
    struct mk_bytes about_code;
    struct mk_fault why;
    int rv;

    if (f == NULL)
        return 0;
    rv = owner->offer_founding(owner->arg, &code, &new->component, &why);
    about_code = mk_arena_keep_bytes(&x->r->arena, &code);
    if (rv == MK_ENOTFOUND)
        mk_buf_printf(x->out, "%s will NOT run on your node: %s\n", explain_name(x, new->ref.role),
                      why.text);
    if (rv != 0)
        return rv == MK_EEXISTS || rv == MK_ENOTFOUND
                   ? 0
                   : mk_fault_from(x->r->fault, rv, &why, "%s", why.text);
    x->founds = m->founds = true;
    mk_buf_printf(x->out, "%s will RUN on your node, once the rotation is complete\n",
                  explain_name(x, new->ref.role));
    explain_successor(x, NULL, new, NULL);
    if (!explain_same_peer(&new->ref.operator, &f->notes.operator))
        mk_buf_printf(x->out, "  its own file names ANOTHER operator: %s\n",
                      f->notes.operator.some ? explain_peer(x, &f->notes.operator.v) : "nobody");
    mk_buf_put(x->out, about_code.p, about_code.n);
    return 0;
}

static void explain_later_hosts(struct explaining *x, const struct mk_proposal_header *h,
                                const struct rotation_roster *present)
{
    for (size_t i = 0; i < h->committees.n; i++) {
        if (mk_id_eq(&h->committees.v[i].deployment, &present->of->deployment) &&
            h->committees.v[i].epoch < present->epoch)
            mk_buf_put_str(
                x->out, "  its committee has begun a new epoch since the proposal; if these were "
                        "its hosts then, the successor gets the same changes\n");
    }
}

static int explain_ask(struct explaining *x)
{
    struct rotation *r = x->r;
    struct rotation_roster *present =
        mk_arena_take(&r->arena, (rotation_ending(r).n + 1) * sizeof *present);
    size_t n = 0;
    int rv;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->ends)
            present[n++].of = &m->change.before->component.reference;
    }
    rv = rotation_ask_rosters(x->owner->loop, present, n, x->owner->hosts, EXPLAIN_ASK_MS,
                              &r->arena, r->fault);
    x->present = present;
    return rv != 0 ? rv : rotation_find_objection(r, x->owner, present);
}

static int explain_moves(struct explaining *x, const struct mk_proposal_header *h)
{
    struct rotation *r = x->r;
    const struct rotation_roster *present = x->present;
    int rv = 0;

    for (struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        m->joins = m->ends && coa_contacts_find(present->members, x->owner->self) != NULL;
        explain_move(x, m, m->ends ? present++ : NULL);
        if (m->ends && m->starts)
            explain_later_hosts(x, h, present - 1);
        rv = explain_code(x, m);
        if (rv == 0)
            rv = explain_addition(x, m);
    }
    return rv;
}

static void explain_new_files(struct explaining *x)
{
    const struct coa_coalition_file *old = &x->r->before.file, *new = &x->r->after.file;

    if (old->alone == NULL) {
        if (!explain_same_peer(&old->operator, &new->operator) &&
            !explain_keeps_coalition_operator(x))
            mk_buf_printf(x->out, "The coalition's operator CHANGES to %s\n",
                          new->operator.some ? explain_peer(x, &new->operator.v) : "nobody");
        explain_other_committees(x);
        explain_own_issuer(x);
        explain_issuers(x, &old->foreign, &new->foreign);
    }
    explain_all_contacts(x);
}

static int explain_all(struct explaining *x, const struct mk_proposal_header *h,
                       const struct rotation_terms *t)
{
    struct rotation *r = x->r;
    int rv = explain_ask(x);

    mk_buf_printf(x->out, "Its operator %s proposes to %s %s.\n", explain_peer(x, &h->proposer),
                  r->after.path != NULL ? "rotate" : "END",
                  explain_name(x, r->before.file.config.instance_name));
    if (r->after.path != NULL)
        explain_diff(x);
    if (rv == 0)
        rv = explain_moves(x, h);
    if (r->after.path != NULL)
        explain_new_files(x);
    mk_buf_printf(
        x->out,
        "The window is %s. After it, your node signs the retirement of the old "
        "deployments%s.\nThe grace for their readers is %s.%s\n",
        rotation_duration(&r->arena, t->window_ms),
        r->starts ? ", but only if their successors run or are ready to" : "",
        rotation_duration(&r->arena, t->grace_ms == ROTATION_NO_GRACE_MS ? 0 : t->grace_ms),
        x->founds ? "" : " Your node keeps its own program and settings.");
    return rv;
}

/** The same with one of the owner's files as the old side. */
static int explain_from(const struct rotation_owner *owner, struct mk_buf *out,
                        const struct mk_proposal_header *h, struct mk_bytes terms, const char *file,
                        struct mk_fault *reterr)
{
    struct rotation_proposed p = {.o.loop = owner->loop};
    struct rotation_texts own;
    int rv = rotation_texts_gather(&own, file, owner->loader, &p.arena, reterr);

    if (rv == 0)
        rv = rotation_proposed_open(&p, h, terms, &own, reterr);
    if (rv == 0) {
        rv = explain_all(&(struct explaining){owner, &p.r, out}, h, &p.terms);
        if (rv != 0)
            mk_fault_from(reterr, rv, p.r.fault, "%s", p.r.fault->text);
    }
    rotation_proposed_close(&p);
    return rv;
}

static bool explain_is_organism_file(const struct rotation_owner *owner, const char *path)
{
    struct coa_coalition_file f;
    const bool alone = coa_file_open(&f, path, owner->loader, NULL) == 0 && f.alone != NULL;

    coa_coalition_file_done(&f);
    return alone;
}

/* Only the added organisms are left to decide on. */
static int explain_rest(struct explaining *x, struct mk_fault *reterr)
{
    int rv = 0;

    mk_buf_put_str(x->out, "Your node has followed the quorum, and the rotation is complete.\n");
    for (struct rotation_move *m = x->r->moves; rv == 0 && m < x->r->moves_end; m++)
        rv = explain_addition(x, m);
    return rv != 0 ? mk_fault_from(reterr, rv, x->r->fault, "%s", x->r->fault->text) : 0;
}

/* A node plans from the proposer's old files. So those must give the same plan as the owner's. */
int rotation_explain(const struct rotation_owner *owner, struct mk_buf *out,
                     const struct mk_proposal_header *h, struct mk_bytes terms,
                     struct mk_fault *reterr)
{
    struct rotation_proposed p = {.o.loop = owner->loop};
    int rv = rotation_proposed_open(&p, h, terms, NULL, reterr);
    const bool alone = p.r.before.file.alone != NULL;
    const size_t start = out->n;

    if (rv == 0 && owner->has_followed)
        rv = explain_rest(&(struct explaining){owner, &p.r, out}, reterr);
    rotation_proposed_close(&p);
    if (rv != 0 || owner->has_followed)
        return rv;
    rv = mk_fault(reterr, MK_EREFUSED,
                  "this node's present files do not describe what it replaces. If a later "
                  "rotation has replaced that, ignore this one; otherwise agree to earlier "
                  "rotations first, or copy its folder into `releases`");
    for (const char *const *file = owner->files; rv != 0 && *file != NULL; file++) {
        out->n = start;
        if (explain_is_organism_file(owner, *file) == alone)
            rv = explain_from(owner, out, h, terms, *file, reterr);
    }
    return rv;
}
