/* check_proof.c - `coalition check proof PROOF --trust FILE`: the proof of a look-up, a range, an
 * answer or a receipt, or a gateway's saved result, verified by the committee or the operator that
 * a file states. A trust file goes to the verifier, which browsers run too. */
#include "agent.h"
#include "check.h"
#include "code_origin.h"
#include "collection.h"
#include "gateway/data/catalog.h"
#include "key_range.h"
#include "proven_answer.h"
#include "target.h"
#include "verifier/verifier.h"

#include <internal/pin.h>
#include <internal/utf16.h>
#include <coalition/signers.h>
#include <coalition/bind.h>
#include <mosaik/range_read.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define PROOF_WITH_MAX 256u

struct proof_input {
    struct words words; /* PROOF */
    const char *trust, *component, *surface, *key;
    const char *with[PROOF_WITH_MAX];
    unsigned n_with;
    struct key_range keys;
    struct answer_wanted answer;
    const char *caller;
    struct mk_peer caller_peer;
    struct mk_proof_rules rules;
    struct reach reach; /* only --expect */
    enum coa_pin pin;
};

static bool proof_names_call(const struct proof_input *in)
{
    return in->answer.query != NULL || in->answer.command != NULL;
}

static void proof_parse(struct proof_input *in, int argc, char **argv)
{
    uint64_t age_s = 0, now_s = unix_now();
    const struct cli_option options[] = {
        {"trust", 0, "FILE",
         "The organism file, coalition file, trust file or directory that states the committee or "
         "operator",
         .text = &in->trust, .required = true},
        {"with", 0, "FILE",
         "For a saved result, include an agent or organism that the coalition does not list; may "
         "be repeated",
         .text = in->with, .count = &in->n_with, .max = PROOF_WITH_MAX, .takes_list = true,
         .yields = true},
        {"component", 0, "NAME", "Refuse a proof of another component", .text = &in->component},
        {"surface", 0, "NAME", "Refuse a proof of another surface", .text = &in->surface},
        {"key", 0, "KEY", "Refuse a proof of another key", .text = &in->key},
        OPTIONS_KEY_RANGE(&in->keys),
        {"query", 0, "NAME", "Refuse anything but the proof of this query's answer or refusal",
         .text = &in->answer.query},
        {"command", 0, "NAME",
         "Refuse anything but the proof that this command was accepted or refused",
         .text = &in->answer.command},
        {"arguments", 0, "JSON", "With --query or --command, refuse a proof for other arguments",
         .text = &in->answer.arguments},
        {"caller", 0, "PEER", "Refuse anything but the proof of this peer's query or command",
         .text = &in->caller},
        OPTION_EXPECT(&in->reach),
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
    if (in->answer.query != NULL && in->answer.command != NULL)
        wrong_usage("a proof is of one call; leave out --query or --command");
    if (in->answer.arguments != NULL && !proof_names_call(in))
        wrong_usage("--arguments needs --query or --command");
    if (in->caller != NULL && mk_peer_unhex(&in->caller_peer, mk_str_of(in->caller)) != 0)
        wrong_usage("--caller: expected a peer id, which `coalition key show` prints");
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
                     "time", json_of_time(p->time_ms), "time_ms", (json_int_t)p->time_ms, "epoch",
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
                         "time", json_of_time(page->time_ms), "time_ms", (json_int_t)page->time_ms,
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

enum proof_kind {
    PROOF_LOOKUP,
    PROOF_PAGE,
    PROOF_CODE,
    PROOF_ANSWER, /* or a receipt */
};

/* Only the fields of its kind are set. */
struct proof_content {
    enum proof_kind kind;
    struct mk_proven item; /* also of PROOF_CODE */
    struct mk_proven_page page;
    struct code_origin origin;
    struct proven_answer answer;
};

static int proof_check(struct proof_content *ret, struct mk_bytes bytes,
                       const struct proof_input *in, const struct coa_coalition_file *trusted,
                       struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct mk_page_rules page_rules = {.max_age_ms = in->rules.max_age_ms,
                                             .now_ms = in->rules.now_ms};
    const struct mk_query_rules query_rules = {.caller =
                                                   in->caller != NULL ? &in->caller_peer : NULL,
                                               .max_age_ms = in->rules.max_age_ms,
                                               .now_ms = in->rules.now_ms};
    int rv;

    ret->kind = organism_is_code_proof(bytes)                            ? PROOF_CODE
                : mk_is_page_proof(bytes)                                ? PROOF_PAGE
                : mk_is_query_proof(bytes) || mk_is_receipt_proof(bytes) ? PROOF_ANSWER
                                                                         : PROOF_LOOKUP;
    if (ret->kind == PROOF_CODE)
        return proof_check_code(&ret->item, &ret->origin, bytes, in, trusted, arena, reterr);
    if (ret->kind == PROOF_PAGE)
        return coa_page_proof_check(&ret->page, bytes, trusted, in->component, &page_rules, arena,
                                    reterr);
    if (ret->kind == PROOF_LOOKUP)
        return coa_proof_check(&ret->item, bytes, trusted, in->component, &in->rules, arena,
                               reterr);
    rv = proven_answer_check(&ret->answer, bytes, trusted, in->component, &query_rules, arena,
                             reterr);
    /* Whoever sent the file could have renamed its calls without changing the trust fingerprint. */
    if (rv == 0 && in->pin != COA_PIN_TRUST)
        proven_answer_name(&ret->answer, arena);
    return rv;
}

/** As proof_is_wanted(). */
static int proof_content_is_wanted(const struct proof_input *in, const struct proof_content *p,
                                   struct mk_arena *arena, struct mk_fault *reterr)
{
    if (p->kind == PROOF_ANSWER &&
        (in->surface != NULL || in->key != NULL || key_range_is_given(&in->keys)))
        return mk_fault(reterr, MK_EREFUSED, "it is for %s, not for a key or a range",
                        p->answer.said.is_read ? "a read transaction"
                        : p->answer.is_receipt ? "a command"
                                               : "a query");
    if (p->kind == PROOF_ANSWER)
        return proven_answer_is_wanted(&p->answer, &in->answer, arena, reterr);
    if (proof_names_call(in) || in->caller != NULL)
        return mk_fault(reterr, MK_EREFUSED,
                        "it is for a key or a range, not for a query or a command");
    return p->kind == PROOF_PAGE ? proof_page_is_wanted(in, &p->page, arena, reterr)
                                 : proof_is_wanted(in, &p->item, arena, reterr);
}

static void proof_print(const struct proof_content *p, bool json, struct mk_arena *arena)
{
    if (p->kind == PROOF_ANSWER)
        proven_answer_print(&p->answer, json, arena);
    else if (p->kind == PROOF_CODE)
        proof_print_code(&p->item, &p->origin, json);
    else if (p->kind == PROOF_PAGE)
        proof_print_page(&p->page, json);
    else
        print_item(proof_item(&p->item, json), json);
}

static int proof_refuse(const struct proof_input *in, int err, const struct mk_fault *fault)
{
    print_item(json_pack("{s:s, s:o?}", "verdict", "refused", "reason", json_string(fault->text)),
               in->words.json);
    complain_in_output(err, fault);
    return STATUS_CHECK;
}

static int proof_verify(const struct proof_input *in, struct mk_bytes bytes,
                        const struct coa_coalition_file *trusted, struct mk_arena *arena)
{
    struct mk_fault fault = {{0}}, warning = {{0}};
    struct proof_content content;
    int rv = proof_check(&content, bytes, in, trusted, arena, &fault);

    if (rv == MK_EMALFORMED && bytes.n > 0 && bytes.p[0] == '{')
        mk_fault(&fault, rv, "the proof is damaged or cut off: it is not valid JSON");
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
        rv = proof_content_is_wanted(in, &content, arena, &fault);
    if (rv == MK_EINVALID)
        return STATUS_USAGE;
    if (rv != 0)
        return proof_refuse(in, rv, &fault);
    proof_print(&content, in->words.json, arena);
    return STATUS_DONE;
}

/** unread says why PROOF could not be read, which is reported after the mistakes of FILE; or NULL.
 */
static int proof_by_committee(struct proof_input *in, struct mk_bytes bytes,
                              const struct mk_fault *unread, struct mk_arena *arena)
{
    struct coa_coalition_file trusted = {0};
    int status = load_bindable(&trusted, in->trust);

    if (status == 0 && in->reach.expect != NULL)
        status = agent_take_pin(&in->pin, &trusted, in->trust, &in->reach);
    if (status == 0 && in->pin == COA_PIN_TRUST && proof_names_call(in))
        status = complain(STATUS_USAGE, "--expect: that is the trust fingerprint, which covers no "
                                        "calls; --query and --command need the handshake's pin");
    if (status == 0 && unread != NULL)
        status = complain_of(MK_EINVALID, unread);
    if (status == 0 && in->n_with > 0)
        status =
            complain(STATUS_USAGE,
                     "--with applies only to a saved result; give that organism's file as --trust");
    if (status == 0)
        status = proof_verify(in, bytes, &trusted, arena);
    coa_coalition_file_done(&trusted);
    return status;
}

/* --- saved results and trust files ------------------------------------------------------------ */

/** Their checks take no conditions, and to ignore one would accept a proof that it should refuse.
 */
static int proof_refuse_conditions(const struct proof_input *in, const char *of)
{
    const char *option = in->component != NULL        ? "--component"
                         : in->surface != NULL        ? "--surface"
                         : in->key != NULL            ? "--key"
                         : in->keys.prefix != NULL    ? "--prefix"
                         : in->answer.query != NULL   ? "--query"
                         : in->answer.command != NULL ? "--command"
                         : in->caller != NULL         ? "--caller"
                         : in->rules.max_age_ms > 0   ? "--max-age"
                                                      : key_range_needs_order(&in->keys);

    if (option == NULL)
        return 0;
    return complain(STATUS_USAGE, "%s does not apply to %s; leave it out, and check that yourself",
                    option, of);
}

static int proof_judge_result(const struct proof_input *in, const struct door_catalog *catalog,
                              json_t *result)
{
    struct mk_fault fault = {{0}};
    struct mk_buf text = {0};
    json_t *verdict;
    const int rv = door_answer_check(catalog, &verdict, result, &fault);

    if (rv != 0)
        return proof_refuse(in, rv, &fault);
    if (in->words.json) {
        json_object_set_new(verdict, "verdict", json_string("certified"));
        print_report(verdict);
        return STATUS_DONE;
    }
    door_answer_describe(&text, verdict);
    printf("%s\n", mk_buf_text(&text));
    mk_buf_done(&text);
    json_decref(verdict);
    return STATUS_DONE;
}

static int proof_of_result(const struct proof_input *in, json_t *result)
{
    struct door_catalog catalog = {0};
    struct mk_fault fault = {{0}};
    struct mk_env *loop = NULL;
    int rv, status = proof_refuse_conditions(in, "a saved result");

    if (status == 0 && in->reach.expect != NULL)
        status =
            complain(STATUS_USAGE, "for a saved result, --expect needs a trust file; `coalition "
                                   "trust export` writes one");
    if (status == 0)
        status = target_need_file(in->trust);
    if (status != 0)
        return status;
    rv = mk_loop_open(&loop, NULL, &fault);
    if (rv == 0)
        rv = door_catalog_open(&catalog, loop, target_openable(in->trust), &fault);
    for (const char *const *path = in->with; rv == 0 && path < in->with + in->n_with; path++)
        rv = door_catalog_add(&catalog, NULL,
                              target_kind_of(*path) == TARGET_NODE ? target_file(*path) : *path,
                              &fault);
    if (rv == 0)
        print_warnings(&catalog.file.warnings);
    status = rv == 0 ? proof_judge_result(in, &catalog, result) : complain_of(rv, &fault);
    door_catalog_done(&catalog);
    mk_loop_free(loop);
    return status;
}

/** Was FILE meant as a trust file? The verifier also explains one that was saved as UTF-16, or
 * given as PROOF. A pipe can be read only once, so it is left to the reader of the other kinds. */
static bool proof_load_trust_file(struct mk_bytes *ret, const struct proof_input *in,
                                  struct mk_bytes proof, struct mk_arena *arena)
{
    struct mk_fault unused;
    struct stat st;

    if (stat(in->trust, &st) != 0 || !S_ISREG(st.st_mode) || strcmp(in->trust, "-") == 0 ||
        load_kept(arena, in->trust, ret, &unused) != 0)
        return false;
    return verifier_is_trust_file(*ret) ||
           (in->reach.expect != NULL && (mk_has_utf16_mark(*ret) || verifier_is_trust_file(proof)));
}

static int proof_by_trust_file(const struct proof_input *in, struct mk_bytes proof,
                               struct mk_bytes trust)
{
    struct mk_buf text = {0};
    json_t *verdict;
    int status = proof_refuse_conditions(in, "a check with a trust file");

    if (status != 0)
        return status;
    if (in->n_with > 0)
        return complain(STATUS_USAGE,
                        "a trust file is complete; give --with to `coalition trust export`");
    if (in->reach.expect == NULL)
        return complain(STATUS_USAGE,
                        "%s is a trust file; add --expect with its fingerprint, which "
                        "must come from somebody you trust",
                        in->trust);
    verdict = verifier_check(proof, trust, mk_str_of(in->reach.expect));
    if (web_has(verdict, "reason"))
        status =
            complain_for(MK_EREFUSED, NULL, "not verified: %s", web_get_text(verdict, "reason"));
    if (in->words.json) {
        print_report(json_incref(verdict));
    } else if (status == 0) {
        web_dump(&text, verdict, JSON_INDENT(2));
        printf("%s\n", mk_buf_text(&text));
    }
    mk_buf_done(&text);
    json_decref(verdict);
    return status;
}

int check_proof(int argc, char **argv)
{
    struct proof_input in = {0};
    struct mk_bytes proof = {0}, trust;
    struct mk_fault fault = {{0}};
    struct mk_arena arena = {0};
    json_t *result;
    int status, rv;

    complain_at_stage(WRITE_UNSENT);
    proof_parse(&in, argc, argv);
    rv = load_kept(&arena, in.words.v[0], &proof, &fault);
    result = rv == 0 ? door_parse(proof) : NULL;
    if (proof_load_trust_file(&trust, &in, proof, &arena))
        status = rv == 0 ? proof_by_trust_file(&in, proof, trust) : complain_of(rv, &fault);
    else if (json_is_object(result))
        status = proof_of_result(&in, result);
    else
        status = proof_by_committee(&in, proof, rv != 0 ? &fault : NULL, &arena);
    json_decref(result);
    mk_arena_done(&arena);
    return status;
}
