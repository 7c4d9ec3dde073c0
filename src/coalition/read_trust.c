/* read_trust.c - `trust`, `quorum` and `trust_since`, the keys beside a `committee`; and `public`.
 */
#include "coalition/reader.h"

#include <coalition/service.h>
#include <internal/cleanup.h>
#include <internal/unverified.h>
#include <mosaik/text.h>

/* n may be NULL, which is neither word. */
static int trust_read_word(struct reader *r, bool *ret_is_second, const struct coa_tree *n,
                           const char *first, const char *second)
{
    if (n == NULL)
        return 0;
    MK_TRY(coa_read_expect(r, n, TOML_TEXT));
    if (!mk_str_is(n->text, first) && !mk_str_is(n->text, second))
        return coa_reader_fail(r, n->at, "%s must be \"%s\" or \"%s\"", n->key.p, first, second);
    *ret_is_second = mk_str_is(n->text, second);
    return 0;
}

/* The three depend on each other, so each of them reads all. */
static int trust_read(struct reader *r, struct mk_trust *ret, struct coa_choices *ret_choices,
                      const struct coa_tree *n)
{
    static const struct field epochs = {.min = 1, .max = INT64_MAX};
    const struct coa_tree *trust = coa_tree_key(r->table, MK_STR("trust")),
                          *quorum = coa_tree_key(r->table, MK_STR("quorum")),
                          *since = coa_tree_key(r->table, MK_STR("trust_since")),
                          *committee = coa_tree_key(r->table, MK_STR("committee"));
    struct mk_trust t = {MK_TRUST_MAJORITY, 1};

    MK_TRY(trust_read_word(r, &ret_choices->trusts_all, trust, "majority", "all"));
    if (n != trust && (trust == NULL || ret_choices->trusts_all))
        return coa_reader_fail(r, n->key_at, "%s needs trust = \"majority\" beside it", n->key.p);
    if (ret_choices->trusts_all)
        return 0;
    MK_TRY(trust_read_word(r, &ret_choices->keeps_majority, quorum, "two-thirds", "majority"));
    if (quorum != NULL && !ret_choices->keeps_majority)
        t.rule = MK_TRUST_TWO_THIRDS;
    if (since != NULL)
        MK_TRY(coa_read_u64(r, since, &epochs, &t.since));
    if (t.since == 1 && committee != NULL && committee->kind == TOML_ARRAY &&
        committee->n < MK_TRUST_MEMBERS_MIN)
        return coa_reader_fail(r, trust->key_at,
                               "trust needs a committee of at least %u, and this has %zu; four "
                               "keep one dishonest member from forking it",
                               MK_TRUST_MEMBERS_MIN, committee->n);
    *ret = t;
    return 0;
}

int coa_read_trust(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    (void)f;
    return trust_read(r, ret, &(struct coa_choices){0}, n);
}

int coa_read_notes_trust(struct reader *r, const struct coa_tree *n, const struct field *f,
                         void *ret)
{
    struct coa_notes *notes = ret;

    (void)f;
    return trust_read(r, &notes->trust, &notes->choices, n);
}

int coa_read_public(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    bool writes = false;

    (void)f;
    MK_TRY(trust_read_word(r, &writes, n, "read", "write"));
    *(enum coa_public *)ret = writes ? COA_PUBLIC_WRITE : COA_PUBLIC_READ;
    return 0;
}

int coa_reader_check_trust(struct reader *r, struct toml_place at, struct mk_str path,
                           const struct mk_trust *stated, const struct coa_notes *own)
{
    if (!mk_trust_lowers(stated, &own->trust))
        return 0;
    return coa_reader_fail(r, at,
                           "%s, which the members run, states less trust than this file; give it "
                           "the same trust, quorum and trust_since",
                           path.p);
}

bool coa_unverified_warning(struct mk_fault *ret, const struct coa_organism_file *f)
{
    const struct coa_service *s = f != NULL ? f->service : NULL;
    const char *part = s != NULL && s->uncovered != NULL ? s->uncovered(f->content) : NULL;

    if (part != NULL)
        mk_fault(ret, 0, "%s", part);
    else if (s != NULL && s->unverified != NULL)
        mk_fault(ret, 0,
                 "majority trust does not cover the content of a %s, since any one member can "
                 "publish what it likes; %s",
                 s->type, s->unverified);
    else
        return false;
    return true;
}

void coa_reader_warn_unverified(struct reader *r, struct toml_place at,
                                const struct coa_organism_file *f)
{
    struct mk_fault warning;

    if (f->notes.trust.rule != MK_TRUST_ALL && coa_unverified_warning(&warning, f))
        coa_reader_warn(r, at, "%s", warning.text);
}
