package jobfile

import (
	"fmt"
	"reflect"
	"slices"

	"cohort/coordinator/stagekind"
)

// checkGraph checks the stages of a job of kind graph and fills in their defaults.
func (d *decoder) checkGraph(stages []GraphNode) {
	if len(stages) == 0 {
		d.errorAt("stages", "is missing: a job of kind graph must list its stages")
	}
	d.checkNodes("graph", stages, nil)
}

// checkNodes checks the stages that a job file lists. job is the kind of job, and builtin has the names of its built-in
// stages.
func (d *decoder) checkNodes(job string, stages []GraphNode, builtin []string) {
	known := stagekind.ListedIn(job)
	names := slices.Clone(builtin)
	taken := map[string]bool{}
	for _, name := range builtin {
		taken[name] = true
	}
	for k := range stages {
		if d.hasMaxErrors() {
			return
		}
		g := &stages[k]
		path := fmt.Sprintf("stages[%d]", k)
		g.fillDefaults(d.has(path + ".tasks"))
		d.checkName(path+".name", g.Name)
		if taken[g.Name] {
			d.errorAt(path+".name", "%q is already the name of an earlier stage", g.Name)
		}
		taken[g.Name] = true
		names = append(names, g.Name)
		d.oneOf(path+".kind", string(g.Kind), known...)
		d.oneOf(path+".run", string(g.Run), string(Batch), string(Gang), string(Service))
		d.between(path+".tasks", float64(g.Tasks), 1, 10000)
		d.checkDuration(path+".timeout", g.Timeout)
		d.between(path+".retries", float64(g.Retries), -1, 100)
		d.checkKind(path, g)
		d.checkBefore(path, g, builtin)
	}
	for k, g := range stages {
		for j, a := range g.After {
			if !taken[a] && !d.hasMaxErrors() {
				d.errorAt(fmt.Sprintf("stages[%d].after[%d]", k, j), "%q is unknown; %s", a, hintForStage(a, names))
			}
		}
	}
	all := stageNames(stages, builtin)
	d.checkExecInputs(stages, all)
	if len(d.faults) == 0 {
		d.checkCycle(stages, all)
	}
}

// hintForStage is like hintFor, but makes no suggestion for a job with more than 100 stages, because comparing and
// listing thousands of names would take too long.
func hintForStage(name string, names []string) string {
	if len(names) > 100 {
		return "no stage has this name"
	}
	return hintFor(name, names)
}

// fillDefaults sets the defaults of Run and Tasks. The argument reports whether the file has the key tasks, so that an
// explicit 0 is kept and can be rejected.
func (g *GraphNode) fillDefaults(tasks bool) {
	if g.Run == "" {
		g.Run = Batch
		if stagekind.Of(g.Kind).Service {
			g.Run = Service
		}
	}
	if g.Tasks == 0 && !tasks {
		g.Tasks = 1
	}
}

// checkKind checks the keys that depend on a stage's kind.
func (d *decoder) checkKind(path string, g *GraphNode) {
	d.checkSettings(path+".settings", g.Kind)
	if g.Kind != stagekind.Exec {
		if d.has(path + ".exec") {
			d.errorAt(path+".exec", "applies only to kind exec, but this stage is of kind %s", g.Kind)
		}
		return
	}
	if g.Run != Batch || g.Tasks != 1 {
		d.errorAt(path+".run", "must be \"batch\" for a stage of kind exec, and the stage must have exactly one task")
	}
	d.checkExec(path+".exec", &g.Exec)
}

// checkSettings decodes the settings of a stage into its kind's type and checks them.
func (d *decoder) checkSettings(path string, kind stagekind.Kind) {
	written := d.settings[path]
	settings := stagekind.Of(kind).Settings
	if settings == nil {
		if written != nil {
			d.errorAt(path, "do not apply to kind %s", kind)
		}
		return
	}
	s := settings()
	if written != nil {
		d.decodeValue(written, reflect.ValueOf(s).Elem(), path)
	}
	s.Check(func(key, format string, args ...any) { d.errorAt(path+"."+key, format, args...) })
}

// checkCycle reports an error if the stages' dependencies form a cycle.
func (d *decoder) checkCycle(stages []GraphNode, names StageNames) {
	waits := make([][]int, len(stages))
	for k, g := range stages {
		for _, a := range names.Waits(g) {
			if names[a] >= 0 {
				waits[k] = append(waits[k], names[a])
			}
		}
	}
	if _, k := Order(waits); k >= 0 {
		d.errorAt(fmt.Sprintf("stages[%d].after", k), "creates a cycle: stage %q would wait for itself", stages[k].Name)
	}
}
