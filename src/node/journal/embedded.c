/* embedded.c - the default journal of a member that has no node file (internal/embedded.h).
 *
 * A journal's folder is the only record of the choice, so it is made before the member's log. */
#include "journal/segment.h"
#include "node/journal/keeper.h"

#include <internal/cleanup.h>
#include <internal/embedded.h>
#include <internal/hosted.h>

static bool embedded_loses_history(const struct mk_machine *m)
{
    for (unsigned i = 0; i < m->ops->n_surfaces; i++) {
        if (m->ops->surfaces[i].kind == MK_SURFACE_STREAM)
            return true;
    }
    return !mk_machine_is_collections(m);
}

static void embedded_ignore_name(void *arg, const char *name)
{
    (void)arg;
    (void)name;
}

int mk_node_add_with_journal(struct mk_node *n, const struct mk_component_options *o,
                             struct mk_fault *reterr)
{
    const struct mk_journal_path folder = mk_journal_folder(&o->deployment);
    struct mk_fault why;

    if (o->machine != NULL && !mk_hosted_has_log(n, &o->deployment) &&
        embedded_loses_history(o->machine) &&
        (mk_mkdir(n->env, MK_JOURNAL_FOLDER) != 0 || mk_mkdir(n->env, folder.text) != 0))
        return mk_fault(reterr, MK_EIO, "cannot create %s in the node's directory", folder.text);
    MK_TRY(mk_node_add(n, o, reterr));
    /* The committee needs this member more than anybody needs its journal. */
    if (mk_dir_list(n->env, folder.text, embedded_ignore_name, NULL) != MK_ENOTFOUND &&
        mk_node_keep_journal(n, &o->deployment, &(struct mk_journal_options){}, &why) != 0)
        mk_node_log(n, NULL, "journal", /* warning= */ true,
                    "%.*s: no journal is kept until you fix this and restart: %s", (int)o->label.n,
                    o->label.p, why.text);
    return 0;
}
