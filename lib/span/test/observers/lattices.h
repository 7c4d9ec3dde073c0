/* lattices.h - a bed whose voices speak for lattices. */
#ifndef SOCIETY_TEST_LATTICES_H
#define SOCIETY_TEST_LATTICES_H

#include "span/test/bed.h"

#include <mosaik/text.h>

/** Starts the service at revision 0, with voices[i] speaking for lattices[i]. The content lists
 * them backwards, as a file may. market is one more member, or NULL. */
static inline void lattices_start_unrevised(struct bed *b, const struct coa_service *service,
                                            const char *keys,
                                            const struct mk_evidence_surface *surface,
                                            const struct mk_member_id *lattices,
                                            struct bed_member *voices, unsigned n,
                                            const struct bed_member *market)
{
    char hex[2][MK_ID_HEX];
    struct mk_buf content = {0};

    mk_buf_printf(&content, "%s\nlattices = [", keys);
    for (unsigned i = n; i-- > 0;) {
        mk_hex(hex[0], &lattices[i], sizeof lattices[i]);
        mk_buf_printf(&content, "'%s%024d',", hex[0], 0);
    }
    mk_buf_put_str(&content, "]\n");
    for (unsigned i = n; i-- > 0;) {
        voices[i] = bed_member(i + 1, *surface);
        mk_hex(hex[1], &voices[i].operator_.peer, sizeof(struct mk_peer));
        mk_buf_printf(&content, "[[members]]\nstable_id = '%s'\noperator = '%s'\n",
                      mk_id_hex(&voices[i].stable_id, hex[0]), hex[1]);
    }
    if (market != NULL)
        mk_buf_printf(&content, "[[members]]\nrole = 'market'\nstable_id = '%s'\noperator = '%s'\n",
                      MK_HEX(&market->stable_id), MK_HEX(&market->operator_.peer));
    mk_buf_put_u8(&content, 0);
    bed_start_unrevised(b, service, (const char *)content.p);
    mk_buf_done(&content);
    for (unsigned i = 0; i < n; i++)
        bed_done(b, bed_enrol(b, &b->node, &voices[i], SPAN_VOICE));
    if (market != NULL)
        bed_done(b, bed_enrol(b, &b->node, market, SPAN_MARKET));
}

static inline void lattices_start(struct bed *b, const struct coa_service *service,
                                  const char *keys, const struct mk_evidence_surface *surface,
                                  const struct mk_member_id *lattices, struct bed_member *voices,
                                  unsigned n)
{
    lattices_start_unrevised(b, service, keys, surface, lattices, voices, n, NULL);
    bed_revise(b);
}

#endif
