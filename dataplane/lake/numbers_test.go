package lake

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
)

// namesAfter writes a dataset with the given items and skills. It returns the manifest's skills, and the items and
// skills of the stored events.
func namesAfter(t *testing.T, items, skills []string) (manifest, itemsAfter, skillsAfter []string) {
	t.Helper()
	e := NewEvents()
	for k := range items {
		if err := e.Add(dataplane.Event{Student: "s", Time: int64(k), Item: items[k], Skill: skills[k]}); err != nil {
			t.Fatal(err)
		}
	}
	b := NewMemory()
	m, id, err := WriteDataset(t.Context(), b, e.JoinNumbers(), "mask")
	if err != nil {
		t.Fatal(err)
	}
	err = ReadEvents(t.Context(), b, id, func(v dataplane.Event) error {
		itemsAfter, skillsAfter = append(itemsAfter, v.Item), append(skillsAfter, v.Skill)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return m.Skills, itemsAfter, skillsAfter
}

func TestJoinNumbers_MergesNamesOnlyInNumericColumns(t *testing.T) {
	t.Parallel()
	numbers, texts := []string{"31.0", "31", "8.0", ""}, []string{"31.0", "31", "31.5", "8.0"}
	joined := []string{"31", "31", "8", ""}
	manifest, items, skills := namesAfter(t, numbers, texts)
	if d := cmp.Diff([][]string{{"31", "8.0", "31.0", "31.5"}, joined, texts}, [][]string{manifest, items, skills}); d != "" {
		t.Error(d)
	}
	manifest, items, skills = namesAfter(t, texts, numbers)
	if d := cmp.Diff([][]string{{"", "8", "31"}, texts, joined}, [][]string{manifest, items, skills}); d != "" {
		t.Error(d)
	}
}

func TestJoinNumbers_DoesNotCopyEventsWithoutDecimals(t *testing.T) {
	t.Parallel()
	e := NewEvents()
	for k, skill := range []string{"31", "8", "sets"} {
		if err := e.Add(dataplane.Event{Student: "s", Time: int64(k), Skill: skill}); err != nil {
			t.Fatal(err)
		}
	}
	if e.JoinNumbers() != e {
		t.Error("the events were copied")
	}
}
