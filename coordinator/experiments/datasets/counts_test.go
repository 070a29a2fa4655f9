package datasets

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

func writeDataset(t testing.TB, blobs lake.Blobs, all []dataplane.Event) string {
	t.Helper()
	events, masker := lake.NewEvents(), mask.New([]byte("key"))
	for _, e := range all {
		e.Student = masker.Mask(e.Student)
		if err := events.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	_, id, err := lake.WriteDataset(t.Context(), blobs, events, masker.Fingerprint())
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestCount_GroupsAnswersByMonthSkillAndStudent(t *testing.T) {
	t.Parallel()
	february := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC).UnixMicro()
	april := time.Date(2026, 4, 1, 0, 0, 0, 0, time.UTC).UnixMicro()
	events := []dataplane.Event{
		{Student: "ada", Time: february - 1000, Item: "1", Skill: "add", Correct: true},
		{Student: "ada", Time: february - 1000, Item: "1", Skill: "carry", Correct: true}, // second skill of the same answer
		{Student: "ada", Time: february, Item: "2", Skill: "add"},
		{Student: "ada", Time: february, Item: "2", Skill: "add"}, // sent twice
		{Student: "bob", Time: february, Item: "2", Skill: "add", Correct: true},
	}
	for k := range 9 {
		events = append(events, dataplane.Event{Student: "cy", Time: april, Item: fmt.Sprint(k), Skill: "carry", Correct: k < 3})
	}
	blobs := lake.NewMemory()
	id := writeDataset(t, blobs, events)
	got, err := NewCounter(blobs).Count(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	want := &wire.DatasetCounts{
		Answers: 12, Right: 5, From: february/1000 - 1, To: april / 1000,
		PerStudent: wire.AnswersPerStudent{Least: 1, Median: 2, Most: 9, Ranges: []wire.StudentsRange{
			{From: 1, To: 1, Students: 1}, {From: 2, To: 3, Students: 1}, {From: 4, To: 7}, {From: 8, To: 15, Students: 1},
		}},
		Months: []wire.AnswersOf{
			{Name: "2026-01", Answers: 1, Right: 1}, {Name: "2026-02", Answers: 2, Right: 1}, {Name: "2026-03"}, {Name: "2026-04", Answers: 9, Right: 3},
		},
		BySkill: []wire.AnswersOf{{Name: "carry", Answers: 10, Right: 4}, {Name: "add", Answers: 3, Right: 2}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// manyEvents returns n events with 1,500 skills. Their times are sequence numbers rather than dates.
func manyEvents(n int) []dataplane.Event {
	events := make([]dataplane.Event, n)
	for k := range events {
		events[k] = dataplane.Event{Student: fmt.Sprint(k / 100), Time: int64(k), Item: fmt.Sprint(k % 9973), Skill: fmt.Sprint(k % 1500), Correct: k%4 > 0}
	}
	return events
}

func TestCount_OmitsMonthsWithoutDatesAndCachesResult(t *testing.T) {
	t.Parallel()
	blobs := lake.NewMemory()
	id := writeDataset(t, blobs, manyEvents(100_000))
	counter := NewCounter(blobs)
	got, err := counter.Count(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	if got.Answers != 100_000 || got.Right != 75_000 || got.From != 0 || len(got.Months) != 0 || len(got.BySkill) != maxSkills || got.PerStudent.Median != 100 {
		t.Errorf("%d answers, %d right, from %d, %d months, %d skills, %+v", got.Answers, got.Right, got.From, len(got.Months), len(got.BySkill), got.PerStudent)
	}
	counter.blobs = lake.NewMemory()
	if again, err := counter.Count(t.Context(), id); err != nil || again != got {
		t.Errorf("it is read again: %v", err)
	}
}

func BenchmarkCount(b *testing.B) {
	const events = 2_000_000
	blobs := lake.NewMemory()
	id := writeDataset(b, blobs, manyEvents(events))
	for b.Loop() {
		if _, err := NewCounter(blobs).Count(b.Context(), id); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N)*events/b.Elapsed().Seconds(), "events/s")
}
