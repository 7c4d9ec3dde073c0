/* door.c - the door's tools for a host with an event loop of its own (ffi.h). */
#include "ffi/ffi.h"

#include "gateway/door.h"
#include "gateway/data/rules.h"

#include <mosaik/world.h>

#include <inttypes.h>
#include <string.h>

struct mkf_door {
    struct door *door;
    struct mk_list calls;
    struct mk_buf answers;
    struct door_connection connection; /* open once it has a worker */
};

struct call {
    struct mk_list node;
    struct door_request request;
    struct mkf_door *owner;
    uint64_t id;
};

int mkf_door_open(struct mkf_door **ret, const char *file, const char *home, const char *expect,
                  const char *const *tickets, const char *const *with, const char *key,
                  const char *attest, uint32_t timeout_ms, char *err)
{
    struct door_options o = {file, home,       expect,     tickets,
                             with, timeout_ms, .key = key, .attest = attest};
    struct door *door;
    int rv = door_open(&door, &o, mkf_fault(err));

    if (rv != 0)
        return rv;
    *ret = mk_alloc(sizeof **ret);
    (*ret)->door = door;
    mk_list_init(&(*ret)->calls);
    return 0;
}

int mkf_door_set_worker(struct mkf_door *d, const char *name, const char *folder, char *err)
{
    door_connection_close(&d->connection);
    return door_connection_open(&d->connection, d->door, name, folder, 0, mkf_fault(err));
}

static void door_forget(struct call *c)
{
    door_cancel(&c->request);
    mk_list_del(&c->node);
    mk_free(c);
}

void mkf_door_cancel(struct mkf_door *d, uint64_t id)
{
    mk_list_each_of (struct call, c, &d->calls, node) {
        if (id == 0 || c->id == id)
            door_forget(c);
    }
}

void mkf_door_close(struct mkf_door *d, const char *program)
{
    mkf_door_cancel(d, 0);
    door_connection_close(&d->connection);
    door_close_and_hand_over(d->door, program);
    mk_buf_done(&d->answers);
    mk_free(d);
}

struct mk_env *mkf_door_loop(struct mkf_door *d)
{
    return door_loop(d->door);
}

static void door_answered(struct door_request *r, const struct door_answer *a)
{
    struct call *c = mk_container_of(r, struct call, request);
    struct mk_buf *out = &c->owner->answers;

    mk_buf_printf(out, "[%" PRIu64 ",", c->id);
    web_dump(out, a->value, 0);
    mk_buf_put_u8(out, ',');
    mk_print_json_str(out, mk_str_of(a->question != NULL ? a->question : ""));
    mk_buf_put_str(out, "]\n");
    door_forget(c);
}

void mkf_door_call(struct mkf_door *d, uint64_t id, const char *tool, const char *arguments,
                   const char *word, bool confirmed)
{
    json_t *parsed = door_parse(MK_BYTES(arguments, strlen(arguments)));
    struct call *c = mk_alloc(sizeof *c);

    *c =
        (struct call){.request = {door_answered, .raw = true, .confirmed = confirmed, .word = word},
                      .owner = d,
                      .id = id};
    c->request.connection = d->connection.door != NULL ? &d->connection : NULL;
    mk_list_add_tail(&d->calls, &c->node);
    door_call(d->door, &c->request, tool, parsed);
    json_decref(parsed);
}

void mkf_door_turn(struct mkf_door *d, struct mkf_bytes *ret)
{
    mk_buf_clear(&d->answers);
    mk_loop_turn(door_loop(d->door), 0);
    *ret = mkf_bytes(mk_buf_bytes(&d->answers));
}

void mkf_door_rule(const char *name, const char *arguments, struct mkf_bytes *ret)
{
    json_t *parsed = door_parse(MK_BYTES(arguments, strlen(arguments)));
    json_t *result = parsed != NULL ? door_rule(name, parsed) : NULL;
    struct mk_buf text = {0};

    web_dump(&text, result != NULL ? result : json_null(), 0);
    *ret = mkf_bytes(mk_buf_bytes(&text));
    json_decref(result);
    json_decref(parsed);
}
