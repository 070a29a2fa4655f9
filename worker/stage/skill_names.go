package stage

import (
	"context"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/worker/task"
)

// runSkillNames stores the display names from a lookup file with one row per skill.
func runSkillNames(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	i, err := newImporter(env, a)
	if err != nil {
		return r, err
	}
	names, err := table.ReadSkillNames(ctx, i.file(i.s.Lookup.FileName, i.in["lookup"]), i.s.Lookup, i.s.Columns)
	if err != nil {
		return r, err
	}
	hash, err := lake.WriteSkillNames(ctx, env.Blobs, names)
	if err != nil {
		return r, fmt.Errorf("store the skill names: %w", err)
	}
	r.Outputs = map[string]string{"skill-names": hash}
	return r, nil
}
