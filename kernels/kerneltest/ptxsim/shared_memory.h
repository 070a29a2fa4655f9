// Addresses in shared memory, and the checks of each access.
#pragma once

#include "cluster.h"

// A shared address has an offset in its low 24 bits. The next 8 bits are 0 for the thread's own block, or else 1 plus the
// rank of a block in the cluster. A generic address points to shared memory if it also has the bit SHARED_WINDOW.
constexpr int RANK_SHIFT = 24;
constexpr u32 SHARED_OFFSET_MASK = (1 << RANK_SHIFT) - 1;
constexpr u64 SHARED_WINDOW = u64(1) << 62;

inline void checkAlignment(u64 address, u32 bytes)
{
    if (address % bytes)
        throw Error(Result::MisalignedAddress, "an access of " + std::to_string(bytes) + " bytes is misaligned");
}

// A SharedPlace is a range of whole words in a block's shared memory.
struct SharedPlace {
    Block& block;
    u32 offset, bytes;

    u8* data() const { return &block.shared[offset]; }

    // noteRead records a read by a thread that has the given clock. It throws an Error if the read races with a write.
    void noteRead(const Clock& clock, Stamp stamp) const
    {
        Block::Accesses* words = &block.accesses[offset / 4];
        for (u32 k = 0; k < bytes / 4; k++) {
            if (!clock.follows(words[k].write, stamp.thread))
                throw Error(Result::LaunchFailed, "race in shared memory: a read after another thread's write");
            words[k].read = stamp;
        }
    }

    // noteWrite does the same for a write. author differs from the thread's own stamp if the write is asynchronous.
    void noteWrite(const Clock& clock, u32 thread, Stamp author) const
    {
        Block::Accesses* words = &block.accesses[offset / 4];
        for (u32 k = 0; k < bytes / 4; k++) {
            if (!clock.follows(words[k].write, thread))
                throw Error(Result::LaunchFailed, "race in shared memory: a write after another thread's write");
            if (!clock.follows(words[k].read, thread))
                throw Error(Result::LaunchFailed, "race in shared memory: a write after another thread's read");
            words[k].write = author;
        }
    }
};

inline SharedPlace locateShared(Warp& warp, u32 address, u32 bytes)
{
    const u32 rank = address >> RANK_SHIFT, offset = (address & SHARED_OFFSET_MASK) - SHARED_BASE;
    if (rank && rank > warp.block.cluster.blocks.size())
        throw Error(Result::IllegalAddress, "an access to shared memory is outside the cluster");
    Block& block = rank ? warp.block.cluster.blocks[rank - 1] : warp.block;
    if (u64(offset) + bytes > block.shared.size())
        throw Error(Result::IllegalAddress, "an access to shared memory is out of bounds");
    if (block.hasExited)
        throw Error(Result::IllegalAddress, "an access to the shared memory of a block that has exited");
    checkAlignment(offset, bytes);
    return { block, offset, bytes };
}
