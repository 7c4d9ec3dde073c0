/* cloud.c - what clouds and hosts answer a bridge. The first byte picks a backend and a task; each
 * answer after it is a byte for its status, then a body up to a zero. */
#include "targets.h"

#include "bridge/backend.h"

#include <string.h>

#define CLOUD_BACKENDS 4u
#define CLOUD_ENDPOINT "http://cloud.example"
#define CLOUD_NAME "1111111111111111111111111111111111111111"
#define CLOUD_TAGS "{\"" BRIDGE_MARK "\":\"m\",\"" BRIDGE_GRANT "\":\"" CLOUD_NAME "\"}"

static void cloud_converse(struct bridge_task *t, const uint8_t *p, const uint8_t *end)
{
    static const unsigned statuses[] = {200, 202, 307, 400, 401, 404, 409, 0};
    enum bridge_next next = BRIDGE_CALL;

    while (next < BRIDGE_UP && p < end) {
        struct mk_http_message m = {statuses[*p++ % MK_COUNT(statuses)]};

        m.body = MK_BYTES(p, strnlen((const char *)p, (size_t)(end - p)));
        p += m.body.n + (p + m.body.n < end);
        bridge_task_ask(t);
        FUZZ_CHECK(t->call.url == NULL ||
                   mk_str_starts(mk_str_of(t->call.url), CLOUD_ENDPOINT "/") ||
                   mk_str_starts(mk_str_of(t->call.url), CLOUD_ENDPOINT ":443/"));
        next = bridge_task_hear(t, &m, 0);
    }
}

bool fuzz_cloud(const uint8_t *p, size_t n)
{
    static const struct bridge_settings settings = {.runner.v.url = MK_STR_INIT("url")};
    static const struct bridge_account account = {.token_endpoint.v =
                                                      MK_STR_INIT(CLOUD_ENDPOINT "/")};
    static const uint16_t ports[] = {1, 2};
    static const struct bridge_host host = {MK_STR_INIT("h"), .address = MK_STR_INIT("h"),
                                            .ports = {ports, 2}};
    static const struct compute_order order;
    const unsigned choice = n > 0 ? p[0] : 0;
    const struct bridge_backend *b = bridge_backends[choice % CLOUD_BACKENDS];
    const struct bridge_step *steps[] = {b->provision, b->watch, b->usage, b->list, b->terminate};
    struct bridge_site site = {
        b,   &settings,          &account, &host, &MK_UNIVERSE, {MK_STR("r")}, CLOUD_ENDPOINT,
        "m", .token_until_ms = 1};
    struct bridge_task task = {&site, steps[choice / CLOUD_BACKENDS % MK_COUNT(steps)], &order,
                               MK_STR("t"), .machine = {CLOUD_NAME}};

    if (n == 0)
        return false;
    cloud_converse(&task, p + 1, p + n);
    bridge_task_done(&task);
    bridge_site_done(&site);
    return true;
}

void fuzz_make_cloud(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const bodies[CLOUD_BACKENDS] = {
        "{\"state\":\"running\",\"port\":1,\"why\":\"\",\"cpu_ns\":1,\"mib_ms\":1,\"net_bytes\":1}"
        "\n",
        "<?xml version='1.0'?>"
        "<Response><reservationSet><item><instancesSet><item><instanceId>i</instanceId>"
        "<instanceState><name>running</name></instanceState><tagSet/></item></instancesSet></item>"
        "</reservationSet><nextToken>&amp;</nextToken></Response>",
        "{\"name\":\"o\",\"status\":\"RUNNING\",\"access_token\":\"t\",\"nextPageToken\":\"n\","
        "\"items\":{\"zones/z\":{\"instances\":[{\"name\":\"g-" CLOUD_NAME
        "\",\"labels\":" CLOUD_TAGS "}]}}}",
        "{\"nextLink\":\"" CLOUD_ENDPOINT "/n\",\"access_token\":\"t\",\"tags\":" CLOUD_TAGS
        ",\"value\":[{\"name\":\"g-" CLOUD_NAME "\",\"tags\":" CLOUD_TAGS "}]}"};
    const uint8_t choice = (uint8_t)fuzz_u64(r);

    mk_buf_put_u8(out, choice);
    for (uint64_t n = 1 + fuzz_below(r, 5); n > 0; n--) {
        mk_buf_put_u8(out, fuzz_below(r, 3) == 0 ? (uint8_t)fuzz_u64(r) : 0);
        mk_buf_put_str(out, bodies[choice % CLOUD_BACKENDS]);
        mk_buf_put_u8(out, 0);
    }
}
