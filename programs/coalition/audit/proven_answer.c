/* proven_answer.c - see proven_answer.h. */
#include "proven_answer.h"

#include "check.h"
#include "known_services.h"

#include <internal/growth.h>
#include <mosaik/read_versions.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

int proven_answer_check(struct proven_answer *ret, struct mk_bytes proof,
                        const struct coa_coalition_file *f, const char *component,
                        const struct mk_query_rules *rules, struct mk_arena *arena,
                        struct mk_fault *reterr)
{
    struct mk_query_proof decoded;
    int rv;

    *ret = (struct proven_answer){0};
    rv = coa_query_proof_check(&ret->said, proof, f, component, rules, arena, reterr);
    if (rv == 0)
        rv = mk_query_proof_decode(&decoded, proof, arena, reterr);
    if (rv != 0)
        return rv;
    ret->certificate = decoded.certificate;
    return coa_file_component(&ret->component, f, MK_HEX(&ret->said.stable_id), arena, reterr);
}

void proven_answer_name(struct proven_answer *io, struct mk_arena *arena)
{
    const struct coa_component *k = &io->component;

    io->calls = k->is_module ? coa_module_calls(coa_known_services(), k->kind, arena)
                             : coa_organism_calls(k->organism, arena);
    io->is_named =
        !io->said.is_read && coa_call_of_bytes(&io->call, &io->arguments, io->calls, io->said.query,
                                               /* is_query= */ true, arena);
}

/* --- what the user expects -------------------------------------------------------------------- */

static int answer_has_arguments(const struct proven_answer *p, const char *arguments,
                                struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_bytes wanted;

    if (coa_call_encode(&p->call, &wanted, mk_str_of(arguments), arena, reterr) != 0) {
        complain_from(STATUS_USAGE, reterr, "--arguments: %s; the query is: %s", reterr->text,
                      coa_call_signature(&p->call, arena));
        return MK_EINVALID;
    }
    return mk_bytes_eq(wanted, p->said.query)
               ? 0
               : mk_fault(reterr, MK_EREFUSED, "it is for other arguments, %.*s",
                          (int)p->arguments.n, p->arguments.p);
}

int proven_answer_is_wanted(const struct proven_answer *p, const struct answer_wanted *wanted,
                            struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct coa_call *call;

    if (wanted->query == NULL)
        return 0;
    call = coa_call_find(p->calls, wanted->query, /* only_queries= */ true);
    if (call == NULL) {
        complain(STATUS_USAGE, "--query: the trusted file states no query \"%s\" of %.*s",
                 wanted->query, (int)p->component.reference.label.n,
                 p->component.reference.label.p);
        return MK_EINVALID;
    }
    if (!p->is_named)
        return mk_fault(reterr, MK_EREFUSED, "it is for %s",
                        p->said.is_read ? "a read transaction"
                                        : "a query that the trusted file does not describe");
    if (strcmp(call->name, p->call.name) != 0)
        return mk_fault(reterr, MK_EREFUSED, "it is for another query, %s", p->call.name);
    return wanted->arguments != NULL ? answer_has_arguments(p, wanted->arguments, arena, reterr)
                                     : 0;
}

/* --- the verdict ------------------------------------------------------------------------------ */

/* In text too a datum stays JSON, so that it cannot pass for further lines of the verdict. */
static json_t *answer_datum(struct mk_str text, bool json)
{
    return json ? json_loadb(text.p, text.n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL)
                : json_stringn(text.p, text.n);
}

/* The decoded answer must not pass for the whole of it where the layouts differ. */
static const char *answer_note(const struct proven_answer *p, struct mk_arena *arena)
{
    const struct mk_type *t = p->is_named ? p->call.answer : NULL;

    if (!p->is_named)
        return "no trusted call describes this query; a recent handshake with its client "
               "fingerprint decodes it";
    if (t == NULL || p->said.answer.n == 0)
        return NULL;
    if (p->call.first_answer)
        return "the caller did not ask for the fields that revisions have added, so those are not "
               "proven";
    if (mk_decode_at(mk_arena_take(arena, t->size), t, p->said.answer, MK_REVISION_ANY,
                     /* open= */ false, arena, NULL) != 0)
        return "the answer has more than the trusted file describes; use a newer handshake";
    return NULL;
}

static json_t *answer_refusal(const struct mk_proven_answer *a, bool json, struct mk_arena *arena)
{
    struct mk_buf quoted = {0};

    mk_print_json_str(&quoted, mk_str_of(a->refusal.text));
    return json_pack("{s:o, s:s}", "refusal", answer_datum(mk_arena_keep(arena, &quoted), json),
                     "cause", mk_cause_name(mk_cause_of(a->status, &a->refusal)));
}

static json_t *answer_of_query(const struct proven_answer *p, bool json, struct mk_arena *arena)
{
    const struct mk_proven_answer *a = &p->said;
    json_t *o = json_pack("{s:s}", "verdict", a->status == 0 ? "answered" : "declined");

    if (p->is_named)
        json_object_update_new(o, json_pack("{s:s, s:o*}", "query", p->call.name, "arguments",
                                            answer_datum(p->arguments, json)));
    if (json || !p->is_named)
        json_object_set_new(o, "query_hex", json_hex(a->query.p, a->query.n));
    if (a->status != 0)
        json_object_update_new(o, answer_refusal(a, json, arena));
    else if (p->is_named)
        json_object_set_new(o, "answer",
                            answer_datum(coa_call_answer(&p->call, a->answer, arena), json));
    if (a->status == 0 && (json || !p->is_named))
        json_object_set_new(o, "answer_hex", json_hex(a->answer.p, a->answer.n));
    json_object_update_new(o, json_pack("{s:s*}", "note", answer_note(p, arena)));
    return o;
}

/* A surface's id is a hash of its name and types, so these names need no trust in the file. */
static const char *answer_surface_name(const struct proven_answer *p, const struct mk_id *surface,
                                       struct mk_arena *arena)
{
    const struct coa_surfaces *declared = &p->component.surfaces;

    for (size_t i = 0; i < declared->n; i++) {
        const struct mk_id id = coa_surface_id_of(&declared->v[i], &p->said.stable_id);

        if (mk_id_eq(&id, surface))
            return mk_arena_str(arena, declared->v[i].name).p;
    }
    return NULL;
}

static json_t *answer_of_read(const struct proven_answer *p, bool json, struct mk_arena *arena)
{
    const struct mk_read_versions *all =
        mk_decode_in(arena, &mk_read_versions_type, p->said.answer);
    json_t *list = json_array();

    for (size_t i = 0; all != NULL && i < all->n; i++) {
        const struct mk_read_version *v = &all->v[i];
        const char *name = answer_surface_name(p, &v->surface, arena);

        json_array_append_new(
            list, json ? json_pack("{s:s?, s:o, s:I}", "surface", name, "id", json_id(&v->surface),
                                   "version", (json_int_t)v->version)
                       : json_sprintf("%s=%" PRIu64, name != NULL ? name : MK_HEX(&v->surface),
                                      v->version));
    }
    return json_pack("{s:s, s:o}", "verdict", "transaction", "versions", list);
}

void proven_answer_print(const struct proven_answer *p, bool json, struct mk_arena *arena)
{
    const struct mk_proven_answer *a = &p->said;
    json_t *o = a->is_read ? answer_of_read(p, json, arena) : answer_of_query(p, json, arena);
    json_t *signers = json_array();

    for (size_t i = 0; i < p->certificate.signatures.n; i++)
        json_array_append_new(signers, json_id(&p->certificate.signatures.v[i].peer));
    json_object_update_new(o, json_pack("{s:o, s:I, s:o, s:I, s:o, s:i, s:I, s:o, s:o}", "caller",
                                        json_id(&a->caller), "entry", (json_int_t)a->entry, "time",
                                        json_of_time(a->time_ms), "time_ms", (json_int_t)a->time_ms,
                                        "signers", signers, "members", (int)a->members, "epoch",
                                        (json_int_t)a->epoch, "stable_id", json_id(&a->stable_id),
                                        "deployment", json_id(&a->deployment)));
    print_item(o, json);
}
