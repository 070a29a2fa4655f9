package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// portTimeout bounds the wait for a connection to another coordinator's port.
const portTimeout = time.Second

func (n *Node) checkUp() wire.Checkup {
	c := wire.Checkup{
		Node: n.cfg.ID, Time: n.cfg.Now().UnixMilli(), Stream: n.cfg.Stream == nil || n.cfg.Stream.Ready(),
		Founds: n.cfg.Bootstraps != nil && n.cfg.Bootstraps() && !n.members.RejoinsByStaticToken(), Unreachable: []string{}, Panics: n.panics.list(),
		LastShed: n.admission.LastShed(), Mask: new(n.maskFingerprint()), ReportsOutage: n.reportsOutage.Load(),
		KnownMasks: n.gateway.TrainingData.Fingerprints(), OpenToNetwork: n.cfg.OpenToNetwork,
	}
	current, _ := n.reloadable.read()
	c.Encrypted = n.cfg.Keys != nil
	c.NeedsBackupKey = c.Encrypted && current.Backups.OmitsKey()
	c.BackupFault = n.backups.Fault()
	hash := n.consensus.StateHash()
	c.StateIndex = hash.Index
	c.StateHash = hash.Hash
	if err := cmp.Or(n.disk.Fault(), n.audit.Fault()); err != nil {
		c.DiskFault = err.Error()
	}
	if err := n.consensus.Stall(); err != nil {
		c.Stall = err.Error()
	}
	if at := n.consensus.LastCorruptSnapshot(); !at.IsZero() {
		c.LastCorruptSnapshot = c.Time - time.Since(at).Milliseconds() // on the same clock as c.Time
	}
	if n.audit != nil {
		c.UnreadableAuditFiles = n.audit.UnreadableFiles()
	}
	if n.replica != nil {
		c.CopiedBlobs = n.replica.Copied()
	}
	c.Disk, c.DiskFree = machine.DiskOf(n.cfg.DataDir)
	if n.cfg.CertificateEnds != nil {
		if ends := n.cfg.CertificateEnds(); !ends.IsZero() {
			c.CertificateEnds = ends.UnixMilli()
		}
	}
	return c
}

// findUnreachable dials the ports of all other coordinators concurrently and lists the ports that it cannot reach.
func (n *Node) findUnreachable(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, portTimeout)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	failed := []string{}
	all := n.members.List()
	if len(all) == 1 {
		failed = n.findWorkersWithoutGossip()
	}
	for _, c := range all {
		if c.ID == n.cfg.ID {
			continue
		}
		g, _ := n.members.FindGossip(wire.RoleCoordinator, c.ID)
		for _, port := range [][2]string{{"http", c.HTTP}, {"raft", c.Raft}, {"routes", g.Route}} {
			if port[1] == "" {
				continue
			}
			calls.Go(func() {
				err := n.probePort(ctx, port[1])
				if err == nil && port[0] == "http" {
					err = n.checkWhoAnswers(ctx, c)
				}
				if err == nil {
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

func (n *Node) probePort(ctx context.Context, addr string) error {
	conn, err := n.cfg.Probe(ctx, "tcp", addr)
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return err
}

// checkWhoAnswers returns an error if another coordinator answers at the API address of c. A coordinator that accepts connections
// but does not answer in time is left to the other checks.
func (n *Node) checkWhoAnswers(ctx context.Context, c wire.Coordinator) error {
	id, _ := n.members.WhoAnswers(ctx, c.HTTP)
	if id == "" || id == c.ID {
		return nil
	}
	return fmt.Errorf("%s answers at %s", id, c.HTTP)
}

// findWorkersWithoutGossip lists the ready workers that gossip does not know. For a single coordinator, they are the only sign
// that other machines cannot reach its advertised address, because workers also use the addresses in their configuration.
func (n *Node) findWorkersWithoutGossip() []string {
	missing := []string{}
	if n.cfg.Gossip == nil || !n.cfg.GuessedHost {
		return missing
	}
	for _, w := range n.core.State.Read().Nodes(nil) {
		_, isKnown := n.members.FindGossip(wire.RoleWorker, w.ID)
		if w.Status == wire.NodeReady && !isKnown {
			missing = append(missing, fmt.Sprintf("gossip of worker %s: the worker may be unable to reach %s", w.ID, n.cfg.HTTPAddr))
		}
	}
	return missing
}

func (n *Node) checkupRoutes() []route.Route {
	return []route.Route{route.Anywhere("GET /v1/checkup", route.Readers, route.NoBody(n.serveCheckup),
		"Check a coordinator's machine and its connectivity to the other coordinators", route.Ports).With(route.Relayed)}
}

func (n *Node) serveCheckup(r *http.Request) (wire.Checkup, error) {
	c := n.checkUp()
	if r.URL.Query().Get("ports") != "false" && n.cfg.Probe != nil {
		c.Unreachable = n.findUnreachable(r.Context())
		c.Time = n.cfg.Now().UnixMilli() // dialing may have taken a while
	}
	return c, nil
}
