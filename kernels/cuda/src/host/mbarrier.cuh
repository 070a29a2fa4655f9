// What gpu/mbarrier.cuh gives, for a host compiler, in the worst timing that PTX allows. An asynchronous store fills its
// place with NaN at once, and with its numbers only when a thread has waited for its phase: to read too early, and to
// store too early, both give NaN. Whatever would work on a GPU by luck only ends the emulator.
#pragma once
#include <map>

#define METHOD inline
#define APART static __attribute__((noinline)) // so that the kernels compile sooner

DEVICE bool hasAsyncStores() { return emu.async; }

struct Store {
    float* to;
    float v[4];
    int n;
};

struct Mbarrier {
    int block; // its rank
    int meetings; // of the cluster when it was made
    int phase; // the current one, from 0 on
    bool expected; // expectBytes was called in it
    int due; // bytes that are expected and not stored; below 0 if they came first
    std::vector<Store> stores; // that have not arrived
    std::vector<int> awaited; // phases, by thread

    // isFull says that the phase can end at any time. It does when a thread waits.
    bool isFull() const { return expected && due == 0; }
};

static std::map<const void*, Mbarrier> mbarriers; // of the cluster that runs
static const u64 mbarrierMark = 0xfff5a5a5fff5a5a5; // what one has in its place: NaN
static const int underWay = 0x7fd5b5b5; // what a place has that a store is on its way to: NaN

static void require(bool holds, const char* otherwise)
{
    if (holds)
        return;
    fprintf(stderr, "mbarrier: %s (block %d, thread %d)\n", otherwise, block(), thread());
    exit(3);
}

static int ownRank() { return block() % emu.grid.cluster; }

static void requireShared(const void* p, size_t bytes)
{
    const char* at = (const char*)p;
    require(at >= (char*)shared() && at + bytes <= (char*)shared() + emu.grid.shared, "an address is outside shared memory");
    require(size_t(at) % bytes == 0, "an address is not aligned");
}

// mbarrierAt returns the one that a block has where this block has p.
static Mbarrier& mbarrierAt(u64* p, int block)
{
    requireShared(p, sizeof *p);
    require(block >= 0 && block < emu.grid.cluster, "there is no such block");
    p = of<0>(block, p);
    const auto found = mbarriers.find(p);
    require(found != mbarriers.end() && found->second.meetings < emu.meetings, "no barrier of the cluster lies between its init and its use");
    require(*p == mbarrierMark, "it is overwritten");
    return found->second;
}

// wakeIfFull lets the threads go on that wait for a phase that is full, before the caller does.
static void wakeIfFull(const Mbarrier& b)
{
    require(abs(b.due) < 1 << 20, "the count of bytes leaves its range");
    if (!b.isFull())
        return;
    for (int t = 0; t < threads(); t++) {
        Fibre* f = emu.fibres[b.block * threads() + t];
        if (f->wait == PHASE && f->barrier == &b)
            f->wait = NOTHING;
    }
    emu.woken = true;
    rest(NOTHING, 0);
}

static void checkMbarriers()
{
    for (const auto& [at, b] : mbarriers)
        for (int t = 0; t < threads(); t++) {
            emu.now = emu.fibres[b.block * threads() + t];
            require(emu.now->wait != PHASE, "a phase never ends");
        }
    for (const auto& [at, b] : mbarriers) {
        emu.now = emu.fibres[b.block * threads()];
        require(b.stores.empty() && !b.expected, "a block ends while stores are on their way to it");
    }
    mbarriers.clear();
    emu.atEnd = 0;
}

APART void initBarrier(u64* barrier)
{
    requireShared(barrier, sizeof *barrier);
    require(!mbarriers.count(barrier), "it is made twice");
    *barrier = mbarrierMark;
    mbarriers[barrier] = Mbarrier { ownRank(), emu.meetings, 0, false, 0, {}, std::vector<int>(threads()) };
    emu.atEnd = checkMbarriers;
}

APART void expectBytes(u64* barrier, int bytes)
{
    Mbarrier& b = mbarrierAt(barrier, ownRank());
    require(!b.expected, "bytes are expected twice in a phase");
    b.expected = true;
    b.due += bytes;
    wakeIfFull(b);
}

// Every thread of the block has to wait for every phase: a parity can't tell a phase from the next but one.
APART void awaitPhase(u64* barrier, int parity)
{
    Mbarrier& b = mbarrierAt(barrier, ownRank());
    const int phase = b.awaited[thread()];
    require(parity == phase % 2, "a thread waits for another phase than its next");
    emu.now->barrier = &b;
    while (b.phase == phase && !b.isFull())
        rest(PHASE, 0);
    if (b.phase == phase) {
        for (const Store& s : b.stores)
            memcpy(s.to, s.v, s.n * sizeof(float));
        b.stores.clear();
        b.expected = false;
        b.phase++;
        emu.phases++;
    }
    require(b.phase == phase + 1 && !b.isFull(), "a thread is overtaken by the next phase");
    b.awaited[thread()]++;
}

template <int N>
APART void storeAsync(int block, float* to, const float* v, u64* barrier)
{
    Mbarrier& b = mbarrierAt(barrier, block);
    require(!b.isFull(), "a store comes for a phase that is full");
    requireShared(to, N * sizeof(float));
    Store s { of<0>(block, to), {}, N };
    memcpy(s.v, v, N * sizeof(float));
    for (int k = 0; k < N; k++) {
        require(bits(s.to[k]) != underWay, "two stores are on their way to one place");
        s.to[k] = ofBits(underWay);
    }
    b.stores.push_back(s);
    b.due -= N * sizeof(float);
    wakeIfFull(b);
}
