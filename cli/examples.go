package cli

import (
	_ "embed"
	"strings"
)

// exampleLines holds the example commands for the help texts, one per line. Every command must have at least one.
//
//go:embed examples.txt
var exampleLines string

// maxExamples is the maximum number of examples in one help text. A command group shows the first examples of its
// subcommands.
const maxExamples = 3

// examplesOf returns the examples of the command with the given full name, such as "cohort job run".
func examplesOf(name string) (examples []string) {
	for line := range strings.Lines(exampleLines) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line+" ", name+" ") && len(examples) < maxExamples {
			examples = append(examples, line)
		}
	}
	return examples
}
