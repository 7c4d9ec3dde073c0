/* attempt.h - the client's side of internal/retry.h. */
#ifndef READER_ATTEMPT_H
#define READER_ATTEMPT_H

#include "reader/client.h"

#include <internal/attempt.h>
#include <internal/series.h>

/** mk_client_execute(), with *io and MK_EUNKNOWN as for mk_execute_once(). */
int mk_client_execute_once(struct mk_client *c, struct mk_call *call, struct mk_retry *io,
                           struct mk_bytes command, enum mk_want want, uint32_t timeout_ms);
/** mk_client_execute(), as for mk_execute_in_series(). */
int mk_client_execute_in_series(struct mk_client *c, struct mk_call *call,
                                struct mk_series_place *io, struct mk_bytes command,
                                enum mk_want want, uint32_t timeout_ms);

#endif
