/* health.c - see health.h.
 *
 * "Healthy" means that one more member may be stopped. The Raft configuration cannot tell that: it
 * lists a stopped member as a voter. So each member must answer for itself, and the leader must
 * hear it too. */
#include "health.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

const char *text_at(const json_t *o, const char *key)
{
    const char *s = json_string_value(json_object_get(o, key));

    return s != NULL ? s : "";
}

long long number_of(const json_t *o, const char *key)
{
    return (long long)json_integer_value(json_object_get(o, key));
}

json_t *health_node(const struct mk_status_answer *a)
{
    json_t *o = a->status == 0 ? json_loadb((const char *)a->json.p, a->json.n, 0, NULL) : NULL;

    if (o == NULL) {
        o = json_object();
        json_object_set_new(o, "peer",
                            json_stringn(a->address.p, a->address.n < 64 ? a->address.n : 64));
        json_object_set_new(o, "error",
                            json_string(a->status != 0 ? a->fault.text : "the answer is not JSON"));
    }
    json_object_set_new(o, "address", json_text(a->address));
    return o;
}

/* The item of a list whose key holds these 64 hex digits; NULL: none. */
static const json_t *health_find(const json_t *o, const char *list, const char *key,
                                 const char *hex)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(o, list), i, item)
    {
        if (strncmp(text_at(item, key), hex, 64) == 0)
            return item;
    }
    return NULL;
}

static bool health_leads(const struct health_member *m)
{
    return strcmp(text_at(m->component, "state"), "leading") == 0;
}

static bool health_votes(const struct health_member *m)
{
    return health_leads(m) || strcmp(text_at(m->component, "state"), "following") == 0;
}

static bool health_knows_more(const struct health_member *a, const struct health_member *b)
{
    static const char *const keys[] = {"epoch", "term", "applied", "last"};

    if (health_leads(a) != health_leads(b))
        return health_leads(a);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
        if (number_of(a->component, keys[i]) != number_of(b->component, keys[i]))
            return number_of(a->component, keys[i]) > number_of(b->component, keys[i]);
    return false;
}

static void health_say(struct health *h, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static void health_say(struct health *h, const char *fmt, ...)
{
    size_t n = strlen(h->why);
    va_list ap;

    if (n > 0 && n + 2 < sizeof h->why)
        n += (size_t)snprintf(h->why + n, sizeof h->why - n, "; ");
    va_start(ap, fmt);
    vsnprintf(h->why + n, sizeof h->why - n, fmt, ap);
    va_end(ap);
}

static void health_judge_member(struct health *h, const struct health_member *m)
{
    const char *peer = m->address.p;
    const json_t *seen = health_find(h->best->component, "members", "peer", peer);

    if (json_object_get(m->node, "error") != NULL)
        health_say(h, "%.16s does not answer", peer);
    else if (m->component == NULL)
        health_say(h, "%.16s does not run it", peer);
    else if (!health_votes(m))
        health_say(h, "%.16s has no vote (%s)", peer, text_at(m->component, "state"));
    else if (health_leads(h->best) &&
             (!json_is_true(json_object_get(seen, "linked")) ||
              strncmp(text_at(m->component, "leader"), h->best->address.p, 64) != 0))
        health_say(h, "%.16s is not in touch with the leader", peer);
}

/* A node of an earlier build does not name its first roster. */
static bool health_edited(const json_t *component, const struct mk_reference *r)
{
    const json_t *first = json_object_get(component, "first_roster");
    char hex[MK_ID_HEX];
    json_t *file;
    bool equal;

    if (first == NULL || !r->has_version0 ||
        strcmp(text_at(component, "deployment"), mk_id_hex(&r->deployment, hex)) != 0)
        return false;
    file = json_array();
    for (size_t i = 0; i < r->roster.peers.n; i++)
        json_array_append_new(file, json_id(&r->roster.peers.v[i]));
    equal = json_equal(first, file);
    json_decref(file);
    return !equal;
}

static void health_judge(struct health *h)
{
    if (h->edited)
        health_say(h, "the members have another first roster than the file: restore `committee`, "
                      "and put the addresses of later members into `peers`");
    if (!h->majority)
        health_say(h, "no majority");
    else if (!health_leads(h->best))
        health_say(h, "it has no leader");
    else if (!json_is_true(json_object_get(h->best->component, "settled")))
        health_say(h, "a member is being added or removed");
    for (unsigned i = 0; i < h->n; i++)
        health_judge_member(h, &h->members[i]);
    if (!health_leads(h->best) && h->n - h->lost <= h->n / 2)
        health_say(h, "too few have a log: `committee --recover` shows what can be done");
}

void health_read(struct health *ret, const struct mk_survey *s, size_t committee,
                 const struct mk_reference *r, bool any_deployment)
{
    const struct mk_status_answer *a;
    unsigned connected = 0;
    char hex[MK_ID_HEX];

    *ret = (struct health){.n = 0};
    mk_id_hex(any_deployment ? &r->stable_id : &r->deployment, hex);
    while ((a = mk_survey_member(s, committee, ret->n)) != NULL) {
        struct health_member *m = &ret->members[ret->n++];

        m->address = a->address;
        m->node = health_node(a);
        m->component =
            health_find(m->node, "components", any_deployment ? "stable_id" : "deployment", hex);
        if (m->component != NULL && (ret->best == NULL || health_knows_more(m, ret->best)))
            ret->best = m;
        ret->with_log += json_is_true(json_object_get(m->component, "has_log"));
        ret->lost += json_is_false(json_object_get(m->component, "has_log")) &&
                     strcmp(text_at(m->component, "state"), "blank") != 0;
        ret->voting += health_votes(m);
        connected += health_votes(m) && strstr(text_at(m->component, "why"), "no majority") == NULL;
    }
    ret->majority = connected > ret->n / 2;
    if (ret->best == NULL) {
        health_say(ret, "no member answered");
        return;
    }
    ret->edited = health_edited(ret->best->component, r);
    health_judge(ret);
}

bool health_caught_up(struct health *h, long long entry)
{
    for (unsigned i = 0; i < h->n; i++) {
        long long behind = entry - number_of(h->members[i].component, "applied");

        if (behind > 0) {
            health_say(h, "%.16s is %lld entries behind", h->members[i].address.p, behind);
            return false;
        }
    }
    return true;
}

bool health_retired(const struct health *h)
{
    return h->best != NULL && json_is_true(json_object_get(
                                  json_object_get(h->best->component, "retired"), "in_effect"));
}

void health_done(struct health *h)
{
    for (unsigned i = 0; i < h->n; i++)
        json_decref(h->members[i].node);
    *h = (struct health){.n = 0};
}
