/* budget.c - the tool `purse`, which only Python offers, and its journal. */
#include "gateway/directory/home.h"
#include "gateway/directory/purse.h"
#include "gateway/tools/table.h"

/* A line is a step, or the whole purse as it was when the journal began again. */
static void budget_replay(void *purse, json_t *line)
{
    if (!web_has(line, "do"))
        json_object_update(purse, json_object_get(line, "purse"));
    else if (door_purse_check(purse, line, NULL) == 0)
        door_purse_apply(purse, line);
}

static void budget_rotate(struct door_home *h)
{
    json_t *kept;

    if (h->purse_file.lines <= DOOR_JOURNAL_SPARE_LINES)
        return;
    kept = json_pack("{s:{s:O}}", "line", "purse", h->purse);
    door_journal_rotate(&h->purse_file, kept);
    json_decref(kept);
}

/* The arguments are a step of purse.h, or empty. The answer is what is free in each part. */
static void budget_step(struct door_call *c)
{
    struct door_home *h = &c->door->home;
    struct mk_fault fault;
    int rv = MK_EEXISTS;

    if (h->purse == NULL)
        rv = mk_fault(&fault, MK_EREFUSED, "an agent without a HOME has no budget");
    else if (json_object_size(c->arguments) > 0)
        rv = door_purse_check(h->purse, c->arguments, &fault);
    if (rv == 0 && door_journal_append(&h->purse_file, c->arguments, &fault) != 0) {
        door_fail_storage(c, fault.text);
        return;
    }
    if (rv == 0) {
        door_purse_apply(h->purse, c->arguments);
        budget_rotate(h);
    }
    if (rv == 0 || rv == MK_EEXISTS)
        c->result = json_copy(json_object_get(h->purse, "free"));
    else
        door_fail(c, rv == MK_EINVALID ? "argument" : "refused", "%s", fault.text);
}

const struct door_tool door_purse = {"purse", budget_step};

int door_budget_open(struct door *d, struct mk_fault *reterr)
{
    struct door_home *h = &d->home;

    h->purse = door_purse_new();
    return door_journal_open(&h->purse_file, d->loop, door_home_file(d, "purse.jsonl"),
                             budget_replay, h->purse, reterr);
}
