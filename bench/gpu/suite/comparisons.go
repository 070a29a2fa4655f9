package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// comparison is a run of a test binary, which compares the GPU with the CPU.
type comparison struct {
	binary    string
	flags     []string
	env       []string
	sanitizer string // the tool of compute-sanitizer, if any
}

// cpuOnlyTests matches the tests of kernels/kerneltest that take long and never use the GPU.
const cpuOnlyTests = "CPUPaths|FuzzPaths"

// kernelComparison selects tests of kernels/kerneltest. cases is the number of random steps, and wide is the number of
// random steps of wide models.
func (p plan) kernelComparison(run, skip string, cases, wide int) comparison {
	c := comparison{binary: "kerneltest.test"}
	if p.short {
		cases, wide = 2, 1
		c.flags = []string{"-test.short"}
	}
	if skip != "" {
		skip += "|"
	}
	c.flags = append(c.flags, "-test.run", run, "-test.skip", skip+cpuOnlyTests,
		"-rapid.nofailfile", "-rapid.checks", strconv.Itoa(cases), "-wide", strconv.Itoa(wide))
	return c
}

// comparisonChecks returns the comparisons of a part.
func (p plan) comparisonChecks(part string, limit time.Duration, cases, wide int) []check {
	of := func(name string, c comparison) check { return p.comparisonCheck(part+"/"+name, limit, c) }
	barrier := p.kernelComparison("TestGPU_Matches", "", cases, wide)
	barrier.env = []string{"COHORT_GPU_ASYNC=0"}
	return []check{
		of(dkt, p.kernelComparison(".", "ReKT|BF16", cases, wide)),
		of(rekt, p.kernelComparison("ReKT", "", cases, wide)),
		of(bf16, p.kernelComparison("BF16", "", cases, wide)),
		of(variantBarrier, barrier).requiring(hopper),
		of("training", comparison{binary: "dkt.test", flags: []string{"-test.run", "GPU"}}),
	}
}

// sanitizerChecks returns a check for each tool and model.
func (p plan) sanitizerChecks() (checks []check) {
	for _, tool := range []string{"memcheck", "racecheck"} {
		for _, model := range []struct{ kind, tests string }{
			{dkt, "TestGPU_Matches|TestGPU_BF16|TestRecurrence"},
			{rekt, "TestReKTOnGPU_MatchesCPUExactly"},
		} {
			c := p.kernelComparison(model.tests, "", 3, 3)
			c.sanitizer = tool
			checks = append(checks, p.comparisonCheck(partThorough+"/"+tool+"/"+model.kind, thoroughLimit, c))
		}
	}
	return checks
}

func (p plan) comparisonCheck(name string, limit time.Duration, c comparison) check {
	run := func(ctx context.Context, s shell, _ results, r *result) error {
		args := slices.Concat([]string{filepath.Join(p.dir, c.binary), "-test.v"}, c.flags)
		if c.sanitizer != "" {
			sanitizer, err := findSanitizer()
			if err != nil {
				return skipError("compute-sanitizer is not installed")
			}
			args = slices.Concat([]string{sanitizer, "--tool", c.sanitizer, "--target-processes", "all", "--error-exitcode", "1"}, args)
		}
		out, err := s.output(ctx, command{args: args, env: slices.Concat([]string{"COHORT_GPU=0"}, c.env)})
		r.Detail, err = judgeTests(string(out), err)
		return err
	}
	return check{name: name, limit: limit, group: "comparisons", run: run}
}

// findSanitizer looks in PATH, and then in the CUDA toolkit's usual directory.
func findSanitizer() (string, error) {
	if path, err := exec.LookPath("compute-sanitizer"); err == nil {
		return path, nil
	}
	return exec.LookPath("/usr/local/cuda/bin/compute-sanitizer")
}

// judgeTests summarizes the verbose output of a test binary that ended with runErr.
func judgeTests(output string, runErr error) (summary string, err error) {
	tests := map[string][]string{}
	for _, match := range regexp.MustCompile(`(?m)^--- (PASS|FAIL): (\S+)`).FindAllStringSubmatch(output, -1) {
		tests[match[1]] = append(tests[match[1]], match[2])
	}
	summary = fmt.Sprintf("tests passed: %d", len(tests["PASS"]))
	switch {
	case len(tests["FAIL"]) > 0:
		return "", fmt.Errorf("%s failed; %s", strings.Join(tests["FAIL"], ", "), summary)
	case runErr != nil:
		return "", fmt.Errorf("%w; %s", runErr, summary)
	case len(tests["PASS"]) == 0:
		return "", errors.New("no test has run")
	}
	return summary, nil
}
