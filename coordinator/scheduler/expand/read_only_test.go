package expand_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const (
	lakeNightly     = "name: nightly\nkind: features\nsource: {kind: lake, lake: {url: /logs}}\n"
	uploadedNightly = "name: nightly\nkind: features\ndata: {events: log.csv}\n"
)

// loadedCluster returns a cluster in which a run of a job file has passed validation, unless the file is empty.
func loadedCluster(t *testing.T, level int, file string) *schedulertest.Cluster {
	t.Helper()
	c := schedulertest.NewClusterAtLevel(t, level)
	if file == "" {
		return c
	}
	c.Node("w", 4)
	stages := mustExpand(t, file, expand.Run{}).Stages[:2]
	c.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "first", Name: "nightly", Kind: "features"}, Stages: stages})
	for range stages {
		c.Decide()
		task := c.Running()[0]
		outputs := map[string]string{"extraction": "E", "dataset": "D", "profile": "P"}
		c.Must(wire.CmdTaskResult, wire.TaskResult{Task: task.ID, Token: task.Token, Outputs: outputs})
	}
	return c
}

func TestLimitToReading_SparesOnlyTheSchedulesFileReleasesAndFirstLoads(t *testing.T) {
	type outcome struct{ ReadOnly, RegularData, Regular bool }
	regular := outcome{RegularData: true, Regular: true}
	stores := outcome{RegularData: true}
	readOnly := outcome{ReadOnly: true}
	overriding := func(keys string) wire.SubmitRequest { return wire.SubmitRequest{Overrides: keys} }
	for name, c := range map[string]struct {
		loaded, file            string
		request                 wire.SubmitRequest
		isRegular               bool
		noSchedule, isUpgrading bool
		want                    outcome
	}{
		"the schedule's file":   {loaded: lakeNightly, file: lakeNightly + yearly, isRegular: true, want: regular},
		"an override":           {loaded: lakeNightly, file: lakeNightly + yearly, want: readOnly},
		"a template":            {loaded: lakeNightly, file: lakeNightly + yearly, request: overriding("name,schedule.cron,fresh"), want: stores},
		"a template's variant":  {loaded: lakeNightly, file: lakeNightly + yearly, request: overriding("name,train.seed"), want: readOnly},
		"a removed schedule":    {loaded: lakeNightly, file: lakeNightly, request: overriding("schedule"), want: readOnly},
		"without the schedule":  {loaded: lakeNightly, file: lakeNightly, isRegular: true, want: readOnly},
		"a release":             {loaded: lakeNightly, file: lakeNightly, request: wire.SubmitRequest{Release: true}, want: stores},
		"an extended study":     {loaded: lakeNightly, file: lakeNightly, request: wire.SubmitRequest{Extends: "first"}, want: stores},
		"no schedule":           {loaded: lakeNightly, file: lakeNightly, noSchedule: true, want: stores},
		"a first load":          {file: lakeNightly + yearly, want: stores},
		"a load after uploads":  {loaded: uploadedNightly, file: lakeNightly + yearly, want: stores},
		"a first upload":        {file: uploadedNightly + yearly, want: stores},
		"an upload":             {loaded: uploadedNightly, file: uploadedNightly + yearly, want: readOnly},
		"an unfinished upgrade": {loaded: lakeNightly, file: lakeNightly, isRegular: true, isUpgrading: true},
	} {
		t.Run(name, func(t *testing.T) {
			level := featurelevel.Newest
			if c.isUpgrading {
				level = featurelevel.ScheduledAnswers - 1
			}
			cluster := loadedCluster(t, level, c.loaded)
			if !c.noSchedule {
				storeSchedule(t, cluster, lakeNightly+yearly)
			}
			s := mustExpand(t, c.file, expand.Run{})
			submitted := wire.SubmitJob{Job: wire.Job{Role: wire.Experiment, RegularData: true}, Stages: s.Stages}
			if c.isRegular {
				submitted.Job.Role = wire.RegularRun
			}

			expand.LimitToReading(cluster.Store.Read(), &c.request, &s.Spec, &submitted)
			j := submitted.Job
			if diff := cmp.Diff(c.want, outcome{j.ReadOnly, j.RegularData, j.Role == wire.RegularRun}); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func storeSchedule(t *testing.T, c *schedulertest.Cluster, file string) {
	t.Helper()
	s := mustExpand(t, file, expand.Run{})
	stored := wire.Schedule{Name: s.Spec.Name, Kind: s.Spec.Kind, Spec: s.Text, When: s.Spec.Schedule.Filled(), Next: 1}
	c.Must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: stored})
}
