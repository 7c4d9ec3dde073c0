/* followed.c - see followed.h.
 *
 * The signed chain says which deployment and first roster have succeeded a component. Any host may
 * give the files for these. What no id covers, such as the operator, counts once so many of the
 * successor's members give the same that one of them is honest. */
#include "followed.h"
#include "agent.h"
#include "overlay.h"
#include "routes.h"
#include "target.h"

#include <coalition/report.h>
#include <internal/contacts.h>
#include <internal/following.h>
#include <internal/present_hosts.h>
#include <mosaik/health.h>

#define FOLLOWED_LOOK_MS 1000u /* it doubles; a dead member makes every look take its full time */
#define FOLLOWED_ASK_MS 3000u

/** A handshake, and what has become of its components. */
struct followed {
    struct mk_buf text;
    struct coa_coalition_file file;
    struct coa_component *v;
    size_t n;
    struct mk_survey *survey;
};

struct following {
    struct agent agent;
    const char *path;
    uint32_t timeout_ms;
    struct mk_buf text; /* of the result */
    struct coa_contacts hosts;
};

static void followed_done(struct followed *x)
{
    mk_survey_free(x->survey);
    coa_coalition_file_done(&x->file);
    mk_buf_done(&x->text);
    *x = (struct followed){0};
}

/* Only a handshake is taken, since any other file could name paths of this machine. */
static bool followed_parse(const struct following *f, struct followed *io)
{
    struct coa_coalition_ids ids;

    if (!mk_str_starts(mk_buf_str(&io->text), "{") ||
        coa_file_open(&io->file, coa_overlay_add(f->path, mk_buf_bytes(&io->text)), disk_loader(),
                      &(struct mk_fault){{0}}) != 0)
        return false;
    coa_coalition_derive(&io->file.config, &ids, NULL);
    io->n = coa_file_components(&io->file, &ids, &io->v, &io->file.arena);
    return true;
}

static bool followed_is_found(const struct followed *x)
{
    for (size_t i = 0; i < x->n; i++) {
        struct mk_health h;

        mk_survey_health(x->survey, &h, i, &x->v[i].reference, /* any_deployment= */ false);
        if (h.n > 0 && (!h.majority || h.retired))
            return false;
    }
    return true;
}

static void followed_survey(struct following *f, struct followed *io)
{
    const uint64_t deadline = deadline_in(f->timeout_ms);
    uint64_t ms = FOLLOWED_LOOK_MS;

    for (size_t i = 0; i < io->file.peers.n; i++)
        mk_network_hint(f->agent.net, io->file.peers.v[i].address, NULL);
    io->survey = mk_survey_new(f->agent.net);
    mk_survey_follow(io->survey, MK_FOLLOW_ALWAYS);
    for (size_t i = 0; i < io->n; i++)
        mk_survey_add(io->survey, &io->v[i].reference);
    for (;; ms = mk_min(2 * ms, f->timeout_ms)) {
        mk_survey_ask(io->survey, (uint32_t)mk_min(ms, left_until(deadline)));
        if (followed_is_found(io) || left_until(deadline) <= 1)
            return;
        agent_pause(&f->agent, FOLLOWED_LOOK_MS / 10);
    }
}

/* --- what counts ------------------------------------------------------------------------------ */

static void followed_put_signers(struct mk_buf *out, const struct mk_opt_peer *operator_,
                                 struct coa_contacts committee, const struct mk_trust *trust)
{
    mk_encode(out, &mk_opt_peer_type, operator_);
    mk_buf_put_u8(out, trust->rule);
    mk_buf_put_u64le(out, committee.n);
    for (size_t i = 0; i < committee.n; i++)
        mk_encode(out, &mk_peer_type, &committee.v[i].peer);
}

static void followed_put_issuers(struct mk_buf *out, struct coa_foreign_issuers all)
{
    mk_buf_put_u64le(out, all.n);
    for (size_t i = 0; i < all.n; i++) {
        mk_encode(out, &mk_id_type, &all.v[i].root);
        followed_put_signers(out, &all.v[i].operator, all.v[i].committee, &all.v[i].trust);
    }
}

/* A host starts from this file, whatever the coalition states beside it. */
static void followed_put_organism(struct mk_buf *out, const struct coa_organism_file *f)
{
    followed_put_signers(out, &f->notes.operator, f->notes.committee, &f->notes.trust);
    followed_put_issuers(out, f->foreign);
    mk_buf_put_u64le(out, f->n_declared);
    for (size_t i = 0; i < f->n_declared; i++) {
        const struct mk_id id = mk_surface_id(&f->declared[i], &MK_ZERO_ID);

        mk_encode(out, &mk_id_type, &id);
    }
}

/* Whom a client of the i-th component trusts. */
static struct mk_id followed_digest(const struct followed *x, size_t i)
{
    const struct coa_component *c = &x->v[i];
    const struct mk_id roster = mk_roster_id(&c->reference.roster);
    struct mk_buf all = {0};
    struct mk_id id;

    mk_encode(&all, &mk_id_type, &roster);
    mk_encode(&all, &mk_opt_peer_type, &c->reference.operator_);
    mk_encode(&all, &mk_trust_type, &c->reference.trust);
    id = mk_hash(mk_buf_bytes(&all));
    mk_buf_done(&all);
    return id;
}

static struct mk_id followed_file_digest(const struct followed *x)
{
    const struct coa_coalition_file *f = &x->file;
    struct coa_coalition_ids ids;
    struct mk_buf all = {0};
    struct mk_id id;

    coa_coalition_derive(&f->config, &ids, NULL);
    id = coa_file_anchors_digest(f, &ids, NULL);
    mk_encode(&all, &mk_id_type, &ids.coalition_id);
    mk_encode(&all, &mk_id_type, &id);
    followed_put_signers(&all, &f->operator, f->issuer.committee, &f->issuer.trust);
    followed_put_issuers(&all, f->foreign);
    for (size_t i = 0; i < x->n; i++) {
        id = followed_digest(x, i);
        mk_encode(&all, &mk_id_type, &id);
        if (x->v[i].organism != NULL)
            followed_put_organism(&all, x->v[i].organism);
    }
    id = mk_hash(mk_buf_bytes(&all));
    mk_buf_done(&all);
    return id;
}

static bool followed_agree(const struct followed *x, const struct followed *second)
{
    const struct mk_id a = followed_file_digest(x), b = followed_file_digest(second);

    return mk_id_eq(&a, &b);
}

static bool followed_is_confirmed(struct following *f, const struct followed *x, size_t i)
{
    struct mk_roster present = {.epoch = UINT64_MAX};
    size_t missing;

    while (mk_survey_member(x->survey, i, present.peers.n) != NULL)
        present.peers.n++;
    missing = mk_trust_to_forge(&x->v[i].reference.trust, &present);
    for (size_t k = 0; missing > 0 && k < present.peers.n; k++) {
        struct followed second = {0};

        missing -= mk_survey_handshake(x->survey, &second.text, i, k, FOLLOWED_ASK_MS) == 0 &&
                   followed_parse(f, &second) && followed_agree(x, &second);
        followed_done(&second);
    }
    return present.peers.n > 0 && missing == 0;
}

static bool followed_succeeds(struct following *f, struct followed *x, const struct followed *old,
                              size_t i)
{
    if (!followed_parse(f, x) || (x->file.alone == NULL) != old->v[i].is_module)
        return false;
    for (size_t k = 0; k < x->n; k++) {
        if (!mk_survey_leads_to(old->survey, i, &x->v[k].reference))
            continue;
        followed_survey(f, x);
        return followed_is_confirmed(f, x, k);
    }
    return false;
}

/* --- replacing -------------------------------------------------------------------------------- */

static void followed_note_hosts(struct following *f, const struct followed *x)
{
    struct mk_arena *a = &f->agent.arena;
    const struct coa_contacts lent = coa_file_contacts(&x->file, a);
    struct coa_contact *v = mk_arena_take(a, (lent.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < lent.n; i++)
        n += coa_contact_parse(&v[n], mk_arena_str(a, mk_str_of(coa_contact_text(&lent.v[i], a))),
                               NULL) == 0;
    f->hosts = coa_contacts_merge((struct coa_contacts){v, n}, f->hosts, a);
}

/** The present handshake of old's i-th component, or of its coalition if it is a module. */
static bool followed_fetch(struct following *f, struct followed *ret, const struct followed *old,
                           size_t i)
{
    for (size_t source = 0;; source++) {
        const int rv = mk_survey_handshake(old->survey, &ret->text, i, source, FOLLOWED_ASK_MS);

        if (rv == 0 && followed_succeeds(f, ret, old, i)) {
            followed_note_hosts(f, ret);
            return true;
        }
        followed_done(ret);
        if (rv == MK_ENOTFOUND)
            return false;
    }
}

static bool followed_is_replaced(const struct followed *x, size_t i)
{
    struct mk_reference r = x->v[i].reference;

    return mk_survey_moved(x->survey, i, &r) || mk_survey_ended(x->survey, i) != NULL;
}

static int followed_complain(int status, const struct followed *x, size_t i)
{
    const struct mk_str name = x->v[i].reference.label;

    return complain(status,
                    "%s%.*s is retired, and too few hosts give the files of a successor that this "
                    "handshake can verify; ask its operator for a new handshake",
                    status == STATUS_DONE ? "warning: " : "", (int)name.n, name.p);
}

/* The coalition's hosts have no say over an organism that the old handshake names, so that one's
 * own chain counts. */
static int followed_take_organism(struct following *f, const struct followed *first,
                                  const struct followed *now, size_t i)
{
    const struct followed *from = now;
    struct followed next = {0};
    struct mk_fault why = {{0}};
    size_t at = i, index = i;
    struct mk_id was, is;
    int rv = 0;

    for (size_t k = 0; k < i; k++)
        index -= now->v[k].is_module;
    for (size_t k = 0; k < first->n; k++) {
        if (first->v[k].reference.has_version0 &&
            mk_id_eq(&first->v[k].reference.stable_id, &now->v[i].reference.stable_id)) {
            from = first;
            at = k;
        }
    }
    was = followed_digest(from, at);
    is = followed_digest(now, i);
    if (mk_id_eq(&was, &is) && !followed_is_replaced(from, at))
        return 0;
    if (index >= now->file.config.organisms.n || now->v[i].reference.content_hash.some)
        return mk_id_eq(&was, &is) || mk_survey_leads_to(from->survey, at, &now->v[i].reference)
                   ? 0
                   : followed_complain(STATUS_CHECK, from, at);
    if (!followed_fetch(f, &next, from, at)) /* one member does not hold up the others */
        return followed_complain(mk_id_eq(&was, &is) && now->n > 1 ? STATUS_DONE : STATUS_CHECK,
                                 from, at);
    if (now->file.alone != NULL) {
        mk_buf_clear(&f->text);
        mk_buf_put(&f->text, next.text.p, next.text.n);
    } else {
        rv = coa_amend_member(&f->text,
                              &(struct coa_amended_member){index, NULL, mk_buf_bytes(&next.text),
                                                           &next.file.alone->notes.committee},
                              &why);
    }
    followed_done(&next);
    return complain_of(rv, &why);
}

/* The first component's handshake is fetched in any case, since it has the later hosts' names. */
static int followed_take_all(struct following *f, const struct followed *first)
{
    const bool is_replaced = first->n > 0 && followed_is_replaced(first, 0);
    const bool is_rotated = is_replaced && first->v[0].is_module;
    struct followed next = {0};
    const struct followed *now = is_rotated ? &next : first;
    int status = 0;

    if (first->n > 0 && is_replaced == is_rotated && !followed_fetch(f, &next, first, 0) &&
        is_rotated)
        return followed_complain(STATUS_CHECK, first, 0);
    mk_buf_put(&f->text, now->text.p, now->text.n);
    for (size_t i = 0; status == 0 && i < now->n; i++)
        status = now->v[i].is_module ? 0 : followed_take_organism(f, first, now, i);
    followed_done(&next);
    return status;
}

static int followed_run(struct following *f)
{
    struct followed first = {0};
    struct mk_fault why = {{0}};
    struct coa_handshake h;
    int status = 0;

    if (coa_handshake_make(&h, f->path, disk_loader(), &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    mk_buf_put(&first.text, h.json.p, h.json.n);
    coa_handshake_done(&h);
    if (!followed_parse(f, &first) || first.file.lattice != NULL)
        status =
            complain(STATUS_USAGE, "%s: only a coalition or an organism can be followed", f->path);
    if (status == 0) {
        followed_note_hosts(f, &first);
        followed_survey(f, &first);
        status = followed_take_all(f, &first);
    }
    followed_done(&first);
    return status != 0
               ? status
               : complain_of(
                     coa_routes_put(&f->text, &(struct coa_routes){.hosts = f->hosts}, &why), &why);
}

int follow_handshake(const char **io_path, uint32_t timeout_ms)
{
    struct following f = {.path = target_file(*io_path), .timeout_ms = timeout_ms};
    int status = agent_open(&f.agent, f.path, NULL);

    if (status == 0)
        status = followed_run(&f);
    if (status == 0)
        *io_path = coa_overlay_add(f.path, mk_buf_bytes(&f.text));
    mk_buf_done(&f.text);
    agent_close(&f.agent);
    return status;
}

int follow_handshake_on(struct mk_env *loop, struct mk_network *net, struct mk_buf *out,
                        const char *path, uint32_t timeout_ms)
{
    struct following f = {
        .agent = {.loop = loop, .net = net}, .path = path, .timeout_ms = timeout_ms};
    const int status = followed_run(&f);

    if (status == 0)
        mk_buf_put(out, f.text.p, f.text.n);
    mk_buf_done(&f.text);
    mk_arena_done(&f.agent.arena);
    return status;
}
