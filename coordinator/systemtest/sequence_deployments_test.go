package systemtest

import (
	"fmt"
	"slices"
	"strings"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func (s *school) deploy(c *courseLedger, choice int) error {
	spec := jobfile.DeploySpec{Replicas: max(1, c.settings.Replicas), Strategy: "blue-green"}
	return s.startRollout(c, s.chooseVersion(c.name, choice), spec)
}

// deployCanary starts a rollout that continues during the following steps.
func (s *school) deployCanary(c *courseLedger, choice int) error {
	spec := jobfile.DeploySpec{Replicas: max(1, c.settings.Replicas), Strategy: "canary", Canary: []int{40}, Hold: "20s"}
	return s.startRollout(c, s.chooseVersion(c.name, choice), spec)
}

// scale sets a number of replicas that differs from the job file's.
func (s *school) scale(c *courseLedger, choice int) error {
	d, ok := s.view().Deployment(nil, c.name)
	if !ok || len(d.Routes) == 0 {
		return errNothingToChoose
	}
	spec := d.Spec
	spec.Replicas = 2 + choice%2
	return s.startRollout(c, d.Routes[0].Version, spec)
}

func (s *school) startRollout(c *courseLedger, version int, spec jobfile.DeploySpec) error {
	request := wire.DeployRequest{Version: version, Spec: spec, Auto: true, Force: true, Reason: "the teachers prefer it"}
	_, err := s.api.StartDeployment(s.t.Context(), c.name, request)
	c.recordRequest(version, true, err)
	c.stopped = c.stopped && err != nil
	c.settings = s.deploymentSettings(c)
	return err
}

func (s *school) rollBackDeployment(c *courseLedger, choice int) error {
	send := func() (wire.Outcome, error) {
		return s.chooseUser(choice).RollBackDeployment(s.t.Context(), c.name, wire.TrafficRequest{})
	}
	err := s.sendRelease(c, send, func(r releaseRequest) { s.checkCancellation(r, false) })
	s.checkRollback(c, err)
	c.settings = s.deploymentSettings(c)
	return err
}

// checkRollback checks that the cluster does not refuse the target that it has chosen itself. Deleted weights may prevent
// a rollback only if no starter is available.
func (s *school) checkRollback(c *courseLedger, err error) {
	if err == nil {
		return
	}
	if strings.Contains(err.Error(), "not in production before") {
		s.violate("a rollback accepts its own target", "%v", err)
	}
	for _, v := range s.view().Versions(nil, c.name) {
		if v.Starter && v.Stage == wire.Archived && strings.Contains(err.Error(), "weights") {
			s.violate("a rollback skips versions without weights", "%v", err)
		}
	}
}

// stopIdleVersions stops the replicas that are kept for a rollback.
func (s *school) stopIdleVersions(c *courseLedger, _ int) error {
	d, ok := s.view().Deployment(nil, c.name)
	if !ok {
		return errNothingToChoose
	}
	for version := range d.Jobs {
		if d.Share(version) > 0 || version == d.Next {
			continue
		}
		if _, err := s.api.StopDeployment(s.t.Context(), c.name, wire.UndeployRequest{Version: version}); err != nil {
			return err
		}
	}
	return nil
}

func (s *school) undeploy(c *courseLedger, _ int) error {
	_, err := s.api.StopDeployment(s.t.Context(), c.name, wire.UndeployRequest{})
	c.stopped = c.stopped || err == nil
	c.settings = s.deploymentSettings(c)
	return err
}

// deploymentSettings returns the zero value if the course's model is not deployed.
func (s *school) deploymentSettings(c *courseLedger) jobfile.DeploySpec {
	d, ok := s.view().Deployment(nil, c.name)
	if !ok || d.Status == wire.Ended {
		return jobfile.DeploySpec{}
	}
	return d.Spec
}

// expectSettingsOf records that a user has submitted a job file, whose settings apply to the production version immediately.
func (s *school) expectSettingsOf(c *courseLedger, text string) {
	spec, err := jobfile.ParseSpec("job file", []byte(text))
	if err != nil {
		s.violate("a valid job file is accepted", "%v", err)
	}
	c.stopped = false
	if m, ok := s.view().Model(nil, c.name); ok && m.Production != 0 {
		c.settings = spec.Deploy
	}
}

// checkDeploymentSettings checks that only users stop, restart or reconfigure the deployment. Scheduled runs, retries and
// erasures do not, but the course's pipeline may create the deployment.
func (s *school) checkDeploymentSettings(c *courseLedger) {
	got := s.deploymentSettings(c)
	mayBeCreated := c.settings.Replicas == 0 && !c.stopped
	if mayBeCreated && slices.ContainsFunc(s.pipelineRuns(c), s.ranDuringStep) {
		c.settings = got
	}
	if diff := gocmp.Diff(c.settings, got, cmpopts.EquateEmpty()); diff != "" {
		s.violate("a deployment keeps its settings", "%s (-want +got):\n%s", c.name, diff)
	}
}

// checkReplicas checks that the version with all traffic has the configured number of replicas. A held job may occupy
// the cores that they need.
func (s *school) checkReplicas(c *courseLedger) {
	s.eventually("a deployment has its replicas", func() error {
		v := s.view()
		d, ok := v.Deployment(nil, c.name)
		if !ok || d.Next != 0 || len(d.Routes) != 1 || s.hold.heldStage() != "" {
			return nil
		}
		version := d.Routes[0].Version
		if got := len(v.Replicas(c.name)[version]); got != d.Spec.Replicas {
			return fmt.Errorf("%s@%d has %d replicas, want %d", c.name, version, got, d.Spec.Replicas)
		}
		return nil
	})
}
