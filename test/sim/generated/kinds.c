/* kinds.c - see kinds.h. */
#include "kinds.h"

#include "base/assert.h"
#include "group/core/wire.h"
#include "group/simplex/formats.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

MK_CHOICE_DEFINE(answer_step, ANSWER_STEP_TABLE)
MK_CHOICE_DEFINE(own_request, OWN_REQUEST_TABLE)
MK_CHOICE_DEFINE(held_request, HELD_REQUEST_TABLE)
MK_CHOICE_DEFINE(journal_reply, JOURNAL_REPLY_TABLE)

static const struct {
    const char *name;
    const struct mk_type *table;
} families[FAMILIES] = {
    [FAMILY_MEMBER] = {"member", &mk_member_message_type},
    [FAMILY_DRIVER] = {"driver", &mk_sx_message_type},
    [FAMILY_BODY] = {"body", &mk_simplex_body_type},
    [FAMILY_VOTE] = {"vote", &mk_simplex_kind_type},
    [FAMILY_CERT] = {"cert", &mk_simplex_kind_type},
    [FAMILY_INPUT] = {"input", &mk_logged_type},
    [FAMILY_ANSWER] = {"answer", &answer_step_type},
    [FAMILY_SURFACE] = {"surface", &mk_surface_message_type},
    [FAMILY_REQUEST] = {"request", &mk_exec_request_type},
    [FAMILY_OWN] = {"own", &own_request_type},
    [FAMILY_HELD] = {"held", &held_request_type},
    [FAMILY_JOURNAL] = {"journal", &journal_reply_type},
};

static struct kind kinds[KINDS_MAX];
static size_t n_kinds, first_of[FAMILIES];

static void kinds_add_family(enum family family)
{
    const struct mk_type *table = families[family].table;

    first_of[family] = n_kinds;
    for (size_t i = 0; i < table->n_fields; i++) {
        struct kind *k = &kinds[n_kinds];

        MK_ASSERT(n_kinds < KINDS_MAX);
        *k = (struct kind){family, table->fields[i].tag, i, table->fields[i].type};
        (void)snprintf(k->name, sizeof k->name, "%s.%s", families[family].name,
                       table->fields[i].name);
        n_kinds++;
    }
}

size_t kinds_count(void)
{
    if (n_kinds == 0)
        for (unsigned family = 0; family < FAMILIES; family++)
            kinds_add_family(family);
    return n_kinds;
}

const struct kind *kinds_at(size_t i)
{
    MK_ASSERT(i < kinds_count());
    return &kinds[i];
}

const struct kind *kinds_find(enum family family, uint32_t tag)
{
    const size_t n = kinds_count();

    for (size_t i = first_of[family]; i < n && kinds[i].family == family; i++)
        if (kinds[i].tag == tag)
            return &kinds[i];
    (void)fprintf(stderr, "kinds.h has no entry for %s %u\n", families[family].name, tag);
    abort();
}

const struct kind *kinds_named(const char *name)
{
    for (size_t i = 0; i < kinds_count(); i++)
        if (strcmp(kinds[i].name, name) == 0)
            return &kinds[i];
    return NULL;
}
