/* wire.c - see wire.h. */
#include "membership/wire.h"

#include <string.h>

/* A renewal carries at most one consent and one proposal for each host and committee. */
#define PROPOSALS_MAX ((size_t)MEMBERSHIP_HOSTS_MAX * MK_TICKETS_MAX)

MK_STRUCT_DEFINE(membership_file, "SocietyFile", MEMBERSHIP_FILE_TABLE)
MK_SEQ_DEFINE(membership_files, membership_file, MK_TICKETS_MAX + 1, 0)
MK_STRUCT_DEFINE(membership_consent, "RosterConsent", MEMBERSHIP_CONSENT_TABLE)
MK_SEQ_DEFINE(membership_consents, membership_consent, PROPOSALS_MAX, 0)
MK_STRUCT_DEFINE(membership_join, "Join", MEMBERSHIP_JOIN_TABLE)
MK_STRUCT_DEFINE(membership_renew, "Renew", MEMBERSHIP_RENEW_TABLE)
MK_STRUCT_DEFINE(membership_wrapped, "WrappedAsk", MEMBERSHIP_WRAPPED_TABLE)
MK_ENUM_DEFINE(membership_request, "MembershipRequest", MEMBERSHIP_REQUEST_TABLE)
MK_CHOICE_DEFINE(membership_standing, MEMBERSHIP_STANDING_TABLE)
MK_STRUCT_DEFINE(membership_host, "SocietyHost", MEMBERSHIP_HOST_TABLE)
MK_SEQ_DEFINE(membership_hosts, membership_host, MEMBERSHIP_HOSTS_MAX, 0)
MK_STRUCT_DEFINE(membership_status, "MembershipStatus", MEMBERSHIP_STATUS_TABLE)
MK_STRUCT_DEFINE(membership_proposal, "RosterProposal", MEMBERSHIP_PROPOSAL_TABLE)
MK_SEQ_DEFINE(membership_proposals, membership_proposal, PROPOSALS_MAX, 0)
MK_STRUCT_DEFINE(membership_answer, "MembershipAnswer", MEMBERSHIP_ANSWER_TABLE)

bool membership_name_is_valid(struct mk_str name)
{
    for (size_t i = 0; i < name.n; i++) {
        const char x = name.p[i];

        if (!((x >= 'a' && x <= 'z') || (x >= 'A' && x <= 'Z') || (x >= '0' && x <= '9') ||
              (i > 0 && (x == '-' || x == '_' || x == '.'))))
            return false;
    }
    return name.n > 0 && name.n <= MEMBERSHIP_NAME_MAX;
}

bool membership_names_match(struct mk_str x, struct mk_str y)
{
    return x.n == y.n && strncasecmp(x.p, y.p, x.n) == 0;
}
