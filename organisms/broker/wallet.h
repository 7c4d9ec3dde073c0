/* wallet.h - a folder of coupons. Each is a file of mode 0600 with 32 bytes, so several processes
 * can share the folder, and coupons can be given away by moving files. All calls block. */
#ifndef ORGANISMS_BROKER_WALLET_H
#define ORGANISMS_BROKER_WALLET_H

#include "broker/coupon.h"

#ifdef __cplusplus
extern "C" {
#endif

/** All is borrowed. */
struct broker_wallet {
    struct mk_env *loop;
    const char *folder;
    const struct mk_b32 *mint; /* coupons of other mints in the folder are left alone */
};
/** Errors as mk_files_write(). */
int broker_wallet_put(const struct broker_wallet *w, const struct broker_coupon *coupon,
                      struct mk_fault *reterr);
/** Removes one. MK_ENOTFOUND: there is none; MK_EMALFORMED, MK_EINVALID, MK_EIO name a file. */
int broker_wallet_take(const struct broker_wallet *w, struct broker_coupon *ret,
                       struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BROKER_WALLET_H */
