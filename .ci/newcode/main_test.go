package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const oldText = "first line\nsecond line\nthird line\nfourth line\n"

// enterRepository changes to a new repository whose only commit has old.txt, and returns that commit.
func enterRepository(t *testing.T) string {
	t.Helper()
	// A Git hook that runs the tests sets variables that point to the developer's repository.
	for name := range strings.FieldsSeq(mustGit(t, "rev-parse", "--local-env-vars")) {
		t.Setenv(name, "")
		if err := os.Unsetenv(name); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Chdir(t.TempDir())
	mustGit(t, "init")
	writeFile(t, "old.txt", oldText)
	writeFile(t, ".gitignore", "ignored.txt\n")
	return commitAll(t)
}

func commitAll(t *testing.T) string {
	t.Helper()
	mustGit(t, "add", ".")
	mustGit(t, "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--allow-empty", "--message=Test")
	return mustGit(t, "rev-parse", "HEAD")
}

func mustGit(t *testing.T, args ...string) string {
	t.Helper()
	out, err := git(t.Context(), nil, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// writeFile writes a file, or removes it if the text is empty.
func writeFile(t *testing.T, path, text string) {
	t.Helper()
	var err error
	if text == "" {
		err = os.Remove(path)
	} else {
		err = os.WriteFile(path, []byte(text), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// checkOutput runs a command and compares its output. The command filter must fail exactly if it prints a finding.
func checkOutput(t *testing.T, command, base, input, want string) {
	t.Helper()
	var out strings.Builder
	err := run(t.Context(), command, base, strings.NewReader(input), &out)
	if out.String() != want {
		t.Errorf("%s printed %q, want %q", command, &out, want)
	}
	failed := err != nil
	wantFailure := command == "filter" && want != ""
	if failed != wantFailure {
		t.Errorf("%s returned the error %v, want failure = %v", command, err, wantFailure)
	}
}

func checkBaseError(t *testing.T, base, want string) {
	t.Helper()
	err := run(t.Context(), "base", base, nil, new(strings.Builder))
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("base returned the error %v, want it to contain %q", err, want)
	}
}

// findingsOnEveryLine returns a finding for each line of the files.
func findingsOnEveryLine(files map[string]string) string {
	var findings strings.Builder
	for path, text := range files {
		for k := range strings.Count(text, "\n") {
			fmt.Fprintf(&findings, "%s:%d:\n", path, k+1)
		}
	}
	return findings.String()
}

func TestRun_FindsNewLinesAndFiles(t *testing.T) {
	type files = map[string]string
	for _, c := range []struct {
		name                 string
		files                files
		wantLines, wantAdded string
	}{
		{name: "added line", files: files{"old.txt": oldText + "fifth\n"}, wantLines: "old.txt:5:\n"},
		{name: "edited line", files: files{"old.txt": strings.Replace(oldText, "third", "3rd", 1)}, wantLines: "old.txt:3:\n"},
		{name: "copied line", files: files{"old.txt": oldText + "first line\n"}, wantLines: "old.txt:5:\n"},
		{name: "indented lines", files: files{"old.txt": strings.ReplaceAll("\t"+oldText, " ", "  ")}},
		{name: "renamed file", files: files{"old.txt": "", "new.txt": oldText + "fifth\n"}, wantLines: "new.txt:5:\n"},
		{name: "ignored file", files: files{"ignored.txt": "text\n"}},
		{name: "unusual name", files: files{"é b.txt": "text\n"}, wantLines: "é b.txt:1:\n", wantAdded: "é b.txt\n"},
		{name: "line like a header", files: files{"old.txt": oldText + "++ a\nb\n"}, wantLines: "old.txt:5:\nold.txt:6:\n"},
		{
			name:      "line moved to another file and then copied",
			files:     files{"old.txt": strings.TrimPrefix(oldText, "first line\n"), "new.txt": "\tfirst line\nfirst line\n"},
			wantLines: "new.txt:2:\n",
			wantAdded: "new.txt\n",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			base := enterRepository(t)
			for path, text := range c.files {
				writeFile(t, path, text)
			}
			findings := findingsOnEveryLine(c.files)
			checkOutput(t, "filter", base, findings, c.wantLines)
			checkOutput(t, "added", base, "", c.wantAdded)
			if staged := mustGit(t, "ls-files"); staged != ".gitignore\nold.txt" {
				t.Errorf("the index has %q, want only the committed files", staged)
			}
			commitAll(t)
			checkOutput(t, "filter", base, findings, c.wantLines)
			checkOutput(t, "added", base, "", c.wantAdded)
		})
	}
}

func TestFilter_KeepsCompileErrorsAndOtherMessages(t *testing.T) {
	base := enterRepository(t)
	kept := "old.txt:1:5: undefined: x (typecheck)\npanic: out of memory\n"
	checkOutput(t, "filter", base, "old.txt:1:5: ineffectual assignment (ineffassign)\n"+kept, kept)
}

func TestRun_ComparesShallowCloneWithItsOldestCommit(t *testing.T) {
	base := enterRepository(t)
	writeFile(t, "before.txt", "before the clone\n")
	oldest := commitAll(t)
	clone := filepath.Join(t.TempDir(), "clone")
	mustGit(t, "clone", "--depth=1", "--no-local", ".", clone)
	t.Chdir(clone)
	writeFile(t, "after.txt", "after the clone\n")
	commitAll(t)
	checkBaseError(t, base, oldest[:8])
	checkOutput(t, "changed", base, "", "after.txt\n")
}

func TestRun_FindsNothingInSourceArchive(t *testing.T) {
	base := enterRepository(t)
	if err := os.Mkdir("archive", 0o700); err != nil {
		t.Fatal(err)
	}
	t.Chdir("archive")
	writeFile(t, "a.txt", "text\n")
	checkBaseError(t, base, "no Git history")
	checkOutput(t, "changed", base, "", "")
}
