/* upkeep.c - deletes the files that the state has stopped naming, and looks for damage in the rest.
 *
 * An old state may not name a file that the present one needs: after a restart, a rewind, a restore
 * or a lost log. So nothing is deleted unless this member is up to date. */
#include "group/files/disk.h"
#include "group/files/files.h"
#include "group/files/parts.h"
#include "group/files/wire.h"

#define UPKEEP_UNNAMED_NS (10 * MK_S) /* lets a download finish */
#define UPKEEP_ADDED_NS (600 * MK_S)
#define UPKEEP_SWEEP_NS (2 * MK_S)
#define UPKEEP_FIRST_PASS_NS (20 * MK_S)
#define UPKEEP_PASS_NS (6 * (3600 * MK_S))
#define UPKEEP_ROUND_NS (60 * MK_S)
#define UPKEEP_OPENS 32u             /* in one slice */
#define UPKEEP_SLICE_NS (25 * MK_MS) /* 10 MB/s */

void mk_file_upkeep_open(struct mk_filestore *s)
{
    s->scrub_ns = s->pass_ns = mk_now(s->env) + UPKEEP_FIRST_PASS_NS;
    s->presence_ns = mk_now(s->env) + UPKEEP_ROUND_NS;
}

static void upkeep_delete(struct mk_filestore *s, enum mk_file_queue queue, uint64_t wait_ns)
{
    struct mk_file_entry *f;

    while ((f = mk_file_first(s, queue)) != NULL) {
        int rv;

        MK_ASSERT(f->n_names == 0 && f->on_disk);
        if (mk_now(s->env) < f->since_ns + wait_ns || !mk_filestore_is_current(s)) {
            mk_filestore_due(s, mk_max(f->since_ns + wait_ns, mk_now(s->env) + MK_S));
            return;
        }
        if (!mk_filestore_spend(s, MK_FILE_BLOCK))
            return;
        /* A writer may have just renamed a new copy, and be about to report it. */
        rv = mk_file_has_writer(s, &f->id)
                 ? MK_EINUSE
                 : mk_unlink(s->env, mk_file_path(&s->g->deployment, &f->id, NULL).text);
        if (rv == 0 || rv == MK_ENOTFOUND)
            mk_file_forget(s, f);
        else
            mk_file_move(s, f, queue);
        s->room_ns = 0;
    }
}

int mk_filestore_purged(struct mk_filestore *s, uint64_t before_ns)
{
    const struct mk_file_entry *f = s != NULL ? mk_file_first(s, MK_FILES_UNNAMED) : NULL;
    int rv;

    if (s == NULL)
        return 0;
    if (f != NULL && f->since_ns <= before_ns)
        return MK_EINUSE;
    rv = mk_dir_sync(s->env, mk_file_folder(&s->g->deployment).text);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

/* A verified file goes to the end of its queue, so a pass ends at the first that came after it
 * began. */
static void upkeep_scrub(struct mk_filestore *s)
{
    struct mk_file_entry *f = mk_file_first(s, MK_FILES_KEPT);
    const uint64_t now = mk_now(s->env);
    struct mk_buf slice = {0};
    size_t n;

    if (f == NULL || now < s->scrub_ns)
        return;
    if (f->since_ns >= s->pass_ns) {
        s->scrub_ns = s->pass_ns = now + UPKEEP_PASS_NS;
        return;
    }
    if (!mk_file_id_eq(&s->scrubbed, &f->id))
        s->scrub_offset = 0;
    s->scrubbed = f->id;
    s->scrub_ns = now + UPKEEP_SLICE_NS;
    n = mk_min(f->id.size - s->scrub_offset, MK_FILE_PIECE_MAX);
    if (mk_filestore_read(s, &slice, &f->id, s->scrub_offset, n) != 0 ||
        (s->scrub_offset += n) == f->id.size) {
        s->scrub_offset = 0;
        if (f->present)
            mk_file_move(s, f, MK_FILES_KEPT);
    }
    mk_buf_done(&slice);
}

/* Finding a deleted file needs no reading, so this runs far more often than the scrub. If the scrub
 * moves the file at which a round would continue, the round ends early. */
static void upkeep_check_presence(struct mk_filestore *s)
{
    const struct mk_list *kept = &s->queues[MK_FILES_KEPT];
    struct mk_file_entry *f;
    struct mk_buf nothing = {0};

    if (mk_now(s->env) < s->presence_ns)
        return;
    f = s->in_round ? mk_file_find(s, &s->next_in_round) : mk_file_first(s, MK_FILES_KEPT);
    for (unsigned n = 0; n < UPKEEP_OPENS && f != NULL && f->queue == MK_FILES_KEPT; n++) {
        const struct mk_file_id id = f->id;

        f = mk_list_after(kept, &f->node, offsetof(struct mk_file_entry, node));
        (void)mk_filestore_read(s, &nothing, &id, 0, 0);
    }
    mk_buf_done(&nothing);
    s->in_round = f != NULL && f->queue == MK_FILES_KEPT;
    if (s->in_round)
        s->next_in_round = f->id;
    s->presence_ns = mk_now(s->env) + (s->in_round ? UPKEEP_SLICE_NS : UPKEEP_ROUND_NS);
}

void mk_file_upkeep_turn(struct mk_filestore *s)
{
    upkeep_delete(s, MK_FILES_UNNAMED, UPKEEP_UNNAMED_NS);
    upkeep_delete(s, MK_FILES_ADDED, UPKEEP_ADDED_NS);
    if (!mk_list_empty(&s->partials) && mk_now(s->env) >= s->sweep_ns) {
        mk_file_partials_sweep(s);
        s->sweep_ns = mk_now(s->env) + UPKEEP_SWEEP_NS;
    }
    if (!mk_list_empty(&s->partials))
        mk_filestore_due(s, s->sweep_ns);
    upkeep_scrub(s);
    upkeep_check_presence(s);
    if (mk_file_first(s, MK_FILES_KEPT) != NULL)
        mk_filestore_due(s, mk_min(s->scrub_ns, s->presence_ns));
}
