package localcluster_test

import (
	"os"
	"os/signal"
	"path/filepath"
	"testing"

	"cohort/cli/exitcode"
	"cohort/cli/localcluster"
	"cohort/dataplane/support/envtest"
)

func TestMain(m *testing.M) {
	cleanup := envtest.Isolate()
	code := m.Run()
	cleanup()
	os.Exit(code)
}

func TestStartCoordinator_TellsCtrlCFromCrash(t *testing.T) {
	t.Parallel()
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // a child would otherwise inherit an ignored SIGINT
	defer signal.Reset(os.Interrupt)
	for name, want := range map[string]int{"INT": exitcode.Interrupted, "KILL": 1} {
		dir := t.TempDir()
		script := filepath.Join(dir, "coordinator") // the shell takes the command's name for a script
		if err := os.WriteFile(script, []byte("kill -"+name+" $$\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		reported := make(chan error, 1)
		cluster := localcluster.New(localcluster.Config{Binary: "/bin/sh", Dir: dir, OnCrash: func(err error) { reported <- err }})
		_, returned := cluster.StartCoordinator(t.Context(), "c1", localcluster.AnyPort)
		for _, err := range []error{returned, <-reported} {
			if got := exitcode.ClassOf(err); got != want {
				t.Errorf("after SIG%s, the exit code of %q is %d, want %d", name, err, got, want)
			}
		}
		cluster.Close()
	}
}
