package systemtest

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"cohort/dataplane/support/poll"
)

// A running coordinator applies the reloadable settings, logs which changes need a restart, and changes nothing if the
// file is invalid. All of its output is JSON.
func TestCoordinator_ReloadsConfigOnSIGHUP(t *testing.T) {
	head := "id: c\ndata_dir: " + filepath.Join(t.TempDir(), "c") + "\nhttp: 127.0.0.1:0\nraft: 127.0.0.1:0\ngossip: 127.0.0.1:0\nstream: 127.0.0.1:0\nlog_format: json\n"
	path := write(t, "c.yaml", head)
	node := background(t, "coordinator", "--config", path)
	poll.Until(t, "the coordinator runs", func() bool { return strings.Contains(node.err.String(), "data in") })
	reload := func(more, want string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(head+more), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := syscall.Kill(os.Getpid(), syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, want, func() bool { return strings.Contains(node.err.String(), want) })
	}
	reload("log: loud\n", "c.yaml:8: log")
	if strings.Contains(node.err.String(), `"level":"DEBUG"`) {
		t.Error("debug lines before the level was changed")
	}
	hook := httptest.NewServer(http.NotFoundHandler())
	defer hook.Close()
	more := "log: debug\nraft_multiplier: 3\nalerts: {receivers: [{name: hook, kind: webhook, url: \"" + hook.URL + "\"}]}\n"
	reload(more, `"taken_over":["log","alerts"],"needs_restart":["raft_multiplier"]`)
	reload(more, `"taken_over":[],"needs_restart":["raft_multiplier"]`)
	said := node.stop(t).err
	if !strings.Contains(said, `"level":"DEBUG"`) {
		t.Error("no debug lines after the level was changed, not even of the end")
	}
	for line := range strings.Lines(said) {
		if !json.Valid([]byte(line)) {
			t.Errorf("no JSON: %s", line)
		}
	}
}

func TestCoordinator_RejectsInvalidLogSettings(t *testing.T) {
	t.Parallel()
	path := write(t, "c.yaml", "id: c\ndata_dir: "+t.TempDir()+"\nlog: loud\nlog_format: xml\nraft_multiplier: 11\nmemory_mb: 2\n")
	o := cohort(t, "", nil, "coordinator", "--config", path)
	for _, part := range []string{`c.yaml:3: log "loud" is unknown`, `c.yaml:4: log_format "xml" is unknown`, `c.yaml:6: memory_mb is 2; want a size of at least 128`, `c.yaml:5: raft_multiplier is 11; want 1 to 10`} {
		o.expect(t, 1, part)
	}
	cohort(t, "", []string{"COHORT_LOG_FORMAT=xml"}, "dev", "--data-dir", t.TempDir()).expect(t, 2, "known: text, json")
}
