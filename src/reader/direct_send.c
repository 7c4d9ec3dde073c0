/* direct_send.c - which writes are direct, and the conversations for their copies (direct.h). */
#include "reader/direct.h"

/* Among nearer members, the copies cost more processor time than the two hops that they save. */
#define DIRECT_FAR_MS 4u
#define DIRECT_RETRY_MS 1000u

_Static_assert(MK_ROSTER_MAX <= 32, "a call has one bit for each member");

static uint32_t direct_bit(const struct mk_direct_member *m)
{
    return UINT32_C(1) << (m - m->of->members);
}

/* --- conversations ---------------------------------------------------------------------------- */

static void direct_lose(struct mk_direct_member *m)
{
    m->conv = NULL;
    m->retry_ns = mk_now(m->of->client->env) + DIRECT_RETRY_MS * MK_MS;
}

static void direct_note_refusal(const struct mk_direct_member *m, uint64_t id)
{
    mk_list_each_of (struct mk_client_call, k, &m->of->client->calls, node) {
        if (k->copied_as == id)
            k->holders &= ~direct_bit(m);
    }
}

/* The others' signatures may end the call before the member in use has said anything. */
static void direct_note_limit(struct mk_client *c, const struct mk_exec_answer *a)
{
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        if (k->copied_as == a->id && k->limit == NULL)
            mk_client_on_limit(k, a->outcome.answer);
    }
}

static void direct_message_cb(struct mk_conv *conv, struct mk_bytes bytes)
{
    struct mk_direct_member *m = conv->owner;
    struct mk_client *c = m->of->client;
    struct mk_arena arena = {0};
    struct mk_exec_answer a;

    mk_client_enter(c);
    mk_conv_consumed(conv, bytes.n);
    if (m->is_ignored || mk_decode(&a, &mk_exec_answer_type, bytes, &arena, NULL) != 0)
        m->is_ignored = true;
    else if (a.step == MK_EXEC_STEP_SIGNED)
        mk_direct_signed(c, mk_link_peer(conv->link), &a);
    else if (a.step == MK_EXEC_STEP_TURNED_AWAY && a.outcome.status == (uint32_t)-MK_EREFUSED)
        direct_note_refusal(m, a.id);
    else if (a.step == MK_EXEC_STEP_LIMIT)
        direct_note_limit(c, &a);
    mk_arena_done(&arena);
    mk_client_leave(c);
}

/* Only a member that has refused the hello has certainly read no copy. */
static void direct_closed_cb(struct mk_conv *conv, unsigned close, const char *detail)
{
    struct mk_direct_member *m = conv->owner;

    (void)detail;
    mk_list_each_of (struct mk_client_call, k, &m->of->client->calls, node) {
        k->may_be_held |= (k->holders & direct_bit(m)) != 0 && close != MK_CLOSE_REFUSED;
        k->holders &= ~direct_bit(m);
    }
    direct_lose(m);
}

static const struct mk_conv_cbs direct_conv_cbs = {.message = direct_message_cb,
                                                   .closed = direct_closed_cb};

/* The chooser also checks what the ACL demands of members, before one is shown a command. */
static bool direct_connect(struct mk_direct_member *m)
{
    struct mk_client *c = m->of->client;
    struct mk_link *link = mk_chooser_link(&c->chooser, &m->peer);

    if (link == NULL || mk_now(c->env) < m->retry_ns)
        return false;
    if (m->conv == NULL && mk_client_greet(c, link, &m->conv, &direct_conv_cbs, m) != 0)
        direct_lose(m);
    return m->conv != NULL;
}

void mk_direct_close(struct mk_client *c)
{
    if (c->direct == NULL)
        return;
    for (size_t i = 0; i < c->direct->n; i++) {
        if (c->direct->members[i].conv != NULL)
            mk_conv_close(c->direct->members[i].conv, MK_CLOSE_NONE, NULL);
    }
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        k->may_be_held |= k->holders != 0;
        k->holders = 0;
    }
    mk_free(c->direct);
    c->direct = NULL;
}

/* --- writes ----------------------------------------------------------------------------------- */

static const struct mk_roster *direct_roster(const struct mk_client *c)
{
    return mk_reader_roster(c->memory, mk_reader_epoch(c->memory));
}

static size_t direct_quorum(const struct mk_client *c)
{
    return mk_trust_quorum(&(struct mk_trust){.rule = c->component.trust.rule}, direct_roster(c));
}

/* Can a quorum answer, and only with a distant member? */
static bool direct_is_far(struct mk_client *c)
{
    const struct mk_peers peers = direct_roster(c)->peers;
    size_t linked = 0, near = 0;

    for (size_t i = 0; i < peers.n; i++) {
        const struct mk_link *link = mk_net_link(c->net, &peers.v[i]);

        if (link == NULL)
            continue;
        linked++;
        near += mk_link_distance_ms(link) < DIRECT_FAR_MS;
    }
    return linked >= direct_quorum(c) && near < direct_quorum(c);
}

/* A copy would overtake an earlier command that only the member in use has. */
static bool direct_follows_copies(const struct mk_client_call *first)
{
    for (const struct mk_list *at = first->node.prev; at != &first->client->calls; at = at->prev) {
        const struct mk_client_call *k = mk_container_of(at, struct mk_client_call, node);

        if (!k->query && !k->barrier)
            return k->copied_as == k->id;
    }
    return true;
}

/* What is sent again goes through one member, which then knows why it waits. */
bool mk_direct_suits(struct mk_client_call *first, const struct mk_exec_write *w)
{
    struct mk_client *c = first->client;

    return w->certified && !w->write.barrier && !first->is_signed && !first->resumed &&
           first->place == NULL && direct_is_far(c) && direct_follows_copies(first) &&
           mk_encoded_len(&mk_exec_write_type, w) <= MK_EXEC_LARGE;
}

static void direct_list_members(struct mk_client *c)
{
    const struct mk_roster *roster = direct_roster(c);
    const size_t n = mk_min(roster->peers.n, MK_ROSTER_MAX);

    if (c->direct != NULL && c->direct->epoch == roster->epoch)
        return;
    mk_direct_close(c);
    c->direct = mk_alloc(sizeof *c->direct + n * sizeof *c->direct->members);
    c->direct->client = c;
    c->direct->epoch = roster->epoch;
    c->direct->n = n;
    for (size_t i = 0; i < n; i++) {
        c->direct->members[i].of = c->direct;
        c->direct->members[i].peer = roster->peers.v[i];
    }
}

void mk_direct_copy(struct mk_client_call **calls, const struct mk_exec_write *w)
{
    struct mk_client *c = calls[0]->client;
    uint32_t holders = 0;
    struct mk_buf pc = {0};

    direct_list_members(c);
    c->direct->quorum = direct_quorum(c);
    mk_encode(&pc, &mk_exec_request_type,
              &(struct mk_exec_request){mk_exec_request_Copy, .u.copy = *w});
    for (struct mk_direct_member *m = c->direct->members; m < c->direct->members + c->direct->n;
         m++) {
        if (!mk_peer_eq(&m->peer, &c->peer) && direct_connect(m) &&
            mk_conv_send(m->conv, mk_buf_bytes(&pc)) == 0)
            holders |= direct_bit(m);
    }
    mk_buf_done(&pc);
    for (size_t i = 0; i < w->ids.n; i++) {
        calls[i]->holders |= holders;
        calls[i]->copied_as = calls[i]->id;
    }
}
