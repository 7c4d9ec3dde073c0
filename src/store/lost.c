/* lost.c - the note of a store that lost its files while it ran, and what the next opening does.
 *
 *   WHY
 *   refill|keep KEY_HASH FRAME
 *
 * An older copy of the log has valid checksums, but lacks votes and acknowledgements. So only a log
 * with the same key that has all frames below FRAME may be used. */
#include "base/assert.h"
#include "store/store_int.h"

#include <internal/lost_files.h>
#include <mosaik/text.h>

#include <inttypes.h>

void mk_lost_leave_note(struct mk_store *s, const char *why, bool refill)
{
    const struct mk_id key_hash = mk_hash(MK_BYTES(s->key, sizeof s->key));
    struct mk_buf text = {0};

    MK_ASSERT(s->status != 0);
    mk_buf_printf(&text, "%s\n%s %s %" PRIu64 "\n", why, refill ? "refill" : "keep",
                  MK_HEX(&key_hash), s->frame - s->writing);
    /* It fails if the node's whole folder is gone, or is another node's by now. */
    (void)mk_place_leave(
        s->env, MK_LOST_NOTE, mk_buf_bytes(&text),
        (struct mk_place_sign){MK_STORE_KEY_PATH, mk_buf_bytes(&s->presence.key_file)});
    mk_buf_done(&text);
}

/* MK_ECORRUPT or MK_ENOTFOUND: it does not. Any other error says nothing about the files. */
static int lost_log_reaches(struct mk_env *e, struct mk_str position, struct mk_fault *reterr)
{
    const struct mk_store_options options = {.read_only = true, .lean = true};
    const struct mk_str wanted = mk_str_cut(&position, ' ');
    struct mk_store *found;
    struct mk_id key_hash;
    uint64_t frame;
    int rv = mk_store_open(e, &found, &options, reterr);

    if (rv != 0)
        return rv;
    key_hash = mk_hash(MK_BYTES(found->key, sizeof found->key));
    if (!mk_str_is(wanted, MK_HEX(&key_hash)) ||
        mk_str_u64(&frame, mk_str_trim(position), UINT64_MAX) != 0 || found->frame < frame)
        rv = MK_ECORRUPT;
    mk_store_close(found, NULL, NULL);
    return rv;
}

int mk_lost_remove_note(struct mk_env *e)
{
    const int rv = mk_unlink(e, MK_LOST_NOTE);

    if (rv == MK_ENOTFOUND)
        return 0;
    return rv == 0 ? mk_dir_sync(e, "") : rv;
}

static int lost_follow_note(struct mk_env *e, struct mk_str note, struct mk_fault *reterr)
{
    const struct mk_str line = mk_str_cut(&note, '\n');
    const bool refill = mk_str_is(mk_str_cut(&note, ' '), "refill");
    struct mk_fault why = {{0}};
    int rv = lost_log_reaches(e, note, &why);

    if (rv == 0) {
        rv = mk_lost_remove_note(e);
        return rv == 0 ? 0 : mk_fault(reterr, rv, MK_LOST_NOTE ": %s", mk_strerror(rv));
    }
    if (rv != MK_ECORRUPT && rv != MK_ENOTFOUND)
        return mk_fault_from(reterr, rv, &why, "%s", why.text);
    mk_fault(&why, rv, "%.*s", (int)line.n, line.p);
    if (refill)
        return mk_store_set_aside(e, why.text, reterr);
    return mk_fault_from(reterr, MK_ECORRUPT, &why,
                         "%s, and no other member has its data. Put the files back, or restore a "
                         "backup. To start with what is there, delete the file `" MK_LOST_NOTE
                         "` of the data directory",
                         why.text);
}

int mk_lost_open(struct mk_env *e, struct mk_fault *reterr)
{
    struct mk_buf note = {0};
    int rv = mk_place_is_known(e) ? mk_file_load_raw(e, MK_LOST_NOTE, MK_LOST_NOTE_MAX, &note)
                                  : MK_ENOTFOUND;

    if (rv == 0)
        rv = lost_follow_note(e, mk_buf_str(&note), reterr);
    else if (rv == MK_ENOTFOUND)
        rv = 0;
    else
        rv = mk_fault(reterr, rv, MK_LOST_NOTE ": %s", mk_strerror(rv));
    mk_buf_done(&note);
    return rv;
}
