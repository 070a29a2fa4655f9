package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/cli/node"
	"cohort/dataplane/support/poll"
)

func TestWorker_OutlivesItsConfiguredCoordinator(t *testing.T) {
	t.Parallel()
	s := newStaticCluster(t, "127.0.0.1")
	others := s.addrs[1:]
	s.addrs = s.addrs[:1] // the worker's only seed
	s.startAll(node.TLSOn)
	knows := func(addr string) bool {
		text, _ := os.ReadFile(filepath.Join(s.workerDir, "coordinators.json")) // empty until it is written
		_, members, _ := strings.Cut(string(text), "members")
		return strings.Contains(members, addr)
	}
	poll.Until(t, "the worker knows the other coordinators", func() bool { return knows(others[0]) && knows(others[1]) })

	s.stop(0)
	api := s.api(adminToken, others...)
	poll.UntilNoError(t, "the seed is removed", func() error { return api.RemoveCoordinator(s.ctx, "c0") })
	poll.Until(t, "the running worker learns of the removal", func() bool { return !knows(s.addrs[0]) })

	s.stopWorker()
	s.must(s.startWorker(node.TLSOn))
}
