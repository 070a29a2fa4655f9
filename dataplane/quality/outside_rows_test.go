package quality_test

import (
	"testing"

	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
	"cohort/dataplane/settings"
)

func TestGates_IgnoreUnusableRowsOutsideTheTimeRange(t *testing.T) {
	const outsideEvents, unusable = 4000, 1000
	events := export(class(40, 0, 0), night(12), 5)
	from := night(7)
	firstDay := from.Unix() / 86400
	for name, c := range map[string]struct {
		day        int64
		isRejected bool
		inRange    int64 // further rows without a skill
		wantOK     bool
	}{
		"without a skill, before the range": {day: firstDay - 1, wantOK: true},
		"without a skill, in the range":     {day: firstDay},
		"over 5 % of the range too":         {day: firstDay - 1, inRange: 150},
		"invalid, before the range":         {day: firstDay - 1, isRejected: true, wantOK: true},
		"invalid, in the range":             {day: firstDay, isRejected: true},
		"invalid, without a date":           {isRejected: true},
	} {
		t.Run(name, func(t *testing.T) {
			extraction := &lake.Extraction{UnusableByDay: map[int64]int64{c.day: unusable}}
			in := quality.Input{At: night(12).UnixMilli(), Spec: settings.DefaultValidate(), Columns: settings.Columns{Skill: "skill"}}
			in.Bounds.From = from.UnixMicro()
			in.Outside = quality.Outside{Events: outsideEvents, Unusable: in.Bounds.CountUnusableOutside(extraction)}
			in.Counts.Kept = countEvents(events) + outsideEvents
			if c.isRejected {
				in.Counts.Rejected = unusable
			} else {
				in.Counts.Dropped = []quality.Drop{{Reason: "skill is empty", Rows: unusable + c.inRange}}
			}
			check := checkParts(t, checkInput{Input: in}, events, 1).merge()
			for range in.Counts.Rejected {
				check.Reject(lake.Reject{Column: "correct", Reason: "the value is no answer", Day: c.day})
			}
			r, _ := check.Finish()
			if r.OK != c.wantOK {
				t.Errorf("passed = %t, want %t; failure: %q", r.OK, c.wantOK, r.Failure)
			}
		})
	}
}

func TestRowGrowth_OmitsUnusableRowsOutsideTheTimeRange(t *testing.T) {
	firstDay := night(7).Unix() / 86400
	after := &lake.Extraction{Kept: 10, Rejected: 500, UnusableByDay: map[int64]int64{firstDay - 1: 300, firstDay: 200}}
	got := quality.MeasureRowGrowth(&lake.Extraction{}, after, quality.Bounds{From: night(7).UnixMicro()})
	if want := (quality.RowGrowth{Usable: 10, Unusable: 200}); got != want {
		t.Errorf("growth = %+v, want %+v", got, want)
	}
}
