/* types.c - the descriptors of unseal.h. */
#include "unseal/unseal.h"

MK_STRUCT_DEFINE(unseal_content, "UnsealContent", UNSEAL_CONTENT_TABLE)
MK_STRUCT_DEFINE(unseal_order, "Order", UNSEAL_ORDER_TABLE)
MK_SEQ_DEFINE(unseal_orders, unseal_order, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(unseal_take, "UnsealTake", UNSEAL_TAKE_TABLE)
MK_ENUM_DEFINE(unseal_command, "UnsealCommand", UNSEAL_COMMAND_TABLE)

/* Written out because C cannot name a field `void`. */
static const struct mk_field pool_fields[] = {
    {"slot", &mk_u64_type, offsetof(struct unseal_pool, slot)},
    {"cause", &lattice_cause_type, offsetof(struct unseal_pool, cause)},
    {"broadcast", &mk_opt_evidence_pointer_type, offsetof(struct unseal_pool, broadcast)},
    {"void", &mk_u16_type, offsetof(struct unseal_pool, voided)},
    {"orders", &unseal_orders_type, offsetof(struct unseal_pool, orders)},
};
const struct mk_type unseal_pool_type = {.kind = MK_KIND_STRUCT,
                                         .name = "Pool",
                                         .size = sizeof(struct unseal_pool),
                                         .fields = pool_fields,
                                         .n_fields = MK_COUNT(pool_fields),
                                         .token = "unseal_pool"};

const struct mk_surface_spec unseal_surfaces[UNSEAL_SURFACES] = {
    {MK_SURFACE_STREAM, "pool", NULL, &unseal_pool_type, LATTICE_RETAINED},
};
const struct mk_evidence_surface unseal_evidence = {&unseal_surfaces[UNSEAL_POOL], "slot"};
