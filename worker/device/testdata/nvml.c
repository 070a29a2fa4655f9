// A libnvidia-ml.so.1 for the GPUs of the emulated CUDA driver. Its return codes follow the comments in nvml.h. The readings
// are constants: GPU k has a utilization of 87k mod 100 %, 5k GiB of allocated memory, and a temperature of 34 + 37k mod 50 °C.
//
//   EMULATED_MIG=1           the GPUs are MIG instances, which report only their memory
//   EMULATED_LOST=1          the queries fail, because the GPUs have fallen off the bus
//   EMULATED_NVML_HANG=FILE  the queries block while the file exists
#include <nvml.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct nvmlDevice_st {
    char unused;
};

enum { MAX_GPUS = 256 };

static struct nvmlDevice_st devices[MAX_GPUS];
static int isInitialized;

static unsigned ordinalOf(nvmlDevice_t device) { return device.handle - devices; }

// checkQuery makes the checks that all queries of a device share.
static nvmlReturn_t checkQuery(nvmlDevice_t device, const void* output)
{
    const char* hang = getenv("EMULATED_NVML_HANG");
    while (hang && access(hang, F_OK) == 0)
        usleep(10000);
    if (!isInitialized)
        return NVML_ERROR_UNINITIALIZED;
    if (!device.handle || !output)
        return NVML_ERROR_INVALID_ARGUMENT;
    return getenv("EMULATED_LOST") ? NVML_ERROR_GPU_IS_LOST : NVML_SUCCESS;
}

nvmlReturn_t nvmlInit_v2(void)
{
    isInitialized = 1;
    return NVML_SUCCESS;
}

const char* nvmlErrorString(nvmlReturn_t result) { return result == NVML_ERROR_GPU_IS_LOST ? "GPU is lost" : "emulated error"; }

nvmlReturn_t nvmlSystemGetDriverVersion(char* version, unsigned length)
{
    if (!isInitialized)
        return NVML_ERROR_UNINITIALIZED;
    if (!version)
        return NVML_ERROR_INVALID_ARGUMENT;
    const unsigned needed = snprintf(version, length, "emulated");
    return needed < length ? NVML_SUCCESS : NVML_ERROR_INSUFFICIENT_SIZE;
}

nvmlReturn_t nvmlDeviceGetHandleByUUID(const char* uuid, nvmlDevice_t* device)
{
    if (!isInitialized)
        return NVML_ERROR_UNINITIALIZED;
    if (!uuid || !device)
        return NVML_ERROR_INVALID_ARGUMENT;
    for (int k = 0; k < MAX_GPUS; k++) {
        char own[NVML_DEVICE_UUID_V2_BUFFER_SIZE];
        snprintf(own, sizeof own, "%s-00112233-4455-6677-8899-aabbccddee%02x", getenv("EMULATED_MIG") ? "MIG" : "GPU", k);
        if (strcmp(uuid, own) == 0) {
            device->handle = &devices[k];
            return NVML_SUCCESS;
        }
    }
    return NVML_ERROR_NOT_FOUND;
}

nvmlReturn_t nvmlDeviceGetUtilizationRates(nvmlDevice_t device, nvmlUtilization_t* utilization)
{
    const nvmlReturn_t result = checkQuery(device, utilization);
    if (result != NVML_SUCCESS)
        return result;
    if (getenv("EMULATED_MIG"))
        return NVML_ERROR_NOT_SUPPORTED;
    utilization->gpu = 87 * ordinalOf(device) % 100;
    utilization->memory = 3;
    return NVML_SUCCESS;
}

nvmlReturn_t nvmlDeviceGetMemoryInfo_v2(nvmlDevice_t device, nvmlMemory_v2_t* memory)
{
    const nvmlReturn_t result = checkQuery(device, memory);
    if (result != NVML_SUCCESS)
        return result;
    if (memory->version != nvmlMemory_v2)
        return NVML_ERROR_INVALID_ARGUMENT;
    memory->total = 80ull << 30;
    memory->reserved = 300ull << 20;
    memory->used = ordinalOf(device) * (5ull << 30);
    memory->free = memory->total - memory->reserved - memory->used;
    return NVML_SUCCESS;
}

nvmlReturn_t nvmlDeviceGetTemperature(nvmlDevice_t device, nvmlTemperatureSensors_t sensor, unsigned* celsius)
{
    const nvmlReturn_t result = checkQuery(device, celsius);
    if (result != NVML_SUCCESS)
        return result;
    if (sensor != NVML_TEMPERATURE_GPU)
        return NVML_ERROR_INVALID_ARGUMENT;
    if (getenv("EMULATED_MIG"))
        return NVML_ERROR_NOT_SUPPORTED;
    *celsius = 34 + 37 * ordinalOf(device) % 50;
    return NVML_SUCCESS;
}
