/* sessions.c - a client's idle sessions, which its next calls use again. */
#include "reader/client_int.h"
#include "state/sessions.h"

struct mk_client_session *mk_client_session_new(struct mk_client *c)
{
    struct mk_client_session *s = mk_alloc(sizeof *s);

    mk_list_init(&s->node);
    while (s->id == 0)
        mk_entropy(c->env, &s->id, sizeof s->id);
    return s;
}

struct mk_client_session *mk_client_session_take(struct mk_client *c)
{
    uint64_t now = mk_now(c->env);
    struct mk_list *at;
    struct mk_client_session *s;

    while ((at = mk_list_pop(&c->sessions)) != NULL) {
        s = mk_container_of(at, struct mk_client_session, node);
        c->n_sessions--;
        if (now - s->used_ns < MK_SESSION_IDLE_NS)
            return s;
        mk_free(s);
    }
    return mk_client_session_new(c);
}

void mk_client_session_give(struct mk_client *c, struct mk_client_session *s, bool known)
{
    if (s == NULL)
        return;
    if (!known || c->closed) {
        mk_free(s);
        return;
    }
    s->used_ns = mk_now(c->env);
    /* The most recently used first, so that few are kept alive. */
    mk_list_add_tail(c->sessions.next, &s->node);
    c->n_sessions++;
}
