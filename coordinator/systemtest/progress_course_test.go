package systemtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// progressCourse is a newCourse with one coordinator, which can read progress and deploy any version.
type progressCourse struct {
	*newCourse
	http    *http.Client
	version int // the version that is serving, or 0
}

func withProgressCourse(t *testing.T, test func(c *progressCourse)) {
	t.Helper()
	skipInLightRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newGrowingCluster(t, func(c *coordinator.Config) {
			c.AdminToken = courseAdminToken
			c.MaskKey = []byte(mask.DefaultKey)
		})
		defer w.close()
		w.leader()
		w.blobs = w.client("w1").Blobs(lake.ErrNotFound, lake.ErrCorrupt)
		w.startWorker("w1")
		transport := &http.Transport{DialContext: w.net.Host("laptop").Dial}
		defer transport.CloseIdleConnections()
		c := &progressCourse{newCourse: &newCourse{simCluster: w}, http: &http.Client{Transport: transport}}
		c.api = client.New(w.addrs, client.Options{HTTP: c.http, Token: courseAdminToken})
		c.store(fmt.Sprintf(physicsJob, ""))
		test(c)
	})
}

func (c *progressCourse) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// callWithProgress sends a request to a path below /v1/students, with the parameter progress.
func (c *progressCourse) callWithProgress(method, path, query string, body, reply any) {
	c.t.Helper()
	text, err := json.Marshal(body)
	c.must(err)
	target := url.URL{Scheme: "http", Host: c.addrs[0], Path: "/v1/students/" + path, RawQuery: "model=physics&progress=true&" + query}
	request, err := http.NewRequestWithContext(c.t.Context(), method, target.String(), bytes.NewReader(text))
	c.must(err)
	request.Header.Set("Content-Type", "application/json")
	response, err := c.http.Do(request)
	c.must(err)
	defer response.Body.Close() //nolint:errcheck // read only
	text, err = io.ReadAll(response.Body)
	c.must(err)
	if response.StatusCode > http.StatusAccepted {
		c.t.Fatalf("%s %s: got %s: %s", method, path, response.Status, text)
	}
	c.must(json.Unmarshal(text, reply))
}

func (c *progressCourse) view(student, query string) (view wire.StudentView) {
	c.t.Helper()
	c.callWithProgress(http.MethodGet, student, query, nil, &view)
	return view
}

func (c *progressCourse) awaitVersion(version int) {
	c.t.Helper()
	c.wantServing(version)
	c.version = version
}

func (c *progressCourse) serveStarter() {
	c.t.Helper()
	c.run()
	c.awaitVersion(1)
}

// serveTrained trains a version on the attempts, and promotes it regardless of its accuracy. keys completes the job file.
func (c *progressCourse) serveTrained(keys string) {
	c.t.Helper()
	version := c.registeredVersions() + 1
	job, err := c.api.Submit(c.t.Context(), fmt.Sprintf(`{name: training-%d, kind: pipeline, course: physics, source: {kind: attempts},
  split: {test: 0.25, valid: 0.25}, register: {model: physics}, %s}`, version, keys))
	c.must(err)
	c.awaitRun(job.ID, wire.Done)
	_, err = c.api.StartDeployment(c.t.Context(), "physics", wire.DeployRequest{Version: version, Auto: true, Force: true, Reason: "test"})
	c.must(err)
	c.awaitVersion(version)
}

func (c *progressCourse) stopModel() {
	_, err := c.api.StopDeployment(c.t.Context(), "physics", wire.UndeployRequest{})
	c.must(err)
	c.await("the end of the deployment", time.Minute, func() bool { return c.view("newcomer", "").Model == nil })
	c.version = 0
}
