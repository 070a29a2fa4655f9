package node_test

import (
	"crypto/tls"
	"net/http"
	"testing"

	"cohort/cli/node"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func TestWorkerProfiles_RequireAdmin(t *testing.T) {
	t.Parallel()
	s := newStaticCluster(t, "127.0.0.53")
	s.must(s.start(0, node.TLSOn))
	s.must(s.coordinators[0].Ready(s.ctx))
	var err error
	s.worker, err = node.StartWorker(s.ctx, node.Worker{
		ID: "w", DataDir: s.workerDir, Coordinators: s.addrs[:1], Listen: "127.0.0.1:0", Metrics: "127.0.0.1:0", Cores: 1,
		TLS: node.TLS{Mode: node.TLSOn, JoinToken: workerToken}, Logger: s.logger("w"),
	})
	s.must(err)
	api := client.New(s.addrs[:1], client.Options{Token: adminToken})
	defer api.Close()
	for _, role := range []wire.Access{wire.AccessViewer, wire.AccessResearcher} {
		hash := access.HashSecret(string(role))
		_, err = api.CreateToken(s.ctx, wire.Token{ID: access.TokenID(hash), Name: string(role), Role: role, Hash: hash})
		s.must(err)
	}
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the test's own worker
	for _, c := range []struct {
		token, path string
		want        int
	}{
		{"", "/v1/debug/pprof/heap", http.StatusUnauthorized},
		{"viewer", "/metrics", http.StatusOK},
		{"researcher", "/metrics", http.StatusOK},
		{"viewer", "/v1/debug/pprof/heap", http.StatusUnauthorized},
		{adminToken, "/v1/debug/pprof/heap", http.StatusOK},
		{adminToken, "/v1/debug/pprof/cmdline", http.StatusNotFound},
	} {
		r, err := http.NewRequestWithContext(s.ctx, http.MethodGet, "https://"+s.worker.MetricsAddr()+c.path, nil)
		s.must(err)
		r.Header.Set("Authorization", "Bearer "+c.token)
		reply, err := transport.RoundTrip(r)
		s.must(err)
		s.must(reply.Body.Close())
		if reply.StatusCode != c.want {
			t.Errorf("%s with token %q: got status %d, want %d", c.path, c.token, reply.StatusCode, c.want)
		}
	}
}
