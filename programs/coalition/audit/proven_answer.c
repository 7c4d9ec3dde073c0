/* proven_answer.c - see proven_answer.h. */
#include "proven_answer.h"

#include "check.h"
#include "known_services.h"

#include <internal/growth.h>
#include <internal/proof_types.h>
#include <mosaik/read_versions.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

static int answer_check_receipt(struct proven_answer *ret, struct mk_bytes proof,
                                const struct coa_coalition_file *f, const char *component,
                                const struct mk_query_rules *rules, struct mk_arena *arena,
                                struct mk_fault *reterr)
{
    const struct mk_receipt_rules same = {rules->query, rules->caller, rules->max_age_ms,
                                          rules->now_ms};
    struct mk_proven_receipt r;
    const int rv = coa_receipt_proof_check(&r, proof, f, component, &same, arena, reterr);

    if (rv != 0)
        return rv;
    ret->session = r.session;
    ret->number = r.number;
    ret->said = (struct mk_proven_answer){.stable_id = r.stable_id,
                                          .deployment = r.deployment,
                                          .caller = r.sender,
                                          .query = r.command,
                                          .answer = r.answer,
                                          .status = r.status,
                                          .refusal = r.refusal,
                                          .time_ms = r.time_ms,
                                          .epoch = r.epoch,
                                          .signers = r.signers,
                                          .members = r.members};
    return 0;
}

int proven_answer_check(struct proven_answer *ret, struct mk_bytes proof,
                        const struct coa_coalition_file *f, const char *component,
                        const struct mk_query_rules *rules, struct mk_arena *arena,
                        struct mk_fault *reterr)
{
    struct mk_proof decoded;
    int rv;

    *ret = (struct proven_answer){.is_receipt = mk_is_receipt_proof(proof)};
    rv = ret->is_receipt
             ? answer_check_receipt(ret, proof, f, component, rules, arena, reterr)
             : coa_query_proof_check(&ret->said, proof, f, component, rules, arena, reterr);
    if (rv == 0)
        rv = mk_proof_decode_origin(&decoded, proof, arena, reterr);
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
    io->is_named = !io->said.is_read && coa_call_of_bytes(&io->call, &io->arguments, io->calls,
                                                          io->said.query, !io->is_receipt, arena);
}

/* --- what the user expects -------------------------------------------------------------------- */

static const char *answer_kind(const struct proven_answer *p)
{
    return p->is_receipt ? "command" : "query";
}

static int answer_has_arguments(const struct proven_answer *p, const char *arguments,
                                struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_bytes wanted, proven = p->said.query;

    if (coa_call_encode(&p->call, &wanted, mk_str_of(arguments), arena, reterr) != 0) {
        complain_from(STATUS_USAGE, reterr, "--arguments: %s; the %s is: %s", reterr->text,
                      answer_kind(p), coa_call_signature(&p->call, arena));
        return MK_EINVALID;
    }
    /* Exhibits are not arguments. They follow the command, which begins with its length. */
    if (p->call.evidenced && proven.n >= wanted.n)
        proven.n = --wanted.n;
    return mk_bytes_eq(wanted, proven)
               ? 0
               : mk_fault(reterr, MK_EREFUSED, "it is for other arguments, %.*s",
                          (int)p->arguments.n, p->arguments.p);
}

int proven_answer_is_wanted(const struct proven_answer *p, const struct answer_wanted *wanted,
                            struct mk_arena *arena, struct mk_fault *reterr)
{
    const bool is_query = wanted->query != NULL;
    const char *name = is_query ? wanted->query : wanted->command;
    const char *kind = is_query ? "query" : "command";
    const struct coa_call *call;

    if (name == NULL)
        return 0;
    call = coa_call_find(p->calls, name, is_query);
    if (call == NULL || call->is_query != is_query) {
        complain(STATUS_USAGE, "--%s: the trusted file states no %s \"%s\" of %.*s", kind, kind,
                 name, (int)p->component.reference.label.n, p->component.reference.label.p);
        return MK_EINVALID;
    }
    if (p->said.is_read)
        return mk_fault(reterr, MK_EREFUSED, "it is for a read transaction");
    if (p->is_receipt == is_query)
        return mk_fault(reterr, MK_EREFUSED, "it is for a %s, not for a %s", answer_kind(p), kind);
    if (!p->is_named)
        return mk_fault(reterr, MK_EREFUSED,
                        "it is for a %s that the trusted file does not describe", kind);
    if (strcmp(call->name, p->call.name) != 0)
        return mk_fault(reterr, MK_EREFUSED, "it is for another %s, %s", kind, p->call.name);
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
        return mk_arena_printf(
            arena,
            "no trusted call describes this %s; a recent handshake with its client "
            "fingerprint decodes it",
            answer_kind(p));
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

static json_t *answer_of_call(const struct proven_answer *p, bool json, struct mk_arena *arena)
{
    const struct mk_proven_answer *a = &p->said;
    json_t *o = json_pack("{s:s}", "verdict",
                          a->status != 0  ? "declined"
                          : p->is_receipt ? "accepted"
                                          : "answered");

    if (p->is_named)
        json_object_update_new(o, json_pack("{s:s, s:o*}", answer_kind(p), p->call.name,
                                            "arguments", answer_datum(p->arguments, json)));
    if (json || !p->is_named)
        json_object_set_new(o, p->is_receipt ? "command_hex" : "query_hex",
                            json_hex(a->query.p, a->query.n));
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

/* A session's id has 64 random bits, which not every reader of JSON keeps in a number. */
static json_t *answer_origin(const struct proven_answer *p)
{
    const struct mk_proven_answer *a = &p->said;

    if (!p->is_receipt)
        return json_pack("{s:o, s:I}", "caller", json_id(&a->caller), "entry",
                         (json_int_t)a->entry);
    return json_pack("{s:o, s:o}", "sender", json_id(&a->caller), "command_id",
                     json_sprintf("%016" PRIx64 "-%" PRIu64, p->session, p->number));
}

void proven_answer_print(const struct proven_answer *p, bool json, struct mk_arena *arena)
{
    const struct mk_proven_answer *a = &p->said;
    json_t *o = a->is_read ? answer_of_read(p, json, arena) : answer_of_call(p, json, arena);
    json_t *signers = json_array();

    for (size_t i = 0; i < p->certificate.signatures.n; i++)
        json_array_append_new(signers, json_id(&p->certificate.signatures.v[i].peer));
    json_object_update_new(o, answer_origin(p));
    json_object_update_new(o, json_pack("{s:o, s:I, s:o, s:i, s:I, s:o, s:o}", "time",
                                        json_of_time(a->time_ms), "time_ms", (json_int_t)a->time_ms,
                                        "signers", signers, "members", (int)a->members, "epoch",
                                        (json_int_t)a->epoch, "stable_id", json_id(&a->stable_id),
                                        "deployment", json_id(&a->deployment)));
    print_item(o, json);
}
