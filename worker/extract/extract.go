// Package extract implements the stages that turn a log into a dataset: extract, import and skill-names. See DESIGN.md.
package extract

import (
	"context"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/worker/task"
	"cohort/worker/team"
)

// Tasks returns the task function for each kind of stage that this package implements.
func Tasks() task.Table {
	return task.Table{stagekind.Extract: runExtract, stagekind.Import: runImport, stagekind.SkillNames: runSkillNames}
}

// request is what a run asks for.
type request struct {
	env      task.Env
	a        wire.Assignment
	settings wire.ExtractSettings
	levels   levels
	start    start
	leader   *team.Leader // nil if no team helps
	isDryRun bool         // see dryRun
}

// runExtract runs a task of an extract stage. One task reads the source, and the others help it to write the dataset.
func runExtract(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
	lead := func(ctx context.Context, l *team.Leader) (wire.TaskResult, error) {
		s, err := task.Settings[wire.ExtractSettings](a.Stage)
		if err != nil {
			return wire.TaskResult{}, err
		}
		q := request{env: env, a: a, settings: s, levels: levelsOf(a), leader: l}
		switch {
		case readsCleaned(a) && s.Source.Kind == "":
			return passOnCleaned(ctx, env, a)
		case readsCleaned(a):
			return extractDataset(ctx, q)
		case a.Stored == nil || s.Source.Kind == "":
			return extractAndCompareRules(ctx, q)
		}
		return continueStored(ctx, q)
	}
	return team.Lead(ctx, env, a, lead, newUpdatePass(env))
}

// extractDataset takes a request through the steps of an extraction. Each step returns a value that later steps only read.
func extractDataset(ctx context.Context, q request) (r wire.TaskResult, err error) {
	c, err := resolveConfig(ctx, q)
	if err != nil {
		return r, err
	}
	defer c.redact(&r, &err)
	rows, err := newReading(ctx, c)
	if err != nil {
		return reuseStored(ctx, c, err)
	}
	defer rows.close()
	defer func() { noteRowSecurity(rows.rowSecurity, &r, &err) }()
	if err := rows.readAll(ctx); err != nil {
		return reuseStored(ctx, c, err)
	}
	answers, err := decideAnswers(ctx, c, rows)
	if err != nil {
		return r, err
	}
	defer answers.close()
	answers.addCarried(rows.carried)
	if answers.isEmpty() {
		return refuseOrSkipEmpty(c, rows)
	}
	c.env.Progress(wire.Progress{Message: "writing the dataset", Done: rows.reader.Stats.Rows, Total: rows.reader.Stats.Rows})
	dataset, err := answers.write(ctx, c)
	if err != nil {
		return r, err
	}
	return publishOutcome(ctx, c, outcome{rows: rows, decided: answers.decided, dataset: dataset})
}
