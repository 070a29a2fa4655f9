package systemtest

import (
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
)

// Erasing a student removes the student's answers from the per-item sums: a serving replica recomputes the student's
// contribution, which is then subtracted. One erased student has only live answers, and the other is also in the
// training data.
func TestErasure_SubtractsItemSums(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newStoringCluster(t)
		defer w.close()
		api := w.client("laptop")
		w.serveReKT(api)
		w.questions(0)
		for round := range 2 {
			w.answerRound(api, round, 3)
			if _, err := api.SendAttempts(t.Context(), "", trainedStudent, []wire.Attempt{{ID: string(rune('a' + round)), Skill: "1", Item: "new 1"}}); err != nil {
				t.Fatal(err)
			}
			if _, err := api.SealAttempts(t.Context(), 0); err != nil {
				t.Fatal(err)
			}
		}
		const position = 2 * (3*4 + 1)
		w.questions(position)
		leader := w.coordinators[w.leader()]
		w.await("the audit key", 5*time.Minute, func() bool { return leader.State().Read().AuditKey() != nil })
		students := []wire.StudentToForget{{Student: "student 1"}, {Student: trainedStudent}}
		if _, err := api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: students}); err != nil {
			t.Fatal(err)
		}
		record, _ := leader.State().Read().ForgottenStudent("student 1")
		if _, ok := leader.State().Read().ErasureLookup(record.ID); !ok {
			t.Error("the request has stored no lookup")
		}
		w.await("the erasure", time.Minute, func() bool { return leader.State().Read().ErasedThrough() != 0 })
		v := leader.State().Read()
		if version, _ := v.Version(nil, "tutor", 1); version.Remaining == nil {
			t.Fatalf("%s is not in the training data", trainedStudent)
		}
		subtracted := w.questions(position)
		if replaced := v.AttemptSegments(0)[0].ModifyIndex; subtracted.ModifyIndex != replaced {
			t.Errorf("the sums were stored at index %d, want %d, with the segments", subtracted.ModifyIndex, replaced)
		}
		erase := wire.Erase{Segments: v.AttemptSegments(0)}
		if out, err := proposeCommand(t.Context(), leader, wire.CmdErase, erase); err != nil || out.Code != wire.OK {
			t.Fatal(out, err)
		}
		read := func(q wire.QuestionSums) *checkpoint.Learned {
			learned, err := checkpoint.ReadLearned(t.Context(), w.blobs, q.Blob)
			if err != nil {
				t.Fatal(err)
			}
			return learned
		}
		if d := gocmp.Diff(read(w.questions(position)), read(subtracted)); d != "" {
			t.Errorf("sums (-replayed +subtracted):\n%s", d)
		}
	})
}

// trainedStudent is a student in serveReKT's training data.
const trainedStudent = "7"
