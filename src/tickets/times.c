/* times.c - see the header. */
#include "tickets/times.h"

#include <mosaik/text.h>

int mk_ticket_times(const char *what, uint64_t nbf, uint64_t exp, uint64_t now_ms,
                    struct mk_fault *reterr)
{
    char text[32];

    if (now_ms >= exp * 1000)
        return mk_fault(reterr, MK_EREFUSED, "%s expired at %s", what, mk_date_text(exp, text));
    if (now_ms + MK_TICKET_SKEW_MS < nbf * 1000)
        return mk_fault(reterr, MK_EREFUSED, "%s is not valid before %s", what,
                        mk_date_text(nbf, text));
    return 0;
}
