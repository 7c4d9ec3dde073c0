/* proof_check.c - reading and judging the proof of a look-up (mosaik/proof.h).
 *
 * The checks are those of a reader on a bond, but without its memory: each verdict follows from the
 * bytes and the anchor. The cheap comparisons come first, because "this is of another component"
 * tells a user more than a signature that fails. */
#include <mosaik/proof.h>

#include "collections/certificate.h"
#include "collections/view.h"
#include "node/evidence.h"
#include "node/proof/ancestry.h"

#include <internal/growth.h>
#include <internal/proof_types.h>
#include <internal/utf16.h>
#include <mosaik/deployment.h>

#include <ctype.h>
#include <string.h>

MK_SEQ_DEFINE(mk_proof_chain, mk_roster_change, MK_PROOF_CHAIN_MAX, 0)
MK_STRUCT_DEFINE(mk_proof, "LookupProof", MK_PROOF_TABLE)

void mk_proof_encode(struct mk_buf *out, const struct mk_proof *p)
{
    mk_buf_put_str(out, MK_PROOF_MAGIC);
    mk_encode(out, &mk_proof_type, p);
}

static bool proof_skip(struct mk_bytes *io, const char *prefix)
{
    size_t n = strlen(prefix);

    if (io->n < n || memcmp(io->p, prefix, n) != 0)
        return false;
    *io = MK_BYTES(io->p + n, io->n - n);
    return true;
}

/* Hex as editors and mailers leave it: with a byte order mark, and white space anywhere. */
static int proof_unhex(struct mk_bytes *io, const char *magic, struct mk_arena *arena,
                       struct mk_fault *reterr)
{
    char *digits = mk_arena_take(arena, io->n + 1);
    uint8_t *bytes = mk_arena_take(arena, io->n / 2 + 1);
    size_t n = 0;

    if (mk_has_utf16_mark(*io))
        return mk_fault(reterr, MK_EMALFORMED, "not a proof: it is UTF-16; save it as UTF-8");
    proof_skip(io, "\xef\xbb\xbf");
    for (size_t i = 0; i < io->n; i++) {
        if (!isspace(io->p[i]))
            digits[n++] = (char)io->p[i];
    }
    if (n == 0)
        return mk_fault(reterr, MK_EMALFORMED, "not a proof: it is empty");
    *io = MK_BYTES(bytes, n / 2);
    if (mk_unhex(bytes, n / 2, digits, n) != 0 || !proof_skip(io, magic))
        return mk_fault(reterr, MK_EMALFORMED,
                        "not a proof: bytes that begin with the line \"%.*s\" are "
                        "expected, or two hex digits for each of them",
                        (int)strlen(magic) - 1, magic);
    return 0;
}

int mk_proof_unwrap(struct mk_bytes *io, const char *magic, struct mk_arena *arena,
                    struct mk_fault *reterr)
{
    if (io->n > MK_PROOF_MAX)
        return mk_fault(reterr, MK_ELIMIT, "a proof has at most %u bytes", MK_PROOF_MAX);
    return proof_skip(io, magic) ? 0 : proof_unhex(io, magic, arena, reterr);
}

/* A copy of the struct t in which `field` has another type. */
static const struct mk_type *proof_retype(const struct mk_type *t, size_t field,
                                          const struct mk_type *type, struct mk_arena *arena)
{
    struct mk_field *fields = mk_arena_copy(arena, t->fields, t->n_fields * sizeof *fields);
    struct mk_type *copy = mk_arena_copy(arena, t, sizeof *t);

    fields[field].type = type;
    copy->fields = fields;
    return copy;
}

/* Proof, with a path no longer than that of a map that is not ordered. */
static const struct mk_type *proof_unordered_type(struct mk_arena *arena)
{
    struct mk_type *siblings = mk_arena_copy(arena, &mk_siblings_type, sizeof *siblings);

    siblings->limit = MK_PROOF_DEPTH_MAX;
    return proof_retype(&mk_proof_type, mk_proof_type.n_fields - 1,
                        proof_retype(&mk_map_proof_type, 0, siblings, arena), arena);
}

static int proof_decode_as(struct mk_proof *ret, const struct mk_type *t, struct mk_bytes proof,
                           struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    int rv = mk_proof_unwrap(&proof, MK_PROOF_MAGIC, arena, reterr);

    if (rv != 0)
        return rv;
    rv = mk_decode(ret, t, proof, arena, &why);
    return rv == 0 ? 0
                   : mk_fault_from(reterr, rv, &why, "the proof is damaged or cut off: %.300s",
                                   why.text);
}

int mk_proof_decode(struct mk_proof *ret, struct mk_bytes proof, struct mk_arena *arena,
                    struct mk_fault *reterr)
{
    return proof_decode_as(ret, &mk_proof_type, proof, arena, reterr);
}

/* State machines put the error into their refusals. So unless an ordered map is wanted, a proof
 * fails in the same words as in releases that have none. */
static int proof_decode_for(struct mk_proof *ret, struct mk_bytes proof,
                            const struct mk_surface_spec *wanted, struct mk_arena *arena,
                            struct mk_fault *reterr)
{
    int rv;

    if (wanted == NULL || wanted->kind == MK_SURFACE_ORDERED)
        return mk_proof_decode(ret, proof, arena, reterr);
    rv = proof_decode_as(ret, proof_unordered_type(arena), proof, arena, reterr);
    if (rv == 0 && ret->kind == MK_SURFACE_ORDERED)
        ret->kind = UINT8_MAX;
    return rv;
}

/* The surface that the proof names, which must be the one in its certificate. */
static int proof_surface(struct mk_surface_spec *ret, const struct mk_proof *p,
                         struct mk_arena *arena, struct mk_fault *reterr)
{
    bool two = mk_surface_is_map(p->kind) || p->kind == MK_SURFACE_QUEUE;
    struct mk_id id;

    if (p->kind > MK_SURFACE_ORDERED || !mk_surface_keyed(p->kind) ||
        mk_type_of_layout(&ret->key, &ret->value, p->layout, arena, NULL) != 0 ||
        two != (ret->key != NULL))
        return mk_fault(reterr, MK_EMALFORMED, "the proof is damaged: it names no collection");
    /* Every other key is absent from a cell, and would make a full one look empty. */
    if ((p->kind == MK_SURFACE_CELL || p->kind == MK_SURFACE_ONCE) && p->key.n > 0)
        return mk_fault(reterr, MK_EMALFORMED, "the proof has a key, and a %s has none",
                        mk_surface_kind_name(p->kind));
    ret->kind = p->kind;
    ret->name = mk_arena_str(arena, p->surface).p;
    id = mk_surface_id(ret, &p->stable_id);
    if (!mk_id_eq(&id, &p->certificate.head.surface))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "its certificate is for another surface than it names");
    return 0;
}

/* A key that is no value of its type is absent too, and could be shown as one that is present. */
static int proof_key(const struct mk_proof *p, const struct mk_surface_spec *s,
                     struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct mk_type *t = s->kind == MK_SURFACE_SET ? s->value : s->key;

    /* A key never has added fields, so it is decoded as strictly as ever. */
    if (t == NULL || mk_decode_at(mk_arena_take(arena, t->size), t, p->key, MK_REVISION_ANY,
                                  /* open= */ false, arena, NULL) == 0)
        return 0;
    return mk_fault(reterr, MK_EMALFORMED, "its key is not of the type that %s has%s", s->name,
                    (t->flags & MK_TYPE_OPEN) != 0
                        ? "; if a later revision added a variant, fetch the new handshake"
                        : "");
}

/* Only a key that the map holds: any other would be proven absent (see above). */
static bool proof_has_later_key(const struct mk_proof *p, const struct mk_surface_spec *s,
                                struct mk_arena *arena)
{
    struct mk_fault why = {{0}};

    return s->kind == MK_SURFACE_MAP && p->stored.some &&
           mk_decode_known(mk_arena_take(arena, s->key->size), s->key, p->key, arena, &why) != 0 &&
           mk_is_later_variant(&why);
}

static void proof_take_types(struct mk_surface_spec *io, const struct mk_proof *p,
                             const struct mk_surface_spec *known)
{
    const struct mk_id id = mk_surface_id(known, &p->stable_id);

    if (mk_id_eq(&id, &p->certificate.head.surface)) {
        io->key = known->key;
        io->value = known->value;
    }
}

static int proof_subject(const struct mk_proof *p, const struct mk_reference *anchor,
                         const struct mk_proof_rules *rules, struct mk_fault *reterr)
{
    struct mk_id wanted = p->certificate.head.surface;

    if (!mk_id_eq(&p->stable_id, &anchor->stable_id))
        return mk_fault(reterr, MK_EREFUSED, "it is for another component, %s",
                        MK_HEX(&p->stable_id));
    if (rules->surface != NULL)
        wanted = mk_surface_id(rules->surface, &p->stable_id);
    if (!mk_id_eq(&wanted, &p->certificate.head.surface))
        return mk_fault(reterr, MK_EREFUSED, "it is for another surface, \"%.*s\"",
                        (int)p->surface.n, p->surface.p);
    if (rules->key != NULL && !mk_bytes_eq(*rules->key, p->key))
        return mk_fault(reterr, MK_EREFUSED, "it is for another key");
    return 0;
}

int mk_proof_check_surface(struct mk_surface_spec *ret, const struct mk_proof *p,
                           const struct mk_reference *anchor, const struct mk_proof_rules *rules,
                           struct mk_arena *arena, struct mk_fault *reterr)
{
    const int rv = proof_subject(p, anchor, rules, reterr);

    return rv != 0 ? rv : proof_surface(ret, p, arena, reterr);
}

int mk_proof_check_anchor(const struct mk_reference *anchor, struct mk_fault *reterr)
{
    if (anchor->has_version0 || anchor->operator_.some)
        return 0;
    return mk_fault(reterr, MK_EINVALID,
                    "neither a committee nor an operator is stated for %.*s, so nobody is trusted",
                    (int)anchor->label.n, anchor->label.n > 0 ? anchor->label.p : "");
}

/* The proof may be from before a rotation, or from after one. */
static int proof_of_other_deployment(const struct mk_proof *p, const struct mk_id *trusted,
                                     struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EREFUSED,
                    "it is for another deployment, %s, and your file is for %.16s; to verify it, "
                    "get that deployment's file or handshake from the component's operator",
                    MK_HEX(&p->certificate.head.deployment), MK_HEX(trusted));
}

/* The roster that trust begins with. As on a bond, the operator's word goes before the file's,
 * unless that names the roster under a trust. */
static int proof_first_roster(const struct mk_roster **ret, struct mk_trust *ret_trust,
                              const struct mk_proof *p, const struct mk_reference *anchor,
                              struct mk_fault *reterr)
{
    const struct mk_deployment *d = &p->record.v;
    bool by_operator = p->record.some && anchor->operator_.some &&
                       mk_handover_leads((struct mk_roster_changes){p->chain.v, p->chain.n},
                                         &p->stable_id, &anchor->operator_.v, &d->operator);
    const struct mk_id subject = by_operator ? mk_deployment_subject(d, NULL) : MK_ZERO_ID;
    const struct mk_id *content;

    *ret = anchor->has_version0 ? &anchor->roster : NULL;
    *ret_trust = anchor->trust;
    if (!by_operator && !anchor->has_version0)
        return mk_fault(reterr, MK_EREFUSED, "it has no Deployment signed by the trusted operator");
    if (by_operator &&
        (!mk_id_eq(&subject, &p->stable_id) || !mk_id_eq(&d->deployment, &d->roster.deployment)))
        return mk_fault(reterr, MK_EREFUSED, "its Deployment is of another component");
    if (by_operator && mk_deployment_verify(d) != 0)
        return mk_fault(reterr, MK_ESIGNATURE, "its Deployment is not signed by the operator");
    if (anchor->has_version0 && anchor->trust.rule != MK_TRUST_ALL &&
        !mk_id_eq(&anchor->roster.deployment, &p->certificate.head.deployment))
        return proof_of_other_deployment(p, &anchor->roster.deployment, reterr);
    if (by_operator && mk_deployment_anchor(d, ret, ret_trust, reterr) != 0)
        return MK_EREFUSED;
    content = *ret == &anchor->roster ? &anchor->deployed_content : &d->content_hash;
    if (anchor->content_hash.some && !mk_id_eq(&anchor->content_hash.v, content))
        return mk_fault(reterr, MK_EREFUSED, "it is for another content than the pinned one");
    if (!mk_id_eq(&(*ret)->deployment, &p->certificate.head.deployment))
        return proof_of_other_deployment(p, &(*ret)->deployment, reterr);
    return 0;
}

static int proof_certified_in_place(unsigned *ret_members, struct mk_trust *ret_trust,
                                    const struct mk_proof *p, const struct mk_reference *anchor,
                                    struct mk_fault *reterr)
{
    const struct mk_roster *first, *roster;
    struct mk_trust trust;
    int rv = proof_first_roster(&first, &trust, p, anchor, reterr);

    if (rv != 0)
        return rv;
    roster = first;
    for (size_t i = 0; i < p->chain.n; i++) {
        if (p->chain.v[i].roster.epoch <= first->epoch)
            continue; /* a hand-over, or for a verifier whose anchor is older */
        if (mk_trust_check_change(&trust, &p->chain.v[i], roster, reterr) != 0)
            return MK_ESIGNATURE;
        roster = &p->chain.v[i].roster;
    }
    *ret_members = (unsigned)roster->peers.n;
    *ret_trust = trust;
    return mk_trust_check_certificate(&trust, &p->certificate, roster, reterr);
}

int mk_proof_certified_under(unsigned *ret_members, struct mk_trust *ret_trust,
                             const struct mk_proof *p, const struct mk_reference *anchor,
                             struct mk_fault *reterr)
{
    struct mk_reference moved = *anchor;
    struct mk_arena arena = {0};
    int rv = proof_certified_in_place(ret_members, ret_trust, p, anchor, reterr);

    if (rv != MK_EREFUSED)
        return rv;
    rv = mk_ancestry_move_anchor(&moved, p, &arena, reterr);
    if (rv == 0)
        rv = proof_certified_in_place(ret_members, ret_trust, p, &moved, reterr);
    mk_arena_done(&arena);
    return rv == MK_ENOTFOUND ? MK_EREFUSED : rv;
}

int mk_proof_certified(unsigned *ret_members, const struct mk_proof *p,
                       const struct mk_reference *anchor, struct mk_fault *reterr)
{
    struct mk_trust trust;

    return mk_proof_certified_under(ret_members, &trust, p, anchor, reterr);
}

bool mk_proof_is_anchored(const struct mk_proof *p, const struct mk_reference *anchor)
{
    unsigned members;

    return mk_proof_certified(&members, p, anchor, NULL) == 0;
}

static int proof_entry(struct mk_proven *io, const struct mk_proof *p, struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    struct mk_id element;
    struct mk_bytes key = p->kind == MK_SURFACE_SET ? mk_element_key(&element, p->key) : p->key;

    *io = (struct mk_proven){.stable_id = p->stable_id,
                             .deployment = head->deployment,
                             .surface = io->surface,
                             .layout = p->layout,
                             .key = p->key,
                             .present = p->stored.some,
                             .version = head->index,
                             .time_ms = head->time_ms,
                             .epoch = head->epoch};
    if (io->present && p->kind == MK_SURFACE_QUEUE)
        io->priority = mk_ranked_read(p->stored.v, &io->value);
    else if (io->present)
        io->value = p->stored.v;
    return mk_entry_proof_check(&head->state, mk_surface_order(&io->surface), key,
                                io->present ? &p->stored.v : NULL, &p->path, reterr);
}

static int proof_check_whole(struct mk_proven *ret, struct mk_bytes proof,
                             const struct mk_reference *anchor, const struct mk_proof_rules *rules,
                             const struct mk_surface_spec *known, bool later_keys,
                             struct mk_arena *arena, struct mk_fault *reterr)
{
    static const struct mk_proof_rules none;
    struct mk_proven proven = {0};
    struct mk_proof p;
    unsigned members;
    int rv = mk_proof_check_anchor(anchor, reterr);

    if (rv != 0)
        return rv;
    rules = rules != NULL ? rules : &none;
    rv = proof_decode_for(&p, proof, rules->surface, arena, reterr);
    if (rv == 0)
        rv = mk_proof_check_surface(&proven.surface, &p, anchor, rules, arena, reterr);
    if (rv == 0 && known != NULL)
        proof_take_types(&proven.surface, &p, known);
    if (rv == 0 && !(later_keys && proof_has_later_key(&p, &proven.surface, arena)))
        rv = proof_key(&p, &proven.surface, arena, reterr);
    if (rv == 0)
        rv = proof_entry(&proven, &p, reterr);
    if (rv == 0)
        rv = mk_proof_certified(&members, &p, anchor, reterr);
    if (rv == 0 && rules->max_age_ms > 0)
        rv = mk_reader_fresh(&p.certificate, rules->now_ms, rules->max_age_ms, reterr);
    if (rv == 0)
        *ret = proven;
    return rv;
}

int mk_proof_check(struct mk_proven *ret, struct mk_bytes proof, const struct mk_reference *anchor,
                   const struct mk_proof_rules *rules, struct mk_arena *arena,
                   struct mk_fault *reterr)
{
    return mk_proof_check_as(ret, proof, anchor, rules, NULL, arena, reterr);
}

int mk_proof_check_as(struct mk_proven *ret, struct mk_bytes proof,
                      const struct mk_reference *anchor, const struct mk_proof_rules *rules,
                      const struct mk_surface_spec *known, struct mk_arena *arena,
                      struct mk_fault *reterr)
{
    return proof_check_whole(ret, proof, anchor, rules, known, /* later_keys= */ false, arena,
                             reterr);
}

int mk_proof_check_any_revision(struct mk_proven *ret, struct mk_bytes proof,
                                const struct mk_reference *anchor, struct mk_arena *arena,
                                struct mk_fault *reterr)
{
    return proof_check_whole(ret, proof, anchor, NULL, NULL, /* later_keys= */ true, arena, reterr);
}
