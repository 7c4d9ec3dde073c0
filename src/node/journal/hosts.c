/* hosts.c - whom a journal's reader asks (reader.h).
 *
 * It stays with a host while that has the next blocks. Otherwise it asks each other one, and only
 * then accepts the smallest gap, or an end that lies before the present. A host that is
 * cut off does not know the present, so the end needs the word of several. */
#include "node/journal/reader.h"

#include "node/client/carried.h"

#include <string.h>

#define HOSTS_LINK_NS (1500 * MK_MS) /* in which a new reader's links come up */
#define HOSTS_POLL_NS (10 * MK_MS)
#define HOSTS_RETRY_NS (200 * MK_MS)
#define HOSTS_PATIENCE_MS 3000u /* beyond what a host may wait */

void mk_journal_list_hosts(struct mk_journal_reader *r, struct mk_peers peers)
{
    bool is_same;

    if (r->only.some)
        peers = (struct mk_peers){&r->only.v, 1};
    is_same = peers.n == r->n_hosts;
    for (size_t i = 0; is_same && i < peers.n; i++)
        is_same = mk_peer_eq(&peers.v[i], &r->hosts[i].peer);
    if (is_same)
        return;
    mk_journal_hang_up(r);
    r->n_hosts = (unsigned)peers.n;
    for (size_t i = 0; i < peers.n; i++)
        r->hosts[i] = (struct mk_journal_host){peers.v[i]};
    mk_entropy(r->env, &r->current, sizeof r->current);
    r->current %= mk_max(r->n_hosts, 1);
}

void mk_journal_begin_round(struct mk_journal_reader *r)
{
    for (struct mk_journal_host *h = r->hosts; h < r->hosts + r->n_hosts; h++) {
        if (h->state != MK_HOST_FAILED || h->status != MK_ESIGNATURE)
            h->state = MK_HOST_UNASKED;
    }
    r->accepts_gap = r->has_sought_successor = false;
}

void mk_journal_forget_ends(struct mk_journal_reader *r)
{
    for (struct mk_journal_host *h = r->hosts; h < r->hosts + r->n_hosts; h++) {
        h->end = (struct mk_journal_place){0};
        h->is_exhausted = false;
    }
}

/* Half of the hosts include one of every majority. A complete read has asked the committee instead,
 * and a reader that waits changes hosts between its reads. */
bool mk_journal_may_end(struct mk_journal_reader *r)
{
    unsigned n = 0;

    if (r->bond == NULL || r->is_complete || r->step.wait_ms > 0)
        return true;
    r->hosts[r->current].is_exhausted = true;
    for (unsigned i = 0; i < r->n_hosts; i++)
        n += r->hosts[i].is_exhausted;
    return 2 * n >= r->n_hosts;
}

void mk_journal_hang_up(struct mk_journal_reader *r)
{
    if (r->conv != NULL)
        mk_conv_close(r->conv, MK_CLOSE_NONE, NULL);
    r->conv = NULL;
    mk_buf_done(&r->incoming);
}

void mk_journal_fail_host(struct mk_journal_reader *r, int status, const char *why)
{
    struct mk_journal_host *h = &r->hosts[r->current];

    h->state = MK_HOST_FAILED;
    h->status = status;
    h->is_unready = false;
    if (r->read_folder != NULL)
        mk_fault(&h->why, status, "%s%.300s",
                 status == MK_ESIGNATURE ? "the journal is false: " : "the journal: ", why);
    else
        mk_fault(&h->why, status, "%s %.16s%s: %.300s",
                 status == MK_ESIGNATURE ? "the journal of host" : "host", MK_HEX(&h->peer),
                 status == MK_ESIGNATURE ? " is false" : "", why);
    if (status == MK_ESIGNATURE)
        r->warning = h->why;
}

/* --- one question ----------------------------------------------------------------------------- */

static void hosts_expect(struct mk_journal_reader *r, uint32_t ms)
{
    r->silent_ns = mk_now(r->env) + ((uint64_t)ms + HOSTS_PATIENCE_MS) * MK_MS;
}

/* Each message has a byte that says whether it is the last. */
static void hosts_on_message(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_journal_reader *r = c->owner;

    if (m.n < 2 || r->incoming.n + m.n > MK_JOURNAL_PAGE_MAX) {
        mk_journal_fail_host(r, MK_ESIGNATURE, "its answer is malformed");
    } else if (r->incoming.n + m.n > mk_journal_memory_limit(r->env) ||
               !mk_journal_reserve(&r->incoming, m.n)) {
        mk_journal_fail_host(r, MK_ELIMIT, "its answer needs more memory than is free here");
    } else if (m.p[0] == 0) {
        mk_buf_put(&r->incoming, m.p + 1, m.n - 1);
        mk_conv_consumed(c, m.n);
        hosts_expect(r, 0);
        return;
    } else {
        mk_buf_put(&r->incoming, m.p + 1, m.n - 1);
        mk_journal_take(r);
    }
    mk_journal_hang_up(r);
    mk_journal_wake(r);
}

static void hosts_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_journal_reader *r = c->owner;

    (void)detail; /* it is a stranger's text */
    r->conv = NULL;
    mk_buf_done(&r->incoming);
    if (close == MK_CLOSE_NO_PROTOCOL || close == MK_CLOSE_NOT_FOUND)
        mk_journal_fail_host(r, MK_ENOTFOUND, "it keeps no journal");
    else if (close == MK_CLOSE_REFUSED)
        mk_journal_fail_host(r, MK_EREFUSED, "its owner has not named this key as a reader");
    else if (close == MK_CLOSE_OTHER_DEPLOYMENT)
        mk_journal_fail_host(r, MK_ECONFLICT, "the cursor is of another service or deployment");
    else
        mk_journal_fail_host(r, MK_EUNREACHABLE, mk_close_text(close));
    r->hosts[r->current].is_unready =
        close == MK_CLOSE_NOT_READY || close == MK_CLOSE_DUPLICATE || close == MK_CLOSE_LOST;
    mk_journal_wake(r);
}

static struct mk_journal_question hosts_question(const struct mk_journal_reader *r)
{
    const uint64_t left_ms = mk_sub_sat(r->deadline_ns, mk_now(r->env)) / MK_MS;
    const uint64_t wanted_ms = mk_journal_shortfall(r) > 0 ? MK_JOURNAL_HOLD_MS : r->step.wait_ms;
    struct mk_journal_question q = {
        r->anchor.deployment, r->lineage, r->place,
        .inclusive = !r->check.knows_ends && !r->check.is_selection,
        .wait_ms = (uint32_t)mk_min(mk_min(wanted_ms, MK_JOURNAL_WAIT_MAX_MS), left_ms * 3 / 4)};

    if (r->check.is_selection) {
        q.surface = r->surface;
        q.key = r->key;
    }
    return q;
}

static void hosts_ask(struct mk_journal_reader *r, unsigned host)
{
    static const struct mk_conv_cbs cbs = {.message = hosts_on_message, .closed = hosts_on_closed};
    struct mk_journal_opening opening = {mk_journal_opening_Read};
    struct mk_link *link = r->net != NULL ? mk_net_link(r->net, &r->hosts[host].peer) : NULL;

    if (!mk_peer_eq(&r->searcher, &r->hosts[host].peer) && !r->check.is_selection)
        r->place = r->check.at.place; /* the last host may have passed over damaged blocks */
    r->searcher = r->hosts[host].peer;
    r->current = host;
    opening.u.read = hosts_question(r);
    hosts_expect(r, (uint32_t)mk_max(opening.u.read.wait_ms, MK_JOURNAL_HOLD_MS));
    if (r->read_folder != NULL && r->read_folder(r, &opening.u.read) != 0)
        mk_journal_fail_host(r, MK_ECONFLICT, "the cursor is of another service or deployment");
    else if (r->read_folder != NULL)
        mk_journal_take(r);
    else if (link == NULL || mk_conv_open_datum(link, &r->conv, MK_JOURNAL_PROTO,
                                                &mk_journal_opening_type, &opening, &cbs, r) != 0)
        mk_journal_fail_host(r, MK_EUNREACHABLE, "there is no link to it");
}

/* --- choosing --------------------------------------------------------------------------------- */

/* UINT32_MAX: there is none. *ret_awaits_link: one might still come. */
static unsigned hosts_next_unasked(const struct mk_journal_reader *r, bool *ret_awaits_link)
{
    for (unsigned k = 0; k < r->n_hosts; k++) {
        const unsigned i = (r->current + k) % r->n_hosts;

        if (r->hosts[i].state != MK_HOST_UNASKED || r->hosts[i].is_exhausted)
            continue;
        if (r->read_folder != NULL || mk_net_link(r->net, &r->hosts[i].peer) != NULL)
            return i;
        *ret_awaits_link = true;
    }
    return UINT32_MAX;
}

static const struct mk_journal_host *hosts_least_lacking(const struct mk_journal_reader *r,
                                                         unsigned state)
{
    const struct mk_journal_host *best = NULL;

    for (const struct mk_journal_host *h = r->hosts; h < r->hosts + r->n_hosts; h++) {
        if (h->state == state && (best == NULL || h->lacks < best->lacks))
            best = h;
    }
    return best;
}

static const struct mk_journal_host *hosts_find_exhausted(const struct mk_journal_reader *r)
{
    for (const struct mk_journal_host *h = r->hosts; h < r->hosts + r->n_hosts; h++) {
        if (h->is_exhausted)
            return h;
    }
    return NULL;
}

/* The first host that has failed with the earliest of these statuses; NULL if none has. */
static const struct mk_journal_host *hosts_find_failure(const struct mk_journal_reader *r,
                                                        const int *statuses, size_t n)
{
    for (size_t k = 0; k < n; k++) {
        for (const struct mk_journal_host *h = r->hosts; h < r->hosts + r->n_hosts; h++) {
            if (h->state == MK_HOST_FAILED && h->status == statuses[k])
                return h;
        }
    }
    return NULL;
}

static bool hosts_mostly_fail_with(const struct mk_journal_reader *r, int status)
{
    unsigned n = 0;

    for (const struct mk_journal_host *h = r->hosts; h < r->hosts + r->n_hosts; h++)
        n += h->state == MK_HOST_FAILED && h->status == status;
    return 2 * n > r->n_hosts;
}

/* A follower ends at a lasting error, so a liar must not cause one while an honest host is merely
 * slow or away. A new reader believes a majority, or a host that is down would hide a wrong key. */
static int hosts_explain(const struct mk_journal_reader *r, struct mk_fault *reterr)
{
    static const int lasting_errors[] = {MK_ESIGNATURE, MK_ECONFLICT, MK_EREFUSED, MK_ELIMIT};
    static const int temporary_errors[] = {MK_ETIMEDOUT, MK_EUNREACHABLE};
    const struct mk_journal_host *lasting =
        hosts_find_failure(r, lasting_errors, MK_COUNT(lasting_errors));
    const struct mk_journal_host *temporary =
        hosts_find_failure(r, temporary_errors, MK_COUNT(temporary_errors));
    unsigned unasked = 0;

    for (unsigned i = 0; i < r->n_hosts; i++)
        unasked += r->hosts[i].state == MK_HOST_UNASKED;
    if (lasting != NULL && temporary == NULL && unasked == 0)
        return mk_fault(reterr, lasting->status, "%s", lasting->why.text);
    if (lasting != NULL) {
        const bool is_believed = !r->has_begun && hosts_mostly_fail_with(r, lasting->status);
        const int waiting = temporary != NULL ? temporary->status : MK_EUNREACHABLE;

        return mk_fault(reterr, is_believed ? lasting->status : waiting,
                        "not every host has answered, and %s", lasting->why.text);
    }
    if (temporary != NULL)
        return mk_fault(reterr, temporary->status, "%s", temporary->why.text);
    if (unasked == r->n_hosts)
        return mk_fault(reterr, MK_EUNREACHABLE, "%s cannot be reached",
                        r->only.some ? "that host" : "the hosts");
    if (unasked > 0)
        return mk_fault(reterr, MK_EUNREACHABLE,
                        "%u of %u hosts cannot be reached, and the others keep no journal; "
                        "`coalition status` names them",
                        unasked, r->n_hosts);
    return mk_fault(reterr, MK_ENOTFOUND, "%s journal",
                    r->only.some ? "that host keeps no" : "no host keeps a");
}

/* A host that was never reached may have the only journal, so it gets the whole timeout. */
static bool hosts_await_link(const struct mk_journal_reader *r)
{
    for (unsigned i = 0; i < r->n_hosts; i++) {
        if (r->hosts[i].is_exhausted ||
            (r->hosts[i].state != MK_HOST_UNASKED &&
             (r->hosts[i].state != MK_HOST_FAILED || r->hosts[i].status != MK_ENOTFOUND)))
            return mk_now(r->env) < r->opened_ns + HOSTS_LINK_NS;
    }
    return true;
}

/* It has just started, its link was lost or replaced, or it has deleted the deployment whose
 * successor the bond does not know yet. */
static bool hosts_have_unready(const struct mk_journal_reader *r)
{
    for (unsigned i = 0; r->bond != NULL && i < r->n_hosts; i++) {
        if (r->hosts[i].state == MK_HOST_FAILED && r->hosts[i].is_unready)
            return true;
    }
    return false;
}

/* A cursor that the hosts do not know may be of a successor that the bond has not heard of. */
static bool hosts_seek_successor(struct mk_journal_reader *r)
{
    if (r->bond == NULL || hosts_find_failure(r, &(int){MK_ECONFLICT}, 1) == NULL)
        return false;
    if (!r->has_sought_successor)
        mk_carried_doubt(r->bond);
    r->has_sought_successor = true;
    return mk_carried_is_asking(r->bond);
}

int mk_journal_ask_on(struct mk_journal_reader *r, uint64_t *ret_ns, struct mk_fault *reterr)
{
    const bool is_late = mk_now(r->env) >= r->deadline_ns && r->read_folder == NULL;

    if (r->conv != NULL && (is_late || mk_now(r->env) >= r->silent_ns)) {
        mk_journal_hang_up(r);
        mk_journal_fail_host(r, MK_ETIMEDOUT, "it has not answered in time");
        r->current = (r->current + is_late) % r->n_hosts; /* the next read begins with another */
    }
    while (r->conv == NULL && !r->has_page) {
        const struct mk_journal_host *gap = hosts_least_lacking(r, MK_HOST_HAS_GAP);
        const struct mk_journal_host *behind = hosts_least_lacking(r, MK_HOST_IS_BEHIND);
        const struct mk_journal_host *exhausted = hosts_find_exhausted(r);
        bool awaits_link = false;
        const unsigned next = hosts_next_unasked(r, &awaits_link);

        if (is_late && gap != NULL)
            return mk_fault(reterr, MK_ETIMEDOUT, "the hosts have not answered in time");
        if (!is_late && next != UINT32_MAX) {
            hosts_ask(r, next);
        } else if (!is_late && awaits_link && hosts_await_link(r)) {
            *ret_ns = mk_now(r->env) + HOSTS_POLL_NS;
            return 0;
        } else if (gap != NULL) {
            r->accepts_gap = true;
            hosts_ask(r, (unsigned)(gap - r->hosts));
        } else if (behind != NULL) {
            mk_journal_take_end(r, behind->lacks);
        } else if (exhausted != NULL) {
            r->current = (unsigned)(exhausted - r->hosts);
            mk_journal_take_end(r, 0);
        } else if (mk_now(r->env) + 2 * HOSTS_RETRY_NS < r->deadline_ns && hosts_have_unready(r)) {
            mk_carried_doubt(r->bond);
            mk_journal_begin_round(r);
            *ret_ns = mk_now(r->env) + HOSTS_RETRY_NS;
            return 0;
        } else if (hosts_seek_successor(r)) {
            *ret_ns = mk_now(r->env) + HOSTS_POLL_NS;
            return is_late ? mk_fault(reterr, MK_ETIMEDOUT, "the hosts have not answered in time")
                           : 0;
        } else {
            return hosts_explain(r, reterr);
        }
    }
    *ret_ns = mk_min(r->silent_ns, r->deadline_ns);
    return 0;
}
