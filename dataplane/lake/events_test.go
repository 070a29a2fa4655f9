package lake

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/dataplane"
)

// Added events are read back unchanged, for strings of any length.
func TestEvents_ReturnsAddedEventsUnchanged(t *testing.T) {
	text := rapid.OneOf(rapid.Just(""), rapid.StringN(0, 5, 20), rapid.Map(rapid.IntRange(1, 3), func(n int) string {
		return strings.Repeat("x", n*bucketBlock/2)
	}))
	rapid.Check(t, func(t *rapid.T) {
		e := NewEvents()
		var want [dataplane.Parts][]dataplane.Event
		for k := range rapid.IntRange(0, 30).Draw(t, "events") {
			v := dataplane.Event{
				Student: fmt.Sprintf("%032x", k%7), Time: rapid.Int64().Draw(t, "time"), ID: text.Draw(t, "id"),
				Order: rapid.Int64().Draw(t, "order"), Rank: rapid.Int64Min(0).Draw(t, "rank"),
				Item: rapid.StringN(0, 3, 12).Draw(t, "item"), Skill: rapid.StringN(0, 3, 12).Draw(t, "skill"), Correct: rapid.Bool().Draw(t, "correct"),
				Elapsed: rapid.Int64Range(0, dataplane.MaxElapsed).Draw(t, "elapsed"), Updated: rapid.Int64().Draw(t, "updated"), Together: text.Draw(t, "together"),
				Options: rapid.Uint8().Draw(t, "options"), FirstTry: rapid.Bool().Draw(t, "first try"),
			}
			if err := e.Add(v); err != nil {
				t.Fatal(err)
			}
			part := dataplane.StudentShard(v.Student, dataplane.Parts)
			want[part] = append(want[part], v)
		}
		n, sorter := 0, bucketSorter{events: e}
		sorter.items, sorter.skills = e.names()
		for k := range want {
			var got []dataplane.Event
			err := sorter.eachStudent(k, func(student string, keys []eventKey) {
				rows := sorter.sorted(student, keys)
				for _, r := range rows {
					got = append(got, r.Event)
				}
			})
			if err != nil {
				t.Fatal(err)
			}
			for _, all := range [][]dataplane.Event{want[k], got} {
				slices.SortFunc(all, func(a, b dataplane.Event) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
			}
			if d := cmp.Diff(want[k], got); d != "" && len(want[k]) > 0 {
				t.Fatalf("part %d: %s", k, d)
			}
			n += len(want[k])
		}
		if e.Len() != n {
			t.Fatalf("%d events, want %d", e.Len(), n)
		}
	})
}
