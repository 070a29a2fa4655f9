// Vector clocks, which decide whether two memory accesses race (Flanagan and Freund, "FastTrack", PLDI 2009).
//
// The agents of a cluster are its warps and its mbarriers. An mbarrier is the author of the asynchronous stores that it
// counts, because only the end of its phase makes those stores visible.
#pragma once

#include "base.h"

#include <algorithm>
#include <vector>

// A Stamp says who accessed a word of memory, and when. The zero Stamp precedes everything.
struct Stamp {
    u32 time = 0; // of the agent
    u32 thread = 0; // agent * WARP_SIZE + lane
};

struct Clock {
    std::vector<u32> known; // for each agent, the time up to which its accesses happen before the owner's next access
    u64 path = 0; // the longest chain of instructions that precedes the owner's next instruction

    void merge(const Clock& other)
    {
        for (size_t k = 0; k < known.size(); k++)
            known[k] = std::max(known[k], other.known[k]);
        path = std::max(path, other.path);
    }

    // follows reports whether an earlier access happens before an access of a thread that has this clock.
    bool follows(Stamp earlier, u32 thread) const { return earlier.time <= known[earlier.thread / WARP_SIZE] || earlier.thread == thread; }
};
