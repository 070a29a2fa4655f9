package machine_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"cohort/bench/chaos"
	"cohort/cli/package/machine"
)

// service holds the fields of a Compose service that the tests use.
type service struct {
	Image      string
	Build      *struct{ Dockerfile string }
	PullPolicy string `json:"pull_policy"`
	Command    []string
	ReadOnly   bool `json:"read_only"`
	Tmpfs      []string
	Volumes    []struct{ Type, Source, Target string }
}

// image is an unpacked container image.
type image struct {
	root       string // the directory with its files
	User       string // UID:GID
	WorkingDir string
	Entrypoint []string
}

func readJSON(t *testing.T, path string, value any) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, value)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func composeServices(t *testing.T) map[string]service {
	t.Helper()
	var project struct{ Services map[string]service }
	readJSON(t, prepared(t, "compose.json"), &project)
	return project.Services
}

// unpackImage unpacks the archive that "make image" wrote.
func unpackImage(t *testing.T) image {
	t.Helper()
	archive, dir := prepared(t, "one/bin/cohort-image.tar"), t.TempDir()
	i := image{root: t.TempDir()}
	i.run(t, "tar", "-xf", archive, "-C", dir)
	var manifests [1]struct {
		Config string
		Layers []string
	}
	readJSON(t, filepath.Join(dir, "manifest.json"), &manifests)
	readJSON(t, filepath.Join(dir, manifests[0].Config), &struct{ Config *image }{&i})
	for _, layer := range manifests[0].Layers {
		i.run(t, "tar", "--numeric-owner", "-xpf", filepath.Join(dir, layer), "-C", i.root)
	}
	return i
}

func (i image) run(t *testing.T, words ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), words[0], words[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(words, " "), err, out)
	}
}

// command returns a command line that runs the entry point as the image's user, in the image's working directory.
func (i image) command(args ...string) []string {
	uid, gid, _ := strings.Cut(i.User, ":")
	enter := []string{"setpriv", "--no-new-privs", "unshare", "--root", i.root, "--wd", i.WorkingDir, "--setuid", uid, "--setgid", gid}
	return slices.Concat(enter, i.Entrypoint, args)
}

// start runs a service in a network namespace, as a container engine would but without a PID namespace. The service
// sees only the files of the image and its volumes.
func (i image) start(t *testing.T, namespace string, s service) {
	t.Helper()
	mounts := []string{"mount --bind $ROOT $ROOT"}
	for _, v := range s.Volumes {
		if v.Type == "volume" { // as in Docker, a new volume starts as a copy of the image's directory, with its owner and mode
			v.Source = filepath.Join(t.TempDir(), "volume")
			i.run(t, "cp", "-a", i.root+v.Target, v.Source)
		}
		mounts = append(mounts, fmt.Sprintf("mount --bind '%s' $ROOT%s", v.Source, v.Target))
	}
	for _, path := range s.Tmpfs {
		mounts = append(mounts, "mount -t tmpfs tmpfs $ROOT"+path)
	}
	if s.ReadOnly {
		mounts = append(mounts, "mount -o remount,bind,ro $ROOT")
	}
	script := strings.Join(mounts, " && ") + ` && exec "$@"`
	words := slices.Concat([]string{"netns", "exec", namespace, "unshare", "--mount", "sh", "-c", script, "sh"}, i.command(s.Command...))
	cmd := exec.CommandContext(t.Context(), "ip", words...)
	var log bytes.Buffer
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"PATH=" + os.Getenv("PATH"), "ROOT=" + i.root}, &log, &log
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // the error only reports the canceled test context
		if !cmd.ProcessState.Success() || t.Failed() {
			t.Errorf("%s: %v\n%s", strings.Join(s.Command, " "), cmd.ProcessState, log.String())
		}
	})
}

// The image has no zone files, so the zones must come from the binary.
func TestImage_KnowsNamedTimeZones(t *testing.T) {
	i := unpackImage(t)
	cohort := func(args ...string) ([]byte, error) {
		words := i.command(args...)
		return exec.CommandContext(t.Context(), words[0], words[1:]...).CombinedOutput()
	}
	i.run(t, i.command("data", "simulate", "events.csv", "--students", "60", "--skills", "5", "--answers", "12")...)
	if err := os.WriteFile(filepath.Join(i.root, i.WorkingDir, "small.yaml"), []byte(smallJob), 0o644); err != nil {
		t.Fatal(err)
	}
	for zone, want := range map[string]bool{"Europe/Berlin": true, "Europe/Atlantis": false} {
		if out, err := cohort("job", "validate", "small.yaml", "--set", "data.columns.time_zone="+zone); (err == nil) != want {
			t.Errorf("%s: got error %v, want valid=%t\n%s", zone, err, want, out)
		}
	}
}

func TestCompose_BuildsTheImageOnce(t *testing.T) {
	builds := 0
	for name, s := range composeServices(t) {
		if s.Build != nil {
			builds++
		}
		if s.Image != "cohort" || s.PullPolicy != "never" {
			t.Errorf("%s has the image %q and the pull policy %q, want cohort and never", name, s.Image, s.PullPolicy)
		}
	}
	if builds != 1 {
		t.Errorf("%d services build the image, want 1", builds)
	}
}

// The Compose services form a cluster and train a model, each with its configured command, user, volumes and read-only
// root.
func TestCompose_ServicesFormAClusterAndTrain(t *testing.T) {
	services := composeServices(t)
	names := slices.Sorted(maps.Keys(services))
	addresses, hosts := map[string]string{}, "127.0.0.1 localhost\n"
	for k, name := range names {
		addresses[name] = "10.78.0." + strconv.Itoa(k+1)
		hosts += addresses[name] + " " + name + "\n"
	}
	network, err := chaos.NewNetwork(t.Context(), addresses)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := network.Close(); err != nil {
			t.Error(err)
		}
	})
	i := unpackImage(t)
	if err := os.WriteFile(i.root+"/etc/hosts", []byte(hosts), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		i.start(t, network.Namespace(name), services[name])
	}
	cohort := func(args ...string) string { // runs in c1's network, like a client of the published port
		words := append([]string{"netns", "exec", network.Namespace("c1"), i.root + i.Entrypoint[0]}, args...)
		out, err := exec.CommandContext(t.Context(), "ip", words...).CombinedOutput()
		if err != nil {
			return err.Error() + "\n" + string(out)
		}
		return string(out)
	}
	machine.Until(t, "three coordinators vote", func() bool { return threeVote(cohort("node", "coordinators")) })
	machine.Until(t, "two workers are there", func() bool { return strings.Count(cohort("node", "list"), "ready") == 2 })
	job := filepath.Join(t.TempDir(), "small.yaml")
	events := filepath.Join(filepath.Dir(job), "events.csv")
	cohort("data", "simulate", events, "--students", "60", "--skills", "5", "--answers", "12")
	if err := os.WriteFile(job, []byte(smallJob), 0o644); err != nil {
		t.Fatal(err)
	}
	if out := cohort("job", "run", job); !strings.Contains(out, "sha256:") {
		t.Errorf("a training with two workers: %s", out)
	}
}
