package stage

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
	"cohort/dataplane/support/reword"
	"cohort/worker/task"
)

// GateError means that a dataset or a model failed a quality gate. It is not a malfunction, so a retry does not help.
type GateError struct{ Text string }

func (e *GateError) Error() string { return e.Text }

// validateResult is the result of a validation, as JSON.
type validateResult struct {
	OK          bool   `json:"ok"`
	Failure     string `json:"failure,omitempty"`
	Events      int64  `json:"events"`
	Quarantined int64  `json:"quarantined"`
	Rejected    int64  `json:"rejected"`
	Excluded    int64  `json:"excluded,omitempty"` // events on questions that had a wrong answer key
	Dataset     string `json:"dataset,omitempty"`

	Lost *wire.CountedLoss `json:"lost,omitempty"` // see wire.Assignment.LossCheck
}

// validator checks the events of an extraction, and quarantines the events that must not be used for training.
type validator struct {
	env task.Env
	s   wire.ValidateSettings
	// ignoresFileOrder is true if answers with the same time do not keep their file order, as in stage versions before
	// featurelevel.FileOrder.
	ignoresFileOrder bool
	likeWithLike     bool // see quality.Input
	sharedItems      bool // see quality.Input
	in               map[string]string
	extraction       *lake.Extraction // the extraction to check
	check            *quality.Check
	bounds           quality.Bounds    // the time range of the events that this run may use
	excluded         int64             // number of events within the bounds that data.exclude covers
	out              map[string]string // the task's outputs
}

// runValidate checks the events of an extraction, and stores a report and a profile. If all gates pass, it also stores
// the dataset without the quarantined events. Otherwise it returns a *GateError.
func runValidate(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	s, err := settingsOf[wire.ValidateSettings](a.Stage)
	if err != nil {
		return r, err
	}
	v := &validator{
		env: env, s: s, ignoresFileOrder: a.Stage.CodeLevel() < featurelevel.FileOrder, in: a.Stage.Inputs,
		bounds: quality.Bounds{From: s.From, To: s.To}, out: map[string]string{},
		likeWithLike: a.Stage.CodeLevel() >= featurelevel.ChangingCourses,
		sharedItems:  a.Stage.CodeLevel() >= featurelevel.SharedItems,
	}
	r.Outputs = v.out
	if v.extraction, err = lake.ReadExtraction(ctx, env.Blobs, v.in["extraction"]); err != nil {
		return r, err
	}
	if err := v.startCheck(ctx); err != nil {
		return r, err
	}
	report, profile, err := v.checkEvents(ctx)
	if err != nil {
		return r, err
	}
	if a.Stage.Skippable && report.Events < wire.MinTestAnswers { // with so few events, chance would decide the gates
		r.Skip = fmt.Sprintf("too little data (answers: %d); the test set alone needs %d answers", report.Events, wire.MinTestAnswers)
		return r, nil
	}
	if err := v.storeReport(ctx, report, profile); err != nil {
		return r, err
	}
	found := validateResult{
		OK: report.OK, Failure: report.Failure, Events: report.Events, Quarantined: report.QuarantinedEvents(),
		Rejected: v.extraction.Rejected, Excluded: v.excluded,
	}
	if report.OK {
		if r.Dataset, err = v.writeAccepted(ctx, report); err != nil {
			return r, err
		}
		if r.Dataset != nil && a.Level >= featurelevel.StudentSites {
			r.Dataset.Sites = cmp.Or(v.extraction.StudentSites, &dataplane.StudentSites{})
		}
		found.Dataset = v.out["dataset"]
		if found.Lost, err = v.countLoss(ctx, a.LossCheck); err != nil {
			return r, err
		}
	}
	if r.Result, err = encodeResult("validation", found); err != nil {
		return r, err
	}
	return r, v.gateError(report, a.Stage.Job)
}

// gateError returns a *GateError, or nil if the dataset has passed.
func (v *validator) gateError(report *quality.Report, job string) error {
	if report.OK {
		return nil
	}
	text := reword.Stored(report.Err().Error())
	if v.check.SuspectsOtherRecords(report) {
		text += ". If these rows are other events, such as logins, select the answers with data.filter, as in [{column: type, keep: [answer]}]"
	}
	if v.likeWithLike && report.FailedDrift() {
		text += fmt.Sprintf(`. Fix the source or correct the attempts (see "cohort docs monitoring"), or accept this data as the new baseline with "cohort job retry %s --accept-drift"`, job)
	}
	return &GateError{text}
}

// startCheck creates the check, and gives it the rows that the extraction has rejected.
func (v *validator) startCheck(ctx context.Context) (err error) {
	in := quality.Input{Name: v.s.Name, At: v.runTime(), Spec: v.s.Spec, Columns: v.s.Columns, Counts: quality.Counts{
		Rows: v.extraction.Rows, Kept: v.extraction.Kept, Rejected: v.extraction.Rejected, Skipped: v.extraction.Skipped,
	}}
	for _, d := range v.extraction.Dropped {
		in.Counts.Dropped = append(in.Counts.Dropped, quality.Drop{Reason: d.Reason, Rows: d.Rows})
	}
	in.SharedItems = v.sharedItems
	in.FreshAt = v.s.FreshAt
	in.LikeWithLike = v.likeWithLike
	if in.Reference, err = v.readReference(ctx); err != nil {
		return fmt.Errorf("cannot read the profile of the last accepted dataset: %w", err)
	}
	if in.Baseline, err = v.readBaseline(ctx); err != nil {
		return fmt.Errorf("cannot read the last accepted dataset: %w", err)
	}
	if v.check, err = quality.New(in); err != nil {
		return inputf("%v", err)
	}
	return v.visitRejects(ctx, func(r lake.Reject) error { v.check.Reject(r); return nil })
}

// runTime returns the time as of which the data is checked, in Unix milliseconds. It prefers the end of the run's time
// range to the extraction's time, because the extraction may be reused from an earlier run if the source had nothing
// new.
func (v *validator) runTime() int64 {
	if v.s.To != 0 {
		return v.s.To / 1000
	}
	return v.extraction.At
}

// visitRejects calls visit for each row that the extraction has rejected.
func (v *validator) visitRejects(ctx context.Context, visit func(lake.Reject) error) error {
	for _, hash := range v.extraction.Rejects {
		if err := lake.ReadRejects(ctx, v.env.Blobs, hash, visit); err != nil {
			return fmt.Errorf("read rejected rows: %w", err)
		}
	}
	return nil
}

// visitEvents calls visit for each event within the bounds of the run that is not excluded.
func (v *validator) visitEvents(ctx context.Context, message string, visit func(dataplane.Event) error) error {
	n := int64(0)
	v.excluded = 0
	return lake.ReadEvents(ctx, v.env.Blobs, v.extraction.Dataset, func(e dataplane.Event) error {
		n++
		if n%reportRows == 0 {
			v.env.Progress(wire.Progress{Message: message, Done: n, Total: max(n, v.extraction.Kept)})
		}
		if v.bounds.Outside(&e) {
			v.check.OutOfBounds(e.Time)
			return nil
		}
		if v.isExcluded(&e) {
			v.excluded++
			return nil
		}
		return visit(e)
	})
}

// checkEvents checks all events, and logs the report.
func (v *validator) checkEvents(ctx context.Context) (*quality.Report, *quality.Profile, error) {
	if err := v.visitEvents(ctx, "checking", v.check.Event); err != nil {
		return nil, nil, err
	}
	if err := v.bounds.Check(); err != nil {
		return nil, nil, inputf("data.columns.time: column %s: %v", v.s.Columns.Time, err)
	}
	report, profile := v.check.Finish()
	var text bytes.Buffer
	logged := *report
	logged.Rows.Skipped = nil // file names may contain student IDs, and viewers can read logs
	if err := logged.WriteText(&text); err != nil {
		return nil, nil, err
	}
	var lines []string
	for line := range strings.SplitSeq(strings.TrimRight(text.String(), "\n"), "\n") {
		lines = append(lines, line)
	}
	if v.excluded > 0 {
		lines = append(lines, fmt.Sprintf("data.exclude: left out %d events on questions that had a wrong answer key", v.excluded))
	}
	v.env.Progress(wire.Progress{Message: "checked", Done: report.Events, Total: report.Events, Lines: lines})
	return report, profile, nil
}

// storeReport stores the report and the profile as the outputs "report" and "profile".
func (v *validator) storeReport(ctx context.Context, report *quality.Report, profile *quality.Profile) error {
	text, err := report.Encode()
	if err != nil {
		return err
	}
	profileText, err := profile.Encode()
	if err != nil {
		return err
	}
	for name, data := range map[string][]byte{"report": text, "profile": profileText} {
		hash, err := lake.Write(ctx, v.env.Blobs, data)
		if err != nil {
			return fmt.Errorf("write %s: %w", name, err)
		}
		v.out[name] = hash
	}
	return nil
}

// writeAccepted writes the dataset without the quarantined, excluded and out-of-bounds events. If nothing is quarantined or
// excluded and the run has no bounds, it outputs the extracted dataset and returns nil.
func (v *validator) writeAccepted(ctx context.Context, report *quality.Report) (*wire.Dataset, error) {
	quarantined := report.QuarantinedEvents()
	if quarantined+v.extraction.Rejected > 0 {
		if err := v.quarantine(ctx); err != nil {
			return nil, err
		}
	}
	if quarantined == 0 && v.excluded == 0 && v.s.To == 0 && v.s.From == 0 {
		v.out["dataset"] = v.extraction.Dataset
		return nil, nil //nolint:nilnil // the coordinator has a record of the dataset already
	}
	clean := lake.NewEvents()
	filter := v.check.Filter()
	clean.SpillTo(v.env.TempDir)
	defer clean.Close()
	clean.Unplaced = v.ignoresFileOrder
	clean.UnorderedSubmissions = v.extraction.Rules < extractVersionAt(featurelevel.OrderedSubmissions)
	clean.Uncorrected = true // the extraction has already resolved contradictory records of an answer
	err := v.visitEvents(ctx, "separating quarantined events", func(e dataplane.Event) error {
		if keep, _ := filter.Event(e); keep {
			return clean.Add(e)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if clean.Len() == 0 {
		return nil, &GateError{"no events are left to train on"}
	}
	old, err := lake.ReadManifest(ctx, v.env.Blobs, v.extraction.Dataset)
	if err != nil {
		return nil, err
	}
	clean.Groups = old.Groups
	m, id, err := lake.WriteDataset(ctx, v.env.Blobs, clean, old.Mask)
	if err != nil {
		return nil, fmt.Errorf("write dataset: %w", err)
	}
	v.out["dataset"] = id
	return &wire.Dataset{ID: id, Name: v.s.Name, Events: m.Events, Students: m.Students, Skills: int64(len(m.Skills)), Mask: m.Mask}, nil
}

// quarantine stores the rejected rows and the quarantined events, each with its reason.
func (v *validator) quarantine(ctx context.Context) error {
	var all []lake.Reject
	if err := v.visitRejects(ctx, func(r lake.Reject) error { all = append(all, r); return nil }); err != nil {
		return err
	}
	filter := v.check.Filter()
	err := v.visitEvents(ctx, "separating quarantined events", func(e dataplane.Event) error {
		if keep, why := filter.Event(e); !keep {
			all = append(all, why)
		}
		return nil
	})
	if err != nil {
		return err
	}
	v.out["quarantine"], err = lake.WriteRejects(ctx, v.env.Blobs, all)
	return err
}
