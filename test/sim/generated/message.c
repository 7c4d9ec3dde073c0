/* message.c - see message.h. */
#include "message.h"

#include "base/assert.h"
#include "group/group_int.h"
#include "group/simplex/driver_int.h"

/* A typed value within a message. */
struct message_layer {
    const struct mk_type *type;
    void *value;
};

static bool message_has_driver(const struct message *m)
{
    return m->channel == CHANNEL_MEMBERS && m->member.tag == mk_member_message_Simplex;
}

static bool message_has_core(const struct message *m)
{
    return message_has_driver(m) && m->driver.tag == mk_sx_message_Core;
}

static struct message_layer message_outermost(struct message *m)
{
    switch (m->channel) {
    case CHANNEL_CHUNKS:
        return (struct message_layer){&mk_snap_chunk_type, &m->member.u.snap_chunk};
    case CHANNEL_WANTS:
        return (struct message_layer){&mk_snap_want_type, &m->want};
    case CHANNEL_ANSWERS:
        return (struct message_layer){&mk_exec_answer_type, &m->answer};
    case CHANNEL_SURFACE:
        return (struct message_layer){&mk_surface_message_type, &m->surface};
    case CHANNEL_MEMBERS:
    case CHANNEL_PAGES:
    case CHANNEL_OTHER:
        break;
    }
    return (struct message_layer){&mk_member_message_type, &m->member};
}

static struct message_layer message_innermost(struct message *m)
{
    struct mk_simplex_message *core = &m->driver.u.core;

    if (!message_has_driver(m))
        return message_outermost(m);
    if (m->has_input)
        return (struct message_layer){&mk_logged_type, &m->input};
    if (!message_has_core(m))
        return (struct message_layer){&mk_sx_message_type, &m->driver};
    if (core->certs.n > 0)
        return (struct message_layer){&mk_simplex_cert_type, (void *)(uintptr_t)core->certs.v};
    if (core->votes.n > 0)
        return (struct message_layer){&mk_simplex_vote_type, (void *)(uintptr_t)core->votes.v};
    return (struct message_layer){&mk_simplex_body_type, &core->body};
}

bool message_decode(struct message *ret, enum channel channel, struct mk_bytes bytes,
                    struct mk_arena *arena)
{
    struct message_layer outer;

    *ret = (struct message){channel};
    ret->member.tag = mk_member_message_SnapChunk; /* the kind of both channels of a snapshot */
    outer = message_outermost(ret);
    if (mk_decode(outer.value, outer.type, bytes, arena, NULL) != 0)
        return false;
    if (!message_has_driver(ret))
        return true;
    if (mk_decode(&ret->driver, &mk_sx_message_type, ret->member.u.simplex, arena, NULL) != 0)
        return false;
    ret->has_input =
        ret->driver.tag == mk_sx_message_Input &&
        mk_decode(&ret->input, &mk_logged_type, ret->driver.u.input.bytes, arena, NULL) == 0;
    return true;
}

struct mk_bytes message_encode(const struct message *m, struct mk_arena *arena)
{
    struct message copy = *m;
    const struct message_layer outer = message_outermost(&copy);

    if (m->has_input)
        copy.driver.u.input.bytes = mk_encode_in(arena, &mk_logged_type, &m->input);
    if (message_has_driver(m))
        copy.member.u.simplex = mk_encode_in(arena, &mk_sx_message_type, &copy.driver);
    return mk_encode_in(arena, outer.type, outer.value);
}

bool message_part(struct message *ret, const struct message *m, size_t nth)
{
    const struct mk_simplex_message *whole = &m->driver.u.core;
    struct mk_simplex_message *part = &ret->driver.u.core;

    *ret = *m;
    if (!message_has_core(m))
        return nth == 0;
    *part = (struct mk_simplex_message){whole->instance};
    if (nth < whole->certs.n) {
        part->certs = (struct mk_simplex_certs){&whole->certs.v[nth], 1};
        return true;
    }
    nth -= whole->certs.n;
    if (nth < whole->votes.n) {
        part->votes = (struct mk_simplex_votes){&whole->votes.v[nth], 1};
        return true;
    }
    part->body = whole->body;
    return nth == whole->votes.n && whole->body.tag != mk_simplex_body_None;
}

size_t message_kinds(const struct kind *ret[MESSAGE_DEPTH_MAX], const struct message *part)
{
    const struct mk_simplex_message *core = &part->driver.u.core;
    size_t n = 0;

    ret[n++] = part->channel == CHANNEL_ANSWERS   ? kinds_find(FAMILY_ANSWER, part->answer.step)
               : part->channel == CHANNEL_SURFACE ? kinds_find(FAMILY_SURFACE, part->surface.tag)
                                                  : kinds_find(FAMILY_MEMBER, part->member.tag);
    if (message_has_driver(part))
        ret[n++] = kinds_find(FAMILY_DRIVER, part->driver.tag);
    if (part->has_input)
        ret[n++] = kinds_find(FAMILY_INPUT, part->input.tag);
    if (message_has_core(part))
        ret[n++] = core->certs.n > 0   ? kinds_find(FAMILY_CERT, core->certs.v->says.kind)
                   : core->votes.n > 0 ? kinds_find(FAMILY_VOTE, core->votes.v->says.kind)
                                       : kinds_find(FAMILY_BODY, core->body.tag);
    return n;
}

bool message_alter(struct message *io, const struct alterer *a)
{
    const struct message_layer inner = message_innermost(io);

    alter_field(a, inner.type, inner.value);
    if (mk_validate(inner.type, inner.value, NULL) != 0)
        return false;
    alter_sign(a, inner.type, inner.value);
    return true;
}

/* A Skip has no hash. */
static struct mk_simplex_statement message_invent_statement(const struct kind *kind,
                                                            const struct alterer *a, uint64_t view)
{
    struct mk_simplex_statement says = {(uint8_t)kind->tag, {view}};

    if (kind->tag != mk_simplex_kind_Skip)
        alter_invent(a, &mk_id_type, &says.block.hash);
    return says;
}

/* It names the running instance and a view near the present one, or nobody would look at it. */
static void message_invent_core(struct mk_simplex_message *ret, const struct kind *kind,
                                const struct alterer *a)
{
    const struct mk_simplex_status s = mk_sx_status(a->g->simplex);
    const uint64_t view = mk_sub_sat(s.view + fuzz_below(a->random, 8), 2);

    *ret = (struct mk_simplex_message){a->g->simplex->current->id};
    if (kind->family == FAMILY_VOTE) {
        struct mk_simplex_vote *vote = mk_arena_take(a->arena, sizeof *vote);

        vote->says = message_invent_statement(kind, a, view);
        ret->votes = (struct mk_simplex_votes){vote, 1};
    } else if (kind->family == FAMILY_CERT) {
        struct mk_simplex_cert *cert = mk_arena_take(a->arena, sizeof *cert);

        alter_invent(a, &mk_simplex_cert_type, cert);
        cert->says = message_invent_statement(kind, a, view);
        ret->certs = (struct mk_simplex_certs){cert, 1};
    } else if (kind->tag == mk_simplex_body_Proposal) {
        ret->body = (struct mk_simplex_body){kind->tag, .u.proposal = {view, s.finalized}};
    } else if (kind->tag == mk_simplex_body_Fetch) {
        ret->body = (struct mk_simplex_body){kind->tag, .u.fetch = {s.finalized}};
    } else {
        ret->body.tag = kind->tag;
        alter_invent(a, kind->type, &ret->body.u);
    }
}

void message_invent(struct message *ret, const struct kind *kind, const struct alterer *a)
{
    struct message_layer inner;

    *ret = (struct message){CHANNEL_MEMBERS, {mk_member_message_Simplex}, {mk_sx_message_Core}};
    if (kind->family == FAMILY_MEMBER && kind->tag == mk_member_message_Simplex) {
        alter_invent(a, &mk_sx_message_type, &ret->driver);
    } else if (kind->family == FAMILY_MEMBER) {
        ret->member.tag = kind->tag;
        alter_invent(a, kind->type, &ret->member.u);
    } else if (kind->family == FAMILY_DRIVER) {
        ret->driver.tag = kind->tag;
        alter_invent(a, kind->type, &ret->driver.u);
    } else if (kind->family == FAMILY_ANSWER) {
        ret->channel = CHANNEL_ANSWERS;
        alter_invent(a, &mk_exec_answer_type, &ret->answer);
        ret->answer.step = (uint8_t)kind->tag;
    } else if (kind->family == FAMILY_SURFACE) {
        *ret = (struct message){CHANNEL_SURFACE, .surface.tag = kind->tag};
        alter_invent(a, kind->type, &ret->surface.u);
    } else {
        message_invent_core(&ret->driver.u.core, kind, a);
    }
    inner = message_innermost(ret);
    alter_sign(a, inner.type, inner.value);
}

struct message message_of_input(const struct mk_logged *input, uint64_t after)
{
    return (struct message){CHANNEL_MEMBERS,
                            {mk_member_message_Simplex},
                            {mk_sx_message_Input, .u.input.after = after},
                            *input,
                            .has_input = true};
}
