/* quorum.c - see quorum.h.
 *
 * An owner's consent is a file in its host's folder, which the host writes itself before a change
 * of hosts that needs the raise, unless its owner has declined. That host then signs the raise
 * (rosters.c), and each committee makes it once a quorum of its members has signed. */
#include "quorum.h"
#include "internal.h"
#include "prompt.h"

#include <internal/assert.h>
#include <internal/cleanup.h>
#include <internal/output.h>

#include <string.h>

#define QUORUM_CONSENT "consent/two-thirds"
#define QUORUM_DECLINED "consent/majority"

static bool quorum_has(const char *folder, const char *name)
{
    MK_AUTO_ARENA(a);

    return door_path_exists(mk_arena_printf(&a, "%s/%s", folder, name));
}

bool society_quorum_is_wanted(const char *folder)
{
    return quorum_has(folder, QUORUM_CONSENT);
}

struct coa_choices society_quorum_choices(const char *folder)
{
    return (struct coa_choices){.keeps_majority = quorum_has(folder, QUORUM_DECLINED)};
}

int society_quorum_choose(struct mk_env *loop, const char *folder, bool two_thirds,
                          struct mk_fault *reterr)
{
    MK_AUTO_ARENA(a);

    mk_files_remove(
        loop, mk_arena_printf(&a, "%s/%s", folder, two_thirds ? QUORUM_DECLINED : QUORUM_CONSENT),
        0);
    return mk_files_write(
        loop, mk_arena_printf(&a, "%s/%s", folder, two_thirds ? QUORUM_CONSENT : QUORUM_DECLINED),
        0, mk_str_bytes(two_thirds ? MK_STR("two-thirds\n") : MK_STR("majority\n")), reterr);
}

static bool quorum_host_has_raised(const struct mk_peer_status *status)
{
    bool has = status != NULL && status->n_components > 0;

    for (size_t i = 0; has && i < status->n_components; i++)
        has = status->components[i].trust.in_force.rule == MK_TRUST_TWO_THIRDS;
    return has;
}

struct mk_tolerance society_tolerance(const struct membership *m, size_t voters,
                                      struct society_statuses all)
{
    const struct mk_tolerance t = mk_tolerance_of(
        membership_charter_tolerates_liars(m->charter) ? MK_TRUST_MAJORITY : MK_TRUST_ALL, voters);
    size_t raised = 0;

    for (size_t i = 0; i < all.n; i++)
        raised += quorum_host_has_raised(all.v[i]);
    /* Among so many hosts, one is honest. */
    return t.rule == MK_TRUST_MAJORITY && raised > 0 && raised >= t.to_forge
               ? mk_tolerance_of(MK_TRUST_TWO_THIRDS, voters)
               : t;
}

struct quorum_survey {
    struct mk_tolerance now;
    size_t willing; /* the voters that say that they would sign a raise */
};

static size_t quorum_count_voters(const struct membership_hosts *hosts)
{
    size_t n = 0;

    for (size_t i = 0; i < hosts->n; i++)
        n += hosts->v[i].seated;
    return n;
}

static struct quorum_survey quorum_ask(struct coa_tool *t, const struct membership *m,
                                       const struct membership_hosts *hosts)
{
    const struct society_statuses all = society_hosts_statuses(t, m, hosts);
    struct quorum_survey s = {society_tolerance(m, quorum_count_voters(hosts), all)};

    MK_ASSERT(all.n == 0 || hosts->v != NULL);
    for (size_t i = 0; i < all.n; i++) {
        s.willing += hosts->v[i].seated && society_host_says(all.v[i], "signs_raise");
    }
    society_statuses_done(all);
    return s;
}

static int quorum_agree(struct coa_tool *t, const struct membership *m,
                        const struct mk_tolerance *now)
{
    struct mk_fault fault;
    const int rv = society_quorum_choose(t->loop, m->folder, /* two_thirds= */ true, &fault);

    if (rv == 0 && !t->json)
        coa_tool_print(
            t,
            "You agree to a quorum of two thirds. It comes once %s have agreed, and "
            "all hosts run. Each of them runs:\n  coalition society quorum DIR two-thirds",
            now->rule == MK_TRUST_ALL
                ? "there are three hosts, two of their owners"
                : mk_arena_printf(&t->arena, "the owners of %zu of the %zu hosts", now->quorum,
                                  now->members));
    return coa_tool_fail(t, rv, &fault);
}

static void quorum_print_warning(void *tool, struct mk_str line)
{
    coa_tool_note(tool, "%.*s", SOCIETY_STR(line));
}

int society_quorum_review(struct coa_tool *t, const struct membership *m,
                          const struct membership_list *l, bool adds)
{
    const struct membership_hosts hosts = membership_list_hosts(l, &t->arena);
    const size_t voters = quorum_count_voters(&hosts), then = adds ? voters + 1 : voters - 1;
    const struct coa_choices choices = society_quorum_choices(m->folder);
    struct quorum_survey s = {society_tolerance(m, voters, (struct society_statuses){0})};
    struct mk_tolerance next = mk_tolerance_of(s.now.rule, then);

    if (s.now.rule == MK_TRUST_ALL || voters == 0 || then < MK_TRUST_MEMBERS_MIN)
        return 0;
    /* Otherwise both quorums give the same numbers, and no host need be asked. */
    if (mk_tolerance_gains_by_raise(&s.now) || mk_tolerance_gains_by_raise(&next))
        s = quorum_ask(t, m, &hosts);
    next = mk_tolerance_of(coa_choices_next_rule(&choices, &s.now, then), then);
    if (next.rule > s.now.rule && s.willing < s.now.quorum) {
        coa_tool_note(
            t,
            "note: the quorum may stay a majority. Raising it takes %zu hosts, and only %zu say "
            "that they would sign; the others have declined or do not answer",
            s.now.quorum, s.willing);
        next = mk_tolerance_of(s.now.rule, then);
    }
    coa_prompt_warn(&s.now, &next, quorum_print_warning, t);
    if (next.rule > s.now.rule)
        coa_tool_note(t, "note: with this change, two thirds of the hosts must sign");
    return 0;
}

static int quorum_decide(struct coa_tool *t, const struct membership *m,
                         const struct membership_list *l, bool agrees)
{
    const struct membership_hosts hosts =
        l->v != NULL ? membership_list_hosts(l, &t->arena) : m->state.status.hosts;
    const struct quorum_survey s = quorum_ask(t, m, &hosts);
    const bool raised = s.now.rule == MK_TRUST_TWO_THIRDS;
    const struct mk_tolerance next = mk_tolerance_of(MK_TRUST_TWO_THIRDS, s.now.members);
    struct mk_buf text = {0};
    struct mk_fault fault;
    int status = 0;

    if (raised && !agrees)
        return coa_tool_error(t, MK_EREFUSED, "two thirds sign already, and that is permanent");
    if (agrees && s.now.rule != MK_TRUST_ALL && !t->json) {
        mk_tolerance_describe(&text, MK_TOLERANCE_SENTENCES, &next, NULL);
        coa_tool_print(t, "%s\n%.*s",
                       raised ? "Two thirds sign already." : "With two thirds:", (int)text.n - 1,
                       mk_buf_text(&text));
    }
    mk_buf_done(&text);
    if (!agrees)
        status = coa_tool_fail(
            t, society_quorum_choose(t->loop, m->folder, /* two_thirds= */ false, &fault), &fault);
    else if (!raised)
        status = quorum_agree(t, m, &s.now);
    if (status == 0 && t->json)
        web_print(t, json_pack("{s:b, s:b}", "agreed", agrees, "raised", raised));
    else if (status == 0 && !agrees)
        coa_tool_print(t, "Your host signs no raise, also when the hosts change. What it has "
                          "signed may still count.");
    return status;
}

int society_quorum(struct coa_tool *t)
{
    const char *word = coa_tool_word(t, "QUORUM", 0);
    const bool agrees = strcmp(word, "two-thirds") == 0;
    struct membership_list list = {0};
    struct membership m = {0};
    struct mk_fault skipped;
    int status = agrees || strcmp(word, "majority") == 0
                     ? society_open(t, &m, coa_tool_word(t, "DIR", 0))
                     : coa_tool_misuse(t, "QUORUM must be two-thirds or majority");

    if (status == 0 && !society_is_host(t, m.folder))
        status = coa_tool_error(t, MK_EREFUSED,
                                "%s is an agent directory, and only hosts decide on the quorum; "
                                "name your host's directory",
                                m.folder);
    if (status == 0)
        status = society_list_stored(t, &list, &m, &skipped);
    if (status == 0)
        status = quorum_decide(t, &m, &list, agrees);
    membership_list_done(&list);
    membership_done(&m);
    return status;
}
