/* embed.c - an agent's loop beside the event loop, signals and children of its host (ffi.h). */
#include "ffi/ffi.h"

#include <mosaik/reach.h>
#include <mosaik/embed.h>

#include <openssl/crypto.h>

struct mk_env *mkf_agent_loop(struct mkf_agent *a)
{
    return a->loop;
}

int mkf_loop_fd(struct mk_env *e)
{
    return mk_loop_fd(e);
}

int mkf_loop_timeout(struct mk_env *e)
{
    return mk_loop_timeout(e);
}

void mkf_loop_turn(struct mk_env *e)
{
    mk_loop_turn(e, 0);
}

void mkf_skip_cleanup_at_exit(void)
{
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

void mkf_loop_wait(struct mk_env *e, uint32_t wait_ms_max)
{
    mk_loop_turn(e, wait_ms_max);
}

void mkf_loop_wake(struct mk_env *e)
{
    mk_loop_wake(e);
}

int mkf_loop_proxy(struct mk_env *e, const char *url, char *err)
{
    return mk_loop_set_proxy(e, url, mkf_fault(err));
}

void mkf_loop_abandon(struct mk_env *e)
{
    mk_loop_abandon(e);
}

/* The host runs its signal handlers in here, and one of those may write too. */
static bool embed_ask(void *arg)
{
    struct mkf_agent *a = arg;
    bool interrupted;

    if (a->asking)
        return false;
    a->asking = true;
    interrupted = a->interrupted();
    a->asking = false;
    return interrupted;
}

void mkf_agent_on_wait(struct mkf_agent *a, bool (*interrupted)(void))
{
    a->interrupted = interrupted;
    mk_network_on_wait(a->net, embed_ask, a);
}

bool mkf_agent_asking(const struct mkf_agent *a)
{
    return a->asking;
}
