/* types.c - the descriptors of offer.h. */
#include "offer/offer.h"

MK_ENUM_DEFINE(offer_rule, "OfferRule", OFFER_RULE_TABLE)
MK_STRUCT_DEFINE(offer_router, "OfferRouter", OFFER_ROUTER_TABLE)
MK_SEQ_DEFINE(offer_routers, offer_router, OFFER_ROUTERS_MAX, MK_SEQ_KEYED)
MK_OPTION_DEFINE(offer_opt_source, lattice_source)
MK_STRUCT_DEFINE(offer_content, "OfferContent", OFFER_CONTENT_TABLE)
MK_STRUCT_DEFINE(offer_bundle, "Bundle", OFFER_BUNDLE_TABLE)
MK_STRUCT_DEFINE(offer_entry, "OfferEntry", OFFER_ENTRY_TABLE)
MK_SEQ_DEFINE(offer_entries, offer_entry, OFFER_BIDS_MAX, MK_SEQ_KEYED)
MK_STRUCT_DEFINE(offer_bids, "Bids", OFFER_BIDS_TABLE)
MK_STRUCT_DEFINE(offer_winner, "Winner", OFFER_WINNER_TABLE)
MK_OPTION_DEFINE(offer_opt_winner, offer_winner)
MK_STRUCT_DEFINE(offer_outcome, "AuctionOutcome", OFFER_OUTCOME_TABLE)
MK_STRUCT_DEFINE(offer_sealed, "OfferSealed", OFFER_SEALED_TABLE)
MK_OPTION_DEFINE(offer_opt_sealed, offer_sealed)
MK_STRUCT_DEFINE(offer_bid, "Bid", OFFER_BID_TABLE)
MK_STRUCT_DEFINE(offer_shuffled, "ShuffledBid", OFFER_SHUFFLED_TABLE)
MK_SEQ_DEFINE(offer_routes, mk_evidence_pointer, OFFER_ROUTERS_MAX, 0)
MK_STRUCT_DEFINE(offer_routed, "RoutedLegs", OFFER_ROUTED_TABLE)
MK_STRUCT_DEFINE(offer_route, "OfferRoute", OFFER_ROUTE_TABLE)
MK_ENUM_DEFINE(offer_command, "OfferCommand", OFFER_COMMAND_TABLE)

#define FIRST_SURFACES                                                             \
    {MK_SURFACE_STREAM, "bids", NULL, &offer_bids_type, LATTICE_RETAINED},         \
    {                                                                              \
        MK_SURFACE_STREAM, "outcomes", NULL, &offer_outcome_type, LATTICE_RETAINED \
    }
const struct mk_surface_spec offer_surfaces[OFFER_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec offer_all_surfaces[OFFER_ALL_SURFACES] = {
    FIRST_SURFACES,
    {MK_SURFACE_STREAM, "routed", NULL, &offer_routed_type, LATTICE_RETAINED, .since = 1},
};
const struct mk_evidence_surface offer_evidence = {&offer_surfaces[OFFER_OUTCOMES], "slot"};
const struct mk_evidence_surface offer_routed_evidence = {&offer_all_surfaces[OFFER_ROUTED],
                                                          "slot"};
