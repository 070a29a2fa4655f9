package extract

import (
	"context"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/worker/task"
)

// runSkillNames stores the display names from a lookup file with one row per skill.
func runSkillNames(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	s, err := task.Settings[wire.ImportSettings](a.Stage)
	if err != nil {
		return r, err
	}
	// The file has no students to mask.
	in := input{env: env, levels: levelsOf(a), s: s, rowRules: rowRules{parsing: schema.Rules(a.Stage.CodeLevel())}}
	names, err := table.ReadSkillNames(ctx, in.file(s.Lookup.FileName, a.Stage.Inputs["lookup"]), s.Lookup, s.Columns)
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
