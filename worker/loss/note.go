package loss

import "fmt"

// NoteFile is the name of a validation's output, and of an evaluation's input, whose content is a Note.
const NoteFile = "lossless"

// Note returns the text that says that a dataset has all answers of an older dataset. It spares a later stage the count.
func Note(old, dataset string) []byte {
	return fmt.Appendf(nil, "dataset %s has all answers of dataset %s\n", dataset, old)
}
