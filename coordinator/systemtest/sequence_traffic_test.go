package systemtest

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// chooseUser returns the admin for even choices, and the colleague for odd choices.
func (s *school) chooseUser(choice int) *client.Client { return choose(choice, s.api, s.colleague) }

// recordRequest records that a user has named a version, unless the request was refused.
func (c *courseLedger) recordRequest(version int, isForced bool, err error) {
	if err == nil {
		c.named[version] = c.named[version] || isForced
	}
}

// registerFailingVersion lets the colleague register a version that fails its AUC gate.
func (s *school) registerFailingVersion(c *courseLedger, choice int) error {
	_, isScheduled := s.view().Schedule(nil, c.pipeline)
	if m, ok := s.view().Model(nil, c.name); !ok || m.Production == 0 || !isScheduled {
		return errNothingToChoose
	}
	edits := strings.NewReplacer("schedule:", "# schedule:", "name: "+c.pipeline, "name: trial-"+c.name, "gates: {", "gates: {auc: 0.999, ")
	_, err := s.colleague.SubmitJob(s.t.Context(), wire.SubmitRequest{Spec: edits.Replace(c.jobFile(choice, s.uploadAnswers(c.exported)))})
	return err
}

// splitTraffic gives a version part of the traffic, and starts a manual rollout first if there is none. Choices from 80 on override
// the gates. Choices below 40 leave the split in place for the following steps, and the others cancel it.
func (s *school) splitTraffic(c *courseLedger, choice int) error {
	user := s.chooseUser(choice)
	d, err := s.startManualRollout(c, user, choice)
	if err != nil {
		return err
	}
	percent := 1 + choice%99
	q := wire.TrafficRequest{
		Routes: []wire.Route{{Version: d.Base(), Percent: 100 - percent}, {Version: d.Next, Percent: percent}},
		Force:  choice >= 80, Reason: "a pilot",
	}
	out, err := user.MoveTraffic(s.t.Context(), c.name, q)
	c.recordRequest(d.Next, q.Force && user == s.api, err)
	isRecorded := func(change wire.ModelChange) bool { return change.Index == out.Index }
	if err == nil && !slices.ContainsFunc(s.view().History(nil, c.name), isRecorded) {
		s.violate("a manual split has a history entry", "%s has the routes %v", c.name, q.Routes)
	}
	if choice < 40 {
		return err
	}
	s.checkResponse("manual split", err)
	s.checkTrafficWasRequested(c)
	return s.rollBackDeployment(c, choice+1) // by the other user
}

// startManualRollout returns a deployment whose incoming version has a replica. Without a rollout, it starts one of the two newest
// versions.
func (s *school) startManualRollout(c *courseLedger, user *client.Client, choice int) (*wire.Deployment, error) {
	d, isDeployed := s.view().Deployment(nil, c.name)
	if !isDeployed || d.Base() == 0 {
		return nil, errNothingToChoose
	}
	if d.Next == 0 {
		versions := slices.DeleteFunc(s.view().Versions(nil, c.name), func(v *wire.ModelVersion) bool { return v.Version == d.Base() })
		if len(versions) == 0 {
			return nil, errNothingToChoose
		}
		slices.Reverse(versions)
		version := choose(choice/10%2, versions...).Version
		if _, err := user.StartDeployment(s.t.Context(), c.name, wire.DeployRequest{Version: version}); err != nil {
			return nil, err
		}
	}
	err := pollFor(15*time.Second, func() error {
		d, _ = s.view().Deployment(nil, c.name)
		if len(s.view().Replicas(c.name)[d.Next]) == 0 {
			return errors.New("the incoming version has no replica")
		}
		return nil
	})
	return d, err
}

// checkTraffic checks the changes of a course's traffic during the step.
func (s *school) checkTraffic(c *courseLedger) {
	now := s.view()
	s.checkTrafficWasRequested(c)
	d, isDeployed := now.Deployment(nil, c.name)
	if !isDeployed {
		return
	}
	maps.DeleteFunc(c.named, func(version int, _ bool) bool { return version != d.Next }) // a request lasts as long as its rollout

	serving := d.Base()
	isRecorded := func(change wire.ModelChange) bool {
		isRelease := change.To == wire.Production || (change.Percent != nil && *change.Percent == 100)
		return change.Index > s.before.Index() && change.Version == serving && isRelease
	}
	servedBefore := productionOf(s.before, c.name, c.pipeline).Serving
	if serving != 0 && serving != servedBefore && !slices.ContainsFunc(now.History(nil, c.name), isRecorded) {
		s.violate("a change of the serving version has a history entry", "%s@%d is serving", c.name, serving)
	}
}

// checkTrafficWasRequested checks that no rolled-back or failed version has gained traffic during the step, unless a user has named it.
// A failed version also needs an admin's override. The version that was already serving may regain its traffic.
func (s *school) checkTrafficWasRequested(c *courseLedger) {
	const invariant = "a rolled-back or failed version gets traffic only on request"
	now := s.view()
	d, isDeployed := now.Deployment(nil, c.name)
	old, wasDeployed := s.before.Deployment(nil, c.name)
	if !isDeployed || !wasDeployed {
		return
	}
	m, exists := s.before.Model(nil, c.name)
	for _, r := range d.Routes {
		// Submitting a job file restarts a stopped model with its production version.
		if r.Version == old.Base() || r.Percent <= old.Share(r.Version) || (old.Base() == 0 && exists && r.Version == m.Production) {
			continue
		}
		isForced, isNamed := c.named[r.Version]
		if exists && m.IsRolledBack(r.Version) && !isNamed {
			s.violate(invariant, "%s@%d was rolled back, and has %d %%", c.name, r.Version, r.Percent)
		}
		if !isForced && s.needsOverride(c.name, r.Version) {
			s.violate(invariant, "%s@%d failed a gate, and has %d %%", c.name, r.Version, r.Percent)
		}
	}
}

// needsOverride reports whether a version failed a gate other than improvement, and had not been in production before the step.
func (s *school) needsOverride(model string, number int) bool {
	wasReleased := func(change wire.ModelChange) bool { return change.Version == number && change.To == wire.Production }
	v, ok := s.view().Version(nil, model, number)
	if !ok || slices.ContainsFunc(s.before.History(nil, model), wasReleased) {
		return false
	}
	e, ok := s.view().Evaluation(nil, v.NewestEvaluation())
	return ok && slices.ContainsFunc(e.Gates, func(g wire.GateResult) bool { return !g.Pass && g.Name != "improvement" })
}
