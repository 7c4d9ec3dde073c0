/* check_proof.c - `coalition check proof PROOF --trust FILE`: the proof of a look-up or a range,
 * verified by the committee or the operator that a file states (mosaik/proof.h). */
#include "check.h"
#include "code_origin.h"
#include "collection.h"
#include "key_range.h"

#include <coalition/signers.h>
#include <coalition/bind.h>
#include <mosaik/range_read.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

struct proof_input {
    struct words words; /* PROOF */
    const char *trust, *component, *surface, *key;
    struct key_range keys;
    struct mk_proof_rules rules;
};

static void proof_parse(struct proof_input *in, int argc, char **argv)
{
    uint64_t age_s = 0, now_s = unix_now();
    const struct cli_option options[] = {
        {"trust", 0, "FILE",
         "The organism file, coalition file or directory of `up` that states the committee or "
         "operator",
         .text = &in->trust, .required = true},
        {"component", 0, "NAME", "Refuse a proof of another component", .text = &in->component},
        {"surface", 0, "NAME", "Refuse a proof of another surface", .text = &in->surface},
        {"key", 0, "KEY", "Refuse a proof of another key", .text = &in->key},
        OPTIONS_KEY_RANGE(&in->keys),
        {"max-age", 0, "S", "Refuse a certificate older than this", .number = &age_s, .min = 1,
         .max = UINT64_MAX / 1000, .unit_ms = SECOND_MS},
        {"at", 0, "UNIX", "Measure the age at this Unix time (default: now)", .number = &now_s,
         .min = 1, .max = UINT64_MAX / 1000},
        {0},
    };
    const struct syntax syntax = {
        .usage = "PROOF --trust FILE",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
    in->rules.max_age_ms = age_s * 1000;
    in->rules.now_ms = now_s * 1000;
}

/** NULL: a cell has no key, and a vec's is a label. */
static const struct mk_type *proof_key_type(const struct mk_proven *p)
{
    return p->surface.kind == MK_SURFACE_SET ? p->surface.value : p->surface.key;
}

/** Is it about what the options ask for? MK_EREFUSED; MK_EINVALID after a complaint. */
static int proof_is_wanted(const struct proof_input *in, const struct mk_proven *p,
                           struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct mk_type *type = proof_key_type(p);
    struct mk_bytes key = {0};

    if (in->surface != NULL && strcmp(in->surface, p->surface.name) != 0)
        return mk_fault(reterr, MK_EREFUSED, "it is for another surface, \"%s\"", p->surface.name);
    if (key_range_is_given(&in->keys))
        return mk_fault(reterr, MK_EREFUSED, "it is for one key, not for a range");
    if (in->key == NULL)
        return 0;
    if (type != NULL && datum_parse(&key, type, in->key, "--key", arena) != 0)
        return MK_EINVALID;
    if (type == NULL || !mk_bytes_eq(key, p->key))
        return mk_fault(reterr, MK_EREFUSED, "it is for another key");
    return 0;
}

/* In text too a datum stays JSON, so that a value cannot pass for further lines of the verdict. */
static json_t *proof_datum(const struct mk_type *t, struct mk_bytes b, bool json)
{
    json_t *o = datum_json(t, b);
    char *text;

    if (json)
        return o;
    text = json_dumps(o, JSON_ENCODE_ANY | JSON_COMPACT);
    json_decref(o);
    o = json_string(text);
    free(text);
    return o;
}

static json_t *proof_time(uint64_t unix_ms)
{
    char date[MK_DATE_TEXT];

    return unix_ms == 0 ? json_null() : json_string(mk_date_text(unix_ms / 1000, date));
}

static json_t *proof_item(const struct mk_proven *p, bool json)
{
    const struct mk_type *type = proof_key_type(p);
    json_t *key = type != NULL   ? proof_datum(type, p->key, json)
                  : p->key.n > 0 ? json_hex(p->key.p, p->key.n)
                                 : NULL;
    json_t *value = p->present ? proof_datum(p->surface.value, p->value, json) : NULL;
    json_t *priority = NULL;

    if (p->present && p->surface.kind == MK_SURFACE_QUEUE)
        priority = p->priority <= INT64_MAX ? json_integer((json_int_t)p->priority)
                                            : json_sprintf("%" PRIu64, p->priority);
    return json_pack("{s:s, s:s, s:s, s:o?, s:o?, s:o?, s:I, s:o, s:I, s:I, s:o, s:o}", "verdict",
                     p->present ? "present" : "absent", "kind",
                     mk_surface_kind_name(p->surface.kind), "surface", p->surface.name, "key", key,
                     "value", value, "priority", priority, "version", (json_int_t)p->version,
                     "time", proof_time(p->time_ms), "time_ms", (json_int_t)p->time_ms, "epoch",
                     (json_int_t)p->epoch, "stable_id", json_id(&p->stable_id), "deployment",
                     json_id(&p->deployment));
}

/* --- a page of a range ------------------------------------------------------------------------ */

/** As proof_is_wanted(). */
static int proof_page_is_wanted(const struct proof_input *in, const struct mk_proven_page *p,
                                struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_range range;

    if (in->surface != NULL && strcmp(in->surface, p->surface.name) != 0)
        return mk_fault(reterr, MK_EREFUSED, "it is for another surface, \"%s\"", p->surface.name);
    if (in->key != NULL)
        return mk_fault(reterr, MK_EREFUSED, "it is for a range, not for one key");
    if (!key_range_is_given(&in->keys))
        return 0;
    if (key_range_parse(&range, &in->keys, p->surface.key, arena) != 0)
        return MK_EINVALID;
    return mk_page_answers(p, &range, reterr);
}

static json_t *proof_neighbour(const struct mk_proven_page *p, const struct mk_opt_blob *key,
                               bool json)
{
    return key->some ? proof_datum(p->surface.key, key->v, json) : NULL;
}

static void proof_print_page(const struct mk_proven_page *p, bool json)
{
    const struct mk_range_page *page = &p->page;
    json_t *entries = json_array();

    for (size_t i = 0; i < page->entries.n; i++)
        json_array_append_new(
            entries, json_pack("{s:o, s:o}", "key",
                               proof_datum(p->surface.key, page->entries.v[i].key, json), "value",
                               proof_datum(p->surface.value, page->entries.v[i].value, json)));
    print_item(json_pack("{s:s, s:s, s:s, s:o, s:o*, s:o*, s:I, s:o, s:I, s:I, s:o, s:o}",
                         "verdict", page->more ? "partial" : "complete", "kind",
                         mk_surface_kind_name(p->surface.kind), "surface", p->surface.name,
                         "entries",
                         json ? json_incref(entries) : json_integer((json_int_t)page->entries.n),
                         "lower", proof_neighbour(p, &p->lower, json), "higher",
                         proof_neighbour(p, &p->higher, json), "version", (json_int_t)page->version,
                         "time", proof_time(page->time_ms), "time_ms", (json_int_t)page->time_ms,
                         "epoch", (json_int_t)p->epoch, "stable_id", json_id(&p->stable_id),
                         "deployment", json_id(&p->deployment)),
               json);
    for (size_t i = 0; !json && i < json_array_size(entries); i++)
        print_item(json_incref(json_array_get(entries, i)), /* json= */ false);
    json_decref(entries);
}

/* --- which module wrote a result ---------------------------------------------------------------
 */

/** Gives the result in the form of a look-up's, so that the options select it alike. */
static int proof_check_code(struct mk_proven *ret, struct code_origin *ret_origin,
                            struct mk_bytes bytes, const struct proof_input *in,
                            const struct coa_coalition_file *trusted, struct mk_arena *arena,
                            struct mk_fault *reterr)
{
    const struct code_origin *o = ret_origin;
    const int rv = organism_code_proof_check(ret_origin, bytes, trusted, in->component, &in->rules,
                                             arena, reterr);

    if (rv != 0)
        return rv;
    *ret = (struct mk_proven){o->stable_id,          o->deployment,        o->surface,
                              .key = o->key,         .present = true,      .value = o->value,
                              .version = o->version, .time_ms = o->time_ms};
    return 0;
}

static void proof_print_code(const struct mk_proven *p, const struct code_origin *origin, bool json)
{
    json_t *item = proof_item(p, json);

    json_object_del(item, "epoch"); /* its certificates may be of several */
    origin_put_json(item, origin);
    print_item(item, json);
}

/* --- the command ------------------------------------------------------------------------------ */

static int proof_verify(const struct proof_input *in, const struct coa_coalition_file *trusted,
                        struct mk_arena *arena)
{
    const struct mk_page_rules page_rules = {.max_age_ms = in->rules.max_age_ms,
                                             .now_ms = in->rules.now_ms};
    struct mk_fault fault = {{0}}, warning = {{0}};
    struct mk_proven_page page;
    struct mk_proven proven;
    struct mk_bytes bytes;
    struct code_origin origin;
    bool is_page, is_code;
    int rv = load_kept(arena, in->words.v[0], &bytes, &fault);

    if (rv != 0)
        return complain_of(rv, &fault);
    is_page = mk_is_page_proof(bytes);
    is_code = organism_is_code_proof(bytes);
    if (is_code)
        rv = proof_check_code(&proven, &origin, bytes, in, trusted, arena, &fault);
    else if (is_page)
        rv = coa_page_proof_check(&page, bytes, trusted, in->component, &page_rules, arena, &fault);
    else
        rv = coa_proof_check(&proven, bytes, trusted, in->component, &in->rules, arena, &fault);
    if (rv == MK_EINVALID)
        return complain_from(
            STATUS_USAGE, &fault,
            "%s: %s; trust the file that its operator published, or the directory of "
            "your own `coalition up`",
            in->trust, fault.text);
    if (rv == MK_ENOTFOUND)
        return complain_from(STATUS_USAGE, &fault, "%s: %s", in->trust, fault.text);
    if (rv == 0)
        rv = coa_proof_check_signers(&warning, bytes, trusted, &fault);
    if (warning.text[0] != '\0')
        complain_from(STATUS_DONE, &warning, "warning: %s", warning.text);
    if (rv == 0)
        rv = is_page ? proof_page_is_wanted(in, &page, arena, &fault)
                     : proof_is_wanted(in, &proven, arena, &fault);
    if (rv == MK_EINVALID)
        return STATUS_USAGE;
    if (rv != 0)
        print_item(
            json_pack("{s:s, s:o?}", "verdict", "refused", "reason", json_string(fault.text)),
            in->words.json);
    else if (is_code)
        proof_print_code(&proven, &origin, in->words.json);
    else if (is_page)
        proof_print_page(&page, in->words.json);
    else
        print_item(proof_item(&proven, in->words.json), in->words.json);
    return rv == 0 ? STATUS_DONE : STATUS_CHECK;
}

int check_proof(int argc, char **argv)
{
    struct proof_input in = {0};
    struct coa_coalition_file trusted;
    struct mk_arena arena = {0};
    int status;

    proof_parse(&in, argc, argv);
    status = load_bindable(&trusted, in.trust);
    if (status == 0)
        status = proof_verify(&in, &trusted, &arena);
    coa_coalition_file_done(&trusted);
    mk_arena_done(&arena);
    return status;
}
