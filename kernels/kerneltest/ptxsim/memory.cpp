// Loads, stores, atomics and asynchronous copies.
#include "operands.h"
#include "shared_memory.h"

#include <cstring>

namespace {

using std::string;

enum class Space { Parameter, Global, Shared, Generic };

template <Space space>
using Address = std::conditional_t<space == Space::Shared, u32, u64>;

template <Space space>
bool isShared(u64 address) { return space == Space::Shared || (space == Space::Generic && address & SHARED_WINDOW); }

// isVisible reports whether a write to global memory happens before the next access of a thread.
bool isVisible(const GlobalMemory::LastWrite& write, const Warp& warp, int lane)
{
    const Cluster& cluster = warp.block.cluster;
    return write.cluster < cluster.firstSerial || (write.cluster == cluster.serial && warp.clock.follows(write.stamp, warp.stamp(lane).thread));
}

// A read that races with a write is not an error in global memory, because the recurrent kernels prefetch from clamped
// addresses and discard those values. Such a read returns POISON, so that any use of the value changes the results.
void readGlobal(Warp& warp, int lane, u64 address, void* to, u32 bytes)
{
    checkAlignment(address, bytes);
    const auto [data, lastWrite] = warp.block.cluster.memory.locate(address, bytes);
    warp.block.cluster.counts.loadedBytes += bytes;
    memcpy(to, data, bytes);
    for (u32 k = 0; 4 * k < bytes; k++)
        if (!isVisible(lastWrite[k], warp, lane))
            memset(static_cast<u8*>(to) + 4 * k, POISON, std::min(bytes, 4u));
}

// writableGlobal records a write and returns its place.
u8* writableGlobal(Warp& warp, int lane, u64 address, u32 bytes, bool isAtomic)
{
    checkAlignment(address, bytes);
    const auto [data, lastWrite] = warp.block.cluster.memory.locate(address, bytes);
    for (u32 k = 0; k < bytes / 4; k++) {
        if (!(isAtomic && lastWrite[k].isAtomic) && !isVisible(lastWrite[k], warp, lane))
            throw Error(Result::LaunchFailed, "race in global memory: a write after another thread's write");
        lastWrite[k] = { warp.block.cluster.serial, isAtomic, warp.stamp(lane) };
    }
    return data;
}

void readParameter(const Warp& warp, u64 address, void* to, u32 bytes)
{
    const std::vector<u8>& parameters = warp.block.cluster.launch.parameters;
    if (address < PARAMETER_BASE || address - PARAMETER_BASE + bytes > parameters.size())
        throw Error(Result::IllegalAddress, "an access to the parameters is out of bounds");
    checkAlignment(address, bytes);
    memcpy(to, &parameters[address - PARAMETER_BASE], bytes);
}

u8* writableShared(Warp& warp, int lane, u32 address, u32 bytes)
{
    const SharedPlace place = locateShared(warp, address, bytes);
    place.noteWrite(warp.clock, warp.stamp(lane).thread, warp.stamp(lane));
    return place.data();
}

// ld {N registers}, [address]
template <Space space, class T, int N>
[[gnu::flatten]] void load(Warp& warp, const Instruction& instruction)
{
    const Values<Address<space>> base(warp, instruction.operands[N]);
    T values[N][WARP_SIZE] = {};
    forEachLane(warp.active, [&](int lane) {
        const Address<space> address = base[lane] + instruction.offset;
        T vector[N];
        if (space == Space::Parameter)
            readParameter(warp, address, vector, sizeof vector);
        else if (isShared<space>(address)) {
            const SharedPlace place = locateShared(warp, address, sizeof vector);
            place.noteRead(warp.clock, warp.stamp(lane));
            memcpy(vector, place.data(), sizeof vector);
        } else
            readGlobal(warp, lane, address, vector, sizeof vector);
        for (int k = 0; k < N; k++)
            values[k][lane] = vector[k];
    });
    for (int k = 0; k < N; k++)
        setValues(warp, instruction.operands[k], values[k]);
}

// st [address], {N registers}
template <Space space, class T, int N>
void store(Warp& warp, const Instruction& instruction)
{
    const Values<Address<space>> base(warp, instruction.operands[0]);
    forEachLane(warp.active, [&](int lane) {
        const Address<space> address = base[lane] + instruction.offset;
        T vector[N];
        for (int k = 0; k < N; k++)
            vector[k] = Values<T>(warp, instruction.operands[1 + k])[lane];
        u8* to = isShared<space>(address) ? writableShared(warp, lane, address, sizeof vector) : writableGlobal(warp, lane, address, sizeof vector, false);
        memcpy(to, vector, sizeof vector);
    });
}

// atom previous, [address], value
template <u64 (*combine)(u64, u64)>
void atomic(Warp& warp, const Instruction& instruction)
{
    const Values<u64> base(warp, instruction.operands[1]), value(warp, instruction.operands[2]);
    u64 previous[WARP_SIZE] = {};
    forEachLane(warp.active, [&](int lane) {
        u8* place = writableGlobal(warp, lane, base[lane] + instruction.offset, 8, true);
        warp.block.cluster.counts.noteAtomic(base[lane] + instruction.offset);
        memcpy(&previous[lane], place, 8);
        const u64 combined = combine(previous[lane], value[lane]);
        memcpy(place, &combined, 8);
    });
    setValues(warp, instruction.operands[0], previous);
}

u64 sum(u64 a, u64 b) { return a + b; }
u64 minimum(u64 a, u64 b) { return std::min(a, b); }

// cp.async [to], [from], bytes. The destination is undefined until the thread waits for the copy.
void beginCopy(Warp& warp, const Instruction& instruction)
{
    const Values<u32> to(warp, instruction.operands[0]), bytes(warp, instruction.operands[2]);
    const Values<u64> from(warp, instruction.operands[1]);
    forEachLane(warp.active, [&](int lane) {
        PendingCopy copy { lane, int(std::min<u32>(bytes[lane], sizeof copy.data)), to[lane] + instruction.offset, {} };
        readGlobal(warp, lane, from[lane] + instruction.secondOffset, copy.data, copy.bytes);
        memset(writableShared(warp, lane, copy.to, copy.bytes), POISON, copy.bytes);
        warp.copies.push_back(copy);
    });
}

void finishCopies(Warp& warp, const Instruction&)
{
    const auto isActive = [&](const PendingCopy& copy) { return warp.active >> copy.lane & 1; };
    for (const PendingCopy& copy : warp.copies)
        if (isActive(copy))
            memcpy(writableShared(warp, copy.lane, copy.to, copy.bytes), copy.data, copy.bytes);
    std::erase_if(warp.copies, isActive);
}

// cvta.shared generic, shared
void makeGeneric(Warp& warp, const Instruction& instruction)
{
    const Values<u64> from(warp, instruction.operands[1]);
    u64 generic[WARP_SIZE];
    for (int lane = 0; lane < WARP_SIZE; lane++)
        generic[lane] = from[lane] | SHARED_WINDOW;
    setValues(warp, instruction.operands[0], generic);
}

// mapa mapped, address, rank
template <class T>
void mapToBlock(Warp& warp, const Instruction& instruction)
{
    const Values<T> from(warp, instruction.operands[1]);
    const Values<u32> rank(warp, instruction.operands[2]);
    T mapped[WARP_SIZE];
    for (int lane = 0; lane < WARP_SIZE; lane++)
        mapped[lane] = (from[lane] & ~T(~SHARED_OFFSET_MASK)) | (rank[lane] + 1) << RANK_SHIFT;
    setValues(warp, instruction.operands[0], mapped);
}

template <class T, int N>
void addAccesses(Operations& all, const string& type)
{
    all["ld.param" + type] = load<Space::Parameter, T, N>;
    all["ld.global" + type] = load<Space::Global, T, N>;
    if constexpr (sizeof(T) >= 4) { // races are tracked for whole words
        all["ld.shared" + type] = load<Space::Shared, T, N>;
        all["st.shared" + type] = store<Space::Shared, T, N>;
        all["st.global" + type] = store<Space::Global, T, N>;
        all["st" + type] = store<Space::Generic, T, N>;
    }
}

} // namespace

void addLoadsAndStores(Operations& all)
{
    for (const string type : { ".u32", ".f32" }) {
        addAccesses<u32, 1>(all, type);
        addAccesses<u32, 2>(all, ".v2" + type);
        addAccesses<u32, 4>(all, ".v4" + type);
    }
    addAccesses<u8, 1>(all, ".u8");
    addAccesses<u16, 1>(all, ".u16");
    addAccesses<i16, 1>(all, ".s16");
    addAccesses<i32, 1>(all, ".s32");
    addAccesses<u64, 1>(all, ".u64");
    addAccesses<u64, 2>(all, ".v2.u64");
    addAccesses<u64, 1>(all, ".f64");
    all["atom.global.add.u64"] = atomic<sum>;
    all["atom.global.min.u64"] = atomic<minimum>;
    all["cp.async.ca.shared.global"] = beginCopy;
    all["cp.async.wait_all"] = finishCopies;
    all["cvta.shared.u64"] = makeGeneric;
    all["mapa.u64"] = mapToBlock<u64>;
    all["mapa.shared::cluster.u32"] = mapToBlock<u32>;
}
