/* archive_disk.c - an archive's stored copy (internal/archive.h; spec/committees.md, "Readers").
 *
 *     copies/<surface id>    DISK_MAGIC, then pc(StoredCopy)
 *
 * The file is renamed into place but not synced, since whatever a crash leaves of it is verified
 * like a member's answer. */
#include "node/proof/archive_int.h"

#include "reader/chain.h"

#include <stdio.h>
#include <string.h>

#define DISK_MAGIC "mosaik.copy.v1\n"
#define DISK_FILE_MAX (MK_CHAIN_SNAPSHOT_MAX + MK_CHAIN_SNAPSHOT_MAX / 4)
/* A smaller map is fetched again, since its changes could well be more than that. */
#define DISK_RESUME_MIN (32u << 10)
#define DISK_FIRST_NS MK_S
#define DISK_EVERY_NS (30 * MK_S)
#define DISK_BYTES_PER_S (64u << 10) /* that rewriting one copy may cost on average */
#define DISK_SMALL (1u << 20)        /* such a file is also rewritten for a newer certificate */

struct disk_path {
    char text[sizeof MK_COPIES_FOLDER "/" + MK_ID_HEX + sizeof ".new"];
};

static struct disk_path disk_path_of(const struct mk_archive *a, const char *suffix)
{
    const struct mk_id surface = mk_surface_id(a->spec, &a->bond->reference.stable_id);
    struct disk_path path;

    (void)snprintf(path.text, sizeof path.text, MK_COPIES_FOLDER "/%s%s", MK_HEX(&surface), suffix);
    return path;
}

void mk_archive_disk_drop(struct mk_archive *a)
{
    if (a->disk.enabled)
        mk_unlink(a->bond->network->env, disk_path_of(a, "").text);
    a->disk.outdated = true;
    a->disk.written = false;
}

/* --- reading ---------------------------------------------------------------------------------- */

/* The reader's memory is stored before each copy. If it lacks the copy's head, its owner has
 * removed it to accept a rollback, or former members have signed that head. */
static bool disk_is_certified(const struct mk_archive *a, const struct mk_certificate *c)
{
    const struct mk_id surface = mk_surface_id(a->spec, &a->bond->reference.stable_id);
    const struct mk_certificate *newest;

    return mk_id_eq(&c->head.surface, &surface) &&
           mk_id_eq(&c->head.deployment, &a->bond->component.deployment) &&
           mk_reader_newest(a->bond->memory, &surface, &newest) == 0 &&
           c->head.index <= newest->head.index && mk_reader_check(a->bond->memory, c, NULL) == 0;
}

/* *ret is lent from `file` and the arena. Its certificate is verified, and its entries are not. */
static bool disk_read(struct mk_archive *a, struct mk_stored_copy *ret, struct mk_buf *file,
                      struct mk_arena *arena)
{
    const size_t magic = strlen(DISK_MAGIC);

    if (!a->disk.enabled)
        return false;
    if (mk_file_load(a->bond->network->env, disk_path_of(a, "").text, DISK_FILE_MAX, file) == 0 &&
        file->n >= magic && memcmp(file->p, DISK_MAGIC, magic) == 0 &&
        mk_decode(ret, &mk_stored_copy_type, MK_BYTES(file->p + magic, file->n - magic), arena,
                  NULL) == 0 &&
        disk_is_certified(a, &ret->certificate))
        return true;
    mk_archive_disk_drop(a);
    return false;
}

bool mk_archive_disk_head(const struct mk_archive *a, struct mk_head *ret)
{
    uint8_t front[sizeof DISK_MAGIC + 2 * sizeof *ret]; /* the certificate comes first */
    struct mk_reader in = {front, 0, false};
    struct mk_bytes state;
    struct mk_file *f;

    if (!a->disk.enabled ||
        mk_file_open(a->bond->network->env, &f, disk_path_of(a, "").text, MK_OPEN_READ) != 0)
        return false;
    (void)mk_file_read(f, front, sizeof front, 0, &in.n); /* a short read fails the reader below */
    mk_file_close(f);
    (void)mk_read_bytes(&in, strlen(DISK_MAGIC) + sizeof ret->deployment);
    (void)mk_read_varint(&in);
    (void)mk_read_bytes(&in, sizeof ret->surface);
    *ret = (struct mk_head){.index = mk_read_varint(&in)};
    (void)mk_read_bytes(&in, sizeof ret->commit);
    state = mk_read_bytes(&in, sizeof ret->state);
    if (!in.failed)
        memcpy(ret->state.b, state.p, state.n);
    return true;
}

static void disk_note(struct mk_archive *a, const struct mk_head *head, uint64_t first,
                      size_t bytes)
{
    a->disk.outdated = a->disk.written = true;
    a->disk.index = head->index;
    a->disk.time_ms = head->time_ms;
    a->disk.first = first;
    a->disk.bytes = bytes;
}

void mk_archive_disk_restore_map(struct mk_archive *a, struct mk_follow *f)
{
    struct mk_arena arena = {0};
    struct mk_stored_copy copy;
    struct mk_buf file = {0};

    if (disk_read(a, &copy, &file, &arena) && file.n >= DISK_RESUME_MIN) {
        if (mk_follow_restore(f, &copy) == 0)
            disk_note(a, &copy.certificate.head, 1, file.n);
        else
            mk_archive_disk_drop(a);
    }
    mk_arena_done(&arena);
    mk_buf_done(&file);
}

/* False: the items do not lead to the certified commit. */
static bool disk_make_run(struct mk_archive *a, const struct mk_stored_copy *copy)
{
    const struct mk_head *head = &copy->certificate.head;
    struct mk_id commit = copy->before;

    if (copy->entries.n > mk_min(head->index, MK_ARCHIVE_ITEMS_MAX))
        return false;
    a->run.first = head->index + 1 - copy->entries.n;
    for (size_t i = 0; i < copy->entries.n; i++) {
        const struct mk_snap_item *stored = &copy->entries.v[i];
        struct mk_archive_item *item =
            stored->key.n == sizeof(struct mk_id)
                ? mk_archive_item_new_erased(a, &commit, a->run.first + i,
                                             (const void *)stored->key.p)
                : mk_archive_item_new(a, &commit, a->run.first + i, stored->value);

        commit = item->commit;
        mk_buf_put(&a->run.items, (const void *)&item, sizeof(struct mk_archive_item *));
    }
    return mk_id_eq(&commit, &head->commit);
}

void mk_archive_disk_restore_items(struct mk_archive *a, uint64_t from)
{
    struct mk_arena arena = {0};
    struct mk_stored_copy copy;
    struct mk_buf file = {0};

    mk_archive_run_done(&a->run);
    if (disk_read(a, &copy, &file, &arena)) {
        const struct mk_head *head = &copy.certificate.head;

        if (!disk_make_run(a, &copy))
            mk_archive_disk_drop(a);
        else if (copy.entries.n > 0 && head->index >= from && (copy.whole || a->run.first <= from))
            a->run.restored = true;
        a->run.whole = copy.whole;
        if (a->run.restored)
            disk_note(a, head, a->run.first, file.n);
        else
            mk_archive_run_done(&a->run);
    }
    mk_arena_done(&arena);
    mk_buf_done(&file);
}

static bool disk_load_map(struct mk_archive *a, const struct mk_stored_copy *copy)
{
    const struct mk_head *head = &copy->certificate.head;
    struct mk_chain chain;
    bool fresh, valid;

    mk_chain_init(&chain, a->spec->kind, &a->schema);
    mk_chain_order(&chain, mk_surface_order(a->spec));
    mk_chain_begin(&chain, head->index, &head->commit);
    valid = mk_chain_items(&chain, copy->entries.v, copy->entries.n, NULL) == 0 &&
            mk_chain_certify(&chain, head, &fresh, NULL) == 0;
    if (valid) {
        struct mk_archive_state *s = mk_archive_state_of(a, &copy->certificate);

        mk_trie_fork(&s->map, &chain.map);
        s->partial = false;
        a->covered = 1;
    }
    mk_chain_done(&chain);
    return valid;
}

static bool disk_load_items(struct mk_archive *a, const struct mk_stored_copy *copy)
{
    if (!disk_make_run(a, copy))
        return false;
    a->status.last = copy->certificate.head.index;
    a->status.first = a->status.last + 1;
    mk_archive_run_prepend(a);
    a->covered = copy->whole ? 1 : MK_ARCHIVE_NOTHING;
    return true;
}

/* The reader's memory may have seen the same commit certified later than the file has. */
static const struct mk_certificate *disk_latest(const struct mk_archive *a,
                                                const struct mk_certificate *stored)
{
    const struct mk_certificate *c;

    return mk_reader_newest(a->bond->memory, &stored->head.surface, &c) == 0 &&
                   mk_id_eq(&c->head.commit, &stored->head.commit) &&
                   mk_id_eq(&c->head.state, &stored->head.state) &&
                   c->head.time_ms > stored->head.time_ms
               ? c
               : stored;
}

bool mk_archive_disk_load(struct mk_archive *a)
{
    struct mk_arena arena = {0};
    struct mk_stored_copy copy;
    struct mk_buf file = {0};

    if (disk_read(a, &copy, &file, &arena)) {
        if (mk_surface_keyed(a->spec->kind) ? disk_load_map(a, &copy) : disk_load_items(a, &copy))
            a->status.newest = a->newest =
                mk_archive_copy_certificate(disk_latest(a, &copy.certificate));
        else
            mk_archive_disk_drop(a);
    }
    mk_arena_done(&arena);
    mk_buf_done(&file);
    return a->newest != NULL;
}

/* --- writing ---------------------------------------------------------------------------------- */

static void disk_put_entry(void *arg, struct mk_bytes key, struct mk_bytes was, struct mk_bytes is)
{
    (void)was;
    mk_buf_put(arg, &(struct mk_snap_item){key, is}, sizeof(struct mk_snap_item));
}

static struct mk_bytes disk_key_of(const struct mk_archive_item *item)
{
    return item->erased ? MK_ID_BYTES(&item->link.payload) : MK_BYTES(NULL, 0);
}

static void disk_encode(const struct mk_archive *a, struct mk_buf *out)
{
    struct mk_stored_copy copy = {.certificate = *a->newest, .whole = mk_archive_covers(a, 1)};
    struct mk_buf entries = {0};
    struct mk_bytes payload;

    if (mk_surface_keyed(a->spec->kind)) {
        mk_trie_diff(&(struct mk_trie){0}, mk_follow_map(a->follow), disk_put_entry, &entries);
    } else {
        copy.before = a->status.first <= a->status.last
                          ? a->items[a->status.first % MK_ARCHIVE_ITEMS_MAX]->before
                          : a->newest->head.commit;
        for (uint64_t i = a->status.first; mk_archive_item(a, i, &payload, NULL); i++)
            disk_put_entry(&entries, disk_key_of(a->items[i % MK_ARCHIVE_ITEMS_MAX]),
                           MK_BYTES(NULL, 0), payload);
    }
    copy.entries = (struct mk_stored_entries){(const void *)entries.p,
                                              entries.n / sizeof(struct mk_snap_item)};
    mk_buf_put_str(out, DISK_MAGIC);
    mk_encode(out, &mk_stored_copy_type, &copy);
    mk_buf_done(&entries);
}

static int disk_write(const struct mk_archive *a, struct mk_bytes content)
{
    const struct disk_path temporary = disk_path_of(a, ".new");
    struct mk_env *e = a->bond->network->env;
    struct mk_file *f;
    int rv;

    mk_unlink(e, temporary.text);
    rv = mk_file_open(e, &f, temporary.text, MK_OPEN_CREATE);
    if (rv != 0)
        return rv;
    rv = mk_file_write(f, content.p, content.n, 0);
    mk_file_close(f);
    if (rv == 0)
        rv = mk_rename(e, temporary.text, disk_path_of(a, "").text);
    if (rv != 0)
        mk_unlink(e, temporary.text);
    return rv;
}

/* A few recent items do not replace a long history that this archive never needed. */
static bool disk_has_more(const struct mk_archive *a)
{
    struct mk_file *f;
    uint64_t size = 0;

    if (a->disk.outdated || mk_archive_covers(a, 1) ||
        mk_file_open(a->bond->network->env, &f, disk_path_of(a, "").text, MK_OPEN_READ) != 0)
        return false;
    mk_file_size(f, &size);
    mk_file_close(f);
    return size > a->bytes;
}

static bool disk_is_worth_writing(const struct mk_archive *a)
{
    const struct mk_archive_disk *d = &a->disk;

    if (!d->enabled || a->newest == NULL || a->status.error != 0)
        return false;
    if (mk_surface_keyed(a->spec->kind)
            ? !mk_archive_covers(a, 1)
            : (a->status.first > a->status.last && !mk_archive_covers(a, 1)) ||
                  a->status.last != a->newest->head.index || a->run.restored || disk_has_more(a))
        return false;
    return !d->written || d->index != a->newest->head.index || d->first > a->status.first ||
           (!d->manual && d->bytes <= DISK_SMALL && d->time_ms != a->newest->head.time_ms);
}

uint64_t mk_archive_store(struct mk_archive *a)
{
    struct mk_buf file = {0};

    mk_timer_stop(&a->disk.timer);
    a->disk.due = false;
    if (!disk_is_worth_writing(a) || mk_mkdir(a->bond->network->env, MK_COPIES_FOLDER) != 0)
        return 0;
    if (!a->disk.written || a->disk.index != a->newest->head.index)
        mk_bond_remember(a->bond, /* now= */ true);
    disk_encode(a, &file);
    a->disk.bytes = file.n;
    if (disk_write(a, mk_buf_bytes(&file)) == 0)
        disk_note(a, &a->newest->head, a->status.first, file.n);
    else
        mk_archive_disk_drop(a); /* on a full disk, other files need the room more */
    mk_buf_done(&file);
    return a->disk.bytes;
}

void mk_archive_store_manually(struct mk_archive *a, bool manual)
{
    a->disk.manual = manual;
    if (manual) {
        mk_timer_stop(&a->disk.timer);
        a->disk.due = false;
    }
}

static void disk_timer_cb(struct mk_timer *t)
{
    mk_archive_store(mk_container_of(t, struct mk_archive, disk.timer));
}

void mk_archive_disk_replace(struct mk_archive *a)
{
    struct mk_env *e = a->bond->network->env;

    if (!a->disk.enabled)
        return;
    mk_archive_disk_drop(a);
    mk_unlink(e, disk_path_of(a, ".new").text);
    (void)mk_dir_sync(e, MK_COPIES_FOLDER);
    a->disk.due = true;
    a->disk.timer.cb = disk_timer_cb;
    mk_timer_start(e, &a->disk.timer, mk_now(e) + DISK_FIRST_NS);
}

void mk_archive_disk_schedule(struct mk_archive *a)
{
    struct mk_env *e = a->bond->network->env;
    struct mk_archive_disk *d = &a->disk;
    const bool never = d->bytes == 0 || (d->written && d->first > a->status.first);

    if (!d->enabled || d->manual || d->due)
        return;
    d->due = true;
    d->timer.cb = disk_timer_cb;
    mk_timer_start(e, &d->timer,
                   mk_now(e) + (never ? DISK_FIRST_NS
                                      : mk_max(DISK_EVERY_NS, d->bytes / DISK_BYTES_PER_S * MK_S)));
}
