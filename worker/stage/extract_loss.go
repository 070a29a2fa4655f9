package stage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// reportLoss adds the number of dropped answers to a result. It returns an error instead if they must not be dropped.
func (e *sourceEdit) reportLoss(ctx context.Context, r wire.TaskResult) (wire.TaskResult, error) {
	lost, err := e.checkLoss(ctx, r.Outputs["extraction"])
	if err != nil {
		return wire.TaskResult{}, withHiddenRowsOf(r, err)
	}
	if lost == 0 {
		return r, nil
	}
	err = editResult(&r, func(d *extractResult) {
		d.Lost = lost
		d.Warnings = append(d.Warnings, fmt.Sprintf("%d earlier answers were dropped, because the source no longer has them or the job no longer selects them", lost))
	})
	return r, err
}

// checkLoss counts the stored answers that an extraction lacks. It returns an error if an edit would drop their only copy.
func (e *sourceEdit) checkLoss(ctx context.Context, extraction string) (lost int64, err error) {
	made, err := lake.ReadExtraction(ctx, e.env.Blobs, extraction)
	if err != nil {
		return 0, err
	}
	if ok, err := e.onlyAdds(ctx, made); err != nil || ok || extraction == e.a.Stored.Hash {
		return 0, err
	}
	c, err := e.newLossCounter(ctx)
	if err == nil {
		lost, err = e.countLost(ctx, c, made)
	}
	isUnreadable := errors.Is(err, lake.ErrNotFound) || errors.Is(err, lake.ErrCorrupt) || errors.Is(err, lake.ErrWrittenOff)
	if isUnreadable && e.mayDrop() {
		return 0, nil // a fresh run is how a user replaces a lost dataset
	}
	if err != nil || e.mayDrop() || (lost == 0 && !c.ignoresTimes) {
		return lost, err
	}
	return lost, e.refuseExpired(ctx, c, made.Dataset, lost)
}

// countLost counts the stored answers that an extraction lacks. An answer is not lost if corrected rules only gave it another time.
func (e *sourceEdit) countLost(ctx context.Context, c *lossCounter, made *lake.Extraction) (int64, error) {
	lost, err := c.countMissing(ctx, made.Dataset)
	if err != nil || lost == 0 || made.Rules == c.rules || made.Base != "" {
		return lost, err
	}
	check := rulesCheck{env: e.env, a: e.a}
	uncorrected, err := check.dryRun(ctx, c.rules, new(made.Plan))
	if err != nil || uncorrected == "" {
		return lost, err
	}
	return c.countMissing(ctx, made.Dataset, uncorrected)
}

// onlyAdds reports whether an extraction has all stored answers or their replacements by construction, so that they need not
// be compared.
func (e *sourceEdit) onlyAdds(ctx context.Context, made *lake.Extraction) (bool, error) {
	if e.current.Source.Kind == settings.Attempts && reflect.DeepEqual(e.old, e.current) {
		return true, nil
	}
	plan, err := lake.ReadPlan(ctx, e.env.Blobs, made.Plan)
	if err != nil {
		return false, err
	}
	selectsSameRows := hasSameSelection(e.old, e.current) && e.a.Stage.Inputs["lookup"] == e.a.Stored.Lookup
	onlyReplaces := selectsSameRows && rowsMayChange(e.current.Source, e.a.Level)
	return plan.Base == e.a.Stored.Hash && (!plan.Rereads || onlyReplaces), nil
}

// mayDrop reports whether the run drops stored answers only on purpose.
func (e *sourceEdit) mayDrop() bool {
	if e.a.Stored.Discard || e.base == e.a.Stored.Hash || e.current.Source.IsReadInFull() || !e.old.Source.KeepsExpiredAnswers() {
		return true
	}
	// With a base, the job has returned to earlier settings, for example after a trial with another source.
	return e.base != "" && (e.current.Source.AcceptGap || !hasSameAddress(e.old.Source, e.current.Source))
}

// refuseExpired returns an error if stored answers within the job's time range are neither in the dataset nor in the source.
// lost is the number of all stored answers that the dataset lacks.
func (e *sourceEdit) refuseExpired(ctx context.Context, c *lossCounter, dataset string, lost int64) error {
	isExact := !c.ignoresTimes // without times, new answers hide lost answers
	available, err := e.readWithOldSettings(ctx, c.rules)
	if err != nil {
		return err
	}
	copies := []string{dataset, available}
	switch {
	case available == "":
		copies = []string{dataset}
	case c.ignoresTimes && e.base == "": // new answers would hide the expired answers
		copies = []string{available}
		c.ignoresTimes = false
	}
	if c.bounds, err = boundsOf(e.current.Source); err != nil {
		return err
	}
	expired, err := c.countMissing(ctx, copies...)
	if err != nil || expired == 0 {
		return err
	}
	advice := e.adviseOnLoss(max(lost, expired), isExact)
	return inputf("the edited settings would lose %d earlier answers that the source no longer has. %s", expired, advice)
}

// adviseOnLoss says how to keep the expired answers, and how to continue without them. total also counts the answers that
// the job no longer selects.
func (e *sourceEdit) adviseOnLoss(total int64, isExact bool) string {
	keep := "To keep them, undo the edit"
	drop := freshAdvice
	switch {
	case e.canKeep:
		keep = acceptGapAdvice
		if !canFilterStored(e.old, e.current) {
			keep += " (only filters on the student, item and skill apply to the expired answers)"
		}
		isExact = isExact && e.base == "" // a fresh run also drops the base's expired answers
	case e.base != "":
		drop = "To continue without them, run the job once with --set source.accept_gap=true"
	}
	count := fmt.Sprint(total)
	if !isExact {
		count = "at least " + count
	}
	return fmt.Sprintf("%s. %s (this drops %s stored answers in total)", keep, drop, count)
}

// readWithOldSettings returns a dataset of what the source now has under the stored extraction's settings, or "" if it has nothing.
func (e *sourceEdit) readWithOldSettings(ctx context.Context, rules int) (dataset string, err error) {
	if e.old.Source.Kind != e.current.Source.Kind {
		return "", nil
	}
	c := rulesCheck{env: e.env, a: e.a}
	c.a.Stage.Inputs = map[string]string{"lookup": e.a.Stored.Lookup}
	if c.a.Stage.Settings, err = json.Marshal(withCurrentAccess(e.old, e.current)); err != nil {
		return "", fmt.Errorf("encode settings: %w", err)
	}
	return c.dryRun(ctx, rules, new(""))
}

func (e *sourceEdit) newLossCounter(ctx context.Context) (*lossCounter, error) {
	stored, err := lake.ReadExtraction(ctx, e.env.Blobs, e.a.Stored.Hash)
	if err != nil {
		return nil, err
	}
	c := &lossCounter{blobs: e.env.Blobs, rules: stored.Rules}
	if c.stored, err = lake.ReadManifest(ctx, c.blobs, stored.Dataset); err != nil {
		return nil, err
	}
	if c.mask, err = e.masker(ctx); err != nil {
		return nil, err
	}
	c.ignoresStudents = c.stored.Mask != c.mask.Fingerprint() || e.old.Columns.Student != e.current.Columns.Student
	c.ignoresTimes = e.old.Source.Kind == e.current.Source.Kind && !hasSameTimes(e.old.Columns, e.current.Columns)
	return c, nil
}
