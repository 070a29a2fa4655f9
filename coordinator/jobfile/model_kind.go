package jobfile

import (
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
)

// The kinds of models. DKT is also what files without model.kind mean.
const (
	DKT  = "dkt"
	ReKT = "rekt"
)

// modelKind is what coordinators and job files need to know of a kind of model. To add one, define it in a file
// beside this one, and register how it is trained in a file of worker/train, and how it is served in one of
// worker/serve: tests fail until it is.
type modelKind struct {
	name     string
	defaults func(s *Spec)                             // sets the defaults of model and train
	check    func(d *decoder, m *ModelSpec)            // adds the faults of model
	unserved func(m ModelSpec) string                  // why replicas cannot serve it; empty: they can
	size     func(m ModelSpec, skills int64) ModelSize // for an estimate of the memory that it needs

	// items says that it reads which item an answer is on.
	items bool
	// mastery says that replicas say which skills a student has mastered.
	mastery bool
	// contributions is how often an answer can contribute to one entry of a gradient.
	contributions int
	// cpuOnly says that no GPU trains it.
	cpuOnly bool
	// gpuOnRequest says that train.gpu: auto leaves it to the processor: a GPU is not known to be faster.
	gpuOnRequest bool
	// checkTraining adds the faults of train that only this kind has; it may be nil.
	checkTraining func(d *decoder, t *TrainSpec)
}

// ModelSize is how large a model is. Parameters for items, and for further inputs, are not counted: the cluster's state
// does not know how many there are.
type ModelSize struct {
	Parameters int64
	Row        int64 // numbers that are computed for each skill with a right or a wrong answer, before any step
	Units      int64 // of its state after each answer
}

// modelKinds has the kinds by their names. That of DKT is empty, as in files that do not name a kind.
var modelKinds = map[string]modelKind{} //nolint:gochecknoglobals // filled while the package is initialised, then only read

// defineModel adds a kind, and returns its name. Call it once for each kind, to initialise a package variable.
func defineModel(k modelKind) string { //nolint:unparam // a package variable needs a value
	modelKinds[k.name] = k
	return k.name
}

// kind returns the kind of the model.
func (m ModelSpec) kind() modelKind {
	if m.Kind == DKT {
		m.Kind = ""
	}
	if k, ok := modelKinds[m.Kind]; ok {
		return k
	}
	return unknownKind()
}

// unknownKind stands for a kind that only another release knows. Nothing can be done with such a model, and
// a job file that names it is refused.
func unknownKind() modelKind {
	return modelKind{
		contributions: 1, cpuOnly: true,
		defaults: func(*Spec) {},
		check:    func(*decoder, *ModelSpec) {},
		size:     func(ModelSpec, int64) ModelSize { return ModelSize{} },
		unserved: func(m ModelSpec) string {
			return fmt.Sprintf("this release does not support models of kind %q", m.Kind)
		},
	}
}

// ModelKinds returns the values of model.kind.
func ModelKinds() []string {
	names := []string{DKT}
	for _, name := range slices.Sorted(maps.Keys(modelKinds)) {
		if name != "" {
			names = append(names, name)
		}
	}
	return names
}

// ReadsItems reports whether the model reads which item an answer is on.
func (m ModelSpec) ReadsItems() bool { return m.kind().items }

// MaxAnswers returns the most answers that a training step may have, so that its sums are exact.
func (m ModelSpec) MaxAnswers() int { return MaxContributions / m.kind().contributions }

// UsesGPU reports whether a GPU can train the model.
func (m ModelSpec) UsesGPU() bool {
	return !m.kind().cpuOnly && (m.Engine == "" || m.Engine == "kernels")
}

// GPUNeed returns the share of a GPU, in percent, that each worker of the job's training asks for, and whether the
// processor will do instead. The file must have been checked.
func (s *Spec) GPUNeed() (percent int, orCPU bool) {
	percent, orCPU, _ = s.Train.GPUShare()
	if !s.Model.UsesGPU() || orCPU && s.Model.kind().gpuOnRequest {
		return 0, false
	}
	return percent, orCPU
}

// Size returns how large the model is for data with so many skills; zero for a kind that this release does not know.
func (m ModelSpec) Size(skills int64) ModelSize { return m.kind().size(m, skills) }

// Unserved returns why replicas can't serve a model with these settings, or "" if they can.
func (m ModelSpec) Unserved() string { return m.kind().unserved(m) }

// DefaultSpecOf returns the defaults of job files with this model.kind.
func DefaultSpecOf(kind string) Spec {
	s := DefaultSpec()
	ModelSpec{Kind: kind}.kind().defaults(&s)
	return s
}

// setKindDefaults sets the defaults of the kind of model that the file names.
func setKindDefaults(root *yaml.Node, s *Spec) {
	if name := fieldAt(root, "model", "kind"); name != nil {
		ModelSpec{Kind: name.Value}.kind().defaults(s)
	}
	if name := fieldAt(root, "train", "schedule"); name != nil && name.Value != Falling {
		s.Train, s.DefaultEpochs = s.Train.WithoutFalling(), false
	}
	if fieldAt(root, "train", "epochs") != nil {
		s.DefaultEpochs = false
	}
}

// checkModel checks the model's settings.
func (d *decoder) checkModel(m *ModelSpec) {
	if m.Kind == DKT {
		m.Kind = "" // as in files that do not name a kind: the same job has the same key
	}
	if m.Kind != "" {
		d.oneOf("model.kind", m.Kind, ModelKinds()...)
		d.bad["model.kind"] = !slices.Contains(ModelKinds(), m.Kind) // what else the file says depends on it
	}
	if m.Dropout < 0 || m.Dropout >= 1 {
		d.at("model.dropout", "is %v; it must be at least 0 and less than 1", m.Dropout)
	}
	m.kind().check(d, m)
}
