/* invitation.c - see invitation.h.
 *
 * The text is base64, without padding, of pc(InvitationForm) and the start of its hash.
 * A reader drops all that is not of that alphabet before it looks for the markers. So line ends,
 * wrapping, quoting with `>`, a byte order mark and UTF-16 do no harm. */
#include "invitation.h"

#include <mosaik/base64.h>
#include <mosaik/key.h>

#include <string.h>

#define CHECK_BYTES 8u
#define COLUMNS 64u

MK_STRUCT_DEFINE(society_invitation, "Invitation", SOCIETY_INVITATION_TABLE)
MK_STRUCT_DEFINE(society_contact, "InvitationContact", SOCIETY_CONTACT_TABLE)
MK_SEQ_DEFINE(society_contacts, society_contact, SOCIETY_LINE_CONTACTS_MAX, 0)
MK_STRUCT_DEFINE(society_line, "InvitationLine", SOCIETY_LINE_TABLE)
MK_ENUM_DEFINE(society_form, "InvitationForm", SOCIETY_FORM_TABLE)

struct mk_id society_invitation_digest(const struct society_form *x)
{
    struct mk_buf bytes = {0};
    struct mk_id digest;

    mk_encode(&bytes, &society_form_type, x);
    digest = mk_hash(MK_BYTES(bytes.p + 1, bytes.n - 1)); /* without the tag, as in release 0.3.0 */
    mk_buf_wipe(&bytes);
    return digest;
}

void society_invitation_put(struct mk_buf *out, const struct society_form *x)
{
    struct mk_buf bytes = {0}, text = {0};
    struct mk_id check;

    mk_encode(&bytes, &society_form_type, x);
    check = mk_hash(mk_buf_bytes(&bytes));
    mk_buf_put(&bytes, check.b, CHECK_BYTES);
    mk_base64_put(&text, mk_buf_bytes(&bytes));
    while (text.p[text.n - 1] == '=')
        text.n--;
    if (x->tag == society_form_Line) {
        mk_buf_printf(out, "BEGIN-COALITION-INVITATION-%s-END-COALITION-INVITATION\n",
                      mk_buf_text(&text));
    } else {
        mk_buf_put_str(out, "-----BEGIN COALITION INVITATION-----\n");
        for (size_t at = 0; at < text.n; at += COLUMNS) {
            mk_buf_put(out, text.p + at, mk_min(COLUMNS, text.n - at));
            mk_buf_put_u8(out, '\n');
        }
        mk_buf_put_str(out, "-----END COALITION INVITATION-----\n");
    }
    mk_buf_wipe(&bytes);
    mk_buf_wipe(&text);
}

/* Leaves the base64 between the markers in out, padded. */
static int invitation_cut(struct mk_buf *out, struct mk_bytes text, struct mk_fault *reterr)
{
    static const char begin[] = "BEGINCOALITIONINVITATION";
    const char *from, *to;

    mk_buf_reserve(out, text.n + sizeof "===");
    for (const uint8_t *p = text.p; p < text.p + text.n; p++) {
        if ((*p >= 'a' && *p <= 'z') || (*p >= 'A' && *p <= 'Z') || (*p >= '/' && *p <= '9') ||
            *p == '+')
            mk_buf_put_u8(out, *p);
    }
    from = strstr(mk_buf_text(out), begin);
    if (from == NULL)
        return mk_fault(reterr, MK_EMALFORMED,
                        "this is not an invitation: it lacks BEGIN-COALITION-INVITATION");
    from += strlen(begin);
    to = strstr(from, "ENDCOALITIONINVITATION");
    if (to == NULL)
        return mk_fault(
            reterr, MK_EMALFORMED,
            "the invitation is cut short; copy all of it, including END-COALITION-INVITATION");
    out->n = (size_t)(to - from);
    memmove(out->p, from, out->n);
    while (out->n % 4 != 0)
        mk_buf_put_u8(out, '=');
    return 0;
}

static bool invitation_is_whole(struct mk_bytes bytes)
{
    struct mk_id check;

    if (bytes.n <= CHECK_BYTES)
        return false;
    check = mk_hash(MK_BYTES(bytes.p, bytes.n - CHECK_BYTES));
    return memcmp(check.b, bytes.p + bytes.n - CHECK_BYTES, CHECK_BYTES) == 0;
}

/* Names and addresses go onto terminals. */
static bool invitation_is_valid(const struct society_form *x)
{
    const struct society_contacts *contacts = &x->u.line.contacts;

    if (x->tag == society_form_Long)
        return membership_name_is_valid(x->u.whole.name);
    for (size_t i = 0; i < contacts->n; i++) {
        for (size_t k = 0; k < contacts->v[i].address.n; k++) {
            if (contacts->v[i].address.p[k] < ' ' || contacts->v[i].address.p[k] > '~')
                return false;
        }
    }
    return contacts->n > 0 && membership_name_is_valid(x->u.line.name);
}

int society_invitation_read(struct society_form *ret, struct mk_bytes text, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    struct mk_buf cut = {0}, bytes = {0};
    int rv = text.n > 0 ? invitation_cut(&cut, text, reterr)
                        : mk_fault(reterr, MK_EMALFORMED, "this is not an invitation: it is empty");

    if (rv == 0 && (mk_base64_get(&bytes, mk_buf_str(&cut)) != 0 ||
                    !invitation_is_whole(mk_buf_bytes(&bytes))))
        rv = mk_fault(reterr, MK_EMALFORMED,
                      "the invitation was altered on its way; ask for it again, as an attachment");
    if (rv == 0 &&
        (mk_decode(ret, &society_form_type,
                   mk_arena_bytes(a, MK_BYTES(bytes.p, bytes.n - CHECK_BYTES)), a, NULL) != 0 ||
         !invitation_is_valid(ret)))
        rv = mk_fault(reterr, MK_EMALFORMED,
                      "this build cannot read the invitation; install the version that made it");
    mk_buf_wipe(&cut);
    mk_buf_wipe(&bytes);
    return rv;
}
