/* restarts.c - see internal/restarts.h. */
#include <internal/restarts.h>

#include "group/core/core.h"
#include "node/code.h"
#include "node/network.h"
#include "node/node.h"

#include <internal/code_hooks.h>

#include <string.h>

static const char *restarts_text(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));

    return text != NULL ? text : "";
}

static uint64_t restarts_revision(const json_t *o, const char *key)
{
    const json_int_t n = json_integer_value(json_object_get(o, key));

    return n > 0 && n <= UINT16_MAX ? (uint64_t)n : 0;
}

void mk_node_claim_restart(struct mk_node *n, struct mk_restart_claim claim)
{
    n->program = claim.digest;
    n->restarts = claim.restarts;
}

struct mk_restart_claim mk_restart_claim_of(const struct mk_peer_status *s)
{
    const json_t *o = s != NULL ? json_object_get(s->json, "program") : NULL;
    struct mk_restart_claim claim = {.restarts = json_is_true(json_object_get(o, "restarts"))};

    if (mk_id_unhex(&claim.digest, mk_str_of(restarts_text(o, "digest"))) != 0)
        claim.digest = MK_ZERO_ID;
    return claim;
}

/* The list omits a machine without revisions, so its last row may be a wrapper's. */
struct mk_reported_revision mk_reported_revision_of(const struct mk_component_status *c)
{
    const json_t *all = json_object_get(c->json, "revisions");
    const json_t *own = json_array_get(all, json_array_size(all) - 1);

    if (strchr(restarts_text(own, "machine"), '+') != NULL)
        own = NULL;
    return (struct mk_reported_revision){restarts_revision(own, "in_force"),
                                         restarts_revision(own, "known"),
                                         json_object_get(own, "failed") != NULL};
}

const char *mk_reported_source_of(const struct mk_peer_status *s)
{
    const json_t *code = s != NULL ? json_object_get(s->json, "code") : NULL;
    const char *hash = restarts_text(code, "hash");
    const size_t digits = MK_BUILD_ID_TEXT - 1;

    return mk_str_starts(mk_str_of(restarts_text(code, "runtime")), "Python") &&
                   strlen(hash) == digits && strspn(hash, "0123456789abcdef") == digits
               ? hash
               : "";
}

const char *mk_process_source(char out[MK_BUILD_ID_TEXT])
{
    const struct mk_code code = mk_process_code();

    memcpy(out, code.hash, MK_BUILD_ID_TEXT);
    if (!mk_str_starts(mk_str_of(code.runtime), "Python"))
        out[0] = '\0';
    return out;
}

struct mk_peer_status *mk_node_own_status(struct mk_node *n)
{
    struct mk_buf text = {0};
    struct mk_peer_status *s;

    mk_node_status(n, &text);
    s = mk_peer_status_decode(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return s;
}

void mk_node_ask_peers(struct mk_node *n, struct mk_peer_status **ret, struct mk_peers peers,
                       uint32_t timeout_ms)
{
    struct mk_status_answer *answers = mk_alloc((peers.n + 1) * sizeof *answers);

    mk_network_ask(n->network, "status", MK_BYTES(NULL, 0), peers.v, answers, peers.n, timeout_ms);
    for (size_t i = 0; i < peers.n; i++) {
        ret[i] =
            answers[i].status == 0 ? mk_peer_status_decode(mk_buf_bytes(&answers[i].json)) : NULL;
        mk_buf_done(&answers[i].json);
    }
    mk_free(answers);
}

bool mk_node_misses_revision(struct mk_node *n, const struct mk_id *deployment,
                             const struct mk_peer *peer)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    const struct mk_member *m = h != NULL ? mk_members_find(h->group, peer) : NULL;
    const struct mk_machine *x;
    unsigned layer = 0;

    if (m == NULL || !m->in_roster || mk_peer_eq(peer, mk_network_peer(n->network)))
        return false;
    for (x = h->machine; x->inner != NULL; x = x->inner)
        layer++;
    return mk_machine_code_hooks(x) == NULL && x->revision > x->ops->baseline &&
           m->revisions[layer] < x->revision;
}
