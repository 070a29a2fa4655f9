package state_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func TestEarlierMaskKey_FollowsRegularRunsAndRenames(t *testing.T) {
	const (
		school = "mask: {key: 'env:SCHOOL'}"
		other  = "mask: {key: 'env:OTHER'}"
		none   = "(none)"
	)
	run := func(r fedRun) func(*log) { return func(l *log) { l.runFed(r) } }
	stopEarly := func(l *log) {
		l.must(wire.CmdSubmitJob, l.fedSubmission(fedRun{id: "old-2", keys: other}))
		l.must(wire.CmdStopJob, wire.StopJob{Job: "old-2"})
	}
	for name, c := range map[string]struct {
		then              func(*log)
		job, kind, course string
		want              string
	}{
		"the same pipeline":       {job: "old", want: "env:SCHOOL"},
		"a later regular run":     {job: "old", then: run(fedRun{id: "old-2", keys: other}), want: "env:OTHER"},
		"a later public run":      {job: "old", then: run(fedRun{id: "old-2", keys: "mask: {key: public}"}), want: ""},
		"an experiment":           {job: "old", then: run(fedRun{id: "old-2", keys: other, experiment: true}), want: "env:SCHOOL"},
		"a backfill":              {job: "old", then: run(fedRun{id: "old-2", keys: other, backfill: true}), want: "env:SCHOOL"},
		"a run that read nothing": {job: "old", then: stopEarly, want: "env:SCHOOL"},
		"an import of that name":  {job: "old", kind: "import", want: none},
		"a renamed pipeline":      {job: "new", want: "env:SCHOOL"},
		"another course":          {job: "new", course: "latin", want: none},
		"answers of an experiment": {
			job: "new", then: run(fedRun{id: "new-1", keys: other, experiment: true, regularData: true, declines: true}), want: "env:OTHER",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, wire.FeatureLevel)
			l.runFed(fedRun{id: "old-1", keys: school})
			l.forceInTurn(1)
			if c.then != nil {
				c.then(l)
			}
			spec := jobfile.Spec{Name: c.job, Kind: c.kind, Course: c.course, Register: jobfile.RegisterSpec{Model: rasch}}
			got, found := l.s.Read().EarlierMaskKey(&spec)
			if !found {
				got = none
			}
			if got != c.want {
				t.Errorf("key = %q, want %q", got, c.want)
			}
		})
	}
}
