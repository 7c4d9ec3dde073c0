/* sources.h - where outside data comes from, as the content of an oracle or a feed states it. */
#ifndef ORGANISMS_SOURCES_SOURCES_H
#define ORGANISMS_SOURCES_SOURCES_H

#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SOURCES_PINS_MAX 8u
#define SOURCES_ENDPOINTS_MAX 16u

MK_OPTION_DECLARE(sources_opt_text, mk_text)
/** Each is the SHA-256 of a SubjectPublicKeyInfo. */
MK_SEQ_DECLARE(sources_pins, mk_b32)
#define SOURCES_ENDPOINT_TABLE(F, S) \
    F(S, mk_text, url)               \
    F(S, sources_pins, pins)
MK_STRUCT_DECLARE(sources_endpoint, SOURCES_ENDPOINT_TABLE)
MK_SEQ_DECLARE(sources_endpoints, sources_endpoint)

/* An exchange's WebSocket stream. */
#define SOURCES_VENUE_TABLE(F, S)        \
    F(S, Binance, 0, mk_unit, binance)   \
    F(S, Coinbase, 1, mk_unit, coinbase) \
    F(S, Kraken, 2, mk_unit, kraken)     \
    F(S, KrakenV1, 3, mk_unit, kraken_v1)
MK_ENUM_DECLARE(sources_venue, SOURCES_VENUE_TABLE)
#define SOURCES_CEX_TABLE(F, S) \
    F(S, sources_venue, venue)  \
    F(S, mk_name, symbol)       \
    F(S, sources_endpoint, endpoint)
MK_STRUCT_DECLARE(sources_cex, SOURCES_CEX_TABLE)

/* A pool on an EVM chain. `pool` is its address. */
#define SOURCES_WINDOW_TABLE(F, S) F(S, mk_u32, window_s)
MK_STRUCT_DECLARE(sources_window, SOURCES_WINDOW_TABLE)
#define SOURCES_COINS_TABLE(F, S) \
    F(S, mk_u8, i)                \
    F(S, mk_u8, j)
MK_STRUCT_DECLARE(sources_coins, SOURCES_COINS_TABLE)
#define SOURCES_PROTOCOL_TABLE(F, S)                         \
    F(S, UniswapV2, 0, mk_unit, uniswap_v2)                  \
    F(S, UniswapV3, 1, sources_window, uniswap_v3)           \
    F(S, CurveVirtualPrice, 2, mk_unit, curve_virtual_price) \
    F(S, CurveDy, 3, sources_coins, curve_dy)
MK_ENUM_DECLARE(sources_protocol, SOURCES_PROTOCOL_TABLE)
#define SOURCES_ARCHIVE_TABLE(F, S) \
    F(S, sources_endpoints, nodes)  \
    F(S, mk_u8, quorum)
MK_STRUCT_DECLARE(sources_archive, SOURCES_ARCHIVE_TABLE)
#define SOURCES_LIGHT_TABLE(F, S)      \
    F(S, sources_endpoints, beacon)    \
    F(S, sources_endpoints, execution) \
    F(S, mk_id, checkpoint)            \
    F(S, mk_bool, finalized)
MK_STRUCT_DECLARE(sources_light, SOURCES_LIGHT_TABLE)
#define SOURCES_READ_TABLE(F, S)               \
    F(S, Archive, 0, sources_archive, archive) \
    F(S, Light, 1, sources_light, light)
MK_ENUM_DECLARE(sources_read, SOURCES_READ_TABLE)
#define SOURCES_AMM_TABLE(F, S)      \
    F(S, mk_u64, chain_id)           \
    F(S, mk_member_id, pool)         \
    F(S, sources_protocol, protocol) \
    F(S, mk_u8, decimals0)           \
    F(S, mk_u8, decimals1)           \
    F(S, sources_read, read)
MK_STRUCT_DECLARE(sources_amm, SOURCES_AMM_TABLE)

/* Another oracle, a URL that is polled, a command's output, a file that grows. */
#define SOURCES_PEER_TABLE(F, S) \
    F(S, mk_id, stable_id)       \
    F(S, mk_peer, operator)      \
    F(S, mk_opt_measurements, measurements)
MK_STRUCT_DECLARE(sources_peer, SOURCES_PEER_TABLE)
#define SOURCES_HTTP_TABLE(F, S)         \
    F(S, sources_endpoint, endpoint)     \
    F(S, mk_text, pointer)               \
    F(S, sources_opt_text, time_pointer) \
    F(S, mk_u32, interval_ms)            \
    F(S, sources_opt_text, credential)
MK_STRUCT_DECLARE(sources_http, SOURCES_HTTP_TABLE)
#define SOURCES_COMMAND_TABLE(F, S) F(S, mk_text, command)
MK_STRUCT_DECLARE(sources_command, SOURCES_COMMAND_TABLE)
#define SOURCES_FILE_TABLE(F, S) F(S, mk_text, path)
MK_STRUCT_DECLARE(sources_file, SOURCES_FILE_TABLE)

#define SOURCES_FROM_TABLE(F, S)               \
    F(S, Cex, 0, sources_cex, cex)             \
    F(S, Amm, 1, sources_amm, amm)             \
    F(S, Peer, 2, sources_peer, peer)          \
    F(S, Http, 3, sources_http, http)          \
    F(S, Command, 4, sources_command, command) \
    F(S, File, 5, sources_file, file)
MK_ENUM_DECLARE(sources_from, SOURCES_FROM_TABLE)

/* One node's settings; README.md describes them. */
#define SOURCES_ENTRIES_MAX 512u
#define SOURCES_ENTRY_TABLE(F, S) \
    F(S, mk_text, name)           \
    F(S, mk_text, value)
MK_STRUCT_DECLARE(sources_entry, SOURCES_ENTRY_TABLE)
MK_SEQ_DECLARE(sources_entries, sources_entry)
#define SOURCES_CREDENTIAL_TABLE(F, S) \
    F(S, mk_text, name)                \
    F(S, sources_entries, value)
MK_STRUCT_DECLARE(sources_credential, SOURCES_CREDENTIAL_TABLE)
MK_SEQ_DECLARE(sources_credentials, sources_credential)
/** Paths in a settings file. In a reader's job, and in its settings, they are the files' texts. */
#define SOURCES_PEM_PAIR_TABLE(F, S) \
    F(S, mk_text, cert)              \
    F(S, mk_text, key)
MK_STRUCT_DECLARE(sources_pem_pair, SOURCES_PEM_PAIR_TABLE)
#define SOURCES_CLIENT_CERT_TABLE(F, S)   \
    F(S, mk_text, name) /* "host:port" */ \
    F(S, sources_pem_pair, value)
MK_STRUCT_DECLARE(sources_client_cert, SOURCES_CLIENT_CERT_TABLE)
MK_SEQ_DECLARE(sources_client_certs, sources_client_cert)
#define SOURCES_SETTINGS_TABLE(F, S)   \
    F(S, sources_entries, resolve)     \
    F(S, sources_credentials, headers) \
    F(S, sources_opt_text, archive)    \
    F(S, sources_opt_text, chain)      \
    F(S, sources_client_certs, client_cert)
MK_STRUCT_DECLARE(sources_settings, SOURCES_SETTINGS_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOURCES_SOURCES_H */
