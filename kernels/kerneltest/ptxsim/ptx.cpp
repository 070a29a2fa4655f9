// The parser. It accepts the subset of PTX that nvcc generates for our kernels, and rejects everything else.
#include "ptx.h"

#include <algorithm>
#include <cstdio>
#include <set>
#include <unordered_map>

namespace {

using std::string;
using Words = std::vector<string>;

Words split(const string& text, const char* separators)
{
    Words words;
    for (size_t begin = 0; (begin = text.find_first_not_of(separators, begin)) != string::npos;) {
        const size_t end = std::min(text.find_first_of(separators, begin), text.size());
        words.push_back(text.substr(begin, end - begin));
        begin = end;
    }
    return words;
}

const Operations& allOperations()
{
    static const Operations all = [] {
        Operations operations;
        operations["bra"] = operations["bra.uni"] = { nullptr, Flow::Branch };
        operations["ret"] = { nullptr, Flow::Exit };
        addArithmetic(operations);
        addLoadsAndStores(operations);
        addSynchronization(operations);
        addWarpOperations(operations);
        return operations;
    }();
    return all;
}

class KernelParser {
public:
    explicit KernelParser(const string& name) { kernel.name = name; }

    // parse reads the text between a kernel's name and its closing brace.
    Kernel parse(const string& text, int firstLine)
    {
        line = firstLine;
        for (const string& row : split(text, "\n")) {
            for (const string& statement : split(row, ";"))
                parseStatement(split(statement, " \t,{}|()"));
            line++;
        }
        for (const auto& [branch, label] : branches) {
            if (!labels.contains(label))
                throw invalid("undefined label " + label);
            kernel.code[branch].target = labels[label];
        }
        return std::move(kernel);
    }

private:
    Kernel kernel;
    int line = 0;
    std::unordered_map<string, int> registers { { "%tid.x", THREAD_ID }, { "%ntid.x", BLOCK_SIZE }, { "%ctaid.x", BLOCK_ID }, { "%nctaid.x", GRID_SIZE } };
    std::map<string, bool> declared; // whether the registers with a name or prefix have 64 bits
    std::unordered_map<u64, int> constants;
    std::unordered_map<string, int> labels;
    std::vector<std::pair<int, string>> branches; // instruction and label

    Error invalid(const string& problem) const { return Error(Result::InvalidPTX, "line " + std::to_string(line) + ": " + problem); }

    void parseStatement(Words words)
    {
        if (words.empty())
            return;
        if (words[0].starts_with('.'))
            parseDirective(words);
        else if (words[0].ends_with(':'))
            labels[words[0].substr(0, words[0].size() - 1)] = kernel.code.size();
        else
            kernel.code.push_back(parseInstruction(std::move(words)));
    }

    void parseDirective(const Words& words)
    {
        static const std::set<string> hints { ".pragma", ".minnctapersm", ".explicitcluster" };
        const string &directive = words[0], &last = words.back();
        if (directive == ".param") // a kernel has one parameter, which is an array of bytes
            kernel.parameterBytes = std::stoi(last.substr(last.find('[') + 1));
        else if (directive == ".reg")
            declared[last.substr(0, last.find('<'))] = words[1].ends_with("64");
        else if (directive == ".maxntid")
            kernel.maxThreads = std::stoi(words[1]);
        else if (directive == ".reqnctapercluster")
            kernel.clusterSize = std::stoi(words[1]);
        else if (!hints.contains(directive))
            throw invalid("unsupported directive " + directive);
    }

    Instruction parseInstruction(Words words)
    {
        Instruction instruction;
        instruction.line = line;
        if (words[0].starts_with('@')) {
            instruction.isGuarded = true;
            instruction.isGuardNegated = words[0].starts_with("@!");
            instruction.guard = parseOperand(words[0].substr(instruction.isGuardNegated ? 2 : 1), true);
            words.erase(words.begin());
        }
        if (words[0] == "mov.b64" && words.size() == 4) // only the operands distinguish these two from a plain move
            words[0] += parseOperand(words[1], false).isWide ? " pack" : " unpack";
        const auto known = allOperations().find(words[0]);
        if (known == allOperations().end())
            throw invalid("unsupported instruction " + words[0]);
        instruction.operation = known->second;
        if (instruction.isGuarded && instruction.operation.flow >= Flow::Blocking)
            throw invalid("unsupported guard of " + words[0]);
        if (instruction.operation.flow == Flow::Branch)
            branches.emplace_back(kernel.code.size(), words.at(1));
        else
            parseOperands(words, instruction);
        return instruction;
    }

    void parseOperands(const Words& words, Instruction& instruction)
    {
        int* offset = &instruction.offset;
        for (size_t k = 1; k < words.size(); k++) {
            string word = words[k];
            if (word.starts_with('[')) {
                const Words address = split(word, "[+]");
                word = address[0];
                *offset = address.size() > 1 ? std::stoi(address[1]) : 0;
                offset = &instruction.secondOffset;
            }
            instruction.operands.at(k - 1) = parseOperand(word, words[0].ends_with(".pred"));
        }
    }

    Operand parseOperand(const string& word, bool isPredicate)
    {
        if (word == "arena")
            return constant(SHARED_BASE);
        if (word == kernel.name + "_param_0")
            return constant(PARAMETER_BASE);
        if (word == "_") // a result that is discarded
            return constant(0);
        if (word.starts_with("0f") || word.starts_with("0d"))
            return constant(std::stoull(word.substr(2), nullptr, 16));
        if (word.starts_with('-') || isdigit(word[0])) {
            const u64 value = std::stoull(word, nullptr, 0); // a negative number wraps around
            return constant(isPredicate && value ? ALL_LANES : value);
        }
        return namedRegister(word);
    }

    Operand namedRegister(const string& name)
    {
        const auto [entry, isNew] = registers.try_emplace(name, kernel.registers);
        kernel.registers += isNew;
        if (entry->second < SPECIAL_REGISTERS)
            return { u16(entry->second) };
        const auto declaration = declared.find(name.substr(0, name.find_first_of("0123456789")));
        if (declaration == declared.end() || entry->second > UINT16_MAX)
            throw invalid("unsupported operand " + name);
        return { u16(entry->second), false, declaration->second };
    }

    Operand constant(u64 value)
    {
        const auto [entry, isNew] = constants.try_emplace(value, kernel.constants.size());
        if (isNew) {
            Register& all = kernel.constants.emplace_back();
            std::ranges::fill(all.narrow, u32(value));
            std::ranges::fill(all.wide, value);
        }
        return { u16(entry->second), true };
    }
};

} // namespace

Module::Module(string source)
    : text(std::move(source))
{
    const size_t header = text.find("\n.version ");
    int major, minor;
    if (header == string::npos || sscanf(text.substr(header, 64).c_str(), " .version %d.%d .target sm_%d", &major, &minor, &target) != 3)
        throw Error(Result::InvalidPTX, "the module declares no version and target");
    version = 10 * major + minor;
}

const Kernel* Module::find(const string& name)
{
    if (const auto known = parsed.find(name); known != parsed.end())
        return &known->second;
    const string entry = ".entry " + name + "(";
    const size_t at = text.find(entry);
    if (at == string::npos)
        return nullptr;
    const size_t begin = at + entry.size(), end = text.find("\n}", begin);
    const int firstLine = 2 + std::count(text.begin(), text.begin() + begin, '\n');
    return &(parsed[name] = KernelParser(name).parse(text.substr(begin, end - begin), firstLine));
}
