package quality_test

import (
	"fmt"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/quality"
)

func TestDrift_AllowsForItemsUnderSeveralSkills(t *testing.T) {
	// Each student answers 20 items, of which those in [from, to) have another skill.
	answers := func(student string, from, to int) (all history) {
		for item := range 20 {
			skill := fmt.Sprint(from <= item && item < to)
			all = append(all, dataplane.Event{Student: student, Item: fmt.Sprint(item), Skill: skill, Correct: item%2 == 0, Time: int64(item + 1)})
		}
		return all
	}
	for _, c := range []struct {
		shared, retagged int
		allows, fails    bool
	}{{6, 5, true, false}, {6, 5, false, true}, {0, 5, true, true}, {6, 14, true, true}} {
		accepted := []history{answers("a", 0, 0), answers("b", 0, 0), answers("c", 0, c.shared)}
		in := against(accepted, night(21))
		in.SharedItems = c.allows
		r, _ := check(t, in, append(accepted, answers("d", 20-c.retagged, 20)))
		if g := gate(t, r, "drift.skills"); (g.Status == quality.Failed) != c.fails {
			t.Errorf("%+v: got %s", c, g.Text)
		}
	}
}
