/* evm_reports.c - see evm_reports.h. */
#include "price-oracle/evm_reports.h"

#include <coalition/service.h>
#include <mosaik/crypto.h>
#include <string.h>

static void reports_add(struct chains_report *r, const uint8_t digest[32],
                        const struct price_oracle_voucher *given)
{
    struct chains_voucher v = {.peer = given->peer};
    size_t at = 0;
    int order = 1;

    memcpy(v.signature, &given->signature, sizeof given->signature);
    v.signature[sizeof given->signature] = given->v;
    if (r->n == MK_ROSTER_MAX || mk_evm_recover(v.signer.b, digest, v.signature) != 0)
        return;
    while (at < r->n && (order = memcmp(&v.signer, &r->vouchers[at].signer, sizeof v.signer)) > 0)
        at++;
    if (order == 0)
        return;
    memmove(&r->vouchers[at + 1], &r->vouchers[at], (r->n - at) * sizeof v);
    r->vouchers[at] = v;
    r->n++;
}

static void reports_take(struct chains_reports *r, struct mk_bytes value)
{
    struct price_oracle_report given;
    struct mk_bond_status bond;
    struct mk_arena a = {0};

    mk_bond_status(r->bond, &bond);
    if (!mk_id_eq(&bond.deployment, &r->deployment)) {
        r->ended = mk_fault(&r->why, MK_EIDENTITY,
                            "the oracle has a new deployment, which needs a new contract");
    } else if (mk_decode(&given, &price_oracle_report_type, value, &a, NULL) == 0) {
        struct chains_report report = {given.tick.seq, given.tick.timestamp_ms, given.tick.price};
        struct evm_word digest;

        price_oracle_evm_digest(digest.b, &r->surface, &r->deployment, &given.tick);
        for (size_t i = 0; i < given.vouchers.n; i++)
            reports_add(&report, digest.b, &given.vouchers.v[i]);
        r->reported(r, &report, bond.members);
    }
    mk_arena_done(&a);
}

static void reports_synced(struct mk_map *m)
{
    struct chains_reports *r = mk_map_owner(m);
    struct mk_bytes value;

    if (mk_map_read(m, r->key, &value) == 0)
        reports_take(r, value);
}

static void reports_changed(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                            uint64_t version)
{
    struct chains_reports *r = mk_map_owner(m);

    (void)version;
    if (value.p != NULL && mk_bytes_eq(key, r->key))
        reports_take(r, value);
}

static void reports_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct chains_reports *r = mk_map_owner(m);

    r->ended = status;
    r->why = *fault;
}

static bool reports_file_has(const struct coa_organism_file *file, const char *surface)
{
    for (size_t i = 0; i < file->surfaces.n; i++)
        if (mk_str_is(file->surfaces.v[i].name, surface))
            return true;
    return false;
}

int chains_reports_open(struct chains_reports *r, struct coa_tool *t)
{
    const char *file = coa_tool_word(t, "ORGANISM", 0);
    struct mk_str pair = mk_str_of(coa_tool_word(t, "PAIR", 0));
    struct mk_surface_spec stream = price_feed_surface(pair.p);
    struct mk_bond_status bond;
    int status = evm_tool_account(t, "--account", &r->account);

    r->tool = t;
    r->pair = pair.p;
    r->url = coa_tool_word(t, "--rpc", 0);
    r->loop = t->loop;
    if (status == 0)
        status = coa_tool_bond(t, file, NULL, &r->bond);
    if (status != 0)
        return status;
    if (!reports_file_has(t->organism, price_oracle_reports_spec.name))
        return coa_tool_error(t, MK_EINVALID,
                              "%s makes no reports: that takes a price-oracle with `evm`", file);
    if (!reports_file_has(t->organism, r->pair))
        return coa_tool_error(t, MK_EINVALID,
                              "%s has no pair %s; `coalition organism` lists its pairs", file,
                              r->pair);
    mk_bond_status(r->bond, &bond);
    r->deployment = bond.deployment;
    r->surface = mk_surface_id(&stream, &bond.stable_id);
    r->key = mk_encode_in(&t->arena, price_oracle_reports_spec.key, &pair);
    return 0;
}

int chains_reports_follow(struct chains_reports *r)
{
    static const struct mk_map_cbs cbs = {reports_synced, reports_changed, reports_ended};
    int rv = mk_map_open(r->bond, &r->map, &price_oracle_reports_spec, &cbs, r);

    return rv == 0 ? 0 : coa_tool_error(r->tool, rv, "reports: %s", mk_strerror(rv));
}

void chains_reports_close(struct chains_reports *r)
{
    if (r->map != NULL)
        mk_map_close(r->map);
    mk_wipe(&r->account, sizeof r->account);
}
