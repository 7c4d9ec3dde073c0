/* mcp_roots.c - asks a client on this machine for its roots, and passes them to its connection.
 *
 * Only clients before MCP 2026-07-28 are asked. Later ones have no session to keep roots in. */
#include "gateway/calls/connection.h"
#include "gateway/protocols/rpc.h"

void door_mcp_ask_roots(struct door_client *client)
{
    if (!client->has_roots || client->connection == NULL || client->door->home.component == NULL)
        return;
    client->roots_question = ++client->questions;
    door_connection_expect_roots(client->connection);
    door_rpc_send(client, json_pack("{s:I,s:s}", "id", (json_int_t)client->roots_question, "method",
                                    "roots/list"));
}

/* An answer to an earlier question is outdated. */
void door_mcp_notice_roots(struct door_client *client, const json_t *message)
{
    if (web_is(message, "method", MCP_INITIALIZED) ||
        web_is(message, "method", "notifications/roots/list_changed"))
        door_mcp_ask_roots(client);
    else if (client->roots_question != 0 && !web_has(message, "method") &&
             web_get_number(message, "id") == client->roots_question)
        door_connection_set_roots(client->connection,
                                  json_object_get(json_object_get(message, "result"), "roots"));
}
