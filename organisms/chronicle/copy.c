/* copy.c - reads a whole segment and checks what needs no witness: the authors' signatures, the
 * chain of entries, the hash tiles and the checkpoint. Each reports only its first finding, since
 * the later ones follow from it.
 *
 * Only the newest entries stay in memory. So each bundle is checked as it comes, and read again
 * only to name a fault or for a caller that wants its entries. */
#include "chronicle/copy.h"

#define COPY_PROGRESS_ENTRIES (128u * TLOG_WIDTH)

/** What the reading of the entries has shown. */
struct copy_progress {
    uint64_t chained;          /* entries that follow from the one before */
    uint64_t time_ms;          /* of the last of them */
    const char *what, *detail; /* of the next one; what NULL: its seq is wrong */
    bool blames_previous;
    uint64_t tiles; /* of level 0 that the source has right */
};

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
    for (uint64_t i = first; i < c->log.size && c->findings.n == 0; i++) {
        struct chronicle_entry e = chronicle_log_entry(&c->log, i);
        struct mk_fault why;
        int rv = chronicle_entry_check(&e, &c->log.module, &why);

        if (rv != 0)
            chronicle_convict(c, i, rv == MK_ESIGNATURE ? "changed" : "malformed", "author", NULL,
                              why.text);
    }
}

static void copy_follow_chain(const struct chronicle_log *l, struct copy_progress *p)
{
    while (p->chained < l->size && p->detail == NULL) {
        uint64_t i = p->chained;
        struct chronicle_entry e = chronicle_log_entry(l, i);
        struct mk_id previous = chronicle_log_previous(l, i);

        if (chronicle_log_find(l, &e) < i) {
            p->what = "replayed";
            p->detail = "its author used its nonce before";
        } else if (e.seq != chronicle_log_seq(l, i)) {
            p->detail = "another seq is in its place";
        } else if (!mk_id_eq(&e.previous, &previous)) {
            p->what = "changed";
            p->detail = "the hash chain breaks at it";
            p->blames_previous = i > 0;
        } else if (e.unix_ms < p->time_ms) {
            p->what = "backdated";
            p->detail = "it is older than the entry before";
        } else {
            p->time_ms = e.unix_ms;
            p->chained++;
        }
    }
}

static void copy_follow_tiles(const struct chronicle_copy *c, struct copy_progress *p,
                              struct mk_buf *scratch)
{
    const struct tlog_tile tile = {0, p->tiles, TLOG_WIDTH};

    if (c->log.size == (p->tiles + 1) * TLOG_WIDTH &&
        chronicle_tile_read(c->source, scratch, tile, NULL) == 0)
        p->tiles += mk_bytes_eq(mk_buf_bytes(scratch), chronicle_log_tile(&c->log, tile));
}

static int copy_read_back(struct chronicle_pager *p, struct mk_buf *out, uint64_t number,
                          struct mk_fault *reterr)
{
    return chronicle_tile_read(mk_container_of(p, struct chronicle_copy, pager)->source, out,
                               (struct tlog_tile){TLOG_ENTRIES, number, TLOG_WIDTH}, reterr);
}

/* It stops after a bundle with the wrong number of entries; the other checks then say why. Without
 * a majority's word for the size, a source could keep it reading for ever. */
static int copy_read_entries(struct chronicle_copy *c, struct copy_progress *p, bool cosigned,
                             struct mk_fault *reterr)
{
    const struct chronicle_source *s = c->source;
    uint64_t size = c->head.checkpoint.size;
    struct mk_buf bundle = {0};
    struct mk_fault why;
    int rv = 0;

    for (uint64_t at = 0; at < size && at == c->log.size && rv == 0; at += TLOG_WIDTH) {
        if (s->progress != NULL && at > 0 && at % COPY_PROGRESS_ENTRIES == 0)
            s->progress(s, at, size);
        while (chronicle_log_can_drop(&c->log, CHRONICLE_KEEP))
            chronicle_log_drop(&c->log);
        rv = cosigned || c->log.bytes < CHRONICLE_LOG_MAX
                 ? chronicle_tile_read(s, &bundle,
                                       tlog_tile_of(TLOG_ENTRIES, at / TLOG_WIDTH, size), &why)
                 : mk_fault(&why, MK_ELIMIT, "%s: no majority cosigned this long log", s->name);
        if (rv == MK_ENOTFOUND)
            chronicle_convict(c, at, "withheld", "checkpoint", NULL, why.text);
        else if (rv == 0 && chronicle_log_append_all(&c->log, mk_buf_bytes(&bundle)) != 0)
            chronicle_convict(c, c->log.size, "malformed", "chain", NULL, "it does not decode");
        copy_check_authors(c, at);
        copy_follow_chain(&c->log, p);
        if (rv == 0)
            copy_follow_tiles(c, p, &bundle);
    }
    mk_buf_done(&bundle);
    return rv == 0 || rv == MK_ENOTFOUND ? 0 : mk_fault_from(reterr, rv, &why, "%s", why.text);
}

static const char *copy_misplaced(const struct chronicle_copy *c, uint64_t index)
{
    for (uint64_t i = index + 1; i < c->log.size && c->pager.status == 0; i++) {
        if (chronicle_log_entry(&c->log, i).seq == chronicle_log_seq(&c->log, index))
            return "reordered";
    }
    return "dropped";
}

static void copy_check_chain(struct chronicle_copy *c, const struct copy_progress *p)
{
    if (p->detail != NULL)
        chronicle_convict(c, p->chained - p->blames_previous,
                          p->what != NULL ? p->what : copy_misplaced(c, p->chained), "chain", NULL,
                          p->detail);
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

static int copy_check_tiles(struct chronicle_copy *c, const struct copy_progress *p,
                            struct mk_fault *reterr)
{
    size_t found = c->findings.n;
    struct mk_buf served = {0};
    int rv = 0;

    for (int level = 0; level < TLOG_LEVELS; level++) {
        for (uint64_t i = level == 0 ? p->tiles : 0; rv == 0 && c->findings.n == found; i++) {
            struct tlog_tile tile = tlog_tile_of(level, i, c->log.size);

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
    struct copy_progress progress = {0};
    struct mk_fault why;
    int rv, cosigned;

    *ret = (struct chronicle_copy){s, a, .pager.read = copy_read_back};
    rv = chronicle_head_read(s, &ret->head, a, reterr);
    if (rv != 0)
        return rv;
    cosigned = chronicle_checkpoint_check(
        h->note, first, t != NULL ? &t->committee : &(struct chronicle_committee){0},
        h->manifest.changes, &why);
    if (cosigned == MK_EINVALID)
        return mk_fault_from(reterr, cosigned, &why, "%s", why.text);
    if (!mk_id_eq(&first->deployment, &h->manifest.first.deployment))
        return mk_fault(reterr, MK_EINVALID, "%s is not the log of this coalition file", s->name);
    ret->log = chronicle_log_new(&first->deployment,
                                 t != NULL ? &t->content.continues : &h->manifest.continues);
    ret->log.pager = &ret->pager;
    if (t != NULL)
        ret->log.nonces.operator_ = t->file->operator;
    rv = copy_read_entries(ret, &progress, cosigned == 0, reterr);
    copy_check_chain(ret, &progress);
    if (rv == 0 && ret->log.size == h->checkpoint.size)
        rv = copy_check_tiles(ret, &progress, reterr);
    if (ret->log.size != h->checkpoint.size ||
        !chronicle_log_has_root(&ret->log, h->checkpoint.size, &h->checkpoint.root))
        chronicle_convict(ret, CHRONICLE_NOWHERE, "changed", "checkpoint", NULL,
                          "the entries do not have the checkpoint's size and root");
    if (cosigned != 0)
        chronicle_convict(ret, CHRONICLE_NOWHERE, "unsigned", "checkpoint", NULL, why.text);
    if (t != NULL)
        copy_check_manifest(ret, t);
    return rv != 0 ? rv : chronicle_copy_status(ret, reterr);
}

int chronicle_copy_status(const struct chronicle_copy *c, struct mk_fault *reterr)
{
    if (c->pager.status == 0)
        return 0;
    return mk_fault_from(reterr, c->pager.status, &c->pager.fault, "%s: %s", c->source->name,
                         c->pager.fault.text);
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

    for (uint64_t i = 0; rv == 0 && i < c.log.size; i++) {
        struct chronicle_entry e = chronicle_log_entry(&c.log, i);

        rv = chronicle_copy_status(&c, reterr);
        if (rv == 0)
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
        rv = chronicle_archive_plan(&archive, &c.log, c.log.size,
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
