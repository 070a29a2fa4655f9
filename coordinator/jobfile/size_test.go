package jobfile_test

import (
	"errors"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
)

func TestParseSpec_LimitsAliasExpansionAndErrorCount(t *testing.T) {
	t.Parallel()
	const head = "name: g\nkind: graph\nstages:\n"
	for name, k := range map[string]struct {
		text   string
		faults int
	}{
		"aliased lists":   {head + "- &s {name: a, kind: noop, after: [" + strings.Repeat("a,", 1000) + "]}\n" + strings.Repeat("- *s\n", 1000), 1},
		"aliased strings": {head + "- {name: a, kind: exec, exec: {command: [&s " + strings.Repeat("x", 10_000) + strings.Repeat(", *s", 1000) + "]}}\n", 1},
		"recursive alias": {head + "- &s [*s]\n", 1},
		"unknown stages":  {head + "- {name: a, kind: noop, after: [" + strings.Repeat("b,", 1000) + "]}\n", 100},
	} {
		_, err := jobfile.ParseSpec(name, []byte(k.text))
		if got, ok := errors.AsType[*jobfile.SpecError](err); !ok || len(got.Faults) != k.faults {
			t.Errorf("%s: got %.200v, want %d faults", name, err, k.faults)
		}
	}
}
