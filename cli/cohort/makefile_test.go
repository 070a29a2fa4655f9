package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// portableFlags maps system programs to flags that have the same meaning on Linux and macOS.
var portableFlags = map[string][]string{"awk": {"-F"}, "install": {"-m"}, "mkdir": {"-p"}, "umask": {}}

func TestMakefile_UserTargetsRunOnlyPortableCommands(t *testing.T) {
	t.Parallel()
	commands := dryRun(t, "help", "run", "install")
	if len(commands) == 0 {
		t.Fatal("make printed no commands")
	}
	for _, words := range commands {
		program := words[0]
		if program == "go" || program == "bin/cohort" {
			continue
		}
		flags, isListed := portableFlags[program]
		if !isListed {
			t.Errorf("%q: check that macOS has %s, and add it to portableFlags", words, program)
		}
		for _, word := range words[1:] {
			if strings.HasPrefix(word, "-") && !slices.Contains(flags, word) {
				t.Errorf("%q: check that %s has the flag %s on macOS, and add it to portableFlags", words, program, word)
			}
		}
	}
}

// dryRun returns the words of each command that make would run for the targets, beginning with the program.
func dryRun(t *testing.T, targets ...string) (commands [][]string) {
	t.Helper()
	makefile, err := os.Open(filepath.Join(root, "Makefile")) // opened here, so that a change invalidates Go's test cache
	if err != nil {
		t.Fatal(err)
	}
	defer makefile.Close() //nolint:errcheck // read only
	cmd := exec.CommandContext(t.Context(), "make", append([]string{"--dry-run", "--always-make", "--file=-", "BUILD=build"}, targets...)...)
	cmd.Dir = root
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GOFLAGS=-trimpath"}
	cmd.Stdin = makefile
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("make: %v\n%s", err, out)
	}
	separator := regexp.MustCompile(`[\n;|&]`)
	prefix := regexp.MustCompile(`^\s*(exec |[A-Z_]+=\S* )*`)
	for _, command := range separator.Split(strings.ReplaceAll(string(out), "\\\n", " "), -1) {
		if words := strings.Fields(prefix.ReplaceAllString(command, "")); len(words) > 0 {
			commands = append(commands, words)
		}
	}
	return commands
}
