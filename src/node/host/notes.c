/* notes.c - a driver's durable notes: one file per name, notes/<deployment>/<name>.
 *
 * A file has two places, each for one record: H(the rest) | u64le serial | u64le length | value.
 * The valid record with the higher serial is the note. A write goes to the place that does not hold
 * it, so a power cut tears nothing that was acknowledged. When no other write waits, the record is
 * then copied to the other place: otherwise one flipped bit would silently bring back the value
 * before, and a driver that notes what it has signed would sign twice.
 *
 * Writes of one name that gather behind the one in flight become one write of the last value.
 * After a failed write the note is what it was, and the next write tries the same place again.
 *
 * Where the env encrypts, the value is a box (env/cipher.h) that is bound to the file's path. */
#include "node/notes.h"

#include "env/cipher.h"
#include "env/env.h"

#include <stdio.h>
#include <string.h>

#define FOLDER "notes"
#define HASH_BYTES sizeof(struct mk_id)
#define HEAD_BYTES (HASH_BYTES + 16)
#define PLACE_BYTES (MK_NOTE_MAX + 4096u) /* whole pages, so the places share no sector */

struct mk_notes {
    struct mk_env *env;
    char folder[sizeof FOLDER + MK_ID_HEX];
    struct mk_list files;
    struct mk_list ended;  /* requests whose callback is due */
    struct mk_timer timer; /* not a task: a driver that retries at once must not hold up the loop */
};

struct note_request {
    struct mk_list node;
    struct mk_note *note;
    int status;
};

struct note_file {
    struct mk_list node;
    struct mk_notes *of; /* NULL: they were closed during a write */
    char path[sizeof FOLDER + MK_ID_HEX + MK_NOTE_NAME_MAX + 1];
    bool exists;                    /* durably */
    bool damaged;                   /* it had a record, and none is valid */
    unsigned spare;                 /* the place that may be written */
    uint64_t serial;                /* the highest that was used */
    struct mk_buf durable, next;    /* records; empty: none */
    struct mk_buf flying;           /* empty while `durable` is being copied */
    struct mk_list waiting, aboard; /* the requests of next, and of flying */
    struct mk_file *file;           /* open during a write alone */
    struct mk_write_sync write;
};

static void note_move(struct mk_buf *to, struct mk_buf *from)
{
    mk_buf_wipe(to);
    *to = *from;
    *from = (struct mk_buf){0};
}

static void note_drop_requests(struct mk_list *requests)
{
    for (struct mk_list *p; (p = mk_list_pop(requests)) != NULL;)
        mk_free(mk_container_of(p, struct note_request, node));
}

static void note_free(struct note_file *f)
{
    if (f->file != NULL)
        mk_file_close(f->file);
    note_drop_requests(&f->waiting);
    note_drop_requests(&f->aboard);
    mk_buf_wipe(&f->durable);
    mk_buf_wipe(&f->next);
    mk_buf_wipe(&f->flying);
    mk_free(f);
}

/* --- reading ---------------------------------------------------------------------------------- */

/** Takes the record of a place where it is valid and the newest so far. */
static void note_consider(struct note_file *f, unsigned place, struct mk_bytes bytes)
{
    struct mk_reader in = {bytes.p, bytes.n, false};
    struct mk_bytes stated = mk_read_bytes(&in, HASH_BYTES);
    uint64_t serial = mk_read_u64le(&in), n = mk_read_u64le(&in);
    struct mk_id hash;

    if (in.failed || n > in.n || serial <= f->serial)
        return;
    hash = mk_hash(MK_BYTES(bytes.p + HASH_BYTES, HEAD_BYTES - HASH_BYTES + n));
    if (!mk_bytes_eq(stated, MK_ID_BYTES(&hash)))
        return;
    mk_buf_wipe(&f->durable);
    mk_buf_put(&f->durable, bytes.p, HEAD_BYTES + n);
    f->serial = serial;
    f->spare = 1 - place;
}

static int note_read(struct note_file *f, struct mk_file *file)
{
    struct mk_buf bytes = {0};
    size_t n = 0;
    /* A process that was killed may have left a record that is readable and not yet durable. */
    int rv = mk_file_sync(file);

    mk_buf_grow(&bytes, HEAD_BYTES + MK_NOTE_MAX + mk_box_more(f->of->env));
    for (unsigned place = 0; place < 2 && rv == 0; place++) {
        rv = mk_file_read(file, bytes.p, bytes.n, place * PLACE_BYTES, &n);
        if (rv == 0)
            note_consider(f, place, MK_BYTES(bytes.p, n));
    }
    mk_buf_wipe(&bytes);
    /* A record is written once the file's name is durable; the second place once the first is. */
    f->exists = f->durable.n > 0;
    f->damaged = f->durable.n == 0 && n > 0;
    return rv;
}

static int note_load(struct mk_notes *s, struct note_file **ret, const char *name)
{
    struct note_file *f = mk_alloc(sizeof *f);
    struct mk_file *file;
    int rv;

    f->of = s;
    mk_list_init(&f->waiting);
    mk_list_init(&f->aboard);
    snprintf(f->path, sizeof f->path, "%s/%s", s->folder, name);
    rv = mk_file_open(s->env, &file, f->path, MK_OPEN_WRITE);
    if (rv == 0) {
        rv = note_read(f, file);
        mk_file_close(file);
    }
    if (rv != 0 && rv != MK_ENOTFOUND) {
        note_free(f);
        return rv;
    }
    mk_list_add_tail(&s->files, &f->node);
    *ret = f;
    return 0;
}

static int note_find(struct mk_notes *s, struct note_file **ret, const char *name)
{
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.");

    if (n == 0 || n > MK_NOTE_NAME_MAX || name[n] != '\0' || name[0] == '.')
        return MK_EINVALID;
    mk_list_each_of (struct note_file, f, &s->files, node) {
        *ret = f;
        if (strcmp(strrchr((*ret)->path, '/') + 1, name) == 0)
            return 0;
    }
    return note_load(s, ret, name);
}

int mk_notes_get(struct mk_notes *s, const char *name, struct mk_buf *ret)
{
    struct note_file *f = NULL;
    int rv = note_find(s, &f, name);

    if (rv != 0)
        return rv;
    if (f->durable.n == 0)
        return f->damaged ? MK_ECORRUPT : MK_ENOTFOUND;
    return mk_box_open(s->env, ret, mk_str_bytes(mk_str_of(f->path)),
                       MK_BYTES(f->durable.p + HEAD_BYTES, f->durable.n - HEAD_BYTES));
}

/* --- writing ---------------------------------------------------------------------------------- */

static void note_encode_next(struct note_file *f, struct mk_bytes value)
{
    struct mk_buf *out = &f->next;
    struct mk_id hash;

    mk_buf_wipe(out);
    mk_buf_grow(out, HASH_BYTES);
    mk_buf_put_u64le(out, ++f->serial);
    mk_buf_put_u64le(out, value.n + mk_box_more(f->of->env));
    mk_box_put(f->of->env, out, mk_str_bytes(mk_str_of(f->path)), value);
    hash = mk_hash(MK_BYTES(out->p + HASH_BYTES, out->n - HASH_BYTES));
    memcpy(out->p, hash.b, HASH_BYTES);
}

/** Blocks, once in a note's life. */
static int note_create(struct note_file *f)
{
    const char *const folders[] = {"", FOLDER, f->of->folder};
    struct mk_env *e = f->of->env;
    struct mk_file *file;
    int rv = mk_mkdir(e, FOLDER);

    if (rv == 0)
        rv = mk_mkdir(e, f->of->folder);
    if (rv == 0)
        rv = mk_file_open(e, &file, f->path, MK_OPEN_CREATE);
    if (rv == 0)
        mk_file_close(file);
    else if (rv == MK_EEXISTS)
        rv = 0;
    for (size_t i = 0; i < MK_COUNT(folders) && rv == 0; i++)
        rv = mk_dir_sync(e, folders[i]);
    f->exists = rv == 0;
    return rv;
}

static void note_answer(struct mk_notes *s, struct note_request *r, int status)
{
    r->status = status;
    mk_list_add_tail(&s->ended, &r->node);
    mk_timer_start(s->env, &s->timer, mk_now(s->env));
}

/** The write of `flying` has ended. */
static void note_settle(struct note_file *f, int status)
{
    if (status == 0) {
        note_move(&f->durable, &f->flying);
        f->spare = 1 - f->spare;
    }
    mk_buf_wipe(&f->flying);
    for (struct mk_list *p; (p = mk_list_pop(&f->aboard)) != NULL;)
        note_answer(f->of, mk_container_of(p, struct note_request, node), status);
}

static void note_written(struct mk_write_sync *w, int status);

static int note_write(struct note_file *f, const struct mk_buf *record)
{
    int rv = f->exists ? 0 : note_create(f);

    if (rv == 0)
        rv = mk_file_open(f->of->env, &f->file, f->path, MK_OPEN_WRITE);
    if (rv != 0)
        return rv == MK_ENOSPACE ? rv : MK_EIO;
    f->write.cb = note_written;
    mk_write_sync(f->file, &f->write, record->p, record->n, f->spare * PLACE_BYTES);
    return 0;
}

static void note_write_next(struct note_file *f)
{
    int rv;

    note_move(&f->flying, &f->next);
    for (struct mk_list *p; (p = mk_list_pop(&f->waiting)) != NULL;)
        mk_list_add_tail(&f->aboard, p);
    rv = note_write(f, &f->flying);
    if (rv != 0)
        note_settle(f, rv);
}

static void note_written(struct mk_write_sync *w, int status)
{
    struct note_file *f = mk_container_of(w, struct note_file, write);
    bool was_copy = f->flying.n == 0;

    /* After a failed sync the system's cache may show the next process a record that no sync will
     * ever make durable. It is spoilt, as far as the disk still lets us. */
    if (status != 0)
        (void)mk_file_write(f->file, MK_ZERO_ID.b, HASH_BYTES, f->spare * PLACE_BYTES);
    mk_file_close(f->file);
    f->file = NULL;
    if (f->of == NULL) {
        note_free(f);
        return;
    }
    if (!was_copy)
        note_settle(f, status == MK_ELIMIT ? MK_ENOSPACE : status);
    if (f->next.n > 0)
        note_write_next(f);
    else if (!was_copy && status == 0)
        note_write(f, &f->durable); /* where this fails, one place holds the note */
}

void mk_notes_put(struct mk_notes *s, struct mk_note *n, const char *name, struct mk_bytes value)
{
    struct note_request *r = mk_alloc(sizeof *r);
    struct note_file *f = NULL;
    int rv = value.n > MK_NOTE_MAX ? MK_ELIMIT : note_find(s, &f, name);

    r->note = n;
    if (rv != 0) {
        note_answer(s, r, rv);
        return;
    }
    note_encode_next(f, value);
    mk_list_add_tail(&f->waiting, &r->node);
    if (f->file == NULL)
        note_write_next(f);
}

/* --- opening and closing ---------------------------------------------------------------------- */

static void note_call_back(struct mk_timer *t)
{
    struct mk_notes *s = mk_container_of(t, struct mk_notes, timer);
    struct note_request *r = mk_container_of(s->ended.next, struct note_request, node);

    mk_list_del(&r->node);
    if (!mk_list_empty(&s->ended))
        mk_timer_start(s->env, t, mk_now(s->env));
    r->note->cb(r->note, r->status);
    mk_free(r);
}

struct mk_notes *mk_notes_open(struct mk_env *e, const struct mk_id *deployment)
{
    struct mk_notes *s = mk_alloc(sizeof *s);

    s->env = e;
    s->timer.cb = note_call_back;
    snprintf(s->folder, sizeof s->folder, FOLDER "/%s", MK_HEX(deployment));
    mk_list_init(&s->files);
    mk_list_init(&s->ended);
    return s;
}

void mk_notes_close(struct mk_notes *s)
{
    mk_list_each_of (struct note_file, f, &s->files, node) {
        f->of = NULL;
        if (f->file == NULL || mk_env_is_dead(s->env))
            note_free(f);
    }
    note_drop_requests(&s->ended);
    mk_timer_stop(&s->timer);
    mk_free(s);
}
