/* workload.c - a workload's content: what is accepted has one encoding, so its hash names it. */
#include "targets.h"

#include "compute/compute.h"

bool fuzz_workload_content(const uint8_t *p, size_t n)
{
    struct compute_opt_registers registers;
    struct compute_workload w;
    struct mk_buf again = {0};

    if (compute_content_decode(&w, &registers, MK_BYTES(p, n), NULL) != 0)
        return false;
    compute_content_encode(&again, &w, &registers);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n)));
    FUZZ_CHECK(w.mrtd.some || !registers.some);
    mk_buf_done(&again);
    return true;
}

void fuzz_make_workload_content(struct fuzz_random *r, struct mk_buf *out)
{
    const struct compute_opt_registers registers = {fuzz_below(r, 2) == 0};
    const struct compute_workload w = {.min_ram_mib = fuzz_odd_number(r),
                                       .mrtd.some = registers.some || fuzz_below(r, 2) == 0,
                                       .region = {fuzz_below(r, 2) == 0, MK_STR("home")}};

    compute_content_encode(out, &w, &registers);
}
