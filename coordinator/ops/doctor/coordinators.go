package doctor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
	"cohort/dataplane/support/bytesize"
)

// tolerableSkew is the maximum clock difference without a warning.
const tolerableSkew = time.Second

// checkup is one coordinator's response to a checkup request.
type checkup struct {
	wire.Checkup
	id   string
	err  error
	skew time.Duration // lower bound on the coordinator's clock skew; see skewOf
}

// checkUpCoordinators queries all coordinators concurrently.
func checkUpCoordinators(ctx context.Context, api *client.Client, all []wire.Coordinator) []checkup {
	found := make([]checkup, len(all))
	var calls sync.WaitGroup
	for k, one := range all {
		target := api
		if len(all) > 1 {
			target = api.ForCoordinator(one.ID)
		}
		calls.Go(func() {
			start := time.Now()
			reply, err := askInTime(ctx, target.Checkup)
			found[k] = checkup{Checkup: reply, id: one.ID, err: err, skew: skewOf(time.UnixMilli(reply.Time), start, time.Now())}
		})
	}
	calls.Wait()
	return found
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
func checkCoordinators(all []checkup) []Finding {
	if len(all) == 0 {
		return nil
	}
	var lost, clocks, ports, streams, founders, open []string
	low, high := time.Duration(0), time.Duration(0)
	for _, u := range all {
		if u.err != nil {
			lost = append(lost, describeLost(u))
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
			streams = append(streams,
				u.id+" is waiting for its disk or the other coordinators: job logs are delayed, and shards are read from the lake")
		}
		if u.OpenToNetwork {
			open = append(open, u.id)
		}
		if u.Founds {
			founders = append(founders,
				"the configuration file of "+u.id+" has no join addresses: if it loses its disk, it will bootstrap a separate cluster")
		}
	}
	if len(lost) == len(all) { // no coordinator responded, so there is nothing else to check
		return []Finding{Summarize("coordinators", "", lost)}
	}
	if len(ports) > 0 {
		ports = append(ports, "if these nodes are running, check the firewall, or set advertise to addresses that the others can reach")
	}
	list := []Finding{
		Summarize("coordinators", fmt.Sprintf("all %d respond", len(all)), lost),
		Summarize("clocks", fmt.Sprintf("within %v of this machine's clock", max(high, -low).Round(time.Millisecond)), clocks),
		Summarize("ports", "all coordinators can reach each other", ports),
		checkDisks(all),
		Summarize("jetstream", "ready", streams),
	}
	if corrupt := listCorruptFiles(all); len(corrupt) > 0 {
		list = append(list, Summarize("files", "", corrupt))
	}
	list = append(list, checkBackups(all)...)
	if len(open) > 0 {
		const format = "other machines can read students' records from %s without a token: set tls.mode to on, and remove insecure"
		list = append(list, Finding{"access", "warn", fmt.Sprintf(format, strings.Join(open, ", "))})
	}
	if len(all) > 1 {
		list = append(list, Summarize("join", "every coordinator has join addresses, in case it loses its disk", founders))
	}
	return list
}

// describeLost says why a coordinator has no checkup. An error of the relayed request would also name the healthy
// coordinators that relayed it.
func describeLost(u checkup) string {
	reply, isReply := errors.AsType[*wire.Error](u.err)
	isRelayFailure := isReply && phrase.NoResponse.OccursIn(reply.Message)
	if isRelayFailure || errors.Is(u.err, context.DeadlineExceeded) {
		return u.id + " does not respond"
	}
	return u.id + ": " + u.err.Error()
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

// checkDisks warns of low disk space and of faulty disks. It fails if the coordinators with free space do not form a quorum. In that
// case a leader that can still write its own log remains the leader, but it cannot commit anything.
func checkDisks(all []checkup) Finding {
	var faults, full []string
	minFree := int64(-1)
	for _, u := range all {
		if u.Disk > 0 && (minFree < 0 || u.DiskFree < minFree) {
			minFree = u.DiskFree
		}
		if wire.LowDisk(u.Disk, u.DiskFree) {
			faults = append(faults, fmt.Sprintf("%s has only %s free", u.id, bytesize.Format(u.DiskFree)))
		}
		if u.DiskFault != "" {
			faults = append(faults, "on "+u.id+", "+u.DiskFault)
		}
		if machine.IsFull(u.Disk, u.DiskFree) {
			full = append(full, u.id)
		}
	}
	if len(all)-len(full) <= len(all)/2 {
		return Finding{"disks", "bad", "the disk of " + strings.Join(full, ", ") + " is full: too few coordinators can accept writes"}
	}
	return Summarize("disks", "at least "+bytesize.Format(max(minFree, 0))+" free on each coordinator", faults)
}
