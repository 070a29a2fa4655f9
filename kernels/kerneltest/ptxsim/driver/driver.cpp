// A libcuda.so.1 whose GPUs are interpreted. It has the functions that a binary with the build tag gpu calls. Environment
// variables change the driver:
//
//   EMULATED_GPU=L4          the profile: T4, L4, A100, or by default H100
//   EMULATED_GPUS=4          the number of GPUs; by default 1
//   EMULATED_CAPABILITY=61   overrides the profile's compute capability
//   EMULATED_CUDA=11080      the driver's version; by default 12010
//   EMULATED_COMPILER=11080  the version of its PTX compiler, if that differs
//   EMULATED_CLUSTER=4       larger clusters are refused
//   EMULATED_EXCLUSIVE=1     the GPUs report the exclusive compute mode
//   EMULATED_BUSY=FILE       GPU 0 refuses a context while the file exists
//   EMULATED_LACKS=NAME…     these functions fail as if the driver did not have them
//   EMULATED_FAULT=FILE      a launch that finds the file removes it and faults. If the file contains a number, each
//                            context first completes that many launches.
//   EMULATED_WRONG=PREFIX    kernels whose names have this prefix subtract instead of adding (add.rn.f32)
//   EMULATED_HANG=PREFIX     kernels whose names have this prefix never end
//   EMULATED_LOG=FILE        gets a line for each compiled module, with its target and its version of PTX
#include "../device.h"

#include <chrono>
#include <cstring>
#include <cuda.h>
#include <fstream>
#include <functional>
#include <iostream>
#include <unistd.h>
#include <utility>

#define DRIVER extern "C" __attribute__((visibility("default"))) CUresult

using std::string;

struct CUfunc_st {
    const Kernel& kernel;
    int sharedLimit = 48 << 10; // until the program raises it
};

struct CUmod_st {
    Module module;
    std::deque<CUfunc_st> functions;
};

// A context defers asynchronous calls until the host waits, so that a host which reuses their memory too early gets wrong results.
struct CUctx_st {
    Device device;
    std::vector<std::function<void()>> stream;
    std::deque<CUmod_st> modules;
    std::string_view pinned;
    int launches = 0;
};

struct CUlinkState_st {
    string cubin;
};

struct CUevent_st {
    std::chrono::steady_clock::time_point at;
};

namespace {

thread_local CUcontext current;
CUresult stickyError = CUDA_SUCCESS; // a fault disables CUDA for the rest of the process

string text(const char* variable, const char* otherwise = "")
{
    const char* value = getenv(variable);
    return value ? value : otherwise;
}

int number(const char* variable, int otherwise) { return text(variable).empty() ? otherwise : std::stoi(text(variable)); }

int driverVersion() { return number("EMULATED_CUDA", 12010); }

bool lacks(const char* function) { return text("EMULATED_LACKS").find(function) != string::npos; }

Profile profile()
{
    Profile chosen = Profile::named(text("EMULATED_GPU", "H100"));
    chosen.capability = number("EMULATED_CAPABILITY", chosen.capability);
    return chosen;
}

// attempt calls a function and converts its Error to a CUresult.
CUresult attempt(const std::function<void()>& function)
{
    if (stickyError)
        return stickyError;
    try {
        function();
        return CUDA_SUCCESS;
    } catch (const Error& error) {
        std::cerr << "ptxsim: " << error.what() << '\n';
        return CUresult(error.result);
    }
}

CUresult inContext(const std::function<void()>& function) { return current ? attempt(function) : CUDA_ERROR_INVALID_CONTEXT; }

// synchronously completes the current context's stream, and then calls a function.
CUresult synchronously(const std::function<void()>& function)
{
    if (current)
        for (const auto& call : std::exchange(current->stream, {}))
            if (const CUresult result = attempt(call))
                return stickyError = result;
    return inContext(function);
}

u8* deviceBytes(CUdeviceptr address, size_t bytes) { return current->device.memory.locate(address, bytes).data; }

CUresult compile(const char* ptx)
{
    CUresult result = CUDA_SUCCESS;
    const CUresult invalid = attempt([&] {
        const Module module(ptx);
        profile().checkModule(module);
        if (number("EMULATED_COMPILER", driverVersion()) < (module.version / 10 + 4) * 1000 + module.version % 10 * 10) // CUDA 12.1 has PTX 8.1
            result = CUDA_ERROR_UNSUPPORTED_PTX_VERSION;
        else if (!text("EMULATED_LOG").empty())
            std::ofstream(text("EMULATED_LOG"), std::ios::app) << "sm_" << module.target << '/' << module.version / 10.0 << '\n';
    });
    return invalid ? invalid : result;
}

// A cubin is a header that contains a zero byte, followed by the PTX.
constexpr size_t CUBIN_HEADER = 64;

string cubinHeader(const char* ptx)
{
    string header = string("\177ELF\0", 5) + std::to_string(driverVersion()) + ' ' + std::to_string(std::hash<std::string_view>()(ptx));
    header.resize(CUBIN_HEADER);
    return header;
}

bool isRefused(CUfunction function) { return function->kernel.clusterSize > number("EMULATED_CLUSTER", 8); }

bool isFaultDue()
{
    const string path = text("EMULATED_FAULT");
    int after = 0;
    if (!path.empty())
        std::ifstream(path) >> after;
    return !path.empty() && current->launches++ >= after && unlink(path.c_str()) == 0;
}

// withWrongKernels returns a module's text, with the error that EMULATED_WRONG plants.
string withWrongKernels(string ptx)
{
    if (text("EMULATED_WRONG").empty())
        return ptx;
    const string entry = ".entry " + text("EMULATED_WRONG");
    for (size_t begin = ptx.find(entry); begin != string::npos; begin = ptx.find(entry, begin + 1)) {
        const size_t end = ptx.find(".entry ", begin + 1);
        for (size_t at = ptx.find("add.rn.f32", begin); at < end; at = ptx.find("add.rn.f32", at))
            ptx.replace(at, 3, "sub");
    }
    return ptx;
}

bool hangs(const Kernel& kernel) { return !text("EMULATED_HANG").empty() && kernel.name.starts_with(text("EMULATED_HANG")); }

void waitForever()
{
    for (;;)
        pause();
}

} // namespace

// Devices and contexts

DRIVER cuInit(unsigned) { return attempt(profile); }

DRIVER cuDriverGetVersion(int* version)
{
    *version = driverVersion();
    return CUDA_SUCCESS;
}

DRIVER cuDeviceGetCount(int* count)
{
    *count = number("EMULATED_GPUS", 1);
    return CUDA_SUCCESS;
}

DRIVER cuDeviceGet(CUdevice* device, int ordinal)
{
    *device = ordinal;
    return ordinal >= 0 && ordinal < number("EMULATED_GPUS", 1) ? CUDA_SUCCESS : CUDA_ERROR_INVALID_DEVICE;
}

DRIVER cuDeviceGetName(char* name, int size, CUdevice)
{
    snprintf(name, size, "emulated %s", profile().name.c_str());
    return CUDA_SUCCESS;
}

// The last byte is the ordinal. The emulated NVML (worker/device/testdata/nvml.c) knows the same UUIDs.
DRIVER cuDeviceGetUuid_v2(CUuuid* uuid, CUdevice device)
{
    for (int k = 0; k < 15; k++)
        uuid->bytes[k] = char(0x11 * k);
    uuid->bytes[15] = char(device);
    return CUDA_SUCCESS;
}

DRIVER cuDeviceTotalMem(size_t* bytes, CUdevice)
{
    *bytes = profile().memoryBytes;
    return CUDA_SUCCESS;
}

DRIVER cuDeviceGetAttribute(int* value, CUdevice_attribute attribute, CUdevice)
{
    const Profile chosen = profile();
    const std::map<CUdevice_attribute, int> attributes {
        { CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MAJOR, chosen.capability / 10 },
        { CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MINOR, chosen.capability % 10 },
        { CU_DEVICE_ATTRIBUTE_MULTIPROCESSOR_COUNT, chosen.processors },
        { CU_DEVICE_ATTRIBUTE_MAX_SHARED_MEMORY_PER_BLOCK_OPTIN, chosen.sharedBytes },
        { CU_DEVICE_ATTRIBUTE_COMPUTE_MODE, getenv("EMULATED_EXCLUSIVE") ? CU_COMPUTEMODE_EXCLUSIVE_PROCESS : CU_COMPUTEMODE_DEFAULT },
    };
    if (!attributes.contains(attribute))
        return CUDA_ERROR_NOT_SUPPORTED;
    *value = attributes.at(attribute);
    return CUDA_SUCCESS;
}

DRIVER cuGetErrorString(CUresult result, const char** text)
{
    *text = result == CUDA_ERROR_DEVICE_UNAVAILABLE ? "CUDA-capable device(s) is/are busy or unavailable" : nullptr;
    return *text ? CUDA_SUCCESS : CUDA_ERROR_INVALID_VALUE;
}

DRIVER cuCtxCreate(CUcontext* context, unsigned, CUdevice device)
{
    const char* busy = getenv("EMULATED_BUSY");
    if (busy && device == 0 && access(busy, F_OK) == 0)
        return CUDA_ERROR_DEVICE_UNAVAILABLE;
    return attempt([&] { *context = current = new CUctx_st { Device(profile(), false) }; });
}

DRIVER cuCtxSetCurrent(CUcontext context)
{
    current = context;
    return stickyError;
}

DRIVER cuCtxSynchronize() { return synchronously([] {}); }

DRIVER cuCtxDestroy(CUcontext context)
{
    delete context;
    current = nullptr;
    return CUDA_SUCCESS;
}

// Modules

DRIVER cuLinkCreate(unsigned, CUjit_option*, void**, CUlinkState* state)
{
    if (lacks("cuLinkCreate"))
        return CUDA_ERROR_NOT_SUPPORTED;
    *state = new CUlinkState_st;
    return CUDA_SUCCESS;
}

DRIVER cuLinkAddData(CUlinkState state, CUjitInputType type, void* data, size_t size, const char*, unsigned, CUjit_option*, void**)
{
    const char* ptx = static_cast<const char*>(data);
    if (type != CU_JIT_INPUT_PTX || ptx[size - 1])
        return CUDA_ERROR_INVALID_VALUE;
    state->cubin = cubinHeader(ptx) + ptx;
    return compile(ptx);
}

DRIVER cuLinkComplete(CUlinkState state, void** cubin, size_t* size)
{
    *cubin = state->cubin.data();
    *size = state->cubin.size();
    return CUDA_SUCCESS;
}

DRIVER cuLinkDestroy(CUlinkState state)
{
    delete state;
    return CUDA_SUCCESS;
}

DRIVER cuModuleLoadData(CUmodule* module, const void* image)
{
    const char* ptx = static_cast<const char*>(image);
    if (!strcmp(ptx, "\177ELF")) {
        if (cubinHeader(ptx + CUBIN_HEADER) != string(ptx, CUBIN_HEADER))
            abort(); // a real driver does not promise to detect a corrupt cubin
        ptx += CUBIN_HEADER;
    } else if (const CUresult result = compile(ptx))
        return result;
    return inContext([&] { *module = &current->modules.emplace_back(CUmod_st { Module(withWrongKernels(ptx)) }); });
}

DRIVER cuModuleGetFunction(CUfunction* function, CUmodule module, const char* name)
{
    return attempt([&] {
        const Kernel* kernel = module->module.find(name);
        if (!kernel)
            throw Error(Result::NotFound, string("there is no kernel ") + name);
        *function = &module->functions.emplace_back(CUfunc_st { *kernel });
    });
}

DRIVER cuFuncSetAttribute(CUfunction function, CUfunction_attribute attribute, int bytes)
{
    if (attribute != CU_FUNC_ATTRIBUTE_MAX_DYNAMIC_SHARED_SIZE_BYTES || bytes > profile().sharedBytes)
        return CUDA_ERROR_INVALID_VALUE;
    function->sharedLimit = bytes;
    return CUDA_SUCCESS;
}

// Launches and events

DRIVER cuOccupancyMaxActiveClusters(int* clusters, CUfunction function, const CUlaunchConfig* config)
{
    if (lacks("cuOccupancyMaxActiveClusters"))
        return CUDA_ERROR_NOT_SUPPORTED;
    const int size = function->kernel.clusterSize;
    *clusters = config->gridDimX % size || isRefused(function) ? 0 : profile().activeClusters(size);
    return *clusters ? CUDA_SUCCESS : CUDA_ERROR_INVALID_CLUSTER_SIZE;
}

DRIVER cuLaunchKernel(CUfunction function, unsigned blocks, unsigned, unsigned, unsigned threads, unsigned, unsigned, unsigned shared,
    CUstream, void** arguments, void**)
{
    if (isRefused(function))
        return CUDA_ERROR_INVALID_CLUSTER_SIZE;
    if (int(shared) > function->sharedLimit)
        return CUDA_ERROR_INVALID_VALUE;
    return inContext([&] {
        const u8* parameters = static_cast<u8*>(arguments[0]);
        const Launch launch { function->kernel, int(blocks), int(threads), int(shared), { parameters, parameters + function->kernel.parameterBytes } };
        current->device.profile.checkLaunch(launch);
        if (isFaultDue())
            current->stream.push_back([] { throw Error(Result::IllegalAddress, "injected fault"); });
        if (hangs(launch.kernel))
            current->stream.push_back(waitForever);
        current->stream.push_back([launch] { current->device.run(launch); });
    });
}

DRIVER cuEventCreate(CUevent* event, unsigned)
{
    *event = new CUevent_st;
    return CUDA_SUCCESS;
}

DRIVER cuEventRecord(CUevent event, CUstream)
{
    return inContext([&] { current->stream.push_back([event] { event->at = std::chrono::steady_clock::now(); }); });
}

DRIVER cuEventElapsedTime(float* milliseconds, CUevent begin, CUevent end)
{
    *milliseconds = std::chrono::duration<float, std::milli>(end->at - begin->at).count();
    return CUDA_SUCCESS;
}

// Memory

DRIVER cuMemGetInfo(size_t* free, size_t* total)
{
    if (lacks("cuMemGetInfo"))
        return CUDA_ERROR_NOT_SUPPORTED;
    return inContext([&] {
        *free = current->device.memory.available;
        *total = current->device.profile.memoryBytes;
    });
}

DRIVER cuMemAlloc(CUdeviceptr* address, size_t bytes)
{
    return inContext([&] { *address = current->device.memory.allocate(bytes); });
}

DRIVER cuMemFree(CUdeviceptr address)
{
    return synchronously([&] { current->device.memory.free(address); });
}

DRIVER cuMemHostRegister(void* memory, size_t bytes, unsigned)
{
    if (lacks("cuMemHostRegister"))
        return CUDA_ERROR_NOT_SUPPORTED;
    return inContext([&] { current->pinned = { static_cast<char*>(memory), bytes }; });
}

DRIVER cuMemcpyHtoD(CUdeviceptr to, const void* from, size_t bytes)
{
    return synchronously([&] { memcpy(deviceBytes(to, bytes), from, bytes); });
}

// A real driver accepts memory that is not pinned, but may then wait for the stream.
DRIVER cuMemcpyHtoDAsync(CUdeviceptr to, const void* from, size_t bytes, CUstream)
{
    return inContext([&] {
        if (from < current->pinned.begin() || static_cast<const char*>(from) + bytes > current->pinned.end())
            throw Error(Result::InvalidValue, "an asynchronous copy from memory that is not pinned");
        current->stream.push_back([=] { memcpy(deviceBytes(to, bytes), from, bytes); });
    });
}

DRIVER cuMemcpyDtoH(void* to, CUdeviceptr from, size_t bytes)
{
    return synchronously([&] { memcpy(to, deviceBytes(from, bytes), bytes); });
}

DRIVER cuMemsetD8(CUdeviceptr address, unsigned char value, size_t bytes)
{
    return inContext([&] { current->stream.push_back([=] { memset(deviceBytes(address, bytes), value, bytes); }); });
}
