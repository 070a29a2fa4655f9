package supervise

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// listProcesses returns the IDs of all processes that are visible in /proc.
func listProcesses() []int {
	d, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer d.Close() //nolint:errcheck // read only
	names, _ := d.Readdirnames(-1)
	pids := make([]int, 0, len(names))
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// descendantsOf returns the PIDs of the live descendants of root.
func descendantsOf(root int) []int {
	below := map[int][]int{}
	ended := map[int]bool{}
	for _, pid := range listProcesses() {
		parent, zombie := parentOf(pid)
		below[parent] = append(below[parent], pid)
		ended[pid] = zombie
	}
	var found []int
	for queue := below[root]; len(queue) > 0; queue = queue[1:] {
		if !ended[queue[0]] {
			found = append(found, queue[0])
		}
		queue = append(queue, below[queue[0]]...)
	}
	return found
}

// parentOf parses /proc/PID/stat, which has the form "PID (NAME) STATE PARENT …". NAME may contain any character,
// including parentheses.
func parentOf(pid int) (parent int, zombie bool) {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	f := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(f) < 2 {
		return -1, true // the process has exited
	}
	parent, _ = strconv.Atoi(f[1])
	return parent, f[0] == "Z" || f[0] == "X"
}

// memoryExceeds reports whether the processes together use more than limit bytes. It first sums their resident sizes,
// which is cheap but counts shared pages repeatedly. It reads the more expensive proportional sizes only if that sum
// exceeds the limit.
func memoryExceeds(pids []int, limit int64) bool {
	resident := int64(0)
	proportional := int64(0)
	for _, pid := range pids {
		resident += residentSize(pid)
	}
	if resident <= limit {
		return false
	}
	for _, pid := range pids {
		proportional += proportionalSize(pid)
	}
	return proportional > limit
}

// residentSize returns the resident size of a process in bytes, or 0 if it has exited.
func residentSize(pid int) int64 {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/statm")
	f := strings.Fields(string(text))
	if len(f) < 2 {
		return 0
	}
	pages, _ := strconv.ParseInt(f[1], 10, 64)
	return pages * int64(os.Getpagesize())
}

// proportionalSize returns the proportional set size (Pss) of a process in bytes. Pss divides each shared page equally
// among the processes that share it.
func proportionalSize(pid int) int64 {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/smaps_rollup")
	if err != nil {
		return residentSize(pid) // old kernels have no such file
	}
	return sizeIn(text, "Pss:")
}

// sizeIn returns the named kB field of a /proc file, converted to bytes, or 0 if the field is missing.
func sizeIn(text []byte, name string) int64 {
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) == 3 && f[0] == name {
			kilobytes, _ := strconv.ParseInt(f[1], 10, 64)
			return kilobytes << 10
		}
	}
	return 0
}

// Timings of Sweep.
const (
	sweepWait  = time.Second // timeout, in case processes keep forking or do not exit
	sweepRetry = time.Millisecond
)

// Sweep kills the processes whose Mark names dir or one of its subdirectories. A worker calls it at startup, because
// the previous worker may have been killed.
func Sweep(dir string) {
	settled := map[int]bool{os.Getpid(): true}
	for deadline := time.Now().Add(sweepWait); sweepOnce(dir, settled) && time.Now().Before(deadline); {
		<-time.After(sweepRetry) // poll, because nothing signals when a new process's environment becomes readable
	}
}

// sweepOnce kills the processes whose Mark matches dir. It skips the PIDs in the map, and adds the PIDs that it finds
// to be unmarked. It returns true if it examined any process, because that process may have forked in the meantime.
func sweepOnce(dir string, settled map[int]bool) (again bool) {
	for _, pid := range listProcesses() {
		if settled[pid] {
			continue
		}
		again = true
		marked, known := isMarked(pid, dir)
		if marked {
			_ = unix.Kill(pid, unix.SIGKILL) // the process may have exited
		}
		settled[pid] = known && !marked
	}
	return again
}

// isMarked reports whether a process started with a Mark that names dir or one of its subdirectories. known is false if
// the process is still starting and its environment cannot be read yet.
func isMarked(pid int, dir string) (marked, known bool) {
	text := environmentOf(pid)
	if len(text) == 0 {
		if isStarting(pid) {
			return false, false
		}
		text = environmentOf(pid) // it may have finished starting in the meantime
	}
	for v := range bytes.SplitSeq(text, []byte{0}) {
		if at, ok := bytes.CutPrefix(v, []byte(Mark+"=")); ok {
			return string(at) == dir || bytes.HasPrefix(at, []byte(dir+"/")), true
		}
	}
	return false, true
}

// environmentOf returns the initial environment of a process. The result is empty if the process belongs to another
// user or has exited.
func environmentOf(pid int) []byte {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
	return text
}

// isStarting reports whether a process is in the middle of exec, when it has an executable but no arguments or
// environment yet. Kernel threads and zombies have no arguments either, but they also have no executable.
func isStarting(pid int) bool {
	arguments, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
	if err != nil || len(arguments) > 0 {
		return false
	}
	_, err = os.Readlink("/proc/" + strconv.Itoa(pid) + "/exe")
	return err == nil
}
