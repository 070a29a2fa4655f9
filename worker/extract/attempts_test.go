package extract

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// attemptLog is a fake attempt log. Its seal method stores the added attempts as a segment.
type attemptLog struct {
	t        *testing.T
	blobs    lake.Blobs
	last     uint64
	waits    []dataplane.Attempt
	segments []dataplane.Segment
}

func (l *attemptLog) add(student, id, skill string, right bool) {
	l.last++
	l.waits = append(l.waits, dataplane.Attempt{Seq: l.last, Student: student, ID: id, Skill: skill, Correct: right, Time: int64(l.last) * 1000, Elapsed: 5})
}

func (l *attemptLog) seal(ctx context.Context, after uint64) (found []dataplane.Segment, err error) {
	if len(l.waits) > 0 {
		s, err := lake.WriteAttempts(ctx, l.blobs, l.waits)
		if err != nil {
			return nil, err
		}
		l.segments, l.waits = append(l.segments, s), nil
	}
	for _, s := range l.segments {
		if s.Last > after {
			found = append(found, s)
		}
	}
	return found, nil
}

// ids counts the events of a dataset by ID.
func (b *stageRunner) ids(dataset string) map[string]int {
	b.t.Helper()
	all := map[string]int{}
	err := lake.ReadEvents(b.t.Context(), b.env.Blobs, dataset, func(e dataplane.Event) error {
		if len(e.Student) != 32 || e.Elapsed != 5 {
			b.t.Errorf("event %+v", e)
		}
		all[e.ID]++
		return nil
	})
	if err != nil {
		b.t.Fatal(err)
	}
	return all
}

func TestExtract_ReadsEachLoggedAttemptOnce(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	l := &attemptLog{t: t, blobs: b.env.Blobs}
	b.env.Attempts = l.seal
	s := wire.ExtractSettings{ImportSettings: wire.ImportSettings{Name: "school", Columns: settings.AttemptColumns()}, Source: jobfile.SourceSpec{Kind: settings.Attempts}}
	if _, _, err := b.extractDir(s, "", "", ""); err == nil || !strings.Contains(err.Error(), "the attempt log: no events") {
		t.Errorf("an empty log: %v", err)
	}
	base, last := "", ""
	for n := range 3 {
		for k := range 4 {
			l.add([]string{"ann", "bob"}[k%2], fmt.Sprint(n*4+k), "s1", k < 2)
		}
		r, plan, err := b.extractDir(s, base, last, "")
		if err != nil {
			t.Fatal(err)
		}
		base, last = r.Outputs["extraction"], plan
		got := b.ids(r.Outputs["dataset"])
		for k := range l.last {
			if got[fmt.Sprint(k)] != 1 || len(got) != int(l.last) {
				t.Fatalf("after %d attempts: %v", l.last, got)
			}
		}
		full, _, err := b.extractDir(s, "", "", "")
		if err != nil || full.Outputs["dataset"] != r.Outputs["dataset"] {
			t.Errorf("in full %v, by increments %v: %v", full.Outputs, r.Outputs, err)
		}
	}
	if _, same, err := b.extractDir(s, base, last, ""); !errors.Is(err, ErrReused) || same != last {
		t.Errorf("with nothing new: %q, %v", same, err)
	}
	text, err := lake.ReadPlan(t.Context(), b.env.Blobs, last)
	if err != nil || strings.Contains(string(text.Source), "ann") || !strings.Contains(string(text.Source), `"first":9`) {
		t.Errorf("plan %s, %v", text.Source, err)
	}
	// A log that was restarted from scratch must not be mistaken for the previous log.
	l.last, l.segments = 20, nil
	l.add("ann", "x", "s1", true)
	var fault *dataplane.InputError
	if _, _, err := b.extractDir(s, base, last, ""); !errors.As(err, &fault) || !strings.Contains(err.Error(), "the next attempt in the log is 21") {
		t.Errorf("another log: %v", err)
	}
	b.env.Attempts = nil
	if _, _, err := b.extractDir(s, "", "", ""); !errors.As(err, &fault) {
		t.Errorf("a worker without the log: %v", err)
	}
}

func TestExtract_ReadsOneCourseOfTheAttemptLog(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	l := &attemptLog{t: t, blobs: b.env.Blobs}
	b.env.Attempts = l.seal
	for _, a := range [][3]string{
		{"old", "", ""}, {"1", "tutor", ""}, {"2", "other", ""}, {"1", "tutor", "algebra"}, {"1", "lingo", "french"}, {"3", "lingo", "french"},
	} {
		l.add("ann", a[0], "s1", true)
		l.waits[len(l.waits)-1].Model, l.waits[len(l.waits)-1].Course = a[1], a[2]
	}
	for filter, want := range map[dataplane.CourseFilter]map[string]int{
		{}:                                      {"old": 1, "1": 1, "2": 1},
		{Course: "french"}:                      {"1": 1, "3": 1},
		{Course: "algebra"}:                     {"1": 1},
		{Course: "algebra", HistoryOf: "tutor"}: {"old@": 1, "1@": 1, "1": 1},
	} {
		r, _, err := b.extractDir(wire.ExtractSettings{
			ImportSettings: wire.ImportSettings{Name: "school", Columns: settings.AttemptColumns()},
			Source:         jobfile.SourceSpec{Kind: settings.Attempts}, Attempts: filter,
		}, "", "", "")
		if err != nil {
			t.Fatal(err)
		}
		if got := b.ids(r.Outputs["dataset"]); !maps.Equal(got, want) {
			t.Errorf("%+v: got IDs %v, want %v", filter, got, want)
		}
	}
}
