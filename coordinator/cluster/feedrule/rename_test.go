package feedrule

import (
	"testing"

	"cohort/coordinator/wire"
)

func renamed(r *Run) {
	r.Data.Guest = true
	r.Continuing = true
	r.Scheduled = true
}

func TestBecomesCurrent_RenamedPipelineNeedsNoPromotion(t *testing.T) {
	testRule(t, becomesCurrent, cases[bool]{
		"no loss":           {edits{renamed, counted}, true},
		"same dataset":      {edits{renamed, served}, true},
		"no count":          {edits{renamed}, false},
		"loss":              {edits{renamed, counted, lossy}, false},
		"loss with traffic": {edits{renamed, counted, lossy, traffic}, false},
		"older":             {edits{renamed, counted, older}, false},
	})
}

func TestMayTakeOver_NeedsTheOnlySchedule(t *testing.T) {
	testRule(t, (*Run).MayTakeOver, cases[bool]{
		"renamed":        {edits{renamed}, true},
		"no dataset":     {edits{renamed, emptyFeed}, true},
		"other source":   {edits{guest, scheduled}, false},
		"experiment":     {edits{renamed, experiment}, false},
		"no schedule":    {edits{renamed, func(r *Run) { r.Scheduled = false }}, false},
		"two schedules":  {edits{renamed, feederScheduled}, false},
		"other mask key": {edits{renamed, otherMask}, false},
	})
}

func TestNeededCheck_LetsARenamedPipelineMoveItsWindow(t *testing.T) {
	testRule(t, (*Run).NeededCheck, cases[*wire.LossCheck]{
		"takeover":      {edits{renamed}, checkOfOld(false)},
		"two schedules": {edits{renamed, feederScheduled}, checkOfOld(true)},
	})
}

func TestContinues_NeedsTheSameAnswers(t *testing.T) {
	const hour = 3_600_000
	for name, c := range map[string]struct {
		run, feeder wire.RunFacts
		want        bool
	}{
		"renamed":         {want: true},
		"same name":       {feeder: wire.RunFacts{Pipeline: "new"}},
		"other model":     {run: wire.RunFacts{Model: "other"}},
		"other course":    {run: wire.RunFacts{Course: "other"}},
		"other source":    {run: wire.RunFacts{Source: "other"}},
		"new window":      {run: wire.RunFacts{Window: 48 * hour}},
		"shorter window":  {run: wire.RunFacts{Window: 24 * hour}, feeder: wire.RunFacts{Window: 48 * hour}},
		"daylight saving": {run: wire.RunFacts{Window: 47 * hour}, feeder: wire.RunFacts{Window: 48 * hour}, want: true},
		"removed window":  {feeder: wire.RunFacts{Window: 48 * hour}, want: true},
	} {
		c.run.Pipeline = "new"
		if got := Continues(c.run, c.feeder); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestInherits_NeverReplacesTheOnlyCopy(t *testing.T) {
	result := func(index uint64, isShared bool) *wire.LatestResult {
		return &wire.LatestResult{Shared: isShared, Meta: wire.Meta{ModifyIndex: index}}
	}
	for name, c := range map[string]struct {
		own, feeder *wire.LatestResult
		want        bool
	}{
		"new pipeline":   {nil, result(2, false), true},
		"nothing stored": {nil, nil, false},
		"own answers":    {result(1, false), result(2, false), false},
		"outdated copy":  {result(1, true), result(2, false), true},
		"current copy":   {result(3, true), result(2, false), false},
	} {
		if got := Inherits(c.own, c.feeder); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
