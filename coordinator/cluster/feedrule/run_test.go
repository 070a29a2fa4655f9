package feedrule

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const now = 3000

func dataset(name string, index uint64) wire.FedDataset {
	return wire.FedDataset{
		Dataset: name, Revision: "revision of " + name, IDColumns: "ids", Mask: "key",
		JobAt: int64(index) * 1000, Reading: wire.Reading{SubmitIndex: index},
	}
}

// edits change a validated regular run of the feeding pipeline, which reads a source and has no schedule.
type edits []func(*Run)

func (all edits) run() *Run {
	feed := &wire.Feed{Datasets: []wire.FedDataset{dataset("old", 1)}}
	r := &Run{Level: featurelevel.RenamedPipelines, Feed: feed, Data: dataset("new", 2), Regular: true, Validated: true}
	for _, edit := range all {
		edit(r)
	}
	return r
}

func guest(r *Run)           { r.Data.Guest = true }
func experiment(r *Run)      { r.Regular = false }
func traffic(r *Run)         { r.HasTraffic = true }
func scheduled(r *Run)       { r.Scheduled = true }
func feederScheduled(r *Run) { r.FeederScheduled = true }
func upload(r *Run)          { r.Data.Upload = "new file" }
func oldUpload(r *Run)       { r.Feed.Datasets[0].Upload = "old file" }
func served(r *Run)          { r.Data.Dataset = "old" }
func older(r *Run)           { r.Data.Reading.SubmitIndex = 0 }
func catchUp(r *Run)         { r.End = 999 }
func emptyFeed(r *Run)       { r.Feed.Datasets = nil }
func otherCourse(r *Run)     { r.Data.Course = "other" }
func otherColumns(r *Run)    { r.Data.IDColumns = "other" }
func otherMask(r *Run)       { r.Data.Mask = "other" }
func counted(r *Run)         { r.Loss.LossBasis = r.NeededCheck().LossBasis }
func lossy(r *Run)           { r.Loss.Answers = 1 }

type cases[T any] map[string]struct {
	edits edits
	want  T
}

func testRule[T any](t *testing.T, rule func(*Run) T, all cases[T]) {
	t.Helper()
	for name, c := range all {
		t.Run(name, func(t *testing.T) {
			got := rule(c.edits.run())
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func becomesCurrent(r *Run) bool { return r.BecomesCurrent(now) }

func TestClaims_NeverDisplacesAScheduleWithAOneOffJob(t *testing.T) {
	testRule(t, (*Run).Claims, cases[bool]{
		"no schedules":   {nil, true},
		"both scheduled": {edits{scheduled, feederScheduled}, true},
		"one-off job":    {edits{feederScheduled}, false},
		"experiment":     {edits{scheduled, experiment}, false},
	})
}

func TestReclaims_NeedsAnAbandonedFeed(t *testing.T) {
	testRule(t, (*Run).Reclaims, cases[bool]{
		"abandoned":       {edits{guest}, true},
		"scheduled":       {edits{guest, scheduled, feederScheduled}, false},
		"experiment":      {edits{guest, experiment}, false},
		"already feeding": {nil, false},
	})
}

func TestBecomesCurrent_NeedsANewerValidatedRun(t *testing.T) {
	sameRun := func(r *Run) { r.Data = dataset("new", 1) }
	testRule(t, becomesCurrent, cases[bool]{
		"newer":              {nil, true},
		"first":              {edits{emptyFeed, catchUp}, true},
		"not validated":      {edits{func(r *Run) { r.Validated = false }}, false},
		"older":              {edits{older, traffic}, false},
		"same run":           {edits{sameRun}, false},
		"retried extraction": {edits{sameRun, func(r *Run) { r.Data.Reading.ExtractIndex = 5 }}, true},
		"clock set back":     {edits{func(r *Run) { r.Data.JobAt = 1 }}, true},
	})
}

func TestBecomesCurrent_RejectsARangeThatEndsEarlier(t *testing.T) {
	testRule(t, becomesCurrent, cases[bool]{
		"earlier":                   {edits{catchUp, traffic}, false},
		"same end":                  {edits{func(r *Run) { r.End = 1000 }}, true},
		"current run in the future": {edits{catchUp, func(r *Run) { r.Feed.Datasets[0].JobAt = now + 1 }}, true},
	})
}

func TestBecomesCurrent_GuardsANewUpload(t *testing.T) {
	testRule(t, becomesCurrent, cases[bool]{
		"no loss":           {edits{upload, counted}, true},
		"loss":              {edits{upload, counted, lossy}, false},
		"loss with traffic": {edits{upload, counted, lossy, traffic}, true},
	})
}

func TestBecomesCurrent_GuestNeedsTrafficAndAllAnswers(t *testing.T) {
	testRule(t, becomesCurrent, cases[bool]{
		"both":           {edits{guest, counted, traffic}, true},
		"no traffic":     {edits{guest, counted}, false},
		"loss":           {edits{guest, counted, lossy, traffic}, false},
		"already served": {edits{guest, served, traffic}, false},
	})
}

func checkOfOld(isStrict bool) *wire.LossCheck {
	return &wire.LossCheck{Dataset: "old", LossBasis: wire.LossBasis{Revision: "revision of old", Strict: isStrict}}
}

func TestNeededCheck_CoversUploadsAndGuests(t *testing.T) {
	testRule(t, (*Run).NeededCheck, cases[*wire.LossCheck]{
		"source":                 {nil, nil},
		"new upload":             {edits{upload}, checkOfOld(false)},
		"source after an upload": {edits{oldUpload}, checkOfOld(false)},
		"source after a guest":   {edits{oldUpload, func(r *Run) { r.Feed.Datasets[0].Guest = true }}, nil},
		"guest":                  {edits{guest}, checkOfOld(true)},
		"other columns":          {edits{guest, otherColumns}, checkOfOld(true)},
		"other course":           {edits{guest, otherCourse}, nil},
		"already served":         {edits{guest, served}, nil},
		"only attempts":          {edits{guest, func(r *Run) { r.Feed.Datasets[0].Dataset = "" }}, nil},
		"erased":                 {edits{guest, func(r *Run) { r.Feed.Datasets[0].Dataset = wire.ErasedFile }}, nil},
	})
}

func TestNeededCheck_ComparesAGuestsAttemptsWithTheNewestDataset(t *testing.T) {
	returnsToAttempts := func(r *Run) {
		r.Feed.Datasets = append(r.Feed.Datasets, wire.FedDataset{})
		r.Data.IDColumns = ""
	}
	testRule(t, (*Run).NeededCheck, cases[*wire.LossCheck]{
		"guest":            {edits{returnsToAttempts, guest}, checkOfOld(true)},
		"previous release": {edits{returnsToAttempts, guest, func(r *Run) { r.Level-- }}, nil},
	})
}

func TestKeepsAnswers_NeedsTheRequestedCount(t *testing.T) {
	testRule(t, (*Run).KeepsAnswers, cases[bool]{
		"no count":               {edits{guest}, false},
		"other revision":         {edits{guest, counted, func(r *Run) { r.Loss.Revision = "other" }}, false},
		"not strict":             {edits{upload, counted, guest}, false},
		"lost dataset":           {edits{guest, counted, func(r *Run) { r.Loss.Missing = "old" }}, true},
		"replaced by an erasure": {edits{guest, counted, func(r *Run) { r.Loss.Missing = "former" }}, false},
	})
}

func TestInsert_KeepsTheDatasetsOfOtherReaders(t *testing.T) {
	names := func(r *Run) (all []string) {
		datasets, _ := Insert(r.Feed.Datasets, r.Data)
		for _, d := range datasets {
			all = append(all, d.Dataset)
		}
		return all
	}
	testRule(t, names, cases[[]string]{
		"same readers":  {nil, []string{"new"}},
		"unknown mask":  {edits{func(r *Run) { r.Feed.Datasets[0].Mask = "" }}, []string{"new"}},
		"other course":  {edits{otherCourse}, []string{"new", "old"}},
		"other columns": {edits{otherColumns}, []string{"new", "old"}},
		"other mask":    {edits{otherMask}, []string{"new", "old"}},
		"only attempts": {edits{func(r *Run) { r.Data.IDColumns = "" }}, []string{"", "old"}},
	})
}

func TestInsert_KeepsTheRevisionOfUnchangedHistories(t *testing.T) {
	type outcome struct {
		Revision string
		Changed  bool
	}
	insert := func(r *Run) outcome {
		datasets, changed := Insert(r.Feed.Datasets, r.Data)
		return outcome{datasets[0].Revision, changed}
	}
	testRule(t, insert, cases[outcome]{
		"new dataset":  {nil, outcome{"revision of new", true}},
		"same dataset": {edits{served}, outcome{"revision of old", false}},
	})
}
