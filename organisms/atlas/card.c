/* card.c - the shapes of Atlas, and the two signatures in them. */
#include "atlas/atlas.h"
#include "atlas/internal.h"

#define CARD_TAG "atlas.card.v1"
#define OPERATOR_TAG "atlas.operator.v1"

MK_TEXT_DEFINE(atlas_hint, ATLAS_HINT_MAX, 0)
MK_SEQ_DEFINE(atlas_hints, atlas_hint, ATLAS_HINTS_MAX, 0)
MK_ENUM_DEFINE(atlas_status, "Status", ATLAS_STATUS_TABLE)
MK_STRUCT_DEFINE(atlas_card, "MemberCard", ATLAS_CARD_TABLE)
MK_STRUCT_DEFINE(atlas_set_operator, "SetOperator", ATLAS_SET_OPERATOR_TABLE)
MK_ENUM_DEFINE(atlas_command, "AtlasCommand", ATLAS_COMMAND_TABLE)

void atlas_card_sign(struct atlas_card *card, const struct mk_id *module_id,
                     const struct mk_key *operator_)
{
    card->operator = operator_->peer;
    mk_sign_value(&atlas_card_type, card, CARD_TAG, module_id, operator_);
}

int atlas_card_verify(const struct atlas_card *card, const struct mk_id *module_id)
{
    return mk_verify_value(&atlas_card_type, card, CARD_TAG, module_id, &card->operator);
}

void atlas_set_operator_sign(struct atlas_set_operator *s, const struct mk_id *module_id,
                             const struct mk_key *before)
{
    mk_sign_value(&atlas_set_operator_type, s, OPERATOR_TAG, module_id, before);
}

int atlas_set_operator_verify(const struct atlas_set_operator *s, const struct mk_id *module_id,
                              const struct mk_peer *before)
{
    return mk_verify_value(&atlas_set_operator_type, s, OPERATOR_TAG, module_id, before);
}
