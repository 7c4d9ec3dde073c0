/* membership.c - see membership.h. */
#include "membership/membership.h"

#include <internal/bond_hosts.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>

MK_STRUCT_DEFINE(membership_state, "Membership", MEMBERSHIP_STATE_TABLE)
MK_STRUCT_DEFINE(membership_lease, "MembershipLease", MEMBERSHIP_LEASE_TABLE)

int membership_json_read(struct mk_env *loop, void *ret, const struct mk_type *type,
                         const char *path, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_bytes text;
    const int rv = coa_disk_read(loop, &text, path, COA_FILE_MAX, a, reterr);

    return rv != 0 ? rv : coa_read_json(ret, type, path, mk_bytes_str(text), a, reterr);
}

int membership_json_write(struct mk_env *loop, const char *path, const struct mk_type *type,
                          const void *value, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv;

    mk_print_json(&text, type, value);
    mk_buf_put_u8(&text, '\n');
    rv = mk_files_write(loop, path, MK_FILES_SECRET, mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    return rv;
}

/* --- the folder ------------------------------------------------------------------------------- */

const char *membership_ticket_path(const struct membership *m, size_t i, struct mk_arena *a)
{
    const struct mk_str role = m->charter->coalition.config.organisms.v[i].role;

    return mk_arena_printf(a, "%s/tickets/%.*s.ticket", m->folder, (int)role.n, role.p);
}

static void membership_read_tickets(struct membership *m)
{
    bool alike = true;

    for (size_t i = 0; i < m->charter->n_organisms; i++) {
        struct mk_bytes *ticket = &m->tickets[m->n_tickets];
        struct mk_claims c;

        if (coa_disk_read(m->loop, ticket, membership_ticket_path(m, i, &m->arena), MK_TICKET_MAX,
                          &m->arena, NULL) != 0 ||
            !mk_ticket_claims(&c, *ticket))
            continue;
        alike &= m->n_tickets++ == 0 || (c.iat == m->iat && c.exp == m->exp);
        m->iat = c.iat;
        m->exp = c.exp;
        m->may_write |= c.write;
    }
    if (!alike || m->n_tickets < m->charter->n_organisms)
        m->iat = m->exp = 0;
}

int membership_read(struct membership *m, struct mk_env *loop, const char *folder,
                    struct mk_fault *reterr)
{
    struct membership fresh = {loop, folder};
    const char *roster = mk_files_join(&fresh.arena, folder, MK_STR(MEMBERSHIP_ROSTER));
    const char *lease = mk_files_join(&fresh.arena, folder, MK_STR(MEMBERSHIP_LEASE));
    int rv = membership_json_read(loop, &fresh.state, &membership_state_type,
                                  mk_files_join(&fresh.arena, folder, MK_STR(MEMBERSHIP_STATE)),
                                  &fresh.arena, reterr);

    if (rv == 0)
        rv = membership_charter_read(&fresh.charter, loop, folder, reterr);
    if (rv == 0 && mk_files_exists(loop, roster, 0))
        rv = membership_json_read(loop, &fresh.issuer, &membership_issuer_type, roster,
                                  &fresh.arena, reterr);
    if (rv == 0 && mk_files_exists(loop, lease, 0))
        rv = membership_json_read(loop, &fresh.lease, &membership_lease_type, lease, &fresh.arena,
                                  reterr);
    if (rv != 0) {
        membership_done(&fresh);
        return rv;
    }
    membership_read_tickets(&fresh);
    membership_done(m);
    *m = fresh;
    return 0;
}

void membership_done(struct membership *m)
{
    membership_charter_free(m->charter);
    mk_arena_done(&m->arena);
    *m = (struct membership){0};
}

int membership_write_state(const struct membership *m, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv =
        membership_json_write(m->loop, mk_files_join(&a, m->folder, MK_STR(MEMBERSHIP_STATE)),
                              &membership_state_type, &m->state, reterr);

    for (size_t i = 0;
         m->state.status.standing != membership_standing_Member && i < m->charter->n_organisms; i++)
        mk_files_remove(m->loop, membership_ticket_path(m, i, &a), 0);
    mk_arena_done(&a);
    return rv;
}

void membership_require_hosts(const struct membership *m, struct mk_network *n)
{
    for (size_t i = 0; i < m->charter->n_organisms; i++) {
        const struct mk_peers hosts = coa_later_hosts(&m->charter->organisms[i], &m->issuer.roster);

        if (hosts.n > 0)
            mk_network_require_hosts(n, &m->charter->deployments[i], hosts);
    }
}

const char *membership_explain(const struct membership *m, char out[MK_FAULT_MAX])
{
    const struct membership_status *s = &m->state.status;
    const struct mk_str society = m->charter->coalition.config.instance_name;
    const bool dated = s->standing != membership_standing_Unknown;
    char date[MK_DATE_TEXT];

    snprintf(out, MK_FAULT_MAX, "%.*s %s the society %.*s%s%s; %s", (int)m->state.name.n,
             m->state.name.p,
             s->standing == membership_standing_Removed ? "was removed from"
             : s->standing == membership_standing_Left  ? "left"
             : s->standing == membership_standing_Ended ? "reached the end of its time in"
                                                        : "is not known to the issuer of",
             (int)society.n, society.p, dated ? " at " : "",
             dated ? mk_date_text(s->since_s, date) : "",
             m->lease.lease_s != 0 ? "a job joins again with a new directory"
             : s->standing == membership_standing_Ended
                 ? "an admin can extend that"
                 : "only a new invitation from an admin lets it in again");
    return out;
}

const char *membership_notice(const struct membership *m, char out[MK_FAULT_MAX])
{
    const struct membership_status *s = &m->state.status;
    char date[MK_DATE_TEXT];

    if (s->standing != membership_standing_Member || s->until_s == 0 || m->lease.lease_s != 0 ||
        s->until_s > mk_wall_ms(m->loop) / 1000 + MEMBERSHIP_NOTICE_S)
        return NULL;
    snprintf(out, MK_FAULT_MAX,
             "the membership lasts only until %s; the agent's owner can ask an admin to run "
             "`coalition society invite DIR --name %.*s --extend`",
             mk_date_text(s->until_s, date), (int)m->state.name.n, m->state.name.p);
    return out;
}

/* --- keeping the answer ----------------------------------------------------------------------- */

static int membership_keep_files(const struct membership *m, const struct membership_files *files,
                                 struct mk_fault *reterr)
{
    struct membership_charter *next = NULL;
    int rv = membership_charter_parse(&next, files, NULL);

    if (rv != 0 || !membership_charter_follows(next, m->charter))
        rv = mk_fault(reterr, MK_EIDENTITY,
                      "the issuer sent files of another society, or with less trust; the present "
                      "ones stay");
    if (rv == 0)
        rv = membership_charter_write(next, m->loop, m->folder, reterr);
    membership_charter_free(next);
    return rv;
}

int membership_keep_roster(struct membership *m, const struct membership_call *c,
                           struct mk_fault *reterr)
{
    struct membership_issuer stored;
    const char *path;

    if (c->issuer.roster.epoch <= mk_max(1, m->issuer.roster.epoch))
        return 0;
    path = mk_files_join(&m->arena, m->folder, MK_STR(MEMBERSHIP_ROSTER));
    /* Another command may have stored a later one during the call. */
    if (membership_json_read(m->loop, &stored, &membership_issuer_type, path, &m->arena, NULL) ==
            0 &&
        mk_id_eq(&stored.roster.deployment, &c->issuer.roster.deployment) &&
        stored.roster.epoch >= c->issuer.roster.epoch) {
        m->issuer = stored;
        return 0;
    }
    mk_datum_copy(&m->issuer, &membership_issuer_type, &c->issuer, &m->arena);
    return membership_json_write(m->loop, path, &membership_issuer_type, &m->issuer, reterr);
}

/* The hosts may not agree on their own list just now. */
static struct membership_status membership_next_status(const struct membership *m,
                                                       const struct membership_call *c)
{
    struct membership_status next = c->answer.status;

    if (next.standing == membership_standing_Member && next.hosts.n == 0)
        next.hosts = m->state.status.hosts;
    return next;
}

int membership_keep(struct membership *m, const struct membership_call *c, struct mk_fault *reterr)
{
    const struct mk_granted_tickets *tickets = &c->granted.tickets;
    const struct membership_status status = membership_next_status(m, c);
    struct mk_arena a = {0};
    const bool news = !mk_bytes_eq(mk_encode_in(&a, &membership_status_type, &m->state.status),
                                   mk_encode_in(&a, &membership_status_type, &status));
    int rv = membership_keep_roster(m, c, reterr), kept;

    for (size_t i = 0; rv == 0 && i < mk_min(tickets->n, m->charter->n_organisms); i++)
        rv = mk_files_write(m->loop, membership_ticket_path(m, i, &a), MK_FILES_SECRET,
                            tickets->v[i], reterr);
    mk_arena_done(&a);
    mk_datum_copy(&m->state.status, &membership_status_type, &status, &m->arena);
    if (rv == 0 && c->answer.files.n > 0)
        rv = membership_keep_files(m, &c->answer.files, reterr);
    kept = news ? membership_write_state(m, rv == 0 ? reterr : NULL) : 0;
    if (kept == 0)
        kept = membership_read(m, m->loop, m->folder, rv == 0 ? reterr : NULL);
    return rv != 0 ? rv : kept;
}
