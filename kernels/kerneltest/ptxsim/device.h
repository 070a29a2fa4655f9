// An interpreted GPU.
#pragma once

#include "cluster.h"

// A Profile has the limits of a kind of GPU.
struct Profile {
    std::string name;
    int capability; // 90 is 9.0
    int processors; // streaming multiprocessors
    int sharedBytes; // the maximum of a block
    size_t memoryBytes;

    // named throws an Error unless name is T4, L4, A100 or H100.
    static Profile named(const std::string& name);

    // activeClusters returns how many clusters of a size run at once, if each block takes a whole processor.
    int activeClusters(int size) const;

    // checkModule and checkLaunch throw an Error if a real GPU of this kind would refuse.
    void checkModule(const Module&) const;
    void checkLaunch(const Launch&) const;
};

class Device {
public:
    Device(const Profile& profile, bool isReversed)
        : profile(profile)
        , memory(profile.memoryBytes)
        , isReversed(isReversed)
    {
    }

    const Profile profile;
    GlobalMemory memory;

    // criticalPath counts warp instructions. Each launch adds its longest chain of instructions, or the share of each of
    // the device's warp schedulers if that is larger. It ignores latencies, so it is not a time.
    u64 criticalPath = 0;

    Counts latest; // of the latest launch

    // run executes a launch that has passed checkLaunch. It throws an Error if the kernel faults.
    void run(const Launch&);

private:
    bool isReversed; // blocks and warps run from the last to the first
    u32 clusters = 0; // that have run
    std::vector<Register> registers;
};
