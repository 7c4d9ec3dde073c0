/* print.c - cards, grants and jobs as lines for people. With --json a command prints all fields. */
#include "compute/commands.h"

#include <inttypes.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define PRINT_MICRO 1000000u
#define PRINT_SHOWN 8u /* bytes of a digest */

static void print_dollars(struct mk_buf *out, const char *before, uint64_t microusd)
{
    mk_buf_printf(out, "%s$%" PRIu64 ".%06" PRIu64, before, microusd / PRINT_MICRO,
                  microusd % PRINT_MICRO);
}

static void print_card(struct mk_buf *out, const struct compute_card *card,
                       const struct compute_verified *verified)
{
    const struct compute_capabilities *c = &card->capabilities;
    char initrd[2 * PRINT_SHOWN + 1];

    mk_buf_printf(out, "provider %.16s: %" PRIu64 " millicores, %" PRIu64 " MiB%s",
                  MK_HEX(&card->provider_id), c->max_cpu_millicores, c->max_ram_mib,
                  !c->tdx_capable    ? ""
                  : verified == NULL ? ", TDX (not verified)"
                  : verified->intel  ? ", TDX"
                                     : ", TDX (not under Intel's root)");
    if (verified != NULL && verified->boot.some) {
        mk_hex(initrd, verified->boot.v.initrd.b, PRINT_SHOWN);
        mk_buf_printf(out, ", guests with the initrd %s", initrd);
    }
    for (size_t i = 0; i < c->regions.n; i++) {
        mk_buf_put_str(out, i == 0 ? " in " : ", ");
        mk_print_json_str(out, c->regions.v[i]);
    }
    for (size_t i = 0; i < card->declared_rates.n; i++) {
        print_dollars(out, "; core-hour ", card->declared_rates.v[i].core_hour_microusd);
        print_dollars(out, ", GiB-hour ", card->declared_rates.v[i].gib_hour_microusd);
    }
    for (size_t i = 0; i < card->schemes.n; i++) {
        mk_buf_put_str(out, i == 0 ? "; schemes " : ", ");
        mk_print_json_str(out, card->schemes.v[i]);
    }
}

/** A module whose clock is an Almanac counts ticks, which have no date. */
static bool print_has_dates(const struct coa_tool *t)
{
    const struct coa_module_config *body = coa_module_body(&t->coalition->config, COA_COMPUTE);
    struct coa_compute_content content;

    return body != NULL &&
           mk_decode(&content, &coa_compute_content_type, body->content, NULL, NULL) == 0 &&
           content.clock.tag == coa_clock_Millis;
}

static void print_grant(struct mk_buf *out, const struct compute_grant *g, bool dates)
{
    char from[MK_DATE_TEXT], to[MK_DATE_TEXT];

    mk_buf_printf(out, "grant %s: provider %.16s, granted from ", MK_HEX(&g->request_id),
                  MK_HEX(&g->provider));
    if (dates)
        mk_buf_printf(out, "%s to %s", mk_date_text(g->valid_from / 1000, from),
                      mk_date_text(g->valid_to / 1000, to));
    else
        mk_buf_printf(out, "%" PRIu64 " to %" PRIu64, g->valid_from, g->valid_to);
}

static void print_job(struct mk_buf *out, const struct compute_job *job)
{
    struct mk_id provider = compute_provider_id(&job->provider_key);
    bool known = job->phase < compute_phase_type.n_fields;

    mk_buf_printf(out, "%s: %" PRIu64 " millicores, %" PRIu64 " MiB",
                  known ? compute_phase_type.fields[job->phase].name : "Unknown", job->millicores,
                  job->ram_mib);
    if (job->phase < compute_phase_Granted)
        return;
    mk_buf_printf(out, " at provider %.16s", MK_HEX(&provider));
    print_dollars(out, " for ", job->cost_microusd);
    if (job->logged_to == job->valid_from && job->phase != compute_phase_Closed)
        mk_buf_put_str(out, "; no usage is logged yet");
    else
        mk_buf_printf(out,
                      "; used %" PRIu64 " core-seconds, %" PRIu64 " MiB-seconds, %" PRIu64 " bytes",
                      job->used.cpu_core_seconds, job->used.ram_mib_seconds, job->used.net_bytes);
}

void compute_tool_say_request(struct coa_tool *t, const struct compute_request *request,
                              const struct mk_id *module_id)
{
    const struct mk_id id = compute_request_id(request, module_id);
    struct mk_buf fields = {0};
    char deadline[MK_DATE_TEXT];

    if (t->json) {
        mk_print_json(&fields, &compute_request_type, request);
        coa_tool_print(t, "{\"id\":\"%s\",%s", MK_HEX(&id), mk_buf_text(&fields) + 1);
    } else {
        if (print_has_dates(t))
            mk_buf_put_str(&fields, mk_date_text(request->deadline / 1000, deadline));
        else
            mk_buf_printf(&fields, "%" PRIu64, request->deadline);
        coa_tool_print(t, "request %s: %u s for requester %s, deadline %s", MK_HEX(&id),
                       request->duration_sec, MK_HEX(&request->requester_key),
                       mk_buf_text(&fields));
    }
    mk_buf_done(&fields);
}

void compute_tool_say_card(struct coa_tool *t, const struct compute_card *card,
                           const struct compute_attestation *attestation)
{
    struct mk_buf line = {0};

    if (t->json) {
        coa_tool_say(t, &compute_card_type, card);
        return;
    }
    print_card(&line, card, compute_verified_at(attestation, mk_wall_ms(t->loop)));
    coa_tool_print(t, "%s", mk_buf_text(&line));
    mk_buf_done(&line);
}

void compute_tool_say(struct coa_tool *t, const struct mk_type *type, const void *value)
{
    struct mk_buf line = {0};

    if (type == &compute_grant_type)
        print_grant(&line, value, print_has_dates(t));
    else if (type == &compute_job_type)
        print_job(&line, value);
    if (t->json || line.n == 0)
        coa_tool_say(t, type, value);
    else
        coa_tool_print(t, "%.*s", (int)line.n, (const char *)line.p);
    mk_buf_done(&line);
}
