// What a launch has cost.
#pragma once

#include "base.h"

#include <algorithm>
#include <unordered_map>

// Counts are exact, and the same on every machine. They ignore caches and latencies, so they are not times.
struct Counts {
    u64 instructions = 0; // of warps
    u64 loadedBytes = 0; // from global memory, by each thread, even if other threads load the same address
    u64 atomics = 0; // of threads
    u64 contention = 0; // the maximum number of atomics on one address

    void noteAtomic(u64 address)
    {
        atomics++;
        contention = std::max(contention, ++atomicsByAddress[address]);
    }

private:
    std::unordered_map<u64, u64> atomicsByAddress;
};
