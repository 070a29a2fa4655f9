package secret

import (
	"errors"
	"fmt"

	"cohort/dataplane"
)

// InputError wraps an error from resolving the secret of a setting. The result is a *dataplane.InputError, unless a
// retry on the same worker may help.
func InputError(setting string, err error) error {
	if errors.Is(err, ErrUnavailable) {
		return fmt.Errorf("%s: %w", setting, err)
	}
	return &dataplane.InputError{File: setting, Text: err.Error(), LacksSecret: !errors.Is(err, errLiteral)}
}

// IsLacking reports whether an error means that this worker cannot get a secret, which another worker may get.
func IsLacking(err error) bool {
	input, isInput := errors.AsType[*dataplane.InputError](err)
	return (isInput && input.LacksSecret) || errors.Is(err, ErrUnavailable)
}

// ResolveSetting resolves ref, the secret reference in the given key of a job file.
func ResolveSetting(key, ref string) (string, error) {
	text, err := Resolve(ref, "worker")
	if err != nil {
		return "", InputError(key, err)
	}
	return text, nil
}
