// How the blocks of a cluster hand each other the results of a time step.
#pragma once
#include <mbarrier.cuh>

// A Channel carries one message a step from every block that takes part to every such block, itself too. In step n all
// threads of these blocks call, in this order:
//
//   1. release() or barrier(), when they have read the message of step n − 1
//   2. send(n, …), any number of times, to the buffer of n % 2
//   3. flush(n)
//   4. receive(n), after which they may read that buffer
//
// Two buffers do, and no block says that one is free: whoever sends in step n has received n − 1 from every block, which
// that block sent when all its threads were done with the message of n − 2. For the same reason no byte can be counted in
// the wrong phase of the two mbarriers, which take turns as the buffers do.
//
// Without asynchronous stores, steps 3 and 4 are a barrier of the cluster, which waits for all that the thread has
// written to global memory, too.
template <int CLUSTER>
struct Channel {
    // A Channel takes the first FLOATS of the block's shared memory.
    static const int FLOATS = CLUSTER > 1 ? 4 : 0;

    int bytes; // that this block receives in a step

    DEVICE bool isAsync() { return CLUSTER > 1 && hasAsyncStores(); }
    DEVICE u64* barrierOf(int step) { return (u64*)shared() + (step & 1); }

    // open is a barrier of all threads of the cluster, also of blocks that take no part.
    DEVICE Channel open(int bytes)
    {
        if (isAsync() && thread() == 0) {
            initBarrier(barrierOf(0));
            initBarrier(barrierOf(1));
        }
        arrive<CLUSTER>();
        wait<CLUSTER>();
        return Channel { bytes };
    }

    // takesPart says whether the block runs the steps. One that has nothing to send must not: nobody would wait for it,
    // and it could be overtaken. A barrier of the cluster needs all.
    METHOD bool takesPart() const { return !isAsync() || bytes > 0; }

    // release is a barrier of the block where receive is none.
    METHOD void release() const
    {
        if (isAsync())
            barrier();
    }

    // send stores v in a block, at the place that to has in this one. It is aligned as for store.
    template <int N>
    METHOD void send(int step, int block, float* to, const float (&v)[N]) const
    {
        if (!isAsync())
            return store(of<CLUSTER>(block, to), v);
        constexpr int WIDTH = N == 6 ? 2 : N == 5 ? 4 : N;
#pragma unroll
        for (int k = 0; k + WIDTH <= N; k += WIDTH)
            storeAsync<WIDTH>(block, to + k, v + k, barrierOf(step));
        if constexpr (N == 5)
            storeAsync<1>(block, to + 4, v + 4, barrierOf(step));
    }

    METHOD void flush(int step) const
    {
        if (!isAsync())
            arrive<CLUSTER>();
        else if (thread() == 0)
            expectBytes(barrierOf(step), bytes);
    }

    METHOD void receive(int step) const
    {
        if (isAsync())
            awaitPhase(barrierOf(step), step >> 1 & 1);
        else
            wait<CLUSTER>();
    }

    // close keeps every block alive until all have received what it sent. All threads of the cluster call it.
    METHOD void close() const
    {
        if (isAsync()) {
            arrive<CLUSTER>();
            wait<CLUSTER>();
        }
    }
};
