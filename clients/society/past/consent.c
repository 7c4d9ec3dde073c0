/* consent.c - changes of hosts under majority trust, while one of them runs release 0.3.0.
 *
 * The member list is then still the founder's, who can only propose. Each other host signs a roster
 * if its owner has agreed to that host's coming or going, and sends the signature with its renewal.
 */
#include "society/internal.h"

#include <string.h>

static const char *consent_path(struct mk_arena *a, const char *folder, const struct mk_peer *peer,
                                bool seat)
{
    return mk_arena_printf(a, "%s/consent/%s-%s", folder, seat ? "add" : "remove", MK_HEX(peer));
}

static const struct membership_host *consent_host(const struct membership_hosts *hosts,
                                                  const struct mk_peer *peer)
{
    for (size_t i = 0; i < hosts->n; i++) {
        if (mk_peer_eq(&hosts->v[i].peer, peer))
            return &hosts->v[i];
    }
    return NULL;
}

/* Has the owner agreed for each peer of `in` that `out` lacks? Else it is asked, in `ask`. */
static bool consent_is_given(struct society_node *s, struct mk_buf *ask, const struct mk_roster *in,
                             const struct mk_roster *out, bool seat)
{
    for (const struct mk_peer *p = in->peers.v; p < in->peers.v + in->peers.n; p++) {
        const struct membership_host *h = consent_host(&s->renewer.m.state.status.hosts, p);
        const char *line;

        if (mk_roster_has(out, p) ||
            door_path_exists(consent_path(&s->seats_arena, s->o.folder, p, seat)))
            continue;
        if (h == NULL)
            return false;
        line = mk_arena_printf(&s->seats_arena,
                               "The founder proposes that %.*s %s. To agree:\n"
                               "  coalition society %s %s %s%.*s%s\n",
                               SOCIETY_STR(h->name), seat ? "gets a seat" : "loses its seat",
                               seat ? "add-host" : "remove",
                               society_quote(&s->seats_arena, s->o.folder), seat ? "--name " : "",
                               SOCIETY_STR(h->name), seat ? "" : " --host");
        if (strstr(mk_buf_text(ask), line) == NULL)
            mk_buf_put_str(ask, line);
        return false;
    }
    return true;
}

/* Consent is for one change, so a host that lost its seat does not get it back by an old one. */
static void consent_spend(struct society_node *s)
{
    const struct membership_hosts *hosts = &s->renewer.m.state.status.hosts;

    for (const struct membership_host *h = hosts->v; h < hosts->v + hosts->n; h++) {
        if (h->seated && h->wanted)
            mk_files_remove(s->o.loop, consent_path(&s->seats_arena, s->o.folder, &h->peer, true),
                            0);
    }
}

/* The next roster names the hash of the present one, so a signature over a false `present` is of no
 * use. */
void society_seats_sign(struct society_node *s, const struct membership_proposals *proposals)
{
    struct membership_consent *v;
    struct mk_buf ask = {0};
    struct mk_id told;
    size_t n = 0;

    mk_arena_done(&s->seats_arena);
    consent_spend(s);
    v = mk_arena_take(&s->seats_arena, (proposals->n + 1) * sizeof *v);
    for (size_t i = 0; i < proposals->n; i++) {
        const struct membership_proposal *p = &proposals->v[i];
        const struct mk_id present = mk_roster_id(&p->present);
        struct mk_buf message = {0};

        if (!mk_id_eq(&present, &p->next.previous) ||
            !mk_roster_has(&p->present, &s->o.key->peer) ||
            !consent_is_given(s, &ask, &p->next, &p->present, true) ||
            !consent_is_given(s, &ask, &p->present, &p->next, false))
            continue;
        mk_proposal_message(&message, &p->next);
        v[n].roster = mk_roster_id(&p->next);
        mk_sign(s->o.key, mk_buf_bytes(&message), &v[n++].signature);
        mk_buf_done(&message);
    }
    s->renewer.consents = (struct membership_consents){v, n};
    told = mk_hash(mk_buf_bytes(&ask));
    if (!mk_id_eq(&told, &s->told))
        mk_buf_put(&s->news, ask.p, ask.n);
    s->told = told;
    mk_buf_done(&ask);
}

int society_consent(struct coa_tool *t, const struct membership *m, struct mk_str name, bool seat)
{
    const struct membership_hosts *hosts = &m->state.status.hosts;
    const struct membership_host *h = hosts->v;
    struct mk_fault fault;
    int rv;

    while (h < hosts->v + hosts->n &&
           !(h->name.n == name.n && strncasecmp(h->name.p, name.p, name.n) == 0))
        h++;
    if (h == hosts->v + hosts->n)
        return coa_tool_error(t, MK_ENOTFOUND, "this host knows no host %s; %s", name.p,
                              seat ? "the founder invites the host first, its owner accepts, and "
                                     "your own host must be running to hear of it"
                                   : "only the founder removes agents");
    mk_files_remove(t->loop, consent_path(&t->arena, m->folder, &h->peer, !seat), 0);
    rv = mk_files_write(t->loop, consent_path(&t->arena, m->folder, &h->peer, seat), 0,
                        mk_str_bytes(h->name), &fault);
    if (rv == 0 && t->json)
        web_print(t, society_host_row(h));
    else if (rv == 0)
        coa_tool_print(
            t,
            "You agree that %s (key %.16s, at %.*s) %s.\nThat happens once the founder "
            "and a majority of the hosts agree; `coalition society members %s` shows it.",
            name.p, MK_HEX(&h->peer), SOCIETY_STR(h->address),
            seat ? "gets a seat" : "loses its seat", society_quote(&t->arena, m->folder));
    return coa_tool_fail(t, rv, &fault);
}
