/* native_agree.c - what `host agree` shows of a proposed program, and does with it (native.h).
 *
 * Describing it writes its source for the owner to read, and runs none of it. */
#include "agent.h"
#include "native.h"
#include "node/host.h"
#include "project.h"
#include "self.h"
#include "target.h"

#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <string.h>

#define CONSENT_RESTART_MS 30000u

/* A project around the working directory may have chosen this program, and not the owner. */
static const char *consent_named_executable(void)
{
    return project_was_named() && self_command()[1] == NULL ? self_command()[0] : NULL;
}

static int consent_put_source(const struct proposal_site *s, struct mk_buf *out,
                              struct mk_bytes content, struct mk_arena *a, struct mk_fault *reterr)
{
    struct native_copy copy;
    const int rv = native_copy_source(&copy, s->config, content, a, reterr);

    if (rv != 0)
        return rv;
    mk_buf_put_str(out, "Read its source, which runs here only once you agree:\n");
    for (size_t i = 0; i < copy.consent.copies.n; i++)
        mk_buf_printf(out, "  %s\n", copy.consent.copies.v[i].path.p);
    return 0;
}

static int consent_describe(const struct proposal_site *s, struct mk_buf *out,
                            const struct mk_proposal_view *v, struct mk_bytes content,
                            struct mk_fault *reterr)
{
    const struct mk_component_status *c;
    struct program_terms t;
    struct mk_arena a = {0};
    int rv = program_terms_read(&t, &v->record.header, reterr);

    if (rv != 0)
        return rv;
    c = proposal_site_component(s, &v->record.header.committees.v[0].deployment);
    if (t.source.n > 0)
        rv = consent_put_source(s, out, content, &a, reterr);
    else
        mk_buf_printf(out,
                      "The program is compiled, and does not come with the proposal. Build it from "
                      "its author's source, and add --program FILE.\nThe proposer's build has the "
                      "digest %s.\n",
                      MK_HEX(&t.digest));
    mk_buf_put_str(out,
                   "Native code has no sandbox: it can do all that your user can, and read your "
                   "node's key.\nIf you agree, it is tried on a copy of your data. Your node "
                   "restarts with it once a quorum agrees and the others can spare it.\nThe "
                   "revision begins when every host runs it, and cannot be undone.\n");
    if (c->roster.n > 0 && mk_max(c->trust.quorum, c->roster.n / 2 + 1) == c->roster.n)
        mk_buf_put_str(out,
                       "This committee needs all its hosts, so writes pause at each restart.\n");
    mk_arena_done(&a);
    return rv;
}

const struct proposal_text program_proposal_text = {
    &program_kind, consent_describe,
    "Your node restarts by itself when the others can spare it. The revision begins once every "
    "owner has agreed; `coalition status` shows who is missing, and how to go on without them."};

static int consent_copy(struct native_copy *ret, struct host_owner *o,
                        const struct mk_proposal_view *v, const struct program_terms *t)
{
    const char *named = consent_named_executable();
    struct mk_fault why = {{0}};
    struct mk_buf content = {0};
    int rv;

    if (t->source.n == 0 && named == NULL)
        return complain(STATUS_USAGE, "nothing was stored: the program is compiled, so name your "
                                      "build of it with --program");
    if (t->source.n == 0)
        return native_copy_executable(ret, o->site.config, named, &o->arena);
    rv = mk_proposals_fetch(&o->client, &content, &v->hash, &v->record.header.content, &why);
    if (rv == 0)
        rv = native_copy_source(ret, o->site.config, mk_buf_bytes(&content), &o->arena, &why);
    mk_buf_done(&content);
    return host_owner_complain(o, rv, &why);
}

/* An owner who names a script expects that one to run. */
static int consent_check_named(const struct program_terms *t, const struct native_copy *copy)
{
    char own[MK_BUILD_ID_TEXT];

    if (t->source.n == 0 || !project_was_named() ||
        strcmp(mk_process_source(own), copy->source) == 0)
        return 0;
    return complain(STATUS_CHECK, "nothing was stored: --program names other source than the "
                                  "proposed one; compare the two, or leave --program out");
}

static int consent_check(struct host_owner *o, const struct mk_proposal_view *v,
                         const struct program_terms *t, const struct native_copy *copy)
{
    const char *name = proposal_site_label(&o->site, &v->record.header.committees.v[0].deployment);
    const unsigned revision = name != NULL ? native_revision_of(copy, name) : 0;

    if (revision != t->revision)
        return complain(STATUS_CHECK,
                        "nothing was stored: the program does not take %s to the proposed revision "
                        "%u; ask the proposer for the right source",
                        name != NULL ? name : "the organism", t->revision);
    if (t->source.n == 0 && !mk_id_eq(&copy->digest, &t->digest))
        complain(STATUS_DONE,
                 "warning: your build differs from the proposer's. That is usual, but only you can "
                 "tell that it has the same source");
    return consent_check_named(t, copy);
}

int native_list(struct host_owner *o, struct mk_proposal_views *ret, struct mk_fault *reterr)
{
    const uint64_t deadline = deadline_in(CONSENT_RESTART_MS);
    struct program_switch s;

    for (bool was_restarting = false;; host_owner_pause(o)) {
        const int rv = mk_proposals_list(&o->client, ret, &o->arena, reterr);
        const bool restarts = program_switch_read(program_io(), &s, o->site.config, &o->arena) &&
                              program_switch_trial(&s) != NULL;

        was_restarting |= restarts;
        if (rv == 0 || !was_restarting || left_until(deadline) <= 1)
            return rv;
    }
}

int native_accept(struct host_owner *o, const struct mk_proposal_view *v)
{
    struct native_copy copy = {0};
    struct mk_fault why = {{0}};
    struct program_terms t;
    int status;

    if (program_terms_read(&t, &v->record.header, NULL) != 0)
        return 0;
    status = host_check_owner(o->dir, o->site.config);
    if (status == 0)
        status = consent_copy(&copy, o, v, &t);
    if (status == 0)
        status = native_try(&copy, o);
    if (status == 0)
        status = consent_check(o, v, &t, &copy);
    if (status == 0)
        status = complain_of(
            program_consent_write(program_io(), o->site.config, &t.digest, &copy.consent, &why),
            &why);
    json_decref(copy.report);
    return status;
}

int native_withdraw_others(struct host_owner *o, const struct mk_proposal_view *v, bool quietly)
{
    const struct mk_proposal_header *h = &v->record.header;
    struct mk_proposal_views all = {0};
    struct mk_fault why = {{0}};
    int rv;

    if (!mk_str_is(h->kind, program_kind.name))
        return 0;
    rv = native_list(o, &all, &why);
    for (size_t i = 0; rv == 0 && i < all.n; i++) {
        struct mk_proposal_record r = all.v[i].record;

        if (all.v[i].ended || mk_id_eq(&all.v[i].hash, &v->hash) ||
            !mk_str_eq(r.header.kind, h->kind) || !mk_proposal_agreed_by(&r, &o->key.peer) ||
            !mk_id_eq(&r.header.committees.v[0].deployment, &h->committees.v[0].deployment))
            continue;
        mk_proposal_decide(&r, &o->key, /* agrees= */ false, mk_wall_ms(o->site.loop), &o->arena);
        rv = mk_proposals_hand(&o->client, NULL, &r, (struct mk_bytes){0}, (struct mk_bytes){0},
                               &o->arena, &why);
        if (rv == 0 && !quietly)
            printf("You withdraw from the competing proposal %.16s.\n", MK_HEX(&all.v[i].hash));
    }
    return host_owner_complain(o, rv, &why);
}
