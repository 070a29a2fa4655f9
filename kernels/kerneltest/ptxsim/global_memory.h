// A device's global memory: separate allocations, whose bounds are checked.
#pragma once

#include "clock.h"

#include <unordered_map>

// Undefined memory is full of this byte, which makes a float NaN and an integer -1.
constexpr u8 POISON = 0xff;

class GlobalMemory {
public:
    // A LastWrite describes the latest write of a word by a kernel.
    struct LastWrite {
        u32 cluster = 0; // serial number
        bool isAtomic = false;
        Stamp stamp;
    };

    // A Place is the address of some bytes on the host, and the record of their first word.
    struct Place {
        u8* data;
        LastWrite* lastWrite;
    };

    explicit GlobalMemory(size_t capacity)
        : available(capacity)
    {
    }

    size_t available; // bytes

    u64 allocate(size_t bytes)
    {
        if (bytes == 0 || bytes > available)
            throw Error(bytes ? Result::OutOfMemory : Result::InvalidValue, "cannot allocate " + std::to_string(bytes) + " bytes");
        available -= bytes;
        allocations[++newest] = { std::vector<u8>(bytes, POISON), std::vector<LastWrite>((bytes + 3) / 4) };
        return newest << OFFSET_BITS;
    }

    void free(u64 address)
    {
        const auto found = allocations.find(address >> OFFSET_BITS);
        if (found == allocations.end() || address & OFFSET_MASK)
            throw Error(Result::InvalidValue, "free of an address that was not allocated");
        available += found->second.data.size();
        allocations.erase(found);
        recent = nullptr;
    }

    // locate throws an Error unless all bytes are in one allocation.
    Place locate(u64 address, size_t bytes)
    {
        const u64 number = address >> OFFSET_BITS, offset = address & OFFSET_MASK;
        if (!recent || number != recentNumber) {
            const auto found = allocations.find(number);
            recent = found == allocations.end() ? nullptr : &found->second;
            recentNumber = number;
        }
        if (!recent || offset + bytes > recent->data.size())
            throw Error(Result::IllegalAddress, "an access to global memory is out of bounds");
        return { recent->data.data() + offset, recent->lastWrites.data() + offset / 4 };
    }

private:
    // An address is an allocation's number and an offset. Numbers are not reused, so a dangling pointer is out of bounds.
    static constexpr int OFFSET_BITS = 36;
    static constexpr u64 OFFSET_MASK = (u64(1) << OFFSET_BITS) - 1;

    struct Allocation {
        std::vector<u8> data;
        std::vector<LastWrite> lastWrites; // one for each word
    };

    std::unordered_map<u64, Allocation> allocations;
    u64 newest = 0;
    Allocation* recent = nullptr; // most accesses use the same allocation as the previous access
    u64 recentNumber = 0;
};
