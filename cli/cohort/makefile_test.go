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
	commands := dryRun(t, "help", "run", "image", "install")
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

func TestMakefile_RunsFailoverDemoUnlessVariableIsSet(t *testing.T) {
	t.Parallel()
	for arguments, want := range map[string]string{
		"run":                 "--failover",
		"run WORKERS=2":       "--workers 2 --fold 1",
		"run FOLD=3":          "--workers 2 --fold 3",
		"run DATA=kept":       "--workers 2 --fold 1 --data-dir kept",
		"run EVENTS=log.csv":  "--workers 2 --fold 1 --events log.csv",
		"run SPLIT=s.csv:col": "--workers 2 --fold 1 --split s.csv:col",
	} {
		_, flags, _ := strings.Cut(scriptOf(t, strings.Fields(arguments)...), "bin/cohort demo")
		if got := strings.Join(strings.Fields(flags), " "); got != want {
			t.Errorf("make %s passes %q, want %q", arguments, got, want)
		}
	}
}

func TestMakefile_BuildsTheDockerfilesBinaryForLinux(t *testing.T) {
	t.Parallel()
	dockerfile, err := os.ReadFile(filepath.Join(root, "cli/package/container/Dockerfile"))
	if err != nil {
		t.Fatal(err)
	}
	_, copied, _ := strings.Cut(string(dockerfile), "\nCOPY ")
	binary, _, _ := strings.Cut(copied, " ")
	for _, c := range []struct {
		arguments, pattern string
		want               bool
	}{
		{"image GOOS=darwin", `GOOS=linux .* -o ` + binary + ` .*\n.* -binary ` + binary + " ", true},
		{"image GOOS=darwin", `bin/cohort\s`, false}, // the CLI of the Mac stays
		{"build GOOS=darwin", binary, false},
		{"build GOOS=linux", "bin/cohort " + binary, true},
	} {
		script := scriptOf(t, strings.Fields(c.arguments)...)
		if got := regexp.MustCompile(c.pattern).MatchString(script); got != c.want {
			t.Errorf("make %s matches %q: got %t, want %t\n%s", c.arguments, c.pattern, got, c.want, script)
		}
	}
}

// scriptOf returns the commands that make would run with the arguments.
func scriptOf(t *testing.T, arguments ...string) string {
	t.Helper()
	makefile, err := os.Open(filepath.Join(root, "Makefile")) // opened here, so that a change invalidates Go's test cache
	if err != nil {
		t.Fatal(err)
	}
	defer makefile.Close() //nolint:errcheck // read only
	cmd := exec.CommandContext(t.Context(), "make", append([]string{"--dry-run", "--always-make", "--file=-", "BUILD=build"}, arguments...)...)
	cmd.Dir = root
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GOFLAGS=-trimpath"}
	cmd.Stdin = makefile
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("make: %v\n%s", err, out)
	}
	return string(out)
}

// dryRun returns the words of each command that make would run for the targets, beginning with the program.
func dryRun(t *testing.T, targets ...string) (commands [][]string) {
	t.Helper()
	separator := regexp.MustCompile(`[\n;|&]`)
	prefix := regexp.MustCompile(`^\s*(exec |[A-Z_]+=\S* )*`)
	for _, command := range separator.Split(strings.ReplaceAll(scriptOf(t, targets...), "\\\n", " "), -1) {
		if words := strings.Fields(prefix.ReplaceAllString(command, "")); len(words) > 0 {
			commands = append(commands, words)
		}
	}
	return commands
}
