/* fleet.h - the median over several operators' oracles. Its surfaces are those of oracle/oracle.h.
 */
#ifndef ORGANISMS_FLEET_FLEET_H
#define ORGANISMS_FLEET_FLEET_H

#include "oracle/oracle.h"

#ifdef __cplusplus
extern "C" {
#endif

#define FLEET_CONTENT_TABLE(F, S)     \
    F(S, coa_pairs, pairs)            \
    F(S, coa_oracle_sources, sources) \
    F(S, mk_u8, quorum)               \
    F(S, mk_u32, max_age_ms)
MK_STRUCT_DECLARE(fleet_content, FLEET_CONTENT_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_FLEET_FLEET_H */
