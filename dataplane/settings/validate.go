package settings

// Validate sets the data quality checks of a pipeline. A threshold of 0 disables its check.
type Validate struct {
	// Completeness is the minimum fraction of rows that are valid events.
	Completeness float64 `yaml:"completeness" json:"completeness"`
	// Nulls is the maximum fraction of empty values in each of the columns student, skill, correct, time, item, id and
	// elapsed. An optional column that is entirely empty passes.
	Nulls float64 `yaml:"nulls" json:"nulls"`
	// Duplicates is the maximum fraction of events that duplicate another event.
	Duplicates float64 `yaml:"duplicates" json:"duplicates"`
	// Freshness is the maximum age of the newest event, such as `48h`. Without it, the age is not checked.
	Freshness string `yaml:"freshness" json:"freshness"`
	// Skew is the tolerated clock skew. An event is quarantined if its timestamp is later than the time of the run plus this
	// duration.
	Skew string `yaml:"skew" json:"skew"`
	// MinClass is the minimum fraction of the rarer outcome, correct or incorrect (class balance).
	MinClass float64 `yaml:"min_class" json:"min_class"`
	// MinEvents is the minimum number of events.
	MinEvents int64 `yaml:"min_events" json:"min_events"`
	// Drift enables data drift detection. The data is compared with the last accepted dataset. A run stops for signs
	// of a broken export: rewritten, inverted or constant outcomes, other skill IDs for known items, or other time units.
	// It also stops if at least 200 rows are new, and the invalid rows and rows without a skill are over half of them, and over twice
	// what `nulls` and `completeness` allow. A value of 0 for either key disables this sign. A run that adds mostly usable rows passes.
	// A run also stops if at least 200, and over half, of the added events are further copies of accepted events. With `mode: full`,
	// it stops if the same source has lost over a tenth of both its rows and its answers, or has lost 200 rows and ends earlier.
	// A changed mix of skills or activity is only reported, with the population stability index (PSI) and the
	// Kolmogorov-Smirnov test. `cohort job retry JOB --accept-drift` makes a stopped run's data the new baseline.
	Drift bool `yaml:"drift" json:"drift"`
}

// DefaultValidate returns the default thresholds that a dataset must meet to be used for training.
func DefaultValidate() Validate {
	return Validate{Completeness: 0.95, Nulls: 0.05, Duplicates: 0.05, Skew: "1h", MinClass: 0.01, Drift: true}
}
