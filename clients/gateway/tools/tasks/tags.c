/* tags.c - the arguments `add_tags` and `remove_tags` (action.h).
 *
 * The board takes a whole list. The version keeps that from undoing a concurrent edit, and update.c
 * then tries again. */
#include "gateway/tools/tasks/action.h"

static bool tags_contain(const json_t *list, struct mk_str tag)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (mk_str_eq(web_str(json_array_get(list, i)), tag))
            return true;
    }
    return false;
}

bool door_tasks_merges_tags(const json_t *arguments)
{
    return json_array_size(json_object_get(arguments, "add_tags")) > 0 ||
           json_array_size(json_object_get(arguments, "remove_tags")) > 0;
}

bool door_tasks_check_tag_changes(struct door_call *c)
{
    const json_t *added = json_object_get(c->arguments, "add_tags");

    if (door_tasks_merges_tags(c->arguments) && web_has(c->arguments, "tags"))
        return door_fail(c, "argument",
                         "tags: leave it out when you pass `add_tags` or `remove_tags`");
    for (size_t i = 0; i < json_array_size(added); i++) {
        const struct mk_str tag = web_str(json_array_get(added, i));

        if (tag.n == 0 || tag.n > BOARD_TAG_MAX)
            return door_fail(c, "argument", "add_tags: each has 1 to %u bytes of UTF-8",
                             BOARD_TAG_MAX);
        if (tags_contain(json_object_get(c->arguments, "remove_tags"), tag))
            return door_fail(c, "argument", "add_tags: do not also name a tag in `remove_tags`");
    }
    return true;
}

bool door_tasks_merge_tags(const struct door_board *v, struct board_update *io,
                           const struct board_card *card)
{
    struct door_call *c = v->call;
    const json_t *added = json_object_get(c->arguments, "add_tags");
    struct mk_str *tags = mk_arena_take(&c->arena, BOARD_TAGS_MAX * sizeof *tags);
    size_t n = 0;

    if (!door_tasks_merges_tags(c->arguments))
        return true;
    if (!door_tasks_check_tag_changes(c) || !door_tasks_card_is_current(v, card))
        return false;
    for (size_t i = 0; i < card->tags.n; i++) {
        if (!tags_contain(json_object_get(c->arguments, "remove_tags"), card->tags.v[i]))
            tags[n++] = card->tags.v[i];
    }
    for (size_t i = 0; i < json_array_size(added); i++) {
        const struct mk_str tag = web_str(json_array_get(added, i));
        size_t at = 0;

        while (at < n && !mk_str_eq(tags[at], tag))
            at++;
        if (at == BOARD_TAGS_MAX)
            return door_fail(c, "argument",
                             "add_tags: a task has at most %u tags; also pass `remove_tags`",
                             BOARD_TAGS_MAX);
        if (at == n)
            tags[n++] = tag;
    }
    io->fields.tags = (struct board_tags){tags, n};
    io->set |= BOARD_SET_TAGS;
    if (io->if_version == 0)
        io->if_version = board_copy_detail(&v->copy, &card->id).version;
    return true;
}
