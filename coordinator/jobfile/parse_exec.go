package jobfile

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"cohort/dataplane/support/duration"
)

// StageNames maps the name of each stage of a job to its index in the job file's stages list, or to −1 for a built-in
// stage.
type StageNames map[string]int

// StageNames returns the stages that the inputs of commands may refer to.
func (s *Spec) StageNames() StageNames {
	if s.IsPipeline() {
		return stageNames(s.Stages, s.builtinStages())
	}
	return stageNames(s.Stages, nil)
}

func stageNames(stages []GraphNode, builtin []string) StageNames {
	names := make(StageNames, len(stages)+len(builtin))
	for k, g := range stages {
		names[g.Name] = k
	}
	for _, name := range builtin {
		names[name] = -1
	}
	return names
}

// Output splits an input's From value of the form STAGE/OUTPUT. ok is false if the value does not name a stage, which
// means that it is sha256:HASH or a path on the client. ./STAGE/FILE is always a path.
func (n StageNames) Output(from string) (stage, output string, ok bool) {
	stage, output, ok = strings.Cut(from, "/")
	_, known := n[stage]
	return stage, output, ok && known
}

// Waits returns the dependencies of a stage: the stages listed in g.After, and the stages whose outputs it reads.
func (n StageNames) Waits(g GraphNode) []string {
	names := slices.Clone(g.After)
	for _, in := range g.Exec.Inputs {
		if stage, _, ok := n.Output(in.From); ok && !slices.Contains(names, stage) {
			names = append(names, stage)
		}
	}
	return names
}

// checkExecInputs checks that every stage output that a command reads exists.
func (d *decoder) checkExecInputs(stages []GraphNode, names StageNames) {
	for k, g := range stages {
		for j, in := range g.Exec.Inputs {
			stage, output, ok := names.Output(in.From)
			if !ok || names[stage] < 0 {
				continue // a file, or a built-in stage
			}
			path := fmt.Sprintf("stages[%d].exec.inputs[%d].from", k, j)
			if outputs := stages[names[stage]].Exec.Outputs; len(outputs) == 0 {
				d.errorAt(path, "%q: stage %s has no outputs (for a local file, write ./%s)", in.From, stage, in.From)
			} else if !slices.Contains(outputs, output) {
				d.errorAt(path, "%q: stage %s has no such output; it has %s", in.From, stage, strings.Join(outputs, ", "))
			}
		}
	}
}

// checkExecResources checks the cores and the GPU that a command reserves.
func (d *decoder) checkExecResources(path string, e *ExecSpec) {
	d.between(path+".cores", float64(e.Cores), 0, 4096)
	d.between(path+".gpu", e.GPU, 0, 1)
	for k, variable := range e.Env {
		name, _, _ := strings.Cut(variable, "=")
		choosesGPU := name == "CUDA_VISIBLE_DEVICES" || name == "CUDA_DEVICE_ORDER"
		if e.GPU > 0 && choosesGPU {
			d.errorAt(fmt.Sprintf("%s.env[%d]", path, k), "sets %s, which could select another GPU than exec.gpu reserves: remove it", name)
		}
	}
}

// CheckCommands checks the programs and outputs of commands, and the inputs that they take from built-in stages. ParseSpec does not,
// because it must accept the stored job files of earlier releases.
func (s *Spec) CheckCommands() error {
	for k, stage := range s.Stages {
		if command := stage.Exec.Command; len(command) > 0 && IsRelativeProgram(command[0]) {
			return fmt.Errorf("stages[%d].exec.command: %q is a relative path, which no worker runs: use a program's name or its "+
				"absolute path on the worker, or list your script in exec.inputs and pass it to an interpreter", k, command[0])
		}
		if j := slices.IndexFunc(stage.Exec.Outputs, isPattern); j >= 0 {
			return fmt.Errorf("stages[%d].exec.outputs[%d]: %q is a pattern, which is not expanded: name each file, or the directory "+
				"that contains the files", k, j, stage.Exec.Outputs[j])
		}
	}
	return s.checkBuiltinOutputs()
}

// isPattern reports whether a name has a wildcard. Brackets do not count, because they occur in the names of ordinary files.
func isPattern(name string) bool { return strings.ContainsAny(name, "*?") }

// IsRelativeProgram reports whether a program is given as a relative path, rather than as a name or an absolute path.
func IsRelativeProgram(program string) bool {
	return strings.Contains(program, "/") && !strings.HasPrefix(program, "/")
}

// IsFileURL reports whether a value in exec.env is a file:// URL, rather than a secret reference of the form file:PATH.
func IsFileURL(value string) bool { return strings.HasPrefix(value, "file://") }

// LimitMS returns the stage's timeout in milliseconds; 0 means none.
func (g *GraphNode) LimitMS() (int64, error) {
	if g.Timeout == "" {
		return 0, nil
	}
	t, err := duration.Parse(g.Timeout)
	if err != nil || t <= 0 {
		return 0, fmt.Errorf("stage %s: timeout %q is not a duration such as 10m", g.Name, g.Timeout)
	}
	return max(1, t.Milliseconds()), nil
}

// TemporaryFolder is the subdirectory of a command's working directory that holds its temporary files.
const TemporaryFolder = ".tmp"

// LocalFile reports whether name is a valid path for a file in a command's working directory.
func LocalFile(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return fs.ValidPath(name) && name != "." && first != TemporaryFolder && !strings.ContainsAny(name, "\\\x00")
}
