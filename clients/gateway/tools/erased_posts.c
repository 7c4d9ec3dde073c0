/* erased_posts.c - the chore that removes erased messages, notes and attachments from the agent
 * directory.
 *
 * It follows the workspace's stream `erasures`. A copy that is followed whole cleans its own file,
 * so the chore deletes the others. It also cleans the stored answers, and erases the agent's own
 * messages from its stream `acts`. Each step can be repeated, and its position is stored last. */
#include "agent/agent.h"
#include "gateway/calls/log.h"
#include "gateway/calls/lookups.h"
#include "gateway/calls/member.h"
#include "gateway/calls/member_list.h"
#include "gateway/directory/kept.h"
#include "gateway/tools/artifact.h"
#include "gateway/tools/erase_posts.h"
#include "gateway/tools/private.h"
#include "gateway/tools/tasks/redact.h"

#define POSTS_FIRST_MS 1000u  /* so that it does not compete with the first call */
#define POSTS_RETRY_MS 30000u /* after a refusal */
#define POSTS_RESEND_MS 2000u
#define POSTS_SETTLE_MS 1000u /* until no call can still store an answer from before an erasure */
#define POSTS_POSITION "erased-posts"

struct posts_state {
    bool loaded;
    uint64_t stored, dropped, cleaned, retracted; /* items of `erasures` */
    uint64_t clean_to, clean_ms;                  /* those up to that item are cleaned then */
    uint64_t forget_ms;                           /* when an attachment is tried again */
    uint64_t sent_for, send_ms;                   /* it is sent again for that item, from then on */
};
DOOR_CALL_STATE(posts_state, NULL)

/* --- stored copies ---------------------------------------------------------------------------- */

static bool posts_repeats_texts(const struct door *d, const struct door_surface *s)
{
    return s == door_workspace(d, WORKSPACE_MAIL) || s == door_workspace(d, WORKSPACE_ARTIFACTS) ||
           s == door_workspace(d, WORKSPACE_FILES) || s == door_workspace(d, WORKSPACE_CHUNKS) ||
           mk_str_is(mk_str_of(s->name), DOOR_MEMORY) ||
           voice_stream_of(mk_str_of(s->spec.name)) == VOICE_ACTS;
}

static void posts_drop_copies(struct door_call *c)
{
    const struct door *d = c->door;

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (!posts_repeats_texts(d, s) || door_has_part(s, DOOR_WHOLE))
            continue;
        door_kept_remove(d, MK_HEX(&s->id));
        door_kept_remove(d, mk_arena_printf(&c->arena, "%s.new", MK_HEX(&s->id)));
    }
    door_kept_forget_answers(d);
}

/* --- stored answers and private messages ------------------------------------------------------ */

/* As door_private_forget_messages() takes them; given. */
static json_t *posts_erased_messages(struct door_call *c, const struct door_surface *erasures,
                                     uint64_t first, uint64_t last)
{
    json_t *erased = json_object();
    struct workspace_erasure e;
    const struct workspace_erase *x = &e.u.message.message;

    for (uint64_t i = first; i <= last; i++) {
        if (door_decode(&e, erasures, &workspace_surfaces[WORKSPACE_ERASURES], i, &c->arena) &&
            e.tag == workspace_erasure_Message) {
            json_t *one = json_pack("{s:{s:b}}", MK_HEX(&x->author), MK_HEX(&x->act), true);

            json_object_update_recursive(erased, one);
            json_decref(one);
        }
    }
    return erased;
}

static void posts_clean(struct door_call *c, const struct door_surface *erasures, uint64_t last)
{
    struct posts_state *s = posts_state(c);
    struct mk_fault fault;
    json_t *erased;
    int rv;

    if (s->cleaned == last)
        return;
    if (s->clean_to == s->cleaned) {
        s->clean_to = last;
        s->clean_ms = c->elapsed_ms + POSTS_SETTLE_MS;
    }
    if (door_before(c, s->clean_ms))
        return;
    erased = posts_erased_messages(c, erasures, s->cleaned + 1, s->clean_to);
    rv = door_private_forget_messages(c->door, erased, &fault);
    json_decref(erased);
    if (rv == 0)
        rv = door_redact_posts(c->door, &fault);
    door_log_trouble(c->door, c->door->home.path, rv != 0 ? fault.text : NULL);
    s->clean_ms = c->elapsed_ms + POSTS_RESEND_MS;
    if (rv == 0)
        s->cleaned = s->clean_to;
}

/* --- the agent's own stream ------------------------------------------------------------------- */

static void posts_send_retraction(struct door_call *c, const struct door_surface *acts,
                                  uint64_t seq)
{
    const struct mk_archive_status *held = mk_archive_status(acts->archive);
    const struct agent_content *content = acts->component->organism->content;
    const struct mk_evidence_pointer erased = mk_archive_pointer(acts->archive, seq);
    const struct voice_act act = {held->last + 1, .kind.tag = voice_kind_Retract,
                                  .cites = {&erased, 1}};
    struct agent_speak speak = {.payload = mk_encode_in(&c->arena, &voice_act_type, &act)};

    while (voice_stream_of(content->speaks.v[speak.surface]) != VOICE_ACTS)
        speak.surface++;
    speak.surface |= AGENT_ERASES;
    agent_speak_sign(&speak, &held->newest->head.deployment, &c->door->key);
    door_send(c, acts->component, &agent_speak_type, &speak);
}

/* True: the stream does not have that message, or not any more. */
static bool posts_retract(struct door_call *c, const struct workspace_erase *x, uint64_t item)
{
    struct door *d = c->door;
    struct door_surface *acts =
        door_surface_like(&d->catalog, d->home.component, &voice_surfaces[VOICE_ACTS]);
    struct posts_state *s = posts_state(c);
    struct mk_bytes payload;
    bool coming = false;
    struct mk_id hash;

    if (d->home.component == NULL || acts == NULL || !door_is_own_key(d, &x->author))
        return true;
    if (door_peek(d, acts, &coming) == NULL)
        return false;
    if (!mk_archive_item(acts->archive, x->seq, &payload, NULL))
        return true;
    hash = mk_hash(payload);
    if (!mk_id_eq(&hash, &x->act))
        return true;
    if (s->sent_for != item || !door_before(c, s->send_ms)) {
        s->sent_for = item;
        s->send_ms = c->elapsed_ms + POSTS_RESEND_MS;
        posts_send_retraction(c, acts, x->seq);
    }
    return false;
}

/* --- attachments ------------------------------------------------------------------------------ */

/* True once it is done. A file that was attached again may also have been fetched again. */
static bool posts_forget_artifact(struct door_call *c, const struct workspace_artifact_erased *x)
{
    struct posts_state *s = posts_state(c);
    struct mk_fault fault;
    struct mk_bytes value;
    int rv = door_lookup_peek(c->door, door_workspace(c->door, WORKSPACE_FILES), &value,
                              MK_ID_BYTES(&x->artifact), 0);

    if (rv == MK_ESTALE || door_before(c, s->forget_ms))
        return false;
    rv = door_artifact_forget(c->door, &x->artifact, x->gone && rv != 0, &fault);
    door_log_trouble(c->door, c->door->home.path, rv != 0 ? fault.text : NULL);
    if (rv != 0)
        s->forget_ms = c->elapsed_ms + POSTS_RESEND_MS;
    return rv == 0 || !door_before(c, s->forget_ms);
}

/* --- the chore -------------------------------------------------------------------------------- */

const struct door_surface *door_erasures_follow(struct door_call *c, struct door_surface *s)
{
    const struct mk_archive_status *status;

    if (s == NULL || s->component->rollback != NULL || door_before(c, POSTS_FIRST_MS) ||
        (s->archive == NULL && !door_member_has_renewed(c)))
        return NULL;
    status = door_follow(c->door, s);
    if (status != NULL && status->error != 0 && !door_before(c, POSTS_RETRY_MS)) {
        door_unfollow(s);
        c->result = json_object(); /* it begins again */
    }
    return door_has_part(s, DOOR_WHOLE) ? s : NULL;
}

static void posts_step(struct door_call *c)
{
    const struct door_surface *erasures =
        door_erasures_follow(c, door_workspace(c->door, WORKSPACE_ERASURES));
    struct posts_state *s = posts_state(c);
    struct workspace_erasure e;
    json_t *position;
    uint64_t last;

    if (erasures == NULL)
        return;
    last = mk_archive_status(erasures->archive)->last;
    if (!s->loaded) {
        position = door_kept_read(c->door, POSTS_POSITION);
        s->stored = (uint64_t)json_integer_value(position);
        s->dropped = s->cleaned = s->clean_to = s->retracted = s->stored;
        s->loaded = true;
        json_decref(position);
    }
    if (last < s->dropped) /* the hosts were restored from a backup */
        *s = (struct posts_state){true};
    if (s->dropped < last)
        posts_drop_copies(c);
    s->dropped = last;
    posts_clean(c, erasures, last);
    for (; s->retracted < last; s->retracted++) {
        if (!door_decode(&e, erasures, &workspace_surfaces[WORKSPACE_ERASURES], s->retracted + 1,
                         &c->arena))
            continue;
        if (e.tag == workspace_erasure_Message &&
            !posts_retract(c, &e.u.message.message, s->retracted + 1))
            return;
        /* After the pause of posts_clean(), no fetch is under way, and `files` shows the erasure.
         */
        if (e.tag == workspace_erasure_Artifact &&
            (s->cleaned <= s->retracted || !posts_forget_artifact(c, &e.u.artifact)))
            return;
    }
    if (s->stored == last || s->cleaned < last)
        return;
    position = json_integer((json_int_t)last);
    door_kept_write(c->door, POSTS_POSITION, position);
    json_decref(position);
    s->stored = last;
}

const struct door_tool door_erased_posts_chore = {"remove_erased_posts", posts_step};
