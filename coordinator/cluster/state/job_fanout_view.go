package state

import (
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// summary counts the parts of stages, by the name of the stage that they are part of.
type summary map[string]*partCount

// partCount counts the parts of one stage in groups: the trials of a study, or the folds of a
// cross-validation. Each group has one stage or more.
type partCount struct {
	groups  map[string]wire.Status // group → its status
	after   []string               // stages that the parts wait for and that are not parts
	started int64                  // when the first part started, Unix milliseconds; 0: none has
	reason  string
	best    *float64 // highest value of a part's result
}

// countParts counts the parts among a job's stages and returns the other stages.
func (m summary) countParts(stages []*wire.Stage) []*wire.Stage {
	kept, part := make([]*wire.Stage, 0, len(stages)), map[string]bool{}
	for _, s := range stages {
		if s.Of == "" {
			kept = append(kept, s)
			continue
		}
		part[s.Name] = true
		c := m[s.Of]
		if c == nil {
			c = &partCount{groups: map[string]wire.Status{}}
			m[s.Of] = c
		}
		c.add(s, part)
	}
	return kept
}

// add counts one part. part has the names of the parts so far, this one included.
func (c *partCount) add(s *wire.Stage, part map[string]bool) {
	group, _, _ := strings.Cut(strings.TrimPrefix(s.Name, s.Of+"."), ".")
	c.groups[group] = leadingStatus(c.groups[group], s.Status)
	for _, a := range s.After {
		if !part[a] && !slices.Contains(c.after, a) {
			c.after = append(c.after, a)
		}
	}
	if s.Started > 0 && (c.started == 0 || s.Started < c.started) {
		c.started = s.Started
	}
	if s.Status == wire.Pending && s.Waits == 0 && c.reason == "" {
		c.reason = s.Reason
	}
	var result struct{ Value *float64 }
	if json.Unmarshal(s.Result, &result) == nil && result.Value != nil && (c.best == nil || *result.Value > *c.best) {
		c.best = result.Value
	}
}

// leadingStatus returns the status of a group that has stages of status a and b.
func leadingStatus(a, b wire.Status) wire.Status {
	for _, s := range []wire.Status{wire.Failed, wire.Running, wire.Pending, wire.Stopped} {
		if a == s || b == s {
			return s
		}
	}
	return wire.Done
}

// addTo adds the counts of its parts to a stage. While a part runs, the stage is shown as
// running. Parts in After, which are not listed, are replaced by the stages that they wait for.
func (m summary) addTo(sv *wire.StageView) {
	c := m[sv.Name]
	if c == nil {
		return
	}
	sv.Parts, sv.Best = map[wire.Status]int{}, c.best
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
		sv.Status, sv.Reason = wire.Running, ""
	} else if c.reason != "" {
		sv.Reason = c.reason
	}
}
