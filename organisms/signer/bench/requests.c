/* requests.c - signer_bench ORGANISM OUTSTANDING SECONDS: a closed loop from request to verified
 * signature. Prints rate and p50_us. */
#include "measure.h"

#include "signer/client.h"
#include "signer/wire.h"

#include <mosaik/files.h>
#include <stdio.h>
#include <stdlib.h>

#define WARM_SECONDS 0.5
#define TIMEOUT_MS 60000u

static struct signer_call calls[SIGNER_REQUESTER_MAX];
static double began_us[SIGNER_REQUESTER_MAX];
static struct samples took;

static void begin(struct signer_call *call)
{
    began_us[call - calls] = measure_us();
    signer_call_start(call);
}

static void ended(struct signer_call *call)
{
    if (call->status != 0)
        measure_fail(call->fault.text);
    samples_add(&took, measure_us() - began_us[call - calls]);
    begin(call);
}

static double rate_over(struct mk_env *loop, double seconds)
{
    double from = measure_seconds();

    took.n = 0;
    while (took.n == 0 || measure_seconds() < from + seconds)
        mk_loop_turn(loop, 10);
    return (double)took.n / (measure_seconds() - from);
}

int main(int argc, char **argv)
{
    struct mk_fault fault = {"usage: signer_bench ORGANISM OUTSTANDING SECONDS"};
    struct coa_organism_file file;
    struct signer_client *client;
    struct mk_network *network;
    struct mk_buf text = {0};
    struct signer_key key;
    struct mk_env *loop;

    if (argc != 4 || mk_loop_open(&loop, NULL, &fault) != 0 ||
        mk_files_read(loop, &text, argv[1], 0, COA_FILE_MAX, &fault) != 0 ||
        signer_file_read(&file, &key, argv[1], mk_buf_bytes(&text), &fault) != 0 ||
        mk_network_open(loop, &network, &(struct mk_network_options){0}, &fault) != 0 ||
        signer_client_open(&client, loop, network, &file, &fault) != 0)
        measure_fail(fault.text);
    for (unsigned i = 0; i < (unsigned)atoi(argv[2]) && i < SIGNER_REQUESTER_MAX; i++) {
        calls[i] = (struct signer_call){client, MK_ID_BYTES(&key.deployment), 0, TIMEOUT_MS, ended};
        begin(&calls[i]);
    }
    rate_over(loop, WARM_SECONDS);
    printf("rate=%.1f ", rate_over(loop, atof(argv[3])));
    printf("p50_us=%.0f\n", samples_percentile(&took, 0.5));
    return 0;
}
