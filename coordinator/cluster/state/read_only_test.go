package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestReadOnly_ReadsTheCurrentAnswersAndStoresNone(t *testing.T) {
	for name, c := range map[string]struct{ keys, wantRead string }{
		"same data":  {wantRead: "p-3"},
		"other data": {keys: quizFilter, wantRead: "p-3"},
		"fresh":      {keys: freshRun},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, wire.FeatureLevel)
			readOnly := func(id string) wire.StoredExtraction {
				submitted := l.fedSubmission(fedRun{id: id, keys: c.keys, experiment: true})
				submitted.Job.ReadOnly = true
				l.must(wire.CmdSubmitJob, submitted)
				return l.finishReading(id)
			}
			l.readSource(fedRun{id: "p-1"})
			readOnly("p-2")
			l.readSource(fedRun{id: "p-3"})

			if got := readOnly("p-4").Hash; got != c.wantRead {
				t.Errorf("the one-off run has read the answers of %q, want %q", got, c.wantRead)
			}
			if got := l.warningsOf("p-4"); !strings.Contains(got, "stores nothing") {
				t.Errorf("warnings = %s, want one that says that the run stores nothing", got)
			}
			l.finishReading(l.retryExtraction("p-4"))
			if got := l.readSource(fedRun{id: "p-5"}).Hash; got != "p-3" {
				t.Errorf("the next regular run has read the answers of %q, want p-3", got)
			}
		})
	}
}

// submitInSeries submits a job whose only stage belongs to a series, and is cached by its data.
func (l *log) submitInSeries(j wire.Job, kind stagekind.Kind, line, data string) {
	l.t.Helper()
	s := wire.Stage{Name: string(kind), Kind: kind, Run: jobfile.Batch, Tasks: 1, Line: line, Version: 1}
	s.Inputs = map[string]string{"data": hashOf(data), "accepted": "^dataset"}
	j.Name = "p"
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: []wire.Stage{s}})
}

func (l *log) latestJobOf(line string) string {
	for _, latest := range l.s.Read().LatestResults() {
		if latest.Line == line {
			return latest.Job
		}
	}
	return ""
}

func TestReadOnly_MovesNoLatestResultUntilARegularRunReusesIt(t *testing.T) {
	for kind, line := range map[stagekind.Kind]string{stagekind.Validate: "validate/p", stagekind.Features: state.FeatureSeries("p")} {
		t.Run(string(kind), func(t *testing.T) {
			l := registryAt(t, wire.FeatureLevel)
			l.submitInSeries(wire.Job{ID: "first", Role: wire.Experiment}, kind, line, "monday")
			l.report("first", string(kind), datasetResult("monday"))
			l.submitInSeries(wire.Job{ID: "trial", Role: wire.Experiment, ReadOnly: true}, kind, line, "tuesday")
			l.report("trial", string(kind), datasetResult("tuesday"))
			if got := l.latestJobOf(line); got != "first" {
				t.Errorf("after the one-off run, the latest result is that of %q, want first", got)
			}

			l.submitInSeries(wire.Job{ID: "regular", Role: wire.RegularRun}, kind, line, "tuesday")
			if got := l.job("regular").Status; got != wire.Done {
				t.Fatalf("the regular run is %s, want it done from the cache", got)
			}
			if got := l.latestJobOf(line); got != "regular" {
				t.Errorf("after the regular run, the latest result is that of %q, want regular", got)
			}
		})
	}
}

func TestReadOnly_AcceptsDriftOnlyForItself(t *testing.T) {
	const line = "validate/p"
	l := registryAt(t, wire.FeatureLevel)
	l.submitInSeries(wire.Job{ID: "first"}, stagekind.Validate, line, "skills")
	l.report("first", "validate", datasetResult("skills"))
	l.submitInSeries(wire.Job{ID: "trial", Role: wire.Experiment, ReadOnly: true}, stagekind.Validate, line, "topics")
	l.report("trial", "validate", wire.TaskResult{Error: "drift", Cause: wire.CauseGate})

	l.must(wire.CmdAcceptDrift, wire.AcceptDrift{Job: "trial"})
	l.report("trial", "validate", datasetResult("topics"))
	if got := l.job("trial").Status; got != wire.Done {
		t.Errorf("the one-off run is %s, want done", got)
	}
	if got := l.latestJobOf(line); got != "first" {
		t.Errorf("the baseline is that of %q, want first", got)
	}
}
