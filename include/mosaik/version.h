/* mosaik/version.h - the release that these headers belong to. */
#ifndef MOSAIK_VERSION_H
#define MOSAIK_VERSION_H

#ifdef __cplusplus
extern "C" {
#endif

/** MAJOR.MINOR.PATCH, as `coalition --version` and pkg-config give it. */
#define MK_RELEASE "0.7.0"

#ifdef __cplusplus
}
#endif

#endif
