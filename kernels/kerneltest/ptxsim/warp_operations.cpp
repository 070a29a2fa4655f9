// Instructions in which the threads of a warp exchange registers, or wait for each other.
#include "operands.h"

namespace {

void requireWholeWarp(Warp& warp, Operand members)
{
    if (warp.active != ALL_LANES || Values<u32>(warp, members)[0] != ALL_LANES)
        throw Error(Result::LaunchFailed, "only operations of a whole warp are supported");
}

// shfl.sync.idx to|isValid, from, source, range, members. In shfl.sync.bfly, source has the bits in which the lanes differ.
template <bool isButterfly>
void shuffle(Warp& warp, const Instruction& instruction)
{
    const auto& operands = instruction.operands;
    const Values<u32> from(warp, operands[2]), source(warp, operands[3]), range(warp, operands[4]);
    requireWholeWarp(warp, operands[5]);
    if (range[0] != WARP_SIZE - 1)
        throw Error(Result::LaunchFailed, "shuffles within a part of a warp are not supported");
    u32 values[WARP_SIZE];
    for (int lane = 0; lane < WARP_SIZE; lane++)
        values[lane] = from[(isButterfly ? lane ^ source[lane] : source[lane]) % WARP_SIZE];
    setValues(warp, operands[0], values);
    setPredicate(warp, operands[1], ALL_LANES);
}

// vote.sync.ballot lanes, condition, members
void ballot(Warp& warp, const Instruction& instruction)
{
    const auto& operands = instruction.operands;
    requireWholeWarp(warp, operands[2]);
    u32 values[WARP_SIZE];
    std::ranges::fill(values, predicate(warp, operands[1]));
    setValues(warp, operands[0], values);
}

// bar.warp.sync members
void syncWarp(Warp& warp, const Instruction& instruction)
{
    requireWholeWarp(warp, instruction.operands[0]);
    warp.clock.known[warp.agent]++;
}

// mma {4 of D}, {4 of A}, {2 of B}, {4 of C} computes D = A·B + C. The layouts are those of "Matrix Fragments for
// mma.m16n8k16" in the PTX ISA. The order of the sum is not that of any GPU.
void multiplyMatrices(Warp& warp, const Instruction& instruction)
{
    if (warp.active != ALL_LANES)
        throw Error(Result::LaunchFailed, "mma requires a whole warp");
    const auto& operands = instruction.operands;
    float a[16][16], b[16][8], c[16][8];
    const auto half = [&](int operand, int lane, int which) {
        return std::bit_cast<float>(Values<u32>(warp, operands[operand])[lane] >> 16 * which << 16);
    };
    for (int lane = 0; lane < WARP_SIZE; lane++)
        for (int k = 0; k < 2; k++) {
            const int group = lane / 4, column = lane % 4 * 2 + k;
            for (int r = 0; r < 4; r++)
                a[group + r % 2 * 8][column + r / 2 * 8] = half(4 + r, lane, k);
            for (int r = 0; r < 2; r++) {
                b[column + r * 8][group] = half(8 + r, lane, k);
                c[group + r * 8][column] = Values<float>(warp, operands[10 + 2 * r + k])[lane];
            }
        }
    for (int row = 0; row < 16; row++)
        for (int k = 0; k < 16; k++)
            for (int column = 0; column < 8; column++)
                c[row][column] += a[row][k] * b[k][column];
    for (int r = 0; r < 4; r++) {
        float d[WARP_SIZE];
        for (int lane = 0; lane < WARP_SIZE; lane++)
            d[lane] = c[lane / 4 + r / 2 * 8][lane % 4 * 2 + r % 2];
        setValues(warp, operands[r], d);
    }
}

} // namespace

void addWarpOperations(Operations& all)
{
    all["shfl.sync.bfly.b32"] = { shuffle<true>, Flow::Collective };
    all["shfl.sync.idx.b32"] = { shuffle<false>, Flow::Collective };
    all["vote.sync.ballot.b32"] = { ballot, Flow::Collective };
    all["bar.warp.sync"] = { syncWarp, Flow::Collective };
    all["mma.sync.aligned.m16n8k16.row.col.f32.bf16.bf16.f32"] = { multiplyMatrices, Flow::Collective };
}
