/* public.h - the public beacon chains, for the light client and the signer.
 *
 * The values are those of each network's config.yaml. Signers' machines judge by them, so a new or
 * changed epoch needs a revision of the signer (signer/ethereum/chain.c). */
#ifndef ORGANISMS_CHAINS_PUBLIC_H
#define ORGANISMS_CHAINS_PUBLIC_H

#include <stdint.h>

#define CHAINS_UNDATED UINT64_MAX /* the epoch of a fork whose version alone is known */

/** X(chain id, genesis_validators_root, genesis time, seconds of a slot, slots of an epoch, forks)
 * for each network, with mainnet first. `forks` is F(name, version, epoch) for phase0 to Gloas. */
// clang-format off
#define CHAINS_PUBLIC(X, F)                                                                        \
    /* mainnet */                                                                                  \
    X(1, "4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95", 1606824023, 12, 32,   \
      F(phase0,    0x00000000u, 0)                                                                 \
      F(altair,    0x01000000u, 74240)                                                             \
      F(bellatrix, 0x02000000u, 144896)                                                            \
      F(capella,   0x03000000u, 194048)                                                            \
      F(deneb,     0x04000000u, 269568)                                                            \
      F(electra,   0x05000000u, 364032)                                                            \
      F(fulu,      0x06000000u, 411392)                                                            \
      F(gloas,     0x07000000u, 505600))                                                           \
    /* Sepolia */                                                                                  \
    X(11155111, "d8ea171f3c94aea21ebc42a1ed61052acf3f9209c00e4efbaaddac09ed9b8078", 1655733600,    \
      12, 32,                                                                                      \
      F(phase0,    0x90000069u, 0)                                                                 \
      F(altair,    0x90000070u, 50)                                                                \
      F(bellatrix, 0x90000071u, 100)                                                               \
      F(capella,   0x90000072u, 56832)                                                             \
      F(deneb,     0x90000073u, 132608)                                                            \
      F(electra,   0x90000074u, 222464)                                                            \
      F(fulu,      0x90000075u, 272640)                                                            \
      F(gloas,     0x90000076u, 353024))                                                           \
    /* Hoodi */                                                                                    \
    X(560048, "212f13fc4df078b6cb7db228f1c8307566dcecf900867401a92023d7ba99cb5f", 1742213400,      \
      12, 32,                                                                                      \
      F(phase0,    0x10000910u, 0)                                                                 \
      F(altair,    0x20000910u, 0)                                                                 \
      F(bellatrix, 0x30000910u, 0)                                                                 \
      F(capella,   0x40000910u, 0)                                                                 \
      F(deneb,     0x50000910u, 0)                                                                 \
      F(electra,   0x60000910u, 2048)                                                              \
      F(fulu,      0x70000910u, 50688)                                                             \
      F(gloas,     0x80000910u, 143616))                                                           \
    /* Gnosis */                                                                                   \
    X(100, "f5dcb5564e829aab27264b9becd5dfaa017085611224cb3036f573368dbb9d47", 1638993340, 5, 16,  \
      F(phase0,    0x00000064u, 0)                                                                 \
      F(altair,    0x01000064u, 512)                                                               \
      F(bellatrix, 0x02000064u, 385536)                                                            \
      F(capella,   0x03000064u, 648704)                                                            \
      F(deneb,     0x04000064u, 889856)                                                            \
      F(electra,   0x05000064u, 1337856)                                                           \
      F(fulu,      0x06000064u, 1714688)                                                           \
      F(gloas,     0x07000064u, CHAINS_UNDATED))                                                   \
    /* Chiado */                                                                                   \
    X(10200, "9d642dac73058fbf39c0ae41ab1e34e4d889043cb199851ded7095bc99eb4c1e", 1665396300, 5,    \
      16,                                                                                          \
      F(phase0,    0x0000006fu, 0)                                                                 \
      F(altair,    0x0100006fu, 90)                                                                \
      F(bellatrix, 0x0200006fu, 180)                                                               \
      F(capella,   0x0300006fu, 244224)                                                            \
      F(deneb,     0x0400006fu, 516608)                                                            \
      F(electra,   0x0500006fu, 948224)                                                            \
      F(fulu,      0x0600006fu, 1353216)                                                           \
      F(gloas,     0x0700006fu, CHAINS_UNDATED))
// clang-format on

/** A fork's version as the initializer of its four bytes. */
#define CHAINS_VERSION(v) {(v) >> 24, (v) >> 16 & 255, (v) >> 8 & 255, (v) & 255}

#endif /* ORGANISMS_CHAINS_PUBLIC_H */
