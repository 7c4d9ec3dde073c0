/* read_trust.c - `trust`, `quorum` and `trust_since`, the keys beside a `committee`. */
#include "coalition/reader.h"

#include <coalition/service.h>
#include <internal/unverified.h>
#include <mosaik/text.h>

static int trust_read_word(struct reader *r, const struct coa_tree *n, const char *word,
                           const char *without)
{
    int rv = coa_read_expect(r, n, TOML_TEXT);

    if (rv != 0 || mk_str_is(n->text, word))
        return rv;
    return coa_reader_fail(r, n->at, "%s must be \"%s\"; without the key, %s", n->key.p, word,
                           without);
}

/* The three depend on each other, so each of them reads all. */
int coa_read_trust(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    static const struct field epochs = {.min = 1, .max = INT64_MAX};
    const struct coa_tree *trust = coa_tree_key(r->table, MK_STR("trust")),
                          *quorum = coa_tree_key(r->table, MK_STR("quorum")),
                          *since = coa_tree_key(r->table, MK_STR("trust_since")),
                          *committee = coa_tree_key(r->table, MK_STR("committee"));
    struct mk_trust t = {quorum != NULL ? MK_TRUST_TWO_THIRDS : MK_TRUST_MAJORITY, 1};
    int rv;

    (void)f;
    if (trust == NULL)
        return coa_reader_fail(r, n->key_at, "%s needs trust = \"majority\" beside it", n->key.p);
    rv = trust_read_word(r, trust, "majority", "every member must be honest");
    if (rv == 0 && quorum != NULL)
        rv = trust_read_word(r, quorum, "two-thirds", "a majority signs");
    if (rv == 0 && since != NULL)
        rv = coa_read_u64(r, since, &epochs, &t.since);
    if (rv != 0)
        return rv;
    if (t.since == 1 && committee != NULL && committee->kind == TOML_ARRAY &&
        committee->n < MK_TRUST_MEMBERS_MIN)
        return coa_reader_fail(r, trust->key_at,
                               "trust needs a committee of at least %u, and this has %zu; four "
                               "keep one dishonest member from forking it",
                               MK_TRUST_MEMBERS_MIN, committee->n);
    *(struct mk_trust *)ret = t;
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
