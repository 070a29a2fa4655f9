package evaluate

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/packed"
	"cohort/dkt/sequence"
	"cohort/worker/train/traintest"
)

// maskedLog is a dataset of simulated students whose ids are masked with a given key. It implements task.Shards.
type maskedLog struct {
	*traintest.Students
	masker  *mask.Masker
	dataset string
}

func (l *maskedLog) Histories(ctx context.Context, id string) (*lake.ShardSet, *packed.Histories, error) {
	set, histories, err := l.Students.Histories(ctx, id)
	set.Dataset, set.Mask, set.MultiSkill = l.dataset, l.masker.Fingerprint(), lake.Combine
	return set, histories, err
}

// id returns the masked id of student k.
func (l *maskedLog) id(k int) string { return l.masker.Mask(fmt.Sprint("student", k)) }

// The production model is trained on the first oldStudents students. The other students give their answers later.
const oldStudents, allStudents = 400, 440

// newMaskedLog stores a dataset with the given number of students. cut selects the range of each student's n answers to
// include.
func newMaskedLog(r *round, key string, students int, cut func(n int) (from, end int)) *maskedLog {
	r.t.Helper()
	l, events := &maskedLog{Students: traintest.NewStudents(students), masker: mask.New([]byte(key))}, lake.NewEvents()
	for k := range l.List {
		h := &l.List[k]
		from, end := cut(len(h.Skill))
		h.Student, h.Skill, h.Correct = l.id(k), h.Skill[from:end], h.Correct[from:end]
		for a, skill := range h.Skill {
			at := 1_700_000_000_000_000 + int64(k/oldStudents*1_000_000+(from+a)*1000+k)*1_000_000
			e := dataplane.Event{Student: h.Student, Time: at, Item: fmt.Sprint(from + a), Skill: fmt.Sprint("skill", skill), Correct: h.Correct[a] == 1}
			if err := events.Add(e); err != nil {
				r.t.Fatal(err)
			}
		}
	}
	slices.SortFunc(l.List, func(a, b dataplane.History) int { return strings.Compare(a.Student, b.Student) })
	var err error
	if _, l.dataset, err = lake.WriteDataset(r.t.Context(), r.blobs, events, l.masker.Fingerprint()); err != nil {
		r.t.Fatal(err)
	}
	return l
}

func partOf(student string, s wire.Split) sequence.Part {
	return sequence.PartByHash(student, s.Seed, s.Test, s.Valid)
}

func TestEvaluate_ComparesOnlyOnUnseenStudents(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs 19 evaluations: make test-all runs it")
	}
	r := newRound(t, 1, traintest.NewStudents(80))
	production, candidate := r.trial(1), r.trial(2)
	whole := func(n int) (int, int) { return 0, n }
	slid := func(n int) (int, int) { return max(n-12, 0), n } // drops the oldest answers
	old := newMaskedLog(r, "old", oldStudents, func(n int) (int, int) { return 0, n - 1 })
	split := traintest.Settings().Split
	reseeded, tiny := split, wire.Split{Seed: split.Seed, Test: 0.001, Valid: 0.2}
	reseeded.Seed++
	lineage := func(dataset string, s wire.Split) *wire.Lineage {
		return &wire.Lineage{Manifest: r.put(wire.ModelManifest{Dataset: dataset, Split: s})}
	}
	missing := strings.Repeat("0", 64)
	erased, allErased := lineage(missing, split), lineage(missing, reseeded)
	erased.Remaining, allErased.Remaining = &wire.RemainingData{Dataset: old.dataset}, &wire.RemainingData{Dataset: wire.ErasedFile}
	for name, c := range map[string]struct {
		data       *maskedLog
		production *wire.Lineage
		before     *wire.Split // the production model's split; nil if no comparison is expected
		cause      wire.OverlapCause
	}{
		"weekly":                  {data: newMaskedLog(r, "old", allStudents, whole), production: lineage(old.dataset, split)},
		"after an erasure":        {data: old, production: erased},
		"all students erased":     {data: old, production: allErased},
		"other seed":              {newMaskedLog(r, "old", allStudents, whole), lineage(old.dataset, reseeded), &reseeded, wire.OverlapSplit},
		"other key":               {newMaskedLog(r, "new", allStudents, whole), lineage(old.dataset, split), &split, wire.OverlapMaskKey},
		"other key, later window": {newMaskedLog(r, "new", allStudents, slid), lineage(old.dataset, split), &split, wire.OverlapMaskKey},
		"nobody held out":         {old, lineage(old.dataset, tiny), nil, wire.OverlapSplit},
		"dataset missing":         {old, lineage(missing, split), nil, wire.OverlapUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			evaluate := func(data *maskedLog, lineage *wire.Lineage) *wire.Evaluation {
				env, a := r.env(0), r.evaluation(map[string]string{"weights": candidate, "production": production})
				env.Shards = data
				a.Production = lineage
				result, err := Evaluate(t.Context(), env, a)
				if err != nil {
					t.Fatal(err)
				}
				return result.Evaluation
			}
			got, plain := evaluate(c.data, c.production), evaluate(c.data, r.lineageWithoutOverlap())
			if c.cause == "" {
				if d := cmp.Diff(plain, got); d != "" {
					t.Errorf("the evaluation has changed: %s", d)
				}
				return
			}
			if got.Overlap == nil || got.Overlap.Cause != c.cause || got.Of != plain.Of || got.Incomparable() != (c.before == nil) {
				t.Fatalf("overlap %#v, measures %+v, want cause %s and %+v", got.Overlap, got.Of, c.cause, plain.Of)
			}
			if c.before == nil {
				return
			}
			// The reference is a plain evaluation of data from which the other test students were removed.
			seen := map[string]bool{}
			for k := range oldStudents {
				seen[c.data.id(k)] = partOf(old.id(k), *c.before) != sequence.Test
			}
			unseen, students := *c.data, *c.data.Students
			students.List = slices.DeleteFunc(slices.Clone(students.List), func(h dataplane.History) bool {
				return seen[h.Student] && partOf(h.Student, split) == sequence.Test
			})
			unseen.Students = &students
			want := evaluate(&unseen, r.lineageWithoutOverlap())
			if got.Paired() != want.Of || got.Against != want.Against || got.GainLow != want.GainLow || want.Of.Answers >= plain.Of.Answers {
				t.Errorf("compared %+v with %+v, want %+v with %+v", got.Paired(), got.Against, want.Of, want.Against)
			}
		})
	}
}
