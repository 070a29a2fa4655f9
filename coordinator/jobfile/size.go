package jobfile

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// Limits of one job. Every coordinator keeps a record of each stage, task and dependency in memory. All records of a
// job are created by one Raft entry, which blocks other writes while it is applied.
const (
	maxStages       = 10_000
	maxTasks        = 20_000
	maxDependencies = 50_000
)

// Size counts the parts of a job.
type Size struct {
	Stages       int
	Tasks        int // total over all stages
	Dependencies int // edges of the dependency graph
}

// AddStage counts one more stage.
func (s *Size) AddStage(tasks, dependencies int) {
	s.Stages++
	s.Tasks += tasks
	s.Dependencies += dependencies
}

// Check returns an error if a job of this size may not be submitted. ParseSpec does not call it,
// because the files of jobs that were accepted earlier must stay readable.
func (s Size) Check() error {
	for _, part := range []struct {
		name         string
		count, limit int
	}{{"stages", s.Stages, maxStages}, {"tasks", s.Tasks, maxTasks}, {"dependencies between stages", s.Dependencies, maxDependencies}} {
		if part.count > part.limit {
			return fmt.Errorf("the job has %d %s, but the limit is %d per job: split it into several jobs", part.count, part.name, part.limit)
		}
	}
	return nil
}

// SearchSize returns the maximum size that the hyperparameter search can add while the job runs: one stage with one
// task for each rung of each trial.
func (s Spec) SearchSize() Size {
	n := s.Tune.Trials * (len(s.Tune.Rungs) + 1)
	return Size{Stages: n, Tasks: n, Dependencies: n}
}

// DeclaredSize returns the size of the listed stages and the search, without the built-in stages.
// A client can check it before it uploads any file.
func (s Spec) DeclaredSize() Size {
	size := s.SearchSize()
	for _, g := range s.Stages {
		size.AddStage(g.Tasks, len(g.After)+len(g.Before))
	}
	return size
}

// Limits of a YAML document, in which an alias counts as a copy of its anchor.
const (
	maxValues     = 250_000
	maxValueBytes = 4 * MaxSpecBytes
)

// isTooLarge reports whether a document exceeds the limits once its aliases are expanded.
func isTooLarge(root *yaml.Node) bool {
	values := 1
	size := 0
	for pending := []*yaml.Node{root}; len(pending) > 0; {
		n := pending[len(pending)-1]
		if n.Kind == yaml.AliasNode {
			n = n.Alias
		}
		values += len(n.Content)
		size += len(n.Value)
		if values > maxValues || size > maxValueBytes {
			return true
		}
		pending = append(pending[:len(pending)-1], n.Content...)
	}
	return false
}
