/* present_view.c - a node's coalition file as commands read it (present.h). */
#include "host/node_relays.h"
#include "node_address.h"
#include "overlay.h"
#include "present.h"
#include "routes.h"

#include <internal/present_hosts.h>
#include <mosaik/text.h>

#include <stdlib.h>
#include <string.h>

struct view_draft {
    struct present *p;
    const struct coa_coalition_file *file;
    struct mk_buf text;
    bool edited;
    struct mk_arena arena;
};

static int view_try_member(struct view_draft *d, struct mk_buf *io_text, size_t index,
                           const char *path)
{
    struct coa_coalition_file own = {0}, result = {0};
    struct coa_amended_member m = {index};
    char absolute[PATH_MAX];
    struct mk_fault why;
    int rv = realpath(path, absolute) != NULL ? load_kept(&d->arena, path, &m.text, &why) : MK_EIO;

    if (rv == 0)
        rv = coa_file_open(&own, path, disk_loader(), &why);
    if (rv == 0 && own.alone == NULL)
        rv = MK_EINVALID;
    if (rv == 0) {
        m.path = absolute;
        m.committee = &own.alone->notes.committee;
        rv = coa_amend_member(io_text, &m, &why);
    }
    if (rv == 0)
        rv = coa_coalition_file_parse(&result, d->p->file, mk_buf_bytes(io_text), disk_loader(),
                                      &why);
    coa_coalition_file_done(&own);
    coa_coalition_file_done(&result);
    return rv;
}

/* A member that the coalition pins to its old content fails the parse, and stays as it is. */
static void view_put_members(struct view_draft *d)
{
    for (size_t i = 0; d->file->alone == NULL && i < d->file->config.organisms.n; i++) {
        const char *path = present_member_file(d->p, d->file, i);
        struct mk_buf text = {0};

        if (path == NULL)
            continue;
        mk_buf_put(&text, d->text.p, d->text.n);
        if (view_try_member(d, &text, i, path) == 0) {
            mk_buf_clear(&d->text);
            mk_buf_put(&d->text, text.p, text.n);
            d->edited = true;
        }
        mk_buf_done(&text);
    }
}

/* The node itself leads to the present rosters, even if no other known host is left. */
static struct coa_contacts view_own_contact(struct view_draft *d)
{
    const struct generations *g = &d->p->generations;
    struct coa_contact *own = mk_arena_take(&d->arena, sizeof *own);
    const char *place = g->node.advertise.p != NULL ? g->node.advertise.p : g->node.listen.p;

    if (!g->peer.some ||
        (g->node.advertise.p == NULL && coa_contacts_find(d->p->hosts, &g->peer.v) != NULL))
        return (struct coa_contacts){0};
    place = mk_arena_printf(&d->arena, "%s@%s", MK_HEX(&g->peer.v),
                            node_local_address(&d->arena, place));
    if (coa_contact_parse(own, mk_str_of(place), NULL) != 0)
        return (struct coa_contacts){0};
    return (struct coa_contacts){own, 1};
}

static bool view_has(struct coa_contacts list, const struct coa_contact *c)
{
    const struct coa_contact *same = coa_contacts_find(list, &c->peer);

    return same != NULL && mk_str_eq(same->address, c->address) && mk_str_eq(same->name, c->name);
}

/** A copy with the names that the directory has. */
static struct coa_contacts view_named(struct view_draft *d, struct coa_contacts all)
{
    struct coa_contact *v = mk_arena_take(&d->arena, (all.n + 1) * sizeof *v);

    for (size_t i = 0; i < all.n; i++) {
        const struct coa_contact *known = coa_contacts_find(d->p->hosts, &all.v[i].peer);

        v[i] = all.v[i];
        v[i].name = known != NULL ? known->name : (struct mk_str){0};
    }
    return (struct coa_contacts){v, all.n};
}

static void view_put_peers(struct view_draft *d)
{
    const struct coa_contacts stated = coa_file_contacts(d->file, &d->arena);
    const struct coa_contacts own = d->file->alone != NULL ? d->file->alone->peers : d->file->peers;
    struct coa_routes routes = {
        .others = view_named(d, coa_contacts_merge(view_own_contact(d), d->p->later, &d->arena)),
        .dropped = node_relays_dropped(d->p, &d->arena)};
    bool is_news = routes.dropped.n > 0;

    routes.hosts = coa_routes_list(&routes, &d->arena);
    routes.others = view_named(d, own);
    for (size_t i = 0; i < routes.hosts.n; i++)
        is_news |= !view_has(stated, &routes.hosts.v[i]);
    if (is_news && coa_routes_put(&d->text, &routes, &(struct mk_fault){{0}}) == 0)
        d->edited = true;
}

const char *present_view(struct present *p)
{
    struct view_draft d = {p, p->opened_file};
    const char *path = p->file;

    if (d.file == NULL || d.file->serialised || d.file->lattice != NULL ||
        read_file(path, &d.text, NULL) != 0) {
        mk_buf_done(&d.text);
        return path;
    }
    view_put_members(&d);
    view_put_peers(&d);
    if (d.edited)
        path = coa_overlay_add(path, mk_buf_bytes(&d.text));
    mk_buf_done(&d.text);
    mk_arena_done(&d.arena);
    return path;
}
