/* guest.c - see guest.h. */
#include "compute/guest.h"
#include "compute/item.h"

#include <mosaik/crypto.h>

MK_STRUCT_DEFINE(compute_probe_order, "ProbeOrder", COMPUTE_PROBE_ORDER_TABLE)
MK_STRUCT_DEFINE(compute_assignment, "GuestAssignment", COMPUTE_ASSIGNMENT_TABLE)
MK_STRUCT_DEFINE(compute_probe, "GuestProbe", COMPUTE_PROBE_TABLE)
MK_STRUCT_DEFINE(compute_guest, "RunningGuest", COMPUTE_GUEST_TABLE)
MK_STRUCT_DEFINE(compute_guest_receipt, "GuestReceipt", COMPUTE_GUEST_RECEIPT_TABLE)

int compute_assignment_check(struct compute_workload *ret, const struct compute_assignment *x,
                             const struct mk_measurements *own, struct mk_fault *reterr)
{
    struct compute_opt_registers registers;
    struct mk_opt_measurements pins;
    struct compute_workload w;
    const char *differs;

    if (x->unit_ms == 0 ||
        compute_content_decode(&w, &registers, x->submit.evidence.content, NULL) != 0 ||
        !registers.some)
        return mk_fault(reterr, MK_EREFUSED, "content: it does not pin a guest's registers");
    if (compute_grant_check(&x->grant, &x->submit, &x->module_id, x->unit_ms, reterr) != 0)
        return MK_EREFUSED;
    pins = compute_pins(&w, &registers);
    differs = compute_pins_differ(&pins.v, own);
    if (differs != NULL)
        return mk_fault(reterr, MK_EREFUSED, "this guest has another %s than its grant", differs);
    *ret = w;
    return 0;
}

int compute_guest_receipt_issue(struct mk_buf *out, const struct compute_issuer *by,
                                const struct mk_id *grant, const struct compute_guest *guest,
                                const struct mk_b32 *reply)
{
    struct compute_guest_receipt r = {*grant, by->host, by->port, *guest};

    mk_sign_value(&compute_guest_receipt_type, &r, COMPUTE_GUEST_RECEIPT_TAG, by->module_id,
                  by->key);
    return compute_item_seal(out, &compute_guest_receipt_type, &r, reply->b, by->secret);
}

int compute_guest_receipt_open(struct compute_guest_receipt *ret, struct mk_bytes item,
                               const uint8_t secret[32], struct mk_arena *a)
{
    return compute_item_open(ret, &compute_guest_receipt_type, item, secret, a);
}

int compute_guest_receipt_check(const struct compute_guest_receipt *r, const struct mk_id *grant,
                                const struct mk_peer *operator_, const struct mk_id *module_id,
                                const struct mk_measurements *pins, struct mk_fault *reterr)
{
    const char *differs = compute_pins_differ(pins, &r->guest.measurements);

    if (!mk_id_eq(&r->grant, grant) ||
        mk_verify_value(&compute_guest_receipt_type, r, COMPUTE_GUEST_RECEIPT_TAG, module_id,
                        operator_) != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "signature: the provider did not sign this receipt for this grant");
    if (!compute_is_plain(r->host, ".-:"))
        return mk_fault(reterr, MK_EREFUSED, "receipt: its host is malformed");
    if (differs != NULL)
        return mk_fault(reterr, MK_EREFUSED,
                        "tdx: the receipt states another %s than the workload's", differs);
    return 0;
}

struct mk_id compute_guest_binding(const struct mk_id *machine, const struct mk_peer *requester)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(machine), MK_ID_BYTES(requester)};

    return mk_tagged("compute-guest", parts, MK_COUNT(parts));
}
