/* service.c - the ledger as a service (coalition/service.h). */
#include "ledger/internal.h"

static const struct ledger_content defaults = {SOCIETY_FRAME(5 * COA_SECOND_MS, 0)};

const struct coa_service ledger_service = {
    .type = "ledger",
    .about = "Adds up what each lattice has paid, and attests the refunds of routed intents.",
    .content = {&ledger_content_type, &defaults, "lattices", span_shorten, ledger_check,
                society_lattices_complete, .n_added = 2},
    .settings = {&lattice_settings_type},
    .check_span = society_lattices_check_span,
    COA_SURFACES(ledger_all_surfaces),
    .machine = ledger_service_machine,
    .driver = ledger_driver_new,
    .commands = ledger_commands,
    .metrics = ledger_metrics,
    .command = &span_command_type,
    .own_command = &ledger_command_type,
    .evidenced = true,
};
