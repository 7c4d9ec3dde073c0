/* choices.c - says who reads, who writes, how many may lie and what is kept, and fails where the
 * owners have left that to an omission (internal/choices.h). */
#include "doctor.h"
#include "examined.h"
#include "host/exposure.h"
#include "host/node_journal.h"
#include "operate/owners.h"
#include "society/quorum.h"

#include <internal/choices.h>
#include <internal/journaling.h>

#define CHOICES_SEE "docs/reference/files.md#choices"

/* Components with the same text share a line. It takes the text. */
static void choices_say(struct doctor_round *r, enum doctor_check check, const char *name,
                        struct mk_buf *text)
{
    json_t **lines = &r->choices[check - DOCTOR_READS];
    const char *before;

    *lines = *lines != NULL ? *lines : json_object();
    before = json_string_value(json_object_get(*lines, mk_buf_text(text)));
    json_object_set_new(*lines, mk_buf_text(text),
                        before != NULL ? json_sprintf("%s, %s", before, name)
                                       : mk_json_string(name));
    mk_buf_done(text);
}

/* Only a host's owner can state a choice, and an agent's directory does not show it. */
static enum doctor_verdict choices_verdict(const struct doctor *d)
{
    return d->kind == TARGET_AGENT ? DOCTOR_WARNING : DOCTOR_PROBLEM;
}

/* A journal has all the data, and its readers need not pass the ACL. */
static void choices_put_journal_readers(struct mk_buf *out, struct doctor *d,
                                        const struct present *node,
                                        const struct present_component *own)
{
    const struct node_journals j =
        node_journals_load(node->generations.io, node->generations.config, &d->arena);
    const struct mk_journal_readers readers =
        coa_journal_of(&j.stated, mk_str_of(own->name)).readers;

    if (!node_journals_cover(&j, own))
        return;
    if (readers.is_public) {
        mk_buf_clear(out);
        mk_buf_put_str(out, "anybody; this host's journal is open to everyone");
    } else if (readers.n > 0) {
        mk_buf_printf(out, "; this host's journal is also open to %zu key%s", readers.n,
                      readers.n == 1 ? "" : "s");
    }
}

/* own is NULL unless this node runs the component. */
static void choices_check_access(struct doctor *d, struct doctor_round *r, const char *name,
                                 const char *where, const struct coa_chooser *c,
                                 const struct present *node, const struct present_component *own)
{
    /* A config that was fetched from a member has neither a committee nor the choices. */
    const bool is_judged =
        c->notes->committee.n > 0 &&
        !coa_choices_are_local(c, d->config != NULL ? exposure_address(&d->node) : NULL);
    const char *next = mk_arena_printf(
        &d->arena, "`coalition rotate` changes `acl`, and `public` goes into %s; see " CHOICES_SEE,
        where);
    struct mk_buf text = {0};
    struct mk_fault why;

    if (is_judged && coa_choices_check_readers(c, &why) != 0) {
        doctor_note(d, DOCTOR_READS, choices_verdict(d), next, "%s: %s", name, why.text);
    } else {
        coa_choices_put_readers(&text, c);
        if (own != NULL)
            choices_put_journal_readers(&text, d, node, own);
        choices_say(r, DOCTOR_READS, name, &text);
    }
    if (is_judged && coa_choices_check_writers(c, &why) != 0) {
        doctor_note(d, DOCTOR_WRITES, choices_verdict(d), next, "%s: %s", name, why.text);
    } else {
        coa_choices_put_writers(&text, c);
        choices_say(r, DOCTOR_WRITES, name, &text);
    }
    if (is_judged && coa_choices_check_content(c, &why) != 0)
        doctor_note(d, DOCTOR_LIARS, choices_verdict(d),
                    "`coalition rotate` changes pins and sources; see " CHOICES_SEE, "%s: %s", name,
                    why.text);
}

static const char *choices_trust_advice(struct doctor *d, const struct mk_tolerance *t,
                                        const char *where)
{
    if (d->membership.charter != NULL)
        return "each host's owner runs `coalition society quorum DIR two-thirds`, or says "
               "`majority` to keep that";
    if (t->rule == MK_TRUST_ALL)
        return mk_arena_printf(&d->arena,
                               "raise it with `coalition committee @ --trust --key OPERATOR`, or "
                               "add trust = \"all\" to %s",
                               where);
    return mk_arena_printf(&d->arena,
                           "raise it with `coalition host quorum NODE two-thirds`, or add quorum = "
                           "\"majority\" to %s",
                           where);
}

static void choices_check_trust(struct doctor *d, struct doctor_round *r, const char *name,
                                const char *where, const struct health *h,
                                const struct component *c)
{
    const struct mk_tolerance t =
        h->best != NULL ? owners_tolerance(h->best->said)
                        : mk_tolerance_of(c->reference.trust.rule, c->reference.roster.peers.n);
    const struct coa_choices stated =
        d->membership.charter != NULL ? society_quorum_choices(d->path) : c->choices;
    struct mk_buf text = {0};

    if (t.members == 0)
        return;
    /* A file does not show what its committee has raised since the founding. */
    if (h->best == NULL)
        mk_buf_put_str(&text, "at its founding, ");
    mk_tolerance_describe(&text, MK_TOLERANCE_LIARS, &t, NULL);
    if (h->best == NULL || coa_choices_check_trust(&stated, &t, NULL) == 0) {
        choices_say(r, DOCTOR_LIARS, name, &text);
        return;
    }
    doctor_note(d, DOCTOR_LIARS, choices_verdict(d), choices_trust_advice(d, &t, where),
                "%s: %s, and other settings would tolerate more", name, mk_buf_text(&text));
    mk_buf_done(&text);
}

void doctor_check_choices(struct doctor *d, struct doctor_round *r, const struct health *h,
                          const struct examined *e, const struct examined_committee *c)
{
    const struct component *x = &c->component;
    const char *name = mk_arena_str(&d->arena, x->reference.label).p;
    const struct present_component *own = present_find(&e->node, &x->reference.deployment);
    const char *where = own != NULL ? own->file : "its file";
    struct mk_buf kept = {0};

    if (own != NULL)
        mk_buf_put_str(&kept, node_journals_describe(&e->node, own, &d->arena));
    if (x->is_module || x->organism != NULL) {
        const struct coa_chooser chooser =
            coa_chooser_of(x->organism, &c->agent->file, x->kind, coa_services);

        choices_check_access(d, r, name, where, &chooser, &e->node, own);
        if (own == NULL)
            coa_choices_put_kept(&kept, &chooser);
    }
    choices_check_trust(d, r, name, where, h, x);
    if (kept.n > 0)
        choices_say(r, DOCTOR_KEEPS, name, &kept);
}

void doctor_note_choices(struct doctor *d, struct doctor_round *r)
{
    for (size_t i = 0; i < MK_COUNT(r->choices); i++) {
        const char *text;
        json_t *names;

        json_object_foreach(r->choices[i], text, names)
        {
            doctor_note(d, DOCTOR_READS + i, DOCTOR_OK, NULL, "%s: %s", json_string_value(names),
                        text);
        }
        json_decref(r->choices[i]);
        r->choices[i] = NULL;
    }
}
