// Operations in which all 32 threads of a warp take part.
#pragma once

static const int WARP = 32;

// lanesWhere has a bit for each lane whose condition is true.
DEVICE u32 lanesWhere(bool condition) { return __ballot_sync(0xffffffff, condition); }

// broadcast is the value of one lane.
DEVICE int broadcast(int value, int lane) { return __shfl_sync(0xffffffff, value, lane); }

// warpSum is the sum of all lanes' values.
DEVICE i64 warpSum(i64 value)
{
    for (int mask = WARP / 2; mask > 0; mask /= 2)
        value += __shfl_xor_sync(0xffffffff, value, mask);
    return value;
}

// warpBarrier is like barrier, for the threads of one warp.
DEVICE void warpBarrier() { __syncwarp(); }

DEVICE int highestBit(u32 lanes) { return 31 - __clz(lanes); }
DEVICE int countBits(u32 lanes) { return __popc(lanes); }
