package feedrule

import (
	"testing"

	"cohort/coordinator/wire"
)

// storedAt returns a record that a run has stored right after its submission at a Raft index.
func storedAt(job string, index uint64) *wire.LatestResult {
	return &wire.LatestResult{Job: job, Outputs: map[string]string{"extraction": job}, SubmitIndex: index, Meta: wire.Meta{ModifyIndex: index}}
}

func sharedAt(job string, index uint64) *wire.LatestResult {
	r := storedAt(job, index)
	r.Shared = true
	return r
}

func TestExtraction_Start(t *testing.T) {
	type run = Extraction
	const trial = ReplacesSeries
	set := storedAt("set", 1)
	series := storedAt("series", 2)
	newest := storedAt("newest", 3)
	feeder := storedAt("feeder", 4)
	for name, c := range map[string]struct {
		run  run
		want string
	}{
		"first run":              {},
		"regular run":            {run{Access: ReplacesSet, Set: set, Series: series, Newest: newest}, "set"},
		"backfill":               {run{Access: ReadsOnly, Set: set, Series: series}, "set"},
		"read-only run":          {run{Access: ReadsUnlessFresh, Set: set, Series: series}, "set"},
		"fresh read-only run":    {run{Access: ReadsUnlessFresh, Fresh: true, Set: set, Feeder: feeder}, ""},
		"repeated experiment":    {run{Access: trial, Set: set, Series: series}, "series"},
		"first experiment":       {run{Access: trial, Set: set, Newest: newest}, "set"},
		"no set":                 {run{Access: trial, Newest: newest}, "newest"},
		"empty set":              {run{Set: &wire.LatestResult{}, Newest: newest}, ""},
		"new name":               {run{Feeder: feeder}, "feeder"},
		"empty feeder":           {run{Feeder: &wire.LatestResult{}}, ""},
		"own set":                {run{Set: set, Feeder: feeder}, "set"},
		"own series":             {run{Newest: newest, Feeder: feeder}, "newest"},
		"former name":            {run{Set: sharedAt("set", 1), Feeder: feeder}, "feeder"},
		"newer than the feeder":  {run{Set: sharedAt("set", 5), Feeder: feeder}, "set"},
		"shared series, own set": {run{Access: trial, Set: set, Series: sharedAt("series", 2), Feeder: feeder}, "series"},
	} {
		t.Run(name, func(t *testing.T) {
			got := ""
			if start := c.run.Start(); start != nil {
				got = start.Job
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestExtraction_StoresAndDiscards(t *testing.T) {
	type run = Extraction
	const regular, trial = ReplacesSet, ReplacesSeries
	earlier := storedAt("earlier", 4)
	later := storedAt("later", 6)
	for name, c := range map[string]struct {
		run  run
		want bool
	}{
		"first run":                    {run{Access: regular}, true},
		"newer run":                    {run{Access: regular, Set: earlier}, true},
		"retry of the last run":        {run{Access: regular, Set: storedAt("same", 5)}, true},
		"older run":                    {run{Access: regular, Set: later}, false},
		"older than an empty set":      {run{Access: regular, Set: &wire.LatestResult{SubmitIndex: 6}}, false},
		"older than the feeder's run":  {run{Access: regular, Feeder: later}, false},
		"backfill":                     {run{Access: ReadsOnly, Set: earlier}, false},
		"read-only run":                {run{Access: ReadsUnlessFresh, Set: earlier}, false},
		"last experiment of a series":  {run{Access: trial, Set: later, Series: earlier}, true},
		"older experiment of a series": {run{Access: trial, Set: earlier, Series: later}, false},
	} {
		t.Run(name, func(t *testing.T) {
			c.run.SubmitIndex = 5
			if got := c.run.Stores(); got != c.want {
				t.Errorf("Stores = %t, want %t", got, c.want)
			}
			if c.run.Discards() {
				t.Error("Discards = true without Fresh")
			}
			c.run.Fresh = true
			if got := c.run.Discards(); got != c.want {
				t.Errorf("Discards = %t, want %t", got, c.want)
			}
		})
	}
}

func TestIsOutdated(t *testing.T) {
	added := wire.AnswerUse{From: "set", Line: "set", Stored: &wire.StoredExtraction{}}
	discarded := wire.AnswerUse{From: "set", Line: "set", Stored: &wire.StoredExtraction{Discard: true}}
	for name, c := range map[string]struct {
		unfinished, stored wire.AnswerUse
		want               bool
	}{
		"same record":            {wire.AnswerUse{Line: "set"}, added, true},
		"reader":                 {wire.AnswerUse{From: "set"}, added, false},
		"reader after fresh":     {wire.AnswerUse{From: "set"}, discarded, true},
		"own series after fresh": {wire.AnswerUse{From: "series", Line: "series"}, discarded, false},
	} {
		if got := IsOutdated(&c.unfinished, &c.stored); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestFindOmittedJob(t *testing.T) {
	all := []*wire.LatestResult{storedAt("a", 1), storedAt("c", 3), storedAt("b", 2)}
	for k, want := range []string{"c", "", "c"} {
		if got := FindOmittedJob(all[k], all); got != want {
			t.Errorf("for %s: got %q, want %q", all[k].Job, got, want)
		}
	}
}
