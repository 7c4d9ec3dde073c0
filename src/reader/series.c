/* series.c - a client's command at a place in a series (internal/series.h). */
#include "reader/attempt.h"
#include "reader/client_int.h"

int mk_client_execute_in_series(struct mk_client *c, struct mk_call *call,
                                struct mk_series_place *io, struct mk_bytes command,
                                enum mk_want want, uint32_t timeout_ms)
{
    const uint64_t slot = io->index == 0 ? 0 : 1 + io->index % MK_SERIES_WINDOW;
    struct mk_client_session *s;
    struct mk_client_call *k;
    const int rv = mk_client_call_start(c, call, &k, command, timeout_ms);

    if (rv != 0)
        return rv;
    s = mk_client_session_new(c);
    s->id = (io->series & ~MK_SERIES_SLOTS) | slot;
    s->number = MK_SERIES_NUMBER + io->index - 1;
    io->is_settled = false;
    k->place = io;
    k->certified = want == MK_WANT_CERTIFIED;
    mk_client_session_use(k, s, command);
    return 0;
}
