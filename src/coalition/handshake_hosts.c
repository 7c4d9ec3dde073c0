/* handshake_hosts.c - the hosts in a handshake's roll call: who runs which committee, and where. */
#include "coalition/handshake.h"

#include <internal/contacts.h>

#include <string.h>

static json_t *handshake_host_entry(struct handshake *h, const struct coa_contact *host)
{
    const struct coa_contact *known = coa_contacts_find(h->contacts, &host->peer);
    json_t *hosts = json_object_get(h->facts, "hosts"), *entry;
    struct mk_str place = known != NULL ? known->address : host->address;
    size_t i;

    if (hosts == NULL) {
        hosts = json_array();
        json_object_set_new(h->facts, "hosts", hosts);
    }
    json_array_foreach(hosts, i, entry)
    {
        if (strcmp(json_string_value(json_object_get(entry, "peer")), MK_HEX(&host->peer)) == 0)
            return entry;
    }
    mk_str_cut(&place, '@');
    entry = json_pack("{s:o*, s:o, s:o, s:[]}", "name",
                      known != NULL && known->name.n > 0 ? json_text(known->name) : NULL, "peer",
                      json_id(&host->peer), "address", json_text(place), "roles");
    json_array_append_new(hosts, entry);
    return entry;
}

void coa_handshake_enlist_hosts(struct handshake *h, const struct mk_id *stable_id,
                                struct coa_contacts first_roster, const char *role)
{
    struct coa_contacts hosts = first_roster;
    const bool *keeps_journal = NULL;
    bool is_present = false;

    for (size_t i = 0; i < h->n_present && !is_present; i++) {
        is_present = mk_id_eq(&h->present[i].stable_id, stable_id);
        if (is_present) {
            hosts = (struct coa_contacts){h->present[i].v, h->present[i].n};
            keeps_journal = h->present[i].keeps_journal;
        }
    }
    for (size_t i = 0; i < hosts.n; i++) {
        json_t *entry = handshake_host_entry(h, &hosts.v[i]);

        json_array_append_new(json_object_get(entry, "roles"),
                              json_sprintf("%s%s", role, is_present ? "" : " (first roster)"));
        if (keeps_journal == NULL || !keeps_journal[i])
            continue;
        if (json_object_get(entry, "journals") == NULL)
            json_object_set_new(entry, "journals", json_array());
        json_array_append_new(json_object_get(entry, "journals"), json_string(role));
    }
}
