/* up_nodes.c - the processes of a directory of `coalition up`: their keys, ports and node files.
 *
 * Each member, and each replica that a service wants `beside` its committee, has a place
 * DIR/<name>. That is the folder of a node; but a key can live in one process only, so where a key
 * of seats/ has several places, the later ones are files that name the first. */
#include "host/components.h"
#include "up.h"
#include "toml_out.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct place {
    struct place *next;
    struct place *home; /* whose process it runs in; mostly itself */
    const struct part *part;
    const char *name, *role, *settings;
    struct mk_key key;
    uint16_t port;
};

const char *up_place_name(struct up *u, const struct part *p, const char *role, unsigned i)
{
    if (role == NULL)
        return mk_arena_printf(&u->arena, "%s-%u", p->name, i + 1);
    return mk_arena_printf(&u->arena, "%s.%s-%u", p->name, role, i + 1);
}

const char *up_node_file(struct up *u, const char *node, const char *file)
{
    return mk_arena_printf(&u->arena, "%s/%s/%s", u->dir, node, file);
}

/* --- the plan -------------------------------------------------------------------------------- */

static bool nodes_port_is_planned(const struct up *u, uint16_t port)
{
    for (const struct place *x = u->places; x != NULL; x = x->next) {
        if (x->port == port)
            return true;
    }
    return false;
}

/** 0 unless the address is on loopback. address may be NULL. */
static uint16_t nodes_loopback_port(const char *address)
{
    static const char loopback[] = "@127.0.0.1:";
    const char *at = address != NULL ? strstr(address, loopback) : NULL;
    uint64_t port;

    if (at == NULL || parse_u64(&port, at + strlen(loopback), UINT16_MAX) != 0)
        return 0;
    return (uint16_t)port;
}

/** Whether a file states it, also for a member that is not planned yet. */
static bool nodes_port_is_stated(const struct up *u, uint16_t port)
{
    for (const struct part *p = u->parts; p < u->parts + u->n_parts; p++) {
        for (size_t i = 0; i < p->notes->committee.n; i++) {
            if (nodes_loopback_port(p->notes->committee.v[i].address.p) == port)
                return true;
        }
    }
    return false;
}

/** A member that keeps its key also keeps a port on loopback that the file states, so that clients
 * can bind through the user's own file. stated may be NULL. */
static uint16_t nodes_choose_port(struct up *u, const char *stated)
{
    const uint16_t port = nodes_loopback_port(stated);

    if (port != 0) {
        if (!nodes_port_is_planned(u, port) && port_is_free(port))
            return port;
        complain(
            STATUS_DONE,
            "warning: 127.0.0.1:%u is taken, so that member gets another port; bind through %s",
            port, u->dir);
    }
    do
        u->port = free_port(u->port);
    while (u->port != 0 && (nodes_port_is_planned(u, u->port) || nodes_port_is_stated(u, u->port)));
    return u->port;
}

/** Appends a place, with the key of that seat or a new one. */
static int nodes_place_add(struct up *u, struct part *p, const char *role, unsigned i,
                           const char *seat)
{
    struct place *x = mk_arena_take(&u->arena, sizeof *x), **end = &u->places;
    int status;

    *x = (struct place){.home = x, .part = p, .name = up_place_name(u, p, role, i), .role = role};
    status = up_take_key(&x->key, seat);
    for (; *end != NULL; end = &(*end)->next) {
        if (status != 0 || mk_peer_cmp(&(*end)->key.peer, &x->key.peer) != 0)
            continue;
        x->home = (*end)->home;
        if ((*end)->part == p)
            status = complain(STATUS_USAGE, "%s: %s has this key already", seat, (*end)->name);
    }
    *end = x;
    if (x->home == x)
        x->port = nodes_choose_port(
            u, role == NULL && seat != NULL ? p->notes->committee.v[i].address.p : NULL);
    if (role == NULL) {
        p->peers[i] = x->key.peer;
        snprintf(p->addresses[i], sizeof p->addresses[i], "%s@127.0.0.1:%u", MK_HEX(&x->key.peer),
                 x->home->port);
        p->list[i] = mk_str_of(p->addresses[i]);
    }
    return status != 0 ? status : up_find_settings(u, p, seat, &x->settings);
}

/** A peer's bytes and the hex at the head of its address sort alike. */
static int nodes_plan_peer_order(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

static int nodes_plan_address_order(const void *a, const void *b)
{
    return strcmp(a, b);
}

static int nodes_plan_part(struct up *u, struct part *p)
{
    const char *const *role = p->service->beside;
    int status = 0;

    for (unsigned i = 0; status == 0 && i < p->n; i++) {
        const char *seat = NULL;

        if (i < p->notes->committee.n)
            status = up_find_seat(u, p, &p->notes->committee.v[i].peer, &seat);
        if (status == 0)
            status = nodes_place_add(u, p, NULL, i, seat);
    }
    mk_sort(p->peers, p->n, sizeof p->peers[0], nodes_plan_peer_order);
    mk_sort(p->addresses, p->n, sizeof p->addresses[0], nodes_plan_address_order);
    for (unsigned i = 0; i < p->n; i++)
        p->list[i] = mk_str_of(p->addresses[i]);
    for (; role != NULL && *role != NULL; role++) {
        for (unsigned i = 0; status == 0 && (i == 0 || up_role_seat(u, p, *role, i) != NULL); i++)
            status = nodes_place_add(u, p, *role, i, up_role_seat(u, p, *role, i));
    }
    return status;
}

int up_plan_nodes(struct up *u)
{
    const struct part issuer = {"ticket_issuer", .path = u->in.file,
                                .service = &ticket_issuer_service};
    int status = 0;

    u->issues = u->file.config.ticket_issuer != NULL;
    if (u->issues)
        status = up_find_settings(u, &issuer, NULL, &u->issuer_settings);
    for (unsigned i = 0; status == 0 && i < u->n_parts; i++)
        status = nodes_plan_part(u, &u->parts[i]);
    return status;
}

void up_forget_plan(struct up *u)
{
    for (; u->places != NULL; u->places = u->places->next)
        mk_key_done(&u->places->key);
}

/* --- other owners' nodes --------------------------------------------------------------------- */

static size_t nodes_add_outside(struct up *u, struct coa_contacts c)
{
    for (size_t i = 0; i < c.n; i++)
        json_object_set_new_nocheck(u->outside_peers, c.v[i].address.p, json_true());
    return c.n;
}

int up_collect_peers(struct up *u)
{
    u->outside_peers = json_object();
    for (unsigned i = 0; i < u->in.n_peers; i++) {
        struct coa_coalition_file f;
        const int status = load_bindable(&f, u->in.peers[i]);
        size_t n;

        if (status != 0)
            return status;
        n = nodes_add_outside(u, f.peers);
        for (size_t k = 0; f.organisms != NULL && k < f.config.organisms.n; k++)
            n += nodes_add_outside(u, coa_notes_resolve(&f.organisms[k], NULL).committee);
        coa_coalition_file_done(&f);
        if (n == 0)
            return complain(STATUS_USAGE,
                            "--peers: %s has no addresses; ask its owner for a handshake",
                            u->in.peers[i]);
    }
    return 0;
}

/** Returns 1 after a warning, which ends the visits. */
static int nodes_check_outside(struct up *u, const char *node, const struct part *p)
{
    const char *path = up_node_file(u, node, "node.toml"), *address, *text;
    struct mk_bytes bytes;
    json_t *unused;

    if (p == NULL || p->service->driver == NULL || load_kept(&u->arena, path, &bytes, NULL) != 0)
        return 0;
    text = mk_arena_str(&u->arena, mk_bytes_str(bytes)).p;
    json_object_foreach(u->outside_peers, address, unused)
    {
        if (strstr(text, address) != NULL)
            continue;
        complain(STATUS_DONE,
                 "warning: --peers applies only to a new directory; use another --dir, or add %s "
                 "to `peers` in each node file, such as %s",
                 address, path);
        return 1;
    }
    return 0;
}

void up_check_peers(struct up *u)
{
    if (!u->fresh && u->in.n_peers > 0)
        (void)up_each_node(u, nodes_check_outside);
}

/* --- node files ------------------------------------------------------------------------------ */

static void node_end_component(struct mk_buf *b, const char *settings)
{
    if (settings != NULL)
        coa_toml_put(b, ", settings = \"%s\"", settings);
    mk_buf_put_str(b, " }");
}

static void node_put_component(struct mk_buf *b, const struct place *x)
{
    const struct part *p = x->part;

    if (p->organism == NULL)
        coa_toml_put(b, "{ file = \"../local.toml\", component = \"%s\"", p->name);
    else
        coa_toml_put(b, "{ file = \"../%s\"", p->file_name);
    if (!p->service->succeeds_itself)
        coa_toml_put(b, ", deployment = \"../%s\"", p->record);
    if (x->role != NULL)
        coa_toml_put(b, ", replica = true, role = \"%s\"", x->role);
    else if (p->source != NULL)
        coa_toml_put(b, ", source = \"%s\"", p->source);
    node_end_component(b, x->settings);
}

static bool node_runs(const struct place *home, const struct part *p)
{
    for (const struct place *x = home; x != NULL; x = x->next) {
        if (x->home == home && x->part == p)
            return true;
    }
    return false;
}

/** For what it runs, and then, while there is room, for what its drivers may bind. */
static void node_put_tickets(struct up *u, struct mk_buf *b, const struct place *home)
{
    unsigned n = 0;

    for (int own = 1; own >= 0; own--) {
        for (const struct part *p = u->parts; p < u->parts + u->n_parts; p++) {
            if (up_needs_ticket(u, p) && node_runs(home, p) == own && n < MK_TICKETS_MAX)
                coa_toml_put(b, "%s\"%s\"", n++ == 0 ? "tickets = [" : ", ", up_ticket_name(u, p));
        }
    }
    if (n > 0)
        mk_buf_put_str(b, "]\n");
}

/** An organism's driver may bind any other part, also one that is enrolled later. */
static void node_put_peers(struct up *u, struct mk_buf *b, const struct place *home, bool outside)
{
    const char *address;
    json_t *unused;

    mk_buf_put_str(b, "peers = [\n");
    for (const struct place *x = u->places; x != NULL; x = x->next) {
        if (x->home == x && x != home)
            coa_toml_put(b, "    \"%s@127.0.0.1:%u\",\n", MK_HEX(&x->key.peer), x->port);
    }
    for (size_t i = 0; outside && u->file.alone == NULL && i < u->file.peers.n; i++)
        coa_toml_put(b, "    \"%s\",\n", u->file.peers.v[i].address.p);
    json_object_foreach(u->outside_peers, address, unused)
    {
        coa_toml_put(b, "    \"%s\",\n", address);
    }
    mk_buf_put_str(b, "]\n");
}

static void node_put_file(struct up *u, struct mk_buf *b, const struct place *home)
{
    bool binds = false, outside = false, organisms = false;

    coa_toml_put(b, "key = \"node.key\"\nlisten = \"127.0.0.1:%u\"\ndir = \"state\"\n", home->port);
    mk_buf_put_str(b, "releases = \"../releases\"\n");
    node_put_tickets(u, b, home);
    for (const struct place *x = home; x != NULL; x = x->next) {
        if (x->home != home)
            continue;
        mk_buf_put_str(b, x == home ? "components = [" : ",\n              ");
        node_put_component(b, x);
        binds |= x->part->service->driver != NULL;
        outside |= x->part->looks_outside;
        organisms |= x->part->organism != NULL;
    }
    if (u->issues && home->part == &u->parts[0] && home->role == NULL) {
        mk_buf_put_str(
            b, ",\n              { file = \"../local.toml\", component = \"ticket_issuer\"");
        node_end_component(b, u->issuer_settings);
    }
    mk_buf_put_str(b, "]\n");
    if (organisms)
        mk_buf_put_str(b, "coalition = \"../local.toml\"\n");
    if (binds)
        node_put_peers(u, b, home, outside);
    if (u->emulator[0] != '\0')
        coa_toml_put(b,
                     "\n[attest] # an emulator: it proves nothing\nsource = \"emulator\"\n"
                     "emulator = \"%s\"\nroot = \"%s/root.pem\"\ncollateral = \"%s/collateral\"\n",
                     u->emulator, u->emulator, u->emulator);
}

int up_write_nodes(struct up *u)
{
    int status = 0;

    for (const struct place *x = u->places; status == 0 && x != NULL; x = x->next) {
        struct mk_buf b = {0};

        if (x->home != x) {
            mk_buf_printf(&b, "%s\n", x->home->name);
            status = up_put_file(up_below(u, x->name), &b);
            continue;
        }
        status = up_make_dir(up_below(u, x->name));
        if (status == 0)
            status = up_save_key(&x->key, up_node_file(u, x->name, "node.key"));
        if (status == 0) {
            node_put_file(u, &b, x);
            status = up_put_file(up_node_file(u, x->name, "node.toml"), &b);
        }
    }
    return status;
}

/* --- a directory that is there --------------------------------------------------------------- */

/** The node in which a place runs. */
static const char *nodes_place_home(struct up *u, const char *name)
{
    struct mk_bytes text;
    struct stat st;

    if (stat(up_below(u, name), &st) != 0 || !S_ISREG(st.st_mode) ||
        load_kept(&u->arena, up_below(u, name), &text, NULL) != 0 || text.n < 2)
        return name;
    return mk_arena_printf(&u->arena, "%.*s", (int)text.n - 1, (const char *)text.p);
}

int up_each_node(struct up *u, int (*visit)(struct up *u, const char *node, const struct part *p))
{
    int status = 0;

    for (const struct part *p = u->parts; p < u->parts + u->n_parts; p++) {
        for (unsigned i = 0; status == 0 && i < p->n; i++)
            status = visit(u, nodes_place_home(u, up_place_name(u, p, NULL, i)), p);
        for (const char *const *role = p->service->beside; role != NULL && *role != NULL; role++) {
            for (unsigned i = 0; status == 0; i++) {
                const char *name = up_place_name(u, p, *role, i);

                if (!path_exists(up_below(u, name)))
                    break;
                status = visit(u, nodes_place_home(u, name), NULL);
            }
        }
    }
    return status;
}

/** What follows the TOML string at p, which is in either kind of quotes; NULL: there is none. */
static const char *nodes_skip_string(const char *p)
{
    const char quote = *p++;

    if (quote != '"' && quote != '\'')
        return NULL;
    while (*p != quote && *p != '\0')
        p += quote == '"' && p[0] == '\\' && p[1] != '\0' ? 2 : 1;
    return *p == quote ? p + 1 : NULL;
}

/* The file may have been edited by hand, so only that one value is replaced. */
int up_renew_source(struct up *u, const char *node, const struct part *p)
{
    const char *path = up_node_file(u, node, "node.toml"), *text, *before, *from, *to;
    struct mk_buf b = {0};
    struct mk_fault fault;

    if (p == NULL || !p->source_given)
        return 0;
    if (read_file(path, &b, &fault) != 0) {
        mk_buf_done(&b);
        return complain(STATUS_USAGE, "%s", fault.text);
    }
    text = mk_arena_keep(&u->arena, &b).p;
    coa_toml_put(&b, "deployment = \"../%s\", source = ", p->record);
    before = mk_arena_keep(&u->arena, &b).p;
    from = strstr(text, before);
    to = from != NULL ? nodes_skip_string(from + strlen(before)) : NULL;
    if (to == NULL) {
        complain(STATUS_DONE, "warning: %s was edited, so it keeps its own source", path);
        return 0;
    }
    mk_buf_put(&b, text, (size_t)(from - text) + strlen(before));
    coa_toml_put(&b, "\"%s\"", p->source);
    mk_buf_put_str(&b, to);
    return up_put_file(path, &b);
}
