package stage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
	"cohort/dkt/feature"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

const (
	usHour = int64(3_600_000_000)
	usBase = 1_700_438_400 * int64(1_000_000) // 2023-11-20
)

// studentID returns the masked ID of student k. All IDs fall into the first two parts of a dataset. That keeps the
// tests fast, because each part's file has a fixed cost.
func studentID(k int) string {
	for n := 0; ; n++ {
		id := fmt.Sprintf("%032x", n*7919)
		if dataplane.StudentShard(id, dataplane.Parts) >= 2 {
			continue
		}
		if k == 0 {
			return id
		}
		k--
	}
}

// eventLog draws the answers of students over some days.
func eventLog(seed uint32, students, answers int) []dataplane.Event {
	var all []dataplane.Event
	for s := range students {
		now := usBase
		for k := range answers {
			w := kernels.Philox([2]uint32{seed, 9}, [4]uint32{uint32(s), uint32(k), 0, 0})
			now += int64(w[0] % 20 * w[0] % 20 * 600_000_000)
			all = append(all, dataplane.Event{
				Student: studentID(s), Time: now, ID: fmt.Sprint(k), Item: fmt.Sprintf("i%02d", w[1]%25), Skill: fmt.Sprintf("k%d", w[1]%25%6),
				Correct: w[2]%100 < 55+w[1]%25, Elapsed: int64(w[3] % 4 * w[3] % 9000),
			})
		}
	}
	return all
}

func (b *stageRunner) dataset(events []dataplane.Event) string {
	b.t.Helper()
	c := lake.NewEvents()
	for _, e := range events {
		if err := c.Add(e); err != nil {
			b.t.Fatal(err)
		}
	}
	_, id, err := lake.WriteDataset(b.t.Context(), b.env.Blobs, c, "mask")
	if err != nil {
		b.t.Fatal(err)
	}
	return id
}

// features runs the stage and reads its set.
func (b *stageRunner) features(s wire.FeaturesSettings, in map[string]string) (*lake.FeatureSet, wire.FeaturesResult) {
	b.t.Helper()
	r, err := b.run(stagekind.Features, s, in)
	if err != nil {
		b.t.Fatal(err)
	}
	set, err := lake.ReadFeatureSet(b.t.Context(), b.env.Blobs, r.Outputs["features"])
	if err != nil {
		b.t.Fatal(err)
	}
	var out struct{ Features wire.FeaturesResult }
	if err := json.Unmarshal(r.Result, &out); err != nil {
		b.t.Fatal(err)
	}
	if r.Features == nil || r.Features.ID != r.Outputs["features"] || out.Features.ID != r.Features.ID || r.Features.Name != s.Name {
		b.t.Errorf("record %+v, result %+v", r.Features, out.Features)
	}
	return set, out.Features
}

// testSplit returns a split with training, validation and test students.
func testSplit() wire.Split { return wire.Split{Test: 0.2, Valid: 0.1, Seed: 3} }

// goldenSet is the hash of the decoded feature set that the next test builds. It should change only with
// feature.Version or the manifest format.
const goldenSet = "70eb46984e8261fe0ba30d368cd1fa520d730e818869cb5a72e9377ac52e6e69"

func TestFeatures_AreDeterministic(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	events := eventLog(1, 40, 30)
	s := wire.FeaturesSettings{Name: "weekly", Split: testSplit(), Cut: usBase + 15*usHour, Spec: jobfile.FeaturesSpec{Recent: 5, Gap: "20m"}}
	set, out := b.features(s, map[string]string{"dataset": b.dataset(events)})
	if got := b.hashFeatures(out.ID); got != goldenSet {
		t.Errorf("the decoded set has the hash %s, want %s: raise feature.Version if the change is intended", got, goldenSet)
	}
	if !out.Clock || out.Students != 40 || out.Items != 25 || out.Skills != 6 || out.Kept != 0 || out.Events >= 1200 || out.Events < 300 || !out.Fit.Converged {
		t.Errorf("%+v", out)
	}
	if set.Settings.Gap != 20*60*1_000_000 || set.Settings.Recent != 5 || set.Mask != "mask" || out.Rows != set.Tables[0].Rows+set.Tables[1].Rows+set.Tables[2].Rows {
		t.Errorf("%+v, %+v", set.Settings, out)
	}
	last := b.seen[len(b.seen)-1]
	if last.Done != 1200 || last.Total != 1200 || !strings.Contains(last.Message, "items") {
		t.Errorf("last progress %+v", last)
	}
	slices.Reverse(events)
	other := newStageRunner(t)
	s.Name = "another"
	if _, again := other.features(s, map[string]string{"dataset": other.dataset(events)}); again.ID != out.ID {
		t.Error("another order of events, and another pipeline's name, give another set")
	}
}

// computeRows computes a student's rows directly from the student's events.
func computeRows(t interface{ Fatal(...any) }, b lake.Blobs, set *lake.FeatureSet, student string) []lake.StudentRows {
	m, err := lake.ReadManifest(context.Background(), b, set.Dataset)
	if err != nil {
		t.Fatal(err)
	}
	s := feature.NewStudent(student, feature.Settings{Recent: set.Settings.Recent, Gap: set.Settings.Gap, Clock: set.Settings.Clock})
	err = m.ReadStudent(context.Background(), b, student, func(e dataplane.Event) error {
		if set.Cut == 0 || e.Time < set.Cut {
			s.Add(e)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	users := []feature.UserRow{s.Row(set.Cut)}
	if users[0].Answers == 0 {
		users = nil
	}
	return []lake.StudentRows{{Name: feature.Users, Rows: feature.UserTable(users)}, {Name: feature.Skills, Rows: feature.SkillTable(s.Skills())}}
}

func TestFeatures_OfflineValuesMatchOnlineValues(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	id := b.dataset(eventLog(2, 30, 25))
	rapid.Check(t, func(r *rapid.T) {
		cut := rapid.OneOf(rapid.Just(int64(0)), rapid.Int64Range(usBase, usBase+45*usHour)).Draw(r, "cut")
		spec := jobfile.FeaturesSpec{Recent: rapid.IntRange(1, 9).Draw(r, "recent"), Gap: rapid.SampledFrom([]string{"", "5m", "2h"}).Draw(r, "gap")}
		set, _ := b.features(wire.FeaturesSettings{Cut: cut, Spec: spec, Split: testSplit()}, map[string]string{"dataset": id})
		for range 5 {
			student := studentID(rapid.IntRange(0, 31).Draw(r, "student")) // students 30 and 31 are not in the data
			offline, err := lake.FeaturesOf(context.Background(), b.env.Blobs, set, student)
			if err != nil {
				r.Fatal(err)
			}
			if d := cmp.Diff(offline, computeRows(r, b.env.Blobs, set, student), equalBits(), cmpopts.EquateEmpty()); d != "" {
				r.Fatalf("student %s at %d: %s", student, cut, d)
			}
		}
	})
}

// equalBits compares floats by their bits. All NaNs are equal.
func equalBits() cmp.Option {
	return cmp.Comparer(func(a, b float64) bool { return a == b && 1/a == 1/b || a != a && b != b })
}

func TestFeatures_IgnoreEventsAfterCutoff(t *testing.T) {
	t.Parallel()
	events := eventLog(3, 20, 25)
	rapid.Check(t, func(r *rapid.T) {
		cut := rapid.Int64Range(usBase, usBase+35*usHour).Draw(r, "cut")
		var other []dataplane.Event
		for k, e := range events {
			if e.Time >= cut {
				switch rapid.IntRange(0, 4).Draw(r, "what") {
				case 0:
					continue // drop the event
				case 1:
					e.Correct, e.Skill, e.Elapsed = !e.Correct, "unheard", 77
				case 2:
					e.Time, e.Item = cut+int64(k), "new"
				case 3:
					// Move the event to a random student, with a new ID. If it kept an ID that the student has already
					// used, it would count as a correction of that earlier answer.
					e.Student, e.ID = studentID(rapid.IntRange(0, 25).Draw(r, "whose")), fmt.Sprint("moved", k)
				}
			}
			other = append(other, e)
		}
		b := newStageRunner(t)
		s := wire.FeaturesSettings{Cut: cut, Split: testSplit()}
		x, _ := b.features(s, map[string]string{"dataset": b.dataset(events)})
		y, _ := b.features(s, map[string]string{"dataset": b.dataset(other)})
		if d := cmp.Diff(x.Tables, y.Tables); d != "" || x.Fit != y.Fit || x.Events != y.Events || x.Students != y.Students || x.Settings != y.Settings {
			r.Fatalf("the future moved the past: %s\n%+v\n%+v", d, x, y)
		}
	})
}

func TestFeatures_ReusingEarlierSetGivesSameResult(t *testing.T) {
	t.Parallel()
	events := eventLog(4, 40, 20)
	rapid.Check(t, func(r *rapid.T) {
		b := newStageRunner(t)
		day := rapid.Int64Range(usBase, usBase+35*usHour).Draw(r, "day")
		late := rapid.IntRange(0, len(events)-1).Draw(r, "late") // an old event that arrives late
		var before []dataplane.Event
		for k, e := range events {
			if e.Time < day && k != late {
				before = append(before, e)
			}
		}
		if len(before) == 0 {
			return
		}
		cuts := rapid.SliceOfN(rapid.SampledFrom([]int64{0, day, day + 9*usHour}), 2, 2).Draw(r, "cuts")
		first := wire.FeaturesSettings{Cut: cuts[0], Split: testSplit()}
		_, base := b.features(first, map[string]string{"dataset": b.dataset(before)})
		second := wire.FeaturesSettings{Cut: cuts[1], Split: testSplit()}
		if rapid.Bool().Draw(r, "other_gap") {
			second.Spec.Gap = "1h"
		}
		in := map[string]string{"dataset": b.dataset(events)}
		_, cold := b.features(second, in)
		in["base"] = base.ID
		_, warm := b.features(second, in)
		if warm.ID != cold.ID {
			r.Fatalf("with the earlier set %s, without it %s", warm.ID, cold.ID)
		}
		if (second.Spec.Gap != "" || warm.Clock != base.Clock) && warm.Kept != 0 {
			r.Fatalf("%d students of a set made otherwise are kept", warm.Kept)
		}
		in["base"] = warm.ID
		if _, again := b.features(second, in); again.ID != cold.ID || again.Kept != cold.Students {
			r.Fatalf("nothing is new, yet %d of %d are kept", again.Kept, cold.Students)
		}
	})
}

func TestFeatures_RecomputeOnlyChangedStudents(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	events := eventLog(5, 40, 20)
	_, base := b.features(wire.FeaturesSettings{}, map[string]string{"dataset": b.dataset(events)})
	more := append(slices.Clone(events), dataplane.Event{Student: events[0].Student, Time: usBase + 900*usHour, Item: "i01", Skill: "k1"})
	in := map[string]string{"dataset": b.dataset(more), "base": base.ID}
	if _, out := b.features(wire.FeaturesSettings{}, in); out.Kept != 39 {
		t.Errorf("%d of 40 students are kept, one is new", out.Kept)
	}
	// With a later cutoff time, the rows are reused, and only their "seconds since" columns are updated.
	later, out := b.features(wire.FeaturesSettings{Cut: usBase + 1000*usHour}, in)
	if out.Kept != 39 {
		t.Errorf("%d of 40 students are kept at a later cut", out.Kept)
	}
	for _, student := range []string{events[0].Student, events[30].Student} {
		offline, err := lake.FeaturesOf(t.Context(), b.env.Blobs, later, student)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(offline, computeRows(t, b.env.Blobs, later, student), equalBits()); d != "" {
			t.Error(d)
		}
	}
	// If the base is missing or is not a feature set, the run recomputes everything instead of failing.
	for name, id := range map[string]string{"gone": lake.Hash([]byte("gone")), "no_set": in["dataset"]} {
		in["base"] = id
		if _, again := b.features(wire.FeaturesSettings{Cut: usBase + 1000*usHour}, in); again.ID != out.ID || again.Kept != 0 {
			t.Errorf("%s: %+v", name, again)
		}
	}
	if !strings.Contains(b.log.String(), "earlier feature set is not used") {
		t.Errorf("no word of it in %q", b.log.String())
	}
}

// missingBlobs is a store that lacks some blobs.
type missingBlobs struct {
	lake.Blobs
	gone map[string]bool
}

func (h missingBlobs) Has(ctx context.Context, hash string) (bool, error) {
	if h.gone[hash] {
		return false, nil
	}
	return h.Blobs.Has(ctx, hash)
}

func (h missingBlobs) Put(ctx context.Context, r io.Reader) (string, int64, error) {
	hash, n, err := h.Blobs.Put(ctx, r)
	delete(h.gone, hash)
	return hash, n, err
}

func TestFeatures_RebuildMissingPart(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	in := map[string]string{"dataset": b.dataset(eventLog(6, 40, 10))}
	base, out := b.features(wire.FeaturesSettings{}, in)
	in["base"] = out.ID
	hash := base.Table(feature.Skills).Parts[1].Hash
	gone := map[string]bool{hash: true}
	b.env.Blobs = missingBlobs{b.env.Blobs, gone}
	set, again := b.features(wire.FeaturesSettings{}, in)
	if again.ID != out.ID || again.Kept != 40 || set.Table(feature.Skills).Parts[1].Hash != hash || len(gone) > 0 {
		t.Errorf("%+v", again)
	}
}

func TestFeatures_FitItemsOnlyOnTrainingStudents(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	events := eventLog(7, 30, 20)
	folds := lake.NewFolds("mask")
	other := slices.Clone(events)
	for k, e := range events {
		fold := int(sequence.StudentHash(e.Student) >> 40 % 5)
		if err := folds.Set(e.Student, fold); err != nil {
			t.Fatal(err)
		}
		if fold < 2 { // folds 0 and 1 are the test and validation parts
			other[k].Correct, other[k].Item = !e.Correct, "only_theirs"
		}
	}
	table, err := lake.WriteFolds(t.Context(), b.env.Blobs, folds)
	if err != nil {
		t.Fatal(err)
	}
	s := wire.FeaturesSettings{Split: wire.Split{Test: 0, Valid: 1}}
	x, _ := b.features(s, map[string]string{"dataset": b.dataset(events), "folds": table})
	y, _ := b.features(s, map[string]string{"dataset": b.dataset(other), "folds": table})
	if d := cmp.Diff(x.Table(feature.Items), y.Table(feature.Items)); d != "" || x.Fit != y.Fit {
		t.Errorf("students who are held out move items: %s", d)
	}
	if x.Table(feature.Users).Parts[0] == y.Table(feature.Users).Parts[0] && x.Table(feature.Users).Parts[1] == y.Table(feature.Users).Parts[1] {
		t.Error("the test changes no student")
	}
	if x.Settings.Folds != table {
		t.Errorf("settings %+v", x.Settings)
	}
}

func TestFeatures_RejectInvalidSettingsAndInputs(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	folds, err := lake.WriteFolds(t.Context(), b.env.Blobs, lake.NewFolds("mask"))
	if err != nil {
		t.Fatal(err)
	}
	id := b.dataset(eventLog(8, 3, 4))
	for name, c := range map[string]struct {
		spec  jobfile.FeaturesSpec
		folds string
		want  []string
	}{
		"gap":      {jobfile.FeaturesSpec{Gap: "long"}, "", []string{"features.gap", `"long"`}},
		"no_gap":   {jobfile.FeaturesSpec{Gap: "0s"}, "", []string{"features", "gap"}},
		"recent":   {jobfile.FeaturesSpec{Recent: -1}, "", []string{"recent", "-1"}},
		"no_folds": {jobfile.FeaturesSpec{}, folds, []string{"3 of 3 students", "fold"}},
	} {
		_, err := b.run(stagekind.Features, wire.FeaturesSettings{Spec: c.spec}, map[string]string{"dataset": id, "folds": c.folds})
		if _, ok := errors.AsType[*dataplane.InputError](err); !ok {
			t.Errorf("%s: %v (%T), want an input error", name, err, err)
			continue
		}
		for _, want := range c.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %q does not name %s", name, err, want)
			}
		}
	}
	if _, err := b.run(stagekind.Features, wire.FeaturesSettings{}, map[string]string{"dataset": lake.Hash(nil)}); !errors.Is(err, lake.ErrNotFound) {
		t.Error(err)
	}
	empty, out := b.features(wire.FeaturesSettings{Cut: 5}, map[string]string{"dataset": id})
	if out.Students != 0 || out.Rows != 0 || out.Clock || empty.Events != 0 {
		t.Errorf("before all events there are %+v", out)
	}
}

// This test needs real data, which is kept outside the repository because of its licence.
func TestFeatures_RunOnAssist2009(t *testing.T) {
	t.Parallel()
	f, err := os.Open(logtest.RealLog(t, "assist2009_events.csv.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close() //nolint:errcheck // read only
	events := lake.NewEvents()
	_, err = tabletest.ReadEvents(t.Context(), f, tabletest.Options{
		File: "assist2009", Mask: mask.New([]byte("key")),
		Columns: jobfile.Columns{Student: "user_id", Item: "problem_id", Skill: "skill_id", Correct: jobfile.Correct{Column: "correct"}, Time: "order_id"},
	}, events.Add)
	if err != nil {
		t.Fatal(err)
	}
	b := newStageRunner(t)
	_, id, err := lake.WriteDataset(t.Context(), b.env.Blobs, events, "m")
	if err != nil {
		t.Fatal(err)
	}
	set, out := b.features(wire.FeaturesSettings{Name: "assist", Split: testSplit()}, map[string]string{"dataset": id})
	t.Logf("%+v", out)
	if out.Clock || out.Students != 4150 || out.Skills != 110 || !out.Fit.Converged {
		t.Errorf("%+v", out)
	}
	answers := int64(0)
	for k := range dataplane.Parts {
		users, err := set.Table(feature.Users).Read(t.Context(), b.env.Blobs, k)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range users.Column("answers").Ints {
			answers += n
		}
	}
	if answers != 274_561 { // the number of answers in shards with multi_skill: combine
		t.Errorf("%d answers", answers)
	}
}
