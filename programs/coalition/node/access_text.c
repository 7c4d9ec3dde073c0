/* access_text.c - what an owner is shown of a change of the writers or the operator. */
#include "proposal_texts.h"

#include "host/access_kind.h"

static void access_describe_keys(const struct proposal_site *s, struct mk_buf *out,
                                 const char *what, struct mk_access_keys keys)
{
    for (size_t i = 0; i < keys.n; i++) {
        const struct coa_contact *host =
            coa_contacts_find(proposal_site_present(s)->hosts, &keys.v[i]);

        mk_buf_printf(out, "%s: %s", what, MK_HEX(&keys.v[i]));
        if (host != NULL && host->name.n > 0)
            mk_buf_printf(out, " (the host %.*s)", (int)host->name.n, host->name.p);
        mk_buf_put_u8(out, '\n');
    }
}

static int access_describe(const struct proposal_site *s, struct mk_buf *out,
                           const struct mk_proposal_view *v, struct mk_bytes content,
                           struct mk_fault *reterr)
{
    struct mk_access_change c = {0};
    struct mk_arena arena = {0};
    const int rv = access_kind_read(&c, &v->record.header, &arena, reterr);

    (void)content;
    if (rv == 0) {
        access_describe_keys(s, out, "the new OPERATOR",
                             (struct mk_access_keys){&c.next_operator.v, c.next_operator.some});
        access_describe_keys(s, out, "admits", c.admit);
        access_describe_keys(s, out, "no longer admits", c.exclude);
        if (c.next_operator.some)
            mk_buf_put_str(
                out, "The present operator is not asked, and loses its rights. Check the new key "
                     "with its\nholder. An Atlas removes the old "
                     "key's card, and\nwaits for one by the new key.\n");
        mk_buf_put_str(out, "This is one log entry. No id changes, and nothing pauses.\n");
    }
    mk_arena_done(&arena);
    return rv;
}

const struct proposal_text access_text = {.kind = &access_kind, .describe = access_describe};
