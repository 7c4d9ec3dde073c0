/* recovery_text.c - see recovery_text.h. Only what the owner's own node says is stated as a fact.
 */
#include "recovery_text.h"

#include <mosaik/text.h>

#define RECOVERY_SURVEY_MS 3000u

int recovery_survey_ask(struct recovery_survey *io, const struct proposal_site *s,
                        struct mk_proposal_committees committees, struct mk_fault *reterr)
{
    if (io->survey == NULL) {
        const struct present *p = proposal_site_present(s);
        const int rv =
            mk_network_open(s->loop, &io->network, &(struct mk_network_options){0}, reterr);

        if (rv != 0)
            return rv;
        for (size_t i = 0; i < p->hosts.n; i++)
            mk_network_hint(io->network, p->hosts.v[i].address, NULL);
        io->survey = mk_survey_new(io->network);
        for (size_t i = 0; i < committees.n; i++) {
            const struct present_component *c = present_find(p, &committees.v[i].deployment);

            if (c == NULL)
                continue;
            mk_survey_add(io->survey, &c->reference);
            io->deployments[io->n++] = c->deployment;
        }
    }
    mk_survey_ask(io->survey, RECOVERY_SURVEY_MS);
    return 0;
}

void recovery_survey_read(const struct recovery_survey *r, struct health *ret,
                          const struct proposal_site *s, const struct mk_id *deployment)
{
    const struct present_component *c = present_find(proposal_site_present(s), deployment);

    *ret = (struct health){.n = 0};
    for (size_t i = 0; c != NULL && i < r->n; i++) {
        if (mk_id_eq(&r->deployments[i], deployment))
            health_read(ret, r->survey, i, &c->reference, /* any_deployment= */ false);
    }
}

void recovery_survey_done(struct recovery_survey *r)
{
    mk_survey_free(r->survey);
    mk_network_close(r->network);
    *r = (struct recovery_survey){0};
}

struct recovery_telling {
    const struct proposal_site *site;
    const struct mk_recovery_part *part;
    const struct mk_component_status *own, *survivor;
    struct health health;
    struct mk_arena arena;
};

static const char *recovery_name(struct recovery_telling *t, const struct mk_peer *peer)
{
    return proposal_site_name(t->site, peer, &t->arena);
}

static bool recovery_is_verified(const struct recovery_telling *t)
{
    const struct mk_log_end own = recovery_log_end(t->own);

    return mk_log_end_eq(&own, &t->part->end);
}

static int recovery_check_claims(struct recovery_telling *t, struct mk_fault *reterr)
{
    const struct mk_log_end theirs = recovery_log_end(t->survivor);
    const char *name = recovery_name(t, &t->part->survivor);

    if (t->survivor == &mk_no_component)
        return mk_fault(reterr, MK_ESTALE, "%s: the survivor %s does not answer; start it",
                        t->own->label, name);
    if (!recovery_can_survive(t->survivor) || !t->survivor->is_simplex ||
        !mk_log_end_eq(&theirs, &t->part->end) || t->own->last > t->part->end.last)
        return mk_fault(reterr, MK_ESTALE,
                        "%s: %s or your node now has other data than it names; `coalition host "
                        "recover NODE` shows what is left",
                        t->own->label, name);
    return 0;
}

/* Returns the time after which writes are lost. */
static uint64_t recovery_put_kept(struct recovery_telling *t, struct mk_buf *lines)
{
    const bool is_verified = recovery_is_verified(t);
    const uint64_t time_ms = (is_verified ? t->own : t->survivor)->time_ms;
    const uint64_t backup_ms = t->survivor->remains.backup_ms;
    const char *name = recovery_name(t, &t->part->survivor);
    char date[MK_DATE_TEXT];

    mk_buf_printf(lines, "%s: keeps the data of %s, up to entry %llu", t->own->label, name,
                  (unsigned long long)t->part->end.last);
    if (time_ms > 0)
        mk_buf_printf(lines, " of %s", mk_date_text(time_ms / 1000, date));
    mk_buf_put_str(lines, ".\n");
    if (backup_ms > time_ms + 1000)
        mk_buf_printf(lines, "  %s says that this is its backup of %s.\n", name,
                      mk_date_text(backup_ms / 1000, date));
    if (is_verified)
        mk_buf_put_str(lines, "  Your node has verified that data.\n");
    else
        mk_buf_printf(lines,
                      "  NOT VERIFIED: your node has only %llu entries so far. The rest is the "
                      "word of %s.\n",
                      (unsigned long long)t->own->last, name);
    return mk_max(time_ms, backup_ms);
}

static void recovery_put_newer(struct recovery_telling *t, struct mk_buf *lines, uint64_t kept_ms)
{
    const size_t before = lines->n;
    char date[MK_DATE_TEXT];

    for (unsigned i = 0; i < t->health.n; i++) {
        const struct mk_component_status *c = t->health.members[i].said;
        const char *name = recovery_name(t, &t->health.verdict.members[i].peer);

        if (c == &mk_no_component)
            mk_buf_printf(lines, "  %s does not answer, and may have NEWER data. It must run.\n",
                          name);
        else if (c->last > t->part->end.last)
            mk_buf_printf(lines,
                          "  %s reports NEWER data, up to entry %llu. Ask its owner first.\n", name,
                          (unsigned long long)c->last);
        else if (c->remains.backup_ms > kept_ms)
            mk_buf_printf(lines,
                          "  %s reports a NEWER backup, of %s, which is not used. To use it,\n"
                          "  refuse, and see \"A newer backup\" in docs/how-to/backup.md.\n",
                          name, mk_date_text(c->remains.backup_ms / 1000, date));
        else if (c->state == MK_REPORTED_DAMAGED)
            mk_buf_printf(
                lines, "  %s discards its damaged data; its owner should copy it first.\n", name);
    }
    if (lines->n == before)
        mk_buf_put_str(lines, "  No host reports newer data.\n");
}

static int recovery_put_part(struct recovery_telling *t, struct mk_buf *lines,
                             struct mk_fault *reterr)
{
    int rv;

    if (t->own == &mk_no_component) {
        mk_buf_put_str(lines, "It also names a committee that your node does not run now.\n");
        return 0;
    }
    if (!t->own->remains.is_reported) {
        mk_buf_printf(lines, "%s: a quorum has its data, so nothing changes.\n", t->own->label);
        return 0;
    }
    for (unsigned i = 0; i < t->health.n; i++) {
        if (mk_peer_eq(&t->health.verdict.members[i].peer, &t->part->survivor))
            t->survivor = t->health.members[i].said;
    }
    rv = recovery_check_claims(t, reterr);
    if (rv == 0)
        recovery_put_newer(t, lines, recovery_put_kept(t, lines));
    return rv;
}

int recovery_put_text(const struct recovery_survey *r, struct mk_buf *lines,
                      const struct proposal_site *s, const struct mk_proposal_header *h,
                      struct mk_fault *reterr)
{
    struct mk_recovery_parts parts = {0};
    struct mk_arena a = {0};
    int rv = mk_recovery_parts_read(&parts, h, &a, reterr);

    for (size_t i = 0; rv == 0 && i < parts.n; i++) {
        const struct mk_id *deployment = &h->committees.v[i].deployment;
        struct recovery_telling t = {s, &parts.v[i], proposal_site_component(s, deployment),
                                     &mk_no_component};

        /* The node would sign for it later, although its owner has seen nothing of it. */
        if (t.own == &mk_no_component && proposal_site_label(s, deployment) != NULL)
            rv = mk_fault(reterr, MK_ESTALE,
                          "%s is not running on your node; `coalition status NODE` says why",
                          proposal_site_label(s, deployment));
        recovery_survey_read(r, &t.health, s, deployment);
        if (rv == 0)
            rv = recovery_put_part(&t, lines, reterr);
        health_done(&t.health);
        mk_arena_done(&t.arena);
    }
    mk_buf_put_str(lines, "Every later write is LOST, even if it was acknowledged and certified. "
                          "Nobody can list those\nwrites. A reader that remembers one refuses the "
                          "committee until it accepts the loss.\n");
    mk_arena_done(&a);
    return rv;
}

static int recovery_describe(const struct proposal_site *s, struct mk_buf *lines,
                             const struct mk_proposal_view *v, struct mk_bytes content,
                             struct mk_fault *reterr)
{
    struct recovery_survey r = {0};
    int rv = recovery_survey_ask(&r, s, v->record.header.committees, reterr);

    (void)content;
    if (rv == 0)
        rv = recovery_put_text(&r, lines, s, &v->record.header, reterr);
    recovery_survey_done(&r);
    return rv;
}

const struct proposal_text recovery_text = {.kind = &recovery_kind, .describe = recovery_describe};
