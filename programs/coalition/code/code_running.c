/* code_running.c - gets the module that a running organism has in force (code.h). */
#include "code.h"
#include "host/code/code_fetch.h"
#include "host/code/parts.h"
#include "program.h"

#include "organism/code.h"

#include <mosaik/driver.h>
#include <mosaik/member.h>

struct running_fetch {
    struct code_fetch fetch;
    struct code_places places;
};

static bool running_find(struct code_fetch *x, struct mk_buf *out, const struct mk_id *hash)
{
    struct mk_fault unused;

    return code_find(out, &mk_container_of(x, struct running_fetch, fetch)->places, hash,
                     &unused) == 0;
}

/* The bond has the members' addresses. */
static struct mk_code_sources running_members(const struct mk_bond *bond, struct mk_arena *a)
{
    struct mk_str *peers = mk_arena_take(a, MK_ROSTER_MAX * sizeof *peers);
    const struct mk_roster *roster;
    struct mk_bond_status s;
    size_t n = 0;

    mk_bond_status(bond, &s);
    roster = mk_bond_roster(bond, s.epoch);
    for (; roster != NULL && n < roster->peers.n; n++)
        peers[n] = mk_str_of(mk_arena_hex(a, &roster->peers.v[n], sizeof(struct mk_peer)));
    return (struct mk_code_sources){mk_bond_network(bond), NULL, s.deployment, peers, n};
}

int code_running_service(const struct coa_service **ret, struct mk_bond *bond, const char *file,
                         uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct running_fetch f = {{.find = running_find}, {program_io(), code_node_in_view(), file}};
    struct wasm_module *module = NULL;
    struct code_map map = {0};
    struct mk_arena a = {0};
    int rv = organism_code_fetch(bond, &map, 0, timeout_ms, &a, reterr);

    f.fetch.from = running_members(bond, &a);
    if (rv == 0 && map.n_periods == 0)
        rv = mk_fault(reterr, MK_ENOTFOUND, "the organism has not started yet");
    else if (rv == 0)
        f.fetch.hash = map.periods[map.n_periods - 1].module.file.hash;
    if (rv == 0 && !running_find(&f.fetch, &f.fetch.module, &f.fetch.hash))
        rv = code_fetch_wait(&f.fetch, timeout_ms, reterr);
    if (rv == 0)
        rv = code_adopt(program_io(), &module, mk_buf_bytes(&f.fetch.module), reterr);
    if (rv == 0)
        rv = code_service(ret, &f.places, (struct mk_ids){&f.fetch.hash, 1}, /* link= */ false,
                          reterr);
    code_fetch_done(&f.fetch);
    mk_arena_done(&a);
    return rv;
}
