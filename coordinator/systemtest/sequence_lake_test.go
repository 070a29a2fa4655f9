package systemtest

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/tiertest"
)

// The operations in this file edit and run a pipeline whose source deletes old files, so the pipeline has the only copy of its
// answers. They ignore the step's course. Each operation compares the dataset of its run with lakeLedger.

const lakeModel = "greek"

// lakePipeline takes the name, the directory, the pattern, further columns, the filter and the minimum AUC.
const lakePipeline = `name: %s
kind: pipeline
course: ` + lakeModel + `
schedule: {cron: "0 3 1 12 *"}
source: {kind: lake, lake: {url: %q, pattern: %q}}
data:
  columns: {id: answer, student: learner, item: question, skill: topic, correct: right, time: at, time_unit: us, updated: revision%s}
  filter: [%s]
validate: {drift: false}
features: {skip: true}
model: {kind: rekt, hidden: 32}
train: {workers: 1, epochs: 1}
gates: {auc: %s, accuracy: 0, improvement: 0}
register: {model: ` + lakeModel + `, promote: true}
deploy: {replicas: 1, error_rate: 0, p99_ms: 0, calibration: 0}
`

// lakeOperations lists the operations of generateLakeSequence. A repeated name is more frequent.
var lakeOperations = []string{
	"lake-week", "lake-week", "lake-week", "lake-filter", "lake-filter", "lake-fresh", "lake-key", "lake-experiment", "lake-experiment",
	"lake-retry", "lake-retry", "lake-rename", "lake-race", "lake-erase", "lake-attempt", "lake-release", "lake-research", "gc", "restart",
}

const lakeSequenceLength = 20

func generateLakeSequence(seed uint64, length int) userSteps {
	g := sequenceGenerator{chance: rand.New(rand.NewPCG(seed, 8))}
	g.add("lake-week", exportedCourse)
	for range length {
		g.add(g.oneOf(lakeOperations...), exportedCourse)
	}
	return g.steps
}

func TestSequences_KeepStoredAnswers(t *testing.T) {
	t.Parallel()
	tiertest.SkipRepetition(t, "TestSequences_KeepInvariantsInRegressionCases")
	skipInLightRace(t)
	testSeeds(t, sequenceSeeds, func(seed uint64) userSteps { return generateLakeSequence(seed, lakeSequenceLength) })
}

func (l *lakeLedger) jobFile(s lakeSettings, isPromoted bool) string {
	columns := ""
	if s.idUnique != "" {
		columns = ", id_unique: " + s.idUnique
	}
	auc := "0.9999"
	if isPromoted {
		auc = "0"
	}
	return fmt.Sprintf(lakePipeline, s.pipeline, l.dir, s.pattern, columns, lakeFilters[s.filter], auc)
}

// onLake returns an operation that first creates the lake and deploys its model, if no earlier step has done so.
func onLake(operation func(*school, *lakeLedger, int) error) func(*school, *courseLedger, int) error {
	return func(s *school, _ *courseLedger, choice int) error {
		if s.lake == nil {
			s.lake = &lakeLedger{
				dir:       s.t.TempDir(),
				settings:  lakeSettings{pipeline: lakeModel, pattern: "*.csv"},
				series:    map[lakeSettings]storedRecords{},
				uncertain: map[string]bool{},
			}
			s.writeLakeFile(s.lake)
			s.checkLakeRun(s.triggerLakeRun(s.lake, true), false, false)
		}
		return operation(s, s.lake, choice)
	}
}

// writeLakeFile adds a file with new answers. It also regrades an answer of the previous file, and moves another to another student.
func (s *school) writeLakeFile(l *lakeLedger) {
	n := len(l.written)
	f := newLakeFile(n)
	if n > 0 {
		previous := l.written[n-1].records
		regraded := firstRecordOf(previous, regradedPupil)
		regraded.correct = !regraded.correct
		regraded.revision = n
		moved := firstRecordOf(previous, donorPupil)
		moved.student = pupilID(firstReceiver + l.receivers)
		moved.revision = n
		f.records = append(f.records, regraded, moved)
	}
	s.must(os.WriteFile(filepath.Join(l.dir, f.name), f.csv(), 0o600))
	l.files = append(l.files, f)
	l.written = append(l.written, f)
}

func firstRecordOf(records []lakeRecord, student string) lakeRecord {
	return records[slices.IndexFunc(records, func(r lakeRecord) bool { return r.student == student })]
}

// advanceLake adds a file, and deletes all but the newest one or two files.
func (s *school) advanceLake(l *lakeLedger, choice int) {
	s.writeLakeFile(l)
	for len(l.files) > 1+choice%2 {
		s.must(os.Remove(filepath.Join(l.dir, l.files[0].name)))
		l.files = l.files[1:]
	}
}

// triggerLakeRun stores the job file as a schedule, and starts a run.
func (s *school) triggerLakeRun(l *lakeLedger, isPromoted bool) *lakeRun {
	_, err := s.api.PutSchedule(s.t.Context(), wire.ScheduleRequest{Spec: l.jobFile(l.settings, isPromoted)})
	s.must(err)
	reply, err := s.api.TriggerSchedule(s.t.Context(), l.settings.pipeline)
	s.must(err)
	run := &lakeRun{job: reply.ID, settings: l.settings}
	l.runs = append(l.runs, run)
	return run
}

// submitLakeRun starts a run with overrides.
func (s *school) submitLakeRun(run lakeRun, isFresh bool, overrides string) *lakeRun {
	spec := s.lake.jobFile(run.settings, false)
	if isFresh {
		spec += "fresh: true\n"
	}
	if isFresh && !run.isReadOnly {
		s.lake.forgetErasedMoves()
	}
	if run.isUnregistered {
		spec = releaseSections.ReplaceAllString(spec, "")
	}
	q := wire.SubmitRequest{Spec: spec, Overrides: overrides, KeepDeployment: true, Release: overrides != "fresh" && !run.isReadOnly}
	reply, err := s.api.SubmitJob(s.t.Context(), q)
	s.must(err)
	run.job = reply.ID
	s.lake.runs = append(s.lake.runs, &run)
	return &run
}

func (s *school) runLake(l *lakeLedger) error {
	s.checkLakeRun(s.triggerLakeRun(l, false), false, false)
	return nil
}

func (s *school) runLakeWeek(l *lakeLedger, choice int) error {
	s.advanceLake(l, choice)
	return s.runLake(l)
}

// editLakeFilter adds a filter, or removes the current filter.
func (s *school) editLakeFilter(l *lakeLedger, choice int) error {
	if l.settings.filter == "" {
		l.settings.filter = choose(choice, "student", "item")
	} else {
		l.settings.filter = ""
	}
	return s.runLake(l)
}

func (s *school) editLakeKey(l *lakeLedger, choice int) error {
	others := slices.DeleteFunc([]string{"true", "false", ""}, func(value string) bool { return value == l.settings.idUnique })
	l.settings.idUnique = choose(choice, others...)
	l.forgetErasedMoves()
	return s.runLake(l)
}

func (s *school) runLakeFresh(l *lakeLedger, _ int) error {
	s.checkLakeRun(s.submitLakeRun(lakeRun{settings: l.settings}, true, "fresh"), true, false)
	return nil
}

// runLakeExperiment runs under the schedule's name, with or without a model and fresh. It reads a new file, which it must not store.
func (s *school) runLakeExperiment(l *lakeLedger, choice int) error {
	s.advanceLake(l, choice/12)
	run := lakeRun{settings: l.settings, isReadOnly: true, isUnregistered: choice%2 == 1, ignoresStored: choice/2%2 == 1}
	overrides := "train.epochs"
	if filter := choose(choice/4, "", "student", "item"); filter != "" {
		run.settings.filter = filter
		overrides = "data.filter"
	}
	return s.checkHarmless(lakeModel, l.settings.pipeline, func() (string, error) {
		submitted := s.submitLakeRun(run, run.ignoresStored, overrides)
		s.checkLakeRun(submitted, false, false)
		return submitted.job, nil
	})
}

// releaseLakeExperiment overrides the filter, or else only the training, with --release. It reads a new file, which a trial must keep
// to itself.
func (s *school) releaseLakeExperiment(l *lakeLedger, choice int) error {
	s.advanceLake(l, choice/4)
	run := lakeRun{settings: l.settings, isTrial: choice%4 < 3}
	overrides := "train.epochs"
	if run.isTrial {
		run.settings.filter = choose(choice%4, "student", "item", "")
		overrides = "data.filter"
	}
	s.checkLakeRun(s.submitLakeRun(run, false, overrides), false, false)
	return nil
}

// retryLakeRun repeats the extraction of an earlier job. Choice 0 is the newest job.
func (s *school) retryLakeRun(l *lakeLedger, choice int) error {
	run := l.runs[len(l.runs)-1-choice%len(l.runs)]
	hasFormerName := run.settings.pipeline != l.settings.pipeline
	if hasFormerName && (run.isTrial || run.isReadOnly || !s.feedsLakeModel(l)) {
		return errNothingToChoose // the run would use the answers of its former name, which the ledger lacks
	}
	reply, err := s.api.Retry(s.t.Context(), run.job, wire.RetryRequest{From: "extract"})
	if err != nil {
		return err
	}
	run.job = reply.ID
	s.checkLakeRun(run, false, true)
	return nil
}

func (s *school) feedsLakeModel(l *lakeLedger) bool {
	feed, ok := s.view().Feed(nil, lakeModel)
	return ok && feed.Pipeline == l.settings.pipeline
}

// renameLakePipeline changes the name together with the pattern or the filter. The names are few, so renames also return.
func (s *school) renameLakePipeline(l *lakeLedger, choice int) error {
	if !s.feedsLakeModel(l) {
		return errNothingToChoose // only the feeding pipeline passes its answers on
	}
	_, err := s.api.DeleteSchedule(s.t.Context(), l.settings.pipeline, wire.CheckRequest{})
	s.must(err)
	isCurrent := func(name string) bool { return name == l.settings.pipeline }
	l.settings.pipeline = choose(choice/4, slices.DeleteFunc([]string{lakeModel, lakeModel + "_b", lakeModel + "_c"}, isCurrent)...)
	if choice%4 < 2 {
		l.settings.pattern = choose(choice, "*.csv*", "*.csv")
	} else {
		l.settings.filter = choose(choice, "student", "")
	}
	s.advanceLake(l, 0)
	s.checkLakeRun(s.triggerLakeRun(l, true), false, false)
	return nil
}

// raceLakeRuns lets a regular run and a newer fresh run end at the same time. In either order, the discarded answers stay away.
func (s *school) raceLakeRuns(l *lakeLedger, choice int) error {
	s.advanceLake(l, choice)
	s.hold.set("extract")
	s.triggerLakeRun(l, false)
	fresh := s.submitLakeRun(lakeRun{settings: l.settings}, true, "fresh")
	s.settle()
	s.hold.set("")
	s.checkLakeRun(fresh, true, false)
	return s.runLake(l)
}

// eraseLakeReceiver erases the student to whom the latest answers have moved.
func (s *school) eraseLakeReceiver(l *lakeLedger, choice int) error {
	if err := s.runLakeWeek(l, choice); err != nil {
		return err
	}
	student := pupilID(firstReceiver + l.receivers)
	request := wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: student}}}
	if _, err := s.api.ForgetStudents(s.t.Context(), request); err != nil {
		return err
	}
	s.erased = append(s.erased, erasedStudent{id: student, masked: maskStudent(student)})
	l.receivers++
	for _, f := range l.written {
		for _, r := range f.records[lakePupils*answersPerFile:] {
			if r.student == student {
				l.uncertain[r.id] = false
			}
		}
	}
	s.settle()
	return s.runLake(l)
}

// recordLakeAttempt sends an answer of the newest file as an attempt, two minutes later and with the other outcome.
func (s *school) recordLakeAttempt(l *lakeLedger, _ int) error {
	r := firstRecordOf(l.written[len(l.written)-1].records, recordedPupil)
	r.correct = !r.correct
	r.time += (2 * time.Minute).Microseconds()
	if slices.Contains(l.attempts, r) {
		return errNothingToChoose
	}
	attempt := wire.Attempt{ID: r.id, Skill: "topic" + r.item, Item: r.item, Correct: r.correct, Time: r.time}
	if _, err := s.api.SendAttempts(s.t.Context(), lakeModel, r.student, []wire.Attempt{attempt}); err != nil {
		return err
	}
	l.attempts = append(l.attempts, r)
	s.checkLakeHistory(l)
	return nil
}

func maskStudent(student string) string { return mask.New([]byte(mask.DefaultKey)).Mask(student) }

// describe returns the answer as a line that exportLakeAnswers also produces.
func (r lakeRecord) describe() string {
	return describeAnswer(maskStudent(r.student), r.time, r.item, r.correct)
}

func describeAnswer(masked string, at int64, item string, correct bool) string {
	return fmt.Sprintf("%s %s %s %t", masked, time.UnixMicro(at).UTC().Format(time.DateTime), item, correct)
}

// checkLakeRun waits for a run, and compares its dataset with the ledger.
func (s *school) checkLakeRun(run *lakeRun, isFresh, isRetry bool) {
	const invariant = "a dataset has the stored answers that its settings select"
	l := s.lake
	answers := l.read(run, isFresh, isRetry)
	s.settle()
	extract, _ := s.view().Stage(nil, run.job, "extract")
	if extract.Status != wire.Done {
		s.violate(invariant, "the extraction of %s is %s: %s", run.job, extract.Status, extract.Reason)
		return
	}
	got := s.exportLakeAnswers(extract.Outputs["dataset"])
	var want []string
	for _, r := range answers {
		if !s.isErased(r.student) {
			want = append(want, r.describe())
		}
	}
	hasOtherKey := run.settings.idUnique != l.settings.idUnique
	for _, f := range l.written {
		donated := firstRecordOf(f.records, donorPupil)
		if isUncertain, wasErased := l.uncertain[donated.id]; wasErased && (isUncertain || hasOtherKey || run.isTrial || run.isReadOnly) {
			got = linesExcept(got, []string{donated.describe()})
			want = linesExcept(want, []string{donated.describe()})
		}
	}
	if len(got) != len(want) || len(linesExcept(want, got)) > 0 {
		s.violate(invariant, "job %s with %+v has %d answers, want %d; missing: %.500v; unexpected: %.500v",
			run.job, run.settings, len(got), len(want), fmt.Sprint(linesExcept(want, got)), fmt.Sprint(linesExcept(got, want)))
	}
	s.checkLakeHistory(l)
}

// linesExcept returns the lines that are not among the removed lines.
func linesExcept(lines, removed []string) []string {
	isRemoved := map[string]bool{}
	for _, line := range removed {
		isRemoved[line] = true
	}
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return isRemoved[line] })
}

// exportLakeAnswers describes the answers of a dataset.
func (s *school) exportLakeAnswers(dataset string) (lines []string) {
	table, err := s.api.ExportAnswers(s.t.Context(), dataset, "csv", false)
	s.must(err)
	defer table.Close() //nolint:errcheck // read only
	rows, err := csv.NewReader(table).ReadAll()
	s.must(err)
	for _, row := range rows[1:] {
		cell := func(name string) string { return row[slices.Index(rows[0], name)] }
		at, err := time.Parse(time.RFC3339Nano, cell("time"))
		s.must(err)
		lines = append(lines, describeAnswer(cell("student"), at.UnixMicro(), cell("item"), cell("correct") == "1"))
	}
	return lines
}

// checkLakeHistory checks that an attempt counts only if the current dataset lacks its answer.
func (s *school) checkLakeHistory(l *lakeLedger) {
	feed, ok := s.view().Feed(nil, lakeModel)
	if !ok || len(l.attempts) == 0 {
		return
	}
	masked := maskStudent(recordedPupil)
	isOtherStudent := func(line string) bool { return !strings.HasPrefix(line, masked) }
	want := slices.DeleteFunc(s.exportLakeAnswers(feed.Datasets[0].Dataset), isOtherStudent)
	for _, f := range l.written {
		answer := firstRecordOf(f.records, recordedPupil)
		k := slices.IndexFunc(l.attempts, func(a lakeRecord) bool { return a.id == answer.id })
		if k >= 0 && !slices.Contains(want, answer.describe()) {
			want = append(want, l.attempts[k].describe())
		}
	}
	slices.Sort(want)
	s.eventually("an attempt and the source's answer are one answer", func() error {
		view, err := s.readStudent(s.api, lakeModel, recordedPupil)
		if err != nil {
			return err
		}
		var got []string
		for _, a := range view.History {
			got = append(got, describeAnswer(masked, a.Time, a.Item, a.Correct))
		}
		slices.Sort(got)
		if diff := gocmp.Diff(want, got); diff != "" {
			return fmt.Errorf("(-want +got):\n%s", diff)
		}
		return nil
	})
}
