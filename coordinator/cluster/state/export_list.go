package state

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/phrase"
)

// ExportList selects the exports for erasure certificates. One list serves any number of students.
type ExportList struct {
	view   *View
	series [][]listedExport // each element has the exports with the same seriesKey, oldest first
}

type listedExport struct {
	exportRecord
	hasDataset  bool // the exported dataset still exists
	hasSuperset bool // the superset still exists, or is empty
}

// seriesKey identifies the exports that a certificate summarises in one entry.
type seriesKey struct{ pipeline, place, actor, content string }

var numberInPath = regexp.MustCompile(`[0-9]+`)

// seriesKeyOf ignores the parts of an export that change with each run: the dataset, and the job ID and dates in a file's path.
func seriesKeyOf(e wire.Export) seriesKey {
	key := seriesKey{pipeline: e.Pipeline, place: e.Location, actor: e.Actor}
	key.content, _, _ = strings.Cut(e.Content, phrase.OfDataset)
	if scheme, rest, isURL := strings.Cut(e.Location, "://"); isURL {
		bucket, path, _ := strings.Cut(rest, "/")
		path = strings.ReplaceAll(path, e.Job, "*")
		key.place = scheme + "://" + bucket + "/" + numberInPath.ReplaceAllString(path, "*")
	}
	return key
}

// Exports returns the list of all exports.
func (v *View) Exports() *ExportList {
	var records []exportRecord
	if v.Level() < featurelevel.CompleteErasure {
		records = v.earlierStoredInputs(v.Index())
	}
	for e := range eachRecord[exportRecord](v, tableExports, "id") {
		records = append(records, *e)
	}
	slices.SortStableFunc(records, func(a, b exportRecord) int { return cmp.Compare(a.Time, b.Time) })

	list := &ExportList{view: v}
	positions := map[seriesKey]int{}
	for _, e := range records {
		e.Pipeline = v.exportingPipeline(&e)
		key := seriesKeyOf(e.Export)
		k, ok := positions[key]
		if !ok {
			k = len(list.series)
			positions[key] = k
			list.series = append(list.series, nil)
		}
		hasSuperset := e.Superset == noStudents || v.hasDataset(e.Superset)
		list.series[k] = append(list.series[k], listedExport{exportRecord: e, hasDataset: v.hasDataset(e.Dataset), hasSuperset: hasSuperset})
	}
	return list
}

// With returns the exports that may contain a student whose erasure is finished, oldest first. Repeated exports share an entry.
func (l *ExportList) With(student *wire.ForgottenStudent) (all []wire.Export) {
	for _, series := range l.series {
		wasInPipeline := slices.ContainsFunc(student.Masked, func(masked string) bool {
			return firstRecord[exportedStudent](l.view.txn, tableExportedStudents, "id", masked, series[0].Pipeline) != nil
		})
		entry := len(all)
		for k := range series {
			switch e := &series[k]; {
			case !e.mayContain(student, wasInPipeline):
			case entry == len(all):
				all = append(all, e.Export)
			default:
				addRepetition(&all[entry], e.Export)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b wire.Export) int { return cmp.Compare(a.Time, b.Time) })
	return all
}

// mayContain returns true unless the state shows that the export lacks the student.
func (e *listedExport) mayContain(student *wire.ForgottenStudent, wasInPipeline bool) bool {
	beganBeforeRequest := e.Index < student.CreateIndex || e.Time < student.Requested
	readBeforeRemoval := e.Unfiltered && e.Index < student.ModifyIndex
	switch {
	case !beganBeforeRequest && !readBeforeRemoval:
		return false
	case student.CreateIndex < e.Recorded:
		return true
	case e.hasDataset: // the erasure would have replaced a dataset with the student
		return false
	}
	return wasInPipeline || !e.hasSuperset
}

// addRepetition adds a later export of the same series to an entry.
func addRepetition(entry *wire.Export, later wire.Export) {
	if entry.Repeated == nil {
		entry.Repeated = &wire.RepeatedExport{Count: 1, LocationPrefix: entry.Location}
	}
	r := entry.Repeated
	r.Count++
	r.LastJob = later.Job
	r.LastTime = later.Time
	for !strings.HasPrefix(later.Location, r.LocationPrefix) {
		_, size := utf8.DecodeLastRuneInString(r.LocationPrefix)
		r.LocationPrefix = r.LocationPrefix[:len(r.LocationPrefix)-size]
	}
}
