/* pin.c - see internal/pin.h. */
#include "coalition/neutral.h"
#include "coalition/referenced.h"

#include <coalition/bind.h>
#include <internal/cleanup.h>
#include <internal/pin.h>
#include <mosaik/text.h>

#define PIN_ANCHORS_MAX 4096u
#define PIN_CLIENT_DOMAIN "coalition.client.v1"
#define PIN_FULL_DOMAIN "coalition.full.v1"
#define PIN_ISSUERS_DOMAIN "coalition.issuers.v1"

MK_STRUCT_DEFINE(coa_trust_founding, "TrustFounding", COA_TRUST_FOUNDING_TABLE)
MK_OPTION_DEFINE(coa_trust_opt_founding, coa_trust_founding)
MK_STRUCT_DEFINE(coa_trust_anchor, "TrustAnchor", COA_TRUST_ANCHOR_TABLE)
MK_SEQ_DEFINE(coa_trust_anchors, coa_trust_anchor, PIN_ANCHORS_MAX, 0)

bool coa_trust_anchor_of(struct coa_trust_anchor *ret, struct mk_str role,
                         const struct mk_reference *r)
{
    *ret =
        (struct coa_trust_anchor){.role = role,
                                  .stable_id = r->stable_id,
                                  .pinned_content = r->content_hash,
                                  .founding = {r->has_version0, {r->deployed_content, r->roster}},
                                  .operator_key = r->operator_,
                                  .trust = r->trust};
    return r->has_version0 || r->operator_.some;
}

struct mk_id coa_trust_fingerprint(struct mk_str name, const struct mk_id *coalition_id,
                                   struct coa_trust_anchors anchors)
{
    struct mk_buf preimage = {0};
    struct mk_id fingerprint;

    mk_buf_put_str(&preimage, COA_TRUST_DOMAIN);
    mk_encode(&preimage, &mk_text_type, &name);
    mk_encode(&preimage, &mk_id_type, coalition_id);
    mk_encode(&preimage, &coa_trust_anchors_type, &anchors);
    mk_buf_put_u8(&preimage, 0); /* so it is a TrustFile without surfaces */
    fingerprint = mk_hash(mk_buf_bytes(&preimage));
    mk_buf_done(&preimage);
    return fingerprint;
}

struct mk_id coa_file_fingerprint(const struct coa_coalition_file *f)
{
    struct coa_organism_ids ids;

    if (f->alone == NULL)
        return coa_coalition_id(&f->config);
    coa_organism_file_ids(f->alone, &ids);
    return ids.organism_id;
}

const char *coa_role_numbered(struct mk_str role, unsigned number, struct mk_arena *a)
{
    return mk_arena_printf(a, "%.*s/%u", (int)role.n, role.p, number);
}

static struct mk_str pin_free_name(struct coa_trust_anchors named, struct mk_str role,
                                   struct mk_arena *a)
{
    struct mk_str name = role;
    unsigned number = 1;

    for (size_t i = 0; i < named.n;) {
        if (mk_str_eq(named.v[i++].role, name)) {
            name = mk_str_of(coa_role_numbered(role, ++number, a));
            i = 0;
        }
    }
    return name;
}

static bool pin_has_same_keys(const struct coa_trust_anchor *first, const struct mk_reference *r,
                              struct mk_arena *a)
{
    struct coa_trust_anchor second;

    coa_trust_anchor_of(&second, first->role, r);
    second.pinned_content = first->pinned_content;
    return mk_bytes_eq(mk_encode_in(a, &coa_trust_anchor_type, first),
                       mk_encode_in(a, &coa_trust_anchor_type, &second));
}

/* A component that is listed twice has one anchor, which must hold for both entries. */
static struct coa_trust_anchors pin_anchors(const struct coa_component *all, size_t n,
                                            struct mk_arena *a)
{
    struct coa_trust_anchor *v = mk_arena_take(a, (n + 1) * sizeof *v);
    size_t named = 0, keyed = 0;

    for (size_t i = 0; i < n; i++) {
        const struct mk_reference *r = &all[i].reference;
        size_t at = 0;

        while (at < named && !mk_id_eq(&v[at].stable_id, &r->stable_id))
            at++;
        if (at == named)
            coa_trust_anchor_of(&v[named++],
                                pin_free_name((struct coa_trust_anchors){v, at}, r->label, a), r);
        else if (!pin_has_same_keys(&v[at], r, a))
            return (struct coa_trust_anchors){0};
    }
    for (size_t i = 0; i < named; i++) {
        if (v[i].founding.some || v[i].operator_key.some)
            v[keyed++] = v[i];
    }
    return (struct coa_trust_anchors){v, keyed};
}

static struct mk_id pin_client_fingerprint(const struct mk_id *trust,
                                           const struct coa_component *all, size_t n)
{
    struct mk_buf preimage = {0};
    struct mk_id fingerprint;

    mk_buf_put_str(&preimage, PIN_CLIENT_DOMAIN);
    mk_encode(&preimage, &mk_id_type, trust);
    for (size_t i = 0; i < n; i++) {
        struct mk_opt_id digest = {0};

        if (all[i].organism != NULL)
            digest = (struct mk_opt_id){true, coa_neutral_digest(all[i].organism)};
        mk_encode(&preimage, &mk_opt_id_type, &digest);
    }
    fingerprint = mk_hash(mk_buf_bytes(&preimage));
    mk_buf_done(&preimage);
    return fingerprint;
}

static struct mk_id pin_full_fingerprint(const struct mk_id *client,
                                         const struct coa_component *all, size_t n)
{
    struct mk_id fingerprint = *client;
    struct mk_buf preimage = {0};
    bool has_defaults = false;

    mk_buf_put_str(&preimage, PIN_FULL_DOMAIN);
    mk_encode(&preimage, &mk_id_type, client);
    for (size_t i = 0; i < n; i++) {
        const struct mk_bytes line = mk_str_bytes(mk_str_trim(
            all[i].organism != NULL ? coa_neutral_defaults(all[i].organism) : (struct mk_str){0}));

        mk_encode(&preimage, &mk_blob_type, &line);
        has_defaults |= line.n > 0;
    }
    if (has_defaults)
        fingerprint = mk_hash(mk_buf_bytes(&preimage));
    mk_buf_done(&preimage);
    return fingerprint;
}

static void pin_put_issuer(struct mk_buf *out, const struct coa_foreign_issuer *x)
{
    mk_encode(out, &mk_id_type, &x->root);
    mk_encode(out, &mk_opt_peer_type, &x->operator);
    mk_encode(out, &mk_trust_type, &x->trust);
    mk_put_varint(out, x->committee.n);
    for (size_t i = 0; i < x->committee.n; i++)
        mk_encode(out, &mk_peer_type, &x->committee.v[i].peer);
}

/* It must cover all that coa_know_issuers() takes from the file. */
static struct mk_id pin_add_issuers(const struct mk_id *pin, const struct coa_coalition_file *f,
                                    const struct coa_coalition_ids *ids)
{
    MK_AUTO_BUF(preimage);

    if (f->config.ticket_issuer == NULL && f->foreign.n == 0)
        return *pin;
    mk_buf_put_str(&preimage, PIN_ISSUERS_DOMAIN);
    mk_encode(&preimage, &mk_id_type, pin);
    if (f->config.ticket_issuer != NULL)
        pin_put_issuer(&preimage, &(struct coa_foreign_issuer){.root = ids->tickets_root,
                                                               .committee = f->issuer.committee,
                                                               .trust = f->issuer.trust});
    for (size_t i = 0; i < f->foreign.n; i++)
        pin_put_issuer(&preimage, &f->foreign.v[i]);
    return mk_hash(mk_buf_bytes(&preimage));
}

/* The reference that a build with the service has for a member that this one cannot bind. */
static void pin_complete(struct mk_reference *io, const struct coa_coalition_file *f, size_t i,
                         struct mk_arena *a)
{
    struct coa_notes *notes =
        mk_arena_copy(a, f->organisms, f->config.organisms.n * sizeof *f->organisms);
    const struct coa_contacts committee = coa_notes_resolve(&notes[i], NULL).committee;
    const struct mk_id id = coa_neutral_organism_id(notes[i].organism);
    struct coa_coalition_file readable = *f;

    notes[i].unreadable = (struct mk_str){0};
    readable.organisms = notes;
    coa_organism_binding(&readable, i, io, a);
    if (io->has_version0)
        coa_roster_of(&committee, &id, &io->roster, a);
}

static size_t pin_components(const struct coa_coalition_file *f,
                             const struct coa_coalition_ids *ids, struct coa_component **ret,
                             struct mk_arena *a)
{
    const size_t n = coa_file_components(f, ids, ret, a);
    size_t modules = 0;

    while (modules < n && (*ret)[modules].is_module)
        modules++;
    for (size_t i = 0; f->organisms != NULL && i < f->config.organisms.n; i++) {
        if (f->organisms[i].unreadable.p != NULL && f->organisms[i].organism != NULL)
            pin_complete(&(*ret)[modules + i].reference, f, i, a);
    }
    return n;
}

/* *ret_issuerless is the full fingerprint before the issuers are added, which users have stored. */
static bool pin_compute(const struct coa_coalition_file *f, struct coa_pins *ret,
                        struct mk_id *ret_issuerless)
{
    struct coa_trust_anchors anchors;
    struct coa_coalition_ids ids;
    struct coa_component *all;
    struct mk_arena a = {0};
    size_t n;

    coa_coalition_derive(&f->config, &ids, NULL);
    n = pin_components(f, &ids, &all, &a);
    anchors = pin_anchors(all, n, &a);
    if (anchors.n > 0) {
        ret->trust = coa_trust_fingerprint(f->config.instance_name, &ids.coalition_id, anchors);
        ret->client = pin_client_fingerprint(&ret->trust, all, n);
        *ret_issuerless = pin_full_fingerprint(&ret->client, all, n);
        ret->full = pin_add_issuers(ret_issuerless, f, &ids);
    }
    mk_arena_done(&a);
    return anchors.n > 0;
}

bool coa_file_pins(const struct coa_coalition_file *f, struct coa_pins *ret)
{
    return pin_compute(f, ret, &(struct mk_id){});
}

bool coa_file_has_pin(const struct coa_coalition_file *f, const struct mk_id *pin)
{
    struct mk_id issuerless;
    struct coa_pins own;

    return pin_compute(f, &own, &issuerless) &&
           (mk_id_eq(pin, &own.trust) || mk_id_eq(pin, &own.client) || mk_id_eq(pin, &issuerless) ||
            mk_id_eq(pin, &own.full));
}

static void pin_refuse_defaults(const struct coa_coalition_file *f)
{
    struct coa_coalition_ids ids;
    struct coa_component *all;
    struct mk_arena a = {0};

    coa_coalition_derive(&f->config, &ids, NULL);
    for (size_t n = coa_file_components(f, &ids, &all, &a); n > 0; n--) {
        if (all[n - 1].organism != NULL)
            coa_neutral_unpin_defaults(all[n - 1].organism);
    }
    mk_arena_done(&a);
}

enum coa_pin coa_file_take_pin(const struct coa_coalition_file *f, const struct mk_id *pin)
{
    struct mk_id issuerless;
    struct coa_pins own;

    if (!pin_compute(f, &own, &issuerless))
        return COA_PIN_NONE;
    if (mk_id_eq(pin, &own.full) || mk_id_eq(pin, &issuerless))
        return COA_PIN_CLIENT;
    if (!mk_id_eq(pin, &own.client))
        return mk_id_eq(pin, &own.trust) ? COA_PIN_TRUST : COA_PIN_NONE;
    pin_refuse_defaults(f);
    return COA_PIN_CLIENT;
}

bool coa_file_pins_issuers(const struct coa_coalition_file *f, const char *expect)
{
    struct coa_pins own;
    struct mk_id pin;

    return expect == NULL || (mk_id_unhex(&pin, mk_str_trim(mk_str_of(expect))) == 0 &&
                              coa_file_pins(f, &own) && mk_id_eq(&pin, &own.full));
}

/* No message shows the file's own pin, since a forger would have chosen that. */
int coa_file_refuse_pin(const struct coa_coalition_file *f, const struct mk_id *pin,
                        const char *name, struct mk_fault *reterr)
{
    const struct mk_id plain = coa_file_fingerprint(f);

    if (mk_id_eq(pin, &plain))
        return mk_fault(reterr, MK_EIDENTITY,
                        "the expected value is a fingerprint, which covers no keys, so a forged "
                        "file can have it too; ask the operator for the pin, which `coalition "
                        "handshake` prints");
    return mk_fault(reterr, MK_EIDENTITY,
                    "%s does not have the expected pin; check the value that the operator gave "
                    "you, and if it is right, ask the operator for the handshake again",
                    name);
}

int coa_file_expect(const struct coa_coalition_file *f, struct mk_str expect, const char *name,
                    struct mk_fault *reterr)
{
    struct mk_id pin;

    if (mk_id_unhex(&pin, expect) != 0)
        return mk_fault(reterr, MK_EINVALID, "the expected pin is not 64 hex digits");
    if (coa_file_take_pin(f, &pin) == COA_PIN_NONE)
        return coa_file_refuse_pin(f, &pin, name, reterr);
    return 0;
}

int coa_file_check_pin(const struct coa_coalition_file *f, const char *pin, struct mk_fault *reterr)
{
    return coa_file_expect(f, mk_str_of(pin), f->origin.n > 0 ? f->origin.p : "the file", reterr);
}

int coa_pin_check_config(const struct coa_component *c, struct mk_fault *reterr)
{
    const struct coa_notes *own = &c->organism->notes;
    const struct mk_reference *r = &c->reference;
    struct mk_arena a = {0};
    bool same = own->committee.n == r->roster.peers.n &&
                (!own->operator.some || mk_peer_eq(&own->operator.v, &r->operator_.v)) &&
                mk_bytes_eq(mk_encode_in(&a, &mk_trust_type, &own->trust),
                            mk_encode_in(&a, &mk_trust_type, &r->trust));

    mk_arena_done(&a);
    for (size_t i = 0; same && i < own->committee.n; i++)
        same = mk_roster_has(&r->roster, &own->committee.v[i].peer);
    if (same)
        return 0;
    return mk_fault(reterr, MK_EIDENTITY,
                    "the expected fingerprint does not cover the committee in the config of "
                    "%.*s; ask the operator for the right handshake",
                    (int)r->label.n, r->label.p);
}

/* The module's own operator takes the place of the coalition's in a pin. */
int coa_pin_check_chronicle_record(const struct coa_coalition_file *f, struct mk_fault *reterr)
{
    const struct mk_opt_peer *own = &f->modules[COA_CHRONICLE].operator;

    if (!own->some || mk_peer_eq(&own->v, &f->operator.v))
        return 0;
    return mk_fault(reterr, MK_EIDENTITY,
                    "the expected fingerprint does not cover the operator who signs this record; "
                    "use a handshake that states the Chronicle's committee, without a record");
}
