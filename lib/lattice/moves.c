/* moves.c - see moves.h. */
#include "lattice/moves.h"
#include "disk.h"
#include "lattice/seal.h"

#include <internal/assert.h>
#include <mosaik/files.h>

#include <string.h>

int lattice_move_read(struct mk_env *e, struct lattice_seat *ret, const char *settings,
                      const struct coa_host_change *c, struct mk_fault *reterr)
{
    const struct coa_service *service = c->organism->service;
    struct mk_arena arena = {0};
    struct mk_str *seat = mk_arena_take(&arena, service->settings.type->size);
    int rv = 0;

    MK_ASSERT(strcmp(service->settings.type->fields[0].name, "seat") == 0);
    *ret = (struct lattice_seat){0};
    if (mk_files_exists(e, settings, 0))
        rv = coa_disk_read_form(e, seat, &service->settings, settings, &arena, reterr);
    if (rv == 0 && seat->n > 0)
        rv = lattice_seat_read(e, ret, mk_files_beside(&arena, settings, *seat), service->type,
                               reterr);
    mk_arena_done(&arena);
    return rv;
}

int lattice_move_before(struct mk_buf *out, const struct coa_host_change *c, unsigned threshold,
                        struct mk_fault *reterr)
{
    if (c->leaves.n > c->joins.n && c->next.n < threshold)
        return mk_fault(reterr, MK_EREFUSED,
                        "it needs %u seats, and %zu hosts would be left; replace the host with "
                        "`coalition host join --replaces HOST --seats SEATS`",
                        threshold, c->next.n);
    if (c->leaves.n > 0)
        mk_buf_put_str(out, "The seat of the host that leaves stays valid, so erase that host.");
    return 0;
}

int lattice_move_check(const struct coa_host_change *c, const struct lattice_seat *brought,
                       bool fits, size_t seats, struct mk_fault *reterr)
{
    if (brought->number != 0 && !fits)
        return mk_fault(reterr, MK_EREFUSED,
                        "this host's seat is of another lattice; " LATTICE_MOVE_ADVICE);
    if (brought->number == 0 && c->leaves.n > 0 && c->next.n <= seats)
        return mk_fault(reterr, MK_EREFUSED, "this host has no seat; " LATTICE_MOVE_ADVICE);
    return 0;
}

int lattice_move_check_share(struct mk_env *e, const char *settings,
                             const struct coa_host_change *c, const struct lattice_key *key,
                             struct mk_fault *reterr)
{
    struct lattice_seat seat;
    int rv = lattice_move_read(e, &seat, settings, c, reterr);

    if (rv == 0)
        rv = lattice_move_check(c, &seat, seat.number != 0 && lattice_key_has_seat(key, &seat),
                                key->shares.n, reterr);
    mk_wipe(&seat, sizeof seat);
    return rv;
}
