package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// PreviousRelease is the commit that tests build as the previous release: the last commit before wire.FeatureLevel was
// raised. A cluster can be downgraded to that release until the upgrade is finished.
const PreviousRelease = "d3b0df1eeb41f5241297457a4339ab4aedb05c8a"

// ErrNoHistory indicates that a commit is missing from this clone of the repository.
var ErrNoHistory = errors.New("the commit is missing from this clone, which may be shallow")

// BuildRelease builds the binary of a commit and returns its path. The binary is cached in the user's cache directory.
func BuildRelease(ctx context.Context, commit string) (path string, err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("build release %s: %w", commit, err)
	}
	dir := filepath.Join(cache, "cohort", "releases")
	path = filepath.Join(dir, commit)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", fmt.Errorf("build release %s: %w", commit, err)
	}
	work, err := os.MkdirTemp(dir, "build-")
	if err != nil {
		return "", fmt.Errorf("build release %s: %w", commit, err)
	}
	defer os.RemoveAll(work) //nolint:errcheck // leftovers in a cache directory are harmless
	top, err := runCommand(ctx, ".", "git", "rev-parse", "--show-toplevel")
	if err == nil {
		_, err = runCommand(ctx, top, "git", "cat-file", "-e", commit+"^{commit}")
	}
	if err != nil {
		return "", fmt.Errorf("build release %s: %w: %w", commit, ErrNoHistory, err)
	}
	source := filepath.Join(work, "source")
	for _, step := range [][]string{
		{top, "git", "archive", "--prefix=source/", "--output", source + ".tar", commit},
		{work, "tar", "-xf", source + ".tar"},
		{source, "go", "build", "-trimpath", "-ldflags", "-s -w", "-o", filepath.Join(work, "cohort"), "./cli/cohort"},
	} {
		if _, err := runCommand(ctx, step[0], step[1:]...); err != nil {
			return "", fmt.Errorf("build release %s: %w", commit, err)
		}
	}
	return path, os.Rename(filepath.Join(work, "cohort"), path) // atomic, so the cache never has a partial binary
}

// runCommand runs a program in dir and returns its standard output.
func runCommand(ctx context.Context, dir string, words ...string) (string, error) {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	var stderr bytes.Buffer
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(words, " "), err, strings.TrimSpace(stderr.String()))
	}
	return strings.TrimSpace(string(out)), nil
}
