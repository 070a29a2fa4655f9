package state

// WatchErased has w wait for the next change of erased files and of forgotten students.
func (v *View) WatchErased(w *Watch) {
	allRecords[erasedFile](v, w, tableErased, "id")
	v.ForgottenStudents(w)
}
