/* native_propose.c - `coalition upgrade NODE PROGRAM`: proposes a native program (native.h). */
#include "agent.h"
#include "code.h"
#include "confirm.h"
#include "native.h"
#include "node/host.h"
#include "project.h"
#include "target.h"

#include <internal/code_key.h>
#include <mosaik/display.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

struct offering {
    const struct native_request *in;
    struct host_owner owner;
    struct mk_proposal_views open;
    struct native_copy copy;
    struct mk_bytes content; /* empty for a compiled program */
    const struct present_component *component;
    struct program_terms terms;
    struct mk_proposal_view view;
};

bool native_is_program(const char *path)
{
    struct stat st;
    FILE *file;
    bool is;

    if (project_is_script(path))
        return true;
    if (code_is_module_path(path) || stat(path, &st) != 0 || !S_ISREG(st.st_mode) ||
        (st.st_mode & S_IXUSR) == 0)
        return false;
    file = fopen(path, "rb");             /* tidy: ok, only its first byte is needed */
    is = file != NULL && fgetc(file) > 0; /* a module begins with a zero */
    if (file != NULL)
        (void)fclose(file);
    return is;
}

static void offer_say(struct offering *p, const char *text)
{
    if (!p->in->json)
        puts(mk_display_text(&p->owner.arena, mk_str_of(text)).p);
    flush_output();
}

static int offer_hand(struct offering *p, const struct mk_proposal_record *r,
                      struct mk_bytes content)
{
    struct host_owner *o = &p->owner;
    struct mk_fault why = {{0}};

    return host_owner_complain(
        o,
        mk_proposals_hand(&o->client, &p->view, r, content, (struct mk_bytes){0}, &o->arena, &why),
        &why);
}

/* Cancels the owner's open proposals of programs for that organism, or for any if it is NULL. */
static int offer_cancel_own(struct offering *p, json_t *cancelled, const char *name,
                            const struct mk_id *except)
{
    struct host_owner *o = &p->owner;
    int status = 0;

    for (size_t i = 0; status == 0 && i < p->open.n; i++) {
        struct mk_proposal_record r = p->open.v[i].record;
        const char *label = proposal_site_label(&o->site, &r.header.committees.v[0].deployment);
        struct program_terms t;

        if (p->open.v[i].ended || program_terms_read(&t, &r.header, NULL) != 0 ||
            !mk_peer_eq(&r.header.proposer, &o->key.peer) || mk_id_eq(&t.digest, except) ||
            (name != NULL && (label == NULL || strcmp(label, name) != 0)))
            continue;
        mk_proposal_sign_update(&r, (struct mk_proposal_update){1, .cancels = true}, &o->key);
        status = offer_hand(p, &r, (struct mk_bytes){0});
        if (status != 0)
            break;
        json_array_append_new(cancelled, json_id(&p->open.v[i].hash));
        offer_say(p, mk_arena_printf(&o->arena,
                                     "Your proposal of the program %.16s is cancelled. Hosts that "
                                     "run it return to their previous one, unless all run it.",
                                     MK_HEX(&t.digest)));
    }
    return status;
}

int native_cancel(const struct native_request *r, bool *ret_found)
{
    struct offering p = {r};
    json_t *cancelled = json_array();
    int status = host_owner_open(&p.owner, r->dir);

    if (status == 0 && native_list(&p.owner, &p.open, NULL) == 0)
        status = offer_cancel_own(&p, cancelled, r->component, &MK_ZERO_ID);
    *ret_found = json_array_size(cancelled) > 0;
    if (status == 0 && *ret_found && r->json)
        print_report(json_pack("{s:O}", "cancelled", cancelled));
    json_decref(cancelled);
    host_owner_close(&p.owner);
    return status;
}

/* --- the terms -------------------------------------------------------------------------------- */

static int offer_copy(struct offering *p)
{
    struct host_owner *o = &p->owner;
    struct mk_fault why = {{0}};
    int status;

    if (!project_is_script(p->in->program))
        return native_copy_executable(&p->copy, o->site.config, p->in->program, &o->arena);
    status = native_gather(&p->content, p->in->program, &o->arena);
    if (status != 0)
        return status;
    return complain_of(native_copy_source(&p->copy, o->site.config, p->content, &o->arena, &why),
                       &why);
}

static int offer_choose(struct offering *p)
{
    const struct present *now = proposal_site_present(&p->owner.site);
    unsigned n = 0;

    for (const struct present_component *c = now->v; c < now->v + now->n; c++) {
        if (c->replica || c->has_successor || c->organism == NULL ||
            coa_code_of(NULL, c->organism->config.content) ||
            native_revision_of(&p->copy, c->name) == 0 ||
            (p->in->component != NULL && strcmp(p->in->component, c->name) != 0))
            continue;
        p->component = mk_arena_copy(&p->owner.arena, c, sizeof *c);
        n++;
    }
    if (n != 1 || p->component == NULL)
        return complain(STATUS_USAGE, "%s has a new revision of %s", p->in->program,
                        n > 1 ? "several organisms; name one with --component"
                              : "no such native organism that your node runs; raise its revision");
    p->terms =
        (struct program_terms){(uint16_t)native_revision_of(&p->copy, p->component->name),
                               p->copy.digest, mk_str_of(p->content.n > 0 ? p->copy.source : "")};
    return 0;
}

static void offer_warn_if_edited_in_place(struct offering *p)
{
    struct mk_arena *a = &p->owner.arena;
    const struct program_words words = native_words_of_node(p->owner.site.config, a);
    struct stat named, used;

    for (size_t i = 0; stat(p->in->program, &named) == 0 && i < words.n; i++) {
        if (stat(mk_arena_str(a, words.v[i]).p, &used) == 0 && used.st_dev == named.st_dev &&
            used.st_ino == named.st_ino)
            complain(STATUS_DONE,
                     "warning: your node was started from this very file, so it has no earlier "
                     "program to return to. After this upgrade it runs a copy of its own");
    }
}

static int offer_confirm(struct offering *p, const char *name)
{
    const struct program_copies files = p->copy.consent.copies;
    struct mk_arena *a = &p->owner.arena;

    offer_warn_if_edited_in_place(p);
    offer_say(p, mk_arena_printf(a, "Revision %u of %s passes `check upgrade` on your data.\n%s",
                                 p->terms.revision, name,
                                 p->content.n > 0 ? "The other owners get these files:"
                                                  : "The other owners need their own build of:"));
    for (size_t i = 0; i < files.n; i++)
        offer_say(p, mk_arena_printf(a, "  %s", files.v[i].path.p));
    return confirm(p->in->yes,
                   "This proposes to upgrade %s, and agrees for your node. What the new rules do "
                   "to the data cannot be undone.",
                   name);
}

/* An open proposal of the same program is used, whoever made it, so that owners agree only once. */
static struct mk_proposal_record offer_record(struct offering *p)
{
    struct host_owner *o = &p->owner;
    const struct mk_proposal_committee committee = {.deployment = p->component->deployment};
    const struct mk_proposal_header h = {
        .kind = mk_str_of(program_kind.name),
        .expires_ms = mk_wall_ms(o->site.loop) + PROGRAM_DAYS * MK_PROPOSAL_DAY_MS,
        .committees = {mk_arena_copy(&o->arena, &committee, sizeof committee), 1},
        .body = mk_encode_in(&o->arena, &program_terms_type, &p->terms),
        .content = p->content.n > 0 ? mk_proposal_content_of(p->content)
                                    : (struct mk_proposal_content){.size = 0}};

    for (size_t i = 0; i < p->open.n; i++) {
        const struct mk_proposal_header *other = &p->open.v[i].record.header;

        if (!p->open.v[i].ended && mk_str_eq(other->kind, h.kind) &&
            mk_bytes_eq(other->body, h.body) &&
            mk_id_eq(&other->committees.v[0].deployment, &committee.deployment))
            return p->open.v[i].record;
    }
    return mk_proposal_sign(&h, &o->key);
}

static int offer_send(struct offering *p, const char *name)
{
    struct host_owner *o = &p->owner;
    struct mk_proposal_record r = offer_record(p);
    const struct mk_proposal_view mine = {mk_proposal_hash(&r.header), r};
    json_t *cancelled = json_array();
    struct mk_fault why = {{0}};
    int status = offer_cancel_own(p, cancelled, name, &p->terms.digest);

    json_decref(cancelled);
    if (status == 0)
        status = native_withdraw_others(o, &mine, p->in->json);
    if (status == 0)
        status = complain_of(program_consent_write(program_io(), o->site.config, &p->terms.digest,
                                                   &p->copy.consent, &why),
                             &why);
    mk_proposal_decide(&r, &o->key, /* agrees= */ true, mk_wall_ms(o->site.loop), &o->arena);
    return status != 0 ? status : offer_hand(p, &r, p->content);
}

/* --- the outcome ------------------------------------------------------------------------------ */

/* The node restarts meanwhile, so only the deadline ends the wait. */
static void offer_follow(struct offering *p)
{
    struct host_owner *o = &p->owner;
    const uint64_t deadline = deadline_in(p->in->timeout_ms);
    const struct mk_id hash = p->view.hash;
    struct mk_str told = {0};

    while (!p->view.ended && left_until(deadline) > 1) {
        if (p->view.note.n > 0 && !mk_str_eq(told, p->view.note)) {
            told = mk_arena_str(&o->arena, p->view.note);
            offer_say(p, told.p);
        }
        host_owner_pause(o);
        (void)mk_proposals_show(&o->client, &p->view, &hash, &o->arena, NULL);
    }
}

static void offer_print_json(const struct offering *p, const char *name)
{
    const struct mk_proposal_decisions d = p->view.record.decisions;
    json_t *agreed = json_array();

    for (size_t i = 0; i < d.n; i++) {
        if (d.v[i].agrees)
            json_array_append_new(agreed, json_string(MK_HEX(&d.v[i].peer)));
    }
    print_report(json_pack("{s:o, s:s, s:o, s:i, s:o, s:I, s:b}", "hash", json_id(&p->view.hash),
                           "component", name, "program", json_id(&p->terms.digest), "revision",
                           (int)p->terms.revision, "agreed", agreed, "needed",
                           (json_int_t)json_array_size(agreed) + (json_int_t)p->view.missing,
                           "in_force", p->view.ended));
}

static int offer_report(struct offering *p, const char *name)
{
    struct mk_arena *a = &p->owner.arena;

    if (!p->view.ended)
        offer_say(p, mk_arena_printf(a,
                                     "Proposal %s\nWithin %u days, every other owner must run:\n"
                                     "  coalition host agree NODE %s%s",
                                     MK_HEX(&p->view.hash), PROGRAM_DAYS, MK_HEX(&p->view.hash),
                                     p->content.n > 0 ? "" : " --program FILE"));
    if (p->in->wait)
        offer_follow(p);
    if (mk_proposal_has_failed(p->view.state))
        return complain(STATUS_CHECK, "the proposal has ended, %.*s", (int)p->view.note.n,
                        p->view.note.p);
    if (p->in->wait && !p->view.ended)
        return complain(STATUS_TIMEOUT,
                        "the revision is not in force yet; the nodes continue by "
                        "themselves, and `coalition status` shows how far they are");
    if (p->in->json)
        offer_print_json(p, name);
    if (p->view.ended)
        offer_say(p, mk_arena_printf(a, "%s: %.*s.", name, (int)p->view.note.n, p->view.note.p));
    return 0;
}

/* Repeating the command only shows how far it is: the trial fails once the revision is in force. */
static const char *offer_find_made(struct offering *p)
{
    struct host_owner *o = &p->owner;
    struct program_consent consent;

    for (const struct mk_proposal_view *v = p->open.v; v < p->open.v + p->open.n; v++) {
        const struct mk_proposal_header *h = &v->record.header;
        const char *name = proposal_site_label(&o->site, &h->committees.v[0].deployment);

        if (name == NULL || (p->in->component != NULL && strcmp(name, p->in->component) != 0) ||
            program_terms_read(&p->terms, h, NULL) != 0 ||
            !mk_id_eq(&p->terms.digest, &p->copy.digest) || mk_proposal_has_failed(v->state) ||
            !mk_proposal_agreed_by(&v->record, &o->key.peer) ||
            program_consent_read(program_io(), &consent, o->site.config, &p->terms.digest,
                                 &o->arena) != 0)
            continue;
        p->view = *v;
        return mk_arena_printf(&o->arena, "%s", name);
    }
    return NULL;
}

static int offer_make(struct offering *p)
{
    const char *name;
    int status = native_try(&p->copy, &p->owner);

    if (status == 0)
        status = offer_choose(p);
    if (status != 0 || p->component == NULL)
        return status;
    name = mk_arena_printf(&p->owner.arena, "%s", p->component->name);
    status = offer_confirm(p, name);
    if (status == 0)
        status = offer_send(p, name);
    return status != 0 ? status : offer_report(p, name);
}

int native_propose(const struct native_request *r)
{
    struct offering p = {r};
    struct host_owner *o = &p.owner;
    struct mk_fault why = {{0}};
    int status = host_owner_open(o, r->dir);

    if (status == 0)
        status = host_check_owner(r->dir, o->site.config);
    if (status == 0)
        status = host_owner_complain(o, native_list(o, &p.open, &why), &why);
    if (status == 0)
        status = offer_copy(&p);
    if (status == 0) {
        const char *made = offer_find_made(&p);

        status = made != NULL ? offer_report(&p, made) : offer_make(&p);
    }
    json_decref(p.copy.report);
    host_owner_close(o);
    return status;
}
