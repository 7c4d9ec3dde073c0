/* peers.c - sources that are other oracles. The driver follows them, since a bond needs a key. */
#include "price-oracle/member.h"

#define REOPEN_NS (5 * MK_S)

static void peers_tick(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct price_oracle_peer *p = mk_feed_owner(f);
    struct sources_ratio price;
    struct price_tick t;

    (void)index;
    if (mk_decode(&t, &price_tick_type, item, NULL, NULL) != 0 || t.price.mantissa <= 0 ||
        t.timestamp_ms == SOURCES_NO_TIME) {
        sources_refuse(&p->source, "tick: malformed");
        return;
    }
    price =
        sources_decimal_ratio((struct sources_decimal){(mk_u128_d)t.price.mantissa, t.price.scale});
    sources_quote(&p->source, &price, t.timestamp_ms, item);
}

static void peers_lost(struct price_oracle_peer *p, const char *why)
{
    sources_set_state(&p->source, SOURCES_CONNECTING, why);
    sources_wake_in(p->source.reader, &p->reopen, REOPEN_NS);
}

static void peers_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    peers_lost(mk_feed_owner(f), fault != NULL ? fault->text : mk_strerror(status));
}

static void peers_close(struct price_oracle_peer *p)
{
    mk_feed_close(p->feed);
    mk_bond_close(p->bond);
    p->feed = NULL;
    p->bond = NULL;
}

static void peers_open(struct mk_timer *t)
{
    static const struct mk_feed_cbs cbs = {.item = peers_tick, .ended = peers_ended};
    struct price_oracle_peer *p = mk_container_of(t, struct price_oracle_peer, reopen);
    const struct price_oracle_machine *m = p->member->machine;
    const struct mk_surface_spec *stream =
        &m->ops.surfaces[m->catalog.v[p->number].pair - m->content.pairs.v];
    const struct sources_peer *from = &p->source.from->u.peer;
    struct mk_acl_clause clause = {mk_acl_clause_VerifyPeerTdx,
                                   .u.verify_peer_tdx = {from->measurements.v}};
    struct mk_acl_composition acl = {{&clause, 1}};
    struct mk_reference r = {.label = MK_STR_INIT("source"),
                             .stable_id = from->stable_id,
                             .acl = from->measurements.some ? &acl : NULL};
    struct mk_fault fault = {"its stream cannot be followed"};

    peers_close(p);
    r.operator_ = (struct mk_opt_peer){true, from->operator};
    if (mk_bond_open(mk_host_network(p->member->host), &p->bond, &r, &fault) != 0 ||
        mk_feed_open(p->bond, &p->feed, stream, &(struct mk_feed_options){MK_FEED_NEWEST}, &cbs,
                     p) != 0)
        peers_lost(p, fault.text);
}

static void peers_changed(struct sources_reader *r, const struct sources_source *s)
{
    const struct price_oracle_peer *p = mk_container_of(s, struct price_oracle_peer, source);

    (void)r;
    sources_child_note_state(&p->member->child, p->number, s->state, s->why.text);
}

void price_oracle_peers_start(struct price_oracle_member *m)
{
    const struct price_oracle_catalog *catalog = &m->machine->catalog;

    m->peers_reader =
        (struct sources_reader){.env = mk_host_loop(m->host), .changed = peers_changed};
    m->peers = mk_arena_take(&m->arena, catalog->n * sizeof *m->peers);
    for (uint16_t i = 0; i < catalog->n; i++) {
        if (catalog->v[i].source->from.tag != sources_from_Peer)
            continue;
        m->peers[m->n_peers] = (struct price_oracle_peer){
            m, i, price_oracle_source_of(&catalog->v[i], &m->peers_reader),
            .reopen.cb = peers_open};
        peers_open(&m->peers[m->n_peers++].reopen);
    }
}

void price_oracle_peers_stop(struct price_oracle_member *m)
{
    for (size_t i = 0; i < m->n_peers; i++) {
        peers_close(&m->peers[i]);
        mk_timer_stop(&m->peers[i].reopen);
        mk_buf_done(&m->peers[i].source.raw);
    }
}

void price_oracle_peers_observe(struct price_oracle_member *m, struct price_oracle_observation *o,
                                struct price_oracle_quote *by_source)
{
    uint64_t now_ms = sources_now_ms(&m->peers_reader);

    for (struct price_oracle_peer *p = m->peers; p < m->peers + m->n_peers; p++) {
        struct sources_source *s = &p->source;

        by_source[p->number].price = 0;
        m->child.states[p->number] = s->state; /* a restart of the reader resets them */
        if (!sources_check_age(s, now_ms) ||
            o->round % m->machine->catalog.v[p->number].pair->every != 0)
            continue;
        by_source[p->number] =
            (struct price_oracle_quote){p->number, s->price, (uint32_t)(now_ms - s->time_ms)};
        o->evidence = sources_fold_evidence(o->evidence, mk_buf_bytes(&s->raw));
    }
}
