package wire

import "fmt"

// MustBeNamed reports whether the version is a researcher's, and nobody has chosen it for staging or production.
func (v *ModelVersion) MustBeNamed() bool {
	return v.ByResearcher && v.Stage != Staging && v.Stage != Production
}

// RefuseUnnamed returns the error for releasing a version that was selected as the latest, or nil if that is allowed. Latest selects
// a version that MustBeNamed only if the model has no other.
func (v *ModelVersion) RefuseUnnamed() *Error {
	if !v.MustBeNamed() {
		return nil
	}
	const format = "model %s has only researchers' versions, which are never chosen by default: name the version, as in %[1]s@%d"
	return &Error{Code: CodeConflict, Message: fmt.Sprintf(format, v.Model, v.Version)}
}
