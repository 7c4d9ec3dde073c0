/* blocks.c - what a beacon node and a proposer send to a lattice: the stream of payload attributes,
 * which may be cut anywhere, and blinded blocks; and a payload from the log. */
#include "targets.h"

#include "atelier/beacon.h"
#include "relay/boost.h"
#include "relay/roots.h"

#define SLOT 7u

bool fuzz_payload_attributes(const uint8_t *p, size_t n)
{
    struct atelier_beacon whole = {0}, cut = {0};
    json_t *j = json_loadb((const char *)p, n, 0, NULL), *contents = NULL;
    bool found;

    atelier_beacon_read(&whole, MK_BYTES(p, n));
    for (size_t i = 0; i < n; i++)
        atelier_beacon_read(&cut, MK_BYTES(p + i, 1));
    found = atelier_beacon_find(&whole, SLOT, NULL) != NULL;
    FUZZ_CHECK(found == (atelier_beacon_find(&cut, SLOT, NULL) != NULL));
    atelier_beacon_stop(&whole);
    atelier_beacon_stop(&cut);

    relay_body_roots(&(struct relay_hasher){j}, j);
    relay_boost_contents(&contents, &(struct lattice_opt_hash){0},
                         &(struct atelier_block){.header = MK_BYTES(p, n)}, NULL);
    json_decref(contents);
    json_decref(j);
    return found;
}

void fuzz_make_payload_attributes(struct fuzz_random *r, struct mk_buf *out)
{
    const struct lattice_withdrawal w[] = {{fuzz_odd_number(r)}, {.amount = fuzz_odd_number(r)}};
    const struct lattice_announcement a = {
        SLOT, .payload_attributes = {fuzz_odd_number(r), .withdrawals = {w, fuzz_below(r, 3)}}};

    mk_buf_put_str(out, "event: payload_attributes\ndata: ");
    evm_json_put(out, json_pack("{so}", "data",
                                lattice_json_of(&lattice_announcement_type, &a, LATTICE_BEACON)));
    mk_buf_put_str(out, fuzz_below(r, 2) == 0 ? "\n\n" : "\r\n\r\n");
}
