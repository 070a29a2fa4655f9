package student

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"cohort/cli/inprocess"
	"cohort/cli/node"
	"cohort/cli/submit"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// retrainResult is the result of retraining a certified model on this machine.
type retrainResult struct {
	Model     string `json:"model"`
	Version   int    `json:"version"`
	Same      bool   `json:"same"`
	Certified string `json:"certified_weights_sha256"`
	Weights   string `json:"weights_sha256"`
	Text      string `json:"text"`
}

// trainCertified retrains a certificate's models from a file of answers, on a temporary local cluster. The first error
// result describes the first model that does not match the certificate. The second is set if retraining could not run.
func (p *program) trainCertified(ctx context.Context, c wire.ErasureCertificate, data string) (all []retrainResult, differs, err error) {
	data, err = filepath.Abs(data)
	if err != nil {
		return nil, nil, fmt.Errorf("--data: %w", err)
	}
	if _, err := os.Stat(data); err != nil {
		return nil, nil, fmt.Errorf("--data: %w", err)
	}
	dir, err := os.MkdirTemp("", "cohort-certificate-")
	if err != nil {
		return nil, nil, fmt.Errorf("create a directory for the training run: %w", err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a leftover temporary directory is harmless
	cluster, err := node.Start(ctx, node.Config{Workers: 1, DataDir: dir, Version: p.Version, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, nil, err
	}
	defer cluster.Close() //nolint:errcheck,contextcheck // its data directory is removed anyway
	if err := cluster.Ready(ctx); err != nil {
		return nil, nil, err
	}
	api := p.Connect(cluster.URL())
	for _, m := range c.Models {
		if m.Current == nil {
			continue
		}
		t, err := p.trainAgain(ctx, api, m, data)
		if err != nil {
			return nil, nil, err
		}
		if !t.Same && differs == nil {
			differs = fmt.Errorf("%s@%d: %s", t.Model, t.Version, t.Text)
		}
		all = append(all, t)
	}
	if len(all) == 0 {
		p.Inform("the certificate describes no production version, so there is nothing to retrain")
	}
	return all, differs, nil
}

// trainAgain trains one model, and compares its weights with the certified ones.
func (p *program) trainAgain(ctx context.Context, api *client.Client, m wire.CleanedModel, data string) (t retrainResult, err error) {
	t = retrainResult{Model: m.Model, Version: m.Current.Version, Certified: m.Current.WeightsHash}
	if m.Current.ByScript {
		t.Text = "a script has fitted it, and cohort can repeat only the training of its own models"
		return t, nil
	}
	spec, err := jobfile.ParseSpec("job file of the certificate", []byte(m.Current.JobFile))
	if err != nil {
		return t, err
	}
	spec = spec.WithEarlierRules() // a setting that the job file omits did not exist at training time, so use the old behaviour instead of the current default
	spec.Data.Events = data
	spec.Fresh = true // accepts corrections that remove skills, as the certified run has done
	// Only the weights matter, and the cluster would refuse to deploy a second model without a course.
	spec.Deploy = jobfile.DeploySpec{}
	if err := inprocess.CheckGPUAvailable(spec.Train); err != nil {
		return t, err
	}
	p.Inform("retraining %s@%d from %s", m.Model, m.Current.Version, data)
	text, err := submit.UploadFiles(ctx, p.Session, api, spec, filepath.Dir(data))
	if err != nil {
		return t, err
	}
	submitted, err := api.SubmitJob(ctx, wire.SubmitRequest{Spec: text, Reproduces: true, ReadingLevel: m.Current.ReadingLevel})
	if err != nil {
		return t, err
	}
	j, err := submit.Follow(ctx, p.Session, api, submitted.ID)
	if err != nil {
		return t, err
	}
	if err := submit.JobError(j); err != nil {
		return t, err
	}
	t.Weights = j.Result.Decode().Weights
	if t.Weights == "" {
		return t, fmt.Errorf("the result of job %s has no weights hash", j.ID)
	}
	why, err := describeDataDifference(ctx, api, j, m.Current)
	t.Same = t.Weights == t.Certified && why == ""
	switch {
	case t.Same:
		t.Text = "the same weights, sha256:" + t.Weights
	case t.Weights == t.Certified: // the data differs but the weights match, which happens if only held-out students differ
		t.Text = "the same weights, but not from the certified data" + why
	default:
		t.Text = fmt.Sprintf("the retrained weights are sha256:%s, but the certified weights are sha256:%s%s", t.Weights, t.Certified, why)
	}
	if !t.Same && why == "" {
		t.Text += "; check that the file has the original student IDs, because \"cohort data export\" writes masked IDs"
	}
	if !t.Same && m.Current.OthersErased > 0 {
		t.Text += fmt.Sprintf("; the file must include the students who were erased after the training (at least %d)", m.Current.OthersErased)
	}
	return t, err
}

// describeDataDifference describes how the job's dataset differs from the certified dataset in its mask key or its
// counts. It returns "" if these match.
func describeDataDifference(ctx context.Context, api *client.Client, j wire.JobView, certified *wire.CurrentVersion) (string, error) {
	for _, s := range j.Stages {
		if s.Outputs["dataset"] == "" || s.Name != "validate" {
			continue
		}
		d, err := api.Dataset(ctx, s.Outputs["dataset"])
		switch {
		case err != nil:
			return "", err
		case d.Mask != certified.Mask:
			return "; a different mask key was used: set the key that the job file refers to", nil
		case d.Events != certified.Events || d.Students != certified.Students:
			return fmt.Sprintf("; the file has %d events of %d students, but the certificate has %d events of %d students", d.Events, d.Students, certified.Events, certified.Students), nil
		}
	}
	return "", nil
}
