/* types.c - the tables of chronicle.h. */
#include "chronicle/batch.h"

MK_STRUCT_DEFINE(chronicle_other, "Other", CHRONICLE_OTHER_TABLE)
MK_ENUM_DEFINE(chronicle_kind, "ChronicleKind", CHRONICLE_KIND_TABLE)
MK_OPTION_DEFINE(chronicle_opt_tick, mk_at_tick)
MK_BLOB_DEFINE(chronicle_payload, CHRONICLE_PAYLOAD_MAX)
MK_STRUCT_DEFINE(chronicle_entry, "ChronicleEntry", CHRONICLE_ENTRY_TABLE)
MK_STRUCT_DEFINE(chronicle_draft, "ChronicleDraft", CHRONICLE_DRAFT_TABLE)

MK_STRUCT_DEFINE(chronicle_published, "Published", CHRONICLE_PUBLISHED_TABLE)
MK_STRUCT_DEFINE(chronicle_member_rotated, "MemberRotated", CHRONICLE_MEMBER_ROTATED_TABLE)
MK_STRUCT_DEFINE(chronicle_retired, "ComponentRetired", CHRONICLE_RETIRED_TABLE)
MK_STRUCT_DEFINE(chronicle_module_changed, "ModuleChanged", CHRONICLE_MODULE_CHANGED_TABLE)
MK_STRUCT_DEFINE(chronicle_issuer_rotated, "TicketIssuerRotated", CHRONICLE_ISSUER_ROTATED_TABLE)
MK_OPTION_DEFINE(chronicle_opt_name, mk_name)
MK_STRUCT_DEFINE(chronicle_coalition_retired, "CoalitionRetired", CHRONICLE_COALITION_RETIRED_TABLE)
MK_STRUCT_DEFINE(chronicle_advisory, "Advisory", CHRONICLE_ADVISORY_TABLE)
MK_SEQ_DEFINE(chronicle_pointers, mk_evidence_pointer, MK_EVIDENCE_MAX, 0)
MK_STRUCT_DEFINE(chronicle_challenge, "BeaconChallenge", CHRONICLE_CHALLENGE_TABLE)
MK_STRUCT_DEFINE(chronicle_agent_heartbeat, "AgentHeartbeat", CHRONICLE_AGENT_HEARTBEAT_TABLE)
MK_STRUCT_DEFINE(chronicle_provider_heartbeat, "ProviderHeartbeat",
                 CHRONICLE_PROVIDER_HEARTBEAT_TABLE)
MK_STRUCT_DEFINE(chronicle_source_catalog, "SourceCatalog", CHRONICLE_SOURCE_CATALOG_TABLE)

MK_STRUCT_DEFINE(chronicle_cosignature, "Cosignature", CHRONICLE_COSIGNATURE_TABLE)
MK_STRUCT_DEFINE(chronicle_stored, "ChronicleStored", CHRONICLE_STORED_TABLE)
MK_STRUCT_DEFINE(chronicle_fresh, "ChronicleFresh", CHRONICLE_FRESH_TABLE)
MK_STRUCT_DEFINE(chronicle_item, "ChronicleItem", CHRONICLE_ITEM_TABLE)
MK_SEQ_DEFINE(chronicle_items, chronicle_item, CHRONICLE_BATCH_MAX, 0)
MK_STRUCT_DEFINE(chronicle_batch, "ChronicleBatch", CHRONICLE_BATCH_TABLE)
MK_ENUM_DEFINE(chronicle_command, "ChronicleCommand", CHRONICLE_COMMAND_TABLE)
MK_STRUCT_DEFINE(chronicle_query, "ChronicleQuery", CHRONICLE_QUERY_TABLE)
MK_STRUCT_DEFINE(chronicle_manifest, "ChronicleManifest", CHRONICLE_MANIFEST_TABLE)
