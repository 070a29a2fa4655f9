package main

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// options are the command-line flags.
type options struct {
	worlds   []*world
	arms     []arm // without the baseline
	students int
	horizons []int // nil selects the defaults
	trace    string
}

// parseOptions defines the flags in a set, and parses the arguments.
func parseOptions(flags *flag.FlagSet, args []string) (options, error) {
	o := options{worlds: worlds(), arms: comparedArms()}
	flags.IntVar(&o.students, "students", 1000, "number of students")
	flags.StringVar(&o.trace, "trace", "", "directory in which to write every answer as CSV")
	flags.Func("models", "comma-separated student models (default: all)", func(list string) (err error) {
		o.worlds, err = selectNamed(list, worlds(), func(w *world) string { return w.name })
		return err
	})
	flags.Func("arms", "comma-separated policies to compare with three in a row (default: all)", func(list string) (err error) {
		o.arms, err = selectNamed(list, comparedArms(), func(a arm) string { return string(a) })
		return err
	})
	flags.Func("answers", "comma-separated numbers of answers after which to measure (default 80,150,300; 500 for placed)", func(list string) (err error) {
		o.horizons, err = parseHorizons(list)
		return err
	})
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if o.students < 2 {
		return o, errors.New("-students must be at least 2")
	}
	return o, nil
}

// horizonsFor returns the numbers of answers after which the students of a world are measured.
func (o options) horizonsFor(w *world) []int {
	switch {
	case o.horizons != nil:
		return o.horizons
	case w.horizons != nil:
		return w.horizons
	}
	return []int{80, 150, 300}
}

// selectNamed returns the elements that a comma-separated list names.
func selectNamed[T any](list string, all []T, nameOf func(T) string) ([]T, error) {
	var names []string
	for _, element := range all {
		names = append(names, nameOf(element))
	}
	var selected []T
	for name := range strings.SplitSeq(list, ",") {
		k := slices.Index(names, name)
		if k < 0 {
			return nil, fmt.Errorf("%q is unknown: choose from %s", name, strings.Join(names, ", "))
		}
		selected = append(selected, all[k])
	}
	return selected, nil
}

func parseHorizons(list string) ([]int, error) {
	var horizons []int
	for text := range strings.SplitSeq(list, ",") {
		horizon, err := strconv.Atoi(text)
		if err != nil || horizon < 1 {
			return nil, fmt.Errorf("%q is not a positive whole number", text)
		}
		horizons = append(horizons, horizon)
	}
	slices.Sort(horizons)
	return slices.Compact(horizons), nil
}
