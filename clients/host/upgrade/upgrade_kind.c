/* upgrade_kind.c - see upgrade.h. */
#include "host/upgrade/upgrade.h"
#include "host/upgrade/upgrade_member.h"

#include <mosaik/text.h>
#include <mosaik/world.h>

MK_STRUCT_DEFINE(upgrade_terms, "UpgradeTerms", UPGRADE_TERMS_TABLE)

int upgrade_terms_read(struct upgrade_terms *ret, const struct mk_proposal_header *h,
                       struct mk_fault *reterr)
{
    if (!mk_str_is(h->kind, upgrade_kind.name) || h->committees.n != 1 || h->content.size > 0)
        return mk_fault(reterr, MK_EMALFORMED, "an upgrade names one committee, and no content");
    return mk_decode(ret, &upgrade_terms_type, h->body, NULL, reterr);
}

static int kind_summarise(const struct proposal_site *s, struct mk_buf *out,
                          const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    const char *label;
    struct upgrade_terms t;
    const int rv = upgrade_terms_read(&t, h, reterr);

    if (rv != 0)
        return rv;
    label = upgrade_members_label(s->upgrades, &h->committees.v[0].deployment);
    if (label == NULL)
        return mk_fault(reterr, MK_EINVALID, "that component does not run a WebAssembly module");
    if (h->expires_ms > mk_wall_ms(s->loop) + (UPGRADE_DAYS + 1) * MK_PROPOSAL_DAY_MS)
        return mk_fault(reterr, MK_ELIMIT,
                        "an upgrade is proposed for at most %u days; check the clocks of both "
                        "machines",
                        UPGRADE_DAYS);
    mk_buf_printf(out, "upgrade %s to the WebAssembly module %.16s", label, MK_HEX(&t.module));
    return 0;
}

static void kind_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    upgrade_members_offer(s->upgrades, v, s->self);
}

const struct proposal_kind upgrade_kind = {
    .name = "upgrade", .summarise = kind_summarise, .work = kind_work};
