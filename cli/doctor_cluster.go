package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/wire"
)

const (
	clusterWait   = 5 * time.Second // timeout for each group of cluster requests
	tolerableSkew = time.Second     // maximum clock difference without a warning
)

// checkCluster checks the cluster at --addr. An unreachable or leaderless cluster is a failure only if the address was
// given explicitly.
func (p *program) checkCluster(c *cli.Context) ([]finding, error) {
	api, err := p.client(c)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(c.Context, clusterWait)
	defer cancel()
	addr := c.String("addr")
	nodes, err := api.Nodes(ctx) // requires a leader
	if err != nil && !c.IsSet("addr") {
		return []finding{{"cluster", "ok", "no cluster at " + hostAndPort(addr) + "; run \"cohort dev\" to start one"}}, nil
	}
	if err != nil {
		return []finding{{"cluster", "bad", fmt.Sprintf("%s: %v", addr, err)}}, nil
	}
	s, err := api.Status(ctx)
	if err != nil {
		return []finding{{"cluster", "bad", fmt.Sprintf("%s: %v", addr, err)}}, nil
	}
	list := []finding{{"cluster", "ok", fmt.Sprintf("%s: leader %s, %d workers, version %s", addr, valueOrDash(s.Leader), len(nodes), s.Version)}}
	receivers := checkReceivers(api.ReceiverErrors(ctx))
	conditions := checkConditions(api.AlertConditions(ctx))
	checkups, err := p.checkUpCoordinators(c)
	if err != nil {
		list = append(list, finding{"coordinators", "warn", fmt.Sprintf("not checked, because they cannot be listed: %v", err)})
	}
	token, err := p.token(c)
	if err != nil {
		return nil, err
	}
	return slices.Concat(list, checkCoordinators(checkups), checkWorkers(nodes), receivers, checkCertificates(c.Context, token, addr), conditions), nil
}

// checkReceivers returns a warning for each error of an alert receiver. err is the error of the request that listed
// them. Coordinators of older releases lack the route.
func checkReceivers(failures []wire.ReceiverError, err error) []finding {
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code == wire.CodeNotFound {
		return nil
	}
	if err != nil {
		return []finding{{"receivers", "warn", fmt.Sprintf("not checked, because their errors cannot be listed: %v", err)}}
	}
	var list []finding
	for _, e := range failures {
		list = append(list, finding{"receivers", "warn", "an alert was not delivered to " + e.Receiver + ": " + formatReceiverError(e)})
	}
	return list
}

// checkup is one coordinator's response to a checkup request.
type checkup struct {
	wire.Checkup
	id   string
	err  error
	skew time.Duration // lower bound on the coordinator's clock skew; see skewOf
}

// checkUpCoordinators queries all coordinators concurrently. It omits coordinators of older releases that lack the
// checkup route.
func (p *program) checkUpCoordinators(c *cli.Context) ([]checkup, error) {
	all, err := p.auditTrails(c) // one client for each coordinator
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(c.Context, clusterWait)
	defer cancel()
	found := make([]checkup, len(all))
	var calls sync.WaitGroup
	for k, one := range all {
		calls.Go(func() {
			start := time.Now()
			reply, err := one.api.Checkup(ctx)
			found[k] = checkup{Checkup: reply, id: one.id, err: err, skew: skewOf(time.UnixMilli(reply.Time), start, time.Now())}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(found, func(u checkup) bool {
		reply, ok := errors.AsType[*wire.Error](u.err)
		return ok && reply.Code == wire.CodeNotFound
	}), nil
}

// skewOf returns a lower bound on the skew of a remote clock. The first argument is a reading of that clock, taken
// between the two local times. The result is negative if the remote clock is behind.
func skewOf(shown, from, to time.Time) time.Duration {
	switch {
	case shown.After(to):
		return shown.Sub(to)
	case shown.Before(from.Truncate(time.Millisecond)):
		return shown.Sub(from)
	}
	return 0
}

// checkCoordinators summarizes the coordinators' responses as findings.
func checkCoordinators(all []checkup) []finding {
	if len(all) == 0 {
		return nil
	}
	var lost, clocks, ports, streams, founders []string
	low, high := time.Duration(0), time.Duration(0)
	for _, u := range all {
		if u.err != nil {
			lost = append(lost, u.id+": "+u.err.Error())
			continue
		}
		low, high = min(low, u.skew), max(high, u.skew)
		if u.skew.Abs() > tolerableSkew {
			clocks = append(clocks, fmt.Sprintf("the clock of %s is off by %v", u.id, u.skew.Round(time.Millisecond)))
		}
		for _, port := range u.Unreachable {
			ports = append(ports, u.id+" cannot reach "+port)
		}
		if !u.Stream {
			streams = append(streams, u.id+" is waiting for the other coordinators: job logs are delayed, and shards are read from the lake")
		}
		if u.Founds {
			founders = append(founders, "the configuration file of "+u.id+" has no join addresses: if it loses its disk, it will bootstrap a separate cluster")
		}
	}
	if len(lost) == len(all) { // no coordinator responded, so there is nothing else to check
		return []finding{summarizeFaults("coordinators", "", lost)}
	}
	list := []finding{
		summarizeFaults("coordinators", fmt.Sprintf("all %d respond", len(all)), lost),
		summarizeFaults("clocks", fmt.Sprintf("within %v of this machine's clock", max(high, -low).Round(time.Millisecond)), clocks),
		summarizeFaults("ports", "all coordinators can reach each other", ports),
		checkDisks(all),
		summarizeFaults("jetstream", "ready", streams),
	}
	if corrupt := listCorruptFiles(all); len(corrupt) > 0 {
		list = append(list, summarizeFaults("files", "", corrupt))
	}
	if len(all) > 1 {
		list = append(list, summarizeFaults("join", "every coordinator has join addresses, in case it loses its disk", founders))
	}
	return list
}

// listCorruptFiles describes the coordinators' unreadable audit files, and their recently corrupt Raft snapshots.
func listCorruptFiles(all []checkup) []string {
	var faults []string
	for _, u := range all {
		if len(u.UnreadableAuditFiles) > 0 {
			names := strings.Join(u.UnreadableAuditFiles, ", ")
			faults = append(faults, fmt.Sprintf("%s cannot read %s in its audit trail: run \"cohort audit verify\"", u.id, names))
		}
		if u.HadCorruptSnapshot() {
			faults = append(faults, u.id+" found that its Raft snapshot was corrupt: check its log and its disk")
		}
	}
	return faults
}

// checkDisks warns of low disk space, and fails if the coordinators with free space do not form a quorum. In that case
// a leader that can still write its own log remains the leader, but it cannot commit anything.
func checkDisks(all []checkup) finding {
	var low, full []string
	minFree := int64(-1)
	for _, u := range all {
		if u.Disk > 0 && (minFree < 0 || u.DiskFree < minFree) {
			minFree = u.DiskFree
		}
		if wire.LowDisk(u.Disk, u.DiskFree) {
			low = append(low, fmt.Sprintf("%s has only %s free", u.id, formatBytes(u.DiskFree)))
		}
		if machine.IsFull(u.Disk, u.DiskFree) {
			full = append(full, u.id)
		}
	}
	if len(all)-len(full) <= len(all)/2 {
		return finding{"disks", "bad", "the disk of " + strings.Join(full, ", ") + " is full: too few coordinators can accept writes"}
	}
	return summarizeFaults("disks", "at least "+formatBytes(max(minFree, 0))+" free on each coordinator", low)
}

// summarizeFaults returns a warning that lists the faults. If there are none, it returns an "ok" finding with the
// second argument as its detail.
func summarizeFaults(check, fine string, faults []string) finding {
	if len(faults) == 0 {
		return finding{check, "ok", fine}
	}
	return finding{check, "warn", strings.Join(faults, "; ")}
}

// checkCertificates checks the expiry of the certificates that are served at the given addresses. It returns no
// findings for a cluster without TLS.
func checkCertificates(ctx context.Context, token, addrs string) []finding {
	_, authority := access.ParseToken(token)
	all, err := splitAddresses(addrs)
	ctx, cancel := context.WithTimeout(ctx, clusterWait)
	defer cancel()
	if err == nil && access.IsStatic(token) {
		authority, err = access.Discover(ctx, hostAndPort(all[0]), token)
	}
	if authority == "" || err != nil {
		return nil
	}
	var faults []string
	first := time.Time{}
	for _, addr := range all {
		end, err := certificateEnd(ctx, hostAndPort(addr), authority)
		switch {
		case err != nil:
			faults = append(faults, fmt.Sprintf("%s: %v", addr, err))
			continue
		case time.Until(end) < wire.CertificateNotice:
			faults = append(faults, fmt.Sprintf("the certificate of %s expires on %s", addr, end.Format(time.DateOnly)))
		}
		if first.IsZero() || end.Before(first) {
			first = end
		}
	}
	return []finding{summarizeFaults("certificates", "valid until "+first.Format(time.DateOnly), faults)}
}

func certificateEnd(ctx context.Context, addr, authority string) (time.Time, error) {
	conn, err := access.Dial(ctx, new(net.Dialer), "tcp", addr, authority)
	if err != nil {
		return time.Time{}, err
	}
	defer conn.Close() //nolint:errcheck // nothing was sent
	c, ok := conn.(*tls.Conn)
	if !ok {
		return time.Time{}, fmt.Errorf("%T is not a TLS connection", conn)
	}
	return c.ConnectionState().PeerCertificates[0].NotAfter, nil
}
