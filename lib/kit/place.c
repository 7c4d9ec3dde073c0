/* place.c - see place.h. */
#include "place.h"

#include <coalition/file.h>
#include <internal/reach.h>
#include <mosaik/http_guard.h>

#include <string.h>

#define PORT ":7700"

bool coa_place_is_wildcard(const char *address)
{
    return strncmp(address, "0.0.0.0:", 8) == 0 || strncmp(address, "[::]:", 5) == 0;
}

static const char *place_complete(const char *word, const char *port, struct mk_arena *a)
{
    const char *colon = strrchr(word, ':');
    struct mk_str rest = mk_str_of(word);

    if (mk_str_skip(&rest, "https://") || mk_str_skip(&rest, "wss://"))
        return mk_arena_printf(a, "wss://%s", rest.p);
    return mk_arena_printf(a, "%s%s", word,
                           colon != NULL && strchr(colon, ']') == NULL ? "" : port);
}

static int place_check(const char *option, const char *address, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    const struct mk_peer anybody = {{1}};
    const char *text = mk_arena_printf(a, "%s@%s", MK_HEX(&anybody), address);
    struct coa_contact contact;
    struct mk_fault why;

    if (coa_contact_parse(&contact, mk_str_of(text), &why) == 0)
        return 0;
    return mk_fault_from(reterr, MK_EINVALID, &why, "%s: %.*s; write it as %s", option,
                         (int)strcspn(why.text, ";"), why.text,
                         mk_address_is_url(mk_str_of(address)) ? "wss://host.example/path"
                                                               : "host.example" PORT);
}

/* The address that others dial may be that of a NAT, so only a loopback address is bound itself. */
static const char *place_listener(const char *at)
{
    if (strncmp(at, "localhost:", 10) == 0)
        return "127.0.0.1";
    if (mk_http_is_loopback(mk_str_of(at)))
        return at;
    return at[strspn(at, "0123456789.")] == ':' ? "0.0.0.0" : "[::]";
}

int coa_place_parse(struct coa_place *ret, const char *at, const char *listen, struct mk_arena *a,
                    struct mk_fault *reterr)
{
    struct coa_place p = {at != NULL ? place_complete(at, PORT, a) : MK_ADDRESS_RELAYED};
    const bool direct =
        strcmp(p.at, MK_ADDRESS_RELAYED) != 0 && !mk_address_is_url(mk_str_of(p.at));

    if (place_check("--at", p.at, a, reterr) != 0)
        return MK_EINVALID;
    if (coa_place_is_wildcard(p.at))
        return mk_fault(reterr, MK_EINVALID, "--at: give the name or address that others dial");
    if (listen == NULL)
        listen = direct ? place_listener(p.at) : "127.0.0.1";
    p.listen = place_complete(listen, direct ? strrchr(p.at, ':') : PORT, a);
    if (strchr(p.listen, '/') != NULL)
        return mk_fault(reterr, MK_EINVALID, "--listen: give no URL; write it as 127.0.0.1" PORT);
    if (place_check("--listen", p.listen, a, reterr) != 0)
        return MK_EINVALID;
    *ret = p;
    return 0;
}
