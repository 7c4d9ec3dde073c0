/* pins.c - a workload's content with the registers that it pins, and who can meet them (compute.h).
 *
 * rtmr1 and rtmr2 are keys that revision 1 added to the content. So the hash that a request pins
 * and a grant states covers them, and a build that cannot check them refuses the whole content. */
#include "compute/state.h"
#include "image/image.h"

#include <coalition/service.h>
#include <string.h>

#define PINS_CONTENT_TABLE(F, S) \
    COMPUTE_WORKLOAD_TABLE(F, S) \
    F(S, mk_opt_b48, rtmr1)      \
    F(S, mk_opt_b48, rtmr2)
MK_STRUCT_DECLARE(compute_pinned_content, PINS_CONTENT_TABLE)
MK_STRUCT_DEFINE(compute_pinned_content, "Workload", PINS_CONTENT_TABLE)

/* As coa_form_encode() writes an added key: its number, that it is set, its value. */
struct pins_added {
    uint8_t number, some;
    struct mk_b48 value;
};

MK_STRUCT_DEFINE(compute_registers, "WorkloadRegisters", COMPUTE_REGISTERS_TABLE)
MK_OPTION_DEFINE(compute_opt_registers, compute_registers)
MK_TEXT_DEFINE(compute_cmdline, IMAGE_CMDLINE_MAX, 0)
MK_STRUCT_DEFINE(compute_boot, "GuestBoot", COMPUTE_BOOT_TABLE)
MK_OPTION_DEFINE(compute_opt_boot, compute_boot)

/* `image measure` and the clauses spell it so. */
static int pins_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    (void)reterr;
    if (coa_tree_at(table, "mrtd") == NULL)
        coa_tree_move(table, "mr_td", "mrtd");
    return 0;
}

static int pins_check(const void *value, struct mk_fault *reterr)
{
    const struct compute_pinned_content *c = value;

    if ((c->rtmr1.some || c->rtmr2.some) && !(c->mrtd.some && c->rtmr1.some && c->rtmr2.some))
        return mk_fault(reterr, MK_EMALFORMED,
                        "a guest is pinned by mr_td, rtmr1 and rtmr2 together; `coalition image "
                        "measure DIR --workload TAR` prints them");
    return 0;
}

const struct coa_form compute_content_form = {.type = &compute_pinned_content_type,
                                              .needs = "min_cpu_millicores min_ram_mib",
                                              .shorten = pins_shorten,
                                              .check = pins_check,
                                              .n_added = 2};

void compute_content_encode(struct mk_buf *out, const struct compute_workload *w,
                            const struct compute_opt_registers *r)
{
    coa_form_encode(out, &compute_content_form,
                    &(struct compute_pinned_content){w->image,
                                                     w->min_cpu_millicores,
                                                     w->min_ram_mib,
                                                     w->tdx,
                                                     w->mrtd,
                                                     w->region,
                                                     {r->some, r->v.rtmr1},
                                                     {r->some, r->v.rtmr2}});
}

static bool pins_decode_with_registers(struct compute_workload *ret,
                                       struct compute_opt_registers *ret_registers,
                                       struct mk_bytes content)
{
    struct pins_added added[2];
    struct mk_buf again = {0};
    bool same;

    if (content.n < sizeof added ||
        mk_decode(ret, &compute_workload_type, MK_BYTES(content.p, content.n - sizeof added), NULL,
                  NULL) != 0)
        return false;
    memcpy(added, content.p + content.n - sizeof added, sizeof added);
    *ret_registers = (struct compute_opt_registers){true, {added[0].value, added[1].value}};
    compute_content_encode(&again, ret, ret_registers);
    same = mk_bytes_eq(mk_buf_bytes(&again), content);
    mk_buf_done(&again);
    return same && ret->mrtd.some;
}

int compute_content_decode(struct compute_workload *ret,
                           struct compute_opt_registers *ret_registers, struct mk_bytes content,
                           struct mk_fault *reterr)
{
    if (pins_decode_with_registers(ret, ret_registers, content))
        return 0;
    *ret_registers = (struct compute_opt_registers){0};
    return mk_decode(ret, &compute_workload_type, content, NULL, reterr);
}

struct mk_opt_measurements compute_pins(const struct compute_workload *w,
                                        const struct compute_opt_registers *r)
{
    return (struct mk_opt_measurements){
        w->mrtd.some, {w->mrtd.v, .rtmr1 = {r->some, r->v.rtmr1}, .rtmr2 = {r->some, r->v.rtmr2}}};
}

static bool pins_hold(const struct mk_opt_b48 *pin, const struct mk_opt_b48 *measured)
{
    return !pin->some || (measured->some && memcmp(&pin->v, &measured->v, sizeof pin->v) == 0);
}

const char *compute_pins_differ(const struct mk_measurements *pins,
                                const struct mk_measurements *measured)
{
    if (memcmp(&pins->mr_td, &measured->mr_td, sizeof pins->mr_td) != 0)
        return "mrtd";
    if (!pins_hold(&pins->rtmr1, &measured->rtmr1))
        return "rtmr1";
    return pins_hold(&pins->rtmr2, &measured->rtmr2) ? NULL : "rtmr2";
}

static struct mk_b48 pins_rtmr2(const struct compute_boot *b, const struct mk_id *workload,
                                bool initrd_first)
{
    const struct mk_b48 cmdline = image_cmdline_digest(
        &(struct image_manifest){.cmdline = b->cmdline, .initrd_first = initrd_first}, workload);

    return image_rtmr2(&cmdline, &b->initrd);
}

struct mk_b48 compute_boot_rtmr2(const struct compute_boot *b, const struct mk_id *workload)
{
    return pins_rtmr2(b, workload, /* initrd_first= */ false);
}

/* A line such as "initrd=initrd" gives the same under both, and then counts as it always has. */
bool compute_boot_has_initrd_first(const struct compute_boot *b, const uint8_t rtmr2[48])
{
    const struct mk_b48 first = pins_rtmr2(b, NULL, /* initrd_first= */ true),
                        last = compute_boot_rtmr2(b, NULL);

    return memcmp(&first, rtmr2, sizeof first) == 0 && memcmp(&last, rtmr2, sizeof last) != 0;
}

bool compute_can_run(const struct compute_verified *v, const struct compute_workload *w,
                     const struct compute_opt_registers *r)
{
    const struct mk_opt_measurements pins = compute_pins(w, r);
    struct mk_measurements expected = v->measurements;

    if (v->boot.some != r->some)
        return false;
    if (r->some)
        expected.rtmr2.v =
            pins_rtmr2(&v->boot.v, &w->image,
                       compute_boot_has_initrd_first(&v->boot.v, v->measurements.rtmr2.v.b));
    return !pins.some || compute_pins_differ(&pins.v, &expected) == NULL;
}
