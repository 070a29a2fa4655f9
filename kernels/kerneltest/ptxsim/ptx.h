// Parsed PTX: modules, kernels and instructions.
#pragma once

#include "base.h"

#include <array>
#include <map>
#include <vector>

// A Register holds a value for each lane. 64-bit values are in wide, and smaller values are in narrow, so that loops over
// lanes use contiguous memory. A predicate is a set of Lanes in narrow[0].
struct alignas(64) Register {
    u32 narrow[WARP_SIZE];
    u64 wide[WARP_SIZE];
};

// The special registers come first in each warp's register file.
enum SpecialRegister { THREAD_ID, BLOCK_SIZE, BLOCK_ID, GRID_SIZE, SPECIAL_REGISTERS };

// Neither shared memory nor the parameters begin at address 0, so that an access before their start is out of bounds.
constexpr u32 SHARED_BASE = 1024, PARAMETER_BASE = 256;

struct Operand {
    u16 index = 0; // in the warp's registers, or in the kernel's constants
    bool isConstant = false;
    bool isWide = false; // the register was declared with 64 bits
};

struct Warp;
struct Instruction;

// A Handler executes an instruction for the active lanes of a warp.
using Handler = void (*)(Warp&, const Instruction&);

enum class Flow : u8 {
    Next,
    Branch,
    Exit,
    Blocking, // the handler may ask to be called again later
    Collective, // like Blocking, but all threads of the warp must execute the instruction together
};

// An Operation is the meaning of an opcode with all its modifiers, such as "fma.rn.f32".
struct Operation {
    Handler run = nullptr;
    Flow flow = Flow::Next;

    Operation() = default;
    Operation(Handler run, Flow flow = Flow::Next)
        : run(run)
        , flow(flow)
    {
    }
};

using Operations = std::map<std::string, Operation>;

void addArithmetic(Operations&);
void addLoadsAndStores(Operations&);
void addSynchronization(Operations&);
void addWarpOperations(Operations&);

struct Instruction {
    Operation operation;
    std::array<Operand, 14> operands; // in the order of the text, with vectors flattened
    int offset = 0; // of the first address operand
    int secondOffset = 0; // of the second address operand
    int target = 0; // of a branch
    int line = 0;
    Operand guard;
    bool isGuarded = false;
    bool isGuardNegated = false;
};

struct Kernel {
    std::string name;
    std::vector<Instruction> code;
    std::vector<Register> constants;
    int registers = SPECIAL_REGISTERS;
    int parameterBytes = 0;
    int maxThreads = 1024; // of a block
    int clusterSize = 1; // in blocks
};

// A Module is a PTX file. It parses a kernel when the kernel is first requested.
class Module {
public:
    explicit Module(std::string text);

    int version; // of the PTX ISA: 78 is 7.8
    int target; // the minimum compute capability: 90 is 9.0

    // find returns null if the module has no such kernel.
    const Kernel* find(const std::string& name);

private:
    std::string text;
    std::map<std::string, Kernel> parsed;
};
