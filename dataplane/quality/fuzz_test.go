package quality

import (
	"fmt"
	"slices"
	"testing"

	"cohort/dataplane"
)

// summaryOf returns the summary of five students with eight answers each. The given number of each student's answers are accepted.
func summaryOf(t testing.TB, in PartInput, accepted int) []byte {
	t.Helper()
	part, err := NewPartCheck(in)
	if err != nil {
		t.Fatal(err)
	}
	var events []dataplane.Event
	for k := range int64(40) {
		events = append(events, dataplane.Event{
			Student: fmt.Sprint("s", k/8), Time: in.At*millisecond - day*(50-k), Skill: fmt.Sprint(k % 3), Correct: k%2 == 0,
		})
	}
	for own := range slices.Chunk(events, 8) {
		if err := part.AddStudent(own[:accepted], own); err != nil {
			t.Fatal(err)
		}
	}
	return part.Summary()
}

// FuzzProfile decodes arbitrary bytes, and checks that any accepted profile can be encoded and compared.
func FuzzProfile(f *testing.F) {
	for _, at := range []int64{0, 1_700_000_000_000} {
		c, err := New(Input{At: at})
		if err != nil {
			f.Fatal(err)
		}
		if err := c.Merge(summaryOf(f, PartInput{At: at, Parts: 1}, 0)); err != nil {
			f.Fatal(err)
		}
		_, p := c.Finish()
		data, err := p.Encode()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := DecodeProfile(data)
		if err != nil {
			return
		}
		if again, err := p.Encode(); err != nil {
			t.Error(err)
		} else if _, err := DecodeProfile(again); err != nil {
			t.Errorf("what was encoded is refused: %v", err)
		}
		both := pairProfiles(p, p)
		if len(both.ref) == 0 {
			return
		}
		frame, ref, cand := both.binSides(p.Skills, p.Skills)
		if m := frame.measure(sumOf(cand), sumOf(ref)); m != (statisticValues{}) {
			t.Errorf("a profile drifts from itself: %v", m)
		}
	})
}
