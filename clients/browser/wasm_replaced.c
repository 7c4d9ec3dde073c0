/* wasm_replaced.c - functions that the module has in the place of the library's. Every socket here
 * is a WebSocket already. A page neither listens nor judges quotes, so that code is left out. */
#include "http/ws_sock.h"
#include "node/network.h"

int mk_ws_connect(struct mk_env *e, struct mk_connect *c, const char *url)
{
    return mk_connect(e, c, url);
}

void mk_ws_connect_cancel(struct mk_connect *c)
{
    mk_connect_cancel(c);
}

struct mk_sock *mk_ws_carrier(struct mk_sock *s)
{
    return s;
}

#define NEVER_CALLED() mk_assert_failed("not in WebAssembly", __FILE__, __LINE__)

void mk_ws_accept(struct mk_sock **s, struct mk_bytes first, struct mk_origins origins)
{
    (void)s;
    (void)first;
    (void)origins;
    NEVER_CALLED();
}

const char *mk_ws_failure(const struct mk_sock *s)
{
    (void)s;
    NEVER_CALLED();
}

int mk_network_status_serve(struct mk_network *n)
{
    (void)n;
    NEVER_CALLED();
}

int mk_witness_open(struct mk_env *e, struct mk_net *net, struct mk_witness **ret,
                    const struct mk_witness_options *o, struct mk_fault *reterr)
{
    (void)e;
    (void)net;
    (void)ret;
    (void)o;
    return mk_fault(reterr, MK_ENOTSUP, "this client cannot verify quotes");
}

void mk_witness_close(struct mk_witness *w)
{
    MK_ASSERT(w == NULL);
}

struct mk_attestation *mk_witness_attestation(struct mk_witness *w)
{
    MK_ASSERT(w == NULL);
    return NULL;
}

void mk_witness_watch(struct mk_witness *w, struct mk_witness_watch *x)
{
    (void)w;
    (void)x;
    NEVER_CALLED();
}

void mk_witness_unwatch(struct mk_witness_watch *x)
{
    (void)x;
}

/* toml++ needs no more of libc++abi than this. */
void browser_pure_virtual(void) __asm__("__cxa_pure_virtual");
void browser_pure_virtual(void)
{
    NEVER_CALLED();
}
