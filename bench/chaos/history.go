package chaos

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Step is a training step that a worker completed, parsed from the worker's log.
type Step struct {
	At          time.Time
	Worker      string
	Epoch, Step int
	token       string // token of the task assignment; a worker that loses its assignment rejoins as a new member
}

// stepLine matches the debug line that a worker logs after each step.
const stepLine = `^time=(\S+) level=DEBUG msg="step done" .*task=(\S+)/train/\d+ token=(\d+) epoch=(\d+) step=(\d+)$`

// Steps returns the steps that all workers completed for a job, in chronological order.
func (c *Cluster) Steps(job string) (all []Step, err error) {
	line := regexp.MustCompile(stepLine)
	for _, id := range c.IDs() {
		text, err := os.ReadFile(c.LogFile(id))
		if os.IsNotExist(err) {
			continue // never started
		}
		if err != nil {
			return nil, fmt.Errorf("read history: %w", err)
		}
		for l := range strings.Lines(string(text)) {
			if !strings.Contains(l, job) {
				continue
			}
			if m := line.FindStringSubmatch(strings.TrimSuffix(l, "\n")); m != nil && m[2] == job {
				s := Step{Worker: id, token: m[3]}
				s.At, _ = time.Parse(time.RFC3339Nano, m[1]) // slog writes valid timestamps
				s.Epoch, _ = strconv.Atoi(m[4])
				s.Step, _ = strconv.Atoi(m[5])
				all = append(all, s)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Step) int { return a.At.Compare(b.At) })
	return all, nil
}

func (s Step) compare(t Step) int {
	return cmp.Or(cmp.Compare(s.Epoch, t.Epoch), cmp.Compare(s.Step, t.Step))
}

// findRepeatedSteps returns a message for each step that is not later than the same worker's previous step in the same
// task assignment. Such a step means that the worker restarted from a checkpoint although it had not failed.
func findRepeatedSteps(all []Step) (faults []string) {
	last := map[[2]string]Step{}
	for _, s := range all {
		key := [2]string{s.Worker, s.token}
		if old, ok := last[key]; ok && s.compare(old) <= 0 {
			faults = append(faults, fmt.Sprintf("%s did epoch %d, step %d after epoch %d, step %d", s.Worker, s.Epoch, s.Step, old.Epoch, old.Step))
		}
		last[key] = s
	}
	return faults
}
