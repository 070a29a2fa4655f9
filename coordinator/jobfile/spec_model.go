package jobfile

// GatesSpec sets the quality thresholds that a pipeline's model must meet to be promoted to production.
// A threshold of 0 disables its gate. See `cohort docs evaluation`.
type GatesSpec struct {
	// AUC is the minimum test AUC. Chance-level results on questions that are new to the student can also fail the gate.
	AUC float64 `yaml:"auc" json:"auc"`
	// Accuracy is the minimum test accuracy.
	Accuracy float64 `yaml:"accuracy" json:"accuracy"`
	// Improvement is the minimum relative gain in AUC over the production model. The gain must also be statistically
	// significant: the lower bound of its confidence interval must be above 0.
	Improvement float64 `yaml:"improvement" json:"improvement"`
	// AcceptNewer lets a model with newer data pass `gates.improvement` unless it is worse. Use it for regular retraining.
	AcceptNewer bool `yaml:"accept_newer,omitempty" json:"accept_newer,omitempty"`
	// FoldSpread is the maximum coefficient of variation of the folds' AUC. It requires `cross_validate.folds`.
	// A limit of 0.05 or more rises to 2.5 times the folds' sampling noise, if that is larger.
	FoldSpread float64 `yaml:"fold_spread" json:"fold_spread"`
	// Quality requires that the data passed validation.
	Quality bool `yaml:"quality" json:"quality"`
	// Logistic requires a higher AUC than a logistic regression baseline, whose features are items, skills and earlier
	// answers.
	Logistic bool `yaml:"logistic,omitempty" json:"logistic,omitempty"`
	// GroupCalibration is the maximum calibration error of any student group. It requires `data.columns.groups`. The gate
	// fails if the lower bound of a group's 95 % confidence interval exceeds it, or if no group has enough test students
	// to be measured.
	GroupCalibration float64 `yaml:"group_calibration,omitempty" json:"group_calibration,omitempty"`

	// Starter requires a higher AUC than the starter model. ParseSpec sets it for a file with register.starter.
	Starter bool `yaml:"-" json:"starter,omitempty"`
}

// anyImprovement is the default of gates.improvement. It is so small that, in practice, the gate only requires the gain
// to be statistically significant. It cannot be 0, because 0 disables the gate.
const anyImprovement = 0.0001

// DefaultGates returns the gates of a job file that does not set any.
func DefaultGates() GatesSpec {
	return GatesSpec{AUC: 0.75, Accuracy: 0.70, Improvement: anyImprovement, FoldSpread: 0.05, Quality: true}
}

// CrossValidateSpec adds k-fold cross-validation over students to a pipeline.
type CrossValidateSpec struct {
	// Folds is the number of folds. 0 disables cross-validation.
	Folds int `yaml:"folds" json:"folds,omitempty"`
}

// RegisterSpec adds a pipeline's model to the model registry as a new version. See `cohort docs deployment`.
type RegisterSpec struct {
	// Model is the name of the model in the registry. Without it, the model is not registered.
	Model string `yaml:"model" json:"model,omitempty"`
	// Promote promotes the new version to production if it passes the gates.
	Promote bool `yaml:"promote" json:"promote"`
	// Starter keeps the starter model in production until a trained version beats it. Too little data is then no failure,
	// and `gates.auc` and `gates.accuracy` are off by default. See `cohort docs new-course`.
	Starter bool `yaml:"starter,omitempty" json:"starter,omitempty"`
	// Keep is the number of versions, and of newest runs, that the pipeline keeps. Former production versions come first, and then
	// the newest candidates. Retention deletes the other versions and runs after `retention.grace`, unless they are in use. 0 keeps
	// all. If the file has a schedule, the stored schedule's value applies, and backfills and one-off runs do not count. Otherwise
	// the newest run's value applies. See `cohort docs retention`.
	Keep int `yaml:"keep,omitempty" json:"keep,omitempty"`
}
