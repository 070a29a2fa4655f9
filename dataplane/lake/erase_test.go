package lake_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
)

// forgetting is a dataplane.Forgotten with a single erased student, whose ID is masked with the key "key".
type forgetting string

func (f forgetting) Has(student string) bool { return student == string(f) }

func (f forgetting) FindMasked(mask, masked string) string {
	if mask != "key" || masked != string(f) {
		return ""
	}
	return "record of " + masked
}

// storeEvents stores events as a dataset, as an extraction does.
func storeEvents(ctx context.Context, t rapid.TB, b lake.Blobs, events []dataplane.Event) string {
	e := lake.NewEvents()
	for _, v := range events {
		if err := e.Add(v); err != nil {
			t.Fatal(err)
		}
	}
	_, id, err := lake.WriteDataset(ctx, b, e.JoinNumbers(), "key")
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// withoutRepeats keeps only the first record of each answer and skill. The test cannot use duplicates, because a
// dataset does not store which of two contradictory records is newer.
func withoutRepeats(events []dataplane.Event) []dataplane.Event {
	seen := map[dataplane.Event]bool{}
	return slices.DeleteFunc(events, func(e dataplane.Event) bool {
		record := dataplane.Event{Student: e.Student, Time: e.Time, Item: value.WithoutDecimals(e.Item), Skill: value.WithoutDecimals(e.Skill)}
		again := e.Item != "" && seen[record]
		seen[record] = true
		return again
	})
}

func TestEraser_EqualsDatasetBuiltWithoutTheStudent(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	rapid.Check(t, func(t *rapid.T) {
		gone := "s0"
		skill := rapid.SampledFrom([]string{"1", "2", "2.0", "10.0", "x"})
		events := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) dataplane.Event {
			return dataplane.Event{
				Student: fmt.Sprint("s", rapid.IntRange(0, 5).Draw(t, "student")), Time: rapid.Int64Range(0, 3).Draw(t, "time"),
				Skill: skill.Draw(t, "skill"), Item: rapid.SampledFrom([]string{"", "3", "3.0", "i"}).Draw(t, "item"),
				Correct: rapid.Bool().Draw(t, "correct"), Elapsed: rapid.SampledFrom([]int64{0, 0, 0, 7}).Draw(t, "elapsed"),
				Options: rapid.SampledFrom([]uint8{0, 0, 4}).Draw(t, "options"), FirstTry: rapid.Bool().Draw(t, "first try"),
				Together: rapid.SampledFrom([]string{"", "", "quiz"}).Draw(t, "submission"),
			}
		}), 1, 30).Draw(t, "events")
		events = withoutRepeats(events)
		events = append(events, dataplane.Event{Student: gone, Skill: skill.Draw(t, "hers"), Elapsed: rapid.Int64Range(0, 1).Draw(t, "her time")})
		b := lake.NewMemory()
		all := storeEvents(ctx, t, b, events)
		want := ""
		others := slices.DeleteFunc(slices.Clone(events), func(e dataplane.Event) bool { return e.Student == gone })
		if len(others) > 0 {
			want = storeEvents(ctx, t, b, others)
		}
		got, err := lake.NewEraser(b, forgetting(gone)).Dataset(ctx, all)
		if err != nil || got != want {
			t.Fatalf("data set %s, want %s: %v", got, want, err)
		}
		if again, err := lake.NewEraser(b, forgetting(gone)).Dataset(ctx, cmp.Or(got, all)); got != "" && (err != nil || again != got) {
			t.Fatalf("a second time it is %s: %v", again, err)
		}
	})
}
