/* recorder.c - the entries that the committee writes by itself: the coalition's first publication,
 * and its members' new content and retirements (member.h).
 *
 * Every member looks, and the leader appends under its own key. It first reads the log for what is
 * recorded, so a new leader repeats nothing. `rotate` and `retire` write the same news under the
 * operator's key, which is worth more, so the leader leaves them some rounds. */
#include "chronicle/member.h"
#include "chronicle/notice.h"
#include "referents.h"

#include <internal/duties.h>
#include <mosaik/roster.h>

#define RECORDER_GRACE_ROUNDS 3u
#define RECORDER_DUTY_MS 60000u

enum { RECORDER_DUTY_PUBLISH, RECORDER_DUTY_NEWS };

/** What the log says of one organism. */
struct recorded {
    struct mk_opt_id content;
    struct mk_id retired; /* the deployment; zero: none */
    unsigned rounds;      /* for which there has been news */
    /* The same by any member. Where that equals what this one sees, the leader has done its part.
     */
    struct mk_opt_id claimed_content;
    struct mk_id claimed_retired;
};

struct chronicle_recorder {
    const struct chronicle_channel *channel;
    const struct chronicle_machine *machine;
    struct chronicle_reader reader;
    struct mk_host *host;
    struct coa_referents *referents;
    struct recorded *recorded; /* as the referents */
    struct mk_exec exec;
    bool busy, published;
};

static void recorder_appended(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    (void)status; /* the next round finds what is still missing */
    (void)outcome;
    (void)fault;
    mk_container_of(x, struct chronicle_recorder, exec)->busy = false;
}

static void recorder_append(struct chronicle_recorder *w, enum chronicle_kind_tag kind,
                            const void *value, uint64_t nonce)
{
    struct chronicle_command c = {
        chronicle_command_Append,
        .u.append = {{kind}, w->channel->ids.coalition_id, .author_nonce = nonce}};
    struct chronicle_draft *d = &c.u.append;
    struct mk_arena a = {0};

    d->payload = mk_encode_in(&a, chronicle_payload_type_of(&d->kind), value);
    chronicle_draft_sign_as_member(d, w->host);
    w->busy = mk_host_execute_value(w->host, &w->exec, &chronicle_command_type, &c) == 0;
    mk_arena_done(&a);
}

static bool recorder_may_append(const struct chronicle_recorder *w)
{
    return !w->busy && mk_host_leads(w->host) && mk_host_founded(w->host);
}

void chronicle_recorder_changed(struct chronicle_recorder *w)
{
    const struct chronicle_published p = {w->channel->ids.coalition_id};
    const bool is_due = w->machine->log.size == 0 && !w->machine->continues.some;

    mk_host_expect(w->host, RECORDER_DUTY_PUBLISH, 0, is_due ? RECORDER_DUTY_MS : 0);
    if (w->published || !recorder_may_append(w) || !is_due)
        return;
    w->published = true;
    recorder_append(w, chronicle_kind_Published, &p, CHRONICLE_FIRST_NONCE);
}

/* --- members ---------------------------------------------------------------------------------- */

static struct recorded *recorder_find(struct chronicle_recorder *w, const struct mk_id *stable_id)
{
    const struct coa_sighting *s;

    for (size_t i = 0; (s = coa_referents_at(w->referents, i)) != NULL; i++) {
        if (mk_id_eq(&s->component.stable_id, stable_id))
            return &w->recorded[i];
    }
    return NULL;
}

/** Where a member may lie, its entry must not keep the true one out. */
static bool recorder_believes(const struct chronicle_recorder *w, const struct chronicle_entry *e)
{
    return chronicle_is_notice(w->channel, e) || mk_peer_eq(&e->author, mk_host_peer(w->host)) ||
           (w->channel->trusts_members && mk_roster_has(mk_host_roster(w->host), &e->author));
}

static bool recorder_is_claim(const struct chronicle_recorder *w, const struct chronicle_entry *e)
{
    return recorder_believes(w, e) || mk_roster_has(mk_host_roster(w->host), &e->author);
}

void chronicle_recorder_read(struct chronicle_recorder *w, const struct chronicle_entry *e)
{
    struct chronicle_member_rotated rotated;
    struct chronicle_retired retired;
    struct recorded *r;

    if (e->kind.tag == chronicle_kind_MemberRotated && recorder_is_claim(w, e) &&
        mk_decode(&rotated, &chronicle_member_rotated_type, e->payload, NULL, NULL) == 0 &&
        (r = recorder_find(w, &rotated.stable_id)) != NULL) {
        r->claimed_content = rotated.new;
        if (recorder_believes(w, e))
            r->content = rotated.new;
    }
    if (e->kind.tag == chronicle_kind_OrganismRetired && recorder_is_claim(w, e) &&
        mk_decode(&retired, &chronicle_retired_type, e->payload, NULL, NULL) == 0 &&
        (r = recorder_find(w, &retired.component.stable_id)) != NULL) {
        r->claimed_retired = retired.component.deployment.v;
        if (recorder_believes(w, e))
            r->retired = retired.component.deployment.v;
    }
}

/* Only a signed Deployment is news: a file's own content may be older than the log's. */
static bool recorder_sees_rotation(const struct coa_sighting *s, const struct mk_opt_id *known)
{
    return s->version > 0 && !(known->some && mk_id_eq(&known->v, &s->component.content_hash.v));
}

static void recorder_record(struct chronicle_recorder *w, const struct coa_sighting *s,
                            struct recorded *r)
{
    const struct mk_opt_id *known = r->content.some ? &r->content : &s->first_content;
    const bool rotated = recorder_sees_rotation(s, known);
    const uint64_t nonce = mk_host_time_ms(w->host);

    if (!rotated && (!s->retired || mk_id_eq(&r->retired, &s->component.deployment.v))) {
        r->rounds = 0;
        return;
    }
    if (++r->rounds <= RECORDER_GRACE_ROUNDS || !recorder_may_append(w))
        return;
    r->rounds = 0;
    if (rotated)
        recorder_append(w, chronicle_kind_MemberRotated,
                        &(struct chronicle_member_rotated){s->component.stable_id, *known,
                                                           s->component.content_hash},
                        nonce);
    else
        recorder_append(w, chronicle_kind_OrganismRetired,
                        &(struct chronicle_retired){s->component, s->pointer}, nonce);
}

static bool recorder_is_unclaimed(const struct coa_sighting *s, const struct recorded *r)
{
    const struct mk_id *deployment = &s->component.deployment.v;

    return (recorder_sees_rotation(s, r->content.some ? &r->content : &s->first_content) &&
            recorder_sees_rotation(s, &r->claimed_content)) ||
           (s->retired && !mk_id_eq(&r->retired, deployment) &&
            !mk_id_eq(&r->claimed_retired, deployment));
}

static void recorder_expect_news(struct chronicle_recorder *w)
{
    const struct coa_sighting *s;
    size_t i = 0;

    while ((s = coa_referents_at(w->referents, i)) != NULL &&
           !recorder_is_unclaimed(s, &w->recorded[i]))
        i++;
    mk_host_expect(w->host, RECORDER_DUTY_NEWS, i, s != NULL ? RECORDER_DUTY_MS : 0);
}

static void recorder_looked(void *arg)
{
    struct chronicle_recorder *w = arg;
    const struct coa_sighting *s;

    if (mk_host_checks_leader(w->host) && mk_host_founded(w->host) &&
        w->reader.catch_up(w->reader.arg))
        recorder_expect_news(w);
    if (!recorder_may_append(w) || !w->reader.catch_up(w->reader.arg))
        return;
    for (size_t i = 0; (s = coa_referents_at(w->referents, i)) != NULL; i++)
        recorder_record(w, s, &w->recorded[i]);
}

struct chronicle_recorder *chronicle_recorder_new(const struct coa_coalition_file *f,
                                                  const struct chronicle_channel *channel,
                                                  const struct chronicle_machine *m,
                                                  struct chronicle_reader reader)
{
    struct chronicle_recorder *w = mk_alloc(sizeof *w);
    size_t n = 0;

    *w = (struct chronicle_recorder){channel, m, reader, .referents = coa_referents_new(f),
                                     .exec.cb = recorder_appended};
    while (coa_referents_at(w->referents, n) != NULL)
        n++;
    w->recorded = mk_alloc((n + 1) * sizeof *w->recorded);
    return w;
}

void chronicle_recorder_start(struct chronicle_recorder *w, struct mk_host *h)
{
    w->host = h;
    coa_referents_start(w->referents, h, recorder_looked, w);
}

void chronicle_recorder_free(struct chronicle_recorder *w)
{
    if (w == NULL)
        return;
    coa_referents_free(w->referents);
    mk_free(w->recorded);
    mk_free(w);
}
