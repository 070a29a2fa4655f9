package state

import "cohort/coordinator/wire"

// ReadsLargeDataset reports whether a stage's dataset is known, and has at least wire.MinDividedEvents events.
func (v *View) ReadsLargeDataset(s *wire.Stage) bool {
	d := v.datasetOf(s)
	return d != nil && d.Events >= wire.MinDividedEvents
}
