package systemtest

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// plantedCluster has three coordinators, and a student in every kind of input.
type plantedCluster struct {
	*markedCluster
	join   string            // the settings with which a coordinator joins
	keptAs map[string]string // the certificate's entry for each blob that may stay, by hash

	mu      sync.Mutex
	notices []byte // the bodies of all notifications
}

func TestErasure_LeavesOnlyWhatTheCertificateNames(t *testing.T) {
	long(t)
	t.Parallel()
	c := newPlantedCluster(t)
	c.plantInScripts()
	c.plantInUnusedRows()
	c.plantInModels()
	started := c.listStartedKinds()
	for kind := range stagekind.Versions() {
		if !started[kind] {
			t.Errorf("no stage of kind %s has run: add a job that gives it the student's data", kind)
		}
	}
	poll.Until(t, "a notification of the failed script", func() bool { return strings.Contains(c.readNotices(), "scripts") })

	c.processes[2].stop(t)
	c.run("student", "forget", c.student).expect(t, 0, "")
	c.coordinator("c4", c.join)
	certificate := c.awaitCertificate()
	if !slices.Contains(certificate.UncleanNodes, "c3") {
		t.Errorf("unclean nodes = %v, want c3 among them", certificate.UncleanNodes)
	}
	backup := t.TempDir() + "/"
	c.run("operator", "snapshot", "save", backup).expect(t, 0, "")
	c.checkOnlyNamedFiles(backup, certificate)

	background(t, "coordinator", "--config", c.files[2])
	c.awaitVoters(4)
	c.forget()
	c.checkOnlyNamedFiles(c.dir, certificate)
	c.checkRoutes("admin", c.admin)
	if found := c.scan([]byte(c.readNotices())); len(found) > 0 {
		t.Errorf("the notifications have the student's %v", found)
	}
}

func newPlantedCluster(t *testing.T) *plantedCluster {
	t.Helper()
	c := &plantedCluster{keptAs: map[string]string{}}
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an interrupted notification is sent again
		c.mu.Lock()
		defer c.mu.Unlock()
		c.notices = append(c.notices, body...)
	}))
	t.Cleanup(hook.Close)
	alerts := fmt.Sprintf("alerts: {receivers: [{name: hook, kind: webhook, url: %q}]}\n", hook.URL)
	c.markedCluster = markStudentIn(newSecureClusterWith(t, "tls: {mode: on}\n"+alerts))
	c.search.Add("masked id", maskedID(c.student))
	c.join = fmt.Sprintf("join: [%s]\njoin_token: %s\n%s", c.http[0], c.joinToken("--role", "coordinator"), alerts)
	c.worker("w2", c.joinToken(), "exec: [sh]")
	c.coordinator("c2", c.join)
	c.coordinator("c3", c.join)
	c.awaitVoters(3)
	return c
}

func (c *plantedCluster) awaitVoters(n int) {
	c.t.Helper()
	poll.Until(c.t, "the voters", func() bool { return strings.Count(string(c.get(c.admin, "/v1/coordinators")), `"voter":true`) == n })
}

func (c *plantedCluster) readNotices() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return string(c.notices)
}

func (c *plantedCluster) decode(text []byte, to any) {
	c.t.Helper()
	if err := json.Unmarshal(text, to); err != nil {
		c.t.Fatalf("decode %.200s: %v", text, err)
	}
}

func (c *plantedCluster) awaitCertificate() wire.ErasureCertificate {
	c.t.Helper()
	path := filepath.Join(c.t.TempDir(), "certificate.json")
	poll.UntilNoError(c.t, "a certificate", func() error {
		if o := c.run("student", "certificate", c.student, "--to", path); o.code != 0 {
			return fmt.Errorf("exit code %d: %s", o.code, o.err)
		}
		return nil
	})
	var signed struct{ Certificate wire.ErasureCertificate }
	c.decode(must(os.ReadFile(path)), &signed)
	return signed.Certificate
}

func (c *plantedCluster) scan(data []byte) map[string]bool {
	found := map[string]bool{}
	c.search.Scan(data, found)
	return found
}

// checkOnlyNamedFiles searches a directory for the student. It must find every file that may stay, which shows that the search works.
func (c *plantedCluster) checkOnlyNamedFiles(dir string, certificate wire.ErasureCertificate) {
	c.t.Helper()
	named := map[string]bool{}
	for _, kept := range certificate.Kept {
		for _, file := range kept.Files {
			named[kept.Job+": "+file] = true
		}
	}
	seen := map[string]bool{}
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		data, _ := os.ReadFile(path) // fails for directories, and for files that were just removed
		found := c.scan(data)
		entry := c.keptAs[filepath.Base(path)]
		seen[entry] = len(found) > 0
		if len(found) > 0 && !named[entry] {
			c.t.Errorf("%s has the student's %v, but the certificate does not name it: %.100q", path, found, data)
		}
		return nil
	})
	for _, entry := range c.keptAs {
		if !seen[entry] {
			c.t.Errorf("the search of %s did not find the student in %q", dir, entry)
		}
	}
}
