/* check.c - the verdict on a proof (verifier.h).
 *
 * A valid verdict holds only what the proof and the trust fingerprint cover. A saved result also
 * has members' names, which anybody can edit, so the verdict shows their keys instead. */
#include "verifier/verifier.h"

#include <internal/growth.h>
#include <internal/proof_types.h>
#include <mosaik/query.h>
#include <mosaik/receipt.h>
#include <mosaik/range_read.h>
#include <mosaik/read_versions.h>
#include <mosaik/cause.h>

#include <ctype.h>
#include <string.h>

static int check_fingerprint(const struct verifier_trust *t, struct mk_str typed,
                             struct mk_fault *reterr)
{
    const struct mk_id actual = verifier_trust_fingerprint(t);
    char digits[MK_ID_HEX];
    struct mk_id expected;
    size_t n = 0;

    for (size_t i = 0; i < typed.n && n < sizeof digits; i++) {
        if (!isspace((unsigned char)typed.p[i]))
            digits[n++] = (char)tolower((unsigned char)typed.p[i]);
    }
    if (mk_id_unhex(&expected, (struct mk_str){digits, n}) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "a trust fingerprint has 64 hexadecimal digits");
    if (mk_id_eq(&expected, &actual))
        return 0;
    if (mk_id_eq(&expected, &t->coalition_id))
        return mk_fault(reterr, MK_EREFUSED,
                        "that is the coalition's fingerprint, which covers no keys; ask for the "
                        "trust fingerprint that `coalition trust export` prints");
    /* The actual one is not shown, because users would paste it and so skip this check. */
    return mk_fault(reterr, MK_EREFUSED,
                    "the trust file does not match the fingerprint; ask the person who gave you "
                    "the fingerprint for their trust file");
}

static json_t *check_verdict(const struct door_component *component, const char *surface,
                             const struct mk_certificate *c, json_t *items)
{
    json_t *signers = json_array();

    for (size_t i = 0; i < c->signatures.n; i++)
        json_array_append_new(signers, json_string(MK_HEX(&c->signatures.v[i].peer)));
    return json_pack("{s:s,s:s,s:o,s:o,s:o,s:o}", "component", component->name, "surface", surface,
                     "version", web_json_of(&mk_u64_type, &c->head.index), "time_ms",
                     web_json_of(&mk_u64_type, &c->head.time_ms), "signers", signers, "items",
                     items);
}

/* Sets *io_newer if the bytes have more than the first layout. A key can gain only variants. */
static json_t *check_decode(const struct mk_type *t, struct mk_bytes bytes, bool is_key,
                            bool *io_newer)
{
    struct mk_arena a = {0};
    void *value = mk_arena_take(&a, t->size);
    struct mk_fault why = {{0}};
    const bool fits = mk_decode(value, t, bytes, &a, NULL) == 0;
    const bool has_fields = !fits && mk_decode_known(value, t, bytes, &a, &why) == 0 && !is_key;
    json_t *shown = mk_is_later_variant(&why)
                        ? json_pack("{s:o}", "hex", web_json_hex(bytes))
                        : door_value(has_fields ? mk_type_open(t, &a) : t, bytes);

    *io_newer |= has_fields || mk_is_later_variant(&why);
    mk_arena_done(&a);
    return shown;
}

/* Takes the item and the value, which is NULL if it is absent. */
static json_t *check_item(json_t *item, json_t *value, bool newer)
{
    json_object_update_new(item, json_pack("{s:b,s:o*,s:o*}", "present", value != NULL, "value",
                                           value, "newer_layout", newer ? json_true() : NULL));
    return item;
}

/* The key of a list's entry has no type, and a cell has no key. value is NULL if it is absent. */
static json_t *check_entry(const struct mk_type *key_type, struct mk_bytes key, json_t *value)
{
    json_t *shown = key_type != NULL ? door_value(key_type, key)
                    : key.n > 0      ? web_json_hex(key)
                                     : NULL;

    return check_item(json_pack("{s:o*}", "key", shown), value, /* newer= */ false);
}

/* Of the shapes with entries, only a map can belong to an organism whose types grow. */
static json_t *check_map_entry(const struct mk_surface_spec *s, struct mk_bytes key,
                               struct mk_bytes stored)
{
    bool newer = false;
    json_t *shown = check_decode(s->key, key, /* is_key= */ true, &newer);
    json_t *value = check_decode(s->value, stored, /* is_key= */ false, &newer);

    return check_item(json_pack("{s:o}", "key", shown), value, newer);
}

static const struct door_component *check_component(const struct door_catalog *c,
                                                    const struct mk_id *stable_id,
                                                    struct mk_fault *reterr)
{
    const struct door_component *component = door_component_of(c, stable_id);

    if (component == NULL)
        mk_fault(reterr, MK_EREFUSED,
                 "the proof is from a service that the trust file does not list");
    return component;
}

/* The bounds of a range are sort keys, which nobody can read. The keys next to the entries that are
 * shown say as much: the map has no other between them. */
static json_t *check_neighbours(const struct mk_type *key, const struct mk_answer_range *r)
{
    const struct mk_range_entries *entries = &r->page.entries;
    const size_t end = (size_t)r->first + r->count;
    struct mk_opt_blob lower = {r->page.lower.some, r->page.lower.v.key};
    struct mk_opt_blob higher = {r->page.higher.some, r->page.higher.v.key};

    if (r->first > 0)
        *(r->range.reverse ? &higher : &lower) =
            (struct mk_opt_blob){true, entries->v[r->first - 1].key};
    if (end < entries->n)
        *(r->range.reverse ? &lower : &higher) = (struct mk_opt_blob){true, entries->v[end].key};
    return json_pack("{s:o*,s:o*}", "lower", lower.some ? door_value(key, lower.v) : NULL, "higher",
                     higher.some ? door_value(key, higher.v) : NULL);
}

static json_t *check_page(struct door_catalog *c, struct mk_bytes bytes, struct mk_fault *reterr)
{
    const struct door_component *component;
    struct mk_page_proof proof;
    struct mk_proven_page p;
    json_t *items, *verdict;

    if (mk_page_proof_decode(&proof, bytes, &c->arena, reterr) != 0)
        return NULL;
    component = check_component(c, &proof.stable_id, reterr);
    if (component == NULL ||
        mk_page_proof_check(&p, bytes, &component->reference, NULL, &c->arena, reterr) != 0)
        return NULL;
    items = json_array();
    for (size_t i = 0; i < p.page.entries.n; i++)
        json_array_append_new(
            items, check_map_entry(&p.surface, p.page.entries.v[i].key, p.page.entries.v[i].value));
    verdict = check_verdict(component, p.surface.name, &proof.certificate, items);
    json_object_set_new(verdict, "range",
                        check_neighbours(p.surface.key, &(struct mk_answer_range){
                                                            .range = proof.range,
                                                            .page = proof.page,
                                                            .count = (uint32_t)p.page.entries.n}));
    return verdict;
}

static json_t *check_lookup(struct door_catalog *c, struct mk_bytes bytes, struct mk_fault *reterr)
{
    const struct door_component *component;
    struct mk_proof proof;
    struct mk_proven p;
    json_t *entry;

    if (mk_proof_decode(&proof, bytes, &c->arena, reterr) != 0)
        return NULL;
    component = check_component(c, &proof.stable_id, reterr);
    if (component == NULL ||
        mk_proof_check_any_revision(&p, bytes, &component->reference, &c->arena, reterr) != 0)
        return NULL;
    if (mk_surface_is_map(p.surface.kind) && p.present)
        entry = check_map_entry(&p.surface, p.key, p.value);
    else
        entry = check_entry(p.surface.kind == MK_SURFACE_SET ? p.surface.value : p.surface.key,
                            p.key, p.present ? door_value(p.surface.value, p.value) : NULL);
    return check_verdict(component, p.surface.name, &proof.certificate, json_pack("[o]", entry));
}

static json_t *check_versions(const struct door_catalog *c, struct mk_bytes answer,
                              struct mk_arena *a)
{
    const struct mk_read_versions *all = mk_decode_in(a, &mk_read_versions_type, answer);
    json_t *list = json_array();

    for (size_t i = 0; all != NULL && i < all->n; i++) {
        const struct door_surface *s = door_surface_of(c, &all->v[i].surface);

        json_array_append_new(list, json_pack("{s:s?,s:s,s:o}", "surface",
                                              s != NULL ? s->spec.name : NULL, "id",
                                              MK_HEX(&all->v[i].surface), "version",
                                              web_json_of(&mk_u64_type, &all->v[i].version)));
    }
    return list;
}

static json_t *check_refusal(int status, const struct mk_fault *refusal)
{
    return json_pack("{s:o,s:s}", "refusal", json_text(mk_str_of(refusal->text)), "cause",
                     mk_cause_name(mk_cause_of(status, refusal)));
}

/* The trust fingerprint covers no calls, so the query and its answer stay bytes. */
static json_t *check_outcome(struct door_catalog *c, const struct mk_proven_answer *p)
{
    json_t *outcome;

    if (p->is_read)
        return json_pack("{s:o}", "versions", check_versions(c, p->answer, &c->arena));
    outcome = json_pack("{s:o}", "query_hex", web_json_hex(p->query));
    json_object_update_new(outcome, p->status == 0
                                        ? json_pack("{s:o}", "answer_hex", web_json_hex(p->answer))
                                        : check_refusal(p->status, &p->refusal));
    return outcome;
}

/* It is of no surface and has no items, so a program that expects a record finds none. */
static json_t *check_answer(struct door_catalog *c, struct mk_bytes bytes, struct mk_fault *reterr)
{
    const struct door_component *component;
    struct mk_query_proof proof;
    struct mk_proven_answer p;
    json_t *verdict, *answer;

    if (mk_query_proof_decode(&proof, bytes, &c->arena, reterr) != 0)
        return NULL;
    component = check_component(c, &proof.stable_id, reterr);
    if (component == NULL ||
        mk_query_proof_check(&p, bytes, &component->reference, NULL, &c->arena, reterr) != 0)
        return NULL;
    answer = json_pack("{s:s,s:o}", "caller", MK_HEX(&p.caller), "entry",
                       web_json_of(&mk_u64_type, &p.entry));
    json_object_update_new(answer, check_outcome(c, &p));
    verdict = check_verdict(component, "", &proof.certificate, json_array());
    json_object_update_new(verdict, json_pack("{s:i,s:o}", "version", 0, "answer", answer));
    return verdict;
}

/* As an answer: the command stays bytes, and there are no items. */
static json_t *check_receipt(struct door_catalog *c, struct mk_bytes bytes, struct mk_fault *reterr)
{
    const struct door_component *component;
    struct mk_receipt_proof proof;
    struct mk_proven_receipt p;
    json_t *verdict, *receipt;

    if (mk_receipt_proof_decode(&proof, bytes, &c->arena, reterr) != 0)
        return NULL;
    component = check_component(c, &proof.stable_id, reterr);
    if (component == NULL ||
        mk_receipt_proof_check(&p, bytes, &component->reference, NULL, &c->arena, reterr) != 0)
        return NULL;
    receipt =
        json_pack("{s:s,s:o}", "sender", MK_HEX(&p.sender), "command_hex", web_json_hex(p.command));
    json_object_update_new(receipt, p.status == 0
                                        ? json_pack("{s:o}", "answer_hex", web_json_hex(p.answer))
                                        : check_refusal(p.status, &p.refusal));
    verdict = check_verdict(component, "", &proof.certificate, json_array());
    json_object_update_new(verdict, json_pack("{s:i,s:o}", "version", 0, "receipt", receipt));
    return verdict;
}

static json_t *check_result_items(const struct door_surface *s, const struct mk_answer_proof *p)
{
    const struct mk_answer_items *run = &p->u.items;
    json_t *items = json_array();

    for (size_t i = 0; i < door_entry_count(p); i++) {
        const struct mk_page_entry entry = door_entry_at(p, i), *e = &entry;

        /* Nothing has checked that an absent key is one that the surface could have. */
        if (e->value.some)
            json_array_append_new(
                items, mk_surface_is_map(s->spec.kind) && s->spec.key != NULL
                           ? check_map_entry(&s->spec, e->key, e->value.v)
                           : check_entry(s->spec.key, e->key, door_stored_value(s, e->value.v)));
    }
    for (size_t i = 0; p->tag == mk_answer_proof_Items && i <= run->payloads.n; i++) {
        const struct mk_bytes payload = i == 0 ? run->first.payload : run->payloads.v[i - 1];
        const uint64_t index = run->first.index + i;
        bool newer = false;
        json_t *value = check_decode(s->spec.value, payload, /* is_key= */ false, &newer);

        json_array_append_new(
            items, check_item(json_pack("{s:o}", "index", web_json_of(&mk_u64_type, &index)), value,
                              newer));
    }
    return items;
}

/* The gateway that showed a result may have skipped a surface's additions, or known them. */
static int check_result_as(struct door_catalog *c, struct mk_answer_proof *ret,
                           const struct verifier_trust *t, enum verifier_layouts layouts,
                           json_t *result)
{
    struct door_catalog other = {0};
    const struct door_surface *s;
    int rv;

    verifier_trust_catalog(t, &other, layouts);
    rv = door_answer_proof(&other, ret, &s, result, &c->arena, NULL);
    mk_arena_done(&other.arena);
    return rv;
}

static json_t *check_result(struct door_catalog *c, const struct verifier_trust *t,
                            struct mk_bytes text, struct mk_fault *reterr)
{
    json_t *result = door_parse(text), *verdict = NULL;
    const struct door_surface *s = NULL;
    struct mk_answer_proof proof;
    struct mk_fault why = {{0}};

    if (result == NULL) {
        mk_fault(reterr, MK_EMALFORMED, "the proof is damaged or cut off: it is not valid JSON");
        return NULL;
    }
    if (door_answer_proof(c, &proof, &s, result, &c->arena, &why) != 0 &&
        mk_cause_of(MK_ESIGNATURE, &why) == MK_CAUSE_NOT_AS_PROVEN &&
        (check_result_as(c, &proof, t, VERIFIER_GROWN, result) == 0 ||
         check_result_as(c, &proof, t, VERIFIER_FIRST_OPEN, result) == 0))
        s = door_surface_of(c, &mk_answer_certificate(&proof)->head.surface);
    if (s != NULL)
        verdict = check_verdict(s->component, s->spec.name, mk_answer_certificate(&proof),
                                check_result_items(s, &proof));
    else
        mk_fault_from(reterr, MK_EREFUSED, &why, "%s%s", why.text,
                      mk_cause_of(MK_ESIGNATURE, &why) == MK_CAUSE_NOT_AS_PROVEN
                          ? "; if a revision has added fields since, its publisher must export the "
                            "trust file again"
                          : "");
    if (s != NULL && proof.tag == mk_answer_proof_Range)
        json_object_set_new(verdict, "range", check_neighbours(s->spec.key, &proof.u.range));
    json_decref(result);
    return verdict;
}

static bool check_is_json(struct mk_bytes proof)
{
    struct mk_str text = mk_bytes_str(proof);
    size_t i = 0;

    mk_str_skip(&text, "\xef\xbb\xbf");
    while (i < text.n && isspace((unsigned char)text.p[i]))
        i++;
    return i < text.n && text.p[i] == '{';
}

json_t *verifier_check(struct mk_bytes proof, struct mk_bytes trust_file, struct mk_str fingerprint)
{
    struct door_catalog c = {0};
    struct verifier_trust trust = {0};
    struct mk_fault fault = {{0}};
    json_t *proven = NULL, *verdict;

    if (verifier_trust_read(&trust, trust_file, &c.arena, &fault) == 0 &&
        check_fingerprint(&trust, fingerprint, &fault) == 0) {
        verifier_trust_catalog(&trust, &c, VERIFIER_FIRST_STRICT);
        if (check_is_json(proof))
            proven = check_result(&c, &trust, proof, &fault);
        else if (mk_is_page_proof(proof))
            proven = check_page(&c, proof, &fault);
        else if (mk_is_query_proof(proof))
            proven = check_answer(&c, proof, &fault);
        else if (mk_is_receipt_proof(proof))
            proven = check_receipt(&c, proof, &fault);
        else
            proven = check_lookup(&c, proof, &fault);
    }
    if (proven != NULL) {
        verdict = json_pack("{s:b,s:o}", "valid", true, "coalition", json_text(trust.name));
        json_object_update_new(verdict, proven);
    } else {
        verdict =
            json_pack("{s:b,s:o}", "valid", false, "reason", json_text(mk_str_of(fault.text)));
    }
    mk_arena_done(&c.arena);
    return verdict;
}
