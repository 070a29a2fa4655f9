// Barriers of blocks and clusters, mbarriers, and the asynchronous stores that mbarriers count.
#include "operands.h"
#include "shared_memory.h"

#include <cstring>

namespace {

// arrive returns the generation of the barrier that the warp has joined.
u32 arrive(Warp& warp, Barrier& barrier)
{
    const u32 generation = barrier.generation;
    warp.release(barrier.gathered);
    warp.issued++; // progress, even if the instruction then blocks
    if (++barrier.arrived == barrier.expected) {
        barrier.arrived = 0;
        barrier.generation++;
        barrier.released = barrier.gathered;
    }
    return generation;
}

// wait blocks the warp until the generation that it has joined is complete.
void wait(Warp& warp, const Barrier& barrier, std::optional<u32>& joined)
{
    warp.mustRetry = barrier.generation == joined;
    if (!warp.mustRetry) {
        warp.clock.merge(barrier.released);
        joined.reset();
    }
}

void syncBlock(Warp& warp, const Instruction& instruction)
{
    const Operand &barrier = instruction.operands[0], &threads = instruction.operands[1];
    if (!barrier.isConstant || Values<u32>(warp, barrier)[0] != 0 || threads.isConstant || threads.index != 0)
        throw Error(Result::InvalidPTX, "only barrier 0 of a whole block is supported");
    if (!warp.blockGeneration)
        warp.blockGeneration = arrive(warp, warp.block.barrier);
    wait(warp, warp.block.barrier, warp.blockGeneration);
}

void arriveAtCluster(Warp& warp, const Instruction&)
{
    if (warp.clusterGeneration)
        throw Error(Result::LaunchFailed, "a warp arrives twice at the cluster's barrier");
    warp.clusterGeneration = arrive(warp, warp.block.cluster.barrier);
}

void waitForCluster(Warp& warp, const Instruction&)
{
    if (!warp.clusterGeneration)
        throw Error(Result::LaunchFailed, "a warp waits at the cluster's barrier without having arrived");
    wait(warp, warp.block.cluster.barrier, warp.clusterGeneration);
}

// mbarrier.init [address], arrivals
void initMBarrier(Warp& warp, const Instruction& instruction)
{
    const Values<u32> address(warp, instruction.operands[0]), arrivals(warp, instruction.operands[1]);
    Block& block = warp.block;
    forEachLane(warp.active, [&](int lane) {
        const SharedPlace place = locateShared(warp, address[lane] + instruction.offset, 8);
        place.noteWrite(warp.clock, warp.stamp(lane).thread, warp.stamp(lane));
        if (block.mbarriers.size() == MAX_MBARRIERS || block.mbarriers.contains(place.offset))
            throw Error(Result::LaunchFailed, "a block initializes too many mbarriers, or one mbarrier twice");
        const int agent = block.firstAgent + block.warps.size() + block.mbarriers.size(), expected = arrivals[lane];
        block.mbarriers[place.offset] = { agent, expected, expected, 0, 0, 0, block.cluster.start, block.cluster.start };
    });
}

// useMBarrier counts as a read of the mbarrier's memory, so a use that races with the initialization is an error.
MBarrier& useMBarrier(Warp& warp, int lane, u32 address)
{
    const SharedPlace place = locateShared(warp, address, 8);
    place.noteRead(warp.clock, warp.stamp(lane));
    const auto found = place.block.mbarriers.find(place.offset);
    if (found == place.block.mbarriers.end())
        throw Error(Result::LaunchFailed, "an mbarrier is used before its initialization");
    return found->second;
}

// contribute adds arrivals and bytes to the current phase of an mbarrier.
void contribute(Warp& warp, MBarrier& mbarrier, int arrivals, i64 bytes)
{
    if (warp.clock.known[mbarrier.agent] < mbarrier.phase)
        throw Error(Result::LaunchFailed, "race on an mbarrier: an operation could count for the previous phase");
    mbarrier.pending -= arrivals;
    mbarrier.bytes += bytes;
    if (mbarrier.pending == 0 && mbarrier.bytes == 0) {
        mbarrier.pending = mbarrier.expected;
        mbarrier.gathered.known[mbarrier.agent] = ++mbarrier.phase;
        mbarrier.released = mbarrier.gathered;
    }
}

// mbarrier.arrive.expect_tx _, [address], bytes
void expectBytes(Warp& warp, const Instruction& instruction)
{
    const Values<u32> address(warp, instruction.operands[1]), bytes(warp, instruction.operands[2]);
    forEachLane(warp.active, [&](int lane) {
        MBarrier& mbarrier = useMBarrier(warp, lane, address[lane] + instruction.offset);
        warp.release(mbarrier.gathered);
        contribute(warp, mbarrier, 1, bytes[lane]);
    });
}

// mbarrier.try_wait.parity isOver, [address], parity. It blocks instead of returning false.
void waitForPhase(Warp& warp, const Instruction& instruction)
{
    const Values<u32> address(warp, instruction.operands[1]), parity(warp, instruction.operands[2]);
    const int lane = std::countr_zero(warp.active); // all active threads wait for the same phase
    const MBarrier& mbarrier = useMBarrier(warp, lane, address[lane] + instruction.offset);
    warp.mustRetry = mbarrier.phase % 2 == parity[lane];
    if (!warp.mustRetry) {
        warp.clock.merge(mbarrier.released);
        setPredicate(warp, instruction.operands[0], ALL_LANES);
    }
}

// st.async [address], {N registers}, [mbarrier]
template <int N>
void storeAsync(Warp& warp, const Instruction& instruction)
{
    const Values<u32> address(warp, instruction.operands[0]), counter(warp, instruction.operands[N + 1]);
    const MBarrier* released = nullptr;
    forEachLane(warp.active, [&](int lane) {
        const SharedPlace place = locateShared(warp, address[lane] + instruction.offset, 4 * N);
        MBarrier& mbarrier = useMBarrier(warp, lane, counter[lane] + instruction.secondOffset);
        mbarrier.lastStore = mbarrier.phase + 1;
        place.noteWrite(warp.clock, warp.stamp(lane).thread, { mbarrier.lastStore, u32(mbarrier.agent * WARP_SIZE) });
        for (int k = 0; k < N; k++) {
            const u32 value = Values<u32>(warp, instruction.operands[1 + k])[lane];
            memcpy(place.data() + 4 * k, &value, 4);
        }
        if (&mbarrier != released)
            warp.release(mbarrier.gathered);
        released = &mbarrier;
        contribute(warp, mbarrier, 0, -4 * N);
    });
}

} // namespace

void addSynchronization(Operations& all)
{
    all["bar.sync"] = { syncBlock, Flow::Collective };
    all["barrier.cluster.arrive.aligned"] = { arriveAtCluster, Flow::Collective };
    all["barrier.cluster.wait.aligned"] = { waitForCluster, Flow::Collective };
    all["mbarrier.init.shared::cta.b64"] = initMBarrier;
    all["fence.mbarrier_init.release.cluster"] = Handler([](Warp&, const Instruction&) {}); // fences are not modelled
    all["mbarrier.arrive.expect_tx.shared::cta.b64"] = expectBytes;
    all["mbarrier.try_wait.parity.acquire.cluster.shared::cta.b64"] = { waitForPhase, Flow::Blocking };
    const std::string store = "st.async.weak.shared::cluster.mbarrier::complete_tx::bytes";
    all[store + ".f32"] = storeAsync<1>;
    all[store + ".v2.f32"] = storeAsync<2>;
    all[store + ".v4.f32"] = storeAsync<4>;
}
