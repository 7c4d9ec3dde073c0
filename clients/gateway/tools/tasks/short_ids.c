/* short_ids.c - which task has a short id (tasks.h).
 *
 * Maps are keyed by whole ids. So the id is guessed from what the gateway has seen, or a host is
 * asked. The task's certified card then shows whether the short id is its own. Only if that fails
 * are the maps copied and searched. */
#include "gateway/tools/tasks/hints.h"

#include <string.h>

struct short_search {
    const struct door_board *view;
    const struct mk_id *prefix;
    unsigned bytes;
    const struct board_card *best;
};

/* A name may have more digits than it needs. Where it then fits two tasks, it is the later one's,
 * whose own name is the longer. */
static void short_consider(struct short_search *s, const struct board_card *card)
{
    if (card != NULL && card->name_bytes <= s->bytes &&
        memcmp(&card->id, s->prefix, s->bytes) == 0 &&
        (s->best == NULL || s->best->name_bytes < card->name_bytes))
        s->best = card;
}

static bool short_is_settled(const struct short_search *s)
{
    return s->best != NULL && s->best->name_bytes == s->bytes;
}

static void short_visit(void *arg, struct mk_bytes key, struct mk_bytes was, struct mk_bytes value)
{
    struct short_search *s = arg;

    (void)was;
    if (key.n == sizeof *s->prefix && memcmp(key.p, s->prefix, s->bytes) == 0)
        short_consider(s, mk_decode_in(&s->view->call->arena, &board_card_type, value));
}

static bool short_in_journal(const struct door *d, struct mk_id *ret, const struct mk_id *prefix,
                             unsigned bytes)
{
    const struct board_name name = board_name(prefix, bytes);
    const char *key;
    json_t *record;

    json_object_foreach(d->home.acts, key, record)
    {
        if (mk_str_starts(web_get_str(record, "task"), name.text + strlen("t-")))
            return mk_id_unhex(ret, web_get_str(record, "task")) == 0;
    }
    return false;
}

static bool short_recall(const struct door_board *v, struct mk_id *ret, const struct mk_id *prefix,
                         unsigned bytes)
{
    return door_board_has_seen(v->call->door, ret, prefix, bytes) ||
           short_in_journal(v->call->door, ret, prefix, bytes);
}

static int short_ask(const struct door_board *v, struct board_batch *ret,
                     const struct mk_id *prefix, unsigned bytes)
{
    return door_board_hint(
        v, ret, &(struct board_query){board_query_Named, .u.named = {*prefix, (uint8_t)bytes}}, 0);
}

bool door_board_guess(const struct door_board *v, struct mk_id *ret, struct mk_str name)
{
    struct board_batch named;
    struct mk_id prefix;
    unsigned bytes;

    if (!board_name_parse(&prefix, &bytes, name))
        return false;
    *ret = prefix;
    if (bytes == sizeof prefix || short_recall(v, ret, &prefix, bytes))
        return true;
    if (short_ask(v, &named, &prefix, bytes) != 0 || named.n == 0)
        return false;
    *ret = named.v[0];
    return true;
}

static int short_try(struct short_search *s, struct door_board *v, const struct mk_id *id)
{
    const struct board_card *card;
    const int rv = door_board_card_by_id(v, &card, id);

    if (rv == 0)
        short_consider(s, card);
    return rv == MK_ESTALE ? rv : 0;
}

static int short_search_maps(struct short_search *s)
{
    static const unsigned maps[] = {BOARD_BACKLOG, BOARD_FINISHED};

    for (size_t i = 0; i < MK_COUNT(maps) && !short_is_settled(s); i++) {
        const struct door_surface *map = door_board_need(s->view, maps[i]);

        if (map == NULL)
            return MK_ESTALE;
        mk_archive_diff(NULL, door_present(map), short_visit, s);
    }
    return 0;
}

int door_board_card_by_name(struct door_board *v, const struct board_card **ret,
                            const struct mk_id *prefix, unsigned bytes, bool thorough)
{
    struct short_search s = {v, prefix, bytes};
    struct board_batch named = {0};
    struct mk_id id;
    int rv = short_recall(v, &id, prefix, bytes) ? short_try(&s, v, &id) : 0;

    if (rv == 0 && !short_is_settled(&s))
        rv = short_ask(v, &named, prefix, bytes);
    if (rv == 0 && s.best == NULL && named.n == 0 && !thorough)
        return MK_ENOTFOUND;
    for (size_t i = 0; rv == 0 && i < named.n && !short_is_settled(&s); i++)
        rv = short_try(&s, v, &named.v[i]);
    if (rv != MK_ESTALE)
        rv = short_search_maps(&s);
    if (rv != 0 || s.best == NULL)
        return rv != 0 ? rv : MK_ENOTFOUND;
    return door_board_card_by_id(v, ret, &s.best->id);
}
