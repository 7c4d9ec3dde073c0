/* service.c - Atlas as a service (coalition/service.h). Its content is the catalogue of the
 * coalition that ships it. */
#include "atlas/internal.h"

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    return atlas_machine_new(ret, s->encoded, reterr);
}

/** Members' operators decide who publishes cards: all that the coalition file states. */
static void service_founding(struct mk_founding *io, const struct coa_start *s, struct mk_arena *a)
{
    (void)io;
    (void)s;
    (void)a;
}

const struct coa_service atlas_service = {
    .type = "atlas",
    .about = "The coalition's directory: a signed card of each member.",
    .content = {.type = &coa_atlas_content_type},
    COA_SURFACES(atlas_revised_surfaces),
    .machine = service_machine,
    .driver = atlas_driver_new,
    .founding = service_founding,
    .command = &atlas_command_type,
    .query = &mk_member_id_type,
    .commands = atlas_commands,
    .signs = (const char *const[]){"atlas.", NULL},
};
