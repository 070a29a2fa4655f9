package secret

import (
	"errors"
	"fmt"

	"cohort/dataplane"
)

// InputError returns the error for a secret that a setting names and that cannot be read. It is an
// *InputError, unless trying again may help.
func InputError(setting string, err error) error {
	if errors.Is(err, ErrUnavailable) {
		return fmt.Errorf("%s: %w", setting, err)
	}
	return &dataplane.InputError{File: setting, Text: err.Error()}
}

// ResolveSetting returns the secret that the key of a job file refers to.
func ResolveSetting(key, ref string) (string, error) {
	text, err := Resolve(ref, "worker")
	if err != nil {
		return "", InputError(key, err)
	}
	return text, nil
}
