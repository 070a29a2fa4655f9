package coordinator

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"cohort/coordinator/experiments/mlflow"
	"cohort/coordinator/experiments/reports"
	"cohort/coordinator/membership"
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
	"cohort/coordinator/serving/cachesize"
	"cohort/coordinator/serving/monitor"
	"cohort/coordinator/wire"
)

// openServices creates the services. Each service receives only the parts of the node that it uses, and none imports
// another.
func (n *Node) openServices() {
	core := n.core
	kept := retention.New(retention.Config{
		Core: core, Rules: n.cfg.Retention, Files: n.replica, IsCurrent: n.consensus.IsCurrent,
		DeleteLogs: n.deleteLogs, IsSettled: n.members.Plan.IsFinished,
	})
	tracked := mlflow.New(mlflow.Config{Core: core, VerifyLeader: n.consensus.VerifyLeader, Score: n.gateway.Score()})
	questions := monitor.New(monitor.Config{
		Core: core, Memory: cachesize.Memory(n.cfg.MemoryBytes),
		HistoryMask: n.gateway.TrainingData.FingerprintOf, HistoryMisses: n.gateway.TrainingData.Misses,
		ScopeOf: n.gateway.Attempts.ScopeOf, HistoryThrough: n.gateway.Attempts.HistoryThrough, PredictedBefore: n.gateway.PredictedBefore,
		TimelineOf: n.gateway.TimelineOf, Seal: n.gateway.Attempts.Seal, PredictedForNewcomer: n.gateway.PredictedForNewcomer,
	})
	n.monitor = questions
	n.backups = backup.New(backup.Config{
		Core: core, Consensus: n.consensus, Version: n.cfg.Version, DataDir: n.cfg.DataDir, Files: n.replica,
		Hold: kept.Hold, Select: kept.SelectForBackup, Coordinators: n.members.List, Own: n.members.ClientFor(n.cfg.HTTPAddr),
		Settings: n.runWithBackupSchedule, IsEncrypted: n.cfg.Keys != nil,
	})
	n.services = []service.Service{
		{Routes: n.checkupRoutes()},
		n.gateway.Declare().Named("gateway"),
		n.members.Declare().Named("membership"),
		n.members.HandOver(membership.Health{
			CheckIndex: n.gateway.Attempts.CheckIndex, DiskFault: n.disk.Fault, StuckAfter: n.cfg.Timings.Stuck(),
		}).Named("hand-over"),
		{Name: "corruption", Run: []func(context.Context){n.watchCorruption}},
		keys.New(keys.Config{
			Core: core, DataDir: n.cfg.DataDir, Credentials: n.cfg.Credentials, CaughtUp: n.consensus.CaughtUp,
			Tokens: n.members.ClientFor(n.cfg.HTTPAddr).Tokens, HasStaticAdmin: n.cfg.StaticTokens.Admin != "",
		}).Named("security"),
		n.leader.Declare(leader.Config{
			Core: core, Level: n.cfg.Level, Coordinators: n.members.List, Events: n.members.Events(),
			Moved: n.refreshPeers, Live: n.live().Live, MaskReference: n.cfg.MaskReference,
			Unreachable: n.gateway.Unreachable, Found: n.gateway.FoundUnreachable(), Slow: n.gateway.SlowReplicas,
			Probe: n.gateway.Probe, Probing: n.gateway.Probing,
		}).Named("leader"),
		n.reachability.Declare().Named("reachability"),
		kept.Declare().Named("retention"),
		writeoff.New(writeoff.Config{Core: core, Files: n.replica}).Named("write-off"),
		reports.New(core),
		tracked.Declare().Named("mlflow"),
		erasure.New(erasure.Config{
			Core: core, MaskKey: n.cfg.MaskKey, Attempts: erasureLog{n}, Disk: erasureDisk{n, kept},
			ItemSums: questions, Members: erasureMembers{n.consensus}, Workers: n.leader, Runs: tracked, Deadline: n.cfg.ErasureDeadline,
		}).Named("erasure"),
		n.backups.Declare().Named("backup"),
		scrub.New(scrub.Config{
			Core: core, Files: n.replica, Coordinators: n.members.List,
			VerifyAt: n.verifyCopiesAt,
		}).Named("scrub"),
		questions.Declare().Named("questions"),
		watch.New(watch.Config{
			Core: core, Term: n.consensus.Term, Leads: n.leader.Leads, Coordinators: n.members.List, Machine: n.leader.Machine,
			Live: questions.RecentDays, WrongKeys: questions.WrongKeys, Traffic: n.gateway.Traffic,
			CheckUp:  n.checkUpAt,
			Settings: n.runWithAlertSettings,
			Outages:  n.outageConfig(),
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
	n.services = append(n.services, service.Service{Name: "history", Lead: []func(context.Context){n.gateway.TrainingData.MaintainIndexes}})
	if n.replica != nil {
		n.services = append(n.services, service.Service{Name: "blobs", Run: []func(context.Context){n.copyBlobs}})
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

// deleteLogs deletes the logs of jobs from the event stream, if there is one.
func (n *Node) deleteLogs(ctx context.Context, jobs func() []string) error {
	if n.streams == nil {
		return nil
	}
	return n.streams.DeleteLogs(ctx, jobs)
}

// refreshPeers stores the current addresses of the other coordinators.
func (n *Node) refreshPeers() { n.members.RefreshPeers() }

// verifyCopiesAt asks the coordinator at an address to verify its copies of blobs.
func (n *Node) verifyCopiesAt(ctx context.Context, addr string, q wire.VerifyCopiesRequest) (wire.VerifiedCopies, error) {
	return n.members.ClientFor(addr).VerifyCopies(ctx, q)
}

// checkUpAt asks the coordinator at an address for the condition of its machine.
func (n *Node) checkUpAt(ctx context.Context, addr string) (wire.Checkup, error) {
	return n.members.ClientFor(addr).MachineCheckup(ctx)
}

// runWithBackupSchedule calls f with the backup schedule, and again after each reload of the configuration.
func (n *Node) runWithBackupSchedule(ctx context.Context, f func(context.Context, backup.Schedule)) {
	n.reloadable.run(ctx, func(ctx context.Context, current Reloadable) { f(ctx, current.Backups) })
}

// runWithAlertSettings calls f with the alert settings, and again after each reload of the configuration.
func (n *Node) runWithAlertSettings(ctx context.Context, f func(context.Context, watch.Settings)) {
	n.reloadable.run(ctx, func(ctx context.Context, current Reloadable) { f(ctx, current.alerts()) })
}
