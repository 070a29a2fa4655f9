package main

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

const usage = `Usage: run [FLAG | PATTERN]…

Checks and times cohort on the first GPU. Without patterns, it runs these parts, in this order:

  doctor    compares a few steps with the CPU; always runs
  hashes    compares the weights of pipelines with the CPU's
  speed     times training steps
  peers     compares the speed with PyTorch
  profile   traces the kernels of steps and of train stages
  jobs      times pipelines and a PyTorch stage
  search    times hyperparameter searches
  random    compares random steps with the CPU

The part "thorough" has longer comparisons and compute-sanitizer, and runs only on request.
A pattern selects the results whose names contain its segments, as in "hashes", "speed/dkt/fp32"
or "jobs/*/2.5m/gpu". The exit status is 1 if a check has failed or has missed the deadline.

Flags:
`

// options holds the command line.
type options struct {
	plan
	out              string
	wanted, unwanted []string
	list             bool
	limit, deadline  time.Duration // 0 for the default
	events           string
}

func parseOptions(args []string, help io.Writer) (o options, err error) {
	executable, err := os.Executable()
	if err != nil {
		return o, err
	}
	o.dir = filepath.Dir(executable)
	o.cores = runtime.GOMAXPROCS(0)
	appendTo := func(list *[]string) func(string) error {
		return func(value string) error {
			*list = append(*list, value)
			return nil
		}
	}
	flags := flag.NewFlagSet("run", flag.ContinueOnError)
	flags.SetOutput(help)
	flags.Usage = func() {
		_, _ = io.WriteString(help, usage)
		flags.PrintDefaults()
	}
	flags.StringVar(&o.out, "out", "gpu-results", "write results.md, results.json and the logs to `DIR`")
	flags.Func("skip", "omit the results that match `PATTERN`, such as cpu (repeatable)", appendTo(&o.unwanted))
	flags.BoolVar(&o.list, "list", false, "print the names and limits of the selected results, and exit")
	flags.DurationVar(&o.deadline, "deadline", 0, "end the run within this `DURATION` (default 8m; 1h with thorough or --short)")
	flags.DurationVar(&o.limit, "limit", 0, "give every check this `DURATION` instead of its own limit")
	flags.Func("set", "override a key of every pipeline with `KEY=VALUE` (repeatable)", appendTo(&o.overrides))
	flags.StringVar(&o.cohort, "cohort", filepath.Join(o.dir, "cohort"), "measure this cohort `BINARY`")
	flags.StringVar(&o.cache, "cache", filepath.Join(o.dir, "cache"), "keep compiled kernels in `DIR`")
	flags.StringVar(&o.python, "python", cmp.Or(os.Getenv("PYTHON"), "python3"), "the Python `PROGRAM` that has PyTorch (or set PYTHON)")
	flags.StringVar(&o.events, "events", os.Getenv("EVENTS"), "compare with PyTorch on the event log in `FILE` (or set EVENTS)")
	split := flags.String("split", os.Getenv("SPLIT"), "read the log's folds from `FILE:COLUMN` (or set SPLIT)")
	fold := flags.String("fold", cmp.Or(os.Getenv("FOLD"), "1"), "use fold `N` for testing (or set FOLD)")
	flags.BoolVar(&o.short, "short", false, "use tiny sizes, whose speeds mean nothing")
	for {
		if err := flags.Parse(args); err != nil {
			return o, err
		}
		if flags.NArg() == 0 {
			break
		}
		o.wanted = append(o.wanted, flags.Arg(0))
		args = flags.Args()[1:]
	}
	if o.limit < 0 || (o.deadline != 0 && o.deadline <= 2*stopGrace) {
		return o, fmt.Errorf("--limit must be positive, and --deadline must be above %v", 2*stopGrace)
	}

	// Each check has its own working directory.
	paths := []*string{&o.out, &o.cohort, &o.cache, &o.events, split}
	if strings.ContainsRune(o.python, filepath.Separator) {
		paths = append(paths, &o.python)
	}
	if err := makeAbsolute(paths); err != nil {
		return o, err
	}
	o.logFlags, err = logFlags(o.events, *split, *fold)
	return o, err
}

func makeAbsolute(paths []*string) (err error) {
	for _, path := range paths {
		if *path == "" {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}
	return nil
}

// logFlags returns the flags of "cohort bench peers" for a log. It checks the log now, so that a typo wastes no time on a GPU.
func logFlags(events, split, fold string) ([]string, error) {
	if events == "" {
		return nil, nil
	}
	if _, err := os.Stat(events); err != nil {
		return nil, fmt.Errorf("--events: %w", err)
	}
	if split == "" {
		return []string{"--events", events}, nil
	}
	if _, err := os.Stat(split[:max(strings.LastIndexByte(split, ':'), 0)]); err != nil {
		return nil, fmt.Errorf("--split %s must be FILE:COLUMN: %w", split, err)
	}
	return []string{"--events", events, "--split", split, "--fold", fold}, nil
}

// selectedChecks returns the checks to run, with their limits.
func (o options) selectedChecks() ([]check, error) {
	const shortLimit = 5 * time.Minute // an interpreted GPU is slow
	checks, err := selectChecks(o.checks(), o.wanted, o.unwanted)
	for k := range checks {
		if o.short {
			checks[k].limit = shortLimit
		}
		checks[k].limit = cmp.Or(o.limit, checks[k].limit)
	}
	return checks, err
}

func (o options) deadlineFor(checks []check) time.Duration {
	if o.short || slices.ContainsFunc(checks, func(c check) bool { return c.part() == partThorough }) {
		return cmp.Or(o.deadline, time.Hour)
	}
	return cmp.Or(o.deadline, 8*time.Minute)
}

// notes returns the settings that a reader of the tables must know.
func (o options) notes() (notes []string) {
	if o.short {
		return []string{"**This run used tiny sizes, so its speeds mean nothing.**"}
	}
	notes = append(notes, "The comparisons with PyTorch use simulated students.")
	if o.events != "" {
		notes[0] = "The comparisons with PyTorch use the log " + formatCode(filepath.Base(o.events)) + "."
	}
	for _, override := range o.overrides {
		notes = append(notes, "Every pipeline has "+formatCode(override)+".")
	}
	for _, entry := range os.Environ() {
		if strings.HasPrefix(entry, "COHORT_GPU_") {
			notes = append(notes, "The environment has "+formatCode(entry)+".")
		}
	}
	return notes
}
