package systemtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// checkInvariants runs after every step. The step's course and choice select the pages to read.
func (s *school) checkInvariants(c *courseLedger, choice int) {
	s.checkJobs()
	s.checkStatesAgree()
	for _, name := range schoolCourses {
		s.checkVersionsUnchanged(s.courses[name])
		s.checkUsedVersionsExist(s.courses[name])
		s.checkProductionIsIntact(s.courses[name])
		s.checkDeploymentSettings(s.courses[name])
		s.checkRetrainingKeepsCleanVersions(s.courses[name])
		s.checkRegisterOnlyJobs(s.courses[name])
		s.checkLaterRunsWin(s.courses[name])
		s.checkTraffic(s.courses[name])
		s.checkTrafficIsRecorded(s.courses[name])
		s.checkReplicas(s.courses[name])
		s.checkHistories(s.courses[name])
	}
	if len(s.erased) > 0 {
		s.checkStudentIsGone(choose(s.step, s.ids...), choose(choice, s.erased...))
	}
	s.checkPages(c, choice)
	if line := s.errors.first.Load(); line != nil {
		s.violate("no node logs an error", "%s", *line)
	}
}

// checkResponse accepts any refusal, but not an internal error.
func (s *school) checkResponse(request string, err error) {
	if code(err) == wire.CodeInternal {
		s.violate("no request causes an internal error", "%s: %v", request, err)
	}
}

func (s *school) ranDuringStep(j *wire.Job) bool {
	old, ok := s.before.Job(nil, j.ID)
	return !ok || !j.Status.Final() || j.Ended != old.Ended
}

// expectedFailure matches the reasons for which another operation or a weak model may fail a job.
var expectedFailure = regexp.MustCompile(`gates|erased|with weights|production now has no version|is not serving|accept-drift`)

func (s *school) checkJobs() {
	for _, j := range s.view().Jobs(nil, 0) {
		if j.Kind != "serve" && s.ranDuringStep(j) {
			s.logf("    job %s is %s %s", j.ID, j.Status, j.Reason)
			s.checkWaiting(j)
		}
		if j.Status == wire.Failed && !expectedFailure.MatchString(j.Reason) {
			s.violate("a job fails only for an expected reason", "%s: %s", j.ID, j.Reason)
		}
	}
	for _, d := range s.view().Deployments(nil) {
		if d.ModifyIndex > s.before.Index() {
			s.logf("    deployment %s is %s with the routes %v", d.Model, d.Status, d.Routes)
		}
	}
}

// checkStatesAgree waits until all coordinators have applied the same log entry, and compares their hashes.
func (s *school) checkStatesAgree() {
	views := make([]*state.View, len(s.ids))
	s.eventually("the coordinators reach the same index", func() error {
		for k, id := range s.ids {
			views[k] = s.coordinators[id].State().Read()
			if views[k].Index() != views[0].Index() {
				return fmt.Errorf("%s is at %d, and %s at %d", id, views[k].Index(), s.ids[0], views[0].Index())
			}
		}
		return nil
	})
	if s.violation != nil {
		return
	}
	want := views[0].Hash()
	for k, v := range views[1:] {
		if v.Hash() != want {
			s.violate("the coordinators have the same state", "%s and %s differ at index %d", s.ids[0], s.ids[k+1], v.Index())
		}
	}
}

// checkPages sends the requests of the web UI and of an application.
func (s *school) checkPages(c *courseLedger, choice int) {
	number := s.chooseVersion(c.name, choice)
	version := fmt.Sprintf("models/%s/versions/%d", c.name, number)
	job := "jobs/" + s.chooseJob(c, choice)
	dataset := "datasets/" + s.chooseDataset(choice)
	for _, path := range []string{
		"overview", "alerts", "features", "forgotten", "schedules", "deployments", "students",
		"skills?model=" + c.name, "items?model=" + c.name, fmt.Sprintf("items?model=%s@%d", c.name, number),
		"models/" + c.name + "/live", version + "/evaluation", version + "/advice",
		job, job + "/metrics", job + "/report", dataset + "/counts", dataset + "/lineage",
	} {
		s.checkResponse(path, s.get(s.api, "/v1/"+path, new(json.RawMessage)))
	}
	s.checkResponse("search for versions", s.get(s.api, "/api/2.0/mlflow/model-versions/search", new(json.RawMessage)))
	s.checkResponse("search for runs", s.callMLflow(http.MethodPost, "runs/search", map[string]any{"experiment_ids": []string{"0"}}))
	_, err := s.api.NextQuestion(s.t.Context(), c.name, "learner020", wire.NextRequest{Skills: []string{"topic0", "topic1"}})
	s.checkResponse("next question", err)
}
