/* build.c - the last step of `coalition build`: asks a guest for its definition, and seals it
 * (module.h). */
#include "wasm/loaded.h"

#define BUILD_FUEL UINT64_C(50000000000) /* about half a minute */

int wasm_seal(struct mk_buf *out, struct mk_bytes code, const struct wasm_manifest *manifest,
              struct mk_fault *reterr)
{
    struct mk_buf encoded = {0}, sealed = {0};
    struct wasm_module *checked = NULL;
    struct wasm_outline outline;
    struct mk_fault why;
    int rv = wasm_outline_read(&outline, code, &why);

    if (rv == 0)
        rv = mk_validate(&wasm_manifest_type, manifest, &why);
    if (rv != 0)
        return wasm_fault(reterr, rv, mk_str_of(why.text));
    mk_encode(&encoded, &wasm_manifest_type, manifest);
    wasm_put_sealed(&sealed, &outline, mk_buf_bytes(&encoded));
    rv = wasm_module_read(&checked, mk_buf_bytes(&sealed), reterr);
    if (rv == 0)
        mk_buf_put(out, sealed.p, sealed.n);
    wasm_module_release(checked);
    mk_buf_done(&encoded);
    mk_buf_done(&sealed);
    return rv;
}

static struct wasm_limits build_limits(struct wasm_limits l)
{
    return (struct wasm_limits){l.fuel != 0 ? l.fuel : WASM_FUEL_DEFAULT,
                                l.memory_mib != 0 ? l.memory_mib : WASM_MEMORY_MIB_DEFAULT,
                                l.state_mib != 0 ? l.state_mib : WASM_STATE_MIB_DEFAULT};
}

static int build_conclude(const struct wasm_call *c, enum wasm_end end, struct mk_fault *reterr)
{
    const struct wasm_recording *r = c->host.recording;

    if (r->mistake.text[0] != '\0')
        return mk_fault_from(reterr, MK_EINVALID, &r->mistake, "%s", r->mistake.text);
    switch (end) {
    case WASM_RETURNED:
        break;
    case WASM_TRAPPED:
        return mk_fault_from(reterr, MK_EINVALID, &c->why, "loading the organism failed: %.340s",
                             c->why.text);
    case WASM_STOPPED:
        return mk_fault(reterr, MK_EINVALID, "loading the organism did not end; look for a loop");
    case WASM_OUT_OF_STACK:
        return mk_fault(reterr, MK_EINVALID, "loading the organism overflowed the stack");
    case WASM_HOST_FAILED:
        return mk_fault_from(reterr, MK_EIO, &c->why, "%s", c->why.text);
    }
    return r->definition.type.p != NULL ? 0
                                        : mk_fault(reterr, MK_EINVALID, "it defines no organism");
}

/* Leaves the memory as the guest has left it. */
static int build_describe(struct wasm_recording *io, struct wasm_instance *instance,
                          struct wasm_module *m, struct mk_fault *reterr)
{
    static const enum wasm_export exports[] = {WASM_EXPORT_INITIALIZE, WASM_EXPORT_DESCRIBE};
    const uint32_t mib =
        (uint32_t)mk_min(build_limits(io->build->limits).memory_mib, WASM_MEMORY_MIB_MAX);
    const struct wasm_loaded *loaded = wasm_loaded_of(m);
    const size_t first = loaded->outline.exports[WASM_EXPORT_INITIALIZE] ? 0 : 1;
    struct wasm_call c = {{.recording = io, .fuel = BUILD_FUEL},
                          .effects = &loaded->outline.effects,
                          .instance = instance,
                          .deep = true};
    int rv;

    if (loaded->outline.memory_min > (uint64_t)mib << 20)
        return mk_fault(reterr, MK_ELIMIT, "it needs more memory than its limit of %u MiB", mib);
    if (first == 0 && !m->is_interpreter && loaded->outline.counts_data)
        return mk_fault(reterr, MK_EINVALID, "it exports initialize(), but has passive data");
    rv = wasm_prepare(m, reterr);
    if (rv != 0)
        return rv;
    if (!wasm_memory_open(&instance->memory, &loaded->outline, (size_t)mib << 20))
        return mk_fault(reterr, MK_EIO, "there is no room for its memory; see `ulimit -v`");
    c.code = loaded->code;
    rv =
        build_conclude(&c, wasm_call(&c, exports + first, MK_COUNT(exports) - first, 0, 0), reterr);
    wasm_host_done(&c.host);
    wasm_recording_finish(io);
    return rv;
}

static int build_from(struct mk_buf *out, struct wasm_module *m, const struct wasm_build *b,
                      struct mk_fault *reterr)
{
    const struct wasm_outline *outline = &wasm_loaded_of(m)->outline;
    struct wasm_recording recording = {b};
    struct wasm_instance instance = {0};
    struct mk_buf image = {0};
    int rv = build_describe(&recording, &instance, m, reterr);

    if (rv == 0) {
        const struct mk_bytes memory = MK_BYTES(instance.memory.base, instance.memory.size);
        const struct wasm_manifest manifest = {wasm_abi_of(&recording.definition, b->fixed_fuel),
                                               recording.definition,
                                               build_limits(b->limits),
                                               mk_str_of(b->language),
                                               mk_str_of(b->compiler),
                                               {m->is_interpreter, {m->id.hash, m->id.size}}};

        if (m->is_interpreter)
            wasm_put_image(&image, memory);
        else if (outline->exports[WASM_EXPORT_INITIALIZE])
            wasm_put_initialized(&image, outline, memory);
        else
            mk_buf_put(&image, m->bytes.p, m->bytes.n);
        if (recording.descriptions.n > 0 && outline->manifest.p == NULL) /* else it has them */
            wasm_put_custom(&image, WASM_DESCRIPTIONS_SECTION,
                            mk_str_bytes(recording.descriptions));
        rv = wasm_seal(out, mk_buf_bytes(&image), &manifest, reterr);
        rv = rv == MK_EMALFORMED ? MK_EINVALID : rv;
    }
    mk_buf_done(&image);
    wasm_instance_close(&instance);
    wasm_recording_done(&recording);
    return rv;
}

int wasm_build_module(struct mk_buf *out, struct mk_bytes code, const struct wasm_build *b,
                      struct mk_fault *reterr)
{
    struct wasm_module *m = NULL;
    int rv = wasm_unsealed_read(&m, code, reterr);

    if (rv == 0)
        rv = build_from(out, m, b, reterr);
    wasm_module_release(m);
    return rv;
}

int wasm_build_image(struct mk_buf *out, struct wasm_module *interpreter,
                     const struct wasm_build *b, struct mk_fault *reterr)
{
    if (!interpreter->is_interpreter)
        return mk_fault(reterr, MK_EINVALID, "an image needs an interpreter");
    return build_from(out, interpreter, b, reterr);
}
