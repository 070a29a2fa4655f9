package state

import (
	"slices"
	"strconv"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// resolutionsOwner returns an empty record with the key under which a resolution is stored. The key is the resolution's
// course, or its model if it has no course.
func resolutionsOwner(r *wire.ItemResolution) wire.CourseResolutions {
	if r.Course != "" {
		return wire.CourseResolutions{Course: r.Course}
	}
	return wire.CourseResolutions{Model: r.Model}
}

// resolveItem adds a resolution of a finding in the item report. A dismissal (wire.VerdictSound) replaces an earlier
// dismissal of the same item. Exclusions (wire.VerdictWrongKey) accumulate, so that undoing the newest exclusion
// restores the previous exclusion.
func (t *tx) resolveItem(c wire.ResolveItem) (string, *wire.Error) {
	r := c.Resolution
	if r.Item == "" || r.Model == "" {
		return "", refuseWith(wire.CodeInvalid, "a resolution needs a model and an item")
	}
	r.ID = strconv.FormatUint(t.index, 10)
	r.By = t.actor
	r.Time = t.now

	record := resolutionsOwner(&r)
	if stored := firstRecord[wire.CourseResolutions](t.Txn, tableResolutions, "id", record.Course, record.Model); stored != nil {
		record.Resolutions = slices.Clone(stored.Resolutions)
	}
	if r.Verdict == wire.VerdictSound { // a dismissal
		record.Resolutions = slices.DeleteFunc(record.Resolutions, func(old wire.ItemResolution) bool {
			return old.Verdict == wire.VerdictSound && value.ID(old.Item) == value.ID(r.Item)
		})
	}
	if len(record.Resolutions) >= wire.MaxResolutions {
		return "", refuseWith(wire.CodeConflict, "the course of model %s has %d resolutions, which is the maximum: undo those that are no longer needed",
			r.Model, wire.MaxResolutions)
	}
	record.Resolutions = append(record.Resolutions, r)
	t.put(tableResolutions, &record)
	t.resetSumsFor(&r)
	return r.ID, nil
}

// undoResolution deletes a resolution of a finding in the item report.
func (t *tx) undoResolution(c wire.UndoResolution) (string, *wire.Error) {
	old, index := t.view().findResolution(c.ID)
	if old == nil {
		return "", refuseWith(wire.CodeNotFound, "no resolution has the id %q", c.ID)
	}
	next := *old
	next.Resolutions = slices.Delete(slices.Clone(old.Resolutions), index, index+1)
	if len(next.Resolutions) == 0 {
		t.remove(tableResolutions, old)
	} else {
		t.put(tableResolutions, &next)
	}
	t.resetSumsFor(&old.Resolutions[index])
	return c.ID, nil
}

// resetSumsFor resets the item sums of the versions whose answers a resolution excludes. The sums of all items must be
// recomputed, because an excluded answer has affected the predictions of the student's later answers.
func (t *tx) resetSumsFor(r *wire.ItemResolution) {
	if r.Verdict != wire.VerdictWrongKey {
		return
	}
	for _, sums := range listRecords[wire.QuestionSums](nil, t.Txn, tableItemSums, "id") {
		reader := t.view().VersionReader(sums.Model, sums.Version)
		if reader.Owns(r) || t.view().inheritanceOf(nil, reader).includes(r) {
			t.resetSums(sums)
		}
	}
}

// findResolution returns the record that holds a resolution, and the resolution's index in it. The record is nil if there is
// no such resolution.
func (v *View) findResolution(id string) (*wire.CourseResolutions, int) {
	for c := range eachRecord[wire.CourseResolutions](v, tableResolutions, "id") {
		if k := slices.IndexFunc(c.Resolutions, func(r wire.ItemResolution) bool { return r.ID == id }); k >= 0 {
			return c, k
		}
	}
	return nil, 0
}

// Resolution returns the resolution with an ID.
func (v *View) Resolution(id string) (r wire.ItemResolution, ok bool) {
	c, k := v.findResolution(id)
	if c == nil {
		return r, false
	}
	return c.Resolutions[k], true
}
