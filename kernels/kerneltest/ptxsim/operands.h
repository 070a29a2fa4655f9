// Typed access to the operands of an instruction.
#pragma once

#include "cluster.h"

#include <type_traits>

// Values reads an operand as type T. bool stands for a predicate.
template <class T>
class Values {
public:
    Values(Warp& warp, Operand operand)
        : from(operand.isConstant ? warp.constants[operand.index] : warp.registers[operand.index])
    {
        if (sizeof(T) < 8 && operand.isWide) { // cvt and st may truncate a register; its narrow half is otherwise unused
            Register& both = warp.registers[operand.index];
            std::ranges::copy(both.wide, both.narrow);
        }
    }

    T operator[](int lane) const
    {
        if constexpr (std::is_same_v<T, bool>)
            return from.narrow[0] >> lane & 1;
        else if constexpr (sizeof(T) == 8)
            return std::bit_cast<T>(from.wide[lane]);
        else if constexpr (sizeof(T) == 4)
            return std::bit_cast<T>(from.narrow[lane]);
        else
            return T(from.narrow[lane]);
    }

private:
    const Register& from;
};

// Raw<T> is the integer type that has the bits of T. It keeps the sign, so that a conversion extends T as PTX does.
template <class T>
using Raw = std::conditional_t<std::is_integral_v<T>, T, std::conditional_t<sizeof(T) == 8, u64, u32>>;

template <class Word, class T>
void blend(Word (&to)[WARP_SIZE], const T (&values)[WARP_SIZE], Lanes lanes)
{
    if (lanes == ALL_LANES)
        for (int lane = 0; lane < WARP_SIZE; lane++)
            to[lane] = std::bit_cast<Raw<T>>(values[lane]);
    else
        for (int lane = 0; lane < WARP_SIZE; lane++) {
            const Word mask = -Word(lanes >> lane & 1);
            to[lane] = (Word(std::bit_cast<Raw<T>>(values[lane])) & mask) | (to[lane] & ~mask);
        }
}

// setValues writes the values of the active lanes to a register.
template <class T>
void setValues(Warp& warp, Operand operand, const T (&values)[WARP_SIZE])
{
    Register& to = warp.registers[operand.index];
    if (sizeof(T) == 8 || operand.isWide)
        blend(to.wide, values, warp.active);
    else
        blend(to.narrow, values, warp.active);
}

inline Lanes predicate(const Warp& warp, Operand operand)
{
    return (operand.isConstant ? warp.constants : warp.registers)[operand.index].narrow[0];
}

// setPredicate writes the values of the active lanes to a predicate.
inline void setPredicate(Warp& warp, Operand operand, Lanes values)
{
    Lanes& to = warp.registers[operand.index].narrow[0];
    to = (values & warp.active) | (to & ~warp.active);
}
