/* attempts.c - see attempts.h. */
#include "gateway/calls/attempts.h"
#include "gateway/calls/acts.h"

#include <internal/retry.h>

#include <string.h>

struct door_attempt *door_attempt_find(const struct door_call *c)
{
    struct door_attempt *a = c->door->attempts;
    char key[MK_ID_HEX];

    door_once_key(key, c->tool->name, c->arguments);
    while (a != NULL && strcmp(a->key, key) != 0)
        a = a->next;
    return a;
}

struct door_attempt *door_attempt_send(struct door_call *c, struct door_component *to,
                                       struct mk_bytes command)
{
    struct door_attempt *a = door_attempt_find(c);
    int rv;

    if (a == NULL) {
        a = mk_alloc(sizeof *a);
        door_once_key(a->key, c->tool->name, c->arguments);
        a->next = c->door->attempts;
        c->door->attempts = a;
    }
    a->until_ns = mk_now(c->door->loop) + ((uint64_t)c->timeout_ms + DOOR_DAY_MS) * MK_MS;
    c->sending = true;
    c->sent = false;
    c->sent_to = to;
    rv = mk_execute_once(to->bond, &c->exec, &a->attempt, command, MK_STEP_RELIABLE, c->timeout_ms);
    if (rv != 0)
        c->exec.cb(&c->exec, rv, NULL, NULL);
    return a;
}

static void attempts_sweep(struct door *d, const struct door_attempt *ended, uint64_t now_ns)
{
    for (struct door_attempt **at = &d->attempts; *at != NULL;) {
        struct door_attempt *a = *at;

        if (a == ended || a->until_ns < now_ns) {
            *at = a->next;
            mk_free(a);
        } else {
            at = &a->next;
        }
    }
}

void door_attempt_forget(const struct door_call *c)
{
    attempts_sweep(c->door, door_attempt_find(c), mk_now(c->door->loop));
}

void door_attempts_close(struct door *d)
{
    attempts_sweep(d, NULL, UINT64_MAX);
}
