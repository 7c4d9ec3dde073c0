/* seats.c - a host keeps the hosts' addresses and the committees' trust in its public files.
 *
 * Members take only files on which a quorum agrees, so the text depends on nothing local. */
#include "internal.h"
#include "toml_out.h"

/* A copy of a file whose keys before its first table lack those that begin with `drop`, and end
 * with `lines` instead. */
static struct mk_str seats_edit(struct mk_str text, const char *drop, struct mk_buf *lines,
                                struct mk_arena *a)
{
    struct mk_buf out = {0};

    for (struct mk_str rest = text; rest.p != NULL && rest.n > 0 && rest.p[0] != '[';) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        if (line.n > 0 && !mk_str_starts(line, drop))
            mk_buf_printf(&out, "%.*s\n", SOCIETY_STR(line));
        text = rest;
    }
    mk_buf_printf(&out, "%s\n%.*s", mk_buf_text(lines), (int)text.n, text.p != NULL ? text.p : "");
    mk_buf_done(lines);
    return mk_arena_keep(a, &out);
}

/* Members learn the hosts and the trust from these files, with their next renewal. */
static int seats_note_files(struct society_node *s, const struct mk_hosted *v, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    struct membership *m = &s->renewer.m;
    const struct membership_hosts hosts = membership_list_hosts(&s->view.list, a);
    struct membership_file *files =
        mk_arena_copy(a, m->charter->files.v, m->charter->files.n * sizeof *files);
    const bool tolerated = membership_charter_tolerates_liars(m->charter);
    struct membership_charter *next = NULL;
    struct mk_buf lines = {0};
    int rv;

    mk_buf_put_str(&lines, "peers = [");
    for (const struct membership_host *h = hosts.v; h < hosts.v + hosts.n; h++) {
        mk_buf_put_str(&lines, h > hosts.v ? ", " : "");
        if (mk_peer_eq(&h->peer, &m->charter->founder.peer))
            coa_toml_put(&lines, "\"%s\"", m->charter->founder.address.p);
        else
            coa_toml_put(&lines, "\"%s@%s\"", MK_HEX(&h->peer), mk_arena_str(a, h->address).p);
    }
    mk_buf_put_str(&lines, "]\n");
    files->text = seats_edit(files->text, "peers", &lines, a);
    for (size_t i = 0; i < m->charter->n_organisms; i++) {
        if (v[i].trust.rule <= m->charter->organisms[i].notes.trust.rule)
            continue;
        mk_trust_put_toml(&lines, &v[i].trust);
        files[1 + i].text = seats_edit(files[1 + i].text, "trust", &lines, a);
    }
    rv = membership_charter_parse(&next, &(struct membership_files){files, m->charter->files.n},
                                  reterr);
    if (rv == 0 && !mk_id_eq(&next->digest, &m->charter->digest)) {
        rv = membership_charter_write(next, m->loop, m->folder, reterr);
        if (rv == 0)
            rv = membership_read(m, m->loop, m->folder, reterr);
    }
    if (!tolerated && membership_charter_tolerates_liars(m->charter))
        society_tell(s, "The society has taken trust = \"majority\": no host can forge alone.");
    membership_charter_free(next);
    return rv;
}

int society_seats_work(struct society_node *s, struct mk_fault *reterr)
{
    const struct membership_charter *c = s->renewer.m.charter;
    struct mk_hosted v[MK_TICKETS_MAX];
    struct mk_arena a = {0};
    size_t hosts = 0;
    int rv;

    for (size_t i = 0; i < s->view.list.n; i++)
        hosts += s->view.list.v[i].host;
    for (size_t i = 0; i < c->n_organisms; i++) {
        if (!mk_hosted_state(s->o.node, &v[i], &c->deployments[i]))
            return 0;
    }
    if (hosts < 2 || (s->o.signer == NULL && !s->view.by_quorum))
        return 0;
    rv = seats_note_files(s, v, &a, reterr);
    mk_arena_done(&a);
    return rv;
}
