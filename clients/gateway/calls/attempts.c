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
                                       struct mk_bytes command, bool with_proof)
{
    struct door_attempt *a = door_attempt_find(c);
    int rv;

    if (a == NULL) {
        a = mk_alloc(sizeof *a);
        door_once_key(a->key, c->tool->name, c->arguments);
        a->next = c->door->attempts;
        c->door->attempts = a;
    }
    a->until_ms = DOOR_DAY_MS +
                  (c->record != NULL ? web_get_number(c->record, "at") : mk_wall_ms(c->door->loop));
    c->sending = true;
    c->sent = false;
    c->sent_to = to;
    mk_buf_clear(&c->receipt);
    if (with_proof)
        rv = mk_execute_once_proven(to->bond, &c->exec, &a->attempt, &c->receipt, command,
                                    c->timeout_ms);
    else
        rv = mk_execute_once(to->bond, &c->exec, &a->attempt, command, MK_STEP_RELIABLE,
                             c->timeout_ms);
    if (rv != 0)
        c->exec.cb(&c->exec, rv, NULL, NULL);
    return a;
}

static bool attempt_is_borrowed(const struct door *d, const struct door_attempt *a)
{
    char key[MK_ID_HEX];

    mk_list_each_of (const struct door_call, c, &d->calls, node) {
        if (c->sending && strcmp(door_once_key(key, c->tool->name, c->arguments), a->key) == 0)
            return true;
    }
    return false;
}

static void attempts_sweep(struct door *d, const struct door_attempt *ended, uint64_t now_ms)
{
    for (struct door_attempt **at = &d->attempts; *at != NULL;) {
        struct door_attempt *a = *at;

        if (a == ended || (a->until_ms <= now_ms && !attempt_is_borrowed(d, a))) {
            *at = a->next;
            mk_free(a);
        } else {
            at = &a->next;
        }
    }
}

void door_attempts_expire(struct door *d)
{
    attempts_sweep(d, NULL, mk_wall_ms(d->loop));
}

void door_attempt_forget(const struct door_call *c)
{
    attempts_sweep(c->door, door_attempt_find(c), mk_wall_ms(c->door->loop));
}

void door_attempts_close(struct door *d)
{
    while (d->attempts != NULL) {
        struct door_attempt *a = d->attempts;

        d->attempts = a->next;
        mk_free(a);
    }
}
