package stage

import (
	"context"
	"maps"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/source"
	"cohort/worker/task"
	"cohort/worker/team"
)

// runExtractStage runs a task of an extract stage. One task reads the source, and the others help it to write the dataset.
func runExtractStage(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
	lead := func(ctx context.Context, l *team.Leader) (wire.TaskResult, error) {
		return leadExtraction(ctx, env, a, l)
	}
	return team.Lead(ctx, env, a, lead, newUpdatePass(env))
}

// leadExtraction extracts without losing the answers that earlier runs have stored. See dataplane/source/DESIGN.md.
func leadExtraction(ctx context.Context, env task.Env, a wire.Assignment, l *team.Leader) (wire.TaskResult, error) {
	s, err := settingsOf[wire.ExtractSettings](a.Stage)
	switch {
	case err != nil:
		return wire.TaskResult{}, err
	case readsCleaned(a) && s.Source.Kind == "":
		return passOnCleaned(ctx, env, a)
	case readsCleaned(a):
		return runExtract(ctx, env, a, readNew, l)
	case a.Stored == nil:
		return runExtractAndCompareRules(ctx, env, a, readNew, l)
	}
	old, err := settingsOf[wire.ExtractSettings](wire.Stage{Name: a.Stage.Name, Settings: a.Stored.Settings})
	if err != nil {
		return wire.TaskResult{}, err
	}
	e := &sourceEdit{env: env, a: a, leader: l, old: old, current: s, base: a.Stage.Inputs["base"]}
	return e.run(ctx)
}

// sourceEdit relates a run to the job's newest stored extraction, whose settings may differ.
type sourceEdit struct {
	env          task.Env
	a            wire.Assignment
	leader       *team.Leader
	old, current wire.ExtractSettings // old is zero if the stored extraction's settings are unknown
	base         string               // the extraction that the run builds on, or ""
	mode         readMode
	canKeep      bool // source.accept_gap would keep the stored answers
}

func (e *sourceEdit) run(ctx context.Context) (r wire.TaskResult, err error) {
	a := e.a
	if e.current.Source.KeepsExpiredAnswers() && !a.Stored.Discard {
		if err := e.chooseBase(ctx); err != nil {
			return r, err
		}
		if err := e.rereadForOtherRevisions(ctx); err != nil {
			return r, err
		}
		if a, err = e.assignmentWithBase(ctx); err != nil {
			return r, err
		}
	}
	env := e.env
	env.Commit = func(ctx context.Context, plan string) (string, bool, error) {
		if plan == a.Last && e.base != "" { // committing the plan may complete the stage with the base's result
			if _, err := e.checkLoss(ctx, e.base); err != nil {
				return "", false, err
			}
		}
		return e.env.Commit(ctx, plan)
	}
	r, err = e.extractReadable(ctx, env, a)
	if err != nil || r.Skip != "" {
		return r, err
	}
	return e.reportLoss(ctx, r)
}

// chooseBase makes the stored extraction the base, if the edit allows that.
func (e *sourceEdit) chooseBase(ctx context.Context) error {
	if e.a.Stage.Fresh { // a retry from this stage
		e.mode = readAgain
	}
	if e.base == e.a.Stored.Hash || !e.old.Source.KeepsExpiredAnswers() || !hasSameMapping(e.old, e.current, e.a.Level) {
		return nil
	}
	canFilter := canFilterStored(e.old, e.current)
	if !canFilter && e.a.Level < featurelevel.LateFilters {
		return nil
	}
	if ok, err := e.supersedesBase(ctx); err != nil || !ok {
		return err
	}
	stored, err := lake.ReadExtraction(ctx, e.env.Blobs, e.a.Stored.Hash)
	if err != nil {
		return err
	}
	if e.canKeep, err = e.hasSameMask(ctx, stored); err != nil || !e.canKeep {
		return err
	}
	isSame, err := e.isSameSource(ctx, stored)
	needsConsent := !isSame || !canFilter
	switch {
	case err != nil, needsConsent && !e.current.Source.AcceptGap:
		return err
	case !isSame:
		e.mode = readOther
	case !hasSameSelection(e.old, e.current), !hasSameDetails(e.old.Columns, e.current.Columns):
		e.mode = readAgain
	}
	e.base = e.a.Stored.Hash
	return nil
}

// rereadForOtherRevisions makes the run read the whole source if its base has ordered an answer's records by another rule.
func (e *sourceEdit) rereadForOtherRevisions(ctx context.Context) error {
	if e.base == "" || e.mode != readNew {
		return nil
	}
	base, err := lake.ReadExtraction(ctx, e.env.Blobs, e.base)
	if err != nil {
		return err
	}
	mayBeRevised := base.Rules >= extractVersionAt(featurelevel.LocalTimes) // see importer.isUncorrected
	if mayBeRevised && base.RevisedBy != revisionColumn(e.current, e.a.Stage.CodeLevel()) {
		e.mode = readAgain
	}
	return nil
}

// supersedesBase reports whether the stored extraction has all answers of the base, which an earlier run with the current
// settings has left. A run with other settings in between may have dropped some.
func (e *sourceEdit) supersedesBase(ctx context.Context) (bool, error) {
	if e.base == "" {
		return true, nil
	}
	if !hasSameSelection(e.old, e.current) {
		return false, nil
	}
	ancestor, err := findAncestor(ctx, e.env.Blobs, e.a.Stored.Hash, e.base)
	return ancestor != nil, err
}

// hasSameMask compares the keys themselves, because a key may have moved to another secret store.
func (e *sourceEdit) hasSameMask(ctx context.Context, stored *lake.Extraction) (bool, error) {
	m, err := lake.ReadManifest(ctx, e.env.Blobs, stored.Dataset)
	if err != nil {
		return false, err
	}
	masker, err := e.masker(ctx)
	if err != nil {
		return false, err
	}
	return m.Mask == masker.Fingerprint(), nil
}

func (e *sourceEdit) masker(ctx context.Context) (*mask.Masker, error) {
	i := importer{env: e.env, s: e.current.ImportSettings}
	err := i.prepareMask(ctx, e.a.Level)
	return i.mask, err
}

// isSameSource asks the source whether it can continue the stored extraction's plan.
func (e *sourceEdit) isSameSource(ctx context.Context, stored *lake.Extraction) (bool, error) {
	if e.old.Source.Kind != e.current.Source.Kind {
		return false, nil
	}
	last, err := lake.ReadPlan(ctx, e.env.Blobs, stored.Plan)
	if err != nil {
		return false, err
	}
	src, err := source.Open(ctx, e.current.Source, source.Cluster{RowsMayChange: rowsMayChange(e.current.Source, e.a.Level)})
	if err != nil {
		return false, err
	}
	defer src.Close() //nolint:errcheck // nothing is written to it
	resumer, ok := src.(source.Resumer)
	if !ok {
		return false, nil
	}
	return resumer.Resumes(ctx, e.old.Source, last.Source)
}

// assignmentWithBase returns the assignment with the chosen base and that base's plan.
func (e *sourceEdit) assignmentWithBase(ctx context.Context) (wire.Assignment, error) {
	a := e.a
	if e.base == "" {
		return a, nil
	}
	base, err := lake.ReadExtraction(ctx, e.env.Blobs, e.base)
	if err != nil {
		return a, err
	}
	a.Last = base.Plan
	a.Stage.Inputs = map[string]string{}
	maps.Copy(a.Stage.Inputs, e.a.Stage.Inputs)
	a.Stage.Inputs["base"] = e.base
	if own := e.a.Stage.Inputs["base"]; own != e.base && hasDetailColumn(e.current.Columns) {
		a.Stage.Inputs[supersededBase] = own
	}
	return a, nil
}
