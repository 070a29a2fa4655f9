package stage

import (
	"context"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/quality"
	"cohort/dataplane/storage/secret"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/worker/task"
)

// reportRows is the number of rows between two progress reports.
const reportRows = 20_000

// importResult is the result of an import, as JSON.
type importResult struct {
	ID       string       `json:"id"`
	Events   int64        `json:"events"`
	Students int64        `json:"students"`
	Skills   int          `json:"skills"`
	Rows     int64        `json:"rows"`
	Dropped  []table.Drop `json:"dropped,omitempty"` // counts of the rows that were skipped, by reason

	ReadAs []string `json:"read_as,omitempty"` // the detected formats of the file
	From   string   `json:"from,omitempty"`    // time of the first event; empty if times only give an order
	To     string   `json:"to,omitempty"`      // time of the last event
	// Answers can be less than Events, because an answer has an event for each of its skills.
	Answers int64   `json:"answers,omitempty"`
	Right   float64 `json:"right,omitempty"` // fraction of the answers that are correct
	// Corrected counts the answers whose skills, outcome or student a newer record has changed in this run.
	Corrected int64 `json:"corrected,omitempty"`

	LeftOut  []wire.LeftOut `json:"left_out,omitempty"` // the files, rows and events that were omitted from the dataset
	Warnings []string       `json:"warnings,omitempty"`
}

// importer reads a client's files into the lake, with student IDs masked.
type importer struct {
	env              task.Env
	s                wire.ImportSettings
	in               map[string]string
	mask             *mask.Masker
	redactor         *mask.Redactor // removes the IDs of erased students; nil below featurelevel.Safeguards
	folds            *lake.Folds    // nil without a fold file
	rules            schema.Rules
	from, to         int64 // earliest and latest event times, in microseconds
	ignoresFileOrder bool  // true if answers with the same time do not keep their file order; see featurelevel.FileOrder

	fixedColumns bool // true if the source is the attempt log, whose column mapping is fixed and needs no warnings

	firstSkillNames bool // see table.Mapper.FirstSkillNames
	optionalDetails bool // see table.Mapper.OptionalDetails
	isIncrement     bool // true if only the new rows of a source are read

	revised revisionFindings

	times            *quality.TimeCheck // detects implausible event times; see readEvents
	implausibleTimes []wire.LeftOut     // counts of the events that were dropped for implausible times
}

// runImport reads a client's file and stores it as a dataset.
func runImport(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
	if readsCleaned(a) {
		return passOnCleaned(ctx, env, a)
	}
	i, err := newImporter(env, a)
	if err != nil {
		return wire.TaskResult{}, err
	}
	return i.run(ctx, a)
}

func newImporter(env task.Env, a wire.Assignment) (*importer, error) {
	s, err := settingsOf[wire.ImportSettings](a.Stage)
	if err != nil {
		return nil, err
	}
	i := &importer{env: env, s: s, in: a.Stage.Inputs, ignoresFileOrder: a.Stage.CodeLevel() < featurelevel.FileOrder, rules: schema.Rules(a.Stage.CodeLevel())}
	return i, nil
}

func (i *importer) run(ctx context.Context, a wire.Assignment) (r wire.TaskResult, err error) {
	env := i.env
	s := i.s
	if err := i.prepareMask(ctx, a.Level); err != nil {
		return r, err
	}
	defer i.redact(&r, &err)
	i.mask.Unseen = i.rules.Before(schema.TimeRules)
	r.Outputs = map[string]string{}
	if err := i.readFolds(ctx, r.Outputs); err != nil {
		return r, err
	}
	if i.times, err = quality.NewTimeCheck(a.At); err != nil {
		return r, err
	}
	events, read, err := i.readEvents(ctx)
	if err != nil {
		return r, err
	}
	defer events.Close()
	if hasRevisions(s.Columns, a.Level) {
		if events, err = i.applyRevisions(ctx, events); err != nil {
			return r, err
		}
		defer events.Close()
	}
	if err := refuseLostSkills(i.revised.Narrowed, i.revised.events, "remove the older rows from the file"); err != nil {
		return r, err
	}
	stats := read.Stats
	env.Progress(wire.Progress{Message: "writing the dataset", Done: stats.Rows, Total: stats.Rows})
	events = events.JoinNumbers()
	m, id, err := lake.WriteDataset(ctx, env.Blobs, events, i.mask.Fingerprint())
	if err != nil {
		return r, fmt.Errorf("write dataset: %w", err)
	}
	if err := i.checkSkillLists(i.s.File, m.Skills); err != nil {
		return r, err
	}
	found := events.Found()
	repeats, err := i.findRepeats(ctx, events)
	if err != nil {
		return r, err
	}
	written := describeWritten(events, m, id)
	retries, err := i.checkHistories(ctx, written.students, false)
	if err != nil {
		return r, err
	}
	warnings := slices.Concat(datasetWarnings(found), retries, i.revised.warnings())
	if w := i.times.Warning(); w != "" {
		warnings = append(warnings, w)
	}
	for _, w := range warnings {
		env.Logger.Warn(w) //nolint:sloglint // the result has the same text
	}
	warnings = append(warnings, i.checkPlausibility(read, written)...)
	warnings = append(warnings, warnOfUnmatchedFilters(read, nil)...)
	warnings = append(warnings, warnOfSharedAccounts(read)...)
	r.Outputs["dataset"] = id
	r.Dataset = &wire.Dataset{
		ID: id, Name: s.Name, Events: m.Events, Students: m.Students, Skills: int64(len(m.Skills)), Mask: m.Mask,
		Sites: studentSites(read, a.Level),
	}
	r.Result, err = encodeResult("dataset", importResult{
		ID: id, Events: m.Events, Students: m.Students, Skills: len(m.Skills), Rows: stats.Rows, Dropped: stats.Dropped,
		ReadAs: read.Forms(), From: formatTimestamp(i.from), To: formatTimestamp(i.to), Answers: found.Answers, Right: float64(found.Right) / float64(found.Answers),
		Corrected: i.revised.changed(), Warnings: warnings,
		LeftOut: slices.Concat(
			omittedFiles(stats.Skipped), omittedRows(addCounts(nil, stats.Dropped), 0, nil), i.implausibleTimes, repeats, i.revised.leftOut(),
		),
	})
	env.Logger.Info("imported", "file", s.File, "rows", stats.Rows, "events", m.Events, "students", m.Students,
		"skills", len(m.Skills), "dataset", id)
	return r, err
}

// prepareMask resolves the mask key on this worker, and loads the erased students. It warns if the job sets no key,
// because the default key is public and lets anyone guess the students behind masked IDs.
func (i *importer) prepareMask(ctx context.Context, level int) error {
	key, named, err := mask.ResolveKey(i.s.MaskKey)
	if err != nil {
		return secret.InputError("job file: mask key", err)
	}
	if !named {
		i.env.Logger.Warn("student ids are masked with the default key, which is public: set mask.key to env:NAME, file:PATH or vault:PATH#FIELD for real data")
	}
	i.mask = mask.New(key)
	if i.env.Forgotten != nil {
		i.mask.Forgotten, err = i.env.Forgotten(ctx)
	}
	if i.mask.Forgotten != nil && level >= featurelevel.Safeguards {
		i.redactor = mask.NewRedactor(i.mask.Forgotten.Has)
	}
	return err
}

// readFolds reads the client's fold file, if there is one, and stores it as the output "folds".
func (i *importer) readFolds(ctx context.Context, outputs map[string]string) error {
	hash := i.in["folds"]
	if hash == "" {
		return nil
	}
	i.env.Progress(wire.Progress{Message: "reading " + i.s.FoldFile})
	var err error
	i.folds, err = table.ReadFolds(ctx, i.file(i.s.FoldFile, hash), table.FoldOptions{
		Student: i.s.FoldStudent, Column: i.s.FoldColumn, Mask: i.mask, Missing: i.s.Columns.Missing,
	})
	if err != nil {
		return err
	}
	outputs["folds"], err = lake.WriteFolds(ctx, i.env.Blobs, i.folds)
	if err != nil {
		return fmt.Errorf("write folds: %w", err)
	}
	return nil
}
