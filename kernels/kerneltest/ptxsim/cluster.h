// The state of a running cluster: its blocks, warps and barriers. A kernel without clusters has clusters of one block.
#pragma once

#include "counts.h"
#include "global_memory.h"
#include "ptx.h"

#include <deque>
#include <optional>

struct Block;
struct Cluster;

// A Launch is what all clusters of a grid have in common.
struct Launch {
    const Kernel& kernel;
    int blocks, threads, sharedBytes;
    std::vector<u8> parameters;
};

// A Barrier is a block's barrier or a cluster's barrier. It counts whole warps.
struct Barrier {
    int expected = 0, arrived = 0;
    u32 generation = 0; // how often all warps have arrived
    Clock gathered, released; // of the current and of the previous generation
};

// An MBarrier ends a phase when it has all its arrivals and all announced bytes.
struct MBarrier {
    int agent;
    int expected, pending; // arrivals of each phase, and those still missing
    i64 bytes = 0; // announced, minus received
    u32 phase = 0;
    u32 lastStore = 0; // the agent's time of the latest asynchronous store
    Clock gathered, released;
};

constexpr int MAX_MBARRIERS = 4; // of a block

// A PendingCopy is a cp.async that its thread has not waited for.
struct PendingCopy {
    int lane, bytes;
    u32 to;
    u8 data[16];
};

struct Warp {
    Block& block;
    int agent;
    Register* registers;
    const Register* constants;
    Lanes threads; // all that the warp began with
    Clock clock;

    Lanes live = threads; // those that have not exited
    Lanes active = 0; // those that execute the current instruction
    int pc[WARP_SIZE] = {};
    u64 issued = 0; // instructions
    bool mustRetry = false; // set by a handler whose instruction cannot complete yet
    std::optional<u32> blockGeneration, clusterGeneration; // of the barriers at which the warp has arrived
    std::vector<PendingCopy> copies;

    // run executes instructions until each thread has exited or is blocked.
    void run();

    Stamp stamp(int lane) const { return { clock.known[agent] + 1, u32(agent * WARP_SIZE + lane) }; }

    // release makes the warp's accesses so far happen before the accesses of whoever later merges the clock to.
    void release(Clock& to)
    {
        clock.known[agent]++;
        to.merge(clock);
    }

private:
    Lanes lanesAt(int at, Lanes among) const;
    Lanes runGroup(Lanes group, int at, int limit);
};

struct Block {
    // Accesses describes the latest accesses of a word of shared memory.
    struct Accesses {
        Stamp write, read;
    };

    Cluster& cluster;
    int firstAgent;
    std::vector<u8> shared;
    std::vector<Accesses> accesses;
    std::deque<Warp> warps;
    Barrier barrier;
    std::map<u32, MBarrier> mbarriers; // by offset in shared memory
    bool hasExited = false;
};

struct Cluster {
    const Launch& launch;
    GlobalMemory& memory;
    Counts& counts; // of the launch
    u32 serial; // counts the clusters that a device has run
    u32 firstSerial; // of this launch
    int firstBlock;

    std::deque<Block> blocks;
    Barrier barrier;
    Clock start; // of an agent that has done nothing

    // run executes the cluster's threads, from the first to the last or in reverse. It keeps their registers in file.
    void run(std::vector<Register>& file, bool isReversed);

private:
    void addBlock(Register* registers);
};
