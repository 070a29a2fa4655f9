package stage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/worker/task"
	"cohort/worker/team"
)

// Warnings about changes to the rules by which rows are read. They must not refer to "the previous run", because a
// result is cached and later runs may show its warnings again.
const (
	changedRulesWarning = "this release corrects how the data is read, so the same rows give other events than in runs before the " +
		"upgrade. Metrics and drift checks may differ from those runs"
	outdatedRulesWarning = "this pipeline still reads its source by the rules of an earlier release, which misread some of its rows. " +
		"To correct the dataset, run the job once with fresh: true. That run reads only what the source still has"
	uncheckedJoinWarning = "earlier releases did not notice changes in the tables that source.postgres.query joins. If these tables " +
		"have changed since the first run, run the job once with fresh: true"
)

// rulesCheck determines whether the current reading rules produce different events than the rules of a pipeline's
// earlier runs. It reads the same rows under both versions and compares the results, so it need not know what changed.
type rulesCheck struct {
	env        task.Env
	a          wire.Assignment
	s          wire.ExtractSettings
	newest     int // the rules by which a new extraction reads rows
	result     *wire.TaskResult
	extraction *lake.Extraction // the manifest of the extraction that result refers to
}

// runExtractAndCompareRules is runExtract, with a warning if a correction of the reading rules affects the pipeline's data.
func runExtractAndCompareRules(
	ctx context.Context, env task.Env, a wire.Assignment, mode readMode, l *team.Leader,
) (wire.TaskResult, error) {
	r, err := runExtract(ctx, env, a, mode, l)
	if err != nil || r.Skip != "" || a.Stage.CodeLevel() < featurelevel.CheckedExports || a.Stage.Inputs["recorded"] != "" {
		return r, err
	}
	c := &rulesCheck{env: env, a: a, newest: newestRules(a.Stage.CodeLevel()), result: &r}
	if c.s, err = settingsOf[wire.ExtractSettings](a.Stage); err != nil {
		return r, err
	}
	if c.extraction, err = lake.ReadExtraction(ctx, env.Blobs, r.Outputs["extraction"]); err != nil {
		return r, err
	}
	if c.extraction.Rules < c.newest {
		err = c.checkContinued(ctx)
	} else {
		err = c.checkPrevious(ctx)
	}
	return r, err
}

// mayDiffer reports whether any change since a version of the rules can affect this kind of source. If not, the source need not be
// reread.
func (c *rulesCheck) mayDiffer(rules int) bool {
	if rules >= extractVersionAt(featurelevel.TimeColumns) && c.newest == extractVersionAt(featurelevel.UniformSources) {
		return c.s.Source.Kind == "kafka" // in a table, a name that these rules cannot resolve is an error
	}
	in := c.a.Stage.Inputs
	return in["events"] != "" || in["lookup"] != "" || c.s.Source.Kind != settings.Attempts
}

// checkPrevious handles an extraction under the current rules. It warns if the previous run's rules produce different
// events.
func (c *rulesCheck) checkPrevious(ctx context.Context) error {
	if c.a.Previous == "" || !c.mayDiffer(0) {
		return nil
	}
	previous, err := lake.ReadExtraction(ctx, c.env.Blobs, c.a.Previous)
	if errors.Is(err, lake.ErrNotFound) || (err == nil && previous.Rules >= c.newest) {
		return nil
	}
	if err != nil || !c.mayDiffer(previous.Rules) {
		return err
	}
	plan := c.extraction.Plan
	old, err := c.dryRun(ctx, previous.Rules, &plan)
	if err != nil || old == "" || old == c.extraction.Dataset {
		return err
	}
	return c.warn(changedRulesWarning)
}

// checkContinued handles an incremental extraction that still uses old rules. It warns if the current rules produce
// different events. The first comparison covers the whole source, and later comparisons cover the increment. Once a
// difference is found, every run warns until a run with fresh: true.
func (c *rulesCheck) checkContinued(ctx context.Context) error {
	base, err := lake.ReadExtraction(ctx, c.env.Blobs, c.a.Stage.Inputs["base"])
	if err != nil {
		return err
	}
	e := c.extraction
	e.ComparedRules = c.newest
	e.Outdated = base.Outdated
	if !e.Outdated && c.mayDiffer(e.Rules) {
		if e.Outdated, err = c.compareRules(ctx, base.ComparedRules < c.newest); err != nil {
			// The dataset itself is complete, so only warn. The next run compares the whole source.
			c.env.Logger.Warn("cannot compare the reading rules", "error", err)
			e.ComparedRules = 0
		}
	}
	if c.result.Outputs["extraction"], err = lake.WriteExtraction(ctx, c.env.Blobs, e); err != nil {
		return fmt.Errorf("write extraction: %w", err)
	}
	hasIgnoredJoins := max(base.Rules, base.ComparedRules) < extractVersionAt(featurelevel.CheckedExports)
	switch p := c.s.Source.Postgres; {
	case e.Outdated:
		return c.warn(outdatedRulesWarning)
	case hasIgnoredJoins && p.Mode != settings.PostgresFull && strings.Contains(strings.ToLower(p.Query), "join"):
		return c.warn(uncheckedJoinWarning)
	}
	return nil
}

// compareRules reports whether the extraction's rules and the current rules give different events. It reads the entire
// source if whole is true, and otherwise only this run's new rows.
func (c *rulesCheck) compareRules(ctx context.Context, whole bool) (differ bool, err error) {
	plan := ""
	if !whole {
		p, err := lake.ReadPlan(ctx, c.env.Blobs, c.extraction.Plan)
		if err != nil {
			return false, err
		}
		p.Base = ""
		if plan, err = lake.WritePlan(ctx, c.env.Blobs, p); err != nil {
			return false, err
		}
	}
	current, err := c.dryRun(ctx, c.newest, &plan)
	if err != nil {
		return false, err
	}
	old, err := c.dryRun(ctx, c.extraction.Rules, &plan)
	if c.s.Source.Kind == "postgres" && (old == "" || current == "") {
		return false, err // dryRun returns "" if the rows changed after the plan was made, so the comparison is inconclusive
	}
	return err == nil && old != current, err
}

// dryRun extracts a plan under a version of the rules without publishing anything. It returns the ID of the dataset, or ""
// if the rules reject the input. If plan is empty, dryRun sets it to a new plan for the whole source.
func (c *rulesCheck) dryRun(ctx context.Context, rules int, plan *string) (dataset string, err error) {
	c.env.Progress(wire.Progress{Message: "comparing the reading rules with those of earlier runs"})
	env := c.env
	a := c.a
	env.Logger = slog.New(slog.DiscardHandler)
	env.Progress = func(wire.Progress) {}
	env.Commit = func(_ context.Context, made string) (string, bool, error) {
		*plan = made
		return made, false, nil
	}
	a.Stage.Code = max(rules, extractVersionAt(featurelevel.FileOrder))
	a.Stage.Plan = *plan
	a.Stage.Inputs = maps.Clone(a.Stage.Inputs)
	delete(a.Stage.Inputs, "base")
	r, err := runExtract(ctx, env, a, readNew, nil)
	if _, rejected := errors.AsType[*dataplane.InputError](err); rejected {
		return "", nil
	}
	return r.Outputs["dataset"], err
}

// warn adds a warning to the task's result.
func (c *rulesCheck) warn(text string) error {
	return editResult(c.result, func(d *extractResult) { d.Warnings = append(d.Warnings, text) })
}

// editResult changes the result of an extraction.
func editResult(r *wire.TaskResult, edit func(*extractResult)) (err error) {
	var result map[string]extractResult
	if err := json.Unmarshal(r.Result, &result); err != nil {
		return fmt.Errorf("decode result: %w", err)
	}
	d := result["dataset"]
	edit(&d)
	r.Result, err = encodeResult("dataset", d)
	return err
}
