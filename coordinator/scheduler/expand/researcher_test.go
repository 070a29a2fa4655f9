package expand_test

import (
	"errors"
	"strings"
	"testing"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

func TestCheckResearchersJob_RefusesWhatCouldAffectProduction(t *testing.T) {
	const (
		upload   = "kind: pipeline\ndata: {events: log.csv}\n"
		plain    = upload + "features: {skip: true}\n"
		sourced  = "kind: pipeline\nsource: {kind: attempts}\nfeatures: {skip: true}\n"
		makeCopy = "--set name=NEW --set schedule=null"
	)
	c := schedulertest.NewCluster(t)
	storeSchedule(t, c, lakeNightly+yearly)
	for name, file := range map[string]string{
		"sourced": sourced, "registers": plain + "register: {model: m}\n", "features": upload, "plain": plain, "register-only": sourced,
	} {
		s := mustExpand(t, "name: "+name+"\n"+file, expand.Run{})
		j := wire.Job{ID: name + "-1", Name: name, Kind: "pipeline", Spec: s.Text, RegisterOnly: name == "register-only"}
		c.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: s.Stages})
	}

	for name, test := range map[string]struct {
		name, keys string
		release    bool
		wantAdvice string // empty if the job is accepted
	}{
		"a copy of production's file":    {name: "mine", keys: "register: {model: m, promote: true}\ndeploy: {replicas: 1}"},
		"a low priority":                 {name: "mine", keys: "priority: -1"},
		"a high priority":                {name: "mine", keys: "priority: 1", wantAdvice: "set priority to 0"},
		"a release":                      {name: "mine", release: true, wantAdvice: "ask an operator"},
		"a schedule":                     {name: "mine", keys: yearly, wantAdvice: makeCopy},
		"a schedule's name":              {name: "nightly", wantAdvice: makeCopy},
		"a name with a source":           {name: "sourced", wantAdvice: makeCopy},
		"a name with versions":           {name: "registers", wantAdvice: makeCopy},
		"a name with feature sets":       {name: "features", wantAdvice: makeCopy},
		"a name without any of these":    {name: "plain"},
		"the name of another experiment": {name: "register-only"},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustExpand(t, "name: "+test.name+"\n"+sourced+test.keys, expand.Run{})
			err := expand.CheckResearchersJob(c.Store.Read(), &wire.SubmitRequest{Release: test.release}, &s.Spec)
			if test.wantAdvice == "" {
				if err != nil {
					t.Errorf("error = %v, want none", err)
				}
				return
			}
			refusal, ok := errors.AsType[*wire.Error](err)
			if !ok || refusal.Code != wire.CodeDenied || !strings.Contains(refusal.Message, test.wantAdvice) {
				t.Errorf("error = %v, want a denial with %q", err, test.wantAdvice)
			}
		})
	}
}

func TestCheckResearchersJob_LetsTheScoringOfAFileShareAName(t *testing.T) {
	const (
		scoring  = "name: score-m\nkind: score\nscore: {model: m}\n"
		attempts = "source: {kind: attempts}"
	)
	c := schedulertest.NewCluster(t)
	s := mustExpand(t, scoring+attempts, expand.Run{})
	c.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "score-m-1", Name: "score-m", Kind: "score", Spec: s.Text}, Stages: s.Stages})
	for keys, wantsRefusal := range map[string]bool{"data: {events: log.csv}": false, attempts: true} {
		own := mustExpand(t, scoring+keys, expand.Run{})
		if err := expand.CheckResearchersJob(c.Store.Read(), &wire.SubmitRequest{}, &own.Spec); (err != nil) != wantsRefusal {
			t.Errorf("%s: error = %v, want a refusal: %t", keys, err, wantsRefusal)
		}
	}
}

func TestCheckSharedLog_IgnoresAResearchersUnfinishedJob(t *testing.T) {
	const deploys = "deploy: {replicas: 1}\n"
	for _, byResearcher := range []bool{false, true} {
		c := schedulertest.NewCluster(t)
		s := mustExpand(t, modelFile("trial", deploys), expand.Run{})
		j := wire.Job{ID: "trial-1", Name: "trial", Kind: "pipeline", Spec: s.Text, ByResearcher: byResearcher}
		c.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: s.Stages})

		err := expand.CheckSharedLog(c.Store.Read(), mustExpand(t, modelFile("algebra", deploys), expand.Run{}).Spec, "")
		if isAccepted := err == nil; isAccepted != byResearcher {
			t.Errorf("beside a job with ByResearcher = %t: error = %v, want the model accepted: %[1]t", byResearcher, err)
		}
	}
}
