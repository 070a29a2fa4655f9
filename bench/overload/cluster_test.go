package overload

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/sleep"
	"cohort/dkt/simulate"
)

// cluster is three coordinators and a worker that share one CPU and serve a model.
type cluster struct {
	*chaos.Cluster
	b          *testing.B
	program    string      // path of the measured binary
	tls        *tls.Config // nil without TLS
	adminToken string
	appToken   string
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func startCluster(b *testing.B, binary string, withTLS bool) *cluster {
	b.Helper()
	dir := b.TempDir()
	pinned := filepath.Join(dir, "pinned")
	must(b, os.WriteFile(pinned, fmt.Appendf(nil, "#!/bin/sh\nexec taskset -c %d '%s' \"$@\"\n", *clusterCPU, binary), 0o700))
	nodes, err := chaos.Layout{Coordinators: 3, Workers: 1}.Configure(pinned, dir)
	must(b, err)
	c := &cluster{Cluster: nodes, b: b, program: binary}
	if withTLS {
		c.enableTLS()
	}
	c.API = client.New(c.Addrs, client.Options{Actor: "bench", Token: c.adminToken, Patience: time.Minute})
	b.Cleanup(func() {
		c.API.Close()
		c.Close()
		if b.Failed() && *showLogs {
			c.Logs(os.Stderr)
		}
	})
	must(b, c.Start(c.IDs()...))
	c.await("three voters", func(ctx context.Context) bool {
		s, err := c.API.Status(ctx)
		return err == nil && len(s.Peers) == 3 && s.Leader != ""
	})
	if withTLS {
		c.appToken = access.NewSecret() // the load uses an application token, because an admin's requests are never shed
		hash := access.HashSecret(c.appToken)
		_, err = c.API.CreateToken(b.Context(), wire.Token{ID: access.TokenID(hash), Name: "load", Role: wire.AccessApp, Hash: hash})
		must(b, err)
	}
	c.deploy()
	c.addStudents()
	return c
}

// enableTLS turns on TLS in the configuration files, with static tokens for authentication.
func (c *cluster) enableTLS() {
	c.tls = &tls.Config{InsecureSkipVerify: true} //nolint:gosec // the benchmark's own cluster on loopback
	c.adminToken = strings.Repeat(access.NewSecret(), 2)
	for role, token := range map[string]string{"admin": c.adminToken, "coordinator": c.adminToken + "c", "worker": c.adminToken + "w"} {
		must(c.b, os.WriteFile(filepath.Join(c.Dir, role), []byte(token), 0o600))
	}
	for _, id := range c.IDs() {
		keys := "join_token: file:worker\n"
		if id[0] == 'c' {
			keys = "join_token: file:coordinator\nstatic_tokens: {admin: 'file:admin', coordinator: 'file:coordinator', worker: 'file:worker'}\n"
		}
		path := filepath.Join(c.Dir, id+".yaml")
		text, err := os.ReadFile(path)
		must(c.b, err)
		must(c.b, os.WriteFile(path, append(text, keys...), 0o600))
	}
}

func (c *cluster) await(what string, done func(context.Context) bool) {
	c.b.Helper()
	ctx, cancel := context.WithTimeout(c.b.Context(), 3*time.Minute)
	defer cancel()
	poll.Every(200*time.Millisecond).Until(c.b, what, func() bool { return done(ctx) })
}

// deploy trains a model of the default size for one epoch. The cost of serving does not depend on the weights.
func (c *cluster) deploy() {
	ctx := c.b.Context()
	var events bytes.Buffer
	_, err := simulate.WriteCSV(&events, simulate.Config{Students: 4 * skills, Skills: skills, Answers: 12, Seed: 1})
	must(c.b, err)
	hash, _, err := c.API.Blobs(nil).Put(ctx, &events)
	must(c.b, err)
	spec := jobfile.DefaultSpecOf("")
	spec.Mask.Key = "public"
	spec.Name, spec.Kind = "bench", "pipeline"
	spec.Data.Events, spec.Data.EventsName = "sha256:"+hash, "simulated.csv"
	spec.Train.Epochs, spec.Train.Workers = 1, jobfile.UpTo(1)
	spec.Register = jobfile.RegisterSpec{Model: "bench", Promote: true}
	spec.Gates = jobfile.GatesSpec{FoldSpread: 0.99} // accepts any model
	spec.Deploy = jobfile.DefaultDeploy()
	spec.Deploy.Replicas = 1
	text, err := spec.Text()
	must(c.b, err)
	job, err := c.API.Submit(ctx, text)
	must(c.b, err)
	c.await("the deployment", func(ctx context.Context) bool {
		j, _, err := c.API.Job(ctx, job.ID, 0, 0)
		if err == nil && j.Status.Final() && j.Status != wire.Done {
			c.b.Fatalf("the pipeline is %s: %s", j.Status, j.Reason)
		}
		return err == nil && j.Status == wire.Done
	})
}

// addStudents records one attempt for each student whose state the generator will read.
func (c *cluster) addStudents() {
	web := c.httpClient(true)
	defer web.CloseIdleConnections()
	for student := range knownStudents {
		_, err := c.call(web, http.MethodPost, c.HTTP, fmt.Sprintf("/v1/students/s%d/attempts", student), `{"id":"first","skill":1,"correct":true}`)
		must(c.b, err)
	}
}

func (c *cluster) httpClient(keepAlive bool) *http.Client {
	return &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: c.tls, DisableKeepAlives: !keepAlive}}
}

// call sends a request as an admin and returns the response's body.
func (c *cluster) call(web *http.Client, method, addr, path, body string) ([]byte, error) {
	scheme := "http://"
	if c.tls != nil {
		scheme = "https://"
	}
	r, err := http.NewRequestWithContext(c.b.Context(), method, scheme+addr+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	if c.adminToken != "" {
		r.Header.Set("Authorization", "Bearer "+c.adminToken)
	}
	response, err := web.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= 300 {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	}
	return text, err
}

// term returns the highest Raft term of the coordinators. Each election raises it.
func (c *cluster) term() int { return slices.Max(c.metric("cohort_raft_term")) }

// workerSession returns the worker's status and session. The session changes when the worker loses its lease.
func (c *cluster) workerSession() string {
	nodes, err := c.API.Nodes(c.b.Context())
	must(c.b, err)
	return fmt.Sprint(nodes[0].Status, nodes[0].Session)
}

// metric returns each coordinator's value of an integer metric.
func (c *cluster) metric(name string) (values []int) {
	for _, addr := range c.Addrs {
		text, err := c.call(c.httpClient(false), http.MethodGet, addr, "/metrics", "")
		must(c.b, err)
		match := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + ` (\d+)$`).FindSubmatch(text)
		if match == nil {
			c.b.Fatalf("%s does not export %s", addr, name)
		}
		value, err := strconv.Atoi(string(match[1]))
		must(c.b, err)
		values = append(values, value)
	}
	return values
}

// probe requests /live on a new connection each time, as Kubernetes does, until ctx ends. It returns the longest time
// that a probe took. A probe that fails counts as a timeout.
func (c *cluster) probe(ctx context.Context) (slowest time.Duration) {
	web := c.httpClient(false)
	web.Timeout = requestTimeout
	for k := 0; sleep.For(ctx, 500*time.Millisecond); k++ {
		start := time.Now()
		if _, err := c.call(web, http.MethodGet, c.Addrs[k%len(c.Addrs)], "/live", ""); err != nil {
			slowest = max(slowest, requestTimeout)
		}
		slowest = max(slowest, time.Since(start))
	}
	return slowest
}

// cpu returns the CPU time that each node has used.
func (c *cluster) cpu() (each []time.Duration) {
	for _, id := range c.IDs() {
		each = append(each, c.CPU(id))
	}
	return each
}
