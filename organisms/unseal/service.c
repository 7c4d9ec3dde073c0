/* service.c - unseal as a service (coalition/service.h). */
#include "lattice/moves.h"
#include "unseal/internal.h"

static int service_check(const void *value, struct mk_fault *reterr)
{
    const struct unseal_content *c = value;

    if (lattice_range_check("payload", c->payload, ZIPNET_PAYLOAD_MIN, ZIPNET_PAYLOAD_MAX,
                            reterr) != 0 ||
        lattice_key_check(&c->key, reterr) != 0)
        return MK_EMALFORMED;
    return lattice_times_check(&c->clock, &c->done_ms, 1, "done_ms", reterr);
}

static const struct unseal_content defaults = {.payload = 1024};

const struct coa_service unseal_service = {
    .type = "unseal",
    .about = "Opens the sealed orders of each zipnet broadcast with a threshold key.",
    .content = {&unseal_content_type, &defaults, "clock zipnet key done_ms",
                .check = service_check},
    .settings = {&lattice_settings_type},
    COA_SURFACES(unseal_surfaces),
    .machine = unseal_machine_new,
    .driver = unseal_driver_new,
    .command = &unseal_command_type,
    .evidenced = true,
    .signs = (const char *const[]){"unseal.", NULL},
    .metrics = unseal_metrics,
};

static int service_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    const struct unseal_content *content = c->organism->content;

    return lattice_move_before(out, c, content->key.threshold, reterr);
}

static int service_equipped(struct mk_env *e, const char *settings, const struct coa_host_change *c,
                            struct mk_fault *reterr)
{
    const struct unseal_content *content = c->organism->content;

    return lattice_move_check_share(e, settings, c, &content->key, reterr);
}

const struct coa_hosting unseal_hosting = {&unseal_service, service_before,
                                           .equipped = service_equipped};
