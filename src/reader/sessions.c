/* sessions.c - the sessions of a client's calls. Idle ones are used again. */
#include "env/shared.h"
#include "reader/client_int.h"
#include "state/sessions.h"

struct mk_client_session *mk_client_session_new(struct mk_client *c)
{
    struct mk_client_session *s = mk_alloc(sizeof *s);

    mk_list_init(&s->node);
    s->forks = mk_env_forks(c->env);
    s->first_wall_ms = mk_wall_ms(c->env);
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
        /* After a fork, the parent's next command has the same number in this session. */
        if (now - s->used_ns < MK_SESSION_IDLE_NS && s->forks == mk_env_forks(c->env))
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

void mk_client_session_use(struct mk_client_call *k, struct mk_client_session *s,
                           struct mk_bytes command)
{
    const struct mk_exec_request r = {mk_exec_request_Execute,
                                      .u.execute = {.id = k->id,
                                                    .session = s->id,
                                                    .number = ++s->number,
                                                    .certified = k->certified,
                                                    .command = command}};

    k->session = s;
    if (k->attempt != NULL) {
        k->attempt->session = s->id;
        k->attempt->number = s->number;
    }
    k->command_len = command.n;
    mk_encode(&k->request, &mk_exec_request_type, &r);
}

/* The call gets another id, so that no late answer to the old session is taken for the new one's.
 */
void mk_client_session_replace(struct mk_client_call *k)
{
    struct mk_bytes command = mk_client_call_command(k);
    struct mk_buf old = k->request;

    mk_free(k->session);
    k->request = (struct mk_buf){0};
    k->id = ++k->client->ids;
    k->with_member = false;
    mk_client_session_use(k, mk_client_session_new(k->client), command);
    mk_buf_done(&old);
}

/* A deadline does not count the time for which the computer sleeps, so this uses the wall clock. A
 * long timeout is honoured for nearly as long as the group keeps a session. */
bool mk_client_session_is_too_old(const struct mk_client_call *k)
{
    const uint64_t idle_ms = MK_SESSION_IDLE_NS / MK_MS;
    const uint64_t limit_ms = mk_min(mk_max(k->timeout_ms, idle_ms), MK_SESSION_LIFE_MS - idle_ms);

    return (k->exposed || k->inherited) && k->session != NULL && k->session->number <= 1 &&
           mk_sub_sat(mk_wall_ms(k->client->env), k->session->first_wall_ms) > limit_ms;
}

struct mk_bytes mk_client_call_command(const struct mk_client_call *k)
{
    return MK_BYTES(k->request.p + k->request.n - k->command_len, k->command_len);
}
