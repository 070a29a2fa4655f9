package jobfile

import (
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
)

// The kinds of models. DKT is the default for files without model.kind.
const (
	DKT  = "dkt"
	ReKT = "rekt"
)

// ModelKind describes a kind of model to the job file parser and to coordinators.
type ModelKind struct {
	Name string // the value of model.kind; empty for DKT, as in files that do not name a kind

	Items   bool // the model reads the item of each answer
	Mastery bool // its replicas report which skills a student has mastered
	// Untrained means that a version of the kind holds only settings. It accepts any skill, and learns the difficulty of
	// skills and items from live answers.
	Untrained bool
	// Rules means that the kind supports model.forgetting, train.first_answers, train.length and train.batch_scaling.
	Rules   bool
	Lazy    bool // the kind supports train.lazy
	CPUOnly bool // the kind cannot be trained on a GPU
	// SizedDefaults means that train.batch_scaling selects the defaults of TrainSpec.ForLogSize.
	SizedDefaults bool
	// GPUOnRequest means that train.gpu: auto chooses the CPU, because a GPU is not known to be faster.
	GPUOnRequest bool
	// Contributions is the maximum number of terms that one answer adds to one gradient entry; 0 means 1.
	Contributions int
	// Multiples maps a key, such as model.hidden, to the number of which its values must be multiples. A search skips the
	// other values of a range.
	Multiples map[string]int

	// Each of the following functions may be nil.
	Defaults      func(s *Spec)                             // sets the defaults of the model and train sections
	Check         func(report Report, m *ModelSpec)         // reports the errors in the model section
	CheckTraining func(report Report, t *TrainSpec)         // reports the kind-specific errors in the train section
	Unserved      func(m ModelSpec) string                  // returns why replicas cannot serve a model, or ""
	Size          func(m ModelSpec, skills int64) ModelSize // estimates the model's size, for memory reservations
	Work          func(m ModelSpec) int64                   // estimates the multiply-adds with which a replica reads one answer
}

// Report records an error in the job file key at path. The message is appended to the path, so it reads like "is %d; it
// must be even".
type Report func(path, format string, args ...any)

// ModelSize is the size of a model. It excludes the parameters for items and additional inputs, because the cluster's
// state does not record how many there are.
type ModelSize struct {
	Parameters int64
	Row        int64 // length of a row of the precomputed input table, which has one row per skill and outcome
	Units      int64 // size of the recurrent state after each answer
}

// modelKinds maps names to kinds. The name of DKT is empty, as in files that do not name a kind.
var modelKinds = map[string]ModelKind{} //nolint:gochecknoglobals // filled while the package is initialised, then only read

// DefineModel registers a kind of model and returns its name. Call it before any file is parsed.
func DefineModel(k ModelKind) string {
	modelKinds[k.Name] = k
	return k.Name
}

// Describe returns the kind of the model.
func (m ModelSpec) Describe() ModelKind {
	if m.Kind == DKT {
		m.Kind = ""
	}
	if k, ok := modelKinds[m.Kind]; ok {
		return k
	}
	return unknownKind()
}

// unknownKind describes a kind that this release does not know. Such a model cannot be trained or served, and a job
// file that names the kind is rejected.
func unknownKind() ModelKind {
	return ModelKind{CPUOnly: true, Unserved: func(m ModelSpec) string {
		return fmt.Sprintf("this release does not support models of kind %q", m.Kind)
	}}
}

// ModelKinds returns the values of model.kind, apart from Script, which are the kinds that cohort can train.
func ModelKinds() []string {
	names := []string{DKT}
	for _, name := range slices.Sorted(maps.Keys(modelKinds)) {
		if name != "" && name != Script && !modelKinds[name].Untrained {
			names = append(names, name)
		}
	}
	return names
}

// ReadsItems reports whether the model reads the item of each answer.
func (m ModelSpec) ReadsItems() bool { return m.Describe().Items }

// MaxAnswers returns the maximum number of answers in a training step for which the gradient sums are exact.
func (m ModelSpec) MaxAnswers() int { return MaxStepContributions / max(m.Describe().Contributions, 1) }

// AnswersPerWindow returns the maximum number of answers that training predicts in a window. That is all answers except
// the first, which only a kind with train.first_answers can predict.
func (m ModelSpec) AnswersPerWindow(window int) int {
	if m.Describe().Rules {
		return window
	}
	return window - 1
}

// UsesGPU reports whether a GPU can train the model.
func (m ModelSpec) UsesGPU() bool {
	return !m.Describe().CPUOnly && (m.Engine == "" || m.Engine == engineKernels)
}

// GPUNeed returns the percentage of a GPU that each training worker requests, and whether the worker may fall back to
// the CPU. The job file must have been validated.
func (s *Spec) GPUNeed() (percent int, orCPU bool) {
	percent, orCPU, _ = s.Train.GPUShare()
	if !s.Model.UsesGPU() || (orCPU && s.Model.Describe().GPUOnRequest) {
		return 0, false
	}
	return percent, orCPU
}

// Size returns the model's size for a dataset with the given number of skills. It returns zero for a kind that this
// release does not know.
func (m ModelSpec) Size(skills int64) ModelSize {
	if size := m.Describe().Size; size != nil {
		return size(m, skills)
	}
	return ModelSize{}
}

// WorkPerAnswer estimates the multiply-adds with which a replica reads one answer. It ignores the numbers of skills and items, so
// retraining with the same settings does not change it. It is 0 for a script, whose work is unknown.
func (m ModelSpec) WorkPerAnswer() int64 {
	if m.Kind == Script {
		return 0
	}
	const overhead = 1000 // for decoding and looking up the answer, which even a model without a network does
	if work := m.Describe().Work; work != nil {
		return overhead + work(m)
	}
	return overhead
}

// Unserved returns the reason why replicas cannot serve a model with these settings, or "" if they can.
func (m ModelSpec) Unserved() string {
	if unserved := m.Describe().Unserved; unserved != nil {
		return unserved(m)
	}
	return ""
}

// DefaultSpecOf returns the defaults of job files with this model.kind.
func DefaultSpecOf(kind string) Spec {
	s := DefaultSpec()
	s.setDefaultsOf(kind)
	return s
}

func (s *Spec) setDefaultsOf(kind string) {
	if defaults := (ModelSpec{Kind: kind}).Describe().Defaults; defaults != nil {
		defaults(s)
	}
}

// setKindDefaults sets the defaults of the kind of model that the file names.
func setKindDefaults(root *yaml.Node, s *Spec) {
	if name := fieldAt(root, "model", "kind"); name != nil {
		s.setDefaultsOf(name.Value)
	}
	if name := fieldAt(root, "train", "schedule"); name != nil && name.Value != Falling {
		s.Train = s.Train.WithoutFalling()
		s.DefaultEpochs = false
	}
	if fieldAt(root, "train", "epochs") != nil {
		s.DefaultEpochs = false
	}
}

// checkModel checks the model's settings.
func (d *decoder) checkModel(m *ModelSpec) {
	if m.Kind == DKT {
		m.Kind = "" // normalised, so that the cache key is the same with and without "kind: dkt"
	}
	if m.Kind != "" {
		known := append(ModelKinds(), Script)
		d.oneOf("model.kind", m.Kind, known...)
		d.bad["model.kind"] = !slices.Contains(known, m.Kind) // suppresses errors in keys that depend on the kind
	}
	if m.Dropout < 0 || m.Dropout >= 1 {
		d.errorAt("model.dropout", "is %v; it must be at least 0 and less than 1", m.Dropout)
	}
	if check := m.Describe().Check; check != nil {
		check(d.errorAt, m)
	}
}
