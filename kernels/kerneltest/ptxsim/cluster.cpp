// The scheduler. A warp runs as far ahead of the other warps as barriers allow, which exposes missing barriers.
#include "cluster.h"

#include <climits>

Lanes Warp::lanesAt(int at, Lanes among) const
{
    Lanes found = 0;
    for (int lane = 0; lane < WARP_SIZE; lane++)
        found |= Lanes(pc[lane] == at) << lane;
    return found & among;
}

// Threads that have diverged reconverge because the threads with the lowest program counter always run first.
void Warp::run()
{
    Lanes blocked = 0;
    const auto lowest = [&](Lanes among) {
        int at = INT_MAX;
        for (int lane = 0; lane < WARP_SIZE; lane++)
            at = std::min(at, among >> lane & 1 ? pc[lane] : INT_MAX);
        return at;
    };
    while (const Lanes runnable = live & ~blocked) {
        const int at = lowest(runnable);
        const Lanes group = lanesAt(at, live);
        blocked &= ~group;
        blocked |= runGroup(group, at, lowest(runnable & ~group));
    }
}

// runGroup executes a group of threads from instruction at until they diverge, block, exit, or reach limit. It returns the
// threads that are blocked.
Lanes Warp::runGroup(Lanes group, int at, int limit)
{
    const Kernel& kernel = block.cluster.launch.kernel;
    const auto moveTo = [&](Lanes lanes, int to) {
        for (int lane = 0; lane < WARP_SIZE; lane++)
            pc[lane] = lanes >> lane & 1 ? to : pc[lane];
    };
    try {
        for (const Lanes whole = group; group == whole && at < limit; issued++, clock.path++) {
            const Instruction& instruction = kernel.code.at(at);
            active = group;
            if (instruction.isGuarded)
                active &= registers[instruction.guard.index].narrow[0] ^ (instruction.isGuardNegated ? ALL_LANES : 0);
            int next = at + 1;
            switch (instruction.operation.flow) {
            case Flow::Next:
                instruction.operation.run(*this, instruction);
                break;
            case Flow::Branch:
                if (active == group)
                    next = instruction.target;
                else if (active) {
                    moveTo(active, instruction.target);
                    group &= ~active;
                }
                break;
            case Flow::Exit:
                live &= ~active;
                group &= ~active;
                break;
            case Flow::Blocking:
            case Flow::Collective:
                moveTo(group, at);
                mustRetry = instruction.operation.flow == Flow::Collective && group != threads;
                if (mustRetry && lanesAt(at, live) == threads)
                    return 0; // the other threads are already waiting here, so run takes them all as the next group
                if (!mustRetry)
                    instruction.operation.run(*this, instruction);
                if (mustRetry)
                    return group;
            }
            at = next;
        }
    } catch (const Error& error) {
        throw Error(error.result, "line " + std::to_string(kernel.code[at].line) + ": " + error.what());
    }
    moveTo(group, at);
    return 0;
}

void Cluster::addBlock(Register* registers)
{
    const int warps = (launch.threads + WARP_SIZE - 1) / WARP_SIZE, rank = blocks.size();
    Block& block = blocks.emplace_back(Block { .cluster = *this, .firstAgent = rank * (warps + MAX_MBARRIERS) });
    block.shared.assign(launch.sharedBytes, POISON);
    block.accesses.resize((launch.sharedBytes + 3) / 4);
    block.barrier = { .expected = warps, .gathered = start, .released = start };
    for (int index = 0; index < warps; index++, registers += launch.kernel.registers) {
        const int threads = std::min(WARP_SIZE, launch.threads - index * WARP_SIZE);
        block.warps.push_back({ block, block.firstAgent + index, registers, launch.kernel.constants.data(), ALL_LANES >> (WARP_SIZE - threads), start });
        for (int lane = 0; lane < WARP_SIZE; lane++) {
            registers[THREAD_ID].narrow[lane] = index * WARP_SIZE + lane;
            registers[BLOCK_SIZE].narrow[lane] = launch.threads;
            registers[BLOCK_ID].narrow[lane] = firstBlock + rank;
            registers[GRID_SIZE].narrow[lane] = launch.blocks;
        }
    }
}

// noteExit marks a block whose threads have all exited. Its shared memory is then gone, so no store may be on its way there.
static void noteExit(Block& block)
{
    block.hasExited = std::ranges::all_of(block.warps, [](const Warp& warp) { return warp.live == 0; });
    if (!block.hasExited)
        return;
    for (const auto& [offset, mbarrier] : block.mbarriers)
        if (std::ranges::none_of(block.warps, [&](const Warp& warp) { return warp.clock.known[mbarrier.agent] >= mbarrier.lastStore; }))
            throw Error(Result::LaunchFailed, "a block exits without waiting for an asynchronous store to its shared memory");
}

void Cluster::run(std::vector<Register>& file, bool isReversed)
{
    const int size = launch.kernel.clusterSize, warpsPerBlock = (launch.threads + WARP_SIZE - 1) / WARP_SIZE;
    const size_t blockRegisters = size_t(warpsPerBlock) * launch.kernel.registers;
    file.resize(std::max(file.size(), size * blockRegisters));
    start.known.resize(size * (warpsPerBlock + MAX_MBARRIERS));
    barrier = { .expected = size * warpsPerBlock, .gathered = start, .released = start };
    std::vector<Warp*> running;
    for (int rank = 0; rank < size; rank++) {
        addBlock(&file[rank * blockRegisters]);
        for (Warp& warp : blocks.back().warps)
            running.push_back(&warp);
    }
    if (isReversed)
        std::ranges::reverse(running);
    while (!running.empty()) {
        bool hasAdvanced = false;
        for (Warp* warp : running) {
            const u64 before = warp->issued;
            warp->run();
            hasAdvanced |= warp->issued != before;
            if (!warp->live)
                noteExit(warp->block);
        }
        std::erase_if(running, [](const Warp* warp) { return !warp->live; });
        if (!hasAdvanced) {
            const Warp& stuck = *running.front();
            const int line = launch.kernel.code[stuck.pc[std::countr_zero(stuck.live)]].line;
            throw Error(Result::LaunchFailed, "line " + std::to_string(line) + ": deadlock: threads wait at a barrier that other threads never reach");
        }
    }
}
