package score

import (
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/worker/serve"
)

// erasedStudent is a dataplane.Forgotten with one student, by masked ID.
type erasedStudent struct {
	dataplane.Forgotten
	masked string
}

func (e erasedStudent) FindMasked(_, masked string) string {
	if masked == e.masked {
		return "erasure"
	}
	return ""
}

func TestPartScorer_SkipsErasedStudents(t *testing.T) {
	t.Parallel()
	p := &partScorer{scorer: &serve.Scorer{}, data: &lake.Manifest{}, erased: erasedStudent{masked: "b"}}
	for _, student := range []string{"a", "b", "b", "c"} {
		if err := p.addEvent(t.Context(), &dataplane.Event{Student: student, Skill: "s"}); err != nil {
			t.Fatal(err)
		}
	}
	p.endStudent()
	got := ""
	for _, steps := range p.batch {
		got += steps[0].Student
	}
	if got != "ac" {
		t.Errorf("got the students %q, want a and c", got)
	}
}
