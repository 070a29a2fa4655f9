package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// This file decides which stored answers an extraction continues. See "Stored answers" in DESIGN.md.

// extractionPrefix begins the Line of a pipeline's set, "extract/NAME", and of its series, "extract/NAME/SETTINGS".
const extractionPrefix = "extract/"

// ExtractionSeries returns the Stage.Line of a job's extractions with the given wire.ExtractSettings.
func ExtractionSeries(jobName string, settings json.RawMessage) string {
	sum := sha256.Sum256(append([]byte{1}, settings...))
	return answerSetLine(jobName) + "/" + hex.EncodeToString(sum[:8])
}

func answerSetLine(pipeline string) string { return extractionPrefix + pipeline }

// pipelineOfAnswers returns the pipeline that a set or a series of extractions belongs to. It returns "" for any other line.
func pipelineOfAnswers(line string) string {
	rest, ok := strings.CutPrefix(line, extractionPrefix)
	if !ok {
		return ""
	}
	pipeline, _, _ := strings.Cut(rest, "/")
	return pipeline
}

// isAnswerSet reports whether a latest result is a pipeline's set of stored answers.
func isAnswerSet(r *wire.LatestResult) bool {
	return len(r.Settings) > 0 && r.Line == answerSetLine(pipelineOfAnswers(r.Line))
}

func (v *View) hasAnswerSets() bool { return v.Level() >= featurelevel.StoredRecords }

// answerSet returns a pipeline's set of stored answers, or nil.
func (v *View) answerSet(pipeline string) *wire.LatestResult {
	if !v.hasAnswerSets() {
		return nil
	}
	return v.latestResult(answerSetLine(pipeline))
}

// HasStoredAnswers reports whether a pipeline has stored answers, or may continue those of the pipeline that feeds its model and course.
func (v *View) HasStoredAnswers(pipeline, model, course string) bool {
	facts := &wire.RunFacts{Model: model, Course: course}
	facts.Pipeline = pipeline
	return v.HasOwnAnswers(pipeline) || v.findFeederAnswers(facts) != nil
}

// HasOwnAnswers reports whether a run of a pipeline has stored answers.
func (v *View) HasOwnAnswers(pipeline string) bool {
	return v.answerSet(pipeline) != nil || v.findNewestSeries(pipeline) != nil
}

// pipelineOf returns the name of the pipeline whose stored answers a job uses.
func pipelineOf(j *wire.Job) string {
	if j.Role == wire.Benchmark {
		return strings.TrimSuffix(j.Name, wire.BenchmarkSuffix)
	}
	return j.Name
}

// usesStoredAnswers reports whether an extraction reads a source for a pipeline. A reproduction reads what its version recorded.
func usesStoredAnswers(s *wire.Stage) bool {
	var set wire.ExtractSettings
	hasSource := json.Unmarshal(s.Settings, &set) == nil && set.Source.Kind != ""
	return s.Line != "" || (hasSource && s.Inputs["recorded"] == "")
}

// accessOf returns what a job's extraction may do with the stored answers.
func (v *View) accessOf(j *wire.Job, s *wire.Stage) feedrule.Access {
	switch {
	case j.ReadOnly:
		return feedrule.ReadsUnlessFresh
	case s.Line == "":
		return feedrule.ReadsOnly
	case j.RegularData || v.IsRegularRun(j):
		return feedrule.ReplacesSet
	}
	return feedrule.ReplacesSeries
}

// describeExtraction collects the records from which a job's extraction may start, except those of other pipelines.
func (v *View) describeExtraction(j *wire.Job, s *wire.Stage) feedrule.Extraction {
	e := feedrule.Extraction{
		Access:      v.accessOf(j, s),
		SubmitIndex: j.Reading.SubmitIndex,
		Fresh:       s.Fresh && s.Inputs[baseInput] == "", // a retry also sets Fresh, but has the input; see keepStoredAnswers
		Set:         v.answerSet(pipelineOf(j)),
		Series:      v.seriesOf(s),
	}
	if e.Set == nil {
		e.Newest = v.findNewestSeries(pipelineOf(j))
	}
	return e
}

// seriesOf returns the latest result of an extraction's series, or nil. A result from before featurelevel.StoredRecords gets the
// stage's settings, which all stages of a series share.
func (v *View) seriesOf(s *wire.Stage) *wire.LatestResult {
	latest := v.latestResult(s.Line)
	if latest == nil || len(latest.Settings) > 0 {
		return latest
	}
	completed := *latest
	completed.Settings = s.Settings
	return &completed
}

// findNewestSeries returns the series of a pipeline's newest job that has one, or nil.
func (v *View) findNewestSeries(pipeline string) *wire.LatestResult {
	_, series := v.findSeries(pipeline, func(*wire.Job) bool { return true })
	return series
}

// findSeries returns the last submitted job of a pipeline that is wanted and whose series has a result, and that result.
func (v *View) findSeries(pipeline string, isWanted func(*wire.Job) bool) (*wire.Job, *wire.LatestResult) {
	if len(v.listSeries(pipeline)) == 0 {
		return nil, nil // without opening the packed jobs
	}
	jobs := v.JobsNamed(nil, pipeline, 0)
	slices.SortStableFunc(jobs, func(a, b *wire.Job) int {
		return cmp.Or(cmp.Compare(b.Reading.SubmitIndex, a.Reading.SubmitIndex), cmp.Compare(b.At, a.At))
	})
	for _, j := range jobs {
		extract, ok := v.Stage(nil, j.ID, extractStage)
		if !ok || !isWanted(j) {
			continue
		}
		if series := v.seriesOf(extract); series != nil {
			return j, series
		}
	}
	return nil, nil
}

// listSeries returns the latest results of a pipeline's series of extractions.
func (v *View) listSeries(pipeline string) (all []*wire.LatestResult) {
	prefix := answerSetLine(pipeline) + "/"
	for latest := range eachRecord[wire.LatestResult](v, tableLatestResults, "id") {
		if strings.HasPrefix(latest.Line, prefix) {
			all = append(all, latest)
		}
	}
	return all
}

// chooseAnswers records in a stage that is ready which stored answers it continues and replaces. They also become its resolved
// base, so that garbage collection and erasure see the stage as their reader.
func (t *tx) chooseAnswers(s *wire.Stage) {
	v := t.view()
	if s.Kind != stagekind.Extract || !v.hasAnswerSets() {
		return
	}
	j := t.job(s.Job)
	t.startRenamedBaseline(j)
	if !usesStoredAnswers(s) {
		return
	}
	e := v.describeExtraction(j, s)
	isDeclined := s.Answers != nil && s.Answers.Declined
	if !isDeclined && e.MayInherit() {
		e.Feeder = v.findFeederAnswers(v.storedFacts(j.ID))
	}
	s.Answers = newAnswerUse(e, answerSetLine(j.Name), s.Line)
	s.Answers.Declined = isDeclined
	s.Resolved = withoutBase(s.Resolved)
	if s.Answers.Stored != nil {
		s.Resolved[baseInput] = s.Answers.Stored.Hash
	}
}

// newAnswerUse applies the rules to an extraction. set and series are the lines of the records that it may replace.
func newAnswerUse(e feedrule.Extraction, set, series string) *wire.AnswerUse {
	use := &wire.AnswerUse{}
	switch {
	case !e.Stores():
		use.Superseded = e.Access.MayStore()
	case e.Access == feedrule.ReplacesSet:
		use.Line = set
	default:
		use.Line = series
	}
	from := e.Start()
	if from == nil {
		return use
	}
	use.From = from.Line
	use.Stored = &wire.StoredExtraction{
		Hash:     from.Outputs["extraction"],
		Settings: from.Settings,
		Lookup:   from.Inputs["lookup"],
		Discard:  e.Discards(),
	}
	if from == e.Feeder {
		use.Stored.Pipeline = pipelineOfAnswers(from.Line)
	} else if use.Line == set {
		use.OmittedJob = from.OmittedJob
	}
	return use
}

// withoutBase returns a copy of a stage's inputs without the base. The copy is never nil, which a snapshot would store differently.
func withoutBase(inputs map[string]string) map[string]string {
	copied := map[string]string{}
	maps.Copy(copied, inputs)
	delete(copied, baseInput)
	return copied
}

// keepStoredAnswers gives a completed extraction a base before it is retried, so that a fresh run discards answers only once.
func (t *tx) keepStoredAnswers(s *wire.Stage) {
	if s.Kind != stagekind.Extract || s.Status != wire.Done || s.Line == "" || t.level() < featurelevel.ChangingTables {
		return
	}
	var set wire.ExtractSettings
	if err := json.Unmarshal(s.Settings, &set); err != nil || !set.Source.KeepsExpiredAnswers() {
		return
	}
	inputs := map[string]string{baseInput: markUnkeyed + "extraction"}
	maps.Copy(inputs, s.Inputs)
	s.Inputs = inputs
}
