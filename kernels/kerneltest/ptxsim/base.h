// Types that all parts of the interpreter use.
#pragma once

#include <bit>
#include <cstdint>
#include <stdexcept>
#include <string>

using u8 = uint8_t;
using u16 = uint16_t;
using u32 = uint32_t;
using u64 = uint64_t;
using i16 = int16_t;
using i32 = int32_t;
using i64 = int64_t;

constexpr int WARP_SIZE = 32;

// A Lanes value is a set of the threads of a warp, with one bit for each thread.
using Lanes = u32;
constexpr Lanes ALL_LANES = ~0u;

template <class Visit>
void forEachLane(Lanes lanes, Visit visit)
{
    for (; lanes; lanes &= lanes - 1)
        visit(std::countr_zero(lanes));
}

// The values of Result are those of CUresult.
enum class Result {
    InvalidValue = 1,
    OutOfMemory = 2,
    InvalidPTX = 218,
    NotFound = 500,
    IllegalAddress = 700,
    MisalignedAddress = 716,
    LaunchFailed = 719,
};

// An Error is a mistake of the interpreted program, or of its host code.
struct Error : std::runtime_error {
    Result result;

    Error(Result result, const std::string& message)
        : std::runtime_error(message)
        , result(result)
    {
    }
};
