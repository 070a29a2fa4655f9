// Stores to other blocks of a cluster that an mbarrier of the receiver counts. They need PTX 8.1, and so are in the
// module that is compiled with -DASYNC only.
#pragma once

#ifndef ASYNC
#define ASYNC 0
#endif

// METHOD is DEVICE for a member function.
#define METHOD __device__ __forceinline__

DEVICE constexpr bool hasAsyncStores() { return ASYNC; }

// sharedAddress is p as an address in shared memory: the block's own, or that of a block of the cluster.
DEVICE u32 sharedAddress(const void* p) { return (u32)__cvta_generic_to_shared(p); }

DEVICE u32 sharedAddress(const void* p, int block)
{
    u32 there = 0;
#if ASYNC
    asm("mapa.shared::cluster.u32 %0, %1, %2;" : "=r"(there) : "r"(sharedAddress(p)), "r"(block));
#endif
    return there;
}

// initBarrier makes an mbarrier whose phases end by one call of expectBytes, and as many bytes. Others may use it after
// the next barrier of the cluster.
DEVICE void initBarrier(u64* barrier)
{
#if ASYNC
    asm volatile("mbarrier.init.shared::cta.b64 [%0], 1;" ::"r"(sharedAddress(barrier)) : "memory");
    asm volatile("fence.mbarrier_init.release.cluster;" ::: "memory");
#endif
}

// expectBytes says how many bytes end the current phase. Some may have come already.
DEVICE void expectBytes(u64* barrier, int bytes)
{
#if ASYNC
    asm volatile("mbarrier.arrive.expect_tx.shared::cta.b64 _, [%0], %1;" ::"r"(sharedAddress(barrier)), "r"(bytes) : "memory");
#endif
}

// awaitPhase waits for the end of a phase, of which it names the lowest bit. Then the thread sees what was stored in it.
DEVICE void awaitPhase(u64* barrier, int parity)
{
#if ASYNC
    for (u32 over = 0; !over;)
        asm volatile("{ .reg .pred p; mbarrier.try_wait.parity.acquire.cluster.shared::cta.b64 p, [%1], %2; selp.u32 %0, 1, 0, p; }"
                     : "=r"(over)
                     : "r"(sharedAddress(barrier)), "r"(parity)
                     : "memory");
#endif
}

// storeAsync stores 1, 2 or 4 floats in a block, and counts their bytes there. to and barrier name the same places in
// the sender's shared memory.
template <int N>
DEVICE void storeAsync(int block, float* to, const float* v, u64* barrier)
{
    static_assert(N == 1 || N == 2 || N == 4);
#if ASYNC
#define STORE "st.async.weak.shared::cluster.mbarrier::complete_tx::bytes"
    const u32 at = sharedAddress(to, block), count = sharedAddress(barrier, block);
    if constexpr (N == 1)
        asm volatile(STORE ".f32 [%0], %2, [%1];" ::"r"(at), "r"(count), "f"(v[0]) : "memory");
    else if constexpr (N == 2)
        asm volatile(STORE ".v2.f32 [%0], {%2, %3}, [%1];" ::"r"(at), "r"(count), "f"(v[0]), "f"(v[1]) : "memory");
    else
        asm volatile(STORE ".v4.f32 [%0], {%2, %3, %4, %5}, [%1];" ::"r"(at), "r"(count), "f"(v[0]), "f"(v[1]), "f"(v[2]), "f"(v[3]) : "memory");
#undef STORE
#endif
}
