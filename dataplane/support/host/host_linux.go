package host

import (
	"os"
	"strconv"
	"strings"
	"time"
)

func totalMemory() int64 { return procSize("/proc/meminfo", "MemTotal") }

func peakMemory(pid int) int64 { return procSize("/proc/"+strconv.Itoa(pid)+"/status", "VmHWM") }

// cpuTimeOf reads the clock that clock_getcpuclockid(3) returns. /proc has a resolution of only 10 ms.
func cpuTimeOf(pid int) time.Duration { return readCPUClock(^int32(pid)<<3 | 2) }

func cpuModel() string { return procField("/proc/cpuinfo", "model name") }

func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // empty after an error
	return string(id)
}

// procSize returns a field of the form "NAME: N kB" in bytes, or 0.
func procSize(file, name string) int64 {
	kibibytes, err := strconv.ParseUint(strings.TrimSuffix(procField(file, name), " kB"), 10, 53) // 53 bits, so that the bytes fit
	if err != nil {
		return 0
	}
	return int64(kibibytes) << 10
}

// procField returns the value of a file's first line of the form "NAME: VALUE", or "".
func procField(file, name string) string {
	text, _ := os.ReadFile(file) // empty after an error
	for line := range strings.Lines(string(text)) {
		key, value, found := strings.Cut(line, ":")
		if found && strings.TrimSpace(key) == name {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
