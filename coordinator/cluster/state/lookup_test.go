package state_test

import (
	"slices"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func TestLookup_FindsFeatureSetsAlertsAndSilencesByIDPrefix(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 2)
	for _, id := range []string{"ab1", "ab2", "c"} {
		l.made("job-"+id, "weekly", id)
		l.putAlert(incident(id))
		l.must(wire.CmdPutSilence, wire.PutSilence{Silence: wire.Silence{ID: id, Rule: id, Until: l.now + 1000, By: "ann", Reason: "known"}})
	}
	l.made("again", "daily", "ab1") // the same set from another pipeline must not count as a second candidate
	v := l.s.Read()
	for what, find := range map[string]func(ref string) (string, []string){
		"feature set": func(ref string) (string, []string) {
			f, candidates := v.FindFeatureSet(nil, ref)
			if f == nil {
				return "", candidates
			}
			return f.ID, candidates
		},
		"alert": func(ref string) (string, []string) {
			a, candidates := v.FindAlert(nil, ref)
			if a == nil {
				return "", candidates
			}
			return a.ID, candidates
		},
		"silence": func(ref string) (string, []string) {
			s, candidates := v.FindSilence(nil, ref)
			if s == nil {
				return "", candidates
			}
			return s.ID, candidates
		},
	} {
		for ref, want := range map[string]string{"ab1": "ab1", "c": "c", "ab": "", "": "", "x": "", "ab12": ""} {
			id, candidates := find(ref)
			if id != want || (ref == "ab") != slices.Equal(candidates, []string{"ab1", "ab2"}) {
				t.Errorf("%s %q is %q of %v, want %q", what, ref, id, candidates, want)
			}
		}
	}
	if f, _ := v.FindFeatureSet(nil, "daily"); f == nil || f.ID != "ab1" {
		t.Errorf("the newest set of daily is %+v", f)
	}
}

func TestJobsWith_AppliesFilterAndLimit(t *testing.T) {
	l := newLog(t)
	times := map[string]int64{}
	for _, id := range []string{"Demo-1", "demo-2", "other-3"} {
		l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: id[:4]}, Stages: []wire.Stage{batch("s")}})
		times[id] = l.now
	}
	l.must(wire.CmdStopJob, wire.StopJob{Job: "demo-2"})
	for _, c := range []struct {
		filter state.JobFilter
		limit  int
		want   []string
	}{
		{state.JobFilter{}, 0, []string{"other-3", "demo-2", "Demo-1"}},
		{state.JobFilter{}, 2, []string{"other-3", "demo-2"}},
		{state.JobFilter{Search: "EMO"}, 0, []string{"demo-2", "Demo-1"}},
		{state.JobFilter{Search: " demo-2\t"}, 0, []string{"demo-2"}},
		{state.JobFilter{Search: "demo", Status: wire.Pending}, 1, []string{"Demo-1"}},
		{state.JobFilter{Name: "demo"}, 0, []string{"demo-2"}},
		{state.JobFilter{Since: times["demo-2"]}, 0, []string{"other-3", "demo-2"}},
		{state.JobFilter{Since: times["other-3"] + 1}, 0, nil},
	} {
		var got []string
		for _, j := range l.s.Read().JobsWith(nil, c.filter, c.limit) {
			got = append(got, j.ID)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v, limit %d: got %v, want %v", c.filter, c.limit, got, c.want)
		}
	}
}
