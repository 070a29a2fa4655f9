package systemtest

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
)

// exportLedger records the answers that later editions of a course's export have added. Nobody sends them as attempts, so
// they reach the students only through the model's current dataset.
type exportLedger struct {
	editions  []answerBook
	validated int // number of editions that a regular run of the feeding pipeline has validated
	offered   int // like validated, but for any pipeline
	// exactFrom is the value of validated from which the histories are known. After all versions were deleted, the retry of any
	// earlier run may start the model again.
	exactFrom int
}

// answersOf returns a student's answers in the first n editions.
func (l *exportLedger) answersOf(student string, n int) (answers []wire.Attempt) {
	for _, edition := range l.editions[:n] {
		answers = append(answers, edition[student]...)
	}
	return answers
}

func (l *exportLedger) forgetValidated() { l.exactFrom = math.MaxInt }

func editionName(n int) string { return fmt.Sprintf("edition-%d.csv", n) }

// uploadEdition uploads the newest edition of a course's export, and returns the key "data".
func (s *school) uploadEdition(c *courseLedger) string {
	book := maps.Clone(c.exported)
	for _, edition := range c.added.editions {
		for student, answers := range edition {
			book[student] = slices.Concat(book[student], answers)
		}
	}
	return strings.Replace(s.uploadAnswers(book), "answers.csv", editionName(len(c.added.editions)), 1)
}

// extendExport adds answers to the export that precede all attempts, and runs the pipeline. Odd choices promote nothing.
func (s *school) extendExport(c *courseLedger, choice int) error {
	n := len(c.added.editions) + 1
	edition := answerBook{}
	for _, student := range append(c.regulars(), "visitor") {
		at := time.Date(1999, 12, 20, n, 0, 0, 0, time.UTC)
		edition[student] = []wire.Attempt{{ID: fmt.Sprint(student, "+", n), Skill: "topic1", Item: "question7", Correct: n%2 == 1, Time: at.UnixMicro()}}
	}
	c.added.editions = append(c.added.editions, edition)
	if d, ok := s.view().Deployment(nil, c.name); ok && len(d.Routes) > 0 {
		c.added.exactFrom = min(c.added.exactFrom, n)
	}
	return s.runFile(c, withGate(c.jobFile(choice, s.uploadEdition(c)), choice))
}

// noteValidatedEditions updates the ledger. It does not look at the feed's datasets. After a rename, an edition is due only if
// the feeding pipeline has just validated it; checkTakeover checks which pipeline that is.
func (s *school) noteValidatedEditions(c *courseLedger) {
	v := s.view()
	for _, j := range s.pipelineRuns(c) {
		validate, _ := v.Stage(nil, j.ID, "validate")
		if validate.Status != wire.Done || v.IsBackfillRun(j) {
			continue
		}
		before, existed := s.before.Stage(nil, j.ID, "validate")
		isNew := !existed || before.Status != wire.Done
		isDue := !c.wasRenamed || (isNew && j.Name == s.feederOf(c))
		for n := c.added.validated + 1; n <= len(c.added.editions); n++ {
			if !strings.Contains(j.Spec, editionName(n)) {
				continue
			}
			c.added.offered = max(c.added.offered, n)
			if isDue {
				c.added.validated = n
			}
		}
	}
}

// runExperiment trains on the first export with a training window and --release. Its version is promoted, but lacks the added answers.
func (s *school) runExperiment(c *courseLedger, choice int) error {
	spec := c.jobFile(choice, s.uploadAnswers(c.exported)) + "split: {train_window: 1d}\n"
	_, err := s.submit(wire.SubmitRequest{Spec: spec, Overrides: "data.events,split.train_window", Release: true}, false)
	return err
}

func (s *school) runFresh(c *courseLedger, choice int) error {
	q := wire.SubmitRequest{Spec: c.jobFile(choice, s.uploadEdition(c)) + "fresh: true\n", Overrides: "fresh"}
	_, err := s.submit(q, false)
	return err
}

// backfill repeats the first scheduled run of the simulation, once its time has passed.
func (s *school) backfill(c *courseLedger, _ int) error {
	if time.Now().Before(time.Date(2000, 1, 28, 3, 0, 1, 0, time.UTC)) {
		return errNothingToChoose
	}
	_, err := s.api.Backfill(s.t.Context(), c.pipeline, wire.BackfillRequest{From: "2000-01-28", To: "2000-01-28T03:00:01Z", Parallel: 1})
	sleep(time.Second) // the leader starts the run
	return err
}

// countAnswers records answers, and waits until they are in the item sums.
func (s *school) countAnswers(c *courseLedger, choice int) error {
	if err := s.answer(c, choice); err != nil {
		return err
	}
	if version := s.steadyVersion(c.name); version != 0 {
		s.awaitItemSums(c.name, version)
	}
	return nil
}

func (s *school) eraseGuest(c *courseLedger, _ int) error {
	guest := fmt.Sprint("guest", s.step)
	return s.checkSumsAfterErasure(c.name, guest, c.nextAnswers(guest, 8))
}

// steadyVersion returns the version that has all of a model's traffic while nothing is about to replace it, or 0.
func (s *school) steadyVersion(model string) int {
	d, ok := s.view().Deployment(nil, model)
	if !ok || d.Next != 0 || s.hold.heldStage() != "" || s.unfinishedWork() != nil {
		return 0
	}
	return d.Base()
}

// checkSumsAfterErasure records the answers of a new student, and erases that student. No version was trained on them, so the
// serving version stays, and its item sums must equal a replay.
func (s *school) checkSumsAfterErasure(model, student string, answers []wire.Attempt) error {
	version := s.steadyVersion(model)
	if version == 0 {
		return errNothingToChoose
	}
	s.awaitItemSums(model, version)
	if _, err := s.api.SendAttempts(s.t.Context(), model, student, answers); err != nil {
		return err
	}
	s.awaitItemSums(model, version)
	if _, err := s.api.ForgetStudents(s.t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: student}}}); err != nil {
		return err
	}
	s.erased = append(s.erased, erasedStudent{id: student})
	s.settle()
	got := s.awaitItemSums(model, version)

	// Replacing the segments with themselves resets all sums.
	_, err := proposeCommand(s.t.Context(), s.coordinators[s.leader()], wire.CmdErase, wire.Erase{Segments: s.view().AttemptSegments(0)})
	s.must(err)
	if diff := gocmp.Diff(s.awaitItemSums(model, version), got); diff != "" {
		s.violate("the item sums after an erasure equal a replay", "%s@%d (-replay +stored):\n%s", model, version, diff)
	}
	return nil
}

// awaitItemSums seals the attempt log, and returns a version's sums once they cover it.
func (s *school) awaitItemSums(model string, version int) checkpoint.LearnedSums {
	_, err := s.client("w1").SealAttempts(s.t.Context(), 0)
	s.must(err)
	var blob string
	s.eventually("the item sums cover the log", func() error {
		v := s.view()
		sums, ok := v.ItemSums(model, version)
		if !ok || s.coordinators[s.leader()].Monitor().CurrentThrough(sums) < v.AttemptLog().Sealed {
			return fmt.Errorf("%s@%d has the sums %+v", model, version, sums)
		}
		blob = sums.Blob
		return nil
	})
	if blob == "" {
		return checkpoint.LearnedSums{}
	}
	learned, err := checkpoint.ReadLearned(s.t.Context(), s.api.Blobs(), blob)
	s.must(err)
	return learned.Sums()
}
