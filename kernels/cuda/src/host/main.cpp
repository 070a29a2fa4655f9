// Runs kernels for another process: it shares memory, and sends launches. Started as
// `emulator BYTES up|down async|barrier`: file 3 is the memory, of so many bytes, down runs
// threads from the last to the first, and barrier the kernels that older drivers get.
#include "launch.cuh"
#include "mistakes.cuh"

#include <unistd.h>

struct Launch {
    char name[32];
    int blocks, threads, shared, args;
};

static bool take(void* to, size_t n)
{
    for (ssize_t got; n > 0; to = (char*)to + got, n -= got)
        if ((got = read(0, to, n)) <= 0)
            return false;
    return true;
}

int main(int argc, char** argv)
{
    if (argc != 4)
        return 2;
    emu.descending = !strcmp(argv[2], "down");
    emu.async = !strcmp(argv[3], "async");
    void* memory = mmap(0, strtoull(argv[1], 0, 10), PROT_READ | PROT_WRITE, MAP_SHARED, 3, 0);
    if (memory == MAP_FAILED) {
        perror("mmap");
        return 2;
    }
    for (u64 done = u64(memory);; done = 0) {
        if (write(1, &done, sizeof done) != sizeof done)
            return 0;
        Launch l;
        alignas(16) char args[1024];
        if (!take(&l, sizeof l) || l.args > int(sizeof args) || !take(args, l.args))
            return 0;
        if (!*l.name) { // fills memory with a byte
            memset(*(void**)args, l.blocks, *(size_t*)(args + 8));
            continue;
        }
        const Kernel* k = find(l.name);
        if (!k || int(k->args) != l.args) {
            fprintf(stderr, "there is no kernel %.32s with %d bytes of arguments\n", l.name, l.args);
            return 2;
        }
        launch(*k, l.blocks, l.threads, l.shared, args);
    }
}
