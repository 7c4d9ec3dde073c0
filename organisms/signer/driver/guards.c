/* guards.c - this member's own guards for the keys of the table, which no log can lower.
 *
 * They are in two files of guards/ in the node's directory: all rows as of some generation, and the
 * rows that have changed since. Mostly only the small one is written. A file is H(the rest) ||
 * u64le generation || rows, and is replaced atomically, off the loop, one at a time. */
#include "signer/driver/driver.h"

#include <mosaik/files.h>
#include <mosaik/text.h>
#include <string.h>

#define GUARDS_RECENT_MAX 1024u
#define GUARDS_FILE_MAX (16u << 20)
#define GUARDS_FLAGS (MK_FILES_OWN | MK_FILES_SECRET)

/* A file of recent rows from before the whole one is left out. */
static int guards_load(struct signer_own_guards *g, const char *path, bool recent,
                       struct mk_fault *reterr)
{
    struct coa_table rows = {g->all.type, g->all.key_size};
    struct mk_buf text = {0};
    int rv = mk_files_read(g->loop, &text, path, MK_FILES_OWN, GUARDS_FILE_MAX, reterr);
    struct mk_reader r = {text.p, text.n, rv != 0};
    struct mk_bytes stated = mk_read_bytes(&r, sizeof(struct mk_id));
    struct mk_id digest = mk_hash(MK_BYTES(r.p, r.n));
    uint64_t generation = mk_read_u64le(&r);

    coa_table_load(&rows, &r);
    if (rv == 0 && (r.failed || !mk_bytes_eq(stated, MK_ID_BYTES(&digest))))
        rv = mk_fault(reterr, MK_ECORRUPT,
                      "%s: these slashing guards are damaged; without that file only the "
                      "committee's guards count",
                      path);
    for (size_t i = 0; rv == 0 && generation >= g->generation && i < rows.n; i++) {
        coa_table_put(&g->all, coa_table_at(&rows, i));
        if (recent)
            coa_table_put(&g->recent, coa_table_at(&rows, i));
    }
    if (rv == 0)
        g->generation = mk_max(g->generation, generation);
    coa_table_clear(&rows);
    mk_buf_done(&text);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

int signer_guards_start(struct signer_driver *d, struct mk_fault *reterr)
{
    struct signer_own_guards *g = &d->guards;
    int rv;

    g->loop = mk_host_loop(d->host);
    g->all = g->recent = (struct coa_table){&signer_own_guard_type, sizeof(struct mk_b48)};
    g->all_path = mk_arena_printf(&d->arena, "guards/%s", MK_HEX(&d->key->deployment));
    g->recent_path = mk_arena_printf(&d->arena, "%s.recent", g->all_path);
    rv = guards_load(g, g->all_path, /* recent= */ false, reterr);
    return rv != 0 ? rv : guards_load(g, g->recent_path, /* recent= */ true, reterr);
}

void signer_guards_stop(struct signer_driver *d)
{
    mk_work_cancel(&d->guards.work);
    mk_buf_done(&d->guards.text);
    coa_table_clear(&d->guards.all);
    coa_table_clear(&d->guards.recent);
}

struct signer_guard signer_guards_get(const struct signer_driver *d, const struct mk_b48 *key)
{
    const struct signer_own_guard *row = coa_table_find(&d->guards.all, key);

    return row != NULL ? row->guard : (struct signer_guard){0};
}

uint64_t signer_guards_put(struct signer_driver *d, const struct mk_b48 *key,
                           const struct signer_guard *guard)
{
    struct signer_own_guard row = {*key, *guard};

    coa_table_put(&d->guards.all, &row);
    coa_table_put(&d->guards.recent, &row);
    return ++d->guards.version;
}

static void guards_write(struct mk_work *w)
{
    struct signer_own_guards *g = mk_container_of(w, struct signer_own_guards, work);
    struct mk_id digest = mk_hash(MK_BYTES(g->text.p + sizeof digest, g->text.n - sizeof digest));

    memcpy(g->text.p, &digest, sizeof digest);
    g->status = mk_files_write(g->loop, g->whole ? g->all_path : g->recent_path, GUARDS_FLAGS,
                               mk_buf_bytes(&g->text), &g->fault);
}

/* After a failure `whole` stays set, since the recent rows were dropped for that writing. */
static void guards_written(struct mk_work *w)
{
    struct signer_driver *d = mk_container_of(w, struct signer_driver, guards.work);
    struct signer_own_guards *g = &d->guards;

    mk_buf_done(&g->text);
    if (g->status == 0) {
        g->durable = g->writing;
        g->whole = false;
    } else {
        g->writing = g->durable;
        g->retry_ms = mk_host_time_ms(d->host) + SIGNER_RETRY_MS;
        signer_warn(d, "the slashing guards cannot be written: %s", g->fault.text);
    }
    signer_wake(d);
}

void signer_guards_save(struct signer_driver *d)
{
    struct signer_own_guards *g = &d->guards;

    if (g->writing != g->durable || g->version == g->durable || !signer_is_due(d, g->retry_ms))
        return;
    g->writing = g->version;
    g->whole |= g->recent.n > GUARDS_RECENT_MAX;
    if (g->whole) {
        g->generation++;
        coa_table_clear(&g->recent);
    }
    mk_buf_grow(&g->text, sizeof(struct mk_id));
    mk_buf_put_u64le(&g->text, g->generation);
    coa_table_save(g->whole ? &g->all : &g->recent, &g->text);
    g->work = (struct mk_work){guards_write, guards_written};
    mk_work_start(g->loop, &g->work);
}
