/* shuffle.c - `compute shuffle`: stays in the module's zipnet, and may rent a machine through it.
 *
 * It leaves at the same time whether it rents, fails to or never tries. It starts no ssh, since
 * that would show this host's address. */
#include "compute/shell.h"
#include "credentials/credentials.h"
#include "disk.h"

#include <internal/reach.h>
#include <mosaik/files.h>
#include <mosaik/world.h>

#define SHUFFLE_JOIN_MS 30000u
#define SHUFFLE_STAY_MS_MAX (3650 * COA_DAY_MS)
#define SHUFFLE_KEY "request.key"

struct shuffle {
    struct coa_tool *tool;
    const char *dir; /* NULL: it rents nothing */
    uint64_t within_ms, stay_ms;
    struct mk_key key;
    struct compute_rent rent;
    struct compute_courier *courier;
    struct mk_timer timer;
    bool renting;
    int status;
};

static void shuffle_finish(struct shuffle *s, int rv, const struct mk_fault *fault)
{
    s->renting = false;
    s->status = coa_tool_fail(s->tool, rv, fault);
    coa_tool_note(s->tool, "staying in the shuffle, because leaving now would show who asked");
}

static void shuffle_save_login(void *owner, int rv, const struct compute_remote *login,
                               const struct mk_fault *fault)
{
    struct shuffle *s = owner;
    struct coa_tool *t = s->tool;
    struct coa_tool_file files[COMPUTE_LOGIN_FILES];
    struct mk_fault why = *fault;

    if (rv == 0)
        compute_login_files(files, login, &t->arena);
    for (size_t i = 0; rv == 0 && i < MK_COUNT(files); i++)
        rv = mk_files_write(t->loop, mk_files_join(&t->arena, s->dir, mk_str_of(files[i].name)),
                            MK_FILES_SECRET | MK_FILES_NEW, files[i].content, &why);
    if (rv == 0)
        coa_tool_print(
            t, "ready: run `ssh -F config grant` in %s. The provider sees where ssh connects from.",
            s->dir);
    shuffle_finish(s, rv, &why);
}

static void shuffle_granted(void *owner, int rv, const struct compute_grant *grant,
                            const struct mk_fault *fault)
{
    struct shuffle *s = owner;

    if (rv != 0) {
        shuffle_finish(s, rv, fault);
        return;
    }
    coa_tool_print(s->tool, "grant %s: waiting for the machine", MK_HEX(&grant->request_id));
    compute_courier_claim(s->courier, &(struct compute_claim){grant->request_id, &s->rent.ask,
                                                              coa_tool_word(s->tool, "--from", 0),
                                                              shuffle_save_login, s});
}

static void shuffle_request(struct mk_timer *t)
{
    struct shuffle *s = mk_container_of(t, struct shuffle, timer);
    const struct compute_hidden_request r = {&s->rent.ask, s->rent.limits, s->rent.needs.avoid,
                                             shuffle_granted, s};
    struct mk_fault fault;
    const int rv = compute_courier_request(s->courier, &r, &fault);

    if (rv != 0)
        shuffle_finish(s, rv, &fault);
}

static int shuffle_read_options(struct shuffle *s)
{
    struct coa_tool *t = s->tool;
    const struct coa_tool_option options[] = {
        {"--within", &coa_ms_type, &s->within_ms}, {"--stay", &coa_ms_type, &s->stay_ms}, {0}};
    int status = coa_tool_values(t, options);

    s->renting = s->dir != NULL;
    s->stay_ms = mk_min(s->stay_ms, SHUFFLE_STAY_MS_MAX);
    if (status == 0 &&
        (coa_tool_has(t, "--workload") != s->renting || coa_tool_has(t, "--for") != s->renting))
        return coa_tool_misuse(t, "--workload, --for and -o go together");
    if (status != 0 || !s->renting)
        return status;
    if (s->within_ms >= s->stay_ms)
        return coa_tool_misuse(t, "--stay must be longer than --within, which is 1m by default");
    status = compute_tool_ask_from(t, &s->rent.ask);
    if (status == 0 && compute_asks_tdx(&s->rent.ask.workload))
        return coa_tool_misuse(
            t, "a TDX machine is verified over ssh, which shows your address; use `compute shell`");
    return status != 0 ? status : compute_tool_terms(t, &s->rent, (struct compute_schemes){0});
}

/* The names are checked now, so that no machine is rented whose login cannot be saved. */
static int shuffle_save_key(struct shuffle *s)
{
    struct mk_fault fault = {{0}};
    struct coa_disk_writer w = {s->tool->loop, s->dir, &fault};
    struct coa_tool_file files[COMPUTE_LOGIN_FILES];

    compute_login_files(files, &(struct compute_remote){MK_STR(""), MK_STR("")}, &s->tool->arena);
    for (size_t i = 0; i < MK_COUNT(files); i++)
        coa_disk_expect_new(&w, files[i].name);
    coa_disk_expect_new(&w, SHUFFLE_KEY);
    coa_disk_save_key(&w, &s->key, SHUFFLE_KEY);
    return coa_tool_fail(s->tool, w.error, &fault);
}

static int shuffle_stay(struct shuffle *s)
{
    struct coa_tool *t = s->tool;
    uint64_t delay_ms, end_ns;

    compute_courier_join_wait(s->courier, SHUFFLE_JOIN_MS);
    coa_tool_catch_interrupt(t);
    end_ns = mk_now(t->loop) + s->stay_ms * MK_MS;
    mk_entropy(t->loop, &delay_ms, sizeof delay_ms);
    if (s->renting) {
        delay_ms %= s->within_ms + 1;
        coa_tool_note(t, "the request leaves in %u s", (unsigned)(delay_ms / 1000));
        mk_timer_start(t->loop, &s->timer, mk_now(t->loop) + delay_ms * MK_MS);
    }
    for (size_t shown = SIZE_MAX; mk_now(t->loop) < end_ns && coa_tool_pause(t, COMPUTE_POLL_MS);) {
        struct mk_fault why;
        const size_t crowd = compute_courier_crowd(s->courier, &why);

        if (crowd != shown && crowd > 0)
            coa_tool_note(t, "the shuffle has %zu clients", crowd);
        else if (crowd != shown)
            coa_tool_note(t, "the shuffle: %s", why.text);
        shown = crowd;
    }
    mk_timer_stop(&s->timer);
    if (!s->renting)
        return s->status;
    coa_tool_note(t,
                  "leaving without a login; a request that was sent stays open until its deadline");
    return t->interrupted ? COMPUTE_TOOL_INTERRUPTED
                          : coa_tool_error(t, MK_ETIMEDOUT, "--stay was too short");
}

int compute_tool_shuffle(struct coa_tool *t)
{
    struct shuffle s = {t, coa_tool_word(t, "-o", 0), COA_MINUTE_MS, SHUFFLE_STAY_MS_MAX,
                        .timer.cb = shuffle_request};
    struct compute_client client = {0};
    struct mk_fault fault = {{0}};
    int status = shuffle_read_options(&s);

    mk_proxy_forbid_fallback(t->loop);
    credentials_key_draw(t->loop, &s.key);
    if (status == 0)
        status = compute_tool_client(t, &client, NULL);
    client.key = &s.key; /* --key only connects */
    if (status == 0)
        status = coa_tool_fail(
            t, compute_courier_open_hidden(&s.courier, &client, t->coalition, &fault), &fault);
    if (status == 0 && s.renting)
        status = shuffle_save_key(&s);
    if (status == 0) {
        status = shuffle_stay(&s);
        compute_courier_leave_wait(s.courier, COMPUTE_LEAVE_MS);
    }
    compute_courier_close(s.courier);
    mk_key_done(&s.key);
    return status;
}
