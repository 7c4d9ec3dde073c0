/* request.c - reading a request's fields, and writing its events. */
#include "browser/request.h"
#include "browser/host.h"

#include "node/client/settled.h"
#include "node/request.h"

#include <coalition/service.h>
#include <internal/cause.h>
#include <internal/exact_json.h>
#include <internal/following.h>
#include <mosaik/text.h>
#include <mosaik/values.h>

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define REQUEST_WAKING_NS (3 * MK_S)

int browser_find_component(struct browser_request *r, const json_t *json)
{
    struct browser_client *c = r->client;
    struct browser_component *k = c->components;
    struct coa_component named;
    const int rv =
        coa_file_component(&named, &c->file, web_get_text(json, "role"), &r->arena, &r->fault);

    if (rv != 0)
        return rv;
    while (!mk_id_eq(&k->declared.reference.stable_id, &named.reference.stable_id))
        k++;
    r->component = k;
    return k->bond != NULL ? 0
                           : mk_bond_open(c->network, &k->bond, &k->declared.reference, &r->fault);
}

int browser_find_surface(struct browser_request *r, const json_t *json)
{
    const int rv = browser_find_component(r, json);
    struct mk_buf names = {0};

    if (rv != 0)
        return rv;
    for (size_t i = 0; i < r->component->n_surfaces; i++) {
        const struct mk_surface_spec *s = &r->component->surfaces[i];

        if (web_is(json, "surface", s->name))
            r->surface = s;
        mk_buf_printf(&names, "%s%s", i > 0 ? ", " : "", s->name);
    }
    if (r->surface == NULL)
        mk_fault(&r->fault, MK_ENOTFOUND, "there is no surface \"%.128s\"; the handshake has: %s",
                 web_get_text(json, "surface"), names.n > 0 ? mk_buf_text(&names) : "none");
    mk_buf_done(&names);
    return r->surface != NULL ? 0 : MK_ENOTFOUND;
}

int browser_read_flag(struct browser_request *r, bool *ret, const json_t *json, const char *name)
{
    const json_t *flag = json_object_get(json, name);

    if (flag != NULL && !json_is_boolean(flag))
        return mk_fault(&r->fault, MK_EINVALID, "%s: expected true or false", name);
    *ret = json_is_true(flag);
    return 0;
}

struct mk_str browser_text_of(struct browser_request *r, const json_t *value)
{
    struct mk_buf text = {0};

    if (value != NULL)
        mk_json_dump(&text, value, JSON_COMPACT | JSON_ENCODE_ANY);
    return mk_arena_keep(&r->arena, &text);
}

int browser_read_key(struct browser_request *r, struct mk_bytes *ret, const struct mk_type *t,
                     const json_t *json)
{
    const json_t *key = json_object_get(json, "key");
    void *value = mk_arena_take(&r->arena, t->size + 1);
    int rv;

    if (key == NULL)
        return mk_fault(&r->fault, MK_EINVALID, "give a key of %s", r->surface->name);
    rv = coa_read_json(value, t, "key", browser_text_of(r, key), &r->arena, &r->fault);
    if (rv != 0)
        return rv;
    *ret = mk_encode_in(&r->arena, t, value);
    if (ret->n > MK_KEY_MAX && r->surface->kind != MK_SURFACE_SET)
        return mk_fault(&r->fault, MK_ELIMIT, "a key has at most %u bytes", MK_KEY_MAX);
    return 0;
}

int browser_read_prefix(struct browser_request *r, struct mk_bytes *ret, const json_t *json)
{
    const json_t *prefix = json_object_get(json, "prefix");

    if (prefix != NULL && (!json_is_string(prefix) || r->surface->key->kind != MK_KIND_STR))
        return mk_fault(&r->fault, MK_EINVALID,
                        "a watch's prefix is a text, and needs keys that are texts");
    *ret = mk_str_bytes(mk_arena_str(&r->arena, web_str(prefix)));
    return 0;
}

int browser_read_bounds(struct browser_request *r, struct mk_range *io, const json_t *json)
{
    static const char *const cuts[] = {[MK_RANGE_PREFIX] = "prefix",
                                       [MK_RANGE_FROM] = "from",
                                       [MK_RANGE_AFTER] = "after",
                                       [MK_RANGE_THROUGH] = "through",
                                       [MK_RANGE_BEFORE] = "before"};
    int rv = 0;

    for (enum mk_range_cut cut = 0; rv == 0 && cut < MK_COUNT(cuts); cut++) {
        const json_t *bound = json_object_get(json, cuts[cut]);
        struct mk_sort_key key;

        if (bound == NULL)
            continue;
        rv = mk_sort_key_of_json(&key, r->surface->key, browser_text_of(r, bound),
                                 cut == MK_RANGE_PREFIX, &r->fault);
        if (rv == 0)
            mk_range_narrow(io, cut, &key, &r->arena);
    }
    return rv;
}

int browser_put_value(struct browser_request *r, struct mk_buf *out, const char *name,
                      const struct mk_type *t, struct mk_bytes encoded)
{
    struct mk_arena a = {0};
    void *value = mk_arena_take(&a, t->size + 1);
    struct mk_fault why;
    const int rv = mk_decode_known(value, t, encoded, &a, &why);

    if (rv == 0) {
        mk_buf_printf(out, "\"%s\":", name);
        mk_print_json_exact(out, t, value);
        mk_buf_put_u8(out, ',');
    } else {
        /* It is certified, so the committee has later layouts than the handshake. */
        mk_fault_for(
            &r->fault, rv, MK_CAUSE_OUTDATED,
            "a %s of %s does not fit its layout; reload the page, or get a newer handshake: %s",
            name, r->surface->name, why.text);
    }
    mk_arena_done(&a);
    return rv;
}

int browser_put_entry(struct browser_request *r, struct mk_buf *out, const struct mk_bytes *key,
                      const struct mk_bytes *value)
{
    const size_t before = out->n;
    int rv = key != NULL ? browser_put_value(r, out, "key", r->surface->key, *key) : 0;

    if (rv == 0 && value != NULL)
        rv = browser_put_value(r, out, "value", r->surface->value, *value);
    if (rv != 0)
        out->n = before;
    return rv;
}

void browser_put_versions(struct browser_request *r, struct mk_buf *out, struct mk_read_versions v)
{
    const struct browser_component *k = r->component;
    json_t *versions = json_object();

    for (const struct mk_surface_spec *s = k->surfaces; s < k->surfaces + k->n_surfaces; s++) {
        const struct mk_id id = mk_surface_id(s, &k->bond->reference.stable_id);

        for (size_t i = 0; i < v.n; i++) {
            if (mk_id_eq(&v.v[i].surface, &id) &&
                v.v[i].version >= web_get_number(versions, s->name))
                json_object_set_new(versions, s->name,
                                    json_integer((json_int_t)mk_min(v.v[i].version, INT64_MAX)));
        }
    }
    mk_buf_printf(out,
                  "\"deployment\":\"%s\",\"versions\":", MK_HEX(&k->bond->component.deployment));
    mk_json_write(out, versions);
    mk_buf_put_u8(out, ',');
}

void browser_put_proof(struct mk_buf *out, struct mk_bytes proof)
{
    struct mk_arena a = {0};

    if (proof.n > 0)
        mk_buf_printf(out, "\"proof\":\"%s\",", mk_arena_hex(&a, proof.p, proof.n));
    mk_arena_done(&a);
}

void browser_emit(struct browser_request *r, const char *format, ...)
{
    struct mk_buf event = {0};
    va_list members;
    size_t n;

    if (r->has_ended)
        return;
    mk_buf_printf(&event, "{\"id\":%" PRIu64 ",", r->id);
    va_start(members, format);
    n = (size_t)vsnprintf(NULL, 0, format, members) + 1;
    va_end(members);
    va_start(members, format);
    vsnprintf((char *)mk_buf_grow(&event, n), n, format, members);
    va_end(members);
    event.p[event.n - 1] = '}'; /* for the terminator */
    browser_host_event(event.p, event.n);
    mk_buf_done(&event);
}

static const char *request_error_name(int status, const struct mk_fault *fault)
{
    if (mk_is_acl_refusal(status, fault))
        return "NOT_ADMITTED";
    switch (status) {
#define REQUEST_ERROR_NAME(name, code, text) \
    case code:                               \
        return #name;
        MK_ERR_MAP(REQUEST_ERROR_NAME)
    default:
        return "UNKNOWN";
    }
}

void browser_fail_with(struct browser_request *r, int status, const struct mk_fault *fault,
                       json_t *more)
{
    const char *message =
        fault != NULL && fault->text[0] != '\0' ? fault->text : mk_strerror(status);
    const enum mk_cause cause = mk_cause_of(status, fault);
    const struct mk_str words = mk_fault_words(fault);
    struct mk_buf error = {0};
    char code[16];
    json_t *members;

    snprintf(code, sizeof code, "%s", request_error_name(status, fault));
    for (char *c = code; *c != '\0'; c++)
        *c = (char)tolower(*c);
    members = json_pack("{s:s,s:s,s:s,s:s,s:o*,s:b}", "code", code, "message", message, "cause",
                        mk_cause_name(cause), "applied", mk_effect_name(r->effect), "words",
                        cause == MK_CAUSE_RULE ? json_stringn(words.p, words.n) : NULL, "retry",
                        r->can_retry);
    json_object_update_new(members, more);
    mk_json_write(&error, members);
    browser_emit(r, "\"error\":%s", mk_buf_text(&error));
    mk_buf_done(&error);
    r->has_ended = true;
}

void browser_fail(struct browser_request *r, int status, const struct mk_fault *fault)
{
    browser_fail_with(r, status, fault, NULL);
}

void browser_finish(struct browser_request *r, int status, struct mk_buf *taken)
{
    if (status == 0)
        browser_emit(r, "\"result\":%s", mk_buf_text(taken));
    else
        browser_fail(r, status, &r->fault);
    mk_buf_done(taken);
    r->has_ended = true;
}

void browser_succeed(struct browser_request *r, json_t *taken)
{
    struct mk_buf text = {0};

    mk_json_write(&text, taken);
    browser_finish(r, 0, &text);
}

uint64_t browser_now(const struct browser_request *r)
{
    return r->client->world.now_ns;
}

uint32_t browser_left_ms(const struct browser_request *r)
{
    return mk_request_left(&r->client->world.env, r->deadline_ns);
}

bool browser_is_ready(struct browser_request *r)
{
    struct mk_bond *b = r->component->bond;

    return mk_bond_is_settled(b) && b->state == MK_BOND_READY;
}

bool browser_is_hopeless(struct browser_request *r)
{
    struct mk_bond *b = r->component->bond;

    return mk_bond_is_settled(b) && (b->state == MK_BOND_FAILED || mk_bond_has_ended(b));
}

int browser_explain_wait(struct browser_request *r)
{
    const struct browser_client *c = r->client;
    const bool just_woke = c->slept_ns > 0 && browser_now(r) < c->woke_ns + REQUEST_WAKING_NS;
    struct mk_fault why = {"members are linked, but the committee has not answered in time; it "
                           "may lack a majority: see `coalition status`"};
    const int rv = mk_bond_check_ready(r->component->bond, r->timeout_ms, &why);
    const int status = rv != 0 ? rv : MK_ETIMEDOUT;

    if (!just_woke || (rv != 0 && rv != MK_EUNREACHABLE))
        return mk_fault_from(&r->fault, status, &why, "%s", why.text);
    return mk_fault(&r->fault, status, "this page or program was suspended for %u s; %s",
                    (unsigned)(c->slept_ns / MK_S), rv == 0 ? "it is catching up" : why.text);
}
