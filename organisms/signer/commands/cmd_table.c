/* cmd_table.c - the commands' side of a validator's table: listing its keys, having new ones made,
 * and taking over the pages of a retired signer. cmd_folder.c imports keys into it. */
#include "signer/commands/commands.h"

#include <internal/libc.h>
#include <mosaik/call.h>
#include <mosaik/map.h>
#include <mosaik/values.h>
#include <stdlib.h>
#include <string.h>

static bool table_is_there(const struct signer_session *s)
{
    return s->has_table && signer_has_shares(s);
}

int signer_session_need_table(struct signer_session *s)
{
    if (s->key.type != SIGNER_ETH2)
        return coa_tool_error(s->tool, MK_EINVALID,
                              "%s: only a signer of eth2-validator.v1 holds several keys", s->path);
    return signer_session_await(s, table_is_there, "shares");
}

/* --- the keys --------------------------------------------------------------------------------- */

static int table_by_key(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct mk_b48));
}

bool signer_keys_have(struct signer_keys keys, const struct mk_b48 *key)
{
    return keys.n > 0 && bsearch(key, keys.sorted, keys.n, sizeof *key, table_by_key) != NULL;
}

static void table_read_pages(const struct signer_session *s, struct mk_buf *out,
                             struct mk_peers *ret_holders, const struct mk_map *map)
{
    struct mk_arena arena = {0};
    struct signer_page page;
    struct mk_bytes value;

    for (uint16_t number = 0;
         mk_map_read(map, mk_encode_in(&arena, &mk_u16_type, &number), &value) == 0 &&
         mk_decode(&page, &signer_page_type, value, &arena, NULL) == 0;
         number++) {
        if (number == 0)
            mk_datum_copy(ret_holders, &mk_peers_type, &page.holders, &s->tool->arena);
        for (size_t at = 0; number > 0 && at + SIGNER_ETH2_KEY_LEN <= page.commitments.n;
             at += (size_t)s->key.k * SIGNER_ETH2_KEY_LEN)
            mk_buf_put(out, page.commitments.p + at, SIGNER_ETH2_KEY_LEN);
    }
    mk_arena_done(&arena);
}

/* Deposits are made to these keys, and secrets dealt to these holders: both must be certified. */
static int table_read(struct signer_session *s, struct mk_buf *out, struct mk_peers *ret_holders)
{
    struct mk_fault fault;
    struct mk_map *map = NULL;
    int rv = mk_map_open(s->bond, &map, &signer_all_surfaces[SIGNER_VALIDATORS], NULL, NULL);

    mk_fault(&fault, 0, "the list of validators did not arrive in time");
    if (rv == 0)
        rv = mk_map_wait(map, 0, signer_session_left_ms(s), &fault);
    while (rv == 0 && mk_map_size(map) <= s->paging.pages)
        rv = signer_session_again(s) ? 0 : MK_ETIMEDOUT;
    if (rv == 0)
        table_read_pages(s, out, ret_holders, map);
    if (map != NULL)
        mk_map_close(map);
    return coa_tool_fail(s->tool, rv, &fault);
}

int signer_session_keys(struct signer_session *s, struct signer_keys *ret)
{
    struct mk_buf keys = {0};
    struct mk_peers holders = {0};
    struct mk_bytes kept;
    struct mk_b48 *sorted;
    int status = signer_session_await(s, NULL, "the committee");

    mk_buf_put(&keys, s->key.content.key.p, s->key.content.key.n);
    if (status == 0 && table_is_there(s))
        status = table_read(s, &keys, &holders);
    kept = mk_arena_keep_bytes(&s->tool->arena, &keys);
    sorted = mk_arena_copy(&s->tool->arena, kept.p, kept.n);
    mk_sort(sorted, kept.n / sizeof *sorted, sizeof *sorted, table_by_key);
    *ret = (struct signer_keys){(const struct mk_b48 *)kept.p, sorted, kept.n / sizeof *sorted,
                                holders};
    return status;
}

int signer_cmd_keys(struct coa_tool *t)
{
    struct signer_keys keys = {0};
    struct signer_session *s;
    int status = signer_session_open(t, &s, coa_tool_word(t, "ORGANISM", 0));

    if (status == 0 && (s->key.type != SIGNER_ETH2 || s->key.content.key.n == 0))
        return coa_tool_error(t, MK_EINVALID, "%s: it is no signer of eth2-validator.v1 with a key",
                              s->path);
    if (status == 0)
        status = signer_session_keys(s, &keys);
    for (size_t i = 0; status == 0 && i < keys.n; i++)
        coa_tool_print(t, t->json ? "{\"key\":\"%s\"}" : "0x%s", MK_HEX(&keys.v[i]));
    return status;
}

/* --- new keys --------------------------------------------------------------------------------- */

int signer_table_order_growth(struct signer_session *s, uint64_t keys, bool imported)
{
    return signer_session_order(
        s,
        (struct signer_order){signer_order_Grow,
                              .u.grow = {(uint32_t)mk_min(keys, UINT32_MAX), imported}},
        NULL);
}

int signer_table_halt(struct signer_session *s)
{
    int status = signer_session_need_table(s);

    if (status == 0 && s->paging.wanted > 0)
        status = signer_table_order_growth(s, 0, /* imported= */ false);
    return status != 0 ? status : signer_session_need_table(s);
}

static bool table_is_grown(const struct signer_session *s)
{
    return s->has_table && s->paging.wanted == 0;
}

int signer_table_create(struct signer_session *s, uint32_t total)
{
    int status = signer_table_halt(s);

    if (status != 0 || s->n_validators + 1 >= total)
        return status;
    status = signer_table_order_growth(s, total - 1 - s->n_validators, /* imported= */ false);
    return status != 0 ? status : signer_session_await(s, table_is_grown, "the keys");
}

/* --- the pages of a retired signer ------------------------------------------------------------ */

struct witness {
    struct mk_member_call call;
    struct mk_arena *arena;
    const struct signer_reply *reply;
    bool failed; /* once, so that it is not waited for again */
};

struct hearing {
    struct signer_session *session;
    struct mk_bond *bond;
    struct mk_peer peers[MK_ROSTER_MAX];
    struct witness witnesses[MK_ROSTER_MAX];
    size_t n;
};

static void table_heard(struct mk_member_call *call, int status, struct mk_bytes answer,
                        const char *why)
{
    struct witness *w = mk_container_of(call, struct witness, call);

    (void)why;
    w->failed = status != 0;
    if (status == 0)
        w->reply = mk_decode_in(w->arena, &signer_reply_type, mk_arena_bytes(w->arena, answer));
}

static bool table_all_heard(void *arg)
{
    const struct hearing *h = arg;

    for (size_t i = 0; i < h->n; i++)
        if (h->witnesses[i].call.impl != NULL && !h->witnesses[i].failed)
            return false;
    return true;
}

static const struct signer_left_page *table_stated(const struct witness *w, uint16_t number)
{
    const struct signer_reply *r = w->reply;

    return r != NULL && r->tag == signer_reply_Left && r->u.left.number == number ? &r->u.left
                                                                                  : NULL;
}

/* Merges the guards of all that state this page too, and returns how many do. */
static unsigned table_merge(const struct hearing *h, struct signer_left_page *ret,
                            const struct signer_left_page *page)
{
    struct signer_left_guard *guards =
        mk_arena_take(&h->session->tool->arena, SIGNER_PAGE_KEYS * sizeof *guards);
    unsigned agreeing = 0;

    for (size_t i = 0; i < SIGNER_PAGE_KEYS; i++)
        guards[i] = (struct signer_left_guard){.guarded = true};
    for (size_t at = 0; at < h->n; at++) {
        const struct signer_left_page *other = table_stated(&h->witnesses[at], page->number);

        if (other == NULL || other->pages != page->pages || other->guards.n != page->guards.n ||
            !mk_bytes_eq(other->commitments, page->commitments))
            continue;
        agreeing++;
        for (size_t i = 0; i < page->guards.n; i++) {
            struct signer_guard raised = {guards[i].highest};

            signer_guard_raise(&raised, &other->guards.v[i].highest);
            guards[i] = (struct signer_left_guard){guards[i].guarded && other->guards.v[i].guarded,
                                                   raised.highest};
        }
    }
    *ret = *page;
    ret->guards.v = guards;
    return agreeing;
}

/* True once so many members agree that every signature had one of them. */
static bool table_hear(struct hearing *h, struct signer_left_page *ret, uint16_t number)
{
    struct signer_session *s = h->session;
    const struct signer_content *c = &s->key.content;
    struct mk_bytes request =
        mk_encode_in(&s->tool->arena, &signer_asking_type,
                     &(struct signer_asking){signer_asking_Left, .u.left = {number}});

    for (size_t i = 0; i < h->n; i++) {
        struct witness *w = &h->witnesses[i];

        *w = (struct witness){{table_heard}, &s->tool->arena, .failed = w->failed};
        mk_call_start(h->bond, &w->call, &h->peers[i], request, signer_session_ask_ms(s));
    }
    mk_loop_run_until(s->tool->loop, table_all_heard, h, signer_session_left_ms(s));
    for (size_t i = 0; i < h->n; i++)
        mk_call_cancel(&h->witnesses[i].call);
    for (size_t i = 0; i < h->n; i++) {
        const struct signer_left_page *page = table_stated(&h->witnesses[i], number);

        if (page != NULL &&
            page->commitments.n == page->guards.n * s->key.k * SIGNER_ETH2_KEY_LEN &&
            table_merge(h, ret, page) > (unsigned)(c->committee_size - c->threshold))
            return true;
    }
    for (size_t i = 0; i < h->n; i++)
        h->witnesses[i].failed = false;
    return false;
}

/* The file may name none of the last members, so the bond is given their addresses to link to. */
static int table_open_hearing(struct hearing *h, const struct signer_census *legacy)
{
    struct mk_reference reference = signer_session_reference(h->session);
    struct mk_str hosts[MK_ROSTER_MAX];
    struct mk_fault fault;

    reference.through = hosts;
    for (; h->n < legacy->running; h->n++) {
        struct mk_str address = legacy->addresses[h->n];

        /* A peer that stays zero is never heard, which keeps the hearing open. */
        (void)mk_unhex(&h->peers[h->n], sizeof *h->peers, address.p,
                       mk_min(address.n, MK_ID_HEX - 1));
        if (address.n > MK_ID_HEX)
            hosts[reference.n_through++] = address;
    }
    return coa_tool_fail(h->session->tool,
                         mk_bond_open(h->session->tool->network, &h->bond, &reference, &fault),
                         &fault);
}

int signer_session_left_pages(struct signer_session *s, struct signer_left_pages *ret,
                              const struct signer_census *legacy)
{
    struct signer_left_page *pages =
        mk_arena_take(&s->tool->arena, (legacy->pages + 1u) * sizeof *pages);
    struct hearing h = {s};
    size_t n = 0, total = legacy->pages;
    int status = total > 0 ? table_open_hearing(&h, legacy) : 0;

    while (status == 0 && n < total) {
        if (table_hear(&h, &pages[n], (uint16_t)(n + 1))) {
            total = mk_min(total, pages[n].pages);
            n += n < total;
            signer_session_extend(s);
        } else if (!signer_session_again(s)) {
            status = coa_tool_error(s->tool, MK_ETIMEDOUT,
                                    "%s: too few retired members give page %zu of its validators; "
                                    "start them, and see that its ACL admits this reader",
                                    s->path, n + 1);
        }
    }
    mk_bond_close(h.bond);
    *ret = (struct signer_left_pages){pages, n};
    return status;
}

static bool table_can_be_taken(const struct signer_session *s)
{
    return s->has_table;
}

int signer_table_hand_over(struct signer_session *next, struct signer_left_pages pages)
{
    int status = pages.n == 0 ? 0
                              : signer_session_await(next, table_can_be_taken,
                                                     "revision 1 of the new committee");

    for (size_t i = 0; status == 0 && i < pages.n; i++) {
        signer_session_extend(next);
        status = signer_session_order(
            next, (struct signer_order){signer_order_CarryPage, .u.carry_page = pages.v[i]}, NULL);
    }
    return status;
}
