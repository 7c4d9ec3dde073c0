/* entry.c - one entry: its payload, its author's signature, and how people write and read it. */
#include "chronicle/envelope.h"
#include "chronicle/member.h"
#include "chronicle/notice.h"
#include "typed.h"

#include <coalition/service.h>
#include <ctype.h>
#include <inttypes.h>
#include <mosaik/crypto.h>
#include <mosaik/driver.h>
#include <mosaik/refusal.h>
#include <string.h>
#include <strings.h>

#define ENTRY_OTHER "other:"
#define ENTRY_TAG "chronicle.entry.v1"
#define ENTRY_HEAD_MAX 256u /* bytes that an author signs besides the payload */
#define ENTRY_FRESH_TAG "chronicle.fresh.v1"

const struct mk_type *chronicle_payload_type_of(const struct chronicle_kind *kind)
{
    static const struct mk_type *const types[] = {
        [chronicle_kind_Published] = &chronicle_published_type,
        [chronicle_kind_MemberAdded] = &coa_atlas_member_type,
        [chronicle_kind_MemberRemoved] = &coa_atlas_member_type,
        [chronicle_kind_MemberRotated] = &chronicle_member_rotated_type,
        [chronicle_kind_OrganismRetired] = &chronicle_retired_type,
        [chronicle_kind_ModuleShipped] = &chronicle_module_changed_type,
        [chronicle_kind_ModuleUpgraded] = &chronicle_module_changed_type,
        [chronicle_kind_ModuleRetired] = &chronicle_retired_type,
        [chronicle_kind_TicketIssuerRotated] = &chronicle_issuer_rotated_type,
        [chronicle_kind_CoalitionRetired] = &chronicle_coalition_retired_type,
        [chronicle_kind_Advisory] = &chronicle_advisory_type,
        [chronicle_kind_BeaconChallenge] = &chronicle_challenge_type,
    };

    if (kind->tag != chronicle_kind_Other)
        return types[kind->tag];
    if (mk_str_is(kind->u.other.tag, "agent-heartbeat"))
        return &chronicle_agent_heartbeat_type;
    if (mk_str_is(kind->u.other.tag, "provider-heartbeat"))
        return &chronicle_provider_heartbeat_type;
    return mk_str_is(kind->u.other.tag, "source-catalog") ? &chronicle_source_catalog_type : NULL;
}

const void *chronicle_entry_value(const struct chronicle_entry *e, struct mk_arena *a)
{
    const struct mk_type *type = chronicle_payload_type_of(&e->kind);

    return type != NULL ? mk_decode_in(a, type, e->payload) : NULL;
}

/* --- signatures ------------------------------------------------------------------------------- */

void chronicle_draft_record(struct mk_buf *out, const struct chronicle_draft *d)
{
    mk_encode(out, &chronicle_kind_type, &d->kind);
    mk_buf_put(out, d->coalition.b, sizeof d->coalition.b);
    mk_buf_put_u64le(out, d->author_nonce);
    mk_buf_put(out, d->payload.p, d->payload.n);
}

void chronicle_draft_message(struct mk_buf *out, const struct chronicle_draft *d,
                             const struct mk_id *module)
{
    mk_buf_reserve(out, ENTRY_HEAD_MAX + d->payload.n);
    mk_buf_put_str(out, ENTRY_TAG);
    mk_buf_put(out, module->b, sizeof module->b);
    chronicle_draft_record(out, d);
}

void chronicle_draft_sign_as_member(struct chronicle_draft *io, struct mk_host *h)
{
    struct mk_buf record = {0};

    io->author = *mk_host_peer(h);
    chronicle_draft_record(&record, io);
    mk_host_sign(h, ENTRY_TAG, mk_buf_bytes(&record), &io->author_signature);
    mk_buf_done(&record);
}

void chronicle_draft_sign_as(struct chronicle_draft *io, const struct mk_id *module,
                             const struct mk_network *author)
{
    struct mk_buf record = {0};

    io->author = *mk_network_peer(author);
    chronicle_draft_record(&record, io);
    mk_network_sign(author, ENTRY_TAG, module, mk_buf_bytes(&record), &io->author_signature);
    mk_buf_done(&record);
}

void chronicle_draft_sign(struct chronicle_draft *io, const struct mk_id *module,
                          const struct mk_key *key)
{
    struct mk_buf message = {0};

    io->author = key->peer;
    chronicle_draft_message(&message, io, module);
    mk_sign(key, mk_buf_bytes(&message), &io->author_signature);
    mk_buf_done(&message);
}

/* Making an envelope's signature again is much cheaper than verifying it. */
static bool entry_is_signed(const struct chronicle_entry *e, struct mk_bytes message)
{
    if (mk_peer_eq(&e->author, &chronicle_envelope_author)) {
        const struct mk_signature usual = chronicle_envelope_signature(message);

        if (memcmp(usual.b, e->author_signature.b, sizeof usual.b) == 0)
            return true;
    }
    return mk_verify(&e->author, message, &e->author_signature) == 0;
}

int chronicle_entry_check(const struct chronicle_entry *e, const struct mk_id *module,
                          struct mk_fault *reterr)
{
    const struct chronicle_draft d = {e->kind, e->coalition, .payload = e->payload,
                                      .author_nonce = e->author_nonce};
    const struct mk_type *type = chronicle_payload_type_of(&e->kind);
    struct mk_buf message = {0};
    struct mk_arena a = {0};
    int rv = 0;

    chronicle_draft_message(&message, &d, module);
    if (!entry_is_signed(e, mk_buf_bytes(&message)))
        rv = mk_fault(reterr, MK_ESIGNATURE,
                      "author_signature: not the author's over this entry and this module");
    else if (type != NULL && chronicle_entry_value(e, &a) == NULL)
        rv = mk_fault(reterr, MK_EMALFORMED, "payload: not of the type %s", type->name);
    mk_buf_done(&message);
    mk_arena_done(&a);
    return rv;
}

/* --- appending -------------------------------------------------------------------------------- */

/** What the author signs after the tag and the module. */
static void entry_fresh_record(struct mk_buf *out, const struct chronicle_fresh *f)
{
    mk_buf_put_u64le(out, f->size);
    mk_buf_put(out, &f->draft.author_signature, sizeof f->draft.author_signature);
}

uint64_t chronicle_size_parse(struct mk_bytes answer)
{
    uint64_t size = 0;

    /* Any other answer counts as an empty log. */
    (void)tlog_number_parse(&size, mk_bytes_str(answer));
    return size;
}

static struct chronicle_command entry_fresh_unsigned(const struct chronicle_draft *d,
                                                     struct mk_bytes size)
{
    return (struct chronicle_command){chronicle_command_AppendFresh,
                                      .u.append_fresh = {*d, chronicle_size_parse(size)}};
}

struct chronicle_command chronicle_fresh_command(const struct chronicle_draft *d,
                                                 struct mk_bytes size, const struct mk_id *module,
                                                 const struct mk_key *key)
{
    struct chronicle_command c = entry_fresh_unsigned(d, size);
    struct mk_buf message = {0};

    mk_buf_put_str(&message, ENTRY_FRESH_TAG);
    mk_buf_put(&message, module->b, sizeof module->b);
    entry_fresh_record(&message, &c.u.append_fresh);
    mk_sign(key, mk_buf_bytes(&message), &c.u.append_fresh.signature);
    mk_buf_done(&message);
    return c;
}

struct chronicle_command chronicle_fresh_command_as(const struct chronicle_draft *d,
                                                    struct mk_bytes size,
                                                    const struct mk_id *module,
                                                    const struct mk_network *author)
{
    struct chronicle_command c = entry_fresh_unsigned(d, size);
    struct mk_buf record = {0};

    entry_fresh_record(&record, &c.u.append_fresh);
    mk_network_sign(author, ENTRY_FRESH_TAG, module, mk_buf_bytes(&record),
                    &c.u.append_fresh.signature);
    mk_buf_done(&record);
    return c;
}

bool chronicle_fresh_is_signed(const struct chronicle_fresh *f, const struct mk_id *module)
{
    struct mk_buf record = {0};
    int rv;

    entry_fresh_record(&record, f);
    rv = mk_verify_record(&f->draft.author, ENTRY_FRESH_TAG, module, mk_buf_bytes(&record),
                          &f->signature);
    mk_buf_done(&record);
    return rv == 0;
}

int chronicle_size_wait(struct mk_bond *b, struct mk_bytes *ret, uint32_t timeout_ms,
                        struct mk_arena *a, struct mk_fault *reterr)
{
    const struct chronicle_query query = {MK_STR("size")};
    struct mk_outcome outcome;
    int rv = mk_query_wait(b, &outcome, mk_encode_in(a, &chronicle_query_type, &query),
                           MK_READ_LINEAR, timeout_ms, a, reterr);

    if (rv == 0)
        *ret = outcome.answer;
    return rv;
}

/** Turns an Append into an AppendFresh, with the key of the bond. */
static int entry_freshen(struct mk_bond *b, struct chronicle_command *io, uint32_t timeout_ms,
                         struct mk_fault *reterr)
{
    struct mk_bond_status status;
    struct mk_arena a = {0};
    struct mk_bytes size;
    int rv = chronicle_size_wait(b, &size, timeout_ms, &a, reterr);

    if (rv == 0) {
        mk_bond_status(b, &status);
        *io =
            chronicle_fresh_command_as(&io->u.append, size, &status.deployment, mk_bond_network(b));
    }
    mk_arena_done(&a);
    return rv;
}

int chronicle_append_wait(struct mk_bond *b, uint64_t *ret_seq, const struct chronicle_draft *d,
                          uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct chronicle_command command = {chronicle_command_Append, .u.append = *d};
    const struct typed_call call = {&chronicle_command_type, &command, &mk_u64_type, ret_seq};
    struct mk_fault own = {{0}}, *why = reterr != NULL ? reterr : &own;
    int rv = coa_typed_execute(b, call, timeout_ms, why);

    if (rv != MK_EREFUSED || !mk_fault_is(why, CHRONICLE_RULE_REPLAY) ||
        !mk_peer_eq(mk_network_peer(mk_bond_network(b)), &d->author))
        return rv;
    rv = entry_freshen(b, &command, timeout_ms, why);
    return rv != 0 ? rv : coa_typed_execute(b, call, timeout_ms, why);
}

/* --- from text -------------------------------------------------------------------------------- */

void chronicle_kind_print(struct mk_buf *out, uint32_t tag)
{
    const char *name = chronicle_kind_type.fields[tag].name;

    for (const char *c = name; *c != '\0'; c++)
        mk_buf_printf(out, "%s%c", c != name && isupper(*c) ? "-" : "", tolower(*c));
}

int chronicle_kind_parse(struct chronicle_kind *ret, const char *text, struct mk_fault *reterr)
{
    struct mk_buf names = {0};
    int rv = MK_EMALFORMED;

    if (strncasecmp(text, ENTRY_OTHER, strlen(ENTRY_OTHER)) == 0) {
        ret->tag = chronicle_kind_Other;
        ret->u.other.tag = mk_str_of(text + strlen(ENTRY_OTHER));
        return mk_validate(&chronicle_kind_type, ret, reterr);
    }
    for (uint32_t tag = 0; tag < chronicle_kind_Other; tag++) {
        size_t start = names.n;

        chronicle_kind_print(&names, tag);
        if (mk_str_is((struct mk_str){(char *)names.p + start, names.n - start}, text) ||
            strcasecmp(text, chronicle_kind_type.fields[tag].name) == 0) {
            ret->tag = tag;
            rv = 0;
        }
        mk_buf_put_str(&names, ", ");
    }
    if (rv != 0)
        mk_fault(reterr, rv, "the kind must be %.*sor " ENTRY_OTHER "TAG", (int)names.n, names.p);
    mk_buf_done(&names);
    return rv;
}

static int entry_parse_value(struct mk_bytes *ret, const struct mk_type *type,
                             const struct mk_id *coalition, struct mk_str text, struct mk_arena *a,
                             struct mk_fault *reterr)
{
    void *value = mk_arena_take(a, type->size);
    struct mk_buf layout = {0};
    struct mk_fault why;
    int rv;

    if (type == &chronicle_advisory_type && text.p[0] != '{') {
        *(struct chronicle_advisory *)value = (struct chronicle_advisory){
            {MK_COMPONENT_COALITION, MK_STR("coalition"), *coalition}, {text.p, text.n - 1}};
        rv = mk_validate(type, value, &why);
    } else {
        rv = coa_read_json(value, type, "payload", text, a, &why);
    }
    if (rv == 0) {
        *ret = mk_encode_in(a, type, value);
        return 0;
    }
    mk_layout(&layout, type);
    mk_fault_from(reterr, rv, &why, "%s; expected the JSON of %.*s", why.text, (int)layout.n,
                  layout.p);
    mk_buf_done(&layout);
    return rv;
}

int chronicle_draft_parse(struct chronicle_draft *io, const struct mk_id *coalition,
                          const char *kind, struct mk_bytes payload, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    int rv = chronicle_kind_parse(&io->kind, kind, reterr);
    const struct mk_type *type = rv == 0 ? chronicle_payload_type_of(&io->kind) : NULL;

    io->coalition = *coalition;
    io->payload = payload;
    if (type != NULL)
        rv = entry_parse_value(&io->payload, type, coalition, tlog_text_clean(payload, a), a,
                               reterr);
    if (rv == 0 && io->payload.n > CHRONICLE_PAYLOAD_MAX)
        return mk_fault(reterr, MK_ELIMIT,
                        "the payload has %zu bytes and the limit is %u; append its hash instead",
                        io->payload.n, CHRONICLE_PAYLOAD_MAX);
    return rv;
}

/* --- for readers ------------------------------------------------------------------------------ */

static void entry_put_heading(struct mk_buf *out, const struct chronicle_entry *e,
                              bool authoritative, bool witnessed)
{
    char author[MK_ID_HEX];

    mk_buf_printf(out, "%" PRIu64 "  %" PRIu64 "  %.16s  ", e->seq, e->unix_ms,
                  mk_peer_hex(&e->author, author));
    chronicle_kind_print(out, e->kind.tag);
    if (e->kind.tag == chronicle_kind_Other)
        mk_buf_printf(out, ":%.*s", (int)e->kind.u.other.tag.n, e->kind.u.other.tag.p);
    if (e->kind.tag <= chronicle_kind_CoalitionRetired)
        mk_buf_put_str(out, authoritative ? " (authoritative)"
                            : witnessed   ? " (by the committee)"
                                          : " (NOT by an operator)");
    mk_buf_put_str(out, "  ");
}

void chronicle_entry_print(struct mk_buf *out, const struct chronicle_entry *e,
                           const struct coa_coalition_file *f, bool json)
{
    bool authoritative = chronicle_is_authoritative(e, f);
    bool witnessed = !authoritative && chronicle_is_witnessed(e, f);
    struct mk_arena a = {0};
    const void *value = chronicle_entry_value(e, &a);

    if (json) {
        mk_print_json(out, &chronicle_entry_type, e);
        out->n--; /* reopens the object */
        mk_buf_printf(out, ",\"authoritative\":%s,\"witnessed\":%s,\"value\":",
                      authoritative ? "true" : "false", witnessed ? "true" : "false");
    } else {
        entry_put_heading(out, e, authoritative, witnessed);
    }
    if (value != NULL)
        mk_print_json(out, chronicle_payload_type_of(&e->kind), value);
    else if (mk_utf8_valid(e->payload.p, e->payload.n))
        mk_print_json_str(out, (struct mk_str){(const char *)e->payload.p, e->payload.n});
    else
        mk_buf_put_str(out, json ? "null" : "(binary)");
    mk_buf_put_str(out, json ? "}" : "");
    mk_arena_done(&a);
}
