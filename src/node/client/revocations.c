/* revocations.c - lists of revoked tickets on a network handle: they come by discovery into the
 * issuer book, bonds that run are judged again, and the lists are kept in the loop's directory,
 * so that a restart of everybody at once forgets no revocation.
 *
 *     revocations/<issuer's root>      pc(SignedRevocations), the newest
 *
 * Without a directory there is nothing to keep them in: an integrator fetches them again. A list
 * that cannot be written or read is tried again; see mk_issuer_book_salvage() for the time between.
 */
#include "node/network.h"
#include "tickets/book.h"

#include <mosaik/deployment.h>

#include <stdio.h>

#define SYNCS_MAX 16u
#define RETRY_NS (5 * MK_S)

static void revocations_path_of(char out[96], const struct mk_id *root)
{
    snprintf(out, 96, "revocations/%s", MK_HEX(root));
}

static void revocations_retry_later(struct mk_network *n)
{
    mk_timer_start(n->env, &n->lists_retry, mk_now(n->env) + RETRY_NS);
}

static int revocations_store(struct mk_network *n, const struct mk_id *root, struct mk_bytes list)
{
    struct mk_buf old = {0};
    char path[96];
    int rv;

    revocations_path_of(path, root);
    rv = mk_file_load(n->env, path, MK_REVOCATIONS_BYTES_MAX, &old);
    if (rv != 0 || n->lists_error != 0 || !mk_bytes_eq(mk_buf_bytes(&old), list)) {
        rv = mk_mkdir(n->env, "revocations");
        if (rv == 0)
            rv = mk_dir_sync(n->env, "");
        if (rv == 0)
            rv = mk_file_store(n->env, path, list);
    }
    mk_buf_done(&old);
    return rv == MK_ENOTSUP ? 0 : rv;
}

/** Writes what is not on disk yet. */
static void revocations_keep_lists(struct mk_network *n)
{
    struct mk_issuer_state st;
    struct mk_bytes list;
    int error = 0;

    for (size_t i = 0; mk_issuer_book_state(n->issuers, i, &st, 0); i++) {
        if (mk_discovery_list(n->discovery, &list, &st.root) == 0) {
            const int rv = revocations_store(n, &st.root, list);

            error = rv != 0 ? rv : error;
        }
    }
    n->lists_error = error;
    if (error != 0)
        revocations_retry_later(n);
}

int mk_network_lists_stored(const struct mk_network *n, struct mk_fault *reterr)
{
    if (n->lists_error == 0)
        return 0;
    return mk_fault(reterr, n->lists_error, "the revocation list cannot be stored: %s",
                    mk_strerror(n->lists_error));
}

static void revocations_cancel_syncs(struct mk_network *n)
{
    for (unsigned i = 0; n->list_syncs != NULL && i < SYNCS_MAX; i++)
        mk_discovery_sync_cancel(&n->list_syncs[i]);
    mk_free(n->list_syncs);
    n->list_syncs = NULL;
}

static void revocations_synced_cb(struct mk_discovery_sync *s, int status,
                                  const struct mk_fault *fault)
{
    (void)s;
    (void)status;
    (void)fault;
}

/** Lists that came before their issuer's roster were dropped, so the neighbours are asked again. */
static void revocations_ask_again(struct mk_network *n)
{
    struct mk_link *l = NULL;

    revocations_cancel_syncs(n);
    n->list_syncs = mk_alloc(SYNCS_MAX * sizeof *n->list_syncs);
    for (unsigned i = 0; i < SYNCS_MAX && (l = mk_net_next_link(n->net, l)) != NULL; i++) {
        n->list_syncs[i].cb = revocations_synced_cb;
        mk_discovery_sync(n->discovery, &n->list_syncs[i], mk_link_peer(l), NULL);
    }
}

void mk_network_lists_end(struct mk_network *n)
{
    mk_timer_stop(&n->lists_retry);
    revocations_cancel_syncs(n);
}

static void revocations_learn_rosters(struct mk_network *n)
{
    const struct mk_issuer_source *s;
    struct mk_deployment d;
    struct mk_trust trust;

    for (size_t i = 0; (s = mk_issuer_book_source(n->issuers, i)) != NULL; i++) {
        if (mk_issuer_book_knows(n->issuers, &s->root) ||
            mk_discovery_deployment(n->discovery, &d, &s->root, &s->operator_) != 0)
            continue;
        mk_deployment_subject(&d, &trust);
        if (mk_issuer_book_trust(n->issuers, &s->root, &trust, NULL) != 0 ||
            mk_issuer_book_add(n->issuers, &s->root, &d.roster, NULL) != 0)
            continue;
        /* Only peers that know the roster pass its lists on, and the signers do. */
        for (size_t k = 0; k < d.addresses.n; k++)
            mk_network_hint(n, d.addresses.v[k], NULL);
        revocations_ask_again(n);
    }
}

void mk_network_lists_changed(struct mk_network *n)
{
    uint64_t changes;

    revocations_learn_rosters(n);
    changes = mk_issuer_book_changes(n->issuers);
    if (changes == n->lists_seen)
        return;
    n->lists_seen = changes;
    revocations_keep_lists(n);
    mk_streams_rejudge(&n->streams);
}

static void revocations_load(void *network, const struct mk_id *root)
{
    struct mk_network *n = network;
    struct mk_buf stored = {0};
    struct mk_bytes accepted;
    char path[96];
    int rv;

    revocations_path_of(path, root);
    rv = mk_file_load(n->env, path, MK_REVOCATIONS_BYTES_MAX, &stored);
    if (rv == 0)
        mk_discovery_revoke(n->discovery, mk_buf_bytes(&stored), NULL);
    if (rv != MK_ENOTFOUND && rv != MK_ENOTSUP &&
        mk_discovery_list(n->discovery, &accepted, root) != 0)
        mk_issuer_book_salvage(n->issuers, root, mk_buf_bytes(&stored));
    if (mk_issuer_book_is_damaged(n->issuers, root))
        revocations_retry_later(n);
    mk_buf_done(&stored);
}

static void revocations_retry_cb(struct mk_timer *t)
{
    struct mk_network *n = mk_container_of(t, struct mk_network, lists_retry);
    struct mk_issuer_state st;

    for (size_t i = 0; mk_issuer_book_state(n->issuers, i, &st, 0); i++) {
        if (mk_issuer_book_is_damaged(n->issuers, &st.root))
            revocations_load(n, &st.root);
    }
    if (n->lists_error != 0)
        revocations_keep_lists(n);
}

void mk_network_lists_recall(struct mk_network *n)
{
    n->lists_retry.cb = revocations_retry_cb;
    mk_issuer_book_watch(n->issuers, revocations_load, n);
}

struct mk_issuer_book *mk_network_issuers(struct mk_network *n)
{
    return n->issuers;
}

int mk_network_revocations(struct mk_network *n, struct mk_bytes *ret, const struct mk_id *root)
{
    return mk_discovery_list(n->discovery, ret, root);
}

int mk_network_revoke(struct mk_network *n, struct mk_bytes list, struct mk_fault *reterr)
{
    int rv = mk_discovery_revoke(n->discovery, list, reterr);

    return rv == MK_EEXISTS ? 0 : rv;
}
