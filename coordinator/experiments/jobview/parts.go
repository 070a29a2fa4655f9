package jobview

import (
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// partSummaries maps the name of a parent stage to the summary of its parts.
type partSummaries map[string]*partCount

// partCount summarizes the parts of one stage by group. A group is a trial of a study or a fold of a cross-validation,
// and consists of one or more stages.
type partCount struct {
	groups  map[string]wire.Status // status by group
	after   []string               // the stages that the parts depend on, excluding other parts
	started int64                  // start of the first part in Unix milliseconds, or 0 if none has started
	reason  string
	best    *float64 // highest value among the parts' results
}

// countParts counts the parts among a job's stages and returns the other stages.
func (m partSummaries) countParts(stages []*wire.Stage) []*wire.Stage {
	others := make([]*wire.Stage, 0, len(stages))
	isPart := map[string]bool{}
	for _, s := range stages {
		if s.Of == "" {
			others = append(others, s)
			continue
		}
		isPart[s.Name] = true
		count := m[s.Of]
		if count == nil {
			count = &partCount{groups: map[string]wire.Status{}}
			m[s.Of] = count
		}
		count.add(s, isPart)
	}
	return others
}

// add adds the part s to the summary: its group's status, its dependencies, its start time, its reason for waiting and
// its result's value. isPart holds the names of all parts seen so far, including s.
func (c *partCount) add(s *wire.Stage, isPart map[string]bool) {
	// A part is named PARENT.GROUP, or PARENT.GROUP.STEP.
	withoutParent := strings.TrimPrefix(s.Name, s.Of+".")
	group, _, _ := strings.Cut(withoutParent, ".")
	c.groups[group] = combineStatuses(c.groups[group], s.Status)

	for _, dependency := range s.After {
		if !isPart[dependency] && !slices.Contains(c.after, dependency) {
			c.after = append(c.after, dependency)
		}
	}
	if s.Started > 0 && (c.started == 0 || s.Started < c.started) {
		c.started = s.Started
	}
	if s.Status == wire.Pending && s.Waits == 0 && c.reason == "" {
		c.reason = s.Reason
	}

	var result struct{ Value *float64 }
	if err := json.Unmarshal(s.Result, &result); err != nil || result.Value == nil {
		return
	}
	if c.best == nil || *result.Value > *c.best {
		c.best = result.Value
	}
}

// combineStatuses combines the statuses of two stages into the status of their group. The order of precedence is
// failed, running, pending, stopped, done. An empty status is ignored.
func combineStatuses(a, b wire.Status) wire.Status {
	for _, s := range []wire.Status{wire.Failed, wire.Running, wire.Pending, wire.Stopped} {
		if a == s || b == s {
			return s
		}
	}
	return wire.Done
}

// addTo adds the summary of a stage's parts to the stage's view. A pending stage is shown as running while any part
// runs, and otherwise shows why a part is waiting.
//
// The view does not list the parts. A stage that is not a fan therefore shows the parts' dependencies in its After
// field.
func (m partSummaries) addTo(sv *wire.StageView) {
	c := m[sv.Name]
	if c == nil {
		return
	}
	sv.Parts = map[wire.Status]int{}
	sv.Best = c.best
	for _, s := range c.groups {
		sv.Parts[s]++
	}
	if !sv.Fan {
		sv.After = c.after
	}
	if c.started > 0 && (sv.Started == 0 || c.started < sv.Started) {
		sv.Started = c.started
	}
	if sv.Status != wire.Pending {
		return
	}
	if sv.Parts[wire.Running] > 0 {
		sv.Status = wire.Running
		sv.Reason = ""
	} else if c.reason != "" {
		sv.Reason = c.reason
	}
}
