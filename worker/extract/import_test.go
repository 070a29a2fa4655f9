package extract

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

func TestImport_ProducesDatasetThatCanBeSharded(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	in := map[string]string{"events": b.put(events), "folds": b.put("user,fold\nann,1\nbob,2\ncy,3\n")}
	r, err := b.run(stagekind.Import, importSettings(), in)
	if err != nil {
		t.Fatal(err)
	}
	d := r.Dataset
	if d == nil || d.ID != r.Outputs["dataset"] || d.Name != "school" || d.Events != 6 || d.Students != 3 || d.Skills != 2 || d.Mask == "" {
		t.Errorf("dataset %+v, outputs %v", d, r.Outputs)
	}
	folds, err := lake.ReadFolds(t.Context(), b.env.Blobs, r.Outputs["folds"])
	if err != nil || folds.Len() != 3 {
		t.Fatalf("folds: %v", err)
	}
	bob := mask.New([]byte(mask.DefaultKey)).Mask("bob")
	if f, ok := folds.Fold(bob); !ok || f != 2 {
		t.Errorf("fold of bob: %d, %v", f, ok)
	}
	if s := b.log.String(); !strings.Contains(s, "WARN") || !strings.Contains(s, "mask.key") {
		t.Errorf("no warning of the default key in %q", s)
	}
	if len(b.seen) == 0 {
		t.Error("no progress")
	}
	var out struct{ Dataset wire.ImportResult }
	if err := json.Unmarshal(r.Result, &out); err != nil || out.Dataset.Rows != 6 || out.Dataset.ID != d.ID {
		t.Errorf("result %s: %v", r.Result, err)
	}
	again := newStageRunner(t)
	in["events"], in["folds"] = again.put(events), again.put("user,fold\nann,1\nbob,2\ncy,3\n")
	other, err := again.run(stagekind.Import, importSettings(), in)
	if err != nil || other.Outputs["dataset"] != d.ID || other.Outputs["folds"] != r.Outputs["folds"] {
		t.Errorf("the same files gave %v, then %v (%v)", r.Outputs, other.Outputs, err)
	}
	sharded, err := b.run(stagekind.Shard, wire.ShardSettings{MultiSkill: "combine", Shards: 4}, r.Outputs)
	if err != nil {
		t.Fatal(err)
	}
	set, err := lake.ReadShardSet(t.Context(), b.env.Blobs, sharded.Outputs["shards"])
	if err != nil || set.Students != 3 || set.Answers != 6 || len(set.Shards) != 4 || set.Dataset != d.ID {
		t.Errorf("shard set %+v: %v", set, err)
	}
}

func TestImport_DoesNotWarnWithConfiguredMaskKey(t *testing.T) {
	t.Setenv("SCHOOL_KEY", "a key of some length")
	b := newStageRunner(t)
	s := importSettings()
	s.MaskKey = "env:SCHOOL_KEY"
	r, err := b.run(stagekind.Import, s, map[string]string{"events": b.put(events)})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(b.log.String(), "WARN") || strings.Contains(b.log.String(), "some length") {
		t.Errorf("log %q", b.log.String())
	}
	if want := mask.New([]byte("a key of some length")).Fingerprint(); r.Dataset.Mask != want || r.Outputs["folds"] != "" {
		t.Errorf("mask %q, want %q; outputs %v", r.Dataset.Mask, want, r.Outputs)
	}
}

func TestImport_ReportsInvalidFiles(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		events, folds string
		change        func(*wire.ImportSettings)
		want          []string
	}{
		"strangers":   {events, "user,fold\nann,1\n", nil, []string{"events.csv", "row 4", "user", "2 students", "folds.csv"}},
		"no_rows":     {"user,problem,skill,correct,time\n", "", nil, []string{"events.csv", "no "}},
		"empty":       {"", "", nil, []string{"events.csv", "empty"}},
		"no_column":   {"user,problem,correct,time\nann,p,1,1\n", "", nil, []string{"events.csv", "skill"}},
		"text":        {events + "dan,p1,s1,maybe,4\n", "", nil, []string{"events.csv", "row 8", "correct", "not 1, 0"}},
		"bad_fold":    {events, "user,fold\nann,\n", nil, []string{"folds.csv", "row 2", "the fold is empty"}},
		"no_key":      {events, "", func(s *wire.ImportSettings) { s.MaskKey = "env:COHORT_TEST_NO_SUCH" }, []string{"COHORT_TEST_NO_SUCH"}},
		"strange_key": {events, "", func(s *wire.ImportSettings) { s.MaskKey = "magic" }, []string{"job file: mask key", "env:NAME"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStageRunner(t)
			s := importSettings()
			if c.change != nil {
				c.change(&s)
			}
			in := map[string]string{"events": b.put(c.events)}
			if c.folds != "" {
				in["folds"] = b.put(c.folds)
			}
			_, err := b.run(stagekind.Import, s, in)
			if _, ok := errors.AsType[*dataplane.InputError](err); !ok {
				t.Fatalf("error %v (%T), want an input error", err, err)
			}
			for _, want := range c.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("%q does not name %q", err, want)
				}
			}
			if strings.Contains(err.Error(), "\n") || strings.Contains(err.Error(), "magic") {
				t.Errorf("%q is more than a line", err)
			}
		})
	}
}
