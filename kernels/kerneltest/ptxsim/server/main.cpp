// ptxsim GPU up|down MODULE…: an interpreted GPU for Go tests that are built without cgo.
//
// Each request on standard input is a line, which some bytes may follow:
//
//   limits | path | counts | alloc BYTES | free ADDRESS | fill ADDRESS BYTES VALUE | read ADDRESS BYTES
//   write ADDRESS BYTES, followed by the data
//   launch KERNEL BLOCKS THREADS SHARED BYTES, followed by the arguments
//
// Each response is a line "ok BYTES" or "error BYTES", followed by the result or the message.
#include "../device.h"

#include <cstring>
#include <fstream>
#include <iostream>
#include <sstream>

namespace {

using std::string;

template <class T>
T next(std::istream& request)
{
    T value;
    if (!(request >> value))
        throw Error(Result::InvalidValue, "malformed request");
    return value;
}

std::vector<u8> readPayload(size_t bytes)
{
    std::vector<u8> payload(bytes);
    std::cin.read(reinterpret_cast<char*>(payload.data()), bytes);
    return payload;
}

struct Server {
    Device device;
    std::vector<Module> modules;
    std::map<string, const Kernel*> kernels;

    void load(const char* path)
    {
        std::ifstream file(path);
        if (!file)
            throw Error(Result::NotFound, string("cannot open ") + path);
        device.profile.checkModule(modules.emplace_back((std::ostringstream() << file.rdbuf()).str()));
    }

    const Kernel& kernel(const string& name)
    {
        const Kernel*& found = kernels[name];
        for (size_t k = 0; !found && k < modules.size(); k++)
            found = modules[k].find(name);
        if (!found)
            throw Error(Result::NotFound, "there is no kernel " + name + " for this GPU");
        return *found;
    }

    string limits() const
    {
        const Profile& profile = device.profile;
        std::ostringstream text;
        text << profile.processors << ' ' << profile.sharedBytes << ' ' << profile.memoryBytes;
        for (const int size : { 1, 2, 4, 8 })
            text << ' ' << profile.activeClusters(size);
        return text.str();
    }

    string counts() const
    {
        const Counts& latest = device.latest;
        std::ostringstream text;
        text << latest.instructions << ' ' << latest.loadedBytes << ' ' << latest.atomics << ' ' << latest.contention;
        return text.str();
    }

    void launch(std::istream& request)
    {
        const string name = next<string>(request);
        const int blocks = next<int>(request), threads = next<int>(request), shared = next<int>(request);
        const std::vector<u8> arguments = readPayload(next<size_t>(request));
        const Launch launch { kernel(name), blocks, threads, shared, arguments };
        device.profile.checkLaunch(launch);
        device.run(launch);
    }

    string accessMemory(const string& verb, std::istream& request)
    {
        const u64 address = next<u64>(request);
        const size_t bytes = next<size_t>(request);
        const std::vector<u8> payload = readPayload(verb == "write" ? bytes : 0);
        u8* data = device.memory.locate(address, bytes).data;
        if (verb == "read")
            return string(reinterpret_cast<char*>(data), bytes);
        if (verb == "fill")
            memset(data, next<int>(request), bytes);
        else
            std::ranges::copy(payload, data);
        return "";
    }

    string serve(std::istream& request)
    {
        const string verb = next<string>(request);
        if (verb == "limits")
            return limits();
        if (verb == "path")
            return std::to_string(device.criticalPath);
        if (verb == "counts")
            return counts();
        if (verb == "alloc")
            return std::to_string(device.memory.allocate(next<size_t>(request)));
        if (verb == "read" || verb == "write" || verb == "fill")
            return accessMemory(verb, request);
        if (verb == "free")
            device.memory.free(next<u64>(request));
        else if (verb == "launch")
            launch(request);
        else
            throw Error(Result::InvalidValue, "unknown request " + verb);
        return "";
    }
};

void respond(const char* status, const string& body) { std::cout << status << ' ' << body.size() << '\n' << body << std::flush; }

} // namespace

int main(int argc, char** argv)
try {
    std::ios::sync_with_stdio(false);
    if (argc < 4)
        throw Error(Result::InvalidValue, "usage: ptxsim GPU up|down MODULE…");
    Server server { Device(Profile::named(argv[1]), argv[2] == string("down")) };
    for (int k = 3; k < argc; k++)
        server.load(argv[k]);
    for (string line; getline(std::cin, line);) {
        std::istringstream request(line);
        try {
            respond("ok", server.serve(request));
        } catch (const Error& error) {
            respond("error", error.what());
        }
    }
} catch (const std::exception& error) {
    respond("error", error.what());
    return 1;
}
