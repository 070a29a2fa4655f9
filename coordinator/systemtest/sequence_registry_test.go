package systemtest

import (
	"fmt"
	"net/http"
	"strconv"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// chooseVersion returns the number of one of a model's versions. Choice 0 is the oldest.
func (s *school) chooseVersion(model string, choice int) int {
	if v := choose(choice, s.view().Versions(nil, model)...); v != nil {
		return v.Version
	}
	return 1
}

func (s *school) promote(c *courseLedger, choice int) error {
	request := choose(choice/25,
		wire.Promote{Stage: wire.Production, Force: true, Reason: "the teachers prefer it"},
		wire.Promote{Stage: wire.Production},
		wire.Promote{Stage: wire.Staging},
		wire.Promote{Stage: wire.Archived},
	)
	request.Model = c.name
	request.Version = s.chooseVersion(c.name, choice)
	err := s.sendRelease(c, func() (wire.Outcome, error) { return s.api.Promote(s.t.Context(), request) }, s.checkPromotion)
	if request.Stage == wire.Production {
		c.recordRequest(request.Version, request.Force, err)
	}
	return err
}

// rollBackModel rolls the registry back. High choices also ask for the traffic.
func (s *school) rollBackModel(c *courseLedger, choice int) error {
	q := wire.Promote{Model: c.name, Rollback: true, Traffic: choice >= 70}
	send := func() (wire.Outcome, error) { return s.chooseUser(choice).Promote(s.t.Context(), q) }
	err := s.sendRelease(c, send, func(r releaseRequest) { s.checkCancellation(r, q.Traffic) })
	s.checkRollback(c, err)
	return err
}

func (s *school) setAlias(c *courseLedger, choice int) error {
	_, err := s.api.SetAlias(s.t.Context(), wire.SetModel{Model: c.name, Version: s.chooseVersion(c.name, choice), Alias: "exam"})
	return err
}

// deleteVersions tries to delete one version or, for high choices, every version.
func (s *school) deleteVersions(c *courseLedger, choice int) (err error) {
	chosen := s.chooseVersion(c.name, choice)
	for _, v := range s.view().Versions(nil, c.name) {
		if v.Version == chosen || choice >= 70 {
			_, err = s.api.DeleteVersion(s.t.Context(), wire.DeleteVersion{Model: c.name, Version: v.Version})
			s.checkResponse("deletion of a version", err)
		}
	}
	return err
}

// copyThroughMLflow copies a version into another model, or into its own model.
func (s *school) copyThroughMLflow(c *courseLedger, choice int) error {
	target := choose(choice/50, "shelf", c.name)
	err := s.callMLflow(http.MethodPost, "registered-models/create", map[string]any{"name": target})
	s.checkResponse("creation of a model", err)
	source := fmt.Sprintf("models:/%s/%d", c.name, s.chooseVersion(c.name, choice))
	return s.callMLflow(http.MethodPost, "model-versions/create", map[string]any{"name": target, "source": source})
}

func (s *school) editThroughMLflow(c *courseLedger, choice int) error {
	model := choose(choice/50, "shelf", c.name)
	version := strconv.Itoa(s.chooseVersion(model, choice/4))
	switch choice % 4 {
	case 0:
		request := map[string]any{"name": model, "version": version, "stage": "Production", "archive_existing_versions": true}
		return s.callMLflow(http.MethodPost, "model-versions/transition-stage", request)
	case 1:
		return s.callMLflow(http.MethodDelete, "model-versions/delete", map[string]any{"name": model, "version": version})
	case 2:
		return s.callMLflow(http.MethodPost, "registered-models/rename", map[string]any{"name": model, "new_name": "old-" + model})
	default:
		return s.callMLflow(http.MethodDelete, "registered-models/delete", map[string]any{"name": model})
	}
}

// checkVersionsUnchanged compares each version and its evaluation with the state before the step. A later job may
// evaluate a candidate again, but must store that evaluation under its own ID.
func (s *school) checkVersionsUnchanged(c *courseLedger) {
	const invariant = "a registered version is immutable"
	var options gocmp.Options
	if len(s.erased) > 0 { // an erasure replaces the hashes of the files that it rewrites or deletes
		options = append(options, cmpopts.IgnoreFields(wire.Evaluation{}, "Candidate", "BaselineWeights", "Dataset", "Shards", "Meta.ModifyIndex"))
	}
	now := s.view()
	for _, old := range s.before.Versions(nil, c.name) {
		v, ok := now.Version(nil, c.name, old.Version)
		if !ok {
			continue
		}
		if v.Manifest != old.Manifest || v.WeightsHash != old.WeightsHash {
			s.violate(invariant, "got %+v, want %+v", v, old)
		}
		if v.Evaluation != old.Evaluation && old.Stage != wire.Production && old.Stage != wire.Archived {
			continue
		}
		want, _ := s.before.Evaluation(nil, old.Evaluation)
		got, _ := now.Evaluation(nil, v.Evaluation)
		if diff := gocmp.Diff(want, got, options); diff != "" {
			s.violate(invariant, "the evaluation of %s@%d (-before +after):\n%s", c.name, v.Version, diff)
		}
	}
}

// checkProductionIsIntact checks the signature and the files of the production version.
func (s *school) checkProductionIsIntact(c *courseLedger) {
	const invariant = "the production version is intact"
	v, ok := s.view().VersionNamed(nil, c.name, string(wire.Production))
	if !ok || v.External != nil {
		return
	}
	if key, ok := s.view().Key(nil, v.Key); !ok || !v.SignedBy(key.Public) {
		s.violate(invariant, "%s@%d has an invalid signature", c.name, v.Version)
	}
	for _, hash := range []string{v.Manifest, v.Weights} {
		if _, err := lake.Read(s.t.Context(), s.api.Blobs(), hash); err != nil {
			s.violate(invariant, "%s@%d: %v", c.name, v.Version, err)
		}
	}
}
