package state

// WatchErased makes w fire when the erased files or the erased students change.
func (v *View) WatchErased(w *Watch) {
	// Reading a table adds it to w. The records are not needed.
	allRecords[erasedFile](v, w, tableErasedFiles, "id")
	v.ForgottenStudents(w)
}
