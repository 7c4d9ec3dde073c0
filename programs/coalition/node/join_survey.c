/* join_survey.c - see join_survey.h. */
#include "join_survey.h"
#include "change_text.h"
#include "followed.h"
#include "operate/owners.h"
#include "routes.h"

#include <internal/code_key.h>
#include <internal/following.h>
#include <mosaik/issuance.h>
#include <mosaik/reach.h>
#include <mosaik/text.h>
#include <mosaik/wallet.h>

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#define SURVEY_LOOK_MS 1000u /* it doubles; a dead member makes every look take its full time */
#define SURVEY_ADVICE "get a new handshake, made with `coalition handshake NODE` on a present host"
#define SURVEY_SEATED                                                                              \
    "this host's key is a member already; just start the node. To change its address, first edit " \
    "`listen` and `advertise` in its node.toml"

/* --- asking ----------------------------------------------------------------------------------- */

static void survey_note_member(struct join_survey *s, const struct health_member *m)
{
    struct coa_contact c;
    const struct coa_contact *known;

    if (m->component == NULL ||
        coa_contact_parse(&c, mk_arena_str(&s->arena, m->address), NULL) != 0)
        return;
    known = coa_contacts_find(s->names, &c.peer);
    if (known != NULL)
        c.name = known->name;
    s->members = coa_contacts_merge(s->members, (struct coa_contacts){&c, 1}, &s->arena);
}

static int survey_read(struct join_survey *s, struct join_committee *c, const struct health *h)
{
    struct mk_peer *peers = mk_arena_take(&s->arena, MK_ROSTER_MAX * sizeof *peers);
    const struct mk_component_status *status = h->best->said;
    struct mk_roster roster;
    struct mk_id id;
    const int rv =
        owners_roster(&roster, &id, peers, status, &c->component.reference, h->best->address);

    if (rv != 0)
        return rv;
    c->answered = true;
    c->retired = health_is_retired(h);
    c->has_leader = status->leader.some;
    c->epoch = roster.epoch;
    c->roster = roster.peers;
    c->trust = status->trust.in_force;
    for (const struct health_member *m = h->members; m < h->members + h->n; m++) {
        survey_note_member(s, m);
        coa_relays_hear(&s->relays, m->status, &s->arena);
    }
    return 0;
}

static void survey_note_advertised(struct join_survey *s, const struct mk_survey *asked,
                                   const struct mk_peer *peer)
{
    struct mk_str v[MK_ADVERTISE_MAX];

    for (size_t i = mk_survey_advertised(asked, v, MK_COUNT(v), peer); i-- > 0;) {
        const char *text = mk_arena_printf(&s->arena, "%s@%.*s", MK_HEX(peer), (int)v[i].n, v[i].p);
        const struct coa_contact *known = coa_contacts_find(s->names, peer);
        const struct coa_contact c = {*peer, mk_str_of(text),
                                      known != NULL ? known->name : (struct mk_str){0}};

        mk_buf_put(&s->advertised, &c, sizeof c);
    }
}

static bool survey_can_run(const struct join_committee *c)
{
    const struct component *x = &c->component;

    return x->reference.has_version0 &&
           (x->is_module || (x->organism != NULL && x->organism->notes.committee.n > 0));
}

static int survey_ask(struct join_survey *s, uint32_t timeout_ms)
{
    const uint64_t deadline = deadline_in(timeout_ms);
    struct mk_survey *asked = examined_survey(&s->examined, 0, /* probes= */ false);
    bool all = false;
    int status = 0;

    for (uint32_t ms = SURVEY_LOOK_MS; status == 0 && !all && left_until(deadline) > 1; ms *= 2) {
        mk_survey_ask(asked, (uint32_t)mk_min(ms, left_until(deadline)));
        all = true;
        for (size_t i = 0; status == 0 && i < s->n; i++) {
            struct mk_reference next;
            struct health h;

            health_read(&h, asked, i, &s->v[i].component.reference, /* any_deployment= */ false);
            s->v[i].retired = mk_survey_moved(asked, i, &next) || mk_survey_ended(asked, i) != NULL;
            s->v[i].answered |= s->v[i].retired;
            if (h.best != NULL && survey_can_run(&s->v[i]) && !s->v[i].retired)
                status = survey_read(s, &s->v[i], &h);
            for (unsigned k = 0; k < h.n; k++)
                survey_note_advertised(s, asked, &h.verdict.members[k].peer);
            all &= s->v[i].answered || !survey_can_run(&s->v[i]);
            health_done(&h);
        }
    }
    mk_survey_free(asked);
    return status;
}

/* --- choosing --------------------------------------------------------------------------------- */

static bool survey_has(const struct join_committee *c, const struct mk_peer *peer)
{
    return mk_peer_among(peer, c->roster.v, c->roster.n);
}

static bool survey_is_named(const struct join_committee *c, const struct join_wish *w)
{
    for (unsigned i = 0; i < w->n_components; i++) {
        if (agent_is_named(&c->component, w->components[i]))
            return true;
    }
    return false;
}

/* Another operator's organism on hosts of its own is not what a new host of the coalition means. */
static bool survey_is_on_common_hosts(const struct join_survey *s, const struct join_committee *c)
{
    bool has_modules = false;

    for (const struct join_committee *m = s->v; m < s->v + s->n; m++) {
        has_modules |= m->component.is_module && m->answered;
        for (size_t i = 0; m->component.is_module && i < m->roster.n; i++) {
            if (survey_has(c, &m->roster.v[i]))
                return true;
        }
    }
    return !has_modules;
}

static int survey_check_answers(const struct join_survey *s, const struct join_wish *w)
{
    const struct join_committee *silent = NULL;
    bool any = false;

    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        /* Only a committee's answer says whether this host belongs in it. */
        const bool needed = w->n_components > 0 ? survey_is_named(c, w) : survey_can_run(c);

        any |= c->answered;
        if (needed && !survey_can_run(c))
            return complain(STATUS_USAGE,
                            "%s has no file with a `committee` for %s; use that organism's own "
                            "handshake",
                            w->handshake, c->name);
        if (needed && !c->answered && silent == NULL)
            silent = c;
    }
    if (silent != NULL)
        return complain(STATUS_TIMEOUT,
                        "no member of %s answers; check the network, %sor " SURVEY_ADVICE,
                        silent->name,
                        any && w->n_components == 0 ? "choose the others with --component, " : "");
    return any ? 0
               : complain(STATUS_TIMEOUT,
                          "no committee of %s answers; check the network, or " SURVEY_ADVICE,
                          w->handshake);
}

static int survey_find_leaver(struct join_survey *s, const struct join_wish *w)
{
    const struct coa_contact *named = coa_contacts_named(s->names, mk_str_of(w->replaces));
    struct mk_buf all = {0};
    bool has_self = false, has_named = false;
    int status;

    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        has_self |= survey_has(c, &w->self.peer);
        has_named |= named == NULL || survey_has(c, &named->peer);
    }
    if (has_self && !has_named) /* the replacement is done */
        return complain(STATUS_CHECK, SURVEY_SEATED);
    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        if (c->answered)
            mk_buf_put(&all, c->roster.v, c->roster.n * sizeof *c->roster.v);
    }
    status = host_change_find(&s->leaves.v, w->replaces, s->names,
                              (struct mk_peers){(const void *)all.p, all.n / sizeof s->leaves.v});
    s->leaves.some = status == 0;
    mk_buf_done(&all);
    if (status == 0 && mk_peer_eq(&s->leaves.v, &w->self.peer))
        return complain(STATUS_USAGE,
                        "--replaces names this host's own key; a member that has only "
                        "lost its data or moved needs no proposal, so just start it");
    return status;
}

/* A name must be unique only among the hosts that share a committee with those that are joined. */
static bool survey_meets_chosen(const struct join_survey *s, const struct join_committee *c)
{
    for (const struct join_committee *m = s->v; !c->retired && m < s->v + s->n; m++) {
        for (size_t i = 0; m->chosen && i < m->roster.n; i++) {
            if (survey_has(c, &m->roster.v[i]))
                return true;
        }
    }
    return false;
}

static int survey_check_name(const struct join_survey *s, const struct join_wish *w)
{
    const struct coa_contact *other = coa_contacts_named(s->names, w->self.name);

    if (other == NULL || mk_peer_eq(&other->peer, &w->self.peer) ||
        (s->leaves.some && mk_peer_eq(&other->peer, &s->leaves.v)))
        return 0;
    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        if (survey_meets_chosen(s, c) && survey_has(c, &other->peer))
            return complain(STATUS_CHECK,
                            "a member of %s is called %.*s; choose another --name, or add "
                            "--replaces %.*s",
                            c->name, (int)other->name.n, other->name.p, (int)other->name.n,
                            other->name.p);
    }
    return 0;
}

/* A member may have moved, so the handshake's address counts only if it announces none. */
static int survey_check_address(const struct join_survey *s, const struct join_wish *w)
{
    const char *place = coa_contact_place(&w->self);
    struct mk_arena a = {0};
    const struct coa_contacts told = {(const void *)s->advertised.p,
                                      s->advertised.n / sizeof *told.v};
    const struct coa_contacts known = coa_routes_list(
        &(struct coa_routes){.hosts = told, .others = s->names, .dropped = told}, &a);
    int status = 0;

    for (size_t i = 0; status == 0 && !coa_contact_is_relayed(&w->self) && i < known.n; i++) {
        const struct coa_contact *other = &known.v[i];

        if (strcmp(coa_contact_place(other), place) != 0 ||
            mk_peer_eq(&other->peer, &w->self.peer) || mk_opt_peer_is(&s->leaves, &other->peer))
            continue;
        for (const struct join_committee *c = s->v; status == 0 && c < s->v + s->n; c++) {
            if (!c->retired && survey_has(c, &other->peer))
                status = complain(STATUS_CHECK,
                                  "--at %s: a member of %s has this address; give this host's own, "
                                  "or add --replaces %.*s",
                                  place, c->name, other->name.n > 0 ? (int)other->name.n : 16,
                                  other->name.n > 0 ? other->name.p : other->address.p);
        }
    }
    mk_arena_done(&a);
    return status;
}

static int survey_check_chosen(const struct join_committee *c, const struct join_wish *w)
{
    const struct coa_organism_file *own = c->component.organism;

    if (c->retired)
        return complain(STATUS_CHECK, "%s of %s is retired; " SURVEY_ADVICE, c->name, w->handshake);
    if (own != NULL && own->published != NULL && !coa_code_of(NULL, own->config.content))
        return complain(STATUS_USAGE,
                        "this program lacks the code of %s; get it from its author and add "
                        "--program FILE, or choose the other committees with --component",
                        c->name);
    if (c->seated)
        return 0;
    if (!c->has_leader)
        complain(STATUS_DONE,
                 "warning: %s has no leader, and cannot change its members until a majority runs",
                 c->name);
    return 0;
}

static int survey_choose(struct join_survey *s, const struct join_wish *w)
{
    bool any = false;
    int status = 0;

    for (struct join_committee *c = s->v; status == 0 && c < s->v + s->n; c++) {
        c->seated = survey_has(c, &w->self.peer);
        if (w->n_components > 0)
            c->chosen = survey_is_named(c, w);
        else if (c->answered)
            c->chosen =
                s->leaves.some ? survey_has(c, &s->leaves.v) : survey_is_on_common_hosts(s, c);
        c->chosen |= c->seated;
        any |= c->chosen && !c->seated;
        status = c->chosen ? survey_check_chosen(c, w) : 0;
    }
    if (status == 0 && !any)
        return complain(STATUS_CHECK, SURVEY_SEATED);
    return status;
}

static int survey_list(struct join_survey *s, const struct join_wish *w)
{
    struct examined_committee named;
    int status = 0;

    s->n = s->examined.n;
    s->v = mk_arena_take(&s->arena, (s->n + 1) * sizeof *s->v);
    for (size_t i = 0; i < s->n; i++) {
        const struct component *c = &s->examined.v[i].component;

        s->v[i].component = *c;
        s->v[i].name = mk_arena_str(&s->arena, c->organism != NULL ? c->organism->config.name
                                                                   : c->reference.label)
                           .p;
    }
    s->names = coa_file_contacts(&s->examined.agents->file, &s->arena);
    for (unsigned i = 0; status == 0 && i < w->n_components; i++)
        status = examined_find(&s->examined, w->components[i], &named);
    return status;
}

static int survey_open(struct join_survey *ret, const struct join_wish *w)
{
    int status;

    *ret = (struct join_survey){0};
    status = examined_open(&ret->examined, w->handshake, NULL, 0);
    if (status == 0)
        status = survey_list(ret, w);
    return status != 0 ? status : survey_ask(ret, w->timeout_ms);
}

/* A host that has joined since may have the name of the one that is to leave. */
static bool survey_is_outdated(const struct join_survey *s, const struct join_wish *w)
{
    const struct coa_contact *named =
        w->replaces != NULL ? coa_contacts_named(s->names, mk_str_of(w->replaces)) : NULL;
    bool has_changed = false, is_known = w->replaces == NULL;

    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        if (c->retired && (w->n_components == 0 || survey_is_named(c, w)))
            return true;
        has_changed |= c->epoch > 1;
        is_known |= survey_has(c, &w->self.peer) || (named != NULL && survey_has(c, &named->peer));
    }
    return has_changed && !is_known && s->examined.agents->file.lattice == NULL;
}

int join_survey(struct join_survey *ret, struct join_wish *w)
{
    int status = survey_open(ret, w);

    if (status == 0 && survey_is_outdated(ret, w)) {
        join_survey_done(ret);
        *ret = (struct join_survey){0};
        status = follow_handshake(&w->handshake, w->timeout_ms);
        if (status == 0)
            status = survey_open(ret, w);
    }
    if (status == 0)
        status = survey_check_answers(ret, w);
    if (status == 0 && w->replaces != NULL)
        status = survey_find_leaver(ret, w);
    if (status == 0)
        status = survey_choose(ret, w);
    if (status == 0)
        status = survey_check_name(ret, w);
    return status != 0 ? status : survey_check_address(ret, w);
}

void join_survey_done(struct join_survey *s)
{
    examined_close(&s->examined);
    mk_buf_done(&s->advertised);
    mk_arena_done(&s->arena);
}

/* --- what a member must show ------------------------------------------------------------------ */

static bool survey_has_ticket(const char *dir, const struct mk_peer *self, const struct mk_id *aud)
{
    struct dirent **entries = NULL;
    struct mk_arena a = {0};
    const int n = scandir(dir, &entries, NULL, NULL);
    bool found = false;

    for (int i = 0; i < n; i++) {
        const char *dot = strrchr(entries[i]->d_name, '.');
        struct mk_claims claims;
        struct mk_bytes ticket;

        found |= dot != NULL && strcmp(dot, ".ticket") == 0 &&
                 load_kept(&a, host_path(&a, dir, entries[i]->d_name), &ticket, NULL) == 0 &&
                 mk_ticket_claims(&claims, ticket) && mk_peer_eq(&claims.sub, self) &&
                 mk_id_eq(&claims.aud, aud);
        free(entries[i]);
    }
    free(entries);
    mk_arena_done(&a);
    return found;
}

static const struct mk_acl_clauses *survey_clauses(const struct join_survey *s,
                                                   const struct component *c)
{
    return c->is_module ? &coa_module_body(&s->examined.agents->file.config, c->kind)->acl.clauses
                        : &c->organism->config.acl.clauses;
}

static bool survey_wants_ticket(const struct mk_acl_clause *c)
{
    return c->tag == mk_acl_clause_RecogniseOwnIssuer || c->tag == mk_acl_clause_RecogniseIssuer ||
           c->tag == mk_acl_clause_RecogniseAnyIssuer;
}

static bool survey_wants_quote(const struct mk_acl_clause *c)
{
    return c->tag == mk_acl_clause_RequireTdx || c->tag == mk_acl_clause_VerifyPeerTdx ||
           c->tag == mk_acl_clause_TdxInSet || c->tag == mk_acl_clause_AttestationFloor;
}

int join_check_acls(const struct join_survey *s, const struct mk_peer *self, const char *dir)
{
    struct mk_buf missing = {0};
    int status = 0;

    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        const struct mk_acl_clauses *all = c->chosen ? survey_clauses(s, &c->component) : NULL;
        const struct mk_id *aud = &c->component.reference.stable_id;
        bool ticket = false, quote = false;

        for (size_t i = 0; all != NULL && i < all->n; i++) {
            ticket |= survey_wants_ticket(&all->v[i]);
            quote |= survey_wants_quote(&all->v[i]);
        }
        if (quote)
            complain(STATUS_DONE,
                     "warning: %s requires TDX quotes; add [attest] to the node file before you "
                     "start it (docs/attestation.md)",
                     c->name);
        if (ticket && !survey_has_ticket(dir, self, aud))
            mk_buf_printf(
                &missing,
                "\n  %s: coalition tickets issue FILE --key KEY --sub %s --aud %s --scope "
                "\"read write\" -o %.8s.ticket",
                c->name, MK_HEX(self), MK_HEX(aud), MK_HEX(aud));
    }
    if (missing.n > 0)
        status =
            complain(STATUS_CHECK,
                     "members need tickets. Ask the issuer's operator for these, put them into "
                     "%s, and run this command again:%s",
                     dir, mk_buf_text(&missing));
    mk_buf_done(&missing);
    return status;
}
