/* cmd_emulator.c - `coalition emulator DIR`: a TDX emulator for development, made or renewed. */
#include "attest.h"

#include <stdio.h>
#include <string.h>

struct emulator_input {
    struct words words;
    uint64_t seconds;
    struct mk_measurements measured;
    bool has_mr_td;
};

static void emulator_take_register(const struct cli_option *o, const char *value)
{
    if (mk_unhex(o->to, sizeof(struct mk_b48), value, strlen(value)) != 0)
        wrong_usage("--%s: a register is 96 hex digits", o->name);
}

static void emulator_parse(struct emulator_input *in, int argc, char **argv)
{
    struct mk_measurements *m = &in->measured;
    const struct cli_option options[] = {
        {"mr-td", 'm', "HEX", "The MRTD of its quotes (default: that of DIR, or a fixed value)",
         .given = &in->has_mr_td, .take = emulator_take_register, .to = m->mr_td.b},
        {"mr-config-id", 0, "HEX", "The MRCONFIGID of its quotes", .given = &m->mr_config_id.some,
         .take = emulator_take_register, .to = m->mr_config_id.v.b},
        {"rtmr0", 0, "HEX", "The RTMR0 of its quotes", .given = &m->rtmr0.some,
         .take = emulator_take_register, .to = m->rtmr0.v.b},
        {"rtmr1", 0, "HEX", "The RTMR1 of its quotes", .given = &m->rtmr1.some,
         .take = emulator_take_register, .to = m->rtmr1.v.b},
        {"rtmr2", 0, "HEX", "The RTMR2 of its quotes", .given = &m->rtmr2.some,
         .take = emulator_take_register, .to = m->rtmr2.v.b},
        {"rtmr3", 0, "HEX", "The RTMR3 of its quotes", .given = &m->rtmr3.some,
         .take = emulator_take_register, .to = m->rtmr3.v.b},
        {"valid", 'v', "S", "How long the collateral is valid (default: 30d)",
         .number = &in->seconds, .min = 1, .max = 366 * 86400u, .unit_ms = SECOND_MS},
        {0},
    };
    const struct syntax syntax = {
        .usage = "DIR",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (!in->has_mr_td &&
        (m->mr_config_id.some || m->rtmr0.some || m->rtmr1.some || m->rtmr2.some || m->rtmr3.some))
        wrong_usage("--mr-config-id and --rtmr0 to --rtmr3 need --mr-td");
}

int cmd_emulator(int argc, char **argv)
{
    struct emulator_input in = {.seconds = EMULATOR_DAYS * 86400u};
    struct mk_fault fault = {{0}};
    struct mk_measurements m;
    int rv;

    emulator_parse(&in, argc, argv);
    rv = emulator_lay_out(in.words.v[0], in.has_mr_td ? &in.measured : NULL, (uint32_t)in.seconds,
                          &m, &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    if (in.words.json)
        print_json(json_pack("{s:s, s:s, s:s, s:s}", "dir", in.words.v[0], "mr_td",
                             MK_HEX(&m.mr_td), "rtmr1", MK_HEX(&m.rtmr1.v), "rtmr2",
                             MK_HEX(&m.rtmr2.v)));
    else
        printf("%s: %s\nmr_td %s\nrtmr1 %s\nrtmr2 %s\n", in.words.v[0], MK_EMULATOR_NAME,
               MK_HEX(&m.mr_td), MK_HEX(&m.rtmr1.v), MK_HEX(&m.rtmr2.v));
    return STATUS_DONE;
}
