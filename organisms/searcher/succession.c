/* succession.c - hands over to an adopted candidate.
 *
 * The order to do so is the next Deployment, signed, in SEARCHER_PROMOTION_FILE. `searcher promote`
 * writes it, or the bot itself if it may. Since the file stays, a restart takes the same way:
 *
 *     stop bidding -> run the successor in this node -> probation -> publish -> retire */
#include "searcher/bot.h"

#include <mosaik/deployment.h>
#include <mosaik/redeploy.h>
#include <mosaik/text.h>

#include <inttypes.h>

#define LOOK_MS 1000u

struct searcher_succession {
    struct searcher_bot *bot;
    const char *path;
    bool has_key, published;
    struct mk_key key; /* the operator's */
    struct mk_deployment next;
    uint64_t look_ms;
};

static bool succession_is_adopted(const struct searcher_bot *b)
{
    const struct searcher_experiment *e = &b->machine->last.experiment;

    return b->machine->content.successor.tag == searcher_successor_Adopted &&
           e->verdict.tag == agent_verdict_Adopt &&
           mk_id_eq(&e->candidate, &b->candidate.ids.organism_id);
}

/** Takes the signature of the order, if that is of the expected Deployment. */
static int succession_read_order(struct searcher_succession *s, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_deployment order;
    int rv = searcher_record_read(s->bot->base.loop, &order, s->path, &arena, reterr);

    if (rv == 0) {
        s->next.signature = order.signature;
        if (mk_deployment_verify(&s->next) != 0)
            rv = mk_fault(
                reterr, MK_EINVALID,
                "%s is not for the content of `candidate`; restore that, or restart the bot",
                s->path);
    }
    mk_arena_done(&arena);
    return rv;
}

static int succession_start(struct searcher_succession *s, struct mk_fault *reterr)
{
    struct searcher_bot *b = s->bot, *next;
    struct coa_start start = {.settings = &b->candidate.settings,
                              .folder = b->candidate.folder,
                              .coalition = &b->candidate.coalition,
                              .program = b->program};
    int rv;

    coa_organism_start(&start, &b->candidate.organism);
    start.stable_id = b->stable_id;
    start.deployment = s->next.deployment;
    searcher_machine_new(&start.machine, &start, reterr);
    rv = searcher_bot_new(&next, &start, reterr);
    if (rv != 0) {
        start.machine->ops->free(start.machine);
        return rv;
    }
    next->settings.shadow = false;
    next->name = mk_arena_str(&next->base.arena, b->name);
    mk_datum_copy(&next->record, &mk_deployment_type, &s->next, &next->base.arena);
    next->content_hash = s->next.content_hash;
    next->predecessor = b;
    b->successor = next;
    searcher_stand_down(b);
    mk_host_log(b->base.host, "its successor takes over, with the settings in %s", next->folder);
    return mk_host_add_successor(
        b->base.host,
        &(struct mk_successor){s->next.deployment, s->next.content_hash, s->next.roster.peers,
                               start.machine, &next->base.driver},
        mk_arena_printf(&b->base.arena, ".%" PRIu64, b->record.version), reterr);
}

static int succession_await_order(struct searcher_succession *s, struct mk_fault *reterr)
{
    int rv = succession_read_order(s, reterr);

    if (rv == MK_ENOTFOUND) {
        if (!s->has_key || !succession_is_adopted(s->bot))
            return 0;
        rv = searcher_record_write(s->bot->base.loop, &s->next, &s->key, s->path, reterr);
    }
    return rv != 0 ? rv : succession_start(s, reterr);
}

static int succession_complete(struct searcher_succession *s, struct mk_fault *reterr)
{
    const struct mk_retirement_marker marker = searcher_record_rotation(&s->next);
    struct mk_host *host = s->bot->base.host;
    struct mk_buf record = {0};
    int rv = 0;

    if (!s->published) {
        mk_encode(&record, &mk_deployment_type, &s->next);
        rv = mk_network_publish(mk_host_network(host), mk_buf_bytes(&record), reterr);
        s->published = rv == 0 || rv == MK_ESTALE;
        mk_buf_done(&record);
    }
    if (!s->published)
        return rv;
    if (!s->has_key || !mk_host_leads(host) || mk_host_marker(host).n > 0)
        return 0;
    return mk_host_retire(host, &marker, &s->key, reterr);
}

void searcher_succession_step(struct searcher_succession *s)
{
    struct searcher_bot *b = s->bot;
    struct mk_fault fault;
    int rv = 0;

    /* Two deployments bid under one key, so no slot may be shared between them. */
    if ((b->round.viewing && !b->stood_down) || !lattice_reached(&b->base, s->look_ms))
        return;
    s->look_ms = searcher_now_ms(b) + LOOK_MS;
    if (!b->stood_down)
        rv = succession_await_order(s, &fault);
    else if (b->successor != NULL &&
             b->successor->machine->last.slots >= b->settings.probation_slots)
        rv = succession_complete(s, &fault);
    if (rv != 0)
        searcher_trouble(b, "succession: %s", fault.text);
}

int searcher_succession_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    struct searcher_succession *s = b->succession = mk_arena_take(&b->base.arena, sizeof *s);
    int rv = 0;

    *s = (struct searcher_succession){b, searcher_path(b, MK_STR(SEARCHER_PROMOTION_FILE)),
                                      .has_key = b->settings.operator_key.n > 0};
    if (b->record.version == 0)
        rv = searcher_record_read(b->base.loop, &b->record,
                                  searcher_path(b, MK_STR(SEARCHER_RECORD_FILE)), &b->base.arena,
                                  reterr);
    if (rv != 0)
        return rv;
    s->next = b->record;
    searcher_record_advance(&s->next, b->name, &b->candidate);
    if (mk_id_eq(&s->next.deployment, &b->machine->base.deployment) ||
        !mk_id_eq(&b->candidate.ids.acl_fp, &b->acl_fp))
        return mk_fault(reterr, MK_EINVALID,
                        "candidate: it needs another content and the same ACL; `coalition searcher "
                        "candidate` makes one");
    return s->has_key ? searcher_key_read(b->base.loop, &s->key,
                                          searcher_path(b, b->settings.operator_key), reterr)
                      : 0;
}

void searcher_succession_close(struct searcher_succession *s)
{
    if (s->bot->successor != NULL)
        s->bot->successor->predecessor = NULL;
    mk_key_done(&s->key);
}
