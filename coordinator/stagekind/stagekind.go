// Package stagekind defines the kinds of pipeline stages, with the properties that coordinators and job files depend
// on. Each kind is defined in a file of this package. A package under worker implements the kind's tasks and lists them
// in its Tasks table.
package stagekind

import (
	"maps"
	"slices"
)

// Kind identifies what a stage's tasks do.
type Kind string

// Definition describes a kind of stage.
type Definition struct {
	// Levels lists the feature level that introduced each version of the kind's code, starting with version 1. If a
	// change makes the same inputs produce different bytes (a golden test fails), append the new feature level and
	// change nothing else. Cached results of the previous version are then not reused, and workers run the previous
	// version until the upgrade is finished.
	Levels []int
	// Reusable lets a pipeline reuse a cached result if the version, settings and inputs are the same.
	Reusable bool
	// AllCores grants a task its node's free cores instead of one core. Some cores are held back for GPU tasks. It applies
	// only to a task on a GPU, because other tasks borrow cores from their worker.
	AllCores bool
	// Apart places the tasks of a stage on different nodes, if there are enough nodes.
	Apart bool
	// NeedsPermission restricts the tasks to workers whose configuration file allows exec stages.
	NeedsPermission bool
	// FailsExternally marks tasks that depend on something outside the cluster's code, such as a database or a user's
	// program. Their errors do not count against the worker.
	FailsExternally bool
	// Inputs and Outputs classify, by name, the files that tasks read and write. An unlisted input is classified by the
	// stage that produced it. An unlisted output is ContentDerived.
	Inputs, Outputs map[string]Content
	// Tables lists the tables whose rows an exec stage can read as if they were outputs. They are not stored. Each maps to
	// the output from which it is exported.
	Tables map[string]string
	// Memory estimates the memory that a task needs. It is zero if the need is small or cannot be known in advance.
	Memory Memory

	// Listed names the kinds of jobs, such as "graph", whose job files may list stages of this kind.
	Listed []string
	// Settings returns a pointer to a new struct with the defaults for the stage's "settings" key. The struct's fields
	// need yaml and json tags. Settings is nil if the kind has no settings.
	Settings func() Settings
	// Service makes tasks run until the job is stopped, unless the file says otherwise.
	Service bool
}

// Memory has the coefficients, in bytes, from which a task's memory need is estimated. They were measured with the soak
// test suite "memory", on single-core tasks with 250,000 to 4 million events and 100 to 41,000 skills. The estimate is
// between one and two times the measured usage, if both include the 90 MB of an idle worker.
type Memory struct {
	First int64 // per event, for the first million events, which are all in memory at once
	Event int64 // per event beyond the first million
	Skill int64 // per skill
	Model int64 // per model parameter
	Table int64 // per entry of the input table that the model computes from its parameters
	Unit  int64 // per hidden unit and position in a window

	// Packed replaces Event from the feature level PackedHistories on, unless it is 0. It was measured with 10 and
	// 100 million events.
	Packed int64
	// Detailed is added to Packed if the answers have IDs. It was measured with 100 million events that have dates and
	// UUIDs.
	Detailed int64

	// Part and HasGarbage apply from the feature level DividedStages on, if the answers have IDs. They were measured in weekly runs
	// with 0.6 and 6 million events that have dates and UUIDs.
	Part       int64 // per event of the dataset, for the two versions of a part that a task holds
	HasGarbage bool  // the other coefficients do not cover the garbage that accumulates between two collections

	// IsNumerous means that a job may run a task on every core of a worker, so even a small task must reserve memory.
	IsNumerous bool
}

// Settings are the settings of a stage of one kind, decoded from a job file.
type Settings interface {
	// Check calls report for each error, with the key of the invalid setting. The message is appended to the key, so it
	// reads like "is %d; it must be 0 or more".
	Check(report func(key, format string, args ...any))
}

var definitions = map[Kind]Definition{} //nolint:gochecknoglobals // filled while the package is initialised, then only read

// defineKind registers a kind, and panics if it is already registered. Call it from the initializer of a package variable.
func defineKind(k Kind, d Definition) Kind { //nolint:unparam // a package variable needs a value
	if _, twice := definitions[k]; twice {
		panic("stagekind: " + string(k) + " is defined twice")
	}
	definitions[k] = d
	return k
}

// Of returns the definition of a kind, or the zero Definition if this binary does not know the kind.
func Of(k Kind) Definition { return definitions[k] }

// ListedIn returns the sorted stage kinds that a job file of the given kind may list.
func ListedIn(job string) []string {
	var all []string
	for k, d := range definitions {
		if slices.Contains(d.Listed, job) {
			all = append(all, string(k))
		}
	}
	slices.Sort(all)
	return all
}

// VersionAt returns the version of a kind's stages at a feature level; 0 if the kind does not
// exist at that level.
func VersionAt(k Kind, level int) int {
	version := 0
	for _, since := range definitions[k].Levels {
		if since <= level {
			version++
		}
	}
	return version
}

// LevelOf returns the feature level that introduced a version of a kind's code. A version that is out of range counts as the
// nearest version. LevelOf returns 0 for an unknown kind.
func LevelOf(k Kind, version int) int {
	levels := definitions[k].Levels
	if len(levels) == 0 {
		return 0
	}
	return levels[min(max(version, 1), len(levels))-1]
}

// Versions returns the versions of each kind that this binary can run. Workers report them when
// they register.
func Versions() map[Kind][]int {
	all := make(map[Kind][]int, len(definitions))
	for _, k := range slices.Sorted(maps.Keys(definitions)) {
		for n := range definitions[k].Levels {
			all[k] = append(all[k], n+1)
		}
	}
	return all
}
