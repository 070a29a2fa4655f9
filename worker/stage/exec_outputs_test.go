//go:build linux

package stage

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/supervise"
)

// inspect runs a shell command on the given inputs, and returns what it prints.
func (b *stageRunner) inspect(inputs map[string]string, command string) string {
	b.t.Helper()
	r, err := b.run(stagekind.Exec, script("("+command+") > seen", "seen"), inputs)
	if err != nil {
		b.t.Fatal(err)
	}
	return b.get(r.Outputs["seen"])
}

func TestExec_PassesOnAnOutputDirectory(t *testing.T) {
	t.Parallel()
	b := newCommandRunner(t)
	checkpoint := b.put(zipOf(t, "data.pkl"))
	s := script(`cp given model.pt; mkdir -p empty out/logs; cd out; cp ../given copy.pt; echo 'echo ran' > run; chmod +x run; touch .hidden
ln -s "$PWD/run" absolute; ln -s missing broken; ln -s . loop; mkfifo pipe`, "out", "empty", "model.pt")
	r, err := b.run(stagekind.Exec, s, map[string]string{"given": checkpoint})
	if err != nil {
		t.Fatal(err)
	}

	got := b.inspect(r.Outputs, `out/absolute; find out empty model.pt -printf '%p %y\n' | sort`)

	const want = "ran\nempty d\nmodel.pt f\nout d\nout/.hidden f\nout/absolute f\nout/copy.pt f\nout/logs d\nout/run f\n"
	if got != want {
		t.Errorf("the next stage saw %q, want %q", got, want)
	}
}

func TestExec_PassesOnANameThatIsNotUTF8(t *testing.T) {
	t.Parallel()
	b := newCommandRunner(t)
	r, err := b.run(stagekind.Exec, script(`mkdir out; touch out/model "out/$(printf 'caf\351')"`, "out"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := b.inspect(r.Outputs, "ls out"), "caf\xe9\nmodel\n"; got != want {
		t.Errorf("the next stage saw %q, want %q", got, want)
	}
}

func TestExec_KeepsOtherOutputsIfADirectoryDoesNotFitTwice(t *testing.T) {
	t.Parallel()
	b := newCommandRunner(t)
	b.env.Dir = t.TempDir()
	if err := syscall.Mount("tmpfs", b.env.Dir, "tmpfs", 0, "size=1m"); err != nil {
		t.Skipf("a small file system cannot be mounted here: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(b.env.Dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	s := script("mkdir large small; head -c 700000 /dev/urandom > large/weights; touch first small/last", "first", "large", "small")

	r, err := b.run(stagekind.Exec, s, nil)

	if _, isCommands := errors.AsType[*CommandError](err); !isCommands || !errors.Is(err, errNoRoom) {
		t.Errorf("error = %v (the command's: %t), want the command's lack of room", err, isCommands)
	}
	if got, want := slices.Sorted(maps.Keys(r.Outputs)), []string{"first", "small"}; !slices.Equal(got, want) {
		t.Errorf("outputs = %q, want %q", got, want)
	}
	if got := b.log.String(); !strings.Contains(got, errNoRoom.Error()) {
		t.Errorf("the worker's log is %q, want the lack of room in it", got)
	}
}

func TestExplainPackError_BlamesTheCommandOnlyForALackOfRoom(t *testing.T) {
	t.Parallel()
	for errno, want := range map[syscall.Errno]bool{syscall.ENOSPC: true, syscall.EDQUOT: true, syscall.EFBIG: true, syscall.EIO: false} {
		err := explainPackError(&fs.PathError{Op: "write", Path: "out/ada", Err: errno})
		if _, got := errors.AsType[*CommandError](err); got != want {
			t.Errorf("%v is the command's error: %t, want %t", err, got, want)
		}
		if !errors.Is(err, errno) {
			t.Errorf("error = %v, want it to wrap %v", err, errno)
		}
	}
}

func TestExec_StoresNothingFromOutsideItsDirectory(t *testing.T) {
	t.Parallel()
	b := newCommandRunner(t)
	r, err := b.run(stagekind.Exec, script("mkdir out; touch out/kept; ln -s "+t.TempDir()+" out/ada", "out"), nil)
	if !errors.Is(err, errOutsideLink) {
		t.Fatalf("error = %v, want %v", err, errOutsideLink)
	}
	if public := err.Error()[strings.Index(err.Error(), "output out"):] + b.log.String(); strings.Contains(public, "out/ada") {
		t.Errorf("the error and the worker's log are %q, want no name of a file", public)
	}
	if want := "err | cohort: out/ada is not stored: " + errOutsideLink.Error(); !slices.Contains(b.commandLines(), want) {
		t.Errorf("lines = %q, want %q among them", b.commandLines(), want)
	}
	if got := b.inspect(r.Outputs, "ls out"); got != "kept\n" {
		t.Errorf("the directory has %q, want only kept", got)
	}
}

func TestExec_KeepsOutputsOfTheLastFailedAttempt(t *testing.T) {
	t.Parallel()
	settings, err := json.Marshal(script("touch out; exit 3", "missing", "out"))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		runsOnce bool
		failures int
		want     int
	}{
		"single run":      {runsOnce: true, want: 1},
		"a retry follows": {failures: 1},
		"last retry":      {failures: 2, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stage := wire.Stage{Name: "fit", Settings: settings, Retries: 2, RunsOnce: c.runsOnce}
			r, err := runExec(t.Context(), newCommandRunner(t).env, wire.Assignment{Task: wire.Task{Failures: c.failures}, Stage: stage})
			if err == nil || !strings.Contains(err.Error(), "exit code 3") {
				t.Errorf("error = %v, want the exit code", err)
			}
			if len(r.Outputs) != c.want {
				t.Errorf("outputs = %v, want %d", r.Outputs, c.want)
			}
		})
	}
}

// unwritableBlobs is a store that accepts no blobs.
type unwritableBlobs struct{ lake.Blobs }

func (unwritableBlobs) Put(context.Context, io.Reader) (string, int64, error) {
	return "", 0, io.ErrUnexpectedEOF
}

func TestExec_DoesNotBlameTheCommandForTheBlobStore(t *testing.T) {
	t.Parallel()
	b := newCommandRunner(t)
	b.env.Blobs = unwritableBlobs{}
	_, err := b.run(stagekind.Exec, script("touch out", "out"), nil)
	if _, isCommands := errors.AsType[*CommandError](err); isCommands || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("error = %v (the command's: %t), want the store's error", err, isCommands)
	}
}

func TestFailureOf_BlamesOnlyACommandThatHasRun(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		outcome supervise.Outcome
		timeout error
		want    bool
	}{
		"exit code":            {outcome: supervise.Outcome{Exit: 1}, want: true},
		"timeout":              {outcome: supervise.Outcome{Stopped: true}, timeout: context.DeadlineExceeded, want: true},
		"success just in time": {timeout: context.DeadlineExceeded},
		"not started":          {outcome: supervise.Outcome{Exit: -1, Error: "no such file"}},
		"shutdown":             {outcome: supervise.Outcome{Stopped: true, Signal: 15}},
	} {
		err := failureOf(c.outcome, wire.ExecSettings{}, "exec", c.timeout)
		if _, got := errors.AsType[*CommandError](err); got != c.want {
			t.Errorf("%s: %v is the command's error: %t, want %t", name, err, got, c.want)
		}
	}
}
