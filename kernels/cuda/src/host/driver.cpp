// A libcuda.so.1 whose one GPU is emulated: what a program made with the tag gpu asks of
// the driver, so that it can be tried where there is none. Launches are over when they return.
#include "launch.cuh"

#include <chrono>
#include <cuda.h>
#include <map>
#include <mutex>

// What a context had allocated is free when it ends.
struct CUctx_st {
    std::map<CUdeviceptr, size_t> buffers;
};

static const size_t total = size_t(4) << 30;
static size_t taken;
static thread_local CUcontext current;
static std::mutex one; // at a time: the emulator has one set of fibres

#define DRIVER extern "C" __attribute__((visibility("default"))) CUresult

DRIVER cuInit(unsigned) { return CUDA_SUCCESS; }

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
        *v = 9;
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
    *c = current = new CUctx_st;
    return CUDA_SUCCESS;
}

DRIVER cuCtxSetCurrent(CUcontext c)
{
    current = c;
    return CUDA_SUCCESS;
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

DRIVER cuModuleLoadData(CUmodule* m, const void* ptx)
{
    *m = 0;
    return strstr((const char*)ptx, ".target sm_") ? CUDA_SUCCESS : CUDA_ERROR_INVALID_PTX;
}

DRIVER cuModuleGetFunction(CUfunction* f, CUmodule, const char* name)
{
    *f = CUfunction(find(name));
    return *f ? CUDA_SUCCESS : CUDA_ERROR_NOT_FOUND;
}

DRIVER cuFuncSetAttribute(CUfunction, CUfunction_attribute, int bytes)
{
    return bytes > mostShared ? CUDA_ERROR_INVALID_VALUE : CUDA_SUCCESS;
}

// Groups of 18, 16 and 12 processors, as an H100 has.
DRIVER cuOccupancyMaxActiveClusters(int* n, CUfunction f, const CUlaunchConfig* c)
{
    const int cluster = ((const Kernel*)f)->cluster;
    *n = c->gridDimX % cluster ? 0 : 4 * (18 / cluster) + 3 * (16 / cluster) + 12 / cluster;
    return *n ? CUDA_SUCCESS : CUDA_ERROR_INVALID_CLUSTER_SIZE;
}

DRIVER cuLaunchKernel(CUfunction f, unsigned blocks, unsigned, unsigned, unsigned threads, unsigned, unsigned,
    unsigned shared, CUstream, void** args, void**)
{
    std::lock_guard<std::mutex> lock(one);
    if (!current)
        return CUDA_ERROR_INVALID_CONTEXT;
    launch(*(const Kernel*)f, int(blocks), int(threads), int(shared), args[0]);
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
