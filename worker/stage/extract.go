package stage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/source"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/worker/task"
	"cohort/worker/team"
)

// extractResult is the result of an extraction, as JSON.
type extractResult struct {
	importResult
	Read     int64 `json:"read"` // rows read by this extraction, without those of earlier extractions
	Rejected int64 `json:"rejected"`
	Gap      int64 `json:"gap,omitempty"`    // see lake.Extraction.Gap
	Lost     int64 `json:"lost,omitempty"`   // answers of the job's previous dataset that this dataset lacks
	Stored   bool  `json:"stored,omitempty"` // the source was not read; the dataset was stored earlier
}

// extractor reads a source into the lake, and masks student IDs. A lake.Plan fixes which rows it reads, so that all
// attempts of a task read the same rows.
type extractor struct {
	importer
	a            wire.Assignment
	mode         readMode
	source       jobfile.SourceSpec
	course       dataplane.CourseFilter
	events       *lake.Events
	rejects      []lake.Reject
	read         *table.Reader
	history      *table.Reader // reads the history file, which holds answers from before the attempt log; nil if there is none
	hiddenRows   string        // the warning of a source.RowHider
	joiner       historyJoiner
	made         lake.Extraction
	warnings     []string // from the source
	leader       *team.Leader
	update       *datasetUpdate         // nil unless the extraction is an increment; x.events then has only the new events
	earlierSites dataplane.StudentSites // of the extraction that this extraction continues
	earlierAdded *lake.AddedSkills      // of the same extraction
	// The following fields are set only when reproducing an earlier ("recorded") extraction.
	recordedDataset string   // ID of the recorded extraction's dataset
	recordedRejects []string // hashes of the recorded extraction's rejects
}

// runExtract reads the new events of a source. It stores them in one dataset with the events of the previous
// extraction, if it continues one.
func runExtract(ctx context.Context, env task.Env, a wire.Assignment, mode readMode, l *team.Leader) (r wire.TaskResult, err error) {
	s, err := settingsOf[wire.ExtractSettings](a.Stage)
	if err != nil {
		return r, err
	}
	x := &extractor{
		importer: importer{
			env: env, s: s.ImportSettings, in: a.Stage.Inputs, ignoresFileOrder: a.Stage.CodeLevel() < featurelevel.FileOrder,
			fixedColumns:    s.Source.Kind == settings.Attempts && a.Stage.Inputs["events"] == "" && !readsCleaned(a),
			optionalDetails: s.Source.Kind == "lake",
		},
		a: a, mode: mode, leader: l, source: s.Source, course: s.Attempts, events: lake.NewEvents(),
		made: lake.Extraction{FirstTry: s.Columns.FirstTry.Value, Options: uint8(s.Columns.Options.Value)},
	}
	x.events.SpillTo(env.TempDir)
	defer func() { x.events.Close() }() // reviseRecords replaces the collection
	x.events.Unplaced = x.ignoresFileOrder
	x.events.Groups = s.Columns.Groups
	if err := x.prepareMask(ctx, a.Level); err != nil {
		return r, err
	}
	defer x.redact(&r, &err)
	defer x.reportHiddenRows(&r, &err)
	if err := x.resolveRules(ctx); err != nil {
		return r, err
	}
	x.mask.Unseen = x.made.MasksUnseen()
	x.events.Uncorrected = x.isUncorrected()
	x.events.UnorderedSubmissions = x.rules.Before(featurelevel.OrderedSubmissions)
	x.events.FoldsCorrections = x.made.FoldsCorrections
	if err := x.chooseRevisions(ctx, s); err != nil {
		return r, err
	}
	x.events.CountsAddedSkills = x.countsAddedSkills()
	bounds, err := boundsOf(s.Source)
	if err != nil {
		return r, err
	}
	r.Outputs = map[string]string{}
	if err := x.readFolds(ctx, r.Outputs); err != nil {
		return r, err
	}
	x.read = &table.Reader{
		Mapper:    table.NewMapper(s.Columns, x.mask, bounds),
		Emit:      x.events.Add,
		BeginFile: x.events.BeginFile,
		Reject: func(j lake.Reject) error {
			j.At = x.redactor.Place(j.At)
			x.rejects = append(x.rejects, j)
			return nil
		},
		Rows: func(rows int64) {
			env.Progress(wire.Progress{Message: "reading " + x.name(), Done: rows})
		},
	}
	if err := x.configureReader(ctx, x.read); err != nil {
		return r, err
	}
	x.read.CompactDates = x.made.CompactDates
	if x.hasHistory() {
		x.separateHistory(bounds)
	}
	if err := x.readAll(ctx); err != nil {
		return x.fallBackToStored(ctx, err)
	}
	if err := x.updateStored(ctx); err != nil {
		return r, err
	}
	if err := x.reviseRecords(ctx); err != nil {
		return r, err
	}
	if a.Stage.Skippable && x.isEmpty() {
		return wire.TaskResult{Skip: "too little data: " + x.describeEmpty()}, nil
	}
	if err := x.finish(ctx, &r); err != nil {
		return r, err
	}
	return r, x.describeChanges(ctx, &r)
}

// boundsOf returns the time bounds that a source has in the job file.
func boundsOf(s jobfile.SourceSpec) (b table.Bounds, err error) {
	b.From, err = parseBound(s.From)
	if err != nil {
		return b, err
	}
	b.To, err = parseBound(s.To)
	return b, err
}

// parseBound returns a time bound in Unix microseconds, or 0 if text is empty.
func parseBound(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	t, err := jobfile.ParseBound(text)
	if err != nil {
		return 0, inputf("source: %v", err)
	}
	return t.UnixMicro(), nil
}

// name returns the source's name for messages.
func (x *extractor) name() string {
	if x.source.Kind == "" {
		return x.s.File
	}
	if x.course.Course != "" {
		return x.source.String() + " of course " + x.course.Course
	}
	return x.source.String()
}

// readAll reads the uploaded file or, for other sources, the rows that the plan selects.
func (x *extractor) readAll(ctx context.Context) error {
	recorded, err := x.recordedPlans(ctx)
	if err != nil {
		return err
	}
	if x.source.Kind == "" {
		return x.readFile(ctx)
	}
	src, err := source.Open(ctx, x.source, source.Cluster{
		RecordsGaps: x.recordsGaps(), ReadsChanges: x.a.Level >= featurelevel.UniformSources,
		Blobs: x.env.Blobs, Attempts: x.env.Attempts, Course: x.course, Earlier: x.ignoresFileOrder, Redactor: x.redactor, Mapper: x.read.Mapper,
		WatchValues: x.a.Stage.CodeLevel() >= featurelevel.CheckedExports, BeforeAttempt: x.joiner.noteAttempt,
		RowsMayChange: rowsMayChange(x.source, x.a.Level), RecordsRowSecurity: x.a.Level >= featurelevel.UniformSources,
	})
	if err != nil {
		return err
	}
	defer src.Close() //nolint:errcheck // nothing is written to it
	if len(recorded) > 0 {
		if err := x.findHiddenRows(ctx, src); err != nil {
			return err
		}
		x.env.Progress(wire.Progress{Message: "reading " + x.name() + " again"})
		return x.readPlans(ctx, src, recorded...)
	}
	plan, err := x.committedPlan(ctx, src)
	if err != nil {
		return err
	}
	if err := x.findHiddenRows(ctx, src); err != nil {
		return err
	}
	if x.keepsAnswers() && x.made.Plan == x.a.Last {
		return errNothingNew
	}
	if err := x.detectCompactDates(ctx, src, plan); err != nil {
		return err
	}
	x.warnOfRetention(ctx, src)
	if plan.Base != "" {
		if err := x.continueFrom(ctx, src, plan); err != nil {
			return err
		}
	}
	x.env.Progress(wire.Progress{Message: "reading " + x.name()})
	return x.readPlans(ctx, src, plan)
}

// detectCompactDates decides whether the times of a table or topic are dates such as 20240331, unless the extraction has
// inherited that decision. Each file of a lake decides for itself.
func (x *extractor) detectCompactDates(ctx context.Context, src source.Source, plan *lake.Plan) (err error) {
	_, hasFiles := src.(source.FileSource)
	if hasFiles || x.source.Kind == settings.Attempts || x.in["base"] != "" {
		return nil
	}
	x.made.CompactDates, err = x.read.HasCompactDates(func(r *table.Reader) error { return src.Read(ctx, plan.Source, r) })
	x.read.CompactDates = x.made.CompactDates
	return err
}

// readPlans reads the rows that plans select, in their order.
func (x *extractor) readPlans(ctx context.Context, src source.Source, plans ...*lake.Plan) error {
	read := func(to *table.Reader) error {
		for _, p := range plans { // call Resolve once per plan, as the original runs did, so that the events are the same
			if err := to.Resolve(func(r *table.Reader) error { return src.Read(ctx, p.Source, r) }); err != nil {
				return err
			}
		}
		return nil
	}
	switch {
	case x.history == nil:
		return read(x.read)
	case x.made.JoinsByIdentity:
		return x.readAndJoin(ctx, read)
	}
	return x.readUntilFirstAttempts(ctx, read)
}

// readFile reads the client's file. If there is a fold table, a student without a fold is an error, because the student
// cannot be assigned to a part of the split.
func (x *extractor) readFile(ctx context.Context) error {
	missing := map[string]bool{}
	if x.folds != nil {
		x.read.Emit = func(e dataplane.Event) error {
			if _, ok := x.folds.Fold(e.Student); !ok {
				missing[e.Student] = true
			}
			return x.events.Add(e)
		}
	}
	if err := x.readEventsFile(ctx, x.read); err != nil {
		return err
	}
	if len(missing) > 0 {
		return x.unknownStudents(ctx, missing)
	}
	return nil
}

// continueFrom takes over the counts of the extraction that a plan continues, and prepares to keep its events.
func (x *extractor) continueFrom(ctx context.Context, src source.Source, plan *lake.Plan) error {
	b, err := x.inherit(ctx, plan.Base)
	if err != nil {
		return err
	}
	if s, ok := src.(source.PauseChecker); ok {
		x.warnings = append(x.warnings, s.WarnOfPause(ctx, time.UnixMilli(plan.At).Sub(time.UnixMilli(b.At)))...)
	}
	x.recordGap(b, plan)
	if plan.Rereads {
		return x.retainMissing(ctx, src, plan, b)
	}
	x.isIncrement = true
	x.made.Rows = b.Rows
	x.made.Kept = b.Kept
	x.made.Rejected = b.Rejected
	x.made.Dropped = b.Dropped
	x.made.Rejects = b.Rejects
	if b.RevisedBy == x.made.RevisedBy {
		x.made.Moved = b.Moved
		x.made.Narrowed = b.Narrowed
	}
	x.update, err = x.newDatasetUpdate(ctx, b)
	return err
}

// inherit reads an earlier extraction whose events will be reused, and takes over its skill names and sites.
func (x *extractor) inherit(ctx context.Context, hash string) (*lake.Extraction, error) {
	b, err := lake.ReadExtraction(ctx, x.env.Blobs, hash)
	if err != nil {
		return nil, err
	}
	m, err := lake.ReadManifest(ctx, x.env.Blobs, b.Dataset)
	if err != nil {
		return nil, err
	}
	if m.Mask != x.mask.Fingerprint() {
		return nil, inputf("mask key %s differs from the key used when the source was last read: to read the whole source again, set fresh: true", cmp.Or(x.s.MaskKey, "(none)"))
	}
	x.made.SkillNames = b.SkillNames
	x.made.Sites = b.Sites
	x.earlierAdded = b.AddedSkills
	x.earlierSites = *cmp.Or(b.StudentSites, &dataplane.StudentSites{Incomplete: true})
	return b, nil
}

// finish writes the dataset, the rejected rows and the extraction's manifest, and sets the task's
// result.
func (x *extractor) finish(ctx context.Context, r *wire.TaskResult) error {
	x.countHistory()
	read := x.read.Stats
	surveyed := cmp.Or(x.history, x.read)
	if !x.hasEvents() {
		return &dataplane.InputError{File: x.name(), Text: explainNoEvents(surveyed)}
	}
	x.env.Progress(wire.Progress{Message: "writing the dataset", Done: read.Rows, Total: read.Rows})
	written, err := x.writeDataset(ctx)
	if err != nil {
		return fmt.Errorf("write dataset: %w", err)
	}
	m, id := written.manifest, written.id
	if err := x.checkSkillLists(x.name(), m.Skills); err != nil {
		return err
	}
	if err := x.checkLostSkills(ctx, m); err != nil {
		return err
	}
	x.warnings = append(x.warnings, x.revised.warnings()...)
	if x.countsAddedSkills() {
		x.made.AddedSkills = sumAddedSkills(x.earlierAdded, written.found.AddedSkills, read.Kept, x.isIncrement)
	}
	retries, err := x.checkHistories(ctx, written.students, x.source.Kind == settings.Attempts)
	if err != nil {
		return err
	}
	x.warnings = append(x.warnings, retries...)
	if len(x.rejects) > 0 {
		hash, err := lake.WriteRejects(ctx, x.env.Blobs, x.rejects)
		if err != nil {
			return fmt.Errorf("write rejects: %w", err)
		}
		x.made.Rejects = append(slices.Clone(x.made.Rejects), hash)
	}
	e := &x.made
	e.Dataset = id
	e.Columns = columnNames(x.read.Columns())
	e.Rows += read.Rows
	e.Kept += read.Kept
	e.Rejected += read.Rejected
	e.Dropped = addCounts(e.Dropped, read.Dropped)
	e.Skipped = read.Skipped
	if names := surveyed.SkillNames(); e.SkillNames == nil {
		e.SkillNames = names
	} else {
		maps.Copy(e.SkillNames, names)
	}
	x.recordSites(surveyed)
	sites := x.recordStudentSites(surveyed)
	lake.RedactExtraction(x.redactor, e)
	r.Outputs["dataset"] = id
	if r.Outputs["extraction"], err = lake.WriteExtraction(ctx, x.env.Blobs, e); err != nil {
		return fmt.Errorf("write extraction: %w", err)
	}
	r.Dataset = &wire.Dataset{ID: id, Name: x.s.Name, Events: m.Events, Students: m.Students, Skills: int64(len(m.Skills)), Mask: m.Mask, Sites: sites}
	r.Result, err = encodeResult("dataset", extractResult{
		importResult: importResult{
			ID: id, Events: m.Events, Students: m.Students, Skills: len(m.Skills), Rows: e.Rows, Dropped: read.Dropped, ReadAs: surveyed.Forms(),
			Corrected: x.revised.changed(),
			LeftOut:   append(omittedFiles(e.Skipped), omittedRows(e.Dropped, e.Rejected, x.firstReject())...),
			Warnings: slices.Concat(
				x.checkPlausibility(surveyed, written), x.warnOfRowSelection(), warnOfTombstones(e.Dropped), x.warnOfOverlap(), x.warnings,
			),
		},
		Read: read.Rows, Rejected: e.Rejected, Gap: e.Gap,
	})
	x.env.Logger.Info("extracted", "rows", read.Rows, "rejected", read.Rejected, "events", m.Events,
		"students", m.Students, "skills", len(m.Skills), "dataset", id)
	return err
}

// firstReject returns this extraction's first rejected row, or nil.
func (x *extractor) firstReject() *lake.Reject {
	if len(x.rejects) == 0 {
		return nil
	}
	return &x.rejects[0]
}

// writeDataset stores the events, after JoinNumbers has merged names such as 31.0 and 31. If that changes any name and
// the source is not an uploaded file, it also stores a dataset with the original names, from which a later extraction
// continues.
func (x *extractor) writeDataset(ctx context.Context) (d writtenDataset, err error) {
	if x.update != nil {
		return x.writeUpdated(ctx)
	}
	written := x.events
	x.events = written.JoinNumbers()
	if x.events != written && x.source.Kind != "" && x.made.Written == "" {
		if _, x.made.Written, err = lake.WriteDataset(ctx, x.env.Blobs, written, x.mask.Fingerprint()); err != nil {
			return d, err
		}
	}
	m, id, err := lake.WriteDataset(ctx, x.env.Blobs, x.events, x.mask.Fingerprint())
	return describeWritten(x.events, m, id), err
}

// columnNames returns the column names by field, without trailing unmapped fields. It always includes the fields before
// schema.FieldKey, because releases below feature level 7 expect all of them.
func columnNames(names [schema.NumFields]string) []string {
	n := schema.NumFields
	for n > schema.FieldKey && names[n-1] == "" {
		n--
	}
	return names[:n]
}

// addCounts merges two lists of row counts, and adds up the counts that have the same reason.
func addCounts(all []lake.Count, more []table.Drop) []lake.Count {
	sum := slices.Clone(all)
	for _, d := range more {
		k, found := slices.BinarySearchFunc(sum, d.Reason,
			func(c lake.Count, reason string) int { return strings.Compare(c.Reason, reason) })
		if !found {
			sum = slices.Insert(sum, k, lake.Count{Reason: d.Reason, At: d.At})
		}
		sum[k].Rows += d.Rows
	}
	return sum
}
