package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func releaseNumber(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../VERSION")
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(text))
}

// Between two releases, the code may already support the next release's level.
func TestReleaseNumber_NamesTheFeatureLevel(t *testing.T) {
	t.Parallel()
	number := releaseNumber(t)
	match := regexp.MustCompile(`^1\.(\d+)\.\d+$`).FindStringSubmatch(number)
	if match == nil {
		t.Fatalf("cli/VERSION has %q, want 1.LEVEL.PATCH", number)
	}
	level := match[1]
	if level != strconv.Itoa(wire.FeatureLevel) && level != strconv.Itoa(wire.FeatureLevel-1) {
		t.Errorf("cli/VERSION has the level %s, want %d or the level before it", level, wire.FeatureLevel)
	}
}

// Helm and pip read their files without a build step, so these files have copies of the number.
func TestReleaseNumber_IsInTheChartAndThePythonClient(t *testing.T) {
	t.Parallel()
	number := releaseNumber(t)
	for _, c := range []struct{ path, prefix, number string }{
		{"../package/helm/Chart.yaml", "appVersion: ", number},
		{"../package/helm/Chart.yaml", "version: ", "2" + strings.TrimPrefix(number, "1")}, // the chart's major version is ahead
		{"../package/helm/argocd.yaml", "          tag: ", number},
		{"../python/src/cohort/__init__.py", "__version__ = ", number},
	} {
		path, prefix := c.path, c.prefix
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		line := regexp.MustCompile("(?m)^" + prefix + ".*$")
		want := prefix + strconv.Quote(c.number)
		if os.Getenv("COHORT_UPDATE") != "" {
			text = line.ReplaceAllLiteral(text, []byte(want))
			if err := os.WriteFile(path, text, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got := string(line.Find(text)); got != want {
			t.Errorf("%s has %q, want %q; run: COHORT_UPDATE=1 go test ./cli/cohort -run ReleaseNumber", path, got, want)
		}
	}
}

// A checkout is a temporary directory in which a test runs git and the version script.
type checkout struct {
	t   *testing.T
	dir string
}

func (c checkout) run(env []string, words ...string) string {
	c.t.Helper()
	cmd := exec.CommandContext(c.t.Context(), words[0], words[1:]...)
	cmd.Dir = c.dir
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "TZ=Asia/Tokyo"}, env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", strings.Join(words, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

func (c checkout) write(name, text string) {
	c.t.Helper()
	path := filepath.Join(c.dir, "cli", name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		c.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text+"\n"), 0o644); err != nil {
		c.t.Fatal(err)
	}
}

// commit commits all files at a time, and returns the abbreviated hash.
func (c checkout) commit(time string) string {
	c.t.Helper()
	return c.commitAs("change", time)
}

func (c checkout) commitAs(subject, time string) string {
	c.t.Helper()
	c.run(nil, "git", "add", ".")
	c.run([]string{"GIT_COMMITTER_DATE=" + time}, "git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-m", subject)
	return c.run(nil, "git", "rev-parse", "--short=8", "HEAD")
}

func (c checkout) expectVersion(want string) {
	c.t.Helper()
	script, err := filepath.Abs("../package/version")
	if err != nil {
		c.t.Fatal(err)
	}
	if got := c.run(nil, script); got != want {
		c.t.Errorf("version = %q, want %q", got, want)
	}
}

func TestVersionScript_GivesOnlyTheReleaseCommitNoSuffix(t *testing.T) {
	t.Parallel()
	c := checkout{t: t, dir: t.TempDir()}
	c.write("VERSION", "1.8.0")
	c.expectVersion("1.8.0+0.unknown")

	c.run(nil, "git", "init")
	first := c.commit("2030-01-02T03:04:05Z")
	c.expectVersion("1.8.0+20300102.030405." + first)

	c.write("VERSION", "1.9.0")
	release := c.commit("2030-02-01T00:00:00Z")
	c.expectVersion("1.9.0")

	c.write("main.go", "package main")
	c.run(nil, "git", "add", ".")
	c.expectVersion("1.9.0+20300201.000000." + release + ".dirty")

	later := c.commit("2030-02-01T23:00:00Z")
	c.expectVersion("1.9.0+20300201.230000." + later)
}

func TestVersionScript_RecognisesAReleaseInAShallowClone(t *testing.T) {
	t.Parallel()
	origin := checkout{t: t, dir: t.TempDir()}
	origin.run(nil, "git", "init")
	origin.write("VERSION", "1.8.0")
	origin.commit("2030-01-02T03:04:05Z")
	origin.write("VERSION", "1.9.0")
	origin.commitAs("Release 1.9.0", "2030-02-01T00:00:00Z")
	cloneTip := func() checkout {
		clone := checkout{t: t, dir: t.TempDir()}
		clone.run(nil, "git", "clone", "--depth=1", "file://"+origin.dir, ".")
		return clone
	}
	cloneTip().expectVersion("1.9.0")

	origin.write("main.go", "package main")
	later := origin.commit("2030-02-01T23:00:00Z")
	cloneTip().expectVersion("1.9.0+20300201.230000." + later)
}
