// What gpu/device.cuh gives, for a host compiler: each thread of a cluster is a fibre,
// and a barrier is where the next one runs. It checks that all take part.
#pragma once

#include <algorithm>
#include <csetjmp>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <math.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <vector>

typedef long long i64;
typedef unsigned int u32;
typedef unsigned long long u64;
struct alignas(8) float2 {
    float x, y;
};
struct alignas(16) float4 {
    float x, y, z, w;
};
struct alignas(16) int4 {
    int x, y, z, w;
};
struct alignas(16) uint4 {
    u32 x, y, z, w;
};
using std::max;
using std::min;

#define DEVICE static inline
#define CLUSTERS 1

// Why a fibre does not run.
enum Wait { NOTHING, LANES, BLOCK, CLUSTER_, PHASE, END };

struct Fibre {
    jmp_buf at;
    Wait wait;
    int line; // of the barrier
    int thread, block;
    float given[2]; // to the other lanes, by turns
    u32 part[2][6]; // of the matrices of mma, likewise
    int turn;
    const void* barrier; // whose PHASE it waits for
};

struct Grid {
    int cluster, blocks, threads, shared;
};

struct Emulator {
    std::vector<Fibre*> fibres;
    std::vector<char*> ends; // of the memory of the blocks of a cluster, where a page begins that nobody may touch
    char* arenas[8]; // where this launch's begin
    Grid grid;
    Fibre* now;
    jmp_buf home;
    void (*kernel)(const void*);
    const void* args;
    bool descending;
    bool async; // the kernels are those of the module with asynchronous stores
    bool woken; // a phase has ended, so a fibre may come before the one that runs
    int meetings; // how many barriers of the cluster are over
    int phases; // how many of its mbarriers' have ended
    void (*atEnd)(); // checks what a cluster has left behind
};
static Emulator emu;

static const size_t stackSize = 64 << 10, arenaSize = 256 << 10;

static void pass(jmp_buf from, jmp_buf to)
{
    if (!_setjmp(from))
        _longjmp(to, 1);
}

static void rest(Wait why, int line)
{
    emu.now->wait = why;
    emu.now->line = line;
    pass(emu.now->at, emu.home);
}

static void live()
{
    for (;;) {
        emu.kernel(emu.args);
        rest(END, 0);
    }
}

static void birth()
{
    pass(emu.now->at, emu.home);
    live();
}

// addFibre makes a stack with a context, which is slow to enter, and once.
static void addFibre()
{
    ucontext_t born;
    getcontext(&born);
    born.uc_stack.ss_sp = malloc(stackSize);
    born.uc_stack.ss_size = stackSize;
    makecontext(&born, birth, 0);
    emu.fibres.push_back(emu.now = new Fibre {});
    if (!_setjmp(emu.home))
        setcontext(&born);
}

static void fail(const char* what, int line, int here, int all)
{
    fprintf(stderr, "%s of line %d is reached by %d of %d threads\n", what, line, here, all);
    exit(3);
}

// release lets fibres from first on go on if all wait for the same.
static bool release(int first, int n, Wait why, const char* what)
{
    int here = 0, line = 0;
    for (int k = first; k < first + n; k++) {
        const Fibre* f = emu.fibres[k];
        if (f->wait != why || (here && f->line != line))
            continue;
        line = f->line;
        here++;
    }
    if (!here)
        return false;
    for (int k = first; k < first + n; k++) {
        const Fibre* f = emu.fibres[k];
        if (f->wait == END || (f->wait == why && f->line != line))
            fail(what, line, here, n);
        if (f->wait != why)
            return false; // it waits for something narrower
    }
    for (int k = first; k < first + n; k++)
        emu.fibres[k]->wait = NOTHING;
    return true;
}

// nth is the one of n that runs as number i.
static int nth(int i, int n) { return emu.descending ? n - 1 - i : i; }

// runWarp runs fibres from first on until they wait for others, or have woken one.
static void runWarp(int first)
{
    do
        for (int i = 0; i < 32; i++) {
            emu.now = emu.fibres[first + nth(i, 32)];
            if (emu.now->wait == NOTHING)
                pass(emu.home, emu.now->at);
            if (emu.woken)
                return;
        }
    while (release(first, 32, LANES, "the exchange"));
}

static void runBlock(int first)
{
    const int warps = emu.grid.threads / 32;
    do
        for (int i = 0; i < warps && !emu.woken; i++)
            runWarp(first + 32 * nth(i, warps));
    while (!emu.woken && release(first, emu.grid.threads, BLOCK, "the barrier"));
}

// runCluster runs its blocks to their end. The first warp that can run does, so it is as far ahead of the others as the
// kernel lets it be. The blocks take turns at being the first, from one round of phases to the next.
static void runCluster(int first)
{
    const Grid& g = emu.grid;
    const int all = g.cluster * g.threads;
    while (int(emu.fibres.size()) < all)
        addFibre();
    for (int b = 0; b < g.cluster; b++) {
        if (int(emu.ends.size()) <= b) {
            char* all = (char*)mmap(0, arenaSize + 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
            mprotect(all + arenaSize, 4096, PROT_NONE);
            emu.ends.push_back(all + arenaSize);
        }
        emu.arenas[b] = emu.ends[b] - (g.shared + 15) / 16 * 16;
        memset(emu.arenas[b], 0xff, g.shared); // NaN
    }
    for (int k = 0; k < all; k++) {
        Fibre* f = emu.fibres[k];
        f->wait = NOTHING;
        f->turn = 0;
        f->thread = k % g.threads;
        f->block = first + k / g.threads;
    }
    for (emu.phases = 0;;) {
        emu.woken = false;
        for (int i = 0, round = emu.phases / g.cluster; i < g.cluster && !emu.woken; i++)
            runBlock(nth((round + i) % g.cluster, g.cluster) * g.threads);
        if (emu.woken)
            continue;
        if (!release(0, all, CLUSTER_, "the cluster's barrier"))
            break;
        emu.meetings++;
    }
    if (emu.atEnd)
        emu.atEnd();
    for (int k = 0; k < all; k++)
        if (emu.fibres[k]->wait != END)
            fail("a barrier", emu.fibres[k]->line, 0, all);
}

DEVICE float4* shared() { return (float4*)emu.arenas[emu.now->block % emu.grid.cluster]; }
DEVICE int thread() { return emu.now->thread; }
DEVICE int threads() { return emu.grid.threads; }
DEVICE int block() { return emu.now->block; }
DEVICE int blocks() { return emu.grid.blocks; }
DEVICE void barrier(int line = __builtin_LINE()) { rest(BLOCK, line); }

template <int CLUSTER>
DEVICE int rank()
{
    return block() % CLUSTER;
}

template <int CLUSTER>
DEVICE void arrive()
{
}

template <int CLUSTER>
DEVICE void wait(int line = __builtin_LINE())
{
    rest(CLUSTER == 1 ? BLOCK : CLUSTER_, line);
}

template <int CLUSTER, typename T>
DEVICE T* of(int block, T* p)
{
    return (T*)(emu.arenas[block] + ((char*)p - (char*)shared()));
}

template <typename T>
DEVICE void copyLater(T* to, const T* from)
{
    *to = *from;
}
DEVICE void copied() { }

DEVICE float exchange(float v, int mask, int line = __builtin_LINE())
{
    Fibre* f = emu.now;
    const int turn = f->turn;
    f->given[turn] = v;
    f->turn = 1 - turn;
    rest(LANES, line);
    const int here = emu.now->block % emu.grid.cluster * emu.grid.threads + emu.now->thread;
    return emu.fibres[here ^ mask]->given[turn]; // blocks are of whole warps
}

DEVICE u32 pack(float low, float high)
{
    u32 both = 0;
    const float of[2] = { low, high };
    for (int k = 0; k < 2; k++) {
        u32 x;
        memcpy(&x, &of[k], 4);
        both |= (x + 0x7fff + (x >> 16 & 1)) >> 16 << 16 * k;
    }
    return both;
}

DEVICE void mma(float (&d)[4], uint4 a, u32 b0, u32 b1, int line = __builtin_LINE())
{
    Fibre* f = emu.now;
    const int turn = f->turn, lane = f->thread % 32;
    const u32 mine[6] = { a.x, a.y, a.z, a.w, b0, b1 };
    memcpy(f->part[turn], mine, sizeof mine);
    f->turn = 1 - turn;
    rest(LANES, line);
    Fibre** warp = &emu.fibres[f->block % emu.grid.cluster * emu.grid.threads + f->thread - lane];
    auto of = [&](int holder, int part, int k) { // kth of a pair
        const u32 x = warp[holder]->part[turn][part] >> 16 * k << 16;
        float v;
        memcpy(&v, &x, 4);
        return v;
    };
    for (int i = 0; i < 4; i++) {
        const int row = lane / 4, column = lane % 4 * 2 + i % 2;
        for (int k = 0; k < 16; k++)
            d[i] += of(row * 4 + k % 8 / 2, i / 2 + k / 8 * 2, k % 2) * of(column * 4 + k % 8 / 2, 4 + k / 8, k % 2);
    }
}

DEVICE float coarseTanh(float x) { return tanhf(x); }

DEVICE void atomicSum(i64* p, i64 v) { *p += v; }
DEVICE void atomicLeast(u64* p, u64 v) { *p = min(*p, v); }

template <typename To, typename From>
DEVICE To same(From x)
{
    To y;
    memcpy(&y, &x, sizeof y);
    return y;
}
DEVICE int bits(float x) { return same<int>(x); }
DEVICE float ofBits(int x) { return same<float>(x); }
DEVICE i64 bits(double x) { return same<i64>(x); }
DEVICE double ofBits(i64 x) { return same<double>(x); }

// The compiler contracts nothing: -ffp-contract=off.
DEVICE float mul(float x, float y) { return x * y; }
DEVICE float add(float x, float y) { return x + y; }
DEVICE float sub(float x, float y) { return x - y; }
DEVICE float div(float x, float y) { return x / y; }
DEVICE float root(float x) { return sqrtf(x); }
DEVICE float fused(float x, float y, float z) { return __builtin_fmaf(x, y, z); }
DEVICE double mul(double x, double y) { return x * y; }
DEVICE double add(double x, double y) { return x + y; }
DEVICE double sub(double x, double y) { return x - y; }
DEVICE double div(double x, double y) { return x / y; }

// A Kernel is one that can be launched by its name.
struct Kernel {
    const char* name;
    int cluster, most;
    size_t args;
    void (*run)(const void*);
};

static std::vector<Kernel>& table()
{
    static std::vector<Kernel> all;
    return all;
}

struct Entry {
    Entry(Kernel k) { table().push_back(k); }
};

#define KERNEL(name, cluster, most, Args, function)             \
    static void name(const void* a) { function(*(const Args*)a); } \
    static Entry entry_##name(Kernel { #name, cluster, most, sizeof(Args), name });
