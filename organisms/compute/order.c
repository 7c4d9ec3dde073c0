/* order.c - what a provider and `coalition-run` say to each other (access.h). */
#include "compute/access.h"

#include <ctype.h>
#include <mosaik/world.h>
#include <string.h>

#define ORDER_MILLICORES_MIN 10u /* the kernel's least quota is 1 ms of a 100 ms period */
#define ORDER_RAM_MIB_MIN 8u

MK_CHOICE_DEFINE(compute_ends, COMPUTE_ENDS_TABLE)
MK_STRUCT_DEFINE(compute_order, "RunOrder", COMPUTE_ORDER_TABLE)
MK_STRUCT_DEFINE(compute_meter, "RunMeter", COMPUTE_METER_TABLE)
MK_STRUCT_DEFINE(compute_status, "RunStatus", COMPUTE_STATUS_TABLE)

bool compute_is_plain(struct mk_str text, const char *others)
{
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];

        if (c == 0 || !isascii(c) || (!isalnum(c) && strchr(others, c) == NULL))
            return false;
    }
    return text.n > 0;
}

static bool order_begins(struct mk_str text, const char *prefix)
{
    return mk_str_skip(&text, prefix) && text.n > 0;
}

bool compute_is_url(struct mk_str text)
{
    return order_begins(text, "http://") || order_begins(text, "https://");
}

static int order_check(const void *value, struct mk_fault *reterr)
{
    const struct compute_order *o = value;

    if (o->millicores < ORDER_MILLICORES_MIN || o->millicores > COMPUTE_SIZE_MAX)
        return mk_fault(reterr, MK_EMALFORMED,
                        "millicores: a workload runs on %u to 2^32 millicores",
                        ORDER_MILLICORES_MIN);
    if (o->ram_mib < ORDER_RAM_MIB_MIN || o->ram_mib > COMPUTE_SIZE_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "ram_mib: a workload runs in %u to 2^32 MiB",
                        ORDER_RAM_MIB_MIN);
    for (size_t i = 0; i < o->from.n; i++)
        if (!compute_is_url(o->from.v[i]) && !order_begins(o->from.v[i], "/"))
            return mk_fault(reterr, MK_EMALFORMED,
                            "from.%zu: a store of images is an http(s) URL or an absolute path", i);
    for (size_t i = 0; i < o->deny.n; i++)
        if (!compute_is_plain(o->deny.v[i], ".:/") ||
            memchr(o->deny.v[i].p, '/', o->deny.v[i].n) == NULL)
            return mk_fault(reterr, MK_EMALFORMED, "deny.%zu: a range is written like 192.0.2.0/24",
                            i);
    return 0;
}

const struct coa_form compute_order_form = {.type = &compute_order_type,
                                            .needs = "size millicores ram_mib deny until",
                                            .check = order_check};

void compute_order_key(struct compute_order *io, const struct mk_id *secret)
{
    struct mk_key ca;

    compute_grant_key(&ca, secret, "ca", &io->grant);
    io->ca = ca.peer;
    io->host = compute_secret(secret, "host", MK_ID_BYTES(&io->grant));
    mk_key_done(&ca);
}

struct compute_usage compute_usage_since(const struct compute_meter *m,
                                         const struct compute_usage *logged)
{
    return (struct compute_usage){mk_sub_sat(m->cpu_ns / MK_S, logged->cpu_core_seconds),
                                  mk_sub_sat(m->mib_ms / 1000, logged->ram_mib_seconds),
                                  mk_sub_sat(m->net_bytes, logged->net_bytes)};
}
