package extract

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// Warnings about changes to the rules by which rows are read. They must not refer to "the previous run", because a
// result is cached and later runs may show its warnings again.
const (
	changedRulesWarning = "this release corrects how the data is read, so the same rows give other events than in runs before the " +
		"upgrade. Metrics and drift checks may differ from those runs"
	outdatedRulesWarning = "this pipeline still reads its source by the rules of an earlier release, which misread some of its rows. " +
		"To correct the dataset, " + runFreshAdvice
	uncheckedJoinWarning = "earlier releases did not notice changes in the tables that source.postgres.query joins. If these tables " +
		"have changed since the first run, " + runFreshAdvice
)

// rulesCheck determines whether the current reading rules produce different events than the rules of a pipeline's
// earlier runs. It reads the same rows under both versions and compares the results, so it need not know what changed.
type rulesCheck struct {
	request
	result     *wire.TaskResult
	extraction *lake.Extraction // the manifest of the extraction that result refers to
}

// extractAndCompareRules is extract, with a warning if a correction of the reading rules affects the pipeline's data.
func extractAndCompareRules(ctx context.Context, q request) (wire.TaskResult, error) {
	r, err := extractDataset(ctx, q)
	if err != nil || r.Skip != "" || q.repeatsTraining() {
		return r, err
	}
	c := &rulesCheck{request: q, result: &r}
	if c.extraction, err = lake.ReadExtraction(ctx, q.env.Blobs, r.Outputs["extraction"]); err != nil {
		return r, err
	}
	if c.extraction.Rules < q.levels.newestRules {
		err = c.checkContinued(ctx)
	} else {
		err = c.checkPrevious(ctx)
	}
	return r, err
}

// mayDiffer reports whether any change since a version of the rules can affect this kind of source. If not, the source need not be
// reread.
func (c *rulesCheck) mayDiffer(rules int) bool {
	hasChanged := func(level int) bool {
		return rules < extractVersionAt(level) && extractVersionAt(level) <= c.levels.newestRules
	}
	if rules >= extractVersionAt(featurelevel.TimeColumns) {
		resolvesNames := c.settings.Source.Kind == "kafka" // in a table, a name that these rules cannot resolve is an error
		foldsCase := len(unstoredFilters(c.settings.Filter, c.settings.Columns)) > 0
		return (resolvesNames && hasChanged(featurelevel.UniformSources)) || (foldsCase && hasChanged(featurelevel.StrictReading)) ||
			(combinesCells(c.settings.ImportSettings) && hasChanged(featurelevel.MissingMarkers))
	}
	in := c.a.Stage.Inputs
	return in["events"] != "" || in["lookup"] != "" || c.settings.Source.Kind != settings.Attempts
}

// combinesCells reports whether a mapping has a layout or an expression whose events depend on schema.MarkerRules.
func combinesCells(s wire.ImportSettings) bool {
	names := schema.NamesOf(s.Columns)
	joinsCells := strings.Contains(names[schema.FieldCorrect]+names[schema.FieldTime], schema.JoinOperator)
	hasOwnAlternatives := s.Columns.Missing != nil && slices.ContainsFunc(names[:], schema.HasAlternatives)
	return s.Layout != "" || joinsCells || hasOwnAlternatives
}

// checkPrevious handles an extraction under the current rules. It warns if the previous run's rules produce different
// events.
func (c *rulesCheck) checkPrevious(ctx context.Context) error {
	if c.a.Previous == "" || !c.mayDiffer(0) {
		return nil
	}
	previous, err := lake.ReadExtraction(ctx, c.env.Blobs, c.a.Previous)
	if errors.Is(err, lake.ErrNotFound) || (err == nil && previous.Rules >= c.levels.newestRules) {
		return nil
	}
	if err != nil || !c.mayDiffer(previous.Rules) {
		return err
	}
	plan := c.extraction.Plan
	old, err := c.dryRunDataset(ctx, previous.Rules, &plan)
	if err != nil || old == "" || old == c.extraction.Dataset {
		return err
	}
	return addWarnings(c.result, changedRulesWarning)
}

// checkContinued handles an incremental extraction that still uses old rules. It warns if the current rules produce
// different events. The first comparison covers the whole source, and later comparisons cover the increment. Once a
// difference is found, every run warns until a run with fresh: true.
func (c *rulesCheck) checkContinued(ctx context.Context) error {
	base, err := lake.ReadExtraction(ctx, c.env.Blobs, c.start.base)
	if err != nil {
		return err
	}
	e := c.extraction
	e.ComparedRules = c.levels.newestRules
	e.Outdated = base.Outdated
	if !e.Outdated && c.mayDiffer(e.Rules) {
		if e.Outdated, err = c.compareRules(ctx, base.ComparedRules < c.levels.newestRules); err != nil {
			// The dataset itself is complete, so only warn. The next run compares the whole source.
			c.env.Logger.Warn("cannot compare the reading rules", "error", err)
			e.ComparedRules = 0
		}
	}
	if c.result.Outputs["extraction"], err = lake.WriteExtraction(ctx, c.env.Blobs, e); err != nil {
		return fmt.Errorf("write extraction: %w", err)
	}
	hasIgnoredJoins := max(base.Rules, base.ComparedRules) < extractVersionAt(featurelevel.CheckedExports)
	switch p := c.settings.Source.Postgres; {
	case e.Outdated:
		return addWarnings(c.result, outdatedRulesWarning)
	case hasIgnoredJoins && p.Mode != settings.PostgresFull && strings.Contains(strings.ToLower(p.Query), "join"):
		return addWarnings(c.result, uncheckedJoinWarning)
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
	current, err := c.dryRunDataset(ctx, c.levels.newestRules, &plan)
	if err != nil {
		return false, err
	}
	old, err := c.dryRunDataset(ctx, c.extraction.Rules, &plan)
	if c.settings.Source.Kind == "postgres" && (old == "" || current == "") {
		return false, err // dryRun returns "" if the rows changed after the plan was made, so the comparison is inconclusive
	}
	return err == nil && old != current, err
}

// dryRunDataset is like dryRun, but returns the ID of the dataset, or "".
func (c *rulesCheck) dryRunDataset(ctx context.Context, rules int, plan *string) (dataset string, err error) {
	e, err := dryRun(ctx, c.request, rules, plan)
	if e == nil {
		return "", err
	}
	return e.Dataset, nil
}

// dryRun extracts a plan under a version of the rules, without a base and without publishing anything. It returns nil if the rules
// reject the input. If plan is empty, dryRun sets it to a new plan for the whole source.
func dryRun(ctx context.Context, q request, rules int, plan *string) (e *lake.Extraction, err error) {
	q.env.Progress(wire.Progress{Message: "comparing the reading rules with those of earlier runs"})
	q.env.Logger = slog.New(slog.DiscardHandler)
	q.env.Progress = func(wire.Progress) {}
	q.env.Commit = func(_ context.Context, made string) (string, bool, error) {
		*plan = made
		return made, false, nil
	}
	q.a.Stage.Code = max(rules, extractVersionAt(featurelevel.FileOrder))
	q.a.Stage.Plan = *plan
	q.levels = levelsOf(q.a)
	q.start = start{}
	q.leader = nil
	q.isDryRun = true
	r, err := extractDataset(ctx, q)
	_, isRejected := errors.AsType[*dataplane.InputError](err)
	switch {
	case isRejected || r.Skip != "":
		return e, nil
	case err != nil:
		return nil, err
	}
	return lake.ReadExtraction(ctx, q.env.Blobs, r.Outputs["extraction"])
}
