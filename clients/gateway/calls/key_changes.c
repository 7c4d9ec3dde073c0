/* key_changes.c - see key_changes.h. */
#include "gateway/calls/key_changes.h"
#include "gateway/calls/log.h"
#include "gateway/calls/member.h"
#include "gateway/calls/member_list.h"
#include "gateway/directory/pins.h"
#include "membership/membership.h"
#include "membership/rules.h"

#include <mosaik/files.h>

#include <string.h>

#define KEYS_BATCH 32u /* names in one scan, since each new pin waits for the disk */
#define KEYS_RETRY_NS (5 * MK_S)
#define KEYS_TOLD_MAX 256u /* workers of one change; a worker that is dropped is told again */
#define KEYS_ADVICE                                                                           \
    "This name has a new key, which its old key did not sign. It may be somebody else: tell " \
    "your owner, who can accept the key with `coalition agent trust`."

struct door_keys {
    json_t *changes;   /* see pins.h */
    json_t *scanned;   /* the ids of the records whose names were compared with their pins */
    uint64_t version;  /* of the list at the last complete scan */
    uint64_t retry_ns; /* after a file could not be written */
    bool unsaved;
};

static struct door_keys *keys_of(struct door *d)
{
    if (d->keys == NULL) {
        d->keys = mk_alloc(sizeof *d->keys);
        *d->keys = (struct door_keys){door_pin_changes_load(d->loop, d->home.path), json_object()};
    }
    return d->keys;
}

void door_keys_close(struct door *d)
{
    if (d->keys != NULL) {
        json_decref(d->keys->changes);
        json_decref(d->keys->scanned);
    }
    mk_free(d->keys);
    d->keys = NULL;
}

/* A write that fails stops no work, and is tried again by the next scan that is due. */
static bool keys_written(struct door *d, int rv, const struct mk_fault *fault)
{
    if (rv != 0 && keys_of(d)->retry_ns == 0)
        door_log(d, "pinned keys: %s", fault->text);
    keys_of(d)->retry_ns = rv != 0 ? mk_now(d->loop) + KEYS_RETRY_NS : 0;
    return rv == 0;
}

static void keys_save(struct door *d)
{
    struct door_keys *k = keys_of(d);
    struct mk_fault fault;

    k->unsaved =
        !keys_written(d, door_pin_changes_save(d->loop, d->home.path, k->changes, &fault), &fault);
}

/* --- pins ------------------------------------------------------------------------------------- */

/* The key that signed its member over to x's key; or NULL. */
static const struct mk_peer *keys_signer(struct door *d, const struct membership_record *x)
{
    const struct membership_record *inviter =
        x != NULL && x->details.handover == membership_handover_OldKey
            ? membership_list_find(door_member_list(d), &x->invited_by)
            : NULL;

    return inviter != NULL && inviter->peer.some && mk_id_eq(&inviter->identity, &x->identity) &&
                   membership_record_signed_by(x, &inviter->peer.v,
                                               &door_membership(d)->charter->workspace)
               ? &inviter->peer.v
               : NULL;
}

/* The record that had x's name when this agent joined, or the first one after that. An agent that
 * has not run since then must learn of a key change like any other. */
static const struct membership_record *keys_holder_at_join(struct door *d,
                                                           const struct membership_record *x)
{
    const struct membership_list *l = door_member_list(d);
    const struct membership_record *own = membership_list_of(l, &d->key.peer);

    for (size_t i = (size_t)(x - l->v); own != NULL && i-- > 0;) {
        const struct membership_record *y = &l->v[i];

        if (x->details.handover == membership_handover_None || x->joined_s < own->joined_s ||
            (x->joined_s == own->joined_s && x < own))
            break;
        if (y->peer.some && !y->host && membership_names_match(y->name, x->name))
            x = y;
    }
    return x;
}

static struct door_pin keys_first_pin(struct door *d, const struct membership_record *x)
{
    struct door_pin pin = {x->peer.v};
    const struct mk_peer *signer;

    while (pin.n_earlier < DOOR_PIN_EARLIER_MAX && (signer = keys_signer(d, x)) != NULL) {
        pin.earlier[pin.n_earlier++] = *signer;
        x = membership_list_of(door_member_list(d), signer);
    }
    return pin;
}

/* Moves the pin along the changes that were signed, oldest first. False: it stays. */
static bool keys_follow(struct door *d, struct door_pin *io, struct mk_str name)
{
    const struct membership_list *l = door_member_list(d);
    const struct membership_record *pinned = membership_list_of(l, &io->key);
    bool moved = false;

    for (size_t i = 0; pinned != NULL && i < l->n; i++) {
        const struct membership_record *x = &l->v[i];

        if (!mk_id_eq(&x->invited_by, &pinned->id) || !membership_names_match(x->name, name) ||
            !membership_record_signed_by(x, &io->key, &door_membership(d)->charter->workspace))
            continue;
        io->n_earlier = mk_min(io->n_earlier + 1, DOOR_PIN_EARLIER_MAX);
        memmove(io->earlier + 1, io->earlier, (io->n_earlier - 1) * sizeof *io->earlier);
        io->earlier[0] = io->key;
        io->key = x->peer.v;
        pinned = x;
        moved = true;
    }
    return moved;
}

/* --- changes ---------------------------------------------------------------------------------- */

/* A new key may sign over to another at once, so this looks for the last change without a
 * signature. */
static const struct membership_record *keys_last_unsigned(struct door *d,
                                                          const struct membership_record *x)
{
    const struct membership_list *l = door_member_list(d);
    const struct membership_record *inviter = membership_list_find(l, &x->invited_by);

    while (x->details.handover == membership_handover_OldKey && inviter != NULL && inviter < x) {
        x = inviter;
        inviter = membership_list_find(l, &x->invited_by);
    }
    return x;
}

/* The new key is left out: it has to come from the member, not from the hosts. */
static json_t *keys_row(struct door *d, const struct membership_record *x)
{
    const struct membership_record *change = keys_last_unsigned(d, x);
    const struct membership_record *by =
        membership_list_find(door_member_list_all(d), &change->invited_by);
    char at[MK_DATE_TEXT];

    return json_pack("{s:s%,s:s,s:o*,s:o*,s:s*}", "name", x->name.p, x->name.n, "at",
                     mk_date_text(change->joined_s, at), "changed_by",
                     by != NULL ? json_stringn(by->name.p, by->name.n) : NULL, "sponsor",
                     door_sponsor_of(d, &x->peer.v), "state", door_former_state(d, &x->peer.v));
}

static void keys_record_change(struct door *d, const struct membership_record *x, bool differs)
{
    struct mk_arena a = {0};
    const char *name = door_pin_name(&a, x->name);
    json_t *changes = keys_of(d)->changes, *known = json_object_get(changes, name);
    json_t *row = differs ? keys_row(d, x) : NULL;
    bool edited = true;

    if (!differs) {
        edited = json_object_del(changes, name) == 0;
    } else if (!web_is(known, "key", MK_HEX(&x->peer.v))) {
        door_log(d, "the key of %s has changed without the old key's signature", name);
        json_object_set_new(changes, name,
                            json_pack("{s:s,s:I,s:O,s:[]}", "key", MK_HEX(&x->peer.v), "at_ms",
                                      (json_int_t)mk_wall_ms(d->loop), "row", row, "told"));
        door_wake(d);
    } else {
        edited = !json_equal(row, json_object_get(known, "row"));
        json_object_set(known, "row", row);
    }
    if (edited)
        keys_save(d);
    json_decref(row);
    mk_arena_done(&a);
}

/* Jobs are too many to pin, so one counts only if its name has a pin already. */
static const struct membership_record *keys_holder(struct door *d, struct mk_str name)
{
    const struct membership_record *x = membership_list_named(door_member_list(d), name, false);
    struct door_pin pin;

    if (x == NULL || !x->peer.some)
        return NULL;
    return x->lease_s == 0 || door_pin_read(d->loop, &pin, d->home.path, name) == 0 ? x : NULL;
}

/* x has the name now. *ret is its pin, also if that could not be stored, which gives false. */
static bool keys_compare(struct door *d, struct door_pin *ret, const struct membership_record *x)
{
    struct mk_fault fault;
    bool stored = true;

    if (door_pin_read(d->loop, ret, d->home.path, x->name) != 0) {
        *ret =
            keys_first_pin(d, mk_peer_eq(&d->key.peer, &x->peer.v) ? x : keys_holder_at_join(d, x));
        keys_follow(d, ret, x->name);
        stored = keys_written(
            d, door_pin_write(d->loop, d->home.path, x->name, ret, MK_FILES_NEW, &fault), &fault);
    } else if (!mk_peer_eq(&ret->key, &x->peer.v) && keys_follow(d, ret, x->name)) {
        stored =
            keys_written(d, door_pin_write(d->loop, d->home.path, x->name, ret, 0, &fault), &fault);
    }
    keys_record_change(d, x,
                       !mk_peer_eq(&ret->key, &x->peer.v) && !mk_peer_eq(&d->key.peer, &x->peer.v));
    return stored;
}

void door_keys_update(struct door *d, struct mk_str name)
{
    const struct membership_record *x = keys_holder(d, name);
    struct door_pin pin;

    if (x != NULL)
        keys_compare(d, &pin, x);
}

bool door_key_has_changed(struct door *d, struct mk_str name, const struct mk_peer *key)
{
    const struct membership_record *x = keys_holder(d, name);
    struct door_pin pin;

    if (d->home.path == NULL || mk_peer_eq(key, &d->key.peer))
        return false;
    if (x != NULL)
        keys_compare(d, &pin, x);
    else if (door_pin_read(d->loop, &pin, d->home.path, name) != 0)
        return false;
    /* An earlier key counts only for what it wrote then, and must not get the name back. */
    for (size_t i = 0; x != NULL && !mk_peer_eq(key, &x->peer.v) && i < pin.n_earlier; i++) {
        if (mk_peer_eq(key, &pin.earlier[i]))
            return false;
    }
    return !mk_peer_eq(key, &pin.key);
}

bool door_keys_scan(struct door *d)
{
    const struct membership_list *l = door_member_list(d);
    struct door_keys *k = l->n > 0 ? keys_of(d) : NULL;
    unsigned compared = 0;

    if (k == NULL || mk_now(d->loop) < k->retry_ns)
        return true;
    if (k->unsaved)
        keys_save(d);
    for (size_t i = 0; k->version != door_member_list_version(d) && i < l->n; i++) {
        const struct membership_record *x = &l->v[i];
        struct door_pin pin;

        if (!x->peer.some || x->lease_s != 0 || web_has(k->scanned, MK_HEX(&x->id)))
            continue;
        if (++compared > KEYS_BATCH)
            return false;
        x = keys_holder(d, x->name);
        if (x != NULL && !keys_compare(d, &pin, x))
            return true;
        json_object_set_new(k->scanned, MK_HEX(&l->v[i].id), json_true());
    }
    k->version = door_member_list_version(d);
    return true;
}

static void keys_chore_step(struct door_call *c)
{
    if (c->door->member_list != NULL && !door_keys_scan(c->door))
        door_before(c, c->elapsed_ms + 1);
}

const struct door_tool door_keys_chore = {"pin_keys", keys_chore_step};

/* --- reporting -------------------------------------------------------------------------------- */

json_t *door_key_changes(struct door *d)
{
    struct mk_arena a = {0};
    json_t *change;
    const char *name;
    void *next;

    if (d->member == NULL)
        return NULL;
    door_keys_scan(d);
    json_object_foreach_safe(keys_of(d)->changes, next, name, change)
    {
        if (!door_pin_change_has_expired(d->loop, change)) /* `agent trust` may have run */
            door_keys_update(d, mk_arena_str(&a, mk_str_of(name)));
    }
    mk_arena_done(&a);
    return door_pin_changes_open(d->loop, d->home.path, keys_of(d)->changes);
}

static json_t *keys_told(struct door_call *c, const json_t *row)
{
    const char *name = door_pin_name(&c->arena, web_get_str(row, "name"));

    return json_object_get(json_object_get(keys_of(c->door)->changes, name), "told");
}

static bool keys_was_told(struct door_call *c, const json_t *row)
{
    const json_t *told = keys_told(c, row);

    for (size_t i = 0; i < json_array_size(told); i++) {
        if (mk_str_is(web_str(json_array_get(told, i)), door_worker(c)))
            return true;
    }
    return false;
}

size_t door_key_changes_news(struct door_call *c, json_t *io_rows, size_t limit)
{
    json_t *changes = door_key_changes(c->door);
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(changes) && n < limit; i++) {
        json_t *row;

        if (keys_was_told(c, json_array_get(changes, i)))
            continue;
        row = json_pack("{s:s}", "news", "key_changed");
        json_object_update(row, json_array_get(changes, i));
        json_object_set_new(row, "advice", json_string(KEYS_ADVICE));
        json_array_append_new(io_rows, row);
        n++;
    }
    json_decref(changes);
    return n;
}

void door_key_changes_delivered(struct door_call *c, const json_t *rows)
{
    bool edited = false;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        json_t *told = web_is(row, "news", "key_changed") ? keys_told(c, row) : NULL;

        if (json_array_size(told) >= KEYS_TOLD_MAX)
            json_array_remove(told, 0);
        edited |= json_array_append_new(told, json_string(door_worker(c))) == 0;
    }
    if (edited)
        keys_save(c->door);
}
