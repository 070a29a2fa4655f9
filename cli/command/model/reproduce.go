package model

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/modelref"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// reproduction is the JSON output of "model reproduce".
type reproduction struct {
	Model      string `json:"model"`
	Version    int    `json:"version"`
	Reproduced bool   `json:"reproduced"`
	Weights    string `json:"weights_sha256"` // hash of the registered weights
	Job        string `json:"job"`            // ID of the retraining job
	Why        string `json:"why,omitempty"`  // reason why the version was not reproduced
	// StoredDataset is true if the training data had expired or needed data.encoding, so the stored dataset was used.
	StoredDataset bool `json:"stored_dataset,omitempty"`
}

func (p *program) modelReproduceCommand() *cli.Command {
	flags := session.ClientFlags(submit.DetachFlag())
	c := p.Command("reproduce", "MODEL", "retrain a model version from its lineage and compare the weights", flags, p.reproduceModel)
	c.Description = refHelp + `

Reads the source again at the recorded positions and trains from scratch, without cached
results. If the source no longer has the data, the stored dataset is used instead.

Exit codes: 0 the weights are identical, 1 the data or weights differ (a modified event is
reported), 8 the job failed before the comparison.`
	return c
}

func (p *program) reproduceModel(c *cli.Context) error {
	api, v, err := modelref.Version(p.Session, c, currentVersions()...)
	if err != nil {
		return err
	}
	made, err := api.Reproduce(c.Context, v.Model, v.Version)
	if err != nil {
		return err
	}
	submit.SuggestCommands(p.Session, c, made.ID)
	if c.Bool("detach") {
		return submit.PrintID(p.Session, made)
	}
	j, err := submit.Follow(c.Context, p.Session, api, made.ID)
	if err != nil {
		return err
	}
	r := reproduction{
		Model: v.Model, Version: v.Version, Weights: v.WeightsHash, Job: j.ID, Reproduced: j.Status == wire.Done, Why: j.Reason,
		StoredDataset: usedStoredDataset(j),
	}
	if p.Format == "json" {
		if err := p.PrintJSON(r); err != nil {
			return err
		}
	} else if r.Reproduced && !p.Quiet {
		p.Printf("%s is reproduced: job %s produced the same weights, sha256:%s\n", modelref.RefOf(&v.ModelVersion), j.ID, r.Weights)
		if r.StoredDataset {
			p.Printf("the source no longer has all of the training data in a readable form, so the stored dataset was used instead\n")
		}
	}
	return reproductionError(modelref.RefOf(&v.ModelVersion), j)
}

// usedStoredDataset reports whether a job took its events from a stored dataset instead of its source.
func usedStoredDataset(j wire.JobView) bool {
	dataset := j.Result.Decode().Dataset
	return dataset != nil && dataset.Stored
}

// reproductionError returns an error unless the reproduction job succeeded. The exit code is 1 if the comparison found a
// difference, and 8 if the job failed for another reason.
func reproductionError(ref string, j wire.JobView) error {
	if j.Status == wire.Done {
		return nil
	}
	for _, s := range j.Stages {
		if s.Kind == stagekind.Compare && s.Status == wire.Failed && s.Cause == wire.CauseFatal {
			return fmt.Errorf("%s could not be reproduced: %s", ref, s.Reason)
		}
	}
	return &exitcode.Error{Code: exitcode.JobFailed, Text: fmt.Sprintf("cannot reproduce %s: job %s %s: %s", ref, j.ID, j.Status, j.Reason)}
}
