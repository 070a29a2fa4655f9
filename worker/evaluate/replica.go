package evaluate

import (
	"context"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/worker/train"
)

// needsReplica reports whether a training engine would predict the test answers differently from a serving replica. A dkt
// model is always tested in its training windows, even if a replica carries its state.
func (c *comparison) needsReplica(m checkpoint.Model) bool {
	return c.data.ByTime() || m.CorrectsStudents || len(m.UntrainedSkills) > 0
}

// predictAsReplica returns a model's logits for the test answers, computed as a serving replica would. It also returns
// the logits without items (see predictWithBySkill). The per-skill mean is used where a replica makes no prediction.
func (c *comparison) predictAsReplica(
	ctx context.Context, p *kernels.Params, m checkpoint.Model, spec jobfile.ModelSpec,
) (z, bySkill []float32, err error) {
	if !train.CanReplay(p.Shape.Architecture) {
		z, err = c.skillMeanLogits()
		if err != nil {
			return nil, nil, err
		}
		return z, nil, c.overwriteLogits(ctx, z, p, m, spec)
	}
	if !c.data.ByTime() {
		if err := c.checkSharedSkills(value.NewVocabulary(m.Skills)); err != nil {
			return nil, nil, err
		}
	}
	data, err := c.data.WithItems(ctx, c.env.Blobs)
	if err != nil {
		return nil, nil, err
	}
	threads := c.env.ThreadsWithScratch(train.ThreadBytes(p.Shape, spec, data.Window))
	found, err := data.PredictAsReplica(p, m, train.KernelPath(c.env, c.s.Train), threads, c.simultaneous)
	if err != nil || m.SkillsOnly {
		return found.ByItem, nil, err
	}
	return found.ByItem, found.BySkill, nil
}
