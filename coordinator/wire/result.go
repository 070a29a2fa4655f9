package wire

// JobResult is what the stages of a job have reported, merged into one object. Each field is present only if a stage has
// reported it. A custom stage may add further fields.
type JobResult struct {
	ResultSummary

	Dataset    *DatasetResult    `json:"dataset,omitempty"`
	Validation *ValidationResult `json:"validation,omitempty"`
	Data       *ShardResult      `json:"data,omitempty"`
	Features   *FeaturesResult   `json:"features,omitempty"`
	Tune       *Tuned            `json:"tune,omitempty"`
	Cross      *Crossed          `json:"cross,omitempty"`

	Valid        *Measures      `json:"valid,omitempty"`
	Weights      string         `json:"weights_sha256,omitempty"`
	Rate         float64        `json:"answers_per_second,omitempty"`
	Epochs       int            `json:"epochs,omitempty"` // number of epochs that were run
	BestEpoch    int            `json:"best_epoch,omitempty"`
	TrainAnswers int64          `json:"train_answers,omitempty"`
	ValidAnswers int64          `json:"valid_answers,omitempty"`
	Skills       int            `json:"skills,omitempty"`
	Batch        int            `json:"batch,omitempty"`
	LearningRate float64        `json:"learning_rate,omitempty"` // before any warm-up or decay
	Mastered     *MasteryResult `json:"mastered,omitempty"`

	// BySkill measures the test answers when the model sees only their skills, and not their items.
	BySkill       *Measures      `json:"test_by_skill,omitempty"`
	StudentGroups []StudentGroup `json:"student_groups,omitempty"`
	Cut           *TimeCut       `json:"cut,omitempty"` // set for a split by time
	// NewSkillAnswers is, for a split by time, the number of test answers whose skill does not occur before the cutoff.
	NewSkillAnswers int64 `json:"new_skill_answers,omitempty"`

	Evaluation *Evaluation       `json:"evaluation,omitempty"` // comparison with the production model
	Starter    *StarterStatus    `json:"starter,omitempty"`
	Scores     *ScoreSummary     `json:"scores,omitempty"`
	Reproduced *ReproducedResult `json:"reproduced,omitempty"`
}

// ResultSummary is the small part of a JobResult that says how a job has ended.
type ResultSummary struct {
	Kind      string              `json:"kind,omitempty"` // model kind; absent for dkt
	Test      *Measures           `json:"test,omitempty"`
	Baselines map[string]Measures `json:"baselines,omitempty"` // by name: logistic, skill_mean or starter
	Warnings  []string            `json:"warnings,omitempty"`  // the warnings about the data are in the dataset
	// ChangedSettings lists the settings in which the job file differs from the model's defaults. It is set only if the
	// model is no better than the logistic regression.
	ChangedSettings []string `json:"changed_settings,omitempty"`
	Skipped         string   `json:"skipped,omitempty"` // why a pipeline has trained no model

	Model     string `json:"model,omitempty"`     // name of the registered model
	Version   int    `json:"version,omitempty"`   // number of the registered version
	Promoted  *bool  `json:"promoted,omitempty"`  // absent if the job has not requested a promotion
	Why       string `json:"why,omitempty"`       // why the version was or was not promoted
	Postponed bool   `json:"postponed,omitempty"` // the promotion is left to a later run
	OlderRun  bool   `json:"older_run,omitempty"` // a later run has already released its version
}

// ImportResult describes the dataset that an import or an extraction has stored.
type ImportResult struct {
	ID       string        `json:"id"`
	Events   int64         `json:"events"`
	Students int64         `json:"students"`
	Skills   int           `json:"skills"`
	Rows     int64         `json:"rows"`
	Dropped  []DroppedRows `json:"dropped,omitempty"` // counts of the rows that were skipped, by reason

	ReadAs []string `json:"read_as,omitempty"` // the detected formats of the file
	From   string   `json:"from,omitempty"`    // time of the first event; empty if times only give an order
	To     string   `json:"to,omitempty"`      // time of the last event
	// Answers can be less than Events, because an answer has an event for each of its skills.
	Answers int64   `json:"answers,omitempty"`
	Right   float64 `json:"right,omitempty"` // fraction of the answers that are correct
	// Corrected counts the answers whose skills, outcome, item or student a newer record has changed in this run.
	Corrected int64 `json:"corrected,omitempty"`

	LeftOut  []LeftOut `json:"left_out,omitempty"` // the files, rows and events that were omitted from the dataset
	Warnings []string  `json:"warnings,omitempty"`
}

// DroppedRows counts the rows that an import has skipped for one reason.
type DroppedRows struct {
	Reason string `json:"reason"`
	Rows   int64  `json:"rows"`
	At     string `json:"at,omitempty"` // location of the first such row
}

// DatasetResult describes a job's dataset. An import reports none of the fields read, rejected, gap, lost and stored.
type DatasetResult struct {
	ImportResult
	Read     int64 `json:"read,omitempty"` // rows read by this extraction, without those of earlier extractions
	Rejected int64 `json:"rejected,omitempty"`
	Gap      int64 `json:"gap,omitempty"`    // records that expired in the source before they were read
	Lost     int64 `json:"lost,omitempty"`   // answers of the job's previous dataset that this dataset lacks
	Stored   bool  `json:"stored,omitempty"` // the source was not read; the dataset was stored earlier
}

// ValidationResult is the outcome of the checks of a dataset.
type ValidationResult struct {
	OK          bool   `json:"ok"`
	Failure     string `json:"failure,omitempty"`
	Events      int64  `json:"events"`
	Quarantined int64  `json:"quarantined"`
	Rejected    int64  `json:"rejected"`
	Excluded    int64  `json:"excluded,omitempty"` // events on questions that had a wrong answer key
	Dataset     string `json:"dataset,omitempty"`
	// Unusable counts the rejected rows and the rows without a skill, within the time range. Older results lack it.
	Unusable *int64 `json:"unusable,omitempty"`

	Lost *CountedLoss `json:"lost,omitempty"` // the answers of the production model's dataset that this dataset lacks
}

// ShardResult describes the data that a job has prepared for training.
type ShardResult struct {
	Students int64 `json:"students"`
	Answers  int64 `json:"answers"`
	Skills   int   `json:"skills"`
	Shards   int   `json:"shards"`
}

// FeaturesResult describes the feature set that a job has computed.
type FeaturesResult struct {
	ID       string `json:"id"`
	Events   int64  `json:"events"` // number of events before the cutoff time
	Students int64  `json:"students"`
	Items    int64  `json:"items"`
	Skills   int    `json:"skills"`
	Rows     int64  `json:"rows"` // total rows of all tables
	Cut      int64  `json:"cut,omitempty"`
	Clock    bool   `json:"clock"` // false if times only order the answers; features that need real dates are then missing
	Kept     int64  `json:"kept"`  // number of students whose rows were reused from the earlier set

	Fit      DifficultyFit `json:"fit"`
	SplitCut *TimeCut      `json:"split_cut,omitempty"` // set for a split by time
}

// DifficultyFit describes the fit of the item difficulties of a feature set.
type DifficultyFit struct {
	Students       int     `json:"students"`
	Items          int     `json:"items"`
	Answers        int     `json:"answers"`
	AbilitySD      float64 `json:"ability_sd"`
	DifficultyMean float64 `json:"difficulty_mean"`
	DifficultySD   float64 `json:"difficulty_sd"`
	Iterations     int     `json:"iterations"`
	Converged      bool    `json:"converged"`
}

// ReproducedResult has the hashes that a reproduction has found equal to those of the model.
type ReproducedResult struct {
	Dataset string `json:"dataset,omitempty"`
	Weights string `json:"weights_sha256,omitempty"`
}
