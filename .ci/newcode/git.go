package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// findBase returns the wanted commit if the clone has it, and otherwise the commit at which the clone's history starts.
// It returns "" if there is no history.
func findBase(ctx context.Context, wanted string) (string, error) {
	// Without this check, git would find a repository that merely contains an unpacked source archive.
	if _, err := os.Stat(".git"); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	found, err := git(ctx, nil, "rev-list", "--ignore-missing", "--max-count=1", wanted)
	if found != "" || err != nil {
		return found, err
	}
	return git(ctx, nil, "rev-list", "--ignore-missing", "--max-count=1", "--max-parents=0", "HEAD")
}

// diffWorkingTree compares a commit with the working tree, including untracked files. It marks added lines with > and
// removed lines with <, so that they cannot be mistaken for the headers +++ and ---.
func diffWorkingTree(ctx context.Context, base string) (string, error) {
	if base == "" {
		return "", nil
	}
	// git diff sees only the files in the index. A temporary index leaves the user's staged changes alone.
	dir, err := os.MkdirTemp("", "newcode")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a leftover temporary directory does not affect the result
	env := []string{"GIT_INDEX_FILE=" + filepath.Join(dir, "index")}
	if _, err := git(ctx, env, "add", "--intent-to-add", "."); err != nil {
		return "", err
	}
	return git(ctx, env, "-c", "core.quotePath=false", "diff", "--no-color", "--no-ext-diff", "--no-textconv", "--no-prefix",
		"--unified=0", "--inter-hunk-context=0", "--ignore-all-space", "--find-renames", "-l0",
		"--output-indicator-new=>", "--output-indicator-old=<", base, "--")
}

// git runs git with additional environment variables, and returns its output.
func git(ctx context.Context, env []string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", strings.Join(args, " "), err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
