package main

import (
	"fmt"
	"slices"
	"strings"
)

// selectSuites returns the named suites or, without names, all suites of "make test-all" or "make soak". If soak is
// set, the suites get their soak settings.
func selectSuites(all []suite, soak bool, names []string) ([]suite, error) {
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
	if soak {
		for k := range selected {
			s := &selected[k]
			s.env = strings.Fields(s.soakEnv)
			s.lane = alone // measurements need a quiet machine
		}
	}
	return selected, nil
}
