package systemtest

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"
)

// This file is the reference model of the answers that a pipeline stores from a lake whose files expire.

// Students of the lake that have a role. Filters, corrections and attempts concern different answers.
const (
	filteredPupil = "pupil00"
	regradedPupil = "pupil01"
	donorPupil    = "pupil02" // some of this student's answers move to other students
	recordedPupil = "pupil03" // some of this student's answers are also sent as attempts
	firstReceiver = 10        // the number of the first student to whom answers move
)

const (
	lakePupils     = 30
	answersPerFile = 8 // of each student
	filteredItem   = "question7"
)

// lakeRecord is a row of the lake.
type lakeRecord struct {
	id, student, item string
	correct           bool
	time              int64 // microseconds
	revision          int
}

type lakeFile struct {
	name    string
	records []lakeRecord
}

func (f lakeFile) csv() []byte {
	text := bytes.NewBufferString("answer,learner,question,topic,right,at,revision\n")
	digits := map[bool]int{true: 1}
	for _, r := range f.records {
		fmt.Fprintf(text, "%s,%s,%s,topic%s,%d,%d,%d\n", r.id, r.student, r.item, r.item, digits[r.correct], r.time, r.revision)
	}
	return text.Bytes()
}

func pupilID(n int) string { return fmt.Sprintf("pupil%02d", n) }

// newLakeFile returns the n-th file. Each student answers each item once, so that the last answer is to filteredItem.
func newLakeFile(n int) lakeFile {
	f := lakeFile{name: editionName(n)}
	for p := range lakePupils {
		for k := range answersPerFile {
			f.records = append(f.records, lakeRecord{
				id:       fmt.Sprintf("%d-%d-%d", n, p, k),
				student:  pupilID(p),
				item:     fmt.Sprint("question", k),
				correct:  (n+p+k)%3 > 0,
				time:     time.Date(1999, 6, 1+n, k, p, 0, 0, time.UTC).UnixMicro(),
				revision: n,
			})
		}
	}
	return f
}

// lakeSettings are the keys of the job file that the sequences edit.
type lakeSettings struct {
	pipeline string
	pattern  string
	filter   string // a key of lakeFilters
	idUnique string // "true", "false", or "" if the key is absent
}

var lakeFilters = map[string]string{
	"":        "",
	"student": "{column: learner, drop: [" + filteredPupil + "]}",
	"item":    "{column: question, drop: [" + filteredItem + "]}",
}

func (s lakeSettings) excludes(r lakeRecord) bool {
	return (s.filter == "student" && r.student == filteredPupil) || (s.filter == "item" && r.item == filteredItem)
}

// recordSet holds stored records.
type recordSet map[lakeRecord]bool

// afterReading returns the records that are stored after a run. A row that the run's filter excludes is not added.
func (set recordSet) afterReading(files []lakeFile, s lakeSettings) recordSet {
	after := recordSet{}
	maps.Copy(after, set)
	for _, f := range files {
		for _, r := range f.records {
			if !s.excludes(r) {
				after[r] = true
			}
		}
	}
	return after
}

// answers returns the newest record of each answer that the settings do not hide. No account is ever merged as a whole, so answers
// move only with id_unique.
func (set recordSet) answers(s lakeSettings) []lakeRecord {
	newest := map[[2]string]lakeRecord{}
	for r := range set {
		key := [2]string{r.id, r.student}
		if s.idUnique == "true" {
			key[1] = ""
		}
		if old, ok := newest[key]; !ok || r.revision > old.revision {
			newest[key] = r
		}
	}
	return slices.DeleteFunc(slices.Collect(maps.Values(newest)), s.excludes)
}

// storedRecords models a pipeline's set, or an experiment's series.
type storedRecords struct {
	records recordSet
	lastRun *lakeRun // the run that last stored
}

// lakeRun is a job that reads the lake.
type lakeRun struct {
	job      string
	settings lakeSettings
	isTrial  bool // a released experiment that overrides the filter

	isReadOnly     bool // an experiment without --release
	isUnregistered bool
	ignoresStored  bool // a read-only run with fresh, which also applies to its retries
}

// lakeLedger is the reference for the lake's pipeline. A rename loses nothing, so all names share one set.
type lakeLedger struct {
	dir      string
	files    []lakeFile // the files that have not expired, oldest first
	written  []lakeFile // all files
	settings lakeSettings

	set    storedRecords
	series map[lakeSettings]storedRecords
	runs   []*lakeRun

	receivers int // number of students to whom answers have moved and who were erased
	// uncertain has the IDs of the answers that moved to an erased student. It is true once the donor's copy may be present or absent:
	// only the settings at the time of the erasure decide about the copy, until those settings change or the answers are discarded.
	uncertain map[string]bool
	attempts  []lakeRecord
}

// read updates the model for a run that has read the lake, and returns the answers that its dataset must have. isRetry is true if the
// run was submitted earlier.
func (l *lakeLedger) read(run *lakeRun, isFresh, isRetry bool) []lakeRecord {
	from, hasSeries := l.series[run.settings]
	if !run.isTrial || !hasSeries {
		from = l.set
	}
	if isFresh || run.ignoresStored {
		from.records = nil
	}
	after := storedRecords{records: from.records.afterReading(l.files, run.settings), lastRun: run}
	switch {
	case run.isReadOnly, isRetry && from.lastRun != run:
	case run.isTrial:
		l.series[run.settings] = after
	default:
		l.set = after
	}
	return after.records.answers(run.settings)
}

// forgetErasedMoves stops checking the donor's copies of the answers that have moved to erased students.
func (l *lakeLedger) forgetErasedMoves() {
	for id := range l.uncertain {
		l.uncertain[id] = true
	}
}
