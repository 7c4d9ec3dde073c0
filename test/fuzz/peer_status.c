/* peer_status.c - a node's status, which any peer may send: what it decodes to stays in bounds. */
#include "targets.h"

#include <internal/peer_status.h>

static void fuzz_peer_component(const struct mk_peer_status *s, const struct mk_component_status *c)
{
    const struct mk_component_status *found = mk_peer_component(s, &c->deployment);

    FUZZ_CHECK(mk_id_is_zero(&c->deployment) ? found == NULL : found != NULL && found <= c);
    FUZZ_CHECK(c->roster.n <= MK_ROSTER_MAX && c->first_roster.n <= MK_ROSTER_MAX);
    FUZZ_CHECK(c->stall.not_signing.n <= MK_ROSTER_MAX && c->n_links <= MK_STATUS_ROWS_MAX);
    FUZZ_CHECK(c->trust.in_force.rule <= MK_TRUST_TWO_THIRDS && c->applied <= INT64_MAX);
    FUZZ_CHECK((c->why.cause == MK_WHY_NONE) == (c->why.text[0] == '\0'));
    FUZZ_CHECK(!(c->has_log && c->lacks_log) && mk_why_name(c->warning.cause)[0] != '\0');
    for (size_t i = 0; i < c->n_links; i++)
        FUZZ_CHECK(mk_component_link(c, &c->links[i].peer) != NULL);
}

bool fuzz_peer_status(const uint8_t *p, size_t n)
{
    struct mk_peer_status *s = mk_peer_status_decode(MK_BYTES(p, n));

    if (s == NULL)
        return false;
    for (size_t i = 0; i < s->n_components; i++)
        fuzz_peer_component(s, &s->components[i]);
    for (size_t i = 0; i < s->n_proposals; i++)
        FUZZ_CHECK(s->proposals[i].state < MK_PROPOSAL_STATES);
    mk_peer_status_free(s);
    return true;
}

#define FUZZ_PEER_ID "\"1111111111111111111111111111111111111111111111111111111111111111\""

/* Any of the keys, with a value of any kind. */
static void fuzz_peer_object(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const keys[] = {"deployment",   "roster",  "members", "why",     "why_cause",
                                       "state",        "trust",   "retired", "stall",   "surfaces",
                                       "applied",      "has_log", "conduct", "raft_id", "files",
                                       "carried_from", "note",    "agreed"};
    static const char *const values[] = {
        "null",
        "true",
        "false",
        "-1",
        "7",
        "\"\"",
        "\"none\"",
        "\"failed\"",
        "\"no majority: 1 of 3\"",
        "\"retiring x\"",
        "\"18446744073709551616\"",
        FUZZ_PEER_ID,
        ("[" FUZZ_PEER_ID ",3]"),
        ("[{\"peer\":" FUZZ_PEER_ID ",\"linked\":true},[]]"),
        "{\"rule\":\"majority\",\"raised\":2,\"lost\":1,\"marker\":{}}"};

    mk_buf_put_str(out, "{\"epoch\":1");
    for (size_t n = fuzz_below(r, 12); n > 0; n--) {
        mk_buf_printf(out, ",\"%s\":", keys[fuzz_below(r, MK_COUNT(keys))]);
        mk_buf_put_str(out, values[fuzz_below(r, MK_COUNT(values))]);
    }
    mk_buf_put_u8(out, '}');
}

void fuzz_make_peer_status(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const before[] = {"{\"components\":[", ",", "],\"proposals\":[",
                                         "],\"wasm\":["};

    for (size_t i = 0; i < MK_COUNT(before); i++) {
        mk_buf_put_str(out, before[i]);
        fuzz_peer_object(r, out);
    }
    mk_buf_put_str(out, "]}");
}
