package coordinator

import (
	"context"
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/mlflow"
	"cohort/coordinator/experiments/reports"
	"cohort/coordinator/membership"
	"cohort/coordinator/membership/rejoin"
	"cohort/coordinator/ops/alert/watch"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/ops/keys"
	"cohort/coordinator/ops/retention"
	"cohort/coordinator/ops/scrub"
	"cohort/coordinator/ops/writeoff"
	"cohort/coordinator/scheduler/leader"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/serving/monitor"
	"cohort/coordinator/wire"
)

// stuckStalls is how long a leader may make no progress before it steps down, as a multiple of the disk stall timeout.
const stuckStalls = 4

// openServices creates the services. Each service receives only the parts of the node that it uses, and none imports
// another.
func (n *Node) openServices() {
	core := n.core
	deleteLogs := func(context.Context, func() []string) error { return nil }
	if n.streams != nil {
		deleteLogs = n.streams.DeleteLogs
	}
	kept := retention.New(retention.Config{
		Core: core, Rules: n.cfg.Retention, Files: n.replica, IsCurrent: n.consensus.IsCurrent,
		DeleteLogs: deleteLogs, IsSettled: n.members.Plan.IsFinished,
	})
	tracked := mlflow.New(mlflow.Config{Core: core, VerifyLeader: n.consensus.VerifyLeader, Score: n.gateway.Score()})
	questions := monitor.New(monitor.Config{
		Core: core, MaskKey: n.cfg.MaskKey, HistoryMisses: n.gateway.TrainingData.Misses,
		ScopeOf: n.gateway.Attempts.ScopeOf, HistoryThrough: n.gateway.Attempts.HistoryThrough, PredictedBefore: n.gateway.PredictedBefore,
		AnswersOf: n.gateway.AnswersOf, Seal: n.gateway.Attempts.Seal, PredictedForNewcomer: n.gateway.PredictedForNewcomer,
	})
	n.services = []service.Service{
		{Routes: n.checkupRoutes()},
		n.gateway.Declare().Named("gateway"),
		n.members.Declare().Named("membership"),
		n.members.HandOver(membership.Health{
			CheckIndex: n.gateway.Attempts.CheckIndex, DiskFault: n.disk.Fault, Serves: n.leader.Leads, StuckAfter: stuckStalls * n.cfg.Timings.Stall(),
		}).Named("hand-over"),
		{Name: "corruption", Run: []func(context.Context){n.watchCorruption}},
		keys.New(keys.Config{
			Core: core, DataDir: n.cfg.DataDir, Credentials: n.cfg.Credentials, CaughtUp: n.consensus.CaughtUp,
			Tokens: n.members.ClientFor(n.cfg.HTTPAddr).Tokens, HasStaticAdmin: n.cfg.StaticTokens.Admin != "",
		}).Named("security"),
		n.leader.Declare(leader.Config{
			Core: core, Level: n.cfg.Level, Coordinators: n.members.List, Events: n.members.Events(),
			Moved: func() { n.members.RefreshPeers() }, Live: n.live().Live,
			Unreachable: n.gateway.Unreachable, Found: n.gateway.FoundUnreachable(), Slow: n.gateway.SlowReplicas,
		}).Named("leader"),
		n.reachability.Declare().Named("reachability"),
		kept.Declare().Named("retention"),
		writeoff.New(writeoff.Config{Core: core, Files: n.replica}).Named("write-off"),
		reports.New(core),
		tracked.Declare().Named("mlflow"),
		erasure.New(erasure.Config{
			Core: core, MaskKey: n.cfg.MaskKey, Coordinators: n.memberIDs, Attempts: n.countAttempts,
			SeqsOf: n.gateway.Attempts.SeqsOfMask, AwaitSeal: n.awaitSeal, Subtract: questions.Subtract,
			NoteStudent: func(ctx context.Context, student string) { service.NoteStudents(ctx, student) },
			Disk:        n.diskOfStudents(kept), EraseRuns: tracked.EraseRuns, ListUnsearched: tracked.ListUnsearched,
		}).Named("erasure"),
		backup.New(backup.Config{
			Core: core, Consensus: n.consensus, Version: n.cfg.Version, DataDir: n.cfg.DataDir, Files: n.replica,
			Hold: kept.Hold, Select: kept.SelectForBackup, Coordinators: n.members.List, Own: n.members.ClientFor(n.cfg.HTTPAddr),
			Settings: func(ctx context.Context, f func(context.Context, backup.Schedule)) {
				n.reloadable.run(ctx, func(ctx context.Context, current Reloadable) { f(ctx, current.Backups) })
			},
		}).Named("backup"),
		scrub.New(scrub.Config{
			Core: core, Files: n.replica, Coordinators: n.members.List,
			VerifyAt: func(ctx context.Context, addr string, q wire.VerifyCopiesRequest) (wire.VerifiedCopies, error) {
				return n.members.ClientFor(addr).VerifyCopies(ctx, q)
			},
		}).Named("scrub"),
		questions.Declare().Named("questions"),
		watch.New(watch.Config{
			Core: core, Term: n.consensus.Term, Leads: n.leader.Leads, Coordinators: n.members.List, Machine: n.leader.Machine,
			Live: n.live().Live, WrongKeys: questions.WrongKeys,
			CheckUp: func(ctx context.Context, addr string) (wire.Checkup, error) {
				return n.members.ClientFor(addr).MachineCheckup(ctx)
			},
			Settings: func(ctx context.Context, f func(context.Context, watch.Settings)) {
				n.reloadable.run(ctx, func(ctx context.Context, current Reloadable) { f(ctx, current.alerts()) })
			},
		}).Named("alerts"),
	}
	n.openOptionalServices()
}

// openOptionalServices adds the services that only some configurations have.
func (n *Node) openOptionalServices() {
	if probe := n.cfg.DiskProbe; probe != nil {
		run := func(ctx context.Context) { n.disk.RunProbe(ctx, probe) }
		n.services = append(n.services, service.Service{Name: "disk", Run: []func(context.Context){run}})
	}
	if n.streams != nil {
		n.services = append(n.services, n.streams.Declare().Named("streams"))
	}
	if past := n.gateway.TrainingData; past != nil {
		n.services = append(n.services, service.Service{Name: "history", Lead: []func(context.Context){past.MaintainIndexes}})
	}
	if n.replica != nil {
		n.services = append(n.services, service.Service{Name: "blobs", Run: []func(context.Context){n.replica.Run}})
	}
	if n.cfg.Keys != nil {
		n.services = append(n.services, service.Service{Name: "encryption", Run: []func(context.Context){n.cfg.Keys.Run, n.encryptOldBlobs}})
	}
	if n.audit != nil {
		n.services = append(n.services, audit.NewService(audit.ServiceConfig{
			Core: n.core, Trail: n.audit, Consensus: n.consensus, PutHead: n.members.ClientFor(n.cfg.HTTPAddr).PutAuditHead,
			Rules: n.cfg.Audit,
		}).Named("audit"))
	}
}

// serviceRoutes returns the endpoints of all services.
func (n *Node) serviceRoutes() (all []route.Route) {
	for _, s := range n.services {
		all = append(all, s.Routes...)
	}
	return all
}

// serviceMetrics returns the metrics of all services.
func (n *Node) serviceMetrics() (all []prometheus.Collector) {
	for _, s := range n.services {
		all = append(all, s.Metrics...)
	}
	return all
}

// countAttempts returns the number of a student's attempts in the log, across all courses. It returns 0 for an erased
// student.
func (n *Node) countAttempts(ctx context.Context, student string) (uint64, error) {
	if n.core.State.Read().IsForgotten(student) {
		return 0, nil
	}
	history, err := n.gateway.Attempts.HistoryOf(ctx, nil, student)
	if err != nil {
		return 0, err
	}
	return history.End, nil
}

// awaitSeal waits for any sealing of the attempt log that began before the call. When it returns nil, each such seal
// has either failed or been applied to the state.
func (n *Node) awaitSeal(ctx context.Context) error {
	if err := n.gateway.Attempts.AwaitSeal(ctx); err != nil {
		return err
	}
	return n.consensus.Barrier(ctx) // a cancelled seal may already have proposed its command, which can still be committed
}

// memberIDs returns the IDs of all coordinators.
func (n *Node) memberIDs() (ids []string, err error) {
	all, err := n.consensus.Members()
	for _, m := range all {
		ids = append(ids, m.ID)
	}
	return ids, err
}

// diskOfStudents returns the steps that remove erased students' data from this node's disk.
func (n *Node) diskOfStudents(kept *retention.Service) erasure.Disk {
	return erasure.Disk{
		Begun: n.leader.SetErased, Compacted: n.consensus.Compacted, Report: n.members.ClientFor(n.cfg.HTTPAddr).NoteCleanedDisk,
		Clean: []func(ctx context.Context, v *state.View, through uint64) error{
			func(context.Context, *state.View, uint64) error {
				if !n.members.Plan.IsFinished() {
					return errors.New("this coordinator ran a temporary cluster before it rejoined, and has not yet resent the writes from that period")
				}
				return nil
			},
			func(ctx context.Context, v *state.View, _ uint64) error { return kept.RemoveLeftovers(ctx, v) },
			func(ctx context.Context, v *state.View, _ uint64) error {
				if masks, ok := erasure.IndexedMasks(v, n.cfg.ID, n.consensus.Compacted()); ok {
					return n.gateway.Attempts.ForgetInIndex(ctx, masks)
				}
				return n.gateway.Attempts.RebuildIndex(ctx)
			},
			func(ctx context.Context, _ *state.View, _ uint64) error {
				if n.gateway.TrainingData == nil {
					return nil
				}
				return n.gateway.TrainingData.DropUnusedIndexes(ctx)
			},
			func(ctx context.Context, _ *state.View, through uint64) error {
				if n.cfg.Stream == nil {
					return nil
				}
				return n.cfg.Stream.EraseShards(ctx, through)
			},
			func(ctx context.Context, v *state.View, _ uint64) error {
				if n.streams == nil {
					return nil
				}
				return n.streams.EraseLogLines(ctx, v)
			},
			func(context.Context, *state.View, uint64) error {
				if n.cfg.DataDir == "" {
					return nil
				}
				return rejoin.EraseAttempts(n.cfg.DataDir)
			},
			func(_ context.Context, _ *state.View, through uint64) error { return n.checkRecorded(through) },
			func(ctx context.Context, _ *state.View, through uint64) error {
				return n.consensus.Compact(ctx, through)
			},
		},
	}
}

// checkRecorded returns an error unless the audit trail has recorded the Raft log through the given index.
func (n *Node) checkRecorded(through uint64) error {
	if n.audit == nil {
		return nil
	}
	recorded, err := n.audit.MarkPosition()
	if err == nil && recorded < through {
		err = errors.New("the audit trail has not caught up with the Raft log")
	}
	return err
}
