/* mail_forger.c - linked into the program with --wrap, it makes a Byzantine workspace committee.
 * Each message is certified three times: with another text, as it was written, and once again. */
#include "workspace/workspace.h"

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(mk_stream_append) __real_mk_stream_append, __wrap_mk_stream_append;

void __wrap_mk_stream_append(struct mk_apply *a, unsigned surface, struct mk_bytes item)
{
    struct mk_arena *arena = mk_apply_arena(a);
    struct workspace_letter forged;

    if (surface == WORKSPACE_MAIL &&
        mk_decode(&forged, &workspace_letter_type, item, arena, NULL) == 0) {
        forged.act.body = MK_BYTES("forged", 6);
        __real_mk_stream_append(a, surface, mk_encode_in(arena, &workspace_letter_type, &forged));
        __real_mk_stream_append(a, surface, item);
    }
    __real_mk_stream_append(a, surface, item);
}
