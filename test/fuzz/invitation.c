/* invitation.c - the text of an invitation, and the files that it holds. */
#include "targets.h"

#include "membership/charter.h"
#include "society/invitation.h"

bool fuzz_invitation(const uint8_t *p, size_t n)
{
    struct society_form x, again;
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    const bool accepted = society_invitation_read(&x, MK_BYTES(p, n), &arena, NULL) == 0;

    if (accepted) {
        const struct mk_id digest = society_invitation_digest(&x);
        struct mk_id other;

        society_invitation_put(&text, &x);
        FUZZ_CHECK(society_invitation_read(&again, mk_buf_bytes(&text), &arena, NULL) == 0);
        other = society_invitation_digest(&again);
        FUZZ_CHECK(mk_id_eq(&digest, &other));
    }
    mk_buf_done(&text);
    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_invitation(struct fuzz_random *r, struct mk_buf *out)
{
    const struct membership_file file = {MK_STR("a.toml"), {"a = 1\n", fuzz_below(r, 7)}};
    const struct society_invitation x = {MK_STR("bob"), fuzz_below(r, 2) == 0, fuzz_odd_number(r),
                                         .files = {&file, 1}};
    const struct society_contact host = {{{1}}, MK_STR("a.example:7700")};
    struct society_form form = {society_form_Long, .u.whole = x};

    if (fuzz_below(r, 2) == 0)
        form = (struct society_form){society_form_Line, .u.line = {.name = x.name,
                                                                   .expires_s = x.expires_s,
                                                                   .roster.some = x.host,
                                                                   .contacts = {&host, 1}}};
    mk_buf_put_str(out, "> Hello\r\n");
    society_invitation_put(out, &form);
}

#define CHARTER_FOUNDER "13aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f0763f0b107ae5824"
#define CHARTER_COMMITTEE "committee = [\"" CHARTER_FOUNDER "@a.example:7700\"]\n"

/* The coalition's file, a zero, and the file of the role `board`. What is taken is written into a
 * folder that holds keys, so its names must be these two. */
bool fuzz_charter(const uint8_t *p, size_t n)
{
    struct mk_str second = mk_bytes_str(MK_BYTES(p, n));
    const struct mk_str first = mk_str_cut(&second, '\0');
    const struct membership_file files[] = {{MK_STR(MEMBERSHIP_COALITION), first},
                                            {MK_STR("board" MEMBERSHIP_ORGANISM), second}};
    struct membership_charter *c, *again;

    if (membership_charter_parse(&c, &(struct membership_files){files, 2}, NULL) != 0)
        return false;
    for (size_t i = 0; i < c->files.n; i++)
        FUZZ_CHECK(mk_str_eq(c->files.v[i].name, files[i > 0].name));
    FUZZ_CHECK(membership_charter_parse(&again, &c->files, NULL) == 0);
    FUZZ_CHECK(mk_id_eq(&again->digest, &c->digest) && membership_charter_follows(again, c));
    membership_charter_free(again);
    membership_charter_free(c);
    return true;
}

void fuzz_make_charter(struct fuzz_random *r, struct mk_buf *out)
{
    const struct mk_id board =
        coa_organism_stable_id(&(struct coa_organism_config){MK_STR("a.board")});

    mk_buf_printf(out,
                  "schema_version = 1\ninstance_name = \"a\"\n"
                  "[ticket_issuer]\nname = \"a.tickets\"\n" CHARTER_COMMITTEE
                  "acl = [{ require = \"peers\", peers = [\"" CHARTER_FOUNDER "\"] }]\n"
                  "[[organism]]\nrole = \"board\"\nstable_id = \"%s\"\n"
                  "config = \"board" MEMBERSHIP_ORGANISM "\"\n%c"
                  "schema_version = 1\nkind = \"organism\"\nname = \"a.board\"\n" CHARTER_COMMITTEE
                  "%s[content]\ntype = \"board\"\n",
                  MK_HEX(&board), 0,
                  fuzz_below(r, 2) == 0 ? "trust = \"majority\"\ntrust_since = 3\n" : "");
}
