package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// selectChecks returns the checks that match a pattern of wanted and no pattern of unwanted. Without wanted patterns, it
// selects all parts but "thorough", which only a pattern that begins with that word selects. "doctor" always runs,
// because it identifies the GPU and compiles the kernels, and "python" runs if another check needs it.
func selectChecks(all []check, wanted, unwanted []string) (chosen []check, err error) {
	for _, pattern := range slices.Concat(wanted, unwanted) {
		if !slices.ContainsFunc(all, func(c check) bool { return matchesPattern(pattern, c.name) }) {
			return nil, fmt.Errorf("%q matches no result; --list prints their names", pattern)
		}
	}
	isChosen := func(c check) bool {
		isWanted := slices.ContainsFunc(wanted, func(pattern string) bool {
			return matchesPattern(pattern, c.name) && (c.part() != partThorough || strings.HasPrefix(pattern, partThorough))
		})
		isDefault := len(wanted) == 0 && c.part() != partThorough
		isUnwanted := slices.ContainsFunc(unwanted, func(pattern string) bool { return matchesPattern(pattern, c.name) })
		return (isWanted || isDefault) && !isUnwanted
	}
	if !slices.ContainsFunc(all, isChosen) {
		return nil, fmt.Errorf("the patterns select no result; a pattern for the part %[1]s must begin with %[1]q", partThorough)
	}
	needsPython := slices.ContainsFunc(all, func(c check) bool {
		return isChosen(c) && (c.part() == partPeers || c.name == nameTorchStage)
	})
	for _, c := range all {
		if c.name == nameDoctor || (c.name == namePython && needsPython) || isChosen(c) {
			chosen = append(chosen, c)
		}
	}
	return chosen, nil
}

// matchesPattern reports whether a pattern matches consecutive segments of a name. The syntax is that of path.Match.
func matchesPattern(pattern, name string) bool {
	segments := strings.Split(name, "/")
	length := strings.Count(pattern, "/") + 1
	for first := 0; first+length <= len(segments); first++ {
		if ok, _ := path.Match(pattern, strings.Join(segments[first:first+length], "/")); ok {
			return true
		}
	}
	return false
}
