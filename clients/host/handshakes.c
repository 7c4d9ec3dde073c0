/* handshakes.c - see handshakes.h. */
#include "host/handshakes.h"
#include "host/node_relays.h"
#include "host/present.h"
#include "routes.h"

#include <coalition/report.h>
#include <internal/following.h>
#include <internal/present_hosts.h>
#include <mosaik/ticket.h>

#include <string.h>

/* As with a member's config, what restricts its readers is not shown to everybody. */
static bool handshakes_is_public(struct coa_coalition_file *f)
{
    struct coa_coalition_ids ids;
    struct coa_component *v;
    bool is = true;

    coa_coalition_derive(&f->config, &ids, NULL);
    for (size_t i = coa_file_components(f, &ids, &v, &f->arena); i-- > 0;) {
        const struct mk_acl_composition *acl =
            v[i].organism != NULL ? &v[i].organism->config.acl : v[i].reference.acl;

        is &= acl == NULL || !mk_acl_gates_readers(acl);
    }
    return is;
}

/* Only files that owners have passed to each other: those of a rotation, and a handshake's. */
static bool handshakes_was_shared(const struct present_component *c)
{
    return c->release != NULL || strstr(c->stated, HOST_PUBLIC_FOLDER "/") != NULL;
}

static bool handshakes_make(struct host_io *io, struct coa_coalition_file *ret, struct mk_buf *out,
                            const char *path)
{
    struct mk_fault unused;
    struct coa_handshake h;

    if (coa_file_open(ret, path, io->loader, &unused) != 0 || !handshakes_is_public(ret) ||
        coa_handshake_make(&h, path, io->loader, &unused) != 0)
        return false;
    mk_buf_put(out, h.json.p, h.json.n);
    coa_handshake_done(&h);
    return true;
}

/* All hosts must give the same, whenever they joined. */
static void handshakes_put_members(struct present *p, struct mk_buf *io_text,
                                   const struct coa_coalition_file *f)
{
    for (size_t i = 0; f->alone == NULL && i < f->config.organisms.n; i++) {
        const char *path = present_member_file(p, f, i);
        struct coa_coalition_file own = {0};
        struct mk_buf text = {0};

        if (path != NULL && !f->config.organisms.v[i].content_hash.some &&
            handshakes_make(p->generations.io, &own, &text, path) && own.alone != NULL)
            (void)coa_amend_member(io_text,
                                   &(struct coa_amended_member){i, NULL, mk_buf_bytes(&text),
                                                                &own.alone->notes.committee},
                                   &(struct mk_fault){{0}});
        coa_coalition_file_done(&own);
        mk_buf_done(&text);
    }
}

void handshakes_offer(struct host_io *io, struct mk_node *node, const char *config)
{
    struct mk_buf text = {0};
    struct mk_id wanted;
    struct mk_fault unused;
    struct present p;

    if (!mk_node_wants_handshake(node, &wanted))
        return;
    (void)present_load(io, &p, config, NULL); /* node_outline_refresh() has reported any error */
    for (size_t i = 0; i < p.n && text.n == 0; i++) {
        const struct present_component *c = &p.v[i];
        struct coa_coalition_file f = {0};

        if (mk_id_eq(&c->deployment, &wanted) && handshakes_was_shared(c) &&
            handshakes_make(io, &f, &text, c->file)) {
            handshakes_put_members(&p, &text, &f);
            (void)coa_routes_put(&text,
                                 &(struct coa_routes){.others = p.hosts,
                                                      .dropped = node_relays_dropped(&p, &f.arena)},
                                 &unused);
        }
        coa_coalition_file_done(&f);
    }
    mk_node_offer_handshake(node, mk_buf_bytes(&text));
    mk_buf_done(&text);
    present_done(&p);
}
