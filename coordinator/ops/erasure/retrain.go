package erasure

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/sleep"
)

const (
	// certificateBatch is the maximum number of certificates per command.
	certificateBatch = 100
	// maxRetrainWait is the maximum backoff after a failure.
	maxRetrainWait = time.Minute
)

// retrain runs on the leader. It retrains the models that were trained on erased students, and issues erasure
// certificates.
func (s *Service) retrain(ctx context.Context) {
	seen := uint64(0) // index of the last state that was processed successfully
	for wait := time.Second; sleep.For(ctx, wait); {
		v := s.State.Read()
		if v.Level() < wire.CmdRetrainModel.Level() || v.Index() == seen {
			wait = time.Second
			continue
		}
		if err := s.retrainDue(ctx, v); err != nil && ctx.Err() == nil {
			wait = min(2*wait, maxRetrainWait)
			s.Log.Warn("models trained on erased students could not be retrained yet; retrying", "error", err, "again_in", wait)
		} else {
			seen = v.Index()
			wait = time.Second
		}
	}
}

// retrainDue submits the retraining jobs and issues the certificates that are due.
func (s *Service) retrainDue(ctx context.Context, v *state.View) error {
	for _, old := range placement.DueRetrainings(v) {
		if v.IsWrittenOff(old.Manifest) {
			continue // without the manifest the settings are unknown, so the version must be retrained manually
		}
		m, err := s.readManifest(ctx, old)
		if err != nil {
			return err
		}
		c, err := placement.Retrain(v, old, m)
		if err != nil {
			return err
		}
		s.Log.Info("retraining a model without the erased students", "model", old.Model, "version", old.Version, "job", c.Job.ID)
		s.Try(ctx, wire.CmdRetrainModel, c)
	}
	return s.certifyDue(ctx, v)
}

// certifyDue issues the certificates that are due.
func (s *Service) certifyDue(ctx context.Context, v *state.View) error {
	if _, known := v.Key(nil, wire.KeyID(s.Sign.Public().(ed25519.PublicKey))); !known {
		return nil // publishing the signing key changes the state, which triggers another call
	}
	var c wire.PutErasures
	current := map[string]*wire.CurrentVersion{} // by model
	due := placement.DueErasures(v, certificateBatch)
	if len(due) == 0 {
		return nil
	}
	var unsearched []wire.UnsearchedFiles
	if v.AwaitedSegment() == "" {
		var err error
		if unsearched, err = s.Runs.ListUnsearched(ctx); err != nil {
			return err
		}
	}
	for _, f := range due {
		signed, err := s.certify(ctx, v, f, current, unsearched)
		if err != nil {
			return err
		}
		c.Erasures = append(c.Erasures, wire.StudentErasure{Student: f.ID, Erased: f.Erased, SignedErasure: signed})
	}
	s.Try(ctx, wire.CmdPutErasures, c)
	return nil
}

// certify builds and signs a student's certificate. current caches the descriptions of versions, by model name.
func (s *Service) certify(ctx context.Context, v *state.View, f *wire.ForgottenStudent, current map[string]*wire.CurrentVersion,
	unsearched []wire.UnsearchedFiles,
) (signed wire.SignedErasure, err error) {
	c := wire.ErasureCertificate{
		FormatVersion: wire.ErasureFormat, Salt: f.Salt, ID: f.ID, Masked: f.Masked, Requested: f.Requested, Erased: f.Erased, Models: []wire.CleanedModel{},
		Unsearched: unsearched, Lost: lostFiles(v), MLflowUnsearched: v.AwaitedSegment() != "", Exports: v.ExportsWith(f),
	}
	models, _ := placement.LearnedModels(v, f)
	for _, m := range models {
		cleaned := wire.CleanedModel{Model: m.Name}
		for _, old := range m.Forgotten {
			cleaned.Forgotten = append(cleaned.Forgotten, wire.ForgottenVersion{Version: old.Version, WeightsHash: old.WeightsHash})
		}
		if m.Current != nil && !m.Current.Starter && current[m.Name] == nil { // the starter has no training to describe
			if current[m.Name], err = s.describeVersion(ctx, v, m.Current); err != nil {
				return signed, err
			}
		}
		cleaned.Current = current[m.Name]
		c.Models = append(c.Models, cleaned)
	}
	c.Statement = c.Describe()
	return wire.SignErasure(c, s.Sign)
}

// describeVersion describes a model's current version for an erasure certificate.
func (s *Service) describeVersion(ctx context.Context, v *state.View, version *wire.ModelVersion) (*wire.CurrentVersion, error) {
	unverifiable := &wire.CurrentVersion{Version: version.Version, WeightsHash: version.WeightsHash}
	if v.IsWrittenOff(version.Manifest) {
		return unverifiable, nil
	}
	m, err := s.readManifest(ctx, version)
	if err != nil {
		return nil, err
	}
	if v.IsWrittenOff(m.Dataset) {
		return unverifiable, nil
	}
	data, err := lake.ReadManifest(ctx, s.Blobs, m.Dataset)
	if err != nil {
		return nil, fmt.Errorf("read the data of %s@%d: %w", version.Model, version.Version, err)
	}
	made, ok := v.Job(nil, version.Job)
	if !ok {
		return nil, fmt.Errorf("job %s, which created %s@%d, no longer exists", version.Job, version.Model, version.Version)
	}
	text, err := placement.VerificationJobFile(made, m)
	if err != nil {
		return nil, err
	}
	return &wire.CurrentVersion{
		Version: version.Version, WeightsHash: version.WeightsHash, Dataset: m.Dataset,
		Events: data.Events, Students: data.Students, Mask: data.Mask, JobFile: text,
	}, nil
}

// readManifest reads the manifest of a version.
func (s *Service) readManifest(ctx context.Context, v *wire.ModelVersion) (m wire.ModelManifest, err error) {
	text, err := lake.Read(ctx, s.Blobs, v.Manifest)
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	if err != nil {
		return m, fmt.Errorf("read the manifest of %s@%d: %w", v.Model, v.Version, err)
	}
	return m, nil
}
