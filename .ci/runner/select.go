package main

import (
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane/support/tiertest"
)

// selectSuites returns the named suites or, without names, all suites of the tier. The suites get the tier's settings.
func selectSuites(all []suite, tier tiertest.Tier, names []string) ([]suite, error) {
	soak := tier == tiertest.Soak
	var selected []suite
	if len(names) == 0 {
		selected = slices.DeleteFunc(slices.Clone(all), func(s suite) bool { return s.soakOnly && !soak })
	}
	for _, name := range names {
		k := slices.IndexFunc(all, func(s suite) bool { return s.name == name })
		switch {
		case k < 0:
			return nil, fmt.Errorf(`there is no suite %q; "make suites" lists them`, name)
		case all[k].soakOnly && !soak:
			return nil, fmt.Errorf(`the suite %s has no short form; run "make soak SUITES=%[1]s"`, name)
		}
		selected = append(selected, all[k])
	}
	for k := range selected {
		s := &selected[k]
		switch tier {
		case tiertest.Commit:
			s.env = []string{"RAPID_SEED=1"} // fixes the inputs of property tests, as seedtest does for the others
		case tiertest.Release: // the tests themselves add their repetitions
			if s.aloneInRelease {
				s.lane = alone
			}
		case tiertest.Soak:
			s.env = strings.Fields(s.soakEnv)
			s.lane = alone // measurements need a quiet machine
		}
	}
	return selected, nil
}
