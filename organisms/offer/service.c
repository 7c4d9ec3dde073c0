/* service.c - offer as a service (coalition/service.h). */
#include "lattice/moves.h"
#include "offer/internal.h"

#define BUNDLE_BYTES_MIN 256u
#define BUNDLE_BYTES_MAX 49152u /* so that an outcome fits into evidence */

static int service_check(const void *value, struct mk_fault *reterr)
{
    const struct offer_content *c = value;

    if (lattice_range_check("bundle_bytes", c->bundle_bytes, BUNDLE_BYTES_MIN, BUNDLE_BYTES_MAX,
                            reterr) != 0 ||
        lattice_range_check("max_bids", c->max_bids, 1, OFFER_BIDS_MAX, reterr) != 0 ||
        lattice_key_check(&c->key, reterr) != 0)
        return MK_EMALFORMED;
    if (c->reserve >= OFFER_AMOUNT_LIMIT)
        return mk_fault(reterr, MK_EMALFORMED, "reserve: an amount is below 2^96 wei");
    if (c->unseal.some && c->max_bids > OFFER_BIDS_MAX / 2)
        return mk_fault(reterr, MK_EMALFORMED,
                        "max_bids: at most %u with `unseal`, since as many shuffled bids are added",
                        OFFER_BIDS_MAX / 2);
    if ((c->routers.n > 0) != c->lattice.some)
        return mk_fault(reterr, MK_EMALFORMED,
                        "routers and lattice go together; `coalition lattice check` prints the "
                        "lattice's stable_id");
    return lattice_times_check(&c->clock, (const uint32_t[]){c->open_ms, c->close_ms, c->done_ms},
                               3, "open_ms, close_ms, done_ms", reterr);
}

const struct offer_content offer_defaults = {.bundle_bytes = 16384, .max_bids = 64};

const struct coa_service offer_service = {
    .type = "offer",
    .about = "A sealed-bid auction for the place behind each slot's orders.",
    .content = {&offer_content_type, &offer_defaults, "clock key open_ms close_ms done_ms",
                .check = service_check, .n_added = OFFER_CONTENT_ADDED},
    .settings = {&lattice_settings_type},
    COA_SURFACES(offer_all_surfaces),
    .machine = offer_machine_new,
    .driver = offer_driver_new,
    .values = (const struct mk_type *const[]){&offer_shuffled_type, NULL},
    .command = &offer_command_type,
    .signs = (const char *const[]){"offer.", NULL},
    .metrics = offer_metrics,
};

static int service_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    const struct offer_content *content = c->organism->content;

    return lattice_move_before(out, c, content->key.threshold, reterr);
}

static int service_equipped(struct mk_env *e, const char *settings, const struct coa_host_change *c,
                            struct mk_fault *reterr)
{
    const struct offer_content *content = c->organism->content;

    return lattice_move_check_share(e, settings, c, &content->key, reterr);
}

const struct coa_hosting offer_hosting = {&offer_service, service_before,
                                          .equipped = service_equipped};
