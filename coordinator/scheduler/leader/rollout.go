package leader

import (
	"context"
	"time"

	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/rollout"
	"cohort/coordinator/wire"
)

// rollOutDeployments proposes the next steps of deployments, which shift traffic or stop replicas. It returns the time
// until the next step may be due, or 0 if none is known.
func (l *loop) rollOutDeployments(ctx context.Context) time.Duration {
	now := l.Now().UnixMilli()
	decisions, next, health := rollout.Decide(l.State.Read(), now, l.Live, l.health)
	l.health = health
	for _, d := range decisions {
		switch c := d.Body.(type) {
		case wire.MoveTraffic:
			l.Log.Info("shifting traffic", "model", c.Model, "rollback", c.Rollback, "reason", c.Reason)
		case wire.StopDeployment:
			l.Log.Info("stopping replicas", "model", c.Model, "version", c.Version, "reason", c.Reason)
		}
		l.Try(ctx, d.Number, d.Body)
	}
	return timeUntil(next, now)
}

// moveReplicas proposes moving replicas to other workers. It returns the time until the next move may be due, or 0 if
// none is known.
func (l *loop) moveReplicas(ctx context.Context) time.Duration {
	now := time.Now().UnixMilli()
	faults := placement.ReplicaFaults{Unreachable: l.Unreachable(), Slow: l.Slow(), Probing: l.Probing()}
	decisions, next, moves := placement.MoveReplicas(l.State.Read(), now, faults, l.moves)
	l.moves = moves
	for _, addr := range moves.ToProbe {
		l.Probe(addr)
	}
	for _, d := range decisions {
		if c, ok := d.Body.(wire.MoveReplica); ok {
			l.Log.Info("moving a replica", "replica", c.Replica.Task, "to", c.Node)
		}
		l.Try(ctx, d.Number, d.Body)
	}
	return timeUntil(next, now)
}
