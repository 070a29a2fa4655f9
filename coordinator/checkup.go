package coordinator

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/api/service"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/wire"
)

// portTimeout bounds the wait for a connection to another coordinator's port.
const portTimeout = time.Second

// checkupParts returns the API's endpoint for what "cohort doctor" asks each coordinator.
func (n *Node) checkupParts() []routes.Part {
	return []routes.Part{{Pattern: "GET /v1/checkup", Serve: func(w http.ResponseWriter, r *http.Request) error {
		c := n.checkUp()
		if r.URL.Query().Get("ports") != "false" && n.cfg.Probe != nil {
			c.Unreachable = n.findUnreachable(r.Context())
			c.Time = n.cfg.Now().UnixMilli() // connections may have taken a while
		}
		return service.WriteJSON(w, c)
	}}}
}

func (n *Node) checkUp() wire.Checkup {
	c := wire.Checkup{
		Node: n.cfg.ID, Time: n.cfg.Now().UnixMilli(), Stream: n.cfg.Stream == nil || n.cfg.Stream.Ready(),
		Founds: n.cfg.Founds != nil && n.cfg.Founds() && !n.members.RejoinsByStaticToken(), Unreachable: []string{}, Panics: n.panics.list(),
		LastShed: n.admission.LastShed(),
	}
	hash := n.consensus.StateHash()
	c.StateIndex, c.StateHash = hash.Index, hash.Hash
	if err := n.disk.Fault(); err != nil {
		c.DiskFault = err.Error()
	}
	c.Disk, c.DiskFree = machine.DiskOf(n.cfg.DataDir)
	if n.cfg.CertificateEnds != nil {
		if ends := n.cfg.CertificateEnds(); !ends.IsZero() {
			c.CertificateEnds = ends.UnixMilli()
		}
	}
	return c
}

// findUnreachable connects to the ports of all other coordinators at once, and lists those that fail.
func (n *Node) findUnreachable(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, portTimeout)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	failed := []string{}
	for _, c := range n.members.List() {
		if c.ID == n.cfg.ID {
			continue
		}
		g, _ := n.members.FindGossip(wire.RoleCoordinator, c.ID)
		for _, port := range [][2]string{{"http", c.HTTP}, {"raft", c.Raft}, {"routes", g.Route}} {
			if port[1] == "" {
				continue
			}
			calls.Go(func() {
				conn, err := n.cfg.Probe(ctx, "tcp", port[1])
				if err == nil {
					_ = conn.Close() // nothing was sent
					return
				}
				mu.Lock()
				defer mu.Unlock()
				failed = append(failed, fmt.Sprintf("%s of %s: %v", port[0], c.ID, err))
			})
		}
	}
	calls.Wait()
	slices.Sort(failed)
	return failed
}
