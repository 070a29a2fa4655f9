package jobfile

import "cmp"

// A rule is a setting whose default has changed between releases. If a file omits the setting, it stays empty after
// parsing, and an empty value selects the earlier default. Stored jobs and models therefore keep their results. A
// coordinator writes the current default into each newly submitted job (see WithCurrentRules).
type rule struct {
	path    string
	earlier string
	later   []string // the other values, newest first
	field   func(s *Spec) *string
	applies func(s *Spec) bool
	// current returns the default for a job. If it is nil, every job gets the newest value.
	current func(s *Spec) string
}

// The values of model.forgetting.
const (
	ForgettingBounded   = "bounded"   // a break in practice never lowers a prediction below a new student's
	ForgettingUnbounded = "unbounded" // a break in practice can lower a prediction to 0
)

// ForgetsWithoutBound reports whether a long break in practice can lower the model's predictions to 0, provided that
// the data has timestamps.
func (m ModelSpec) ForgetsWithoutBound() bool {
	return m.Describe().Rules && m.Forgetting != ForgettingBounded
}

// The values of train.first_answers.
const (
	FirstAnswersIncluded = "include" // each student's first answer counts in the training loss
	FirstAnswersExcluded = "exclude"
)

// The values of train.batch_scaling. The comments describe rekt; see withBatchScalingApplied for dkt.
const (
	BatchScalingEarly = "early" // only for dkt: like BatchScalingLarge, but the patience is short from MediumLog answers on
	BatchScalingLarge = "large" // like BatchScalingAuto, with batches four times as large and an optimizer tuned for them
	BatchScalingAuto  = "auto"  // the default batch size and learning rate grow with the number of training answers
	BatchScalingFixed = "fixed" // the default batch has at most 32 sequences
)

func allRules() []rule {
	hasRules := func(s *Spec) bool { return s.Model.Describe().Rules }
	return []rule{
		{
			path: "model.forgetting", earlier: ForgettingUnbounded, later: []string{ForgettingBounded},
			field: func(s *Spec) *string { return &s.Model.Forgetting }, applies: hasRules,
		},
		{
			path: "train.first_answers", earlier: FirstAnswersExcluded, later: []string{FirstAnswersIncluded},
			field: func(s *Spec) *string { return &s.Train.FirstAnswers }, applies: hasRules,
		},
		{
			path: "train.length", earlier: LengthFixed, later: []string{LengthScaled, LengthAdaptive, LengthAuto},
			field: func(s *Spec) *string { return &s.Train.Length }, applies: hasLengthRule,
		},
		{
			path: "train.batch_scaling", earlier: BatchScalingFixed, later: []string{BatchScalingEarly, BatchScalingLarge, BatchScalingAuto},
			field: func(s *Spec) *string { return &s.Train.BatchScaling }, applies: hasBatchRule, current: defaultBatchScaling,
		},
	}
}

// hasBatchRule reports whether train.batch_scaling applies to the job: the model kind supports it, and the job either sets it or
// leaves it a value to choose.
func hasBatchRule(s *Spec) bool {
	kind := s.Model.Describe()
	if kind.SizedDefaults {
		return s.openKeys() != OpenKeys{} || s.Train.BatchScaling != ""
	}
	return kind.Rules && (s.Train.Batch == 0 || s.Train.BatchScaling != "")
}

// defaultBatchScaling returns the value of train.batch_scaling for a new job that omits the key.
func defaultBatchScaling(s *Spec) string {
	// With the schedule Falling, a file can set both values to 0. BatchScalingEarly would mistake them for open keys.
	setsZeros := s.Train.Batch == 0 && s.Train.LR == 0
	if s.openKeys().Patience && !setsZeros {
		return BatchScalingEarly
	}
	if leavesRateAndBatchOpen(s) {
		return BatchScalingLarge
	}
	return BatchScalingAuto
}

// leavesRateAndBatchOpen reports whether a job neither sets nor searches the learning rate and the batch size. A rate
// that was chosen for the batches of BatchScalingAuto would be too low for those of BatchScalingLarge.
func leavesRateAndBatchOpen(s *Spec) bool {
	if s.Model.Describe().SizedDefaults {
		return s.openKeys().BatchAndRate
	}
	_, searchesRate := s.Tune.Space["train.lr"]
	_, searchesBatch := s.Tune.Space["train.batch"]
	return s.Train.LR == 0 && !searchesRate && !searchesBatch
}

// WithCurrentRules returns a copy of s with this release's defaults for the omitted rules. Rules are the settings whose
// default has changed between releases, such as model.forgetting.
func (s Spec) WithCurrentRules() Spec {
	return s.withRules(func(r rule) string {
		if r.current != nil {
			return r.current(&s)
		}
		return r.later[0]
	})
}

// WithEarlierRules is like WithCurrentRules, but fills in the defaults of earlier releases. Use it to submit a stored
// job file again and get the same weights.
func (s Spec) WithEarlierRules() Spec {
	return s.WithoutOpenKeys().withRules(func(r rule) string { return r.earlier })
}

func (s Spec) withRules(choose func(rule) string) Spec {
	for _, r := range allRules() {
		if field := r.field(&s); r.applies(&s) {
			*field = cmp.Or(*field, choose(r))
		}
	}
	return s.withBatchScalingApplied()
}

// NamedRules returns the paths of the rules (see WithCurrentRules) that s sets, such as model.forgetting.
func (s Spec) NamedRules() (paths []string) {
	for _, r := range allRules() {
		if *r.field(&s) != "" {
			paths = append(paths, r.path)
		}
	}
	return paths
}

// checkRules checks the values of the rules that the file sets.
func (d *decoder) checkRules(s *Spec) {
	for _, r := range allRules() {
		switch value := *r.field(s); {
		case value == "" || d.bad["model.kind"]:
		case !r.applies(s):
			d.errorAt(r.path, "does not apply to this model; remove it, or set model.kind: %s", ReKT)
		case r.path == BatchScalingPath && value == BatchScalingEarly && !s.Model.Describe().SizedDefaults:
			d.errorAt(r.path, "%s does not apply to this model; remove it, or set model.kind: %s", value, DKT)
		default:
			d.oneOf(r.path, value, append(r.later, r.earlier)...)
		}
	}
	d.checkLength(s)
}
