// A libcuda.so.1 whose one GPU is emulated: what a program made with the tag gpu asks of
// the driver, so that it can be tried where there is none. Launches are over when they return.
// Tests make it another driver by the environment:
//
//   EMULATED_CUDA=11080      its version; 12010 if not set
//   EMULATED_COMPILER=11080  that of its compiler of PTX, if it differs
//   EMULATED_CAPABILITY=86   of the GPU; 90 if not set
//   EMULATED_CLUSTER=4       larger clusters are refused
//   EMULATED_LACKS=NAME…     functions that answer as those do that a driver does not have
//   EMULATED_FAULT=FILE      a launch that finds the file removes it, and has a fault
//   EMULATED_LOG=FILE        gets a line for each module that is compiled: its version of PTX
#include "launch.cuh"

#include <chrono>
#include <cuda.h>
#include <map>
#include <mutex>
#include <string>
#include <unistd.h>

// What a context had allocated is free when it ends.
struct CUctx_st {
    std::map<CUdeviceptr, size_t> buffers;
};

static const size_t total = size_t(4) << 30;
static size_t taken;
static thread_local CUcontext current;
static std::mutex one; // at a time: the emulator has one set of fibres

#define DRIVER extern "C" __attribute__((visibility("default"))) CUresult

static bool faulted; // for the rest of the process

static int setting(const char* name, int otherwise)
{
    const char* text = getenv(name);
    return text ? atoi(text) : otherwise;
}

static int version() { return setting("EMULATED_CUDA", 12010); }

static bool lacks(const char* function)
{
    const char* names = getenv("EMULATED_LACKS");
    return names && strstr(names, function);
}

DRIVER cuInit(unsigned) { return CUDA_SUCCESS; }

DRIVER cuDriverGetVersion(int* v)
{
    *v = version();
    return CUDA_SUCCESS;
}

DRIVER cuDeviceGetCount(int* n)
{
    *n = 1;
    return CUDA_SUCCESS;
}

DRIVER cuDeviceGet(CUdevice* d, int ordinal)
{
    *d = ordinal;
    return ordinal ? CUDA_ERROR_INVALID_DEVICE : CUDA_SUCCESS;
}

DRIVER cuDeviceGetName(char* name, int n, CUdevice)
{
    snprintf(name, n, "emulated");
    return CUDA_SUCCESS;
}

DRIVER cuDeviceTotalMem(size_t* bytes, CUdevice)
{
    *bytes = total;
    return CUDA_SUCCESS;
}

DRIVER cuDeviceGetAttribute(int* v, CUdevice_attribute which, CUdevice)
{
    switch (which) {
    case CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MAJOR:
        *v = setting("EMULATED_CAPABILITY", 90) / 10;
        return CUDA_SUCCESS;
    case CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MINOR:
        *v = setting("EMULATED_CAPABILITY", 90) % 10;
        return CUDA_SUCCESS;
    case CU_DEVICE_ATTRIBUTE_MULTIPROCESSOR_COUNT:
        *v = 132;
        return CUDA_SUCCESS;
    case CU_DEVICE_ATTRIBUTE_MAX_SHARED_MEMORY_PER_BLOCK_OPTIN:
        *v = mostShared;
        return CUDA_SUCCESS;
    default:
        return CUDA_ERROR_NOT_SUPPORTED;
    }
}

DRIVER cuCtxCreate(CUcontext* c, unsigned, CUdevice)
{
    if (faulted)
        return CUDA_ERROR_ILLEGAL_ADDRESS;
    *c = current = new CUctx_st;
    return CUDA_SUCCESS;
}

DRIVER cuCtxSetCurrent(CUcontext c)
{
    current = c;
    return faulted ? CUDA_ERROR_ILLEGAL_ADDRESS : CUDA_SUCCESS;
}

DRIVER cuCtxDestroy(CUcontext c)
{
    std::lock_guard<std::mutex> lock(one);
    for (auto& [at, n] : c->buffers) {
        taken -= n;
        free((void*)at);
    }
    delete c;
    return CUDA_SUCCESS;
}

struct CUmod_st {
    std::string ptx;
};

struct CUfunc_st {
    const Kernel* kernel;
    bool async;
};

struct CUlinkState_st {
    std::string cubin;
};

static CUresult compile(const char* ptx)
{
    const char* header = strstr(ptx, "\n.version ");
    int major, minor;
    if (!header || sscanf(header, " .version %d.%d", &major, &minor) != 2)
        return CUDA_ERROR_INVALID_PTX;
    if (setting("EMULATED_COMPILER", version()) < (major + 4) * 1000 + minor * 10) // PTX 8.1 came with CUDA 12.1
        return CUDA_ERROR_UNSUPPORTED_PTX_VERSION;
    const char* path = getenv("EMULATED_LOG");
    if (FILE* log = path ? fopen(path, "a") : 0) {
        fprintf(log, "%d.%d\n", major, minor);
        fclose(log);
    }
    return CUDA_SUCCESS;
}

// A cubin is a header that has a zero in it, and the PTX.
static std::string cubinHeader(const char* ptx)
{
    char header[64] = "\177ELF";
    snprintf(header + 5, sizeof header - 5, "%d %zx", version(), std::hash<std::string>()(ptx));
    return std::string(header, sizeof header);
}

DRIVER cuLinkCreate(unsigned, CUjit_option*, void**, CUlinkState* s)
{
    if (lacks("cuLinkCreate"))
        return CUDA_ERROR_NOT_SUPPORTED;
    *s = new CUlinkState_st;
    return CUDA_SUCCESS;
}

DRIVER cuLinkAddData(CUlinkState s, CUjitInputType type, void* data, size_t n, const char*, unsigned, CUjit_option*, void**)
{
    const char* ptx = (const char*)data;
    if (type != CU_JIT_INPUT_PTX || ptx[n - 1])
        return CUDA_ERROR_INVALID_VALUE;
    s->cubin = cubinHeader(ptx) + ptx;
    return compile(ptx);
}

DRIVER cuLinkComplete(CUlinkState s, void** cubin, size_t* n)
{
    *cubin = s->cubin.data();
    *n = s->cubin.size();
    return CUDA_SUCCESS;
}

DRIVER cuLinkDestroy(CUlinkState s)
{
    delete s;
    return CUDA_SUCCESS;
}

DRIVER cuModuleLoadData(CUmodule* m, const void* image)
{
    const char* ptx = (const char*)image;
    if (!strcmp(ptx, "\177ELF")) {
        ptx += 64;
        if (cubinHeader(ptx) != std::string((const char*)image, 64))
            abort(); // nothing says that a driver notices a cubin that is damaged
    } else if (CUresult r = compile(ptx))
        return r;
    *m = new CUmod_st { ptx };
    return CUDA_SUCCESS;
}

DRIVER cuModuleGetFunction(CUfunction* f, CUmodule m, const char* name)
{
    if (!find(name) || m->ptx.find(".entry " + std::string(name) + "(") == m->ptx.npos)
        return CUDA_ERROR_NOT_FOUND;
    *f = new CUfunc_st { find(name), m->ptx.find("st.async") != m->ptx.npos };
    return CUDA_SUCCESS;
}

static bool refuses(CUfunction f) { return f->kernel->cluster > setting("EMULATED_CLUSTER", 8); }

DRIVER cuFuncSetAttribute(CUfunction, CUfunction_attribute, int bytes)
{
    return bytes > mostShared ? CUDA_ERROR_INVALID_VALUE : CUDA_SUCCESS;
}

// Groups of 18, 16 and 12 processors, as an H100 has.
DRIVER cuOccupancyMaxActiveClusters(int* n, CUfunction f, const CUlaunchConfig* c)
{
    if (lacks("cuOccupancyMaxActiveClusters"))
        return CUDA_ERROR_NOT_SUPPORTED;
    const int cluster = f->kernel->cluster;
    *n = c->gridDimX % cluster || refuses(f) ? 0 : 4 * (18 / cluster) + 3 * (16 / cluster) + 12 / cluster;
    return *n ? CUDA_SUCCESS : CUDA_ERROR_INVALID_CLUSTER_SIZE;
}

DRIVER cuLaunchKernel(CUfunction f, unsigned blocks, unsigned, unsigned, unsigned threads, unsigned, unsigned,
    unsigned shared, CUstream, void** args, void**)
{
    std::lock_guard<std::mutex> lock(one);
    if (!current)
        return CUDA_ERROR_INVALID_CONTEXT;
    if (refuses(f))
        return CUDA_ERROR_INVALID_CLUSTER_SIZE;
    const char* fault = getenv("EMULATED_FAULT");
    if (fault && !unlink(fault)) {
        faulted = true; // which the next call learns
        return CUDA_SUCCESS;
    }
    emu.async = f->async;
    launch(*f->kernel, int(blocks), int(threads), int(shared), args[0]);
    return CUDA_SUCCESS;
}

struct CUevent_st {
    std::chrono::steady_clock::time_point at;
};

DRIVER cuEventCreate(CUevent* e, unsigned)
{
    *e = new CUevent_st;
    return CUDA_SUCCESS;
}

DRIVER cuEventRecord(CUevent e, CUstream)
{
    e->at = std::chrono::steady_clock::now();
    return CUDA_SUCCESS;
}

DRIVER cuEventElapsedTime(float* ms, CUevent begin, CUevent end)
{
    *ms = std::chrono::duration<float, std::milli>(end->at - begin->at).count();
    return CUDA_SUCCESS;
}

DRIVER cuMemGetInfo(size_t* free, size_t* all)
{
    if (lacks("cuMemGetInfo"))
        return CUDA_ERROR_NOT_SUPPORTED;
    std::lock_guard<std::mutex> lock(one);
    *free = total - taken;
    *all = total;
    return CUDA_SUCCESS;
}

DRIVER cuMemAlloc(CUdeviceptr* p, size_t n)
{
    std::lock_guard<std::mutex> lock(one);
    if (!current)
        return CUDA_ERROR_INVALID_CONTEXT;
    void* at = taken + n <= total ? aligned_alloc(256, (n + 255) / 256 * 256) : 0;
    if (!at)
        return CUDA_ERROR_OUT_OF_MEMORY;
    memset(at, 0xff, n); // NaN
    *p = CUdeviceptr(at);
    current->buffers[*p] = n;
    taken += n;
    return CUDA_SUCCESS;
}

DRIVER cuMemFree(CUdeviceptr p)
{
    std::lock_guard<std::mutex> lock(one);
    auto b = current->buffers.find(p);
    if (b == current->buffers.end())
        return CUDA_ERROR_INVALID_VALUE;
    taken -= b->second;
    current->buffers.erase(b);
    free((void*)p);
    return CUDA_SUCCESS;
}

DRIVER cuMemcpyHtoD(CUdeviceptr to, const void* from, size_t n)
{
    memcpy((void*)to, from, n);
    return CUDA_SUCCESS;
}

DRIVER cuMemcpyDtoH(void* to, CUdeviceptr from, size_t n)
{
    memcpy(to, (const void*)from, n);
    return CUDA_SUCCESS;
}

DRIVER cuMemsetD8(CUdeviceptr p, unsigned char v, size_t n)
{
    memset((void*)p, v, n);
    return CUDA_SUCCESS;
}
