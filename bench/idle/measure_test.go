package idle

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// The size of the measured cluster.
const (
	coordinators = 3
	workers      = 2
)

// Cluster is three coordinator processes and two worker processes that run the same binary.
type Cluster struct {
	*chaos.Cluster
	nodes []*exec.Cmd
}

// Start starts a cluster in an empty directory and waits until all nodes have joined. Close stops them.
func Start(ctx context.Context, binary, dir string) (*Cluster, error) {
	files, err := chaos.Layout{Coordinators: coordinators, Workers: workers}.Configure(binary, dir) //nolint:contextcheck // it finds free ports, which takes no time
	if err != nil {
		return nil, err
	}
	c := &Cluster{Cluster: files}
	for _, id := range c.IDs() {
		role := "worker"
		if id[0] == 'c' {
			role = "coordinator"
		}
		if err := c.start(role, id); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	if err := poll.Every(time.Second).Wait(ctx, func() bool { return c.complete(ctx) }); err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", binary, err), c.Close())
	}
	return c, nil
}

func (c *Cluster) start(role, id string) error {
	log, err := os.Create(c.LogFile(id))
	if err != nil {
		return fmt.Errorf("start %s: %w", id, err)
	}
	defer log.Close()                                                                 //nolint:errcheck // the child process has its own descriptor
	cmd := exec.Command(c.Binary, role, "--config", filepath.Join(c.Dir, id+".yaml")) //nolint:noctx // Close ends it
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", id, err)
	}
	c.nodes = append(c.nodes, cmd)
	return nil
}

// complete reports whether all coordinators vote and all workers are ready.
func (c *Cluster) complete(ctx context.Context) bool {
	voters, ready := 0, 0
	all, _ := c.API.Coordinators(ctx) // an error means that there is no leader yet
	for _, m := range all {
		if m.Voter {
			voters++
		}
	}
	nodes, _ := c.API.Nodes(ctx)
	for _, n := range nodes {
		if n.Status == wire.NodeReady {
			ready++
		}
	}
	return voters == coordinators && ready == workers
}

// Close kills the nodes.
func (c *Cluster) Close() error {
	var failed error
	for _, n := range c.nodes {
		failed = errors.Join(failed, n.Process.Kill())
		_ = n.Wait() // fails because the process was killed
	}
	c.API.Close()
	return failed
}

// Use is the resource usage of one or more processes.
type Use struct {
	CPU      time.Duration // user and system time since startup
	Resident int64         // RSS in kB, which counts the binary's pages in every process
	Shared   int64         // PSS in kB, which divides shared pages among the processes
}

// Use returns the total resource usage of the nodes.
func (c *Cluster) Use() (sum Use, err error) {
	for _, n := range c.nodes {
		dir := fmt.Sprintf("/proc/%d/", n.Process.Pid)
		stat, err := os.ReadFile(dir + "stat")
		memory, err2 := os.ReadFile(dir + "smaps_rollup")
		if err := errors.Join(err, err2); err != nil {
			return sum, fmt.Errorf("a node has ended: %w", err)
		}
		u, err := parseUse(string(stat), string(memory))
		if err != nil {
			return sum, err
		}
		sum.CPU += u.CPU
		sum.Resident += u.Resident
		sum.Shared += u.Shared
	}
	return sum, nil
}

// tick is the unit of CPU times in /proc.
const tick = 10 * time.Millisecond

// parseUse parses the contents of a process's stat and smaps_rollup files. See proc_pid_stat(5) and proc_pid_smaps(5).
func parseUse(stat, memory string) (u Use, err error) {
	const user, system = 14 - 3, 15 - 3 // utime and stime are fields 14 and 15, and the slice below starts at field 3
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(fields) <= system {
		return u, fmt.Errorf("read /proc: %q has too few fields", stat)
	}
	var ticks [2]int64
	for _, f := range []struct {
		text string
		to   *int64
	}{
		{fields[user], &ticks[0]},
		{fields[system], &ticks[1]},
		{readKilobytes(memory, "Rss:"), &u.Resident},
		{readKilobytes(memory, "Pss:"), &u.Shared},
	} {
		if *f.to, err = strconv.ParseInt(f.text, 10, 64); err != nil {
			return u, fmt.Errorf("read /proc: %w", err)
		}
	}
	u.CPU = time.Duration(ticks[0]+ticks[1]) * tick
	return u, nil
}

// readKilobytes returns the number after key in the text of smaps_rollup, or "" if the key is missing.
func readKilobytes(memory, key string) string {
	_, rest, _ := strings.Cut(memory, "\n"+key)
	number, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	return number
}
