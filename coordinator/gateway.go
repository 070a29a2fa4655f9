package coordinator

import (
	"context"
	"fmt"

	"cohort/coordinator/service"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/cachesize"
	"cohort/coordinator/serving/gateway"
	"cohort/coordinator/serving/history"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

// openGateway opens the attempt log and the gateway, which read this node's replica of the state.
func (n *Node) openGateway() error {
	memory := cachesize.Memory(n.cfg.MemoryBytes)
	log, err := attempts.Open(attempts.Config{
		Dir: n.subdir("gateway"), Keys: n.cfg.Keys, State: n.core.State, Blobs: n.core.Blobs, Propose: n.consensus.Propose, Serving: n.leader.Serving,
		CaughtUp: n.consensus.CaughtUp, IsIndexClean: n.isDiskClean, MaxIndexLag: n.cfg.MaxIndexLag, Now: n.cfg.Now, Memory: memory, Logger: n.core.Log,
	})
	if err != nil {
		return err
	}
	config := gateway.Config{
		ID: n.cfg.ID, State: n.core.State, Deployments: n.deployments, Attempts: log,
		Serving: n.leader.Serving, LeaderURL: n.members.LeaderURL, Dial: n.cfg.Dial, Memory: memory, Logger: n.core.Log,
		Contact: func() bool {
			id, _ := n.consensus.Leader()
			return id != ""
		},
		CaughtUp: n.consensus.CaughtUp, WorkPerAnswer: n.workPerAnswer,
	}
	config.TrainingData = history.New(history.Config{
		MaskKey: n.cfg.MaskKey, Blobs: n.core.Blobs, Memory: memory, Logger: n.core.Log,
		Version: func(model string, version int) (*wire.ModelVersion, bool) {
			return n.core.State.Read().Version(nil, model, version)
		},
		Extraction: func(v *wire.ModelVersion, recorded string) string {
			return n.core.State.Read().ExtractionOf(v, recorded)
		},
		Dir: n.subdir("history"), Fed: n.fedDatasets, Deployed: n.deployedVersions,
		IsWithdrawn: func(hash string) bool {
			v := n.core.State.Read()
			return v.IsErased(hash) || v.IsWrittenOff(hash)
		},
	})
	n.gateway = gateway.New(config)
	return nil
}

// workPerAnswer implements gateway.Config.WorkPerAnswer.
func (n *Node) workPerAnswer(ctx context.Context, model string, version int) (int64, error) {
	v, ok := n.core.State.Read().Version(nil, model, version)
	if !ok {
		return 0, fmt.Errorf("model %s has no version %d", model, version)
	}
	manifest, err := service.ReadManifest(ctx, n.core.Blobs, v)
	if err != nil {
		return 0, err
	}
	return manifest.Spec.WorkPerAnswer(), nil
}

// fedDatasets implements history.Config.Fed.
func (n *Node) fedDatasets(v *wire.ModelVersion) []wire.FedDataset {
	feed, ok := n.core.State.Read().Feed(nil, v.Model)
	if !ok {
		return nil
	}
	return feed.DatasetsOf(v)
}

// maskFingerprint returns the fingerprint of the configured mask key, or "".
func (n *Node) maskFingerprint() string {
	if len(n.cfg.MaskKey) == 0 {
		return ""
	}
	return mask.New(n.cfg.MaskKey).Fingerprint()
}

// deployedVersions returns the model versions that have a route or are being rolled out.
func (n *Node) deployedVersions() (all []*wire.ModelVersion) {
	v := n.core.State.Read()
	for _, d := range v.Deployments(nil) {
		versions := []int{d.Next}
		for _, r := range d.Routes {
			versions = append(versions, r.Version)
		}
		for _, version := range versions {
			if m, ok := v.Version(nil, d.Model, version); ok && m.HasWeights() {
				all = append(all, m)
			}
		}
	}
	return all
}

// deployments returns the routes and replicas of each deployment for the gateway, in order of precedence. It includes a
// stopped default model.
func (n *Node) deployments() []gateway.Deployed {
	v := n.core.State.Read()
	deployments := v.DefaultOrder(nil)
	if d, ok := v.Deployment(nil, v.DefaultModel(nil)); ok && d.Status == wire.Ended {
		deployments = append(deployments, d)
	}
	var all []gateway.Deployed
	for _, d := range deployments {
		candidate, baseline := d.Trial()
		trial := gateway.LatencyTrial{Candidate: candidate, Baseline: baseline, P99MS: d.Spec.P99MS}
		all = append(all, gateway.Deployed{
			Model: d.Model, Routes: d.Routes, Replicas: v.Replicas(d.Model), Trial: trial, KeepsDefault: d.KeepsDefault,
		})
	}
	return all
}
