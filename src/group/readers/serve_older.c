/* serve_older.c - keeps commits with added fields or variants from composites of older releases.
 *
 * A composite below MK_PROTOCOL_GROWTH drops a commit that it cannot decode, and tells nobody. Its
 * upgraded members hold such a commit back, but one older member that has it is enough to log it.
 * So the source refuses that member, which then reports the refusal and asks again.
 *
 * Clients and replicas lose nothing that way, and must still be served. Their hello looks the same,
 * so the peer is asked for its status. That happens once for a reader, and only when it matters. */
#include "group/readers/serve.h"
#include "group/readers/serve_int.h"

#include <internal/cause.h>
#include <internal/growth.h>
#include <stdio.h>

static bool older_may_lose(const struct mk_serve_reader *r, const struct mk_surface *s)
{
    return r->older.role != MK_OLDER_CLIENT && !mk_link_speaks(r->conv->link, MK_PROTOCOL_GROWTH) &&
           (mk_type_newest(s->spec->key) != NULL || mk_type_newest(s->spec->value) != NULL);
}

static bool older_decodes(const struct mk_type *t, struct mk_bytes bytes, struct mk_arena *a)
{
    return mk_decode_at(mk_arena_take(a, t->size), t, bytes, 0, /* open= */ false, a, NULL) == 0;
}

/* A composite is not told of removals, so their keys do not matter. */
static bool older_can_read(const struct mk_surface *s, const struct mk_commit *c)
{
    const struct mk_surface_spec *spec = s->spec;
    struct mk_arena a = {0};
    struct mk_map_op op;
    bool readable = true;

    if (spec->key == NULL)
        readable = older_decodes(spec->value, c->payload, &a);
    else if (mk_decode(&op, &mk_map_op_type, c->payload, &a, NULL) != 0)
        readable = false;
    else if (op.tag == mk_map_op_Insert)
        readable = older_decodes(spec->key, op.u.insert.key, &a) &&
                   older_decodes(spec->value, op.u.insert.value, &a);
    else if (op.tag == mk_map_op_CompareSet)
        readable = older_decodes(spec->key, op.u.compare_set.key, &a) &&
                   older_decodes(spec->value, op.u.compare_set.value, &a);
    mk_arena_done(&a);
    return readable || !mk_id_eq(&c->digest, &s->schema); /* or it is a marker */
}

/* --- asking the peer -------------------------------------------------------------------------- */

static void older_learn(struct mk_serve_reader *r, enum mk_older_role role)
{
    r->older.question = NULL;
    r->older.role = role;
    mk_serve_wake(r->serve);
}

static void older_status_cb(struct mk_conv *c, struct mk_bytes status)
{
    const bool is_member = mk_older_status_has_member(mk_bytes_str(status));

    older_learn(c->owner, is_member ? MK_OLDER_MEMBER : MK_OLDER_CLIENT);
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
}

static void older_ask(struct mk_serve_reader *r, const char *proto, const struct mk_conv_cbs *cbs)
{
    if (mk_conv_open(r->conv->link, &r->older.question, proto, MK_BYTES(NULL, 0), cbs, r) != 0)
        older_learn(r, MK_OLDER_MEMBER);
}

static void older_group_closed_cb(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)detail;
    older_learn(c->owner, close == MK_CLOSE_NO_PROTOCOL ? MK_OLDER_CLIENT : MK_OLDER_MEMBER);
}

static void older_group_message_cb(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    older_learn(c->owner, MK_OLDER_MEMBER);
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
}

/* A peer that does not listen serves no status, but every member serves the protocol "group", if
 * only to refuse this empty hello. After any other failure the peer may be a member. */
static void older_status_closed_cb(struct mk_conv *c, unsigned close, const char *detail)
{
    static const struct mk_conv_cbs cbs = {.message = older_group_message_cb,
                                           .closed = older_group_closed_cb};

    (void)detail;
    if (close == MK_CLOSE_NO_PROTOCOL)
        older_ask(c->owner, "group", &cbs);
    else
        older_learn(c->owner, MK_OLDER_MEMBER);
}

static void older_hold(struct mk_serve_reader *r)
{
    static const struct mk_conv_cbs cbs = {.message = older_status_cb,
                                           .closed = older_status_closed_cb};

    if (r->older.role == MK_OLDER_UNKNOWN && r->older.question == NULL)
        older_ask(r, "status", &cbs);
    r->older.refused = r->older.role == MK_OLDER_MEMBER;
}

/* --- what the reader's steps ask -------------------------------------------------------------- */

bool mk_serve_older_holds_commits(struct mk_serve_reader *r, const struct mk_surface *s,
                                  uint64_t last)
{
    struct mk_commit c;

    if (!older_may_lose(r, s))
        return false;
    for (uint64_t i = mk_max(r->next, r->older.readable + 1); i <= last; i++) {
        if (mk_surface_commit_at(s, i, &c) != 0 || !older_can_read(s, &c)) {
            older_hold(r);
            return true;
        }
        r->older.readable = i;
    }
    return false;
}

bool mk_serve_older_holds_gap(struct mk_serve_reader *r, const struct mk_surface *s)
{
    const bool resumes = r->from.tag == mk_from_After;

    if ((!resumes && r->from.tag != mk_from_Oldest) ||
        (resumes ? r->from.u.after.index : 0) >= mk_surface_oldest(s) - 1 || !older_may_lose(r, s))
        return false;
    older_hold(r);
    return true;
}

void mk_serve_older_refuse(struct mk_serve_reader *r, const struct mk_surface *s)
{
    struct mk_serve_host *host = r->serve->host;
    char detail[MK_REASON_MAX];

    (void)snprintf(detail, sizeof detail,
                   "%.64s has gained fields or variants, which a composite of this release would "
                   "lose; upgrade this node, and it continues where it stands",
                   s->spec->name);
    if (host->refused_older != NULL)
        host->refused_older(host, mk_link_peer(r->conv->link), s->spec->name);
    mk_conv_close(r->conv, MK_CLOSE_REFUSED, detail);
    mk_serve_reader_free(r);
}
