// Package device detects a worker's hardware resources: CPU cores, memory and GPUs. It also measures the GPUs' usage.
package device

import (
	"bufio"
	"io/fs"
	"os"
	"runtime"
	"strconv"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/host"
)

// Inventory returns the CPU cores and memory that this process may use. Cores respects the CPU affinity and the cgroup
// quota, which the Go runtime applies to GOMAXPROCS. Memory is the smallest of the machine's memory, the cgroup limit
// and RLIMIT_DATA.
func Inventory() wire.Resources {
	return wire.Resources{
		Cores:    min(runtime.NumCPU(), runtime.GOMAXPROCS(0)),
		MemoryMB: memoryBytes(os.DirFS("/"), host.TotalMemory()) >> 20,
	}
}

// memoryBytes returns the smallest of the machine's memory and the limits in the files under root. Only Linux has these
// files. In the argument and the result, 0 means unknown.
func memoryBytes(root fs.FS, machineBytes int64) int64 {
	smallest := machineBytes
	for _, limit := range memoryLimits(root, 0) {
		if smallest == 0 || limit.Bytes < smallest {
			smallest = limit.Bytes
		}
	}
	return smallest
}

// namedNumber returns the number that follows name at the start of a line of a file, or 0.
func namedNumber(root fs.FS, file, name string) int64 {
	for line := range linesOf(root, file) {
		rest, found := strings.CutPrefix(line, name)
		if fields := strings.Fields(rest); found && len(fields) > 0 {
			return positiveNumber(fields[0])
		}
	}
	return 0
}

// firstNumber returns the number with which a file begins, or 0.
func firstNumber(root fs.FS, file string) int64 { return namedNumber(root, file, "") }

// positiveNumber parses a positive number. It returns 0 for anything else, such as the limit "max".
func positiveNumber(s string) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(s), 10, 64)
	if err != nil || n < 0 {
		return 0
	}
	return n
}

// linesOf yields the lines of a file, or nothing if the file cannot be read.
func linesOf(root fs.FS, name string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		f, err := root.Open(name)
		if err != nil {
			return
		}
		defer f.Close() //nolint:errcheck // read only
		for s := bufio.NewScanner(f); s.Scan(); {
			if !yield(s.Text()) {
				return
			}
		}
	}
}
