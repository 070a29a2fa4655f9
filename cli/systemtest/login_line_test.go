package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"cohort/cli"
	"cohort/dataplane/support/poll"
)

// loginWatcher looks for the token's file at the moment when the login command is printed.
type loginWatcher struct {
	tokenFile string
	checks    chan error
}

func (w loginWatcher) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("cohort login --token-file "+w.tokenFile)) {
		_, err := os.Stat(w.tokenFile)
		w.checks <- err
	}
	return len(text), nil
}

func TestCoordinator_PrintsTheLoginCommandOnceTheTokenExists(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const addresses = "http: 127.0.0.1:0, raft: 127.0.0.1:0, gossip: 127.0.0.1:0, stream: 127.0.0.1:0"
	config := write(t, "c1.yaml", fmt.Sprintf("{id: c1, data_dir: %q, %s, tls: {mode: on}}", dir, addresses))
	for _, start := range []string{"first start", "restart"} {
		stderr := loginWatcher{tokenFile: filepath.Join(dir, "admin.token"), checks: make(chan error, 100)}
		ctx, stop := context.WithCancel(t.Context())
		var coordinator sync.WaitGroup
		t.Cleanup(coordinator.Wait)
		coordinator.Go(func() {
			cli.Main(ctx, []string{"cohort", "coordinator", "--config", config}, strings.NewReader(""), io.Discard, stderr, nil)
		})
		poll.Until(t, "the login command of the "+start, func() bool { return len(stderr.checks) > 0 })
		stop()
		coordinator.Wait()
		if err := <-stderr.checks; err != nil {
			t.Errorf("%s: the command was printed before the token's file existed: %v", start, err)
		}
		if repeats := len(stderr.checks); repeats > 0 {
			t.Errorf("%s: the command was repeated %d times, want it once", start, repeats)
		}
	}
}
