package state

// WatchErased makes w fire when the erased files, the leftovers or the erased students change.
func (v *View) WatchErased(w *Watch) {
	// Reading a table adds it to w. The records are not needed.
	allRecords[erasedFile](v, w, tableErasedFiles, "id")
	allRecords[leftover](v, w, tableLeftovers, "id")
	v.ForgottenStudents(w)
}
