/* service.c - tally as a service (coalition/service.h). */
#include "lattice/moves.h"
#include "tally/internal.h"

#include <mosaik/url.h>

MK_STRUCT_DEFINE(tally_settings, "TallySettings", TALLY_SETTINGS_TABLE)

static int service_check(const void *value, struct mk_fault *reterr)
{
    const struct tally_content *c = value;

    if (lattice_range_check("threshold", c->threshold, 1, (unsigned)c->signers.n, reterr) != 0 ||
        lattice_range_check("confirmations", c->confirmations, 0, LATTICE_BACKLOG_MAX / 2,
                            reterr) != 0)
        return MK_EMALFORMED;
    return lattice_times_check(&c->clock, NULL, 0, "", reterr);
}

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct tally_settings *s = value;

    if (s->rpc_url.n > 0 && !s->builder.some)
        return mk_fault(reterr, MK_EMALFORMED,
                        "rpc_url: it needs `builder` too; copy that line from atelier's file");
    return s->rpc_url.n > 0 ? mk_url_check(s->rpc_url, "rpc_url", reterr) : 0;
}

const struct coa_service tally_service = {
    .type = "tally",
    .about = "Divides what each block earned, and signs the payments for the settlement contract.",
    .content = {&tally_content_type, NULL,
                "clock atelier relay chain_id settlement threshold signers confirmations",
                .check = service_check, .n_added = TALLY_CONTENT_ADDED},
    .settings = {&tally_settings_type, .check = service_check_settings},
    COA_SURFACES(tally_all_surfaces),
    .machine = tally_machine_new,
    .driver = tally_driver_new,
    .command = &tally_command_type,
    .evidenced = true,
    .signs = (const char *const[]){"tally.", NULL},
    .commands = tally_commands,
    .metrics = tally_metrics,
};

static int service_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    const struct tally_content *content = c->organism->content;

    return lattice_move_before(out, c, content->threshold, reterr);
}

static int service_equipped(struct mk_env *e, const char *settings, const struct coa_host_change *c,
                            struct mk_fault *reterr)
{
    const struct tally_content *content = c->organism->content;
    struct evm_address address;
    struct lattice_seat seat;
    int rv = lattice_move_read(e, &seat, settings, c, reterr);

    if (rv == 0)
        rv = lattice_move_check(c, &seat,
                                mk_evm_address(address.b, seat.secret) == 0 &&
                                    tally_signer_bit(content->signers, &address) != 0,
                                content->signers.n, reterr);
    mk_wipe(&seat, sizeof seat);
    return rv;
}

const struct coa_hosting tally_hosting = {&tally_service, service_before,
                                          .equipped = service_equipped};
