package wire

import (
	"fmt"
	"regexp"
	"slices"
)

// Latest is the version name that selects a model's newest version. It skips researchers' versions if the model has others.
const Latest = "latest"

var aliasName = regexp.MustCompile(`^[a-z][a-z0-9._-]{0,62}$`)

// CheckAlias returns an error if name is not a valid alias. An alias must not look like a version number or a stage
// name.
func CheckAlias(name string) error {
	if !aliasName.MatchString(name) {
		return fmt.Errorf("alias %q: want a lower-case letter, then letters, digits, '.', '_' or '-', and at most 63 characters in total", name)
	}
	if slices.Contains([]string{Latest, string(Development), string(Staging), string(Production), string(Archived)}, name) {
		return fmt.Errorf("alias %q is reserved: choose another name", name)
	}
	return nil
}
