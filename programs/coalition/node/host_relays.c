/* host_relays.c - see host_relays.h. */
#include "host_relays.h"
#include "host.h"
#include "host/node_relays.h"
#include "present.h"
#include "target.h"
#include "toml_out.h"

#include <internal/contacts.h>
#include <internal/reach.h>

struct coa_contacts host_relays_parse(const struct relay_words *w, struct mk_arena *a)
{
    struct coa_contacts all = {0};
    struct mk_fault why;

    for (unsigned i = 0; i < w->n; i++) {
        if (coa_relays_add_option(&all, w->v[i], a, &why) != 0)
            wrong_usage("%s", why.text);
    }
    return all;
}

struct coa_contacts host_relays_load(const char *dir, struct mk_arena *a)
{
    return node_relays_read(program_io(), host_path(a, dir, NODE_RELAYS_FILE), a);
}

static int relays_save(const char *path, struct coa_contacts relays, struct mk_arena *a)
{
    struct mk_buf text = {0};

    if (relays.n == 0 && !path_exists(path))
        return 0;
    for (size_t i = 0; i < relays.n; i++)
        mk_buf_printf(&text, "%s\n", relays.v[i].address.p);
    return save_file(path, mk_str_bytes(mk_arena_keep(a, &text)), 0644);
}

int host_relays_save(const char *dir, struct coa_contacts relays, struct mk_arena *a)
{
    return relays_save(host_path(a, dir, NODE_RELAYS_FILE), relays, a);
}

static struct coa_contacts relays_without(struct coa_contacts all, struct coa_contacts gone,
                                          struct mk_arena *a)
{
    struct coa_contact *v = mk_arena_take(a, (all.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < all.n; i++) {
        if (coa_contacts_find(gone, &all.v[i].peer) == NULL)
            v[n++] = all.v[i];
    }
    return (struct coa_contacts){v, n};
}

static int relays_edit(struct mk_buf *io, struct coa_contacts adds, struct coa_contacts drops,
                       struct mk_arena *a)
{
    struct mk_fault why = {{0}};
    struct mk_buf value = {0};
    struct coa_node_file f;
    struct coa_contacts all;

    if (coa_node_file_parse(&f, HOST_CONFIG, mk_buf_bytes(io), &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    all = coa_routes_list(&(struct coa_routes){.relays = adds,
                                               .others = relays_without(f.peers, adds, a),
                                               .dropped = drops},
                          a);
    mk_buf_put_u8(&value, '[');
    for (size_t i = 0; i < all.n; i++)
        coa_toml_put(&value, "%s\"%s\"", i > 0 ? ", " : "", coa_contact_text(&all.v[i], a));
    mk_buf_put_u8(&value, ']');
    coa_node_file_done(&f);
    return host_set_key(io, "peers", mk_arena_keep(a, &value).p);
}

int host_relays_put(struct mk_buf *io, struct coa_contacts relays, struct mk_arena *a)
{
    return relays.n > 0 ? relays_edit(io, relays, (struct coa_contacts){0}, a) : 0;
}

struct coa_contacts host_relays_in_use(const char *config, struct mk_arena *a)
{
    struct coa_contacts all;
    struct present p;

    (void)present_load(program_io(), &p, config, NULL); /* it lists whatever it can read */
    all = node_relays_of(&p, a);
    present_done(&p);
    return all;
}

/* A relay that only other hosts have named can be dropped too, from this node's handshakes. */
static int relays_find_drops(struct coa_contacts *ret, const struct present *p,
                             const struct relay_words *w, struct mk_arena *a)
{
    for (unsigned i = 0; i < w->n; i++) {
        const struct coa_contact *known = NULL;
        struct mk_str word = mk_str_of(w->v[i]);
        struct mk_peer peer;

        if (mk_peer_unhex(&peer, mk_str_cut(&word, '@')) == 0)
            known = coa_contacts_find(p->hosts, &peer);
        if (known == NULL || known->name.n > 0 || coa_relays_add(ret, known->address, a, NULL) != 0)
            return complain(STATUS_CHECK,
                            "--drop-via %s: the node has no such relay; `coalition host address "
                            "NODE` shows its relays",
                            w->v[i]);
    }
    return 0;
}

static int relays_check(const struct present *p, struct coa_contacts next)
{
    if (next.n > COA_RELAYS_MAX)
        return complain(STATUS_CHECK, "a host has at most %u relays; remove one with --drop-via",
                        COA_RELAYS_MAX);
    if (next.n == 0 && mk_str_is(p->generations.node.advertise, MK_ADDRESS_RELAYED))
        return complain(STATUS_CHECK, "nobody could reach this host without a relay, since it has "
                                      "no address; name another one with --via");
    return 0;
}

int host_relays_change(struct mk_buf *io, const char *config, const struct relay_words *adds,
                       const struct relay_words *drops, struct mk_arena *a)
{
    const struct coa_contacts added = host_relays_parse(adds, a);
    const char *dir = target_directory(config);
    struct coa_contacts dropped = {0}, next, former;
    struct present p;
    int status = host_is_service(dir) ? host_become_owner(dir) : 0;

    (void)present_load(program_io(), &p, config, NULL); /* it lists whatever it can read */
    if (status == 0)
        status = host_check_owner(dir, config);
    if (status == 0)
        status = relays_find_drops(&dropped, &p, drops, a);
    next = coa_contacts_merge(added, relays_without(node_relays_of(&p, a), dropped, a), a);
    former = relays_without(coa_contacts_merge(dropped, node_relays_dropped(&p, a), a), added, a);
    if (status == 0)
        status = relays_check(&p, next);
    if (status == 0)
        status = relays_edit(io, next, dropped, a);
    if (status == 0)
        status = host_relays_save(dir, next, a);
    if (status == 0)
        status = relays_save(host_path(a, dir, NODE_DROPPED_RELAYS_FILE), former, a);
    present_done(&p);
    return status;
}

void host_relays_advise(struct coa_contacts relays, const char *what_to_allow)
{
    if (relays.n > 0)
        complain(STATUS_DONE,
                 "Unless it follows this coalition already, each relay's owner runs `coalition "
                 "relay --allow FILE` with %s.",
                 what_to_allow);
}
