package state

// WatchErased makes w fire when the erased files, the leftovers or the erased students change.
func (v *View) WatchErased(w *Watch) {
	w.add(v.dropped)
	for _, table := range []string{tableErasedFiles, tableLeftovers, tableForgotten} {
		w.add(must(v.txn.Get(table, "id")).WatchCh())
	}
}
