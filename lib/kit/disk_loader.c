/* disk_loader.c - the part of disk.h that names all services. It is a file of its own so that a
 * program that only reads and writes files, such as coalition-run, links no service. */
#include "disk.h"
#include "known_services.h"
#include "overlay.h"

static int disk_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                     struct mk_fault *reterr)
{
    struct mk_env *e = mk_container_of(l, struct coa_disk_loader, base.loader)->loop;

    if (coa_overlay_read(path, ret))
        return 0;
    return mk_files_read(e, ret, path, 0, COA_FILE_MAX, reterr) == 0 ? 0 : MK_EINVALID;
}

struct coa_disk_loader coa_disk_loader(struct mk_env *e)
{
    return (struct coa_disk_loader){COA_SERVICE_LOADER(disk_load, coa_known_services()), e};
}

int coa_disk_parse(struct coa_organism_file *ret, const char *path, struct mk_bytes text,
                   struct mk_fault *reterr)
{
    struct coa_service_loader services = COA_SERVICE_LOADER(NULL, coa_known_services());

    return coa_organism_file_read(ret, path, text, &services.loader, reterr);
}
