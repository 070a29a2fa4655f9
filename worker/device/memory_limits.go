package device

import (
	"io/fs"
	"os"
	"path"
	"strings"
)

// MemoryLimit is a limit on the memory of this process, or of a cgroup that contains it.
type MemoryLimit struct {
	Bytes int64
	Used  int64 // in bytes, without caches that the kernel can reclaim; 0 if unknown
}

// MemoryLimits returns the limits of this process's cgroups, its soft RLIMIT_DATA ("ulimit -d") and the configured limit.
// configuredMB is 0 if no limit is configured.
func MemoryLimits(configuredMB int64) []MemoryLimit { return memoryLimits(os.DirFS("/"), configuredMB) }

func memoryLimits(root fs.FS, configuredMB int64) []MemoryLimit {
	limits := groupLimits(root)
	// RLIMIT_DATA counts mapped memory, but Go reuses its free mappings, so only resident memory is unavailable.
	resident := namedNumber(root, "proc/self/status", "RssAnon:") << 10
	dataLimit := namedNumber(root, "proc/self/limits", "Max data size")
	for _, bytes := range []int64{dataLimit, configuredMB << 20} {
		if bytes > 0 {
			limits = append(limits, MemoryLimit{Bytes: bytes, Used: resident})
		}
	}
	return limits
}

// memoryController describes the files of a version of the cgroup memory controller.
type memoryController struct {
	mount     string
	limitFile string
	usedKeys  []string // the keys of memory.stat that count unreclaimable memory
}

// groupLimits returns the memory limits of this process's cgroup and its ancestors, for cgroup v1 and v2.
func groupLimits(root fs.FS) (limits []MemoryLimit) {
	v1 := memoryController{"sys/fs/cgroup/memory", "memory.limit_in_bytes", []string{"total_rss", "total_shmem"}}
	v2 := memoryController{"sys/fs/cgroup", "memory.max", []string{"anon", "shmem"}}
	for line := range linesOf(root, "proc/self/cgroup") { // ID:CONTROLLERS:PATH
		f := strings.SplitN(line, ":", 3)
		switch {
		case len(f) != 3:
		case f[1] == "":
			limits = append(limits, v2.limits(root, f[2])...)
		case f[1] == "memory":
			limits = append(limits, v1.limits(root, f[2])...)
		}
	}
	return limits
}

// limits returns the limits of a cgroup and its ancestors. It includes the root cgroup, because containers often mount the
// process's own cgroup there.
func (c memoryController) limits(root fs.FS, group string) (limits []MemoryLimit) {
	for group = path.Clean("/" + group); ; group = path.Dir(group) {
		dir := path.Join(c.mount, group)
		if bytes := firstNumber(root, path.Join(dir, c.limitFile)); bytes > 0 {
			limits = append(limits, MemoryLimit{Bytes: bytes, Used: c.used(root, dir)})
		}
		if group == "/" {
			return limits
		}
	}
}

// used returns the unreclaimable bytes of the cgroup in dir. The cgroup's total usage would be misleading, because the page
// cache grows until it reaches the limit.
func (c memoryController) used(root fs.FS, dir string) (bytes int64) {
	for _, key := range c.usedKeys {
		bytes += namedNumber(root, path.Join(dir, "memory.stat"), key+" ")
	}
	return bytes
}
