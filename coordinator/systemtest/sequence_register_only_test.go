package systemtest

import (
	"slices"
	"strings"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

const (
	registerOnlyInvariant = "a register-only job changes neither production nor a history"
	harmlessInvariant     = "an experiment changes no history, stored answer, traffic or registry stage"
)

// submit submits a job that is not a run of a schedule, and checks whether it has become register-only.
func (s *school) submit(q wire.SubmitRequest, wantsRegisterOnly bool) (job string, err error) {
	reply, err := s.api.SubmitJob(s.t.Context(), q)
	if err != nil {
		s.violate("a valid job file is accepted", "%v", err)
		return "", err
	}
	if got := reply.OwningSchedule != ""; got != wantsRegisterOnly {
		s.violate("a schedule owns its model", "job %s is register-only: %t, want %t", reply.ID, got, wantsRegisterOnly)
	}
	return reply.ID, nil
}

// runRegisterOnly submits a job for a model that a schedule owns. The job reads the first export, and asks for other deploy settings.
func (s *school) runRegisterOnly(c *courseLedger, choice int) error {
	before := s.view()
	_, isScheduled := before.Schedule(nil, c.pipeline)
	if m, ok := before.Model(nil, c.name); !ok || m.Production == 0 || !isScheduled {
		return errNothingToChoose
	}
	file := strings.Replace(c.jobFile(choice, s.uploadAnswers(c.exported)), "replicas: 1", "replicas: 2", 1)
	file += "split: {train_window: 1d}\n"
	unscheduled := strings.Replace(file, "schedule:", "# schedule:", 1)
	q := choose(choice,
		wire.SubmitRequest{Spec: file, Overrides: "data.events,split.train_window"},
		wire.SubmitRequest{Spec: unscheduled},
		wire.SubmitRequest{Spec: strings.Replace(unscheduled, "name: ", "name: trial-", 1)},
		wire.SubmitRequest{Spec: file, Overrides: "data.events,split.train_window,deploy.replicas"},
	)
	return s.checkHarmless(c.name, c.pipeline, func() (string, error) { return s.submit(q, true) })
}

// checkHarmless submits a job. If nothing else happens until the job has ended, it checks that production is unchanged.
func (s *school) checkHarmless(model, pipeline string, submit func() (job string, err error)) error {
	before := s.view()
	was := productionOf(before, model, pipeline)
	isIdle := s.hold.heldStage() == "" && s.hurried == 0 && s.unfinishedWork() == nil && was.Incoming == 0
	job, err := submit()
	if err != nil || !isIdle {
		return err
	}
	s.settle()
	isOtherRun := func(j *wire.Job) bool { return j.ID != job && j.CreateIndex > before.Index() }
	hasOtherRun := slices.ContainsFunc(s.view().JobsNamed(nil, pipeline, 0), isOtherRun)
	if diff := gocmp.Diff(was, productionOf(s.view(), model, pipeline)); diff != "" && !hasOtherRun {
		s.violate(harmlessInvariant, "job %s (-before +after):\n%s", job, diff)
	}
	return nil
}

// productionState has everything about a model and its pipeline that an experiment must leave unchanged.
type productionState struct {
	Production, Staging, Incoming, Serving, Replicas int
	Routes                                           []wire.Route
	Stopped                                          bool
	Feed                                             *wire.Feed
	// Latest has the outputs of the stored answers, the drift baseline and the current feature set, by their series.
	Latest map[string]map[string]string
}

func productionOf(v *state.View, model, pipeline string) (p productionState) {
	if m, ok := v.Model(nil, model); ok {
		p.Production = m.Production
		p.Staging = m.Staging
	}
	if d, ok := v.Deployment(nil, model); ok {
		p.Incoming = d.Next
		p.Serving = d.Base()
		p.Routes = d.Routes
		p.Replicas = d.Spec.Replicas
		p.Stopped = d.Stopped
	}
	p.Feed, _ = v.Feed(nil, model)
	p.Latest = map[string]map[string]string{}
	for _, latest := range v.LatestResults() {
		if strings.Split(latest.Line, "/")[1] == pipeline {
			p.Latest[latest.Line] = latest.Outputs
		}
	}
	return p
}

// checkRegisterOnlyJobs checks that no register-only job, or retry of one, has started a rollout or moved the histories, even if it
// overlapped with other operations. A user may have released its version.
func (s *school) checkRegisterOnlyJobs(c *courseLedger) {
	v := s.view()
	if d, ok := v.Deployment(nil, c.name); ok {
		if j, ok := v.Job(nil, d.Run.Job); ok && j.RegisterOnly {
			s.violate(registerOnlyInvariant, "job %s has started a rollout of %s", j.ID, c.name)
		}
	}
	feed, ok := v.Feed(nil, c.name)
	if !ok || len(feed.Datasets) == 0 {
		return
	}
	j, ok := v.Job(nil, feed.Datasets[0].Job)
	if !ok || !j.RegisterOnly {
		return
	}
	version := versionOfStage(v, j.ID, "register")
	wasReleased := func(change wire.ModelChange) bool { return change.Version == version && change.To == wire.Production }
	if !slices.ContainsFunc(v.History(nil, c.name), wasReleased) {
		s.violate(registerOnlyInvariant, "the histories of %s come from job %s", c.name, j.ID)
	}
}
