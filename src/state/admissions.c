/* admissions.c - see admissions.h. An Admit that is logged again changes nothing: its time is
 * either not later than the one that is kept, or past. */
#include "state/admissions.h"

#include "state/state_int.h"

#include <internal/admitted.h>

#include <string.h>

const struct mk_peer mk_anybody;

struct admission {
    struct mk_table_node node;
    struct mk_list order;
    struct mk_peer writer;
    uint64_t until_ms;
};

/* --- the table ---------------------------------------------------------------------------------
 */

static struct admission *admissions_at(const struct mk_list *at)
{
    return mk_container_of(at, struct admission, order);
}

static struct admission *admissions_find(const struct mk_admissions *a,
                                         const struct mk_peer *writer)
{
    uint64_t hash = mk_table_hash(&a->table, writer, 0, 0);

    for (struct mk_table_node *n = mk_table_first(&a->table, hash); n; n = mk_table_next(n)) {
        struct admission *x = mk_container_of(n, struct admission, node);

        if (mk_peer_eq(&x->writer, writer))
            return x;
    }
    return NULL;
}

static void admissions_remove(struct mk_admissions *a, struct admission *x)
{
    mk_list_del(&x->order);
    mk_table_del(&a->table, &x->node);
    mk_free(x);
}

/* New ones usually end last. */
static void admissions_add(struct mk_admissions *a, const struct mk_peer *writer, uint64_t until_ms)
{
    struct admission *x = mk_alloc(sizeof *x);
    struct mk_list *before = a->order.prev;

    x->writer = *writer;
    x->until_ms = until_ms;
    while (before != &a->order && admissions_at(before)->until_ms > until_ms)
        before = before->prev;
    mk_list_add_tail(before->next, &x->order);
    mk_table_add(&a->table, &x->node, mk_table_hash(&a->table, writer, 0, 0));
}

void mk_admissions_init(struct mk_admissions *a, uint64_t seed)
{
    a->table = (struct mk_table){.seed = seed};
    mk_list_init(&a->order);
}

void mk_admissions_done(struct mk_admissions *a)
{
    mk_admissions_expire(a, UINT64_MAX);
    mk_table_done(&a->table);
}

void mk_admissions_expire(struct mk_admissions *a, uint64_t now_ms)
{
    mk_list_each_of (struct admission, x, &a->order, order) {
        if (x->until_ms > now_ms)
            return;
        admissions_remove(a, x);
    }
}

uint64_t mk_admissions_waits_for(const struct mk_admissions *a)
{
    return mk_list_empty(&a->order) ? UINT64_MAX : admissions_at(a->order.next)->until_ms;
}

uint64_t mk_state_admitted_ms(const struct mk_state *s, const struct mk_peer *writer)
{
    const struct admission *x = admissions_find(&s->writes.admissions, &mk_anybody);

    if (x == NULL)
        x = admissions_find(&s->writes.admissions, writer);
    return x != NULL ? x->until_ms : 0;
}

bool mk_apply_sender_is_admitted(struct mk_apply *a)
{
    if (a->sender == NULL || !mk_roster_has(&a->s->roster, a->sender))
        return true;
    a->s->writes.admissions.of_members = true;
    return mk_state_admitted_ms(a->s, a->sender) != 0 && !mk_state_omits_writer(a->s, a->sender);
}

bool mk_state_admits_members(const struct mk_state *s)
{
    return s->writes.admissions.of_members;
}

void mk_admissions_snapshot(const struct mk_admissions *a, struct mk_buf *out)
{
    mk_buf_put_u64le(out, a->table.n);
    mk_list_each_of (const struct admission, x, &a->order, order) {
        mk_buf_put(out, x->writer.b, sizeof x->writer.b);
        mk_buf_put_u64le(out, x->until_ms);
    }
}

bool mk_admissions_restore(struct mk_admissions *a, struct mk_reader *in)
{
    uint64_t n = mk_read_u64le(in), last_ms = 0;

    for (uint64_t i = 0; i < n && n <= MK_ADMISSIONS_MAX; i++) {
        struct mk_bytes bytes = mk_read_bytes(in, sizeof(struct mk_peer));
        uint64_t until_ms = mk_read_u64le(in);
        struct mk_peer writer;

        if (in->failed || until_ms < last_ms)
            return false;
        memcpy(writer.b, bytes.p, sizeof writer.b);
        if (admissions_find(a, &writer) != NULL)
            return false;
        admissions_add(a, &writer, until_ms);
        last_ms = until_ms;
    }
    return !in->failed && n <= MK_ADMISSIONS_MAX;
}

/* --- shares ------------------------------------------------------------------------------------
 */

static void admissions_message(struct mk_buf *out, const struct mk_id *deployment,
                               const struct mk_peer *writer, uint64_t until_ms)
{
    mk_buf_put_str(out, "mosaik.admit.write.v1");
    mk_buf_put(out, deployment->b, sizeof deployment->b);
    mk_buf_put(out, writer->b, sizeof writer->b);
    mk_buf_put_u64le(out, until_ms);
}

struct mk_admit_share mk_admit_sign(const struct mk_key *key, const struct mk_id *deployment,
                                    const struct mk_peer *writer, uint64_t until_ms)
{
    struct mk_admit_share share = {.member = key->peer, .until_ms = until_ms};
    struct mk_buf m = {0};

    admissions_message(&m, deployment, writer, until_ms);
    mk_sign(key, mk_buf_bytes(&m), &share.signature);
    mk_buf_done(&m);
    return share;
}

bool mk_admit_share_valid(const struct mk_state *s, const struct mk_peer *writer,
                          const struct mk_admit_share *share)
{
    struct mk_buf m = {0};
    bool valid;

    admissions_message(&m, &s->deployment, writer, share->until_ms);
    valid = mk_roster_has(&s->roster, &share->member) &&
            mk_verify(&share->member, mk_buf_bytes(&m), &share->signature) == 0;
    mk_buf_done(&m);
    return valid;
}

uint64_t mk_admit_until_ms(const struct mk_state *s, const struct mk_admit_shares *shares)
{
    size_t enough = mk_trust_to_forge(&s->trust, &s->roster);
    uint64_t until_ms = 0;

    for (size_t i = 0; i < shares->n; i++) {
        size_t reach = 0;

        for (size_t k = 0; k < shares->n; k++)
            reach += shares->v[k].until_ms >= shares->v[i].until_ms;
        if (reach >= enough)
            until_ms = mk_max(until_ms, shares->v[i].until_ms);
    }
    return until_ms;
}

/* Signers are distinct: the type says so. */
void mk_apply_admit(struct mk_state *s, const struct mk_admit *x, struct mk_applied *ret)
{
    struct mk_admissions *a = &s->writes.admissions;
    struct admission *old = admissions_find(a, &x->writer);
    uint64_t until_ms = mk_admit_until_ms(s, &x->shares);

    ret->refused = !mk_state_tolerates_liars(s) || until_ms <= s->time_ms ||
                   (old != NULL ? until_ms <= old->until_ms : a->table.n == MK_ADMISSIONS_MAX);
    for (size_t i = 0; i < x->shares.n && !ret->refused; i++)
        ret->refused = !mk_admit_share_valid(s, &x->writer, &x->shares.v[i]);
    if (ret->refused)
        return;
    if (old != NULL)
        admissions_remove(a, old);
    admissions_add(a, &x->writer, until_ms);
}
