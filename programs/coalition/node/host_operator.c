/* host_operator.c - `coalition host operator NODE PEER`: proposes another operator, for when the
 * present one's key is lost. */
#include "confirm.h"
#include "host.h"
#include "operate/access_request.h"

int cmd_host_operator(int argc, char **argv)
{
    struct access_request r = {0};
    const struct cli_option options[] = {
        {"component", 'c', "NAME", "The organism or module", .text = &r.component,
         .required = true},
        OPTIONS_ACCESS_REQUEST(&r),
        OPTION_YES(&r.yes),
        {0},
    };
    const struct syntax syntax = {.usage = "NODE PEER",
                                  .options = options,
                                  .json = "Print one JSON object per event",
                                  .least = 2,
                                  .most = 2};
    struct words words;

    parse_command(&words, &syntax, argc, argv);
    r.path = words.v[0];
    r.next_operator = words.v[1];
    r.json = words.json;
    return access_request_run(&r);
}
