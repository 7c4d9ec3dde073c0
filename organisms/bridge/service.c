/* service.c - the bridge's types, and the bridge as a service (coalition/service.h). */
#include "bridge/commands.h"
#include "bridge/shop.h"

MK_STRUCT_DEFINE(bridge_stall, "Stall", BRIDGE_STALL_TABLE)
MK_SEQ_DEFINE(bridge_stalls, bridge_stall, BRIDGE_STALLS_MAX, MK_SEQ_NONEMPTY)
MK_OPTION_DEFINE(bridge_shuffle, lattice_source)
MK_STRUCT_DEFINE(bridge_content, "BridgeContent", BRIDGE_CONTENT_TABLE)
MK_STRUCT_DEFINE(bridge_posted, "Letters", BRIDGE_POSTED_TABLE)
MK_STRUCT_DEFINE(bridge_sealed, "Sealed", BRIDGE_SEALED_TABLE)
MK_STRUCT_DEFINE(bridge_post, "Post", BRIDGE_POST_TABLE)
MK_STRUCT_DEFINE(bridge_receipt, "Answer", BRIDGE_RECEIPT_TABLE)
MK_STRUCT_DEFINE(bridge_drop, "Drop", BRIDGE_DROP_TABLE)
MK_STRUCT_DEFINE(bridge_close, "Close", BRIDGE_CLOSE_TABLE)
MK_STRUCT_DEFINE(bridge_purchase, "BridgePurchase", BRIDGE_PURCHASE_TABLE)
MK_SEQ_DEFINE(bridge_purchases, bridge_purchase, BRIDGE_MACHINES_MAX, 0)
MK_STRUCT_DEFINE(bridge_spent, "BridgeSpent", BRIDGE_SPENT_TABLE)
MK_ENUM_DEFINE(bridge_command, "BridgeCommand", BRIDGE_COMMAND_TABLE)

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct bridge_content *c = content;

    for (size_t i = 0; i < c->stalls.n; i++)
        if (bridge_stall_of(c, &c->stalls.v[i].provider) != &c->stalls.v[i])
            return mk_fault(reterr, MK_EMALFORMED, "stalls.%zu: this provider appears twice", i);
    return 0;
}

const struct coa_service bridge_service = {
    .type = "bridge",
    .about = "Sells machines of clouds and of its own through a Compute module.",
    .content = {&bridge_content_type, .check = service_check},
    .settings = {&bridge_settings_type, &bridge_settings_defaults,
                 .shorten = bridge_settings_shorten, .check = bridge_settings_check},
    COA_SURFACES(bridge_surfaces),
    .machine = bridge_machine_new,
    .driver = bridge_driver_new,
    .commands = bridge_commands,
    .metrics = bridge_metrics,
    .command = &bridge_command_type,
    .unverified = "each member also holds its keys, so let each owner run its own bridge",
};
