/* sign_bench.c - the median time of one signature and of one verification, as a write has them.
 *
 * Every message is new, so that no verdict comes from the cache. */
#include "measure.h"

#include <mosaik/key.h>

#include <stdio.h>
#include <string.h>

#define SIGNATURES 2000u
#define MESSAGE_BYTES 79u

int main(void)
{
    static double sign_us[SIGNATURES], verify_us[SIGNATURES];
    uint8_t message[MESSAGE_BYTES] = {0};
    struct mk_key key;

    mk_key_from_seed(&key, (const uint8_t[32]){1});
    for (unsigned i = 0; i < SIGNATURES; i++) {
        struct mk_signature signature;
        double began;

        memcpy(message, &i, sizeof i);
        began = measure_us();
        mk_sign(&key, MK_BYTES(message, sizeof message), &signature);
        sign_us[i] = measure_us() - began;
        began = measure_us();
        if (mk_verify(&key.peer, MK_BYTES(message, sizeof message), &signature) != 0)
            measure_fail("verifying");
        verify_us[i] = measure_us() - began;
    }
    printf("sign_us=%.2f verify_us=%.2f\n", measure_percentile(sign_us, SIGNATURES, 0.5),
           measure_percentile(verify_us, SIGNATURES, 0.5));
    return 0;
}
