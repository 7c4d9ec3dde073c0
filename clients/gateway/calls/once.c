/* once.c - whose word a `once` is, and what a repeated one is answered.
 *
 * All clients of one worker are one caller, since a client that starts again must find its words.
 * Over HTTP each token, or each subject of a JWT, has words of its own. A model still cannot know
 * which words it used in an earlier conversation, so a repeat says that it is one. */
#include "gateway/calls/acts.h"
#include "gateway/calls/connection.h"
#include "gateway/calls/site.h"
#include "gateway/data/errors.h"

#include <mosaik/crypto.h>

#include <string.h>

#define WORD_MAX 64u
#define CALLER_BYTES 8u

json_t *door_word_new(struct mk_env *loop)
{
    struct mk_b16 word;

    mk_entropy(loop, &word, sizeof word);
    return web_json_hex(MK_BYTES(&word, sizeof word));
}

const char *door_once_key(char out[MK_ID_HEX], const char *tool, const json_t *with_once)
{
    const struct mk_str caller = web_get_str(with_once, "caller");
    struct mk_id key = mk_id_of_text(mk_str_of(tool));

    key = mk_derive(&key, web_get_str(with_once, "once"));
    if (caller.n > 0)
        key = mk_derive(&key, caller);
    return mk_id_hex(&key, out);
}

/* What says nothing is left out, so a word stays good when its tool gains an argument. */
json_t *door_once_digest(json_t *arguments, const char *kept)
{
    json_t *said = json_object(), *value;
    struct mk_buf text = {0};
    struct mk_id digest;
    const char *name;

    json_object_foreach(arguments, name, value)
    {
        if (!(json_is_array(value) && json_array_size(value) == 0) && !json_is_false(value) &&
            strcmp(name, DOOR_CHECKOUT) != 0 && strcmp(name, DOOR_REFERENCES) != 0 &&
            !(strcmp(name, "wait_s") == 0 && json_integer_value(value) == 0))
            json_object_set(said, name, value);
    }
    if (kept != NULL && !web_has(said, kept))
        json_object_set_new(said, kept, json_array());
    door_canonical(&text, said);
    digest = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    json_decref(said);
    return web_json_hex(MK_ID_BYTES(&digest));
}

static bool once_matches(const json_t *record, json_t *arguments, const char *kept)
{
    json_t *digest = door_once_digest(arguments, kept);
    bool same = json_equal(digest, json_object_get(record, "arguments"));

    json_decref(digest);
    return same;
}

json_t *door_once_normal_digest(struct door_call *c)
{
    json_t *normal = c->tool->normal_form != NULL ? c->tool->normal_form(c) : NULL;
    json_t *digest = normal != NULL ? door_once_digest(normal, NULL) : NULL;

    json_decref(normal);
    return digest;
}

/* A stored digest may count these two lists although they are empty. */
bool door_once_is_same(const json_t *record, struct door_call *c)
{
    json_t *normal;
    bool same;

    if (once_matches(record, c->arguments, NULL) || once_matches(record, c->arguments, "cites") ||
        once_matches(record, c->arguments, "params"))
        return true;
    normal = door_once_normal_digest(c);
    same = json_equal(normal, json_object_get(record, "normal"));
    json_decref(normal);
    return same;
}

bool door_once_refuse(struct door_call *c)
{
    door_fail(c, "argument", "once: this idempotency key was used with other arguments");
    door_blame(c, MK_CAUSE_KEY_REUSED);
    door_advise(c, "The first call may have acted, and another `once` would act again. For its "
                   "outcome, repeat it with its own arguments.");
    return false;
}

static json_t *once_record(const struct door_call *c)
{
    char key[MK_ID_HEX];

    return json_object_get(c->door->home.acts, door_once_key(key, c->tool->name, c->arguments));
}

/* A stored record that names no caller matches every caller, or a retry would act twice. */
static bool once_is_everybodys(const struct door_call *c)
{
    const json_t *record = once_record(c);

    return record != NULL && !web_has(record, "caller");
}

/* Narrows the scope of the call's key to `name`, within the scope that it has. */
static void once_narrow(struct door_call *c, struct mk_id name)
{
    const struct mk_str outer = web_get_str(c->arguments, "caller");

    if (outer.n > 0)
        name = mk_derive(&name, outer);
    json_object_set_new(c->arguments, "caller", web_json_hex(MK_BYTES(name.b, CALLER_BYTES)));
}

static void once_narrow_to_worker(struct door_call *c, const char *worker)
{
    const struct mk_bytes label = mk_str_bytes(mk_str_of(worker));

    if (label.n > 0)
        once_narrow(c, mk_tagged("door-worker", &label, 1));
}

/* Has this call been made in its present scope? */
static bool once_was_made(struct door_call *c)
{
    const json_t *record = once_record(c);

    return record != NULL &&
           web_get_number(record, "at") + DOOR_DAY_MS > mk_wall_ms(c->door->loop) &&
           door_once_is_same(record, c);
}

/* The client may have followed its roots since the first call. */
static bool once_has_moved(struct door_call *c)
{
    const struct door_connection *k = door_site_connection(c);
    const json_t *record = once_record(c);

    return k != NULL && k->id != 0 && k->roots != NULL && !door_site_is_pinned(c) &&
           web_get_number(record, "connection") == k->id &&
           (!web_has(record, "pinned") || web_has(record, "moved_to"));
}

static bool once_is_shared(const struct door_call *c)
{
    return !c->worker_named && !c->word_given && web_has(once_record(c), DOOR_SHARED_KEY);
}

/* Moves the call into that worker's scope if it repeats a call made there. */
static bool once_join(struct door_call *c, json_t *unscoped, const char *worker)
{
    json_t *own = c->arguments;
    bool repeats;

    c->arguments = json_copy(unscoped);
    once_narrow_to_worker(c, worker);
    repeats = once_was_made(c) && (once_has_moved(c) || once_is_shared(c));
    json_decref(repeats ? own : c->arguments);
    if (!repeats)
        c->arguments = own;
    return repeats;
}

static void once_find_first_attempt(struct door_call *c, json_t *unscoped)
{
    const char *worker;
    json_t *entry;

    if (once_join(c, unscoped, ""))
        return;
    json_object_foreach(c->door->workers.worktrees, worker, entry)
    {
        if (once_join(c, unscoped, worker))
            return;
    }
}

/* A record that names no worker is from before an upgrade, and any worker may have made it. */
static void once_scope_by_worker(struct door_call *c)
{
    const json_t *record = once_record(c);
    json_t *unscoped = json_copy(c->arguments);

    if (record == NULL || (web_has(record, "worker") && !web_is(record, "worker", door_worker(c))))
        once_narrow_to_worker(c, door_worker(c));
    if (once_record(c) == NULL)
        once_find_first_attempt(c, unscoped);
    json_decref(unscoped);
}

static void once_scope_by_caller(struct door_call *c)
{
    const struct door_request *r = c->request;

    if (once_is_everybodys(c))
        return;
    if (r->caller != NULL)
        once_narrow(c, mk_id_of_text(mk_str_of(r->caller)));
    once_scope_by_worker(c);
}

/* Gives the call that spelling of its key, if there is a record under it. */
static bool once_try_spelling(struct door_call *c, const char *spelling)
{
    json_t *own = c->arguments;
    bool found;

    if (spelling == NULL)
        return false;
    c->arguments = json_copy(own);
    json_object_set_new(c->arguments, "once", json_string(spelling));
    once_scope_by_caller(c);
    found = web_get_number(once_record(c), "at") + DOOR_DAY_MS > mk_wall_ms(c->door->loop) &&
            once_record(c) != NULL;
    json_decref(found ? own : c->arguments);
    if (!found)
        c->arguments = own;
    return found;
}

void door_once_scope(struct door_call *c)
{
    const struct door_request *r = c->request;
    const size_t n = r->word != NULL ? strlen(r->word) : 0;

    c->word_given = web_get_str(c->arguments, "once").n == 0;
    if (c->word_given)
        json_object_set_new(c->arguments, "once",
                            n > 0 && n <= WORD_MAX ? json_string(r->word)
                                                   : door_word_new(c->door->loop));
    if (!once_try_spelling(c, r->spellings[0]) && !once_try_spelling(c, r->spellings[1]))
        once_scope_by_caller(c);
}

json_t *door_once_mark_repeated(const struct door *d, const json_t *record)
{
    const uint64_t at_ms = web_get_number(record, "at"), now_ms = mk_wall_ms(d->loop);

    return json_pack("{s:b,s:I,s:I}", "repeated", true, "first_at_ms", (json_int_t)at_ms,
                     "first_ago_s", (json_int_t)(mk_sub_sat(now_ms, at_ms) / 1000));
}

void door_once_repeat(struct door_call *c)
{
    json_t *answer = door_once_mark_repeated(c->door, c->repeated);
    bool whole = true;

    json_object_update(answer, json_object_get(c->repeated, "outcome"));
    door_error_complete_stored(json_object_get(answer, "error"));
    if (c->tool->refresh != NULL && !web_has(answer, "error"))
        whole = c->tool->refresh(c, answer);
    json_decref(c->result);
    c->result = whole ? json_incref(answer) : NULL;
    json_decref(answer);
}
