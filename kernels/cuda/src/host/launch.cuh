// How both emulators launch a kernel: as a GPU would, or not at all.
#pragma once
#include "../cohort.cu"

#include "../../rektcuda/src/rekt.cu"

static const int mostShared = 227 << 10;

static const Kernel* find(const char* name)
{
    for (const Kernel& k : table())
        if (!strcmp(k.name, name))
            return &k;
    return 0;
}

static void launch(const Kernel& k, int blocks, int threads, int shared, const void* args)
{
    if (blocks < 1 || blocks % k.cluster || threads > k.most || threads % 32 || shared > mostShared) {
        fprintf(stderr, "kernel %s: a GPU would not take %d blocks of %d threads with %d bytes\n", k.name, blocks, threads, shared);
        exit(2);
    }
    emu.grid = Grid { k.cluster, blocks, threads, shared };
    emu.kernel = k.run;
    emu.args = args;
    for (int c = 0; c < blocks; c += k.cluster)
        runCluster(emu.descending ? blocks - k.cluster - c : c);
}
