/* checkout.c - see checkout.h. */
#include "gateway/tools/tasks/checkout.h"

#include "gateway/calls/site.h"

#include "board/withholding.h"

#include <string.h>

static void checkout_add(struct door_call *c, struct board_tags *io, struct board_tags from)
{
    struct mk_str *tags = mk_arena_take(&c->arena, BOARD_TAGS_MAX * sizeof *tags);
    size_t n = 0;

    for (size_t i = 0; i < io->n; i++)
        tags[n++] = io->v[i];
    for (size_t i = 0; i < from.n && n < BOARD_TAGS_MAX; i++) {
        if (board_repository_of(from.v[i]).name.n > 0)
            tags[n++] = from.v[i];
    }
    *io = (struct board_tags){tags, n};
}

bool door_tasks_tag_repository(struct door_board *v, struct board_fields *io)
{
    const struct mk_str own = door_site_tag(v->call);
    const struct board_card *parent = NULL;

    if (own.n == 0 || board_names_repository(io->tags))
        return true;
    if (io->parent.some &&
        !door_board_card(v, &parent, "parent", &io->parent.v, sizeof io->parent.v))
        return false;
    checkout_add(v->call, &io->tags,
                 parent != NULL && board_names_repository(parent->tags)
                     ? parent->tags
                     : (struct board_tags){&own, 1});
    return true;
}

void door_tasks_warn_if_untagged(struct door_call *c, const struct board_card *card)
{
    if (c->result != NULL && door_site_tag(c).n > 0 && card->tags.n == BOARD_TAGS_MAX &&
        !board_names_repository(card->tags))
        json_object_set_new(
            c->result, "warning",
            json_string("Its eight tags leave no room for `repo:`, so agents in any "
                        "repository may take it. Replace one of them."));
}

void door_tasks_keep_repository(struct door_call *c, struct board_tags *io,
                                const struct board_card *card)
{
    if (door_site_tag(c).n > 0 && io->n > 0 && !board_names_repository(*io))
        checkout_add(c, io, card->tags);
}

struct mk_str door_result_text(struct door_call *c, size_t most)
{
    const struct mk_str result = web_get_str(c->arguments, "result");
    const struct mk_str line = web_get_str(json_object_get(c->arguments, DOOR_CHECKOUT), "line");
    const char *gap = result.n == 0 ? "" : result.p[result.n - 1] == '\n' ? "\n" : "\n\n";
    struct mk_buf text = {0};

    if (line.n == 0 || result.n + strlen(gap) + line.n > most)
        return result;
    mk_buf_put(&text, result.p, result.n);
    mk_buf_printf(&text, "%s%s", gap, line.p);
    return mk_arena_keep(&c->arena, &text);
}
