package datasets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// WithSkillNames returns a dataset's counts with the display names of their skills. A dataset has no names, so they come from
// the first and the latest job that produced it. The latest job takes precedence.
func WithSkillNames(ctx context.Context, v *state.View, b lake.Blobs, id string, counts wire.DatasetCounts) (*wire.DatasetCounts, error) {
	creators := creatorsOf(v.DatasetStages(nil, id))
	if len(creators) > 2 {
		creators = []*wire.Stage{creators[0], creators[len(creators)-1]}
	}
	var skills []string
	for _, skill := range counts.BySkill {
		skills = append(skills, skill.Name)
	}
	counts.SkillNames = map[string]string{}
	for _, s := range creators {
		names, err := ReadSkillNames(ctx, v, b, s.Job, skills)
		if err != nil {
			return nil, err
		}
		maps.Copy(counts.SkillNames, names)
	}
	return &counts, nil
}

// ReadSkillNames returns the display names that a job has read for the skills. It returns none if they are no longer stored.
func ReadSkillNames(ctx context.Context, v *state.View, b lake.Blobs, job string, skills []string) (map[string]string, error) {
	names := map[string]string{}
	listed := jobview.OutputOf(v, job, "skill-names", stagekind.SkillNames)
	hash := cmp.Or(listed, jobview.OutputOf(v, job, "extraction", stagekind.Extract))
	if len(skills) == 0 || hash == "" || v.IsErased(hash) || v.IsWrittenOff(hash) {
		return names, nil
	}
	stored, err := lake.ReadSkillNames(ctx, b, hash)
	if errors.Is(err, lake.ErrNotFound) {
		return names, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the skill names of job %s: %w", job, err)
	}
	for _, skill := range skills {
		if name := stored.Find(skill); name != "" {
			names[skill] = name
		}
	}
	return names, nil
}
