/* copy.c - reads a whole segment and checks what needs no witness: the authors' signatures, the
 * chain of entries, the hash tiles and the checkpoint. Each reports only its first finding, since
 * the later ones follow from it. */
#include "chronicle/copy.h"

#define COPY_PROGRESS_ENTRIES (128u * TLOG_WIDTH)

void chronicle_convict(struct chronicle_copy *c, uint64_t index, const char *what, const char *by,
                       const char *source, const char *detail)
{
    struct chronicle_finding f = {
        .seq = index != CHRONICLE_NOWHERE ? chronicle_log_seq(&c->log, index) : 0,
        .what = mk_str_of(what),
        .by = mk_str_of(by),
        .source = mk_arena_str(c->arena, mk_str_of(source != NULL ? source : c->source->name)),
        .detail = mk_arena_str(c->arena, mk_str_of(detail)),
    };

    mk_buf_put(&c->findings, &f, sizeof f);
}

/** Checks the entries from `first` on, unless an earlier one has failed. */
static void copy_check_authors(struct chronicle_copy *c, uint64_t first)
{
    for (uint64_t i = first; i < c->log.tree.size && c->findings.n == 0; i++) {
        struct chronicle_entry e = chronicle_log_entry(&c->log, i);
        struct mk_fault why;
        int rv = chronicle_entry_check(&e, &c->log.module, &why);

        if (rv != 0)
            chronicle_convict(c, i, rv == MK_ESIGNATURE ? "changed" : "malformed", "author", NULL,
                              why.text);
    }
}

/* It stops after a bundle with the wrong number of entries; the other checks then say why. */
static int copy_read_entries(struct chronicle_copy *c, struct mk_fault *reterr)
{
    const struct chronicle_source *s = c->source;
    uint64_t size = c->head.checkpoint.size;
    struct mk_buf bundle = {0};
    struct mk_fault why;
    int rv = 0;

    for (uint64_t at = 0; at < size && at == c->log.tree.size && rv == 0; at += TLOG_WIDTH) {
        if (s->progress != NULL && at > 0 && at % COPY_PROGRESS_ENTRIES == 0)
            s->progress(s, at, size);
        rv = c->log.bundles.n < CHRONICLE_LOG_MAX
                 ? chronicle_tile_read(s, &bundle,
                                       tlog_tile_of(TLOG_ENTRIES, at / TLOG_WIDTH, size), &why)
                 : mk_fault(&why, MK_ELIMIT, "%s: longer than a segment can be", s->name);
        if (rv == MK_ENOTFOUND)
            chronicle_convict(c, at, "withheld", "checkpoint", NULL, why.text);
        else if (rv == 0 && chronicle_log_append_all(&c->log, mk_buf_bytes(&bundle)) != 0)
            chronicle_convict(c, c->log.tree.size, "malformed", "chain", NULL,
                              "it does not decode");
        copy_check_authors(c, at);
    }
    mk_buf_done(&bundle);
    return rv == 0 || rv == MK_ENOTFOUND ? 0 : mk_fault(reterr, rv, "%s", why.text);
}

static const char *copy_misplaced(const struct chronicle_log *l, uint64_t index)
{
    for (uint64_t i = index + 1; i < l->tree.size; i++) {
        if (chronicle_log_entry(l, i).seq == chronicle_log_seq(l, index))
            return "reordered";
    }
    return "dropped";
}

static void copy_check_chain(struct chronicle_copy *c)
{
    const struct chronicle_log *l = &c->log;
    size_t found = c->findings.n;

    for (uint64_t i = 0, time_ms = 0; i < l->tree.size && c->findings.n == found; i++) {
        struct chronicle_entry e = chronicle_log_entry(l, i);
        struct mk_id previous = chronicle_log_previous(l, i);

        if (chronicle_log_find(l, &e) != i)
            chronicle_convict(c, i, "replayed", "chain", NULL, "its author used its nonce before");
        else if (e.seq != chronicle_log_seq(l, i))
            chronicle_convict(c, i, copy_misplaced(l, i), "chain", NULL,
                              "another seq is in its place");
        else if (!mk_id_eq(&e.previous, &previous))
            chronicle_convict(c, i > 0 ? i - 1 : 0, "changed", "chain", NULL,
                              "the hash chain breaks at it");
        else if (e.unix_ms < time_ms)
            chronicle_convict(c, i, "backdated", "chain", NULL,
                              "it is older than the entry before");
        time_ms = e.unix_ms;
    }
}

static void copy_check_tile(struct chronicle_copy *c, struct tlog_tile tile, struct mk_bytes served)
{
    struct mk_bytes own = chronicle_log_tile(&c->log, tile);
    char path[TLOG_TILE_PATH_MAX];
    struct mk_fault why;
    uint64_t index;
    size_t same = 0;

    if (mk_bytes_eq(own, served))
        return;
    while (same + 1 < own.n && same < served.n && own.p[same] == served.p[same])
        same++;
    index = (tile.index * TLOG_WIDTH + same / sizeof(struct mk_b32)) << TLOG_HEIGHT * tile.level;
    mk_fault(&why, 0, "%s has another hash for it, or none", tlog_tile_path(tile, path));
    chronicle_convict(c, index, "changed", "tiles", NULL, why.text);
}

static int copy_check_tiles(struct chronicle_copy *c, struct mk_fault *reterr)
{
    size_t found = c->findings.n;
    struct mk_buf served = {0};
    int rv = 0;

    for (int level = 0; level < TLOG_LEVELS; level++) {
        for (uint64_t i = 0; rv == 0 && c->findings.n == found; i++) {
            struct tlog_tile tile = tlog_tile_of(level, i, c->log.tree.size);

            if (tile.width == 0)
                break;
            rv = chronicle_tile_read(c->source, &served, tile, reterr);
            if (rv == 0 || rv == MK_ENOTFOUND)
                copy_check_tile(c, tile, mk_buf_bytes(&served));
        }
    }
    mk_buf_done(&served);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

/** An archive keeps the manifest, which is believed once the segment is an earlier one. */
static void copy_check_manifest(struct chronicle_copy *c, const struct chronicle_trust *t)
{
    const struct chronicle_manifest due = {t->first, c->head.manifest.changes,
                                           t->content.continues};

    if (!mk_bytes_eq(mk_encode_in(c->arena, &chronicle_manifest_type, &due), c->head.manifest_file))
        chronicle_convict(c, CHRONICLE_NOWHERE, "changed", "manifest", NULL,
                          "its first roster or its continuation is not the coalition file's");
}

int chronicle_copy_load(struct chronicle_copy *ret, const struct chronicle_trust *t,
                        const struct chronicle_source *s, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    const struct chronicle_head *h = &ret->head;
    const struct mk_roster *first = t != NULL ? &t->first : &h->manifest.first;
    struct mk_fault why;
    int rv, cosigned;

    *ret = (struct chronicle_copy){s, a};
    rv = chronicle_head_read(s, &ret->head, a, reterr);
    if (rv != 0)
        return rv;
    cosigned = chronicle_checkpoint_check(h->note, first, h->manifest.changes, &why);
    if (cosigned == MK_EINVALID)
        return mk_fault(reterr, cosigned, "%s", why.text);
    if (!mk_id_eq(&first->deployment, &h->manifest.first.deployment))
        return mk_fault(reterr, MK_EINVALID, "%s is not the log of this coalition file", s->name);
    ret->log = chronicle_log_new(&first->deployment,
                                 t != NULL ? &t->content.continues : &h->manifest.continues);
    rv = copy_read_entries(ret, reterr);
    copy_check_chain(ret);
    if (rv == 0 && ret->log.tree.size == h->checkpoint.size)
        rv = copy_check_tiles(ret, reterr);
    if (ret->log.tree.size != h->checkpoint.size ||
        !chronicle_log_has_root(&ret->log, h->checkpoint.size, &h->checkpoint.root))
        chronicle_convict(ret, CHRONICLE_NOWHERE, "changed", "checkpoint", NULL,
                          "the entries do not have the checkpoint's size and root");
    if (cosigned != 0)
        chronicle_convict(ret, CHRONICLE_NOWHERE, "unsigned", "checkpoint", NULL, why.text);
    if (t != NULL)
        copy_check_manifest(ret, t);
    return rv;
}

int chronicle_copy_load_sound(struct chronicle_copy *ret, const struct chronicle_trust *t,
                              const struct chronicle_source *s, struct mk_arena *a,
                              struct mk_fault *reterr)
{
    int rv = chronicle_copy_load(ret, t, s, a, reterr);
    const struct chronicle_finding *f = (const void *)ret->findings.p;

    if (rv != 0 || f == NULL)
        return rv;
    return mk_fault(reterr, MK_ESIGNATURE,
                    "%s is damaged or forged (%s: %s); run `coalition chronicle verify` on it",
                    s->name, f->what.p, f->detail.p);
}

void chronicle_copy_done(struct chronicle_copy *c)
{
    chronicle_log_done(&c->log);
    mk_buf_done(&c->findings);
}

int chronicle_each(const struct chronicle_trust *t, const struct chronicle_source *s,
                   void (*cb)(void *arg, const struct chronicle_entry *e), void *arg,
                   struct mk_fault *reterr)
{
    struct chronicle_copy c;
    struct mk_arena a = {0};
    int rv = chronicle_copy_load_sound(&c, t, s, &a, reterr);

    for (uint64_t i = 0; rv == 0 && i < c.log.tree.size; i++) {
        struct chronicle_entry e = chronicle_log_entry(&c.log, i);

        cb(arg, &e);
    }
    chronicle_copy_done(&c);
    mk_arena_done(&a);
    return rv;
}

int chronicle_copy_to(const struct chronicle_trust *t, const struct chronicle_source *s,
                      uint64_t *ret_size, const char *folder, struct mk_fault *reterr)
{
    struct chronicle_archive archive = {s->loop, folder[0] != '\0' ? folder : "."};
    struct chronicle_copy c;
    struct mk_arena a = {0};
    int rv = chronicle_copy_load_sound(&c, t, s, &a, reterr);

    if (rv == 0)
        rv = chronicle_archive_open(&archive, reterr);
    while (rv == 0 && !archive.last) {
        rv = chronicle_archive_plan(&archive, &c.log, c.log.tree.size,
                                    MK_BYTES(c.head.note.p, c.head.note.n), c.head.manifest_file,
                                    reterr);
        if (rv == 0)
            rv = chronicle_archive_write(&archive, reterr);
    }
    if (rv == 0)
        *ret_size = archive.size;
    chronicle_copy_done(&c);
    mk_arena_done(&a);
    return rv;
}
