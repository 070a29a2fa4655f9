// Package jobfile parses and validates job files and the job-related sections of the coordinator's
// configuration file. It defines their types and defaults. ParseSpec reports all errors in a file
// at once, each with its line number. Package placement expands a job file into stages.
package jobfile

import (
	"cmp"
	"math"
	"strconv"
)

// Spec is a job file; "cohort docs jobs" explains it. Durations and sizes carry their unit in
// the name. ParseSpec fills in the defaults of fields that the file leaves out.
type Spec struct {
	Name     string `yaml:"name" json:"name"`
	Kind     string `yaml:"kind" json:"kind"` // train | import | graph | pipeline
	Priority int    `yaml:"priority" json:"priority,omitempty"`
	// Run all stages and extract all events again, even if nothing has changed.
	Fresh bool `yaml:"fresh,omitempty" json:"fresh,omitempty"`
	// Course separates the attempts sent to this pipeline's model from those of other courses. Empty means the shared log.
	Course string `yaml:"course,omitempty" json:"course,omitempty"`
	// KeepHistory makes the model also read the attempts that it received before it had this course.
	KeepHistory bool `yaml:"keep_history,omitempty" json:"keep_history,omitempty"`
	// Schedule, of any kind but import: a cron line alone, or a section.
	Schedule ScheduleSpec `yaml:"schedule,omitempty" json:"schedule"`
	Source   SourceSpec   `yaml:"source,omitempty" json:"source"` // kind pipeline only, if data.events names no file
	Validate ValidateSpec `yaml:"validate" json:"validate"`
	Features FeaturesSpec `yaml:"features,omitempty" json:"features"`
	Data     DataSpec     `yaml:"data" json:"data"`
	Mask     MaskSpec     `yaml:"mask" json:"mask"`
	Split    SplitSpec    `yaml:"split" json:"split"`
	Model    ModelSpec    `yaml:"model" json:"model"`
	Train    TrainSpec    `yaml:"train" json:"train"`
	Mastered MasteredSpec `yaml:"mastered,omitempty" json:"mastered,omitzero"`
	// For kind pipeline only, each optional: what comes before and after the training.
	Tune          TuneSpec          `yaml:"tune,omitempty" json:"tune"`
	CrossValidate CrossValidateSpec `yaml:"cross_validate,omitempty" json:"cross_validate"`
	Gates         GatesSpec         `yaml:"gates,omitempty" json:"gates"`
	Register      RegisterSpec      `yaml:"register,omitempty" json:"register"`
	Deploy        DeploySpec        `yaml:"deploy,omitempty" json:"deploy"`
	// All stages of kind graph; additional exec stages of kind pipeline.
	Stages []GraphNode `yaml:"stages" json:"stages,omitempty"`

	// DefaultEpochs records that a file of model.kind rekt does not set train.epochs. Text then omits the key as well,
	// unless Train.Epochs was changed.
	DefaultEpochs bool `yaml:"-" json:"-"`
}

// DataSpec names the events: a local file of the client ("sha256:HASH" once it is uploaded), or
// "dataset:ID" for an imported dataset.
type DataSpec struct {
	Events string `yaml:"events" json:"events"`
	// For error messages: the client's file name if Events is sha256:HASH.
	EventsName string `yaml:"events_name,omitempty" json:"events_name,omitempty"`
	// Name of a public dataset whose columns are known, see Presets. ParseSpec replaces it by them.
	Preset  string  `yaml:"preset,omitempty" json:"preset,omitempty"`
	Columns Columns `yaml:"columns" json:"columns"`
	// What a row is: one answer (empty), "sequences", a list of answers in each column, or "wide", all answers of a student
	// with a column for each question.
	Layout string `yaml:"layout,omitempty" json:"layout,omitempty"`
	// Character encoding of text files, such as windows-1251; empty: it is recognised.
	Encoding   string     `yaml:"encoding,omitempty" json:"encoding,omitempty"`
	Lookup     LookupSpec `yaml:"lookup,omitempty" json:"lookup,omitzero"`
	MultiSkill string     `yaml:"multi_skill" json:"multi_skill"`
	Window     int        `yaml:"window" json:"window"`
	Shards     int        `yaml:"shards" json:"shards"`
}

// MaskSpec names the secret key that masks student ids: a reference (see secret.Forms)
// that is resolved on the worker that imports.
type MaskSpec struct {
	Key string `yaml:"key" json:"key,omitempty"`
}

// SplitSpec says how students are split into training, validation and test: by the folds in a
// file, or by shares with a seeded hash.
type SplitSpec struct {
	File string `yaml:"file" json:"file,omitempty"`
	// For error messages: the client's file name if File is sha256:HASH.
	FileName string `yaml:"file_name,omitempty" json:"file_name,omitempty"`
	// Fold file's student column; default: data.columns.student.
	Student string `yaml:"student" json:"student,omitempty"`
	Column  string `yaml:"column" json:"column,omitempty"`
	// Test and Valid are shares of the students; with File they are the numbers of folds.
	Test  float64 `yaml:"test" json:"test"`
	Valid float64 `yaml:"valid" json:"valid"`
	Seed  uint32  `yaml:"seed" json:"seed"`
}

// ModelSpec is the model. Kinds other than dkt have some of the fields only; the others are zero.
type ModelSpec struct {
	Kind string `yaml:"kind,omitempty" json:"kind,omitempty"` // dkt (empty) | rekt

	Cell    string  `yaml:"cell" json:"cell"`                         // lstm; with engine graph also gru, rnn
	Engine  string  `yaml:"engine,omitempty" json:"engine,omitempty"` // kernels (empty) | graph; their results are not equal to the bit
	Embed   Embed   `yaml:"embed" json:"embed"`                       // a length, or direct
	Hidden  int     `yaml:"hidden" json:"hidden"`
	Layers  int     `yaml:"layers" json:"layers"`
	Dropout float64 `yaml:"dropout" json:"dropout"`
	// Inputs are additional inputs besides skill and answer: difficulty (of the item), elapsed
	// (response time).
	Inputs []string `yaml:"inputs,omitempty" json:"inputs,omitempty"`
	// Forgetting, of kind rekt, is ForgettingBounded or ForgettingUnbounded. Empty means unbounded in a stored job or model.
	Forgetting string `yaml:"forgetting,omitempty" json:"forgetting,omitempty"`
}

// TrainSpec says how the model is trained.
type TrainSpec struct {
	Workers     Workers `yaml:"workers" json:"workers"`
	Batch       int     `yaml:"batch" json:"batch"`           // sequences per micro-batch; falling: 0 goes by the number of answers
	Accumulate  int     `yaml:"accumulate" json:"accumulate"` // micro-batches per optimizer step
	Epochs      int     `yaml:"epochs" json:"epochs"`
	Optimizer   string  `yaml:"optimizer" json:"optimizer"`         // adam | adamw
	Lazy        bool    `yaml:"lazy" json:"lazy,omitempty"`         // update only embedding rows that occur in a step
	LR          float64 `yaml:"lr" json:"lr"`                       // falling: 0 goes by the number of answers
	WeightDecay float64 `yaml:"weight_decay" json:"weight_decay"`   // adamw
	Schedule    string  `yaml:"schedule,omitempty" json:"schedule"` // constant | cosine | falling
	MinLR       float64 `yaml:"min_lr" json:"min_lr"`               // cosine: learning rate at the end of a cycle
	Cycle       int     `yaml:"cycle" json:"cycle"`                 // cosine: epochs of the first cycle; 0: all epochs
	CycleMult   int     `yaml:"cycle_mult" json:"cycle_mult"`       // cosine: length of each cycle in lengths of the last (SGDR)
	Clip        float64 `yaml:"clip" json:"clip"`                   // largest global L2 norm of the gradient; 0 is off
	Patience    int     `yaml:"patience" json:"patience"`           // epochs without improvement before training stops; 0 is off
	MinDelta    float64 `yaml:"min_delta" json:"min_delta"`
	Seed        uint32  `yaml:"seed" json:"seed"`
	Precision   string  `yaml:"precision" json:"precision"` // fp32 | bf16, on a GPU or, with GPU none, on processors; results differ
	Kernels     string  `yaml:"kernels" json:"kernels"`     // auto | avx512 | avx2 | portable; the result is the same to the bit
	// GPU is what each worker needs of a GPU. With auto it takes a free one, or else the CPU; a model
	// of kind rekt takes the CPU. A share of a GPU's memory (0.25; 1) makes it wait for one. none uses
	// the CPU.
	GPU string `yaml:"gpu" json:"gpu,omitempty"`
	// FirstAnswers, of kind rekt, is FirstAnswersIncluded or FirstAnswersExcluded. Empty means excluded in a stored job or
	// model.
	FirstAnswers string `yaml:"first_answers,omitempty" json:"first_answers,omitempty"`
	// Length, of kind rekt, is LengthAuto or LengthFixed. Empty means fixed in a stored job or model.
	Length string `yaml:"length,omitempty" json:"length,omitempty"`
}

// Falling is the schedule by which the learning rate falls to 0 over all epochs, step by step.
const Falling = "falling"

// WithoutFalling returns the settings for workers that do not know this schedule: those that models of kind rekt had before
// it, where the job does not say more.
func (t TrainSpec) WithoutFalling() TrainSpec {
	if t.Schedule != Falling {
		return t
	}
	t.Schedule, t.Batch, t.LR, t.Patience = "constant", cmp.Or(t.Batch, 64), cmp.Or(t.LR, 0.002), cmp.Or(t.Patience, 10)
	if t.Epochs == fallingEpochs {
		t.Epochs = 200
	}
	return t
}

// fallingEpochs is the default number of epochs of a model whose rate falls.
const fallingEpochs = 6

// GPUShare parses GPU. It returns the share of a GPU in percent, and whether the CPU will do
// instead, which with bf16 is so only for none. ok is false if GPU is not valid.
func (t TrainSpec) GPUShare() (percent int, orCPU, ok bool) {
	fp32 := t.Precision != "bf16"
	switch t.GPU {
	case "":
		return 0, true, fp32
	case "none":
		return 0, true, true
	case "auto":
		return 100, fp32, true
	}
	share, err := strconv.ParseFloat(t.GPU, 64)
	return int(math.Ceil(100 * share)), false, err == nil && share > 0 && share <= 1
}

// BF16OnCPU reports whether processors train in bf16. Their results are neither those of fp32 nor those of a GPU.
func (t TrainSpec) BF16OnCPU() bool { return t.Precision == "bf16" && t.GPU == "none" }

// FeaturesSpec says how features are computed.
type FeaturesSpec struct {
	// Only events before this time count; empty: all; "run": the time that the run is for.
	Cut    string `yaml:"cut" json:"cut,omitempty"`
	Recent int    `yaml:"recent" json:"recent,omitempty"` // number of last answers in the "recent" features; 0: 10
	Gap    string `yaml:"gap" json:"gap,omitempty"`       // pause that ends a session; empty: 30m
}
