package stage

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/stream/fetch"
)

// twoItemEvents returns a log and a fold file for 30 students. They answer two items of one skill, and the second item
// is harder. Every third student is in the test part.
func twoItemEvents() (events, folds string) {
	var e, f strings.Builder
	e.WriteString("user,problem,skill,correct,time,ms\n")
	f.WriteString("user,fold\n")
	for k := range 30 {
		fmt.Fprintf(&f, "u%d,%d\n", k, k%3)
		for step := range 8 {
			right := 0
			if k%4 > 2*(step%2) {
				right = 1
			}
			fmt.Fprintf(&e, "u%d,p%d,add,%d,%d,%d\n", k, step%2, right, step, 100*step)
		}
	}
	return e.String(), f.String()
}

func TestShard_IncludesAdditionalModelInputs(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	events, folds := twoItemEvents()
	s := importSettings()
	s.Columns.Elapsed = "ms"
	data, err := b.run(stagekind.Import, s, map[string]string{"events": b.put(events), "folds": b.put(folds)})
	if err != nil {
		t.Fatal(err)
	}
	split := &wire.Split{File: "folds", Test: 0, Valid: 1}
	settings := wire.ShardSettings{MultiSkill: "combine", Shards: 3, Inputs: []string{"elapsed", "difficulty"}, Split: split}
	r, err := b.run(stagekind.Shard, settings, data.Outputs)
	if err != nil {
		t.Fatal(err)
	}
	set, histories, err := fetch.New("", b.env.Blobs, nil, slog.New(slog.DiscardHandler)).Histories(t.Context(), r.Outputs["shards"])
	if err != nil {
		t.Fatal(err)
	}
	in := set.Inputs
	if in == nil || len(in.Levels) == 0 || len(in.Paces) == 0 || len(set.Skills) != 1 || in.Names[0] != "difficulty" {
		t.Fatalf("set %+v, inputs %+v", set, in)
	}
	text, err := lake.Read(t.Context(), b.env.Blobs, in.Items)
	if err != nil {
		t.Fatal(err)
	}
	var items map[string]dataplane.Difficulty
	// Fold 2 is the training part: 10 students with 4 answers per item.
	if err := json.Unmarshal(text, &items); err != nil || items["p0"].Answers != 40 || items["p0"].Value >= items["p1"].Value {
		t.Errorf("items %v, %v", items, err)
	}
	for _, h := range histories.All() {
		if len(h.Level) != 8 || h.Level[0] >= h.Level[1] || h.Pace[0] != 0 || h.Pace[1] != 1 || h.Pace[7] <= h.Pace[1] {
			t.Errorf("student %s has levels %v, paces %v", h.Student, h.Level, h.Pace)
		}
	}
	for name, change := range map[string]func(s *wire.ShardSettings, in map[string]string){
		"other-split": func(s *wire.ShardSettings, in map[string]string) {
			delete(in, "folds")
			s.Split = &wire.Split{Test: 0.2, Valid: 0.2, Seed: 1}
		},
		"plain": func(s *wire.ShardSettings, in map[string]string) { s.Inputs, s.Split = nil, nil },
	} {
		other, inputs := settings, map[string]string{"dataset": data.Outputs["dataset"], "folds": data.Outputs["folds"]}
		change(&other, inputs)
		again, err := b.run(stagekind.Shard, other, inputs)
		if err != nil || again.Outputs["shards"] == r.Outputs["shards"] {
			t.Errorf("%s: shards %s, %v", name, again.Outputs["shards"], err)
		}
	}
}

// The content of shards without additional inputs must not change.
func TestShard_KeepsContentWithoutAdditionalInputs(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	data, err := b.run(stagekind.Import, importSettings(), map[string]string{"events": b.put(events), "folds": b.put("user,fold\nann,1\nbob,2\ncy,3\n")})
	if err != nil {
		t.Fatal(err)
	}
	r, err := b.run(stagekind.Shard, wire.ShardSettings{MultiSkill: "combine", Shards: 4}, data.Outputs)
	if err != nil {
		t.Fatal(err)
	}
	const want = "1ea15a896342f45bdf78e02720acfa5f8f0b1f8611d5f58f081d07b2e3b1609a"
	if got := b.hashShards(r.Outputs["shards"]); got != want {
		t.Errorf("the decoded shards have the hash %s, want %s", got, want)
	}
}

func TestShard_ReportsInputsMissingFromEvents(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	s := importSettings()
	s.Columns.Item = ""
	data, err := b.run(stagekind.Import, s, map[string]string{"events": b.put(events), "folds": b.put("user,fold\nann,1\nbob,2\ncy,3\n")})
	if err != nil {
		t.Fatal(err)
	}
	split := &wire.Split{Test: 0.2, Valid: 0.2}
	for want, settings := range map[string]wire.ShardSettings{
		"data.columns.elapsed": {Inputs: []string{"elapsed"}, Split: split},
		"data.columns.item":    {Inputs: []string{"difficulty"}, Split: split},
		"need a split":         {Inputs: []string{"difficulty"}},
	} {
		settings.MultiSkill, settings.Shards = "repeat", 2
		_, err := b.run(stagekind.Shard, settings, map[string]string{"dataset": data.Outputs["dataset"]})
		if _, ok := errors.AsType[*dataplane.InputError](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	in := map[string]string{"dataset": data.Outputs["dataset"], "folds": strings.Repeat("0", 64)}
	if _, err := b.run(stagekind.Shard, wire.ShardSettings{MultiSkill: "repeat", Shards: 2, Inputs: []string{"difficulty"}, Split: split}, in); !errors.Is(err, lake.ErrNotFound) {
		t.Errorf("no fold table: %v", err)
	}
}
