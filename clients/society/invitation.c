/* invitation.c - see invitation.h. The text is pc(InvitationForm) in membership/armor.h. */
#include "invitation.h"

#include "membership/armor.h"

#include <mosaik/key.h>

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
    digest = mk_hash(MK_BYTES(bytes.p + 1, bytes.n - 1)); /* stored digests omit the tag */
    mk_buf_wipe(&bytes);
    return digest;
}

void society_invitation_put(struct mk_buf *out, const struct society_form *x)
{
    struct mk_buf bytes = {0};

    mk_encode(&bytes, &society_form_type, x);
    membership_armor_put(out, mk_buf_bytes(&bytes), x->tag == society_form_Line);
    mk_buf_wipe(&bytes);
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
    struct mk_buf bytes = {0};
    int rv = membership_armor_read(&bytes, text, reterr);

    if (rv == 0 && (mk_decode(ret, &society_form_type, mk_arena_bytes(a, mk_buf_bytes(&bytes)), a,
                              NULL) != 0 ||
                    !invitation_is_valid(ret)))
        rv = mk_fault(reterr, MK_EMALFORMED,
                      "this build cannot read the invitation; install the version that made it");
    mk_buf_wipe(&bytes);
    return rv;
}
