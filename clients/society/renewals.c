/* renewals.c - see renewals.h. */
#include "internal.h"

#define NAMES_MAX 50u
#define FILE_MAX (1u << 20)

MK_SEQ_DECLARE(society_renewed_peers, mk_peer)
MK_SEQ_DEFINE(society_renewed_peers, mk_peer, MEMBERSHIP_RECORDS_MAX, 0)
#define SOCIETY_RENEWED_TABLE(F, S) \
    F(S, mk_u64, epoch)             \
    F(S, society_renewed_peers, peers)
MK_STRUCT_DECLARE(society_renewed, SOCIETY_RENEWED_TABLE)
MK_STRUCT_DEFINE(society_renewed, "RenewedMembers", SOCIETY_RENEWED_TABLE)

static struct society_renewed_peers renewals_peers(const struct society_renewals *r)
{
    return (struct society_renewed_peers){(const void *)r->peers.p,
                                          r->peers.n / sizeof(struct mk_peer)};
}

static bool renewals_has(const struct society_renewals *r, const struct mk_peer *member,
                         uint64_t epoch)
{
    const struct society_renewed_peers peers = renewals_peers(r);

    return r->epoch >= epoch && mk_peer_among(member, peers.v, peers.n);
}

void society_renewals_open(struct society_renewals *ret, const struct membership *m)
{
    struct society_renewed stored;
    struct mk_arena a = {0};
    struct mk_bytes bytes;

    if (coa_disk_read(m->loop, &bytes, mk_files_join(&a, m->folder, MK_STR(SOCIETY_RENEWALS)),
                      FILE_MAX, &a, NULL) == 0 &&
        mk_decode(&stored, &society_renewed_type, bytes, &a, NULL) == 0) {
        ret->epoch = stored.epoch;
        mk_buf_put(&ret->peers, stored.peers.v, stored.peers.n * sizeof *stored.peers.v);
    }
    mk_arena_done(&a);
}

/* A member is tied to the hosts only once it has also been sent files that state the trust. */
void society_renewals_note(struct society_node *s, const struct mk_peer *member, uint64_t epoch)
{
    const struct membership_charter *c = s->renewer.m.charter;
    struct society_renewals *r = &s->renewals;
    struct mk_hosted workspace;

    if (epoch <= 1 || !mk_hosted_state(s->o.node, &workspace, &c->workspace) ||
        epoch != workspace.roster->epoch || renewals_has(r, member, epoch) ||
        (mk_roster_has(workspace.roster, &c->founder.peer) &&
         !membership_charter_tolerates_liars(c)))
        return;
    if (epoch != r->epoch || renewals_peers(r).n == MEMBERSHIP_RECORDS_MAX)
        mk_buf_clear(&r->peers);
    r->epoch = epoch;
    r->unsaved = true;
    mk_buf_put(&r->peers, member, sizeof *member);
}

void society_renewals_save(struct society_node *s)
{
    struct society_renewals *r = &s->renewals;
    const struct society_renewed stored = {r->epoch, renewals_peers(r)};
    struct mk_arena a = {0};

    if (r->unsaved)
        r->unsaved =
            mk_files_write(s->o.loop, mk_files_join(&a, s->o.folder, MK_STR(SOCIETY_RENEWALS)),
                           MK_FILES_SECRET, mk_encode_in(&a, &society_renewed_type, &stored),
                           NULL) != 0;
    mk_arena_done(&a);
}

/* Returns how many are behind. */
static size_t renewals_put_names(struct mk_buf *out, const struct membership *m,
                                 const struct membership_list *l)
{
    struct society_renewals known = {0};
    size_t n = 0;

    society_renewals_open(&known, m);
    for (const struct membership_record *x = l->v; x < l->v + l->n; x++) {
        if (x->host || !membership_record_admits(x, society_now_s(m->loop)) ||
            renewals_has(&known, &x->peer.v, m->issuer.roster.epoch))
            continue;
        if (n++ < NAMES_MAX)
            mk_buf_printf(out, "%s%.*s", n > 1 ? ", " : "", SOCIETY_STR(x->name));
    }
    if (n > NAMES_MAX)
        mk_buf_printf(out, " and %zu more", n - NAMES_MAX);
    mk_buf_done(&known.peers);
    return n;
}

void society_renewals_print(struct coa_tool *t, const struct membership *m)
{
    struct membership_list list = {0};
    struct mk_buf names = {0};
    struct mk_fault skipped;
    const char *line;

    if (t->json || m->issuer.roster.epoch <= 1 || !society_is_host(t, m->folder))
        return;
    if (society_list_stored(t, &list, m, &skipped) == 0 &&
        renewals_put_names(&names, m, &list) > 0) {
        coa_tool_note(t,
                      "these members have not renewed here since the hosts last changed, so former "
                      "hosts could mislead them: %s",
                      mk_buf_text(&names));
        line = society_address_text(t, m->folder);
        if (line != NULL)
            coa_tool_note(t,
                          "send their owners this: coalition society address YOUR_DIRECTORY "
                          "--follow %s",
                          line);
    }
    mk_buf_done(&names);
    membership_list_done(&list);
}
