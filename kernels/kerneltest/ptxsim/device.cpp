#include "device.h"

Profile Profile::named(const std::string& name)
{
    constexpr size_t GiB = size_t(1) << 30;
    const Profile all[] = {
        { "T4", 75, 40, 64 << 10, 16 * GiB },
        { "L4", 89, 58, 99 << 10, 24 * GiB },
        { "A100", 80, 108, 163 << 10, 40 * GiB },
        { "H100", 90, 132, 227 << 10, 80 * GiB },
    };
    for (const Profile& profile : all)
        if (profile.name == name)
            return profile;
    throw Error(Result::InvalidValue, "unknown GPU " + name + ": choose T4, L4, A100 or H100");
}

int Profile::activeClusters(int size) const
{
    if (capability < 90)
        return size == 1 ? processors : 0;
    int clusters = 0;
    for (const int group : { 18, 18, 18, 18, 16, 16, 16, 12 }) // a cluster lies within one of an H100's groups of processors
        clusters += group / size;
    return clusters;
}

void Profile::checkModule(const Module& module) const
{
    if (module.target > capability)
        throw Error(Result::InvalidPTX, "the module requires sm_" + std::to_string(module.target));
}

void Profile::checkLaunch(const Launch& launch) const
{
    const auto require = [&](bool condition, const char* problem) {
        if (!condition)
            throw Error(Result::InvalidValue, launch.kernel.name + ": " + problem);
    };
    require(launch.threads > 0 && launch.threads <= launch.kernel.maxThreads, "invalid number of threads");
    require(launch.blocks > 0 && launch.blocks % launch.kernel.clusterSize == 0, "invalid number of blocks");
    require(launch.sharedBytes >= 0 && launch.sharedBytes <= sharedBytes, "too much shared memory");
    require(int(launch.parameters.size()) == launch.kernel.parameterBytes, "the arguments have the wrong size");
}

void Device::run(const Launch& launch)
{
    constexpr int SCHEDULERS = 4; // of a processor
    const int size = launch.kernel.clusterSize, count = launch.blocks / size;
    const u32 firstSerial = clusters + 1;
    u64 longest = 0;
    latest = {};
    for (int k = 0; k < count; k++) {
        Cluster cluster { launch, memory, latest, ++clusters, firstSerial, size * (isReversed ? count - 1 - k : k) };
        try {
            cluster.run(registers, isReversed);
        } catch (const Error& error) {
            throw Error(error.result, launch.kernel.name + ", " + error.what());
        }
        for (const Block& block : cluster.blocks)
            for (const Warp& warp : block.warps) {
                longest = std::max(longest, warp.clock.path);
                latest.instructions += warp.issued;
            }
    }
    criticalPath += std::max(longest, latest.instructions / (SCHEDULERS * profile.processors));
}
