/* contacts.c - lists of contacts in a society's files; see contacts.h. */
#include "internal.h"
#include "place.h"

void society_peers_add(struct society_peers *p, struct mk_str contact)
{
    for (size_t i = 0; i < p->n; i++) {
        if (mk_str_eq(p->v[i].address, contact))
            return;
    }
    if (p->n < SOCIETY_CONTACTS_MAX && coa_contact_parse(&p->v[p->n], contact, NULL) == 0)
        p->n++;
}

/* A valid contact has nothing that TOML would escape. */
void society_peers_put(struct mk_buf *out, const struct society_peers *p)
{
    mk_buf_put_str(out, "peers = [");
    for (size_t i = 0; i < p->n; i++)
        mk_buf_printf(out, "%s\"%.*s\"", i > 0 ? ", " : "", SOCIETY_STR(p->v[i].address));
    mk_buf_put_str(out, "]\n");
}

struct mk_str society_edit(struct mk_str text, const char *drop, struct mk_buf *lines,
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

static struct mk_str contacts_set_committee(struct mk_str text, struct mk_str founder,
                                            struct mk_arena *a)
{
    struct mk_buf out = {0};

    while (text.n > 0) {
        const struct mk_str line = mk_str_cut(&text, '\n');

        if (mk_str_starts(line, "committee = [\""))
            mk_buf_printf(&out, "committee = [\"%.*s\"]\n", SOCIETY_STR(founder));
        else
            mk_buf_printf(&out, "%.*s\n", SOCIETY_STR(line));
    }
    return mk_arena_keep(a, &out);
}

struct membership_file *society_files_with(const struct membership_charter *c,
                                           const struct society_peers *p, struct mk_arena *a)
{
    struct membership_file *files = mk_arena_copy(a, c->files.v, c->files.n * sizeof *files);
    struct mk_buf line = {0};
    size_t k = 0;

    society_peers_put(&line, p);
    files->text = society_edit(files->text, "peers", &line, a);
    while (k < p->n && !mk_peer_eq(&p->v[k].peer, &c->founder.peer))
        k++;
    if (k < p->n)
        society_files_set_founder(files, c->files.n, p->v[k].address, a);
    return files;
}

void society_files_set_founder(struct membership_file *files, size_t n, struct mk_str contact,
                               struct mk_arena *a)
{
    for (size_t i = 0; i < n; i++)
        files[i].text = contacts_set_committee(files[i].text, contact, a);
}

int society_learn_contacts(struct membership_charter **io, struct coa_contacts more,
                           struct mk_fault *reterr)
{
    struct membership_charter *c = *io;
    struct society_peers all = {0};
    int rv;

    for (size_t i = 0; i < more.n; i++)
        society_peers_add(&all, more.v[i].address);
    society_peers_add(&all, c->founder.address);
    for (size_t i = 0; i < c->coalition.peers.n; i++)
        society_peers_add(&all, c->coalition.peers.v[i].address);
    rv = membership_charter_parse(
        io, &(struct membership_files){society_files_with(c, &all, &c->arena), c->files.n}, reterr);
    if (rv == 0)
        membership_charter_free(c);
    return rv;
}

const struct membership_host *society_unknown_host(const struct membership_charter *c,
                                                   const struct membership_hosts *hosts)
{
    for (size_t i = 0; i < hosts->n; i++) {
        bool known = mk_peer_eq(&hosts->v[i].peer, &c->founder.peer);

        for (size_t k = 0; k < c->coalition.peers.n; k++)
            known |= mk_peer_eq(&hosts->v[i].peer, &c->coalition.peers.v[k].peer);
        if (!known)
            return &hosts->v[i];
    }
    return NULL;
}

struct membership_move society_move_of(const struct coa_node_file *f, const struct mk_peer *self,
                                       struct mk_arena *a)
{
    struct mk_str *routes = mk_arena_take(a, MEMBERSHIP_ADDRESSES_MAX * sizeof *routes);
    struct society_peers all = {0};

    for (size_t i = 0; i < mk_min(f->n_addresses, MEMBERSHIP_ADDRESSES_MAX - SOCIETY_RELAYS_MAX);
         i++) {
        if (!coa_place_is_wildcard(f->addresses[i].p))
            society_peers_add(
                &all, mk_str_of(mk_arena_printf(a, "%s@%s", MK_HEX(self), f->addresses[i].p)));
    }
    if (all.n == 0)
        return (struct membership_move){0};
    for (size_t i = 0; i < mk_min(f->peers.n, SOCIETY_RELAYS_MAX); i++)
        society_peers_add(&all, f->peers.v[i].address);
    for (size_t i = 0; i < all.n; i++)
        routes[i] = mk_arena_str(a, all.v[i].address);
    return (struct membership_move){mk_str_of(routes->p + MK_ID_HEX), {routes, all.n}};
}
