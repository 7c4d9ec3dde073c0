/* courier.h - the requester's way from a grant to a login, at any kind of provider.
 *
 *     compute_courier_open(&courier, &client, coalition_file, &fault);        before renting
 *     compute_courier_claim(courier, &(struct compute_claim){grant, &ask, .done = arrived});
 *     ... in arrived():  compute_ssh_open(loop, &process, login, "uname -a", 0, &fault);
 *
 * The letter goes by HTTP to `compute provide`, and to a bridge through its zipnet or else its
 * stream `letters`. Card and receipt are checked against the provider's key. Nothing blocks unless
 * its name says so.
 *
 * Where the client's network verifies quotes, a card's quote must be good. A workload with `tdx` or
 * `mrtd` needs such a network, and gets its login only after a good quote from the machine, with
 * every register that it pins. */
#ifndef ORGANISMS_COMPUTE_COURIER_H
#define ORGANISMS_COMPUTE_COURIER_H

#include "compute/client.h"
#include "compute/remote.h"

#ifdef __cplusplus
extern "C" {
#endif

struct compute_courier;

/** Binds the bridges whose `config` the file has, and joins their zipnets. c is copied. file is
 * borrowed for the call; NULL: no bridges. Fails as mk_bond_open() and zipnet_client_open(). */
int compute_courier_open(struct compute_courier **ret, const struct compute_client *c,
                         const struct coa_coalition_file *file, struct mk_fault *reterr);
/** Not from a callback, and before the client's bond. NULL is fine. */
void compute_courier_close(struct compute_courier *c);
/** The names of the schemes by which it can reach a provider, for a request's needs; static. */
struct compute_schemes compute_courier_schemes(const struct compute_courier *c);
/** These block until the courier takes part in the rounds of its zipnets, or has left them, or the
 * time has passed. Joining before renting saves a slot of paid time. */
void compute_courier_join_wait(struct compute_courier *c, uint32_t timeout_ms);
void compute_courier_leave_wait(struct compute_courier *c, uint32_t timeout_ms);

struct compute_claim {
    struct mk_id grant;            /* whose request the client's key signed */
    const struct compute_ask *ask; /* of that request */
    const char *from;              /* the URL of a store that has the image; may be NULL */
    /** Once. 0 and the login, lent until the next claim. MK_ENOTFOUND: the grant is over, or was
     * closed unserved; MK_EREFUSED with the rule; MK_ENOTSUP: no way leads to this provider;
     * MK_ETIMEDOUT: it does not answer. */
    void (*done)(void *owner, int status, const struct compute_remote *login,
                 const struct mk_fault *fault);
    void *owner;
};
/** Asks for the machine with a new login key. All is copied. An earlier claim is abandoned. */
void compute_courier_claim(struct compute_courier *c, const struct compute_claim *claim);

/* --- hidden requesters (organisms/compute/HIDDEN.md) ------------------------------------------ */

/** As compute_courier_open(), for a courier whose traffic is the same whether it rents or not. Open
 * it long before renting, and keep it open. Its claims reach only bridges with a zipnet; that of a
 * TDX workload ends with a direct ssh connection. MK_ENOTSUP: the file has no shuffle for requests.
 */
int compute_courier_open_hidden(struct compute_courier **ret, const struct compute_client *c,
                                const struct coa_coalition_file *file, struct mk_fault *reterr);
/** How many clients the last round of a hidden courier's shuffle had. ret_why says how it stands.
 */
size_t compute_courier_crowd(const struct compute_courier *c, struct mk_fault *ret_why);

struct compute_hidden_request {
    const struct compute_ask *ask;
    struct compute_limits limits;
    struct compute_id_prefixes avoid;
    /** Once. 0 and the verified grant, which is lent and may be claimed here. MK_ENOTFOUND: no
     * provider took it; MK_ETIMEDOUT: the module did not; MK_EREFUSED: the grant is wrong. */
    void (*done)(void *owner, int status, const struct compute_grant *grant,
                 const struct mk_fault *fault);
    void *owner;
};
/** Sends a request through the shuffle, and abandons an earlier one. All is copied. The client's
 * key signs it, so put a new key there first. MK_EINVALID: that is the network's key, or the
 * courier is not hidden; MK_ELIMIT: it is too long for the shuffle; or the error of the zipnet's
 * client. */
int compute_courier_request(struct compute_courier *c, const struct compute_hidden_request *r,
                            struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_COURIER_H */
