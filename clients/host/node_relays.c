/* node_relays.c - see node_relays.h. */
#include "host/node_relays.h"
#include "routes.h"

#include <coalition/bind.h>
#include <mosaik/text.h>

struct coa_contacts node_relays_read(struct host_io *io, const char *path, struct mk_arena *a)
{
    struct coa_contacts all = {0};
    struct mk_buf text = {0};

    if (io_has(io, path))
        (void)io_read(io, path, &text, NULL); /* an unreadable file names no relay */
    for (struct mk_str rest = mk_buf_str(&text); rest.n > 0;)
        (void)coa_relays_add(&all, mk_str_trim(mk_str_cut(&rest, '\n')), a, NULL);
    mk_buf_done(&text);
    return all;
}

static bool relays_is_host(const struct present *p, const struct mk_peer *peer, struct mk_arena *a)
{
    const struct coa_contact *known = coa_contacts_find(p->hosts, peer);
    bool is = known != NULL && known->name.n > 0;
    struct coa_coalition_ids ids;
    struct coa_component *v;

    for (size_t i = 0; i < p->n; i++)
        is |= mk_roster_has(&p->v[i].reference.roster, peer);
    if (is || p->opened_file == NULL)
        return is;
    coa_coalition_derive(&p->opened_file->config, &ids, NULL);
    for (size_t i = coa_file_components(p->opened_file, &ids, &v, a); i-- > 0;)
        is |= mk_roster_has(&v[i].reference.roster, peer);
    return is;
}

struct coa_contacts node_relays_of(const struct present *p, struct mk_arena *a)
{
    const struct coa_contacts stated = p->generations.node.peers;
    struct coa_contacts all = {0};

    for (size_t i = 0; i < stated.n && all.n < COA_RELAYS_MAX; i++) {
        if (!relays_is_host(p, &stated.v[i].peer, a))
            (void)coa_relays_add(&all, stated.v[i].address, a, NULL);
    }
    return all;
}

struct coa_contacts node_relays_dropped(const struct present *p, struct mk_arena *a)
{
    if (p->generations.config == NULL)
        return (struct coa_contacts){0};
    return node_relays_read(
        p->generations.io,
        mk_files_beside(a, p->generations.config, MK_STR(NODE_DROPPED_RELAYS_FILE)), a);
}
