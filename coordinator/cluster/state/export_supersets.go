package state

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// noStudents is the superset of an export whose students are all erased.
const noStudents = "none"

// exportedStudent records that an erasure removed a student from the superset of one of a pipeline's exports.
type exportedStudent struct {
	Masked   string `json:"masked"` // an element of wire.ForgottenStudent.Masked, which several records may share
	Pipeline string `json:"pipeline"`
}

func exportedStudentKey(s *exportedStudent) []byte { return textKey(s.Masked, s.Pipeline) }

func (v *View) hasDataset(id string) bool {
	_, ok := v.Dataset(nil, id)
	return ok
}

// supersetOf returns the dataset that has all students of an export, apart from those in tableExportedStudents. That dataset
// may have been deleted.
func (v *View) supersetOf(e *exportRecord) string {
	if !v.hasDataset(e.Superset) && v.hasDataset(e.Dataset) {
		return e.Dataset
	}
	return cmp.Or(e.Superset, e.Dataset)
}

// ExportedDatasets returns the supersets of each pipeline's exports, including deleted datasets. The result is sorted.
func (v *View) ExportedDatasets() (all []wire.ExportedDatasets) {
	byPipeline := map[string][]string{}
	for e := range eachRecord[exportRecord](v, tableExports, "id") {
		pipeline := v.exportingPipeline(e)
		byPipeline[pipeline] = append(byPipeline[pipeline], v.supersetOf(e))
	}
	for _, pipeline := range slices.Sorted(maps.Keys(byPipeline)) {
		datasets := byPipeline[pipeline]
		slices.Sort(datasets)
		all = append(all, wire.ExportedDatasets{Pipeline: pipeline, Datasets: slices.Compact(datasets)})
	}
	return all
}

// putSuperset records that a dataset has all students of a pipeline's earlier exports.
func (t *tx) putSuperset(c wire.PutSuperset) (string, *wire.Error) {
	if t.dataset(c.Superset) == nil {
		return "", refuseWith(wire.CodeConflict, "dataset %s no longer exists", c.Superset)
	}
	t.replaceSupersets(c.ExportedDatasets, func(string) string { return c.Superset })
	return "", nil
}

// noteExportedStudents records the students whom an erasure removes from supersets, and continues with the supersets'
// successors. It must run before the records of the datasets are replaced.
func (t *tx) noteExportedStudents(c wire.Erase) {
	if t.level() < featurelevel.RoutineErasure {
		return
	}
	for _, exported := range c.Exported {
		t.replaceSupersets(exported.ExportedDatasets, func(old string) string { return cmp.Or(c.Replaced[old], noStudents) })
		for _, masked := range exported.Masked {
			t.put(tableExportedStudents, &exportedStudent{Masked: masked, Pipeline: exported.Pipeline})
		}
	}
}

// replaceSupersets gives a new superset to each export of a pipeline whose superset is in old.Datasets.
func (t *tx) replaceSupersets(old wire.ExportedDatasets, replacementOf func(dataset string) string) {
	v := t.view()
	for _, e := range listRecords[exportRecord](nil, t.Txn, tableExports, "id") {
		if v.exportingPipeline(e) != old.Pipeline {
			continue
		}
		if superset := v.supersetOf(e); slices.Contains(old.Datasets, superset) {
			changed := *e
			changed.Pipeline = old.Pipeline
			changed.Superset = replacementOf(superset)
			t.put(tableExports, &changed)
		}
	}
}
