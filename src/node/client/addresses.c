/* addresses.c - see addresses.h.
 *
 *     addresses/<id>         pc of the addresses in the member's last entry
 *     addresses/later-<id>   the peer ids of a later deployment's members
 *
 * The folder is in the loop's directory, or else in the user's state. Only the member can sign its
 * entry, and a dial insists on its key, so a wrong or damaged file costs only a failed attempt.
 * Nothing is stored for a member that has always been where the caller's file says.
 *
 * The id covers that file's folder and its address for the member. A copy of a deployment that was
 * given other addresses thus does not lead to the original, which has the same keys. */
#include "node/client/addresses.h"

#include "discovery/recall.h"
#include "discovery/record.h"
#include "env/shared.h"

#include <mosaik/files.h>
#include <mosaik/text.h>

/* A write blocks for a sync, and a member can sign new addresses as often as it likes. */
#define ADDRESSES_PAUSE_NS (10 * MK_S)
#define ADDRESSES_FREE_WRITES 8u /* of one member, before the pauses begin */

struct last_address {
    struct mk_list node;
    struct mk_id id;
    struct mk_peer peer;
    struct mk_buf last; /* pc of its addresses; at first the stored ones, or else the hint */
    bool learned;       /* they are not just the hint */
    bool unsaved;
    uint64_t n_writes;
    uint64_t pause_ns; /* it is not written before then */
};

struct mk_address_book {
    struct mk_network *network;
    struct mk_list members;
    struct mk_timer save;
};

static const char *addresses_path(const struct mk_env *e, const struct last_address *m,
                                  struct mk_arena *a)
{
    const char *name = mk_arena_printf(a, "addresses/%s", MK_HEX(&m->id));

    return mk_files_join(a, mk_env_user_state(e), mk_str_of(name));
}

static void addresses_load(struct mk_env *e, struct last_address *m, struct mk_str hint)
{
    struct mk_arena a = {0};
    const char *path = addresses_path(e, m, &a);
    const int rv = mk_env_user_state(e) != NULL
                       ? mk_files_read(e, &m->last, path, 0, MK_DISCOVERY_ENTRY_MAX, NULL)
                       : mk_file_load(e, path, MK_DISCOVERY_ENTRY_MAX, &m->last);

    m->learned = rv == 0;
    if (rv != 0) {
        mk_buf_clear(&m->last);
        mk_encode(&m->last, &mk_entry_addresses_type, &(struct mk_entry_addresses){&hint, 1});
    }
    mk_arena_done(&a);
}

static bool addresses_store(struct mk_env *e, const struct last_address *m)
{
    struct mk_arena a = {0};
    const char *path = addresses_path(e, m, &a);
    const bool stored = mk_env_user_state(e) != NULL
                            ? mk_files_write(e, path, 0, mk_buf_bytes(&m->last), NULL) == 0
                            : mk_mkdir(e, "addresses") == 0 && mk_dir_sync(e, "") == 0 &&
                                  mk_file_store(e, path, mk_buf_bytes(&m->last)) == 0;

    mk_arena_done(&a);
    return stored;
}

static void addresses_save_cb(struct mk_timer *t)
{
    struct mk_address_book *all = mk_container_of(t, struct mk_address_book, save);
    struct mk_env *e = all->network->env;
    uint64_t next_ns = UINT64_MAX;

    mk_list_each_of (struct last_address, m, &all->members, node) {
        if (m->unsaved && mk_now(e) >= m->pause_ns) {
            m->unsaved = !addresses_store(e, m);
            if (m->unsaved || ++m->n_writes >= ADDRESSES_FREE_WRITES)
                m->pause_ns = mk_now(e) + ADDRESSES_PAUSE_NS;
        }
        if (m->unsaved)
            next_ns = mk_min(next_ns, m->pause_ns);
    }
    if (next_ns != UINT64_MAX)
        mk_timer_start(e, t, next_ns);
}

/* None if the file was damaged. Lent from m and a. */
static struct mk_entry_addresses addresses_decode(const struct last_address *m, struct mk_arena *a)
{
    struct mk_entry_addresses last;
    bool valid = mk_decode(&last, &mk_entry_addresses_type, mk_buf_bytes(&m->last), a, NULL) == 0;

    for (size_t i = 0; valid && i < last.n; i++)
        valid = mk_record_address_valid(last.v[i]);
    return valid ? last : (struct mk_entry_addresses){0};
}

static void addresses_dial(struct mk_network *n, const struct last_address *m)
{
    struct mk_buf texts = {0};
    struct mk_arena a = {0};
    const struct mk_entry_addresses last = addresses_decode(m, &a);

    for (size_t i = 0; i < last.n; i++) {
        mk_buf_put(&texts, last.v[i].p, last.v[i].n);
        mk_buf_put_u8(&texts, 0);
    }
    if (texts.n > 0)
        mk_discovery_recall(n->discovery, &m->peer, mk_buf_bytes(&texts));
    mk_buf_done(&texts);
    mk_arena_done(&a);
}

/* Returns whether the member's entry has other addresses. */
static bool addresses_refresh(struct mk_network *n, struct last_address *m)
{
    struct mk_peer_entry entry;
    struct mk_buf pc = {0};
    bool moved;

    if (mk_discovery_entry(n->discovery, &entry, &m->peer) != 0 || entry.addresses.n == 0)
        return false;
    mk_encode(&pc, &mk_entry_addresses_type, &entry.addresses);
    moved = !mk_bytes_eq(mk_buf_bytes(&pc), mk_buf_bytes(&m->last));
    mk_buf_done(&m->last);
    m->last = pc;
    if (moved) {
        m->unsaved = m->learned = true;
        mk_timer_start(n->env, &n->addresses->save, mk_now(n->env));
    }
    return moved;
}

static struct last_address *addresses_find(struct mk_network *n, const struct mk_id *id)
{
    mk_list_each_of (struct last_address, m, &n->addresses->members, node) {
        if (mk_id_eq(&m->id, id))
            return m;
    }
    return NULL;
}

static struct last_address *addresses_get(struct mk_network *n, const struct mk_id *origin,
                                          const struct mk_peer *member, const char *hint)
{
    const struct mk_str given = mk_str_of(hint != NULL ? hint : "");
    const struct mk_bytes parts[] = {MK_ID_BYTES(origin), MK_ID_BYTES(member), mk_str_bytes(given)};
    const struct mk_id id = mk_hash_many(parts, MK_COUNT(parts));
    struct last_address *m;

    if (n->addresses == NULL) {
        n->addresses = mk_alloc(sizeof *n->addresses);
        *n->addresses = (struct mk_address_book){n, .save.cb = addresses_save_cb};
        mk_list_init(&n->addresses->members);
    }
    m = addresses_find(n, &id);
    if (m == NULL) {
        m = mk_alloc(sizeof *m);
        *m = (struct last_address){.id = id, .peer = *member};
        mk_list_add_tail(&n->addresses->members, &m->node);
        addresses_load(n->env, m, given);
    }
    return m;
}

void mk_addresses_track(struct mk_network *n, const struct mk_id *origin,
                        const struct mk_peer *member, const char *hint)
{
    struct last_address *m;

    if (mk_peer_eq(member, &n->key.peer))
        return;
    m = addresses_get(n, origin, member, hint);
    addresses_refresh(n, m);
    if (m->learned)
        addresses_dial(n, m);
}

void mk_addresses_update(struct mk_network *n)
{
    if (n->addresses == NULL)
        return;
    mk_list_each_of (struct last_address, m, &n->addresses->members, node) {
        if (addresses_refresh(n, m))
            addresses_dial(n, m);
    }
}

void mk_addresses_close(struct mk_network *n)
{
    if (n->addresses == NULL)
        return;
    mk_timer_stop(&n->addresses->save);
    mk_list_each_of (struct last_address, m, &n->addresses->members, node) {
        if (m->unsaved)
            (void)addresses_store(n->env, m);
        mk_buf_done(&m->last);
        mk_free(m);
    }
    mk_free(n->addresses);
    n->addresses = NULL;
}

/* --- the members of a later deployment -------------------------------------------------------- */

/* Returns the path of the file, which may be missing; NULL: this loop has no user state. */
static const char *addresses_read_later(const struct mk_bond *b, struct mk_buf *ret,
                                        struct mk_arena *a)
{
    const char *state = mk_env_user_state(b->network->env), *path;
    struct mk_id id = mk_hash_many(
        (struct mk_bytes[]){MK_ID_BYTES(&b->origin), MK_ID_BYTES(&b->reference.deployment)}, 2);

    if (state == NULL || !b->reference.has_version0)
        return NULL;
    for (size_t i = 0; i < b->reference.n_addresses; i++)
        id = mk_hash_many(
            (struct mk_bytes[]){MK_ID_BYTES(&id), mk_str_bytes(b->reference.addresses[i])}, 2);
    path = mk_arena_printf(a, "%s/addresses/later-%s", state, MK_HEX(&id));
    /* The file may be missing. */
    (void)mk_files_read(b->network->env, ret, path, 0, sizeof b->members, NULL);
    return path;
}

void mk_addresses_store_later(const struct mk_bond *b)
{
    const struct mk_bytes members = MK_BYTES(b->members, b->n_members * sizeof *b->members);
    struct mk_buf stored = {0};
    struct mk_arena a = {0};
    const char *path;

    if (mk_bond_linked(b) == 0 || mk_id_eq(&b->component.deployment, &b->reference.deployment))
        return;
    path = addresses_read_later(b, &stored, &a);
    /* A reader works without this memory. */
    if (path != NULL && !mk_bytes_eq(members, mk_buf_bytes(&stored)))
        (void)mk_files_write(b->network->env, path, 0, members, NULL);
    mk_buf_done(&stored);
    mk_arena_done(&a);
}

void mk_addresses_recall_later(struct mk_bond *b, void (*cb)(void *bond, const struct mk_peer *peer,
                                                             const char *address))
{
    struct mk_buf stored = {0};
    struct mk_arena a = {0};

    addresses_read_later(b, &stored, &a);
    for (size_t i = 0; i < stored.n / sizeof(struct mk_peer); i++) {
        const struct mk_peer *peer = (const struct mk_peer *)stored.p + i;
        const struct mk_entry_addresses last =
            addresses_decode(addresses_get(b->network, &b->origin, peer, NULL), &a);

        for (size_t k = 0; k < last.n; k++)
            cb(b, peer, mk_arena_str(&a, last.v[k]).p);
    }
    mk_buf_done(&stored);
    mk_arena_done(&a);
}
