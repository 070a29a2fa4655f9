package coordinator

import (
	"context"
	"time"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/watch"
)

// survivorTimeout bounds the wait for the other coordinators' health reports during an outage.
const survivorTimeout = 2 * time.Second

func (n *Node) outageConfig() watch.OutageConfig {
	return watch.OutageConfig{
		Find: n.findOutage, CaughtUp: n.consensus.CaughtUp, Reported: &n.reportsOutage, Path: n.subdir(watch.OutageFile), Keys: n.cfg.Keys,
	}
}

// findOutage returns nil unless this coordinator is a voter, and knows of no working leader even through the other voters.
func (n *Node) findOutage(ctx context.Context) *alert.Outage {
	m := n.members.Majority()
	if m == nil || m.Excluded {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, survivorTimeout)
	defer cancel()
	outage := &alert.Outage{Coordinator: n.cfg.ID, Reason: m.Reason()}
	for _, id := range m.Others {
		if id < n.cfg.ID {
			outage.Rank++
		}
		report, err := n.checkUpAt(ctx, n.members.AddrOf(id))
		if err == nil && report.ReportsOutage {
			outage.Reported = true
		}
	}
	return outage
}
