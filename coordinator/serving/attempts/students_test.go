package attempts

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// putKey sets the cluster's audit key, which masks student IDs.
func (c *cluster) putKey() {
	c.t.Helper()
	env, err := state.Envelope(wire.CmdPutAudit, wire.PutAudit{Key: []byte("key")}, "test", "")
	if err != nil {
		c.t.Fatal(err)
	}
	if out, err := c.propose(c.t.Context(), env); err != nil || out.Code != wire.OK {
		c.t.Fatal(out, err)
	}
}

// pages returns the list of students, read page by page.
func (c *cluster) pages(limit int) (all []wire.StudentSummary) {
	c.t.Helper()
	for after := ""; ; {
		r, err := c.Students(c.t.Context(), after, limit)
		if err != nil || len(r.Students) > limit {
			c.t.Fatalf("after %q: %d students, %v", after, len(r.Students), err)
		}
		all = append(all, r.Students...)
		if after = r.Next; after == "" {
			return all
		}
	}
}

// The pages list each student once and count all attempts, including unsealed attempts and attempts from before the
// cluster had its audit key.
func TestStudents_ListsEachStudentOnceAcrossPages(t *testing.T) {
	seed := seedtest.Seed(t)
	draw := rand.New(rand.NewPCG(seed, 1))
	for _, dir := range []string{"", t.TempDir()} {
		c := newCluster(t, dir)
		if _, err := c.Students(t.Context(), "", 10); err == nil {
			t.Error("students are listed without a key")
		}
		want := map[string]wire.StudentSummary{}
		for k := range 200 {
			student := fmt.Sprint("student", draw.IntN(30))
			r, err := c.Record(t.Context(), nil, student, []wire.Attempt{{Student: student, ID: fmt.Sprint(k), Skill: "s1", Time: may2026 + int64(k)}})
			if err != nil {
				t.Fatal(err)
			}
			want[student] = wire.StudentSummary{Answers: r.End, Last: may2026 + int64(k)}
			if k == 60 || k == 130 {
				if err := c.Seal(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if k == 100 {
				c.putKey()
			}
			if k < 100 || k%9 > 0 {
				continue
			}
			var sorted []wire.StudentSummary
			for student, s := range want {
				s.ID = c.MaskedID(student)
				sorted = append(sorted, s)
			}
			slices.SortFunc(sorted, func(a, b wire.StudentSummary) int { return cmpText(a.ID, b.ID) })
			if d := cmp.Diff(sorted, c.pages(1+draw.IntN(40))); d != "" {
				t.Fatalf("after attempt %d: %s", k, d)
			}
		}
	}
}

func cmpText(a, b string) int { return slices.Compare([]byte(a), []byte(b)) }

func TestStudents_RejectsInvalidPageCursor(t *testing.T) {
	c := newCluster(t, "")
	c.putKey()
	for _, after := range []string{"ann", "00", "zz"} {
		if _, err := c.Students(t.Context(), after, 10); err == nil {
			t.Errorf("after %q is taken", after)
		}
	}
}

// A history has the times of both sealed and unsealed answers, and From and End point just past its last answer.
func TestHistoryOf_ReturnsSealedAndUnsealedAnswersWithTimes(t *testing.T) {
	c := newCluster(t, t.TempDir())
	c.putKey()
	var want []Answer
	for k := range 6 {
		a := wire.Attempt{Student: "ann", ID: fmt.Sprint(k), Skill: "s1", Item: "i", Correct: k%2 == 0, Time: may2026 + int64(k), Elapsed: 7}
		if _, err := c.Record(t.Context(), nil, "ann", []wire.Attempt{a}); err != nil {
			t.Fatal(err)
		}
		if want = append(want, answerOf(&a)); k == 3 {
			if err := c.Seal(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	h, err := c.HistoryOf(t.Context(), nil, "ann")
	if err != nil || h.From != 6 || h.End != 6 {
		t.Fatalf("%+v, %v", h, err)
	}
	got, err := h.Answers(0, h.End)
	if d := cmp.Diff(want, got); d != "" || err != nil {
		t.Errorf("%v %s", err, d)
	}
}

// The erasure records have no lookups, as after a restore, and the log spells the IDs differently.
func TestStudents_OmitsErasedStudentsWhoAreStillIndexed(t *testing.T) {
	for name, c := range map[string]*cluster{"memory": newCluster(t, ""), "rows": newCluster(t, t.TempDir()), "chunks": newChunkedCluster(t, 1)} {
		if c.State.Read().AuditKey() == nil {
			c.putKey()
		}
		want := c.pages(100)
		salt := []byte("salt")
		var erase wire.ForgetStudents
		for k := range 30 {
			student := fmt.Sprint(k, ".0")
			if _, err := c.Record(t.Context(), nil, student, []wire.Attempt{{Student: student, ID: "a", Skill: "s1", Time: may2026}}); err != nil {
				t.Fatal(err)
			}
			if k%6 == 0 {
				want = append(want, wire.StudentSummary{ID: c.MaskedID(student), Answers: 1, Last: may2026})
			} else {
				erase.Students = append(erase.Students, wire.ForgottenStudent{Salt: salt, ID: wire.HashStudent(salt, fmt.Sprint(k))})
			}
		}
		if err := c.Seal(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, err := c.commit(t.Context(), wire.CmdForgetStudents, erase); err != nil {
			t.Fatal(err)
		}
		slices.SortFunc(want, func(a, b wire.StudentSummary) int { return cmpText(a.ID, b.ID) })
		for _, limit := range []int{1, 2, 100} {
			if d := cmp.Diff(want, c.pages(limit)); d != "" {
				t.Errorf("%s, pages of %d (-want +got):\n%s", name, limit, d)
			}
		}
	}
}
