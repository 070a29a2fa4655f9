// Instructions that compute a value for each thread from its registers. An opcode that is not listed here is rejected, so a
// rounding mode or a flush to zero is never ignored.
#include "operands.h"

#include <cmath>
#include <functional>

namespace {

using std::string;

// compute also evaluates inactive lanes, so that the compiler can vectorize the loop. No function may trap.
template <class Out, class Function, class... In>
void compute(Warp& warp, Operand to, const Values<In>... in)
{
    if constexpr (std::is_same_v<Out, bool>) {
        Lanes out = 0;
        for (int lane = 0; lane < WARP_SIZE; lane++)
            out |= Lanes(Function {}(in[lane]...)) << lane;
        setPredicate(warp, to, out);
    } else {
        Out out[WARP_SIZE];
        for (int lane = 0; lane < WARP_SIZE; lane++)
            out[lane] = Function {}(in[lane]...);
        setValues(warp, to, out);
    }
}

// each returns the handler that applies a function without state to each lane.
template <class Out, class... In, class Function>
Handler each(Function)
{
    return [](Warp& warp, const Instruction& instruction) {
        [&]<size_t... k>(std::index_sequence<k...>) {
            compute<Out, Function>(warp, instruction.operands[0], Values<In>(warp, instruction.operands[k + 1])...);
        }(std::index_sequence_for<In...> {});
    };
}

// onPredicates returns the handler that applies a bitwise function to two predicates.
template <class Function>
Handler onPredicates(Function)
{
    return [](Warp& warp, const Instruction& instruction) {
        const auto& operands = instruction.operands;
        setPredicate(warp, operands[0], Function {}(predicate(warp, operands[1]), predicate(warp, operands[2])));
    };
}

void addPredicateLogic(Operations& all)
{
    all["mov.pred"] = onPredicates([](Lanes a, Lanes) { return a; });
    all["not.pred"] = onPredicates([](Lanes a, Lanes) { return ~a; });
    all["and.pred"] = onPredicates(std::bit_and {});
    all["or.pred"] = onPredicates(std::bit_or {});
    all["xor.pred"] = onPredicates(std::bit_xor {});
}

template <class T>
void addOrdering(Operations& all, const string& type)
{
    all["setp.lt" + type] = each<bool, T, T>(std::less {});
    all["setp.le" + type] = each<bool, T, T>(std::less_equal {});
    all["setp.gt" + type] = each<bool, T, T>(std::greater {});
    all["setp.ge" + type] = each<bool, T, T>(std::greater_equal {});
}

// addIntegers adds the instructions of one width. U is the unsigned type, whose arithmetic wraps around.
template <class U>
void addIntegers(Operations& all)
{
    using S = std::make_signed_t<U>;
    using Promoted = std::common_type_t<U, u32>;
    constexpr u32 bits = 8 * sizeof(U);
    const string width = std::to_string(bits), b = ".b" + width, s = ".s" + width, u = ".u" + width;

    for (const string& type : { b, s, u, ".f" + width }) {
        all["mov" + type] = each<U, U>(std::identity {});
        all["selp" + type] = each<U, U, U, bool>([](U a, U b, bool first) { return b ^ ((a ^ b) & -U(first)); });
    }
    for (const string& type : { b, s, u }) {
        all["setp.eq" + type] = each<bool, U, U>(std::equal_to {});
        all["setp.ne" + type] = each<bool, U, U>(std::not_equal_to {});
    }
    addOrdering<S>(all, s);
    addOrdering<U>(all, u);

    all["and" + b] = each<U, U, U>(std::bit_and {});
    all["or" + b] = each<U, U, U>(std::bit_or {});
    all["xor" + b] = each<U, U, U>(std::bit_xor {});
    all["not" + b] = each<U, U>(std::bit_not {});
    all["shl" + b] = each<U, U, u32>([](Promoted a, u32 n) { return n < bits ? a << n : 0; });
    all["shr" + u] = each<U, U, u32>([](Promoted a, u32 n) { return n < bits ? a >> n : 0; });
    all["shr" + s] = each<S, S, u32>([](S a, u32 n) { return a >> std::min(n, bits - 1); });

    all["add" + s] = each<U, U, U>(std::plus {});
    all["sub" + s] = each<U, U, U>(std::minus {});
    all["neg" + s] = each<U, U>(std::negate {});
    all["mul.lo" + s] = each<U, U, U>([](Promoted a, Promoted b) { return a * b; });
    all["mad.lo" + s] = each<U, U, U, U>([](Promoted a, Promoted b, Promoted c) { return a * b + c; });
    all["min" + s] = each<S, S, S>([](S a, S b) { return std::min(a, b); });
    all["max" + s] = each<S, S, S>([](S a, S b) { return std::max(a, b); });
    all["min" + u] = each<U, U, U>([](U a, U b) { return std::min(a, b); });
    all["max" + u] = each<U, U, U>([](U a, U b) { return std::max(a, b); });

    // The result of a division by zero is unspecified.
    all["div" + u] = each<U, U, U>([](U a, U b) { return b ? U(a / b) : U(-1); });
    all["rem" + u] = each<U, U, U>([](U a, U b) { return b ? U(a % b) : U(-1); });
    all["div" + s] = each<S, S, S>([](S a, S b) { return b == 0 ? S(-1) : b == -1 ? S(-U(a)) : S(a / b); });
    all["rem" + s] = each<S, S, S>([](S a, S b) { return b == 0 ? S(-1) : b == -1 ? S(0) : S(a % b); });
}

// mov.b64 {low, high}, whole
void unpackHalves(Warp& warp, const Instruction& instruction)
{
    const Values<u64> whole(warp, instruction.operands[2]);
    const auto low = [](u64 a) { return u32(a); };
    const auto high = [](u64 a) { return u32(a >> 32); };
    compute<u32, decltype(low)>(warp, instruction.operands[0], whole);
    compute<u32, decltype(high)>(warp, instruction.operands[1], whole);
}

void addWideIntegers(Operations& all)
{
    all["mov.b64 pack"] = each<u64, u32, u32>([](u64 low, u64 high) { return high << 32 | low; });
    all["mov.b64 unpack"] = unpackHalves;
    all["mul.wide.s32"] = each<i64, i32, i32>([](i64 a, i64 b) { return a * b; });
    all["mul.wide.u32"] = each<u64, u32, u32>([](u64 a, u64 b) { return a * b; });
    all["mul.wide.u16"] = each<u32, u16, u16>([](u32 a, u32 b) { return a * b; });
    all["mul.hi.s32"] = each<i32, i32, i32>([](i64 a, i64 b) { return a * b >> 32; });
    all["popc.b32"] = each<u32, u32>([](u32 a) { return std::popcount(a); });
    all["clz.b32"] = each<u32, u32>([](u32 a) { return std::countl_zero(a); });
    all["bfi.b32"] = each<u32, u32, u32, u32, u32>([](u32 field, u32 into, u32 position, u32 length) {
        position = std::min(position & 0xff, 32u);
        const u64 mask = ((u64(1) << std::min(length & 0xff, 32u)) - 1) << position;
        return (into & ~mask) | (u64(field) << position & mask);
    });
}

template <class F>
void addFloats(Operations& all, const string& type)
{
    all["add.rn" + type] = each<F, F, F>(std::plus {});
    all["sub.rn" + type] = each<F, F, F>(std::minus {});
    all["mul.rn" + type] = each<F, F, F>(std::multiplies {});
    all["div.rn" + type] = each<F, F, F>(std::divides {});
    all["fma.rn" + type] = each<F, F, F, F>([](F a, F b, F c) { return std::fma(a, b, c); });
    all["sqrt.rn" + type] = each<F, F>([](F a) { return std::sqrt(a); });
    all["abs" + type] = each<F, F>([](F a) { return std::abs(a); });
    all["neg" + type] = each<F, F>(std::negate {});
    all["min" + type] = each<F, F, F>([](F a, F b) { return std::isnan(a) || b < a || (b == a && std::signbit(b)) ? b : a; });
    all["max" + type] = each<F, F, F>([](F a, F b) { return std::isnan(a) || b > a || (b == a && !std::signbit(b)) ? b : a; });

    // A comparison with NaN is false, unless its name ends with "u".
    addOrdering<F>(all, type);
    all["setp.eq" + type] = each<bool, F, F>(std::equal_to {});
    all["setp.neu" + type] = each<bool, F, F>(std::not_equal_to {});
    all["setp.ltu" + type] = each<bool, F, F>([](F a, F b) { return !(a >= b); });
    all["setp.leu" + type] = each<bool, F, F>([](F a, F b) { return !(a > b); });
    all["setp.gtu" + type] = each<bool, F, F>([](F a, F b) { return !(a <= b); });
    all["setp.geu" + type] = each<bool, F, F>([](F a, F b) { return !(a < b); });
    all["setp.nan" + type] = each<bool, F, F>([](F a, F b) { return std::isunordered(a, b); });
}

u32 roundToBF16(float value)
{
    const u32 bits = std::bit_cast<u32>(value);
    return std::isnan(value) ? 0x7fff : (bits + 0x7fff + (bits >> 16 & 1)) >> 16;
}

void addConversions(Operations& all)
{
    constexpr std::identity cast;
    all["cvt.s64.s32"] = each<i64, i32>(cast);
    all["cvt.u64.u32"] = each<u64, u32>(cast);
    all["cvt.u32.u64"] = each<u32, u64>(cast);
    all["cvt.s32.s16"] = each<i32, i16>(cast);
    all["cvt.u16.u32"] = each<u16, u32>(cast);
    all["cvt.u32.u16"] = each<u32, u16>(cast);
    all["cvt.f64.f32"] = each<double, float>(cast);
    all["cvt.rn.f32.f64"] = each<float, double>(cast);
    all["cvt.rn.f32.s16"] = each<float, i16>(cast);
    all["cvt.rn.f32.s32"] = each<float, i32>(cast);
    all["cvt.rn.f32.u32"] = each<float, u32>(cast);
    all["cvt.rn.f64.s32"] = each<double, i32>(cast);
    all["cvt.rn.f64.s64"] = each<double, i64>(cast);
    all["cvt.rmi.f64.f64"] = each<double, double>([](double a) { return std::floor(a); });
    all["cvt.rzi.s32.f64"] = each<i32, double>([](double a) { return std::isnan(a) ? 0 : std::clamp<double>(a, INT32_MIN, INT32_MAX); });
    all["cvt.rn.bf16x2.f32"] = each<u32, float, float>([](float high, float low) { return roundToBF16(high) << 16 | roundToBF16(low); });
}

} // namespace

void addArithmetic(Operations& all)
{
    addPredicateLogic(all);
    addIntegers<u16>(all);
    addIntegers<u32>(all);
    addIntegers<u64>(all);
    addWideIntegers(all);
    addFloats<float>(all, ".f32");
    addFloats<double>(all, ".f64");
    addConversions(all);
    all["tanh.approx.f32"] = each<float, float>([](float a) { return std::tanh(a); }); // each kind of GPU has its own approximation
    all["cvta.to.global.u64"] = all["mov.u64"];
}
