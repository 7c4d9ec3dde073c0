/* charter.c - see charter.h. */
#include "membership/charter.h"

#include <coalition/bind.h>
#include <mosaik/text.h>

static struct mk_bytes charter_text(const struct membership_files *files, struct mk_str name)
{
    for (size_t i = 0; files != NULL && i < files->n; i++) {
        if (mk_str_eq(files->v[i].name, name))
            return mk_str_bytes(files->v[i].text);
    }
    return MK_BYTES(NULL, 0);
}

/* Without a folder it takes the file from `given`. */
struct source {
    const struct membership_files *given;
    struct mk_env *loop;
    const char *folder;
};

static int charter_take(struct membership_charter *c, struct membership_file *ret,
                        const struct source *s, const char *name, struct mk_fault *reterr)
{
    struct mk_bytes text = {0};
    int rv = 0;

    ret->name = mk_str_of(name);
    if (s->folder != NULL)
        rv = coa_disk_read(s->loop, &text, mk_files_join(&c->arena, s->folder, ret->name),
                           COA_FILE_MAX, &c->arena, reterr);
    else
        text = charter_text(s->given, ret->name);
    ret->text = mk_arena_str(&c->arena, mk_bytes_str(text));
    return rv != 0 ? rv : mk_validate(&membership_file_type, ret, reterr);
}

/* The fingerprint folds the issuer's ACL, but not its committee. */
static bool charter_pins_founder(const struct coa_coalition_file *f)
{
    const struct mk_acl_clause *c;

    if (f->config.ticket_issuer == NULL || f->config.ticket_issuer->acl.clauses.n != 1 ||
        f->issuer.committee.n != 1)
        return false;
    c = f->config.ticket_issuer->acl.clauses.v;
    return c->tag == mk_acl_clause_PeerList &&
           mk_peer_among(&f->issuer.committee.v[0].peer, c->u.peer_list.peers.v,
                         c->u.peer_list.peers.n);
}

static int charter_take_organism(struct membership_charter *c, struct membership_file *ret,
                                 const struct source *s, struct mk_fault *reterr)
{
    const struct coa_notes *notes = &c->coalition.organisms[c->n_organisms];
    const struct mk_str role = c->coalition.config.organisms.v[c->n_organisms].role;
    const char *name = mk_arena_printf(&c->arena, "%.*s" MEMBERSHIP_ORGANISM, (int)role.n, role.p);
    struct coa_organism_file *f = &c->organisms[c->n_organisms++];
    int rv;

    if (!membership_name_is_valid(role) || !mk_str_is(notes->config, name) ||
        notes->committee.n > 0 || notes->operator.some)
        return mk_fault(reterr, MK_EINVALID,
                        MEMBERSHIP_COALITION ": a society's organism has only a role, a stable id "
                                             "and the file ROLE" MEMBERSHIP_ORGANISM);
    rv = charter_take(c, ret, s, name, reterr);
    if (rv == 0)
        rv = coa_disk_parse(f, name, mk_str_bytes(ret->text), reterr);
    if (rv == 0 &&
        (f->notes.committee.n != 1 || !mk_peer_eq(&f->notes.committee.v[0].peer, &c->founder.peer)))
        rv = mk_fault(reterr, MK_EINVALID, "%s: its first committee must be the founder alone",
                      name);
    return rv;
}

static int charter_open(struct membership_charter **ret, const struct source *s,
                        struct mk_fault *reterr)
{
    struct membership_charter *c = mk_alloc(sizeof *c);
    struct membership_file *v = mk_arena_take(&c->arena, (MK_TICKETS_MAX + 1) * sizeof *v);
    const struct coa_coalition_file *f = &c->coalition;
    int rv = charter_take(c, v, s, MEMBERSHIP_COALITION, reterr);

    if (rv == 0)
        rv = coa_coalition_file_parse(&c->coalition, MEMBERSHIP_COALITION, mk_str_bytes(v->text),
                                      NULL, reterr);
    if (rv == 0 && (f->serialised || !charter_pins_founder(f) || f->config.lattices.n > 0 ||
                    f->config.organisms.n == 0 || f->config.organisms.n > MK_TICKETS_MAX ||
                    !membership_name_is_valid(f->config.instance_name)))
        rv = mk_fault(reterr, MK_EINVALID,
                      MEMBERSHIP_COALITION " is not one that `coalition society new` writes");
    if (rv == 0)
        c->founder = f->issuer.committee.v[0];
    while (rv == 0 && c->n_organisms < f->config.organisms.n)
        rv = charter_take_organism(c, &v[1 + c->n_organisms], s, reterr);
    if (rv != 0) {
        membership_charter_free(c);
        return MK_EINVALID;
    }
    c->files = (struct membership_files){v, 1 + c->n_organisms};
    c->digest = mk_hash(mk_encode_in(&c->arena, &membership_files_type, &c->files));
    for (size_t i = 0; i < c->n_organisms; i++) {
        struct coa_organism_ids ids;

        coa_organism_file_ids(&c->organisms[i], &ids);
        c->deployments[i] = ids.organism_id;
        if (mk_str_is(f->config.organisms.v[i].role, "workspace"))
            c->workspace = ids.organism_id;
    }
    coa_coalition_derive(&f->config, &c->ids, NULL);
    *ret = c;
    return 0;
}

int membership_charter_parse(struct membership_charter **ret, const struct membership_files *files,
                             struct mk_fault *reterr)
{
    return charter_open(ret, &(struct source){files}, reterr);
}

int membership_charter_read(struct membership_charter **ret, struct mk_env *loop,
                            const char *folder, struct mk_fault *reterr)
{
    return charter_open(ret, &(struct source){NULL, loop, folder}, reterr);
}

void membership_charter_free(struct membership_charter *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < c->n_organisms; i++)
        coa_organism_file_done(&c->organisms[i]);
    coa_coalition_file_done(&c->coalition);
    mk_arena_done(&c->arena);
    mk_free(c);
}

/* The coalition's file comes last, so it never names one that is missing. */
int membership_charter_write(const struct membership_charter *c, struct mk_env *loop,
                             const char *folder, struct mk_fault *reterr)
{
    struct coa_disk_writer w = {loop, folder, reterr};

    for (size_t i = c->files.n; i-- > 0;) {
        mk_buf_put(&w.text, c->files.v[i].text.p, c->files.v[i].text.n);
        coa_disk_save(&w, 0, c->files.v[i].name.p);
    }
    return w.error;
}

static struct mk_trust charter_trust(const struct membership_charter *c, size_t i)
{
    return mk_trust_join(&c->coalition.organisms[i].trust, &c->organisms[i].notes.trust);
}

bool membership_charter_follows(const struct membership_charter *next,
                                const struct membership_charter *c)
{
    bool same = mk_id_eq(&next->ids.coalition_id, &c->ids.coalition_id) &&
                mk_peer_eq(&next->founder.peer, &c->founder.peer);

    for (size_t i = 0; same && i < c->n_organisms; i++) {
        const struct mk_trust known = charter_trust(c, i), offered = charter_trust(next, i);
        struct coa_organism_ids a, b;

        coa_organism_file_ids(&c->organisms[i], &a);
        coa_organism_file_ids(&next->organisms[i], &b);
        same = mk_id_eq(&a.organism_id, &b.organism_id) && !mk_trust_lowers(&known, &offered);
    }
    return same;
}

bool membership_charter_tolerates_liars(const struct membership_charter *c)
{
    for (size_t i = 0; i < c->n_organisms; i++) {
        if (charter_trust(c, i).rule == MK_TRUST_ALL)
            return false;
    }
    return true;
}

int membership_charter_introduce(const struct membership_charter *c, struct mk_network *n,
                                 struct mk_str nearby, struct mk_fault *reterr)
{
    if (nearby.n > 0)
        mk_network_hint(n, nearby, NULL);
    for (size_t i = 0; i < c->coalition.peers.n; i++)
        mk_network_hint(n, c->coalition.peers.v[i].address, NULL);
    mk_network_hint(n, c->founder.address, NULL);
    return coa_know_issuers(&c->coalition, &c->ids, mk_network_issuers(n), reterr);
}
