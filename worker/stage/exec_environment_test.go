//go:build linux

package stage

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/storage/dirzip"
)

// printed runs a command with the granted resources, and returns its output.
func (b *stageRunner) printed(s wire.ExecSettings, granted wire.Resources) string {
	b.t.Helper()
	settings, err := json.Marshal(s)
	if err != nil {
		b.t.Fatal(err)
	}
	stage := wire.Stage{Name: "fit", Kind: stagekind.Exec, Settings: settings, Code: stagekind.VersionAt(stagekind.Exec, featurelevel.Newest)}
	_, err = allTasks().Run(b.t.Context(), b.env, wire.Assignment{Level: featurelevel.Newest, Task: wire.Task{Granted: granted}, Stage: stage})
	if err != nil {
		b.t.Fatal(err)
	}
	return strings.ReplaceAll(strings.Join(b.commandLines(), "\n"), wire.StdoutPrefix, "")
}

func TestExec_SetsVariables(t *testing.T) {
	const gpuVariables = "$CUDA_VISIBLE_DEVICES $CUDA_DEVICE_ORDER $LD_LIBRARY_PATH"
	secondGPU := wire.Resources{Cores: 1, GPUs: wire.GPUs{0, 50}}
	for name, c := range map[string]struct {
		visible, echo string
		env           []string
		cores         int
		granted       wire.Resources
		want          string
	}{
		"no keys":         {echo: "$OMP_NUM_THREADS $LD_LIBRARY_PATH", granted: wire.Resources{Cores: 1}, want: "[]"},
		"one core":        {echo: "$OMP_NUM_THREADS", cores: 1, granted: wire.Resources{Cores: 1}, want: "[1]"},
		"fewer cores":     {echo: "$OMP_NUM_THREADS", cores: 8, granted: wire.Resources{Cores: 3}, want: "[3]"},
		"own threads":     {echo: "$OMP_NUM_THREADS", env: []string{"OMP_NUM_THREADS=2"}, cores: 8, want: "[2]"},
		"shared cores":    {echo: "$OMP_WAIT_POLICY", granted: wire.Resources{Cores: 1}, want: "[PASSIVE]"},
		"reserved cores":  {echo: "$OMP_WAIT_POLICY", cores: 1, granted: wire.Resources{Cores: 1}, want: "[]"},
		"own wait policy": {echo: "$OMP_WAIT_POLICY", env: []string{"OMP_WAIT_POLICY=ACTIVE"}, want: "[ACTIVE]"},
		"ordinal":         {echo: gpuVariables, granted: secondGPU, want: "[1 PCI_BUS_ID /driver]"},
		"visible devices": {visible: "4, GPU-2a", echo: gpuVariables, granted: secondGPU, want: "[GPU-2a PCI_BUS_ID /driver]"},
		"user packages":   {echo: "$PYTHONUSERBASE", want: "[/home/ada/.local]"},
		"own home":        {echo: "$PYTHONUSERBASE", env: []string{"HOME=/home/bo"}, want: "[]"},
		"worker's token":  {echo: "$COHORT_TOKEN $VAULT_TOKEN", granted: secondGPU, want: "[]"},
		"file URL":        {echo: "$STORE", env: []string{"STORE=file:///srv/runs"}, want: "[file:///srv/runs]"},
	} {
		t.Run(name, func(t *testing.T) {
			for variable, value := range map[string]string{
				"CUDA_VISIBLE_DEVICES": c.visible, "CUDA_DEVICE_ORDER": "PCI_BUS_ID", "LD_LIBRARY_PATH": "/driver",
				"HOME": "/home/ada", "PYTHONUSERBASE": "", "COHORT_TOKEN": "hidden", "VAULT_TOKEN": "hidden",
			} {
				t.Setenv(variable, value)
			}
			s := script(`echo "[$(echo ` + c.echo + `)]"`)
			s.Env = c.env
			s.Cores = c.cores
			if got := newCommandRunner(t).printed(s, c.granted); got != c.want {
				t.Errorf("%s is %s, want %s", c.echo, got, c.want)
			}
		})
	}
}

func TestExec_HasAShortTemporaryPath(t *testing.T) {
	t.Parallel()
	b := newCommandRunner(t)
	b.env.Dir = filepath.Join(b.env.Dir, strings.Repeat("deep", 30))

	path := b.printed(script(`touch "$TMPDIR/made" && test -e .tmp/made && echo "$TMPDIR"`), wire.Resources{})

	if len(path) > 40 {
		t.Errorf("TMPDIR is %s, want at most 40 bytes", path)
	}
	if _, err := os.Lstat(filepath.Dir(path)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("looking for the link afterwards gave %v, want it removed", err)
	}
}

func TestExec_DoesNotLimitReservedAddresses(t *testing.T) {
	t.Parallel()
	const printLimit = "sleep 0.1; ulimit -d" // a supervisor could set a limit only after the start
	limited := script(printLimit)
	limited.MemoryMB = 64

	got := newCommandRunner(t).printed(limited, wire.Resources{})

	if want := newCommandRunner(t).printed(script(printLimit), wire.Resources{}); got != want {
		t.Errorf("the data limit is %s with memory_mb, want %s as without it", got, want)
	}
}

// zipOf returns an archive in which each file contains its name.
func zipOf(t *testing.T, names ...string) string {
	t.Helper()
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for _, name := range names {
		file, err := archive.Create(name)
		if err == nil {
			_, err = file.Write([]byte(name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.String()
}

func TestExec_UnpacksDirectories(t *testing.T) {
	t.Parallel()
	b := newCommandRunner(t)
	archive := b.put(zipOf(t, "net.py", "layers/gru.py"))
	s := script("test -f packed && cat lib/net.py more/lib/layers/gru.py > out", "out")
	s.Directories = []string{"lib", "more/lib"}

	r, err := b.run(stagekind.Exec, s, map[string]string{"lib": archive, "more/lib": archive, "packed": archive})
	if err != nil {
		t.Fatal(err)
	}

	if got, want := b.get(r.Outputs["out"]), "net.pylayers/gru.py"; got != want {
		t.Errorf("the command read %q, want %q", got, want)
	}
}

func TestExec_KeepsABrokenLinkBroken(t *testing.T) {
	t.Parallel()
	var packed strings.Builder
	w := zip.NewWriter(&packed)
	if err := errors.Join(dirzip.Write(t.Context(), w, "", []dirzip.Entry{{Name: "logs/link", IsBrokenLink: true}}), w.Close()); err != nil {
		t.Fatal(err)
	}
	b := newCommandRunner(t)
	s := script("test -L lib/logs/link && ! test -e lib/logs/link")
	s.Directories = []string{"lib"}
	if _, err := b.run(stagekind.Exec, s, map[string]string{"lib": b.put(packed.String())}); err != nil {
		t.Errorf("the command found no broken link: %v", err)
	}
}

func TestExec_RejectsAnOversizedDirectory(t *testing.T) {
	t.Parallel()
	var packed strings.Builder
	w := zip.NewWriter(&packed)
	_, err := w.CreateRaw(&zip.FileHeader{Name: "large", UncompressedSize64: dirzip.MaxBytes + 1})
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	b := newCommandRunner(t)
	s := script("true")
	s.Directories = []string{"lib"}
	_, err = b.run(stagekind.Exec, s, map[string]string{"lib": b.put(packed.String())})
	if err == nil || !strings.Contains(err.Error(), dirzip.ErrTooLarge.Error()) {
		t.Errorf("error = %v, want %v", err, dirzip.ErrTooLarge)
	}
}

func TestExec_RejectsInvalidDirectories(t *testing.T) {
	t.Parallel()
	for want, content := range map[string]string{"is not a zip archive": "text", "is not a relative path": zipOf(t, "../beside")} {
		b := newCommandRunner(t)
		s := script("true")
		s.Directories = []string{"lib"}
		_, err := b.run(stagekind.Exec, s, map[string]string{"lib": b.put(content)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want an error with %q", err, want)
		}
	}
}
