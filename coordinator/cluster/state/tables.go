package state

import (
	"encoding/hex"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Names of tables. Snapshots contain them, so they never change.
const (
	tableMeta          = "meta"
	tableNodes         = "nodes"
	tableDatasets      = "datasets"
	tableJobs          = "jobs"
	tableStages        = "stages"
	tableTasks         = "tasks"
	tableRounds        = "rounds"
	tableSchedules     = "schedules"
	tableBackfills     = "backfills"
	tableCachedResults = "kept"
	tableLatestResults = "heads"
	tableRequests      = "requests"
	tableFeatures      = "features"
	tableModels        = "models"
	tableVersions      = "versions"
	tableEvaluations   = "evaluations"
	tableKeys          = "keys"
	tableHistory       = "model_history"
	tableDeployments   = "deployments"
	tableAttemptLog    = "attempt_log"
	tableSegments      = "attempt_segments"
	tableSealedDigests = "attempt_ids"
	tableAttempts      = "attempts"
	tableAlerts        = "alerts"
	tableSilences      = "silences"
	tableBackups       = "backups"     // one record: the newest successful backup
	tableBlobHealth    = "blob_health" // one record
	tableTokens        = "tokens"
	tableAuthorities   = "authorities" // left out of backups, see WriteBackup
	tableAuditKey      = "audit_key"
	tableAudit         = "audit"
	tableEpochs        = "epochs"
	tableForgotten     = "forgotten_students"
	tableErasedFiles   = "erased_files"
	tableCleanedDisks  = "cleaned_disks"
	tableErasures      = "student_erasures"
	tableItemSums      = "question_sums"
	tableAlertSettings = "alert_settings" // one record
	tableJournals      = "journals"
	tableJournalTails  = "journal_tails"

	tableWrittenOff   = "written_off_blobs"
	tableDeferredRuns = "deferred_runs"

	tableLookups   = "erasure_lookups"
	tableIrregular = "irregular_segments"
	tableLeftovers = "leftovers"

	tableExports          = "exports"
	tableExportedStudents = "exported_students"

	tableResolutions = "item_resolutions"

	tableReceiverErrors  = "receiver_errors"
	tableFeeds           = "feeds"
	tableEventDeliveries = "event_deliveries"

	tableWaits  = "waits"       // derived from the stages, so not in snapshots
	tablePacked = "packed_jobs" // snapshots store the packed records in their original tables

	tableErasureMemo = "erasure_memo" // derived from the erasures, so not in snapshots
)

// table describes a record type: its indexes, and a constructor used to decode it from a snapshot.
type table struct {
	schema    *memdb.TableSchema
	newRecord func() any
}

// snapshotTables returns all tables in snapshot order. To add a table, add its name above and its indexes here.
func snapshotTables() []table {
	return []table{
		newTable[meta](tableMeta, newIndex("id", true, func(*meta) []byte { return textKey("meta") })),
		newTable[wire.Node](tableNodes, newIndex("id", true, func(n *wire.Node) []byte { return textKey(n.ID) })),
		newTable[wire.Dataset](tableDatasets, newIndex("id", true, func(d *wire.Dataset) []byte { return textKey(d.ID) })),
		jobTable(),
		stageTable(),
		taskTable(),
		newTable[wire.Round](tableRounds, newIndex("id", true, func(r *wire.Round) []byte { return textKey(r.Job, r.Stage) })),
		newTable[wire.Schedule](tableSchedules, newIndex("id", true, func(s *wire.Schedule) []byte { return textKey(s.Name) })),
		newTable[wire.Backfill](tableBackfills,
			newIndex("id", true, func(b *wire.Backfill) []byte { return textKey(b.ID) }),
			newIndex("schedule", true, func(b *wire.Backfill) []byte { return append(textKey(b.Schedule), numberKey(b.CreateIndex)...) }),
			newIndex("open", true, func(b *wire.Backfill) []byte { return openKey(b.Status, b.CreateIndex, b.ID) })),
		newTable[wire.CachedResult](tableCachedResults, newIndex("id", true, func(k *wire.CachedResult) []byte { return textKey(k.Key) })),
		newTable[wire.LatestResult](tableLatestResults, newIndex("id", true, func(h *wire.LatestResult) []byte { return textKey(h.Line) })),
		newTable[request](tableRequests,
			newIndex("id", true, func(r *request) []byte { return textKey(r.ID) }),
			newIndex("age", true, func(r *request) []byte { return append(numberKey(r.Index), textKey(r.ID)...) })),
		newTable[wire.FeatureSet](tableFeatures,
			newIndex("id", true, func(f *wire.FeatureSet) []byte { return textKey(f.Name, f.ID) }),
			newIndex("set", false, func(f *wire.FeatureSet) []byte { return textKey(f.ID) })),
		newTable[wire.Model](tableModels, newIndex("id", true, func(m *wire.Model) []byte { return textKey(m.Name) })),
		versionTable(),
		newTable[wire.Evaluation](tableEvaluations, newIndex("id", true, func(e *wire.Evaluation) []byte { return textKey(e.ID) })),
		newTable[wire.SigningKey](tableKeys, newIndex("id", true, func(k *wire.SigningKey) []byte { return textKey(k.ID) })),
		newTable[wire.ModelChange](tableHistory, newIndex("id", true, changeKey)),
		newTable[wire.Deployment](tableDeployments, newIndex("id", true, func(d *wire.Deployment) []byte { return textKey(d.Model) })),
		newTable[wire.AttemptLog](tableAttemptLog, newIndex("id", true, func(*wire.AttemptLog) []byte { return textKey("log") })),
		newTable[wire.AttemptSegment](tableSegments, newIndex("id", true, func(s *wire.AttemptSegment) []byte { return numberKey(s.First) })),
		newTable[digestBlock](tableSealedDigests, newIndex("id", true, func(b *digestBlock) []byte { return numberKey(b.First) })),
		newTable[attempt](tableAttempts,
			newIndex("id", true, func(a *attempt) []byte { return numberKey(a.Seq) }),
			newIndex("name", false, func(a *attempt) []byte { return a.key(textKey(a.Key())) }),
			newIndex("student", false, func(a *attempt) []byte { return a.key(numberKey(a.Seq)) })),
		newTable[wire.Alert](tableAlerts,
			newIndex("id", true, func(a *wire.Alert) []byte { return textKey(a.ID) }),
			newIndex("open", true, openAlertKey),
			newIndex("over", true, resolvedAlertKey)),
		newTable[wire.Silence](tableSilences, newIndex("id", true, func(s *wire.Silence) []byte { return textKey(s.ID) })),
		newTable[wire.Backup](tableBackups, newIndex("id", true, func(*wire.Backup) []byte { return textKey("newest") })),
		newTable[blobHealth](tableBlobHealth, newIndex("id", true, func(*blobHealth) []byte { return textKey("health") })),
		newTable[wire.Token](tableTokens,
			newIndex("id", true, func(t *wire.Token) []byte { return textKey(t.ID) }),
			newIndex("hash", true, func(t *wire.Token) []byte { return textKey(t.Hash) })),
		newTable[wire.Authority](tableAuthorities,
			newIndex("id", true, func(a *wire.Authority) []byte { return append(numberKey(uint64(a.Since)), textKey(a.ID)...) })),
		newTable[wire.AuditKey](tableAuditKey, newIndex("id", true, func(*wire.AuditKey) []byte { return textKey("key") })),
		newTable[wire.AuditTrail](tableAudit, newIndex("id", true, func(a *wire.AuditTrail) []byte { return textKey(a.Coordinator) })),
		newTable[wire.StageEpochs](tableEpochs, newIndex("id", true, func(e *wire.StageEpochs) []byte { return textKey(e.Job, e.Stage) })),
		newTable[wire.ForgottenStudent](tableForgotten,
			newIndex("id", true, func(f *wire.ForgottenStudent) []byte { return textKey(f.ID) }),
			newIndex("account", false, accountNameKey),
			newIndex("salt", false, func(f *wire.ForgottenStudent) []byte { return textKey(hex.EncodeToString(f.Salt), f.ID) })),
		newTable[erasedFile](tableErasedFiles, newIndex("id", true, func(e *erasedFile) []byte { return textKey(e.Hash) })),
		newTable[wire.CleanedDisk](tableCleanedDisks, newIndex("id", true, func(c *wire.CleanedDisk) []byte { return textKey(c.Coordinator) })),
		newTable[wire.StudentErasure](tableErasures, newIndex("id", true, func(e *wire.StudentErasure) []byte { return textKey(e.Student) })),
		newTable[wire.QuestionSums](tableItemSums,
			newIndex("id", true, func(sums *wire.QuestionSums) []byte {
				return append(textKey(sums.Model), numberKey(uint64(sums.Version))...)
			})),
		newTable[wire.AlertSettings](tableAlertSettings, newIndex("id", true, func(*wire.AlertSettings) []byte { return textKey("settings") })),
		newTable[wire.Journal](tableJournals, newIndex("id", true, func(j *wire.Journal) []byte { return textKey(j.Name) })),
		newTable[tailEntry](tableJournalTails, newIndex("id", true, tailKey)),
		newTable[wire.WrittenOffBlob](tableWrittenOff, newIndex("id", true, func(w *wire.WrittenOffBlob) []byte { return textKey(w.Hash) })),
		newTable[deferredRuns](tableDeferredRuns, newIndex("id", true, func(d *deferredRuns) []byte { return textKey(d.Dataset) })),
		newTable[wire.ErasureLookup](tableLookups, newIndex("id", true, func(l *wire.ErasureLookup) []byte { return textKey(l.ID) })),
		newTable[irregularSegment](tableIrregular, newIndex("id", true, func(s *irregularSegment) []byte { return numberKey(s.First) })),
		newTable[leftover](tableLeftovers, newIndex("id", true, func(l *leftover) []byte { return textKey(l.Hash) })),
		newTable[exportRecord](tableExports, newIndex("id", true, exportKey)),
		newTable[exportedStudent](tableExportedStudents, newIndex("id", true, exportedStudentKey)),
		newTable[wire.CourseResolutions](tableResolutions,
			newIndex("id", true, func(c *wire.CourseResolutions) []byte { return textKey(c.Course, c.Model) })),
		newTable[wire.ReceiverError](tableReceiverErrors,
			newIndex("id", true, func(e *wire.ReceiverError) []byte { return textKey(e.Receiver, e.Recipient) })),
		newTable[wire.Feed](tableFeeds, newIndex("id", true, func(f *wire.Feed) []byte { return textKey(f.Model) })),
		newTable[eventDelivery](tableEventDeliveries, newIndex("id", true, func(d *eventDelivery) []byte { return textKey(d.ID) })),
	}
}

func taskTable() table {
	return newTable[wire.Task](tableTasks,
		newIndex("id", true, func(t *wire.Task) []byte { return textKey(t.ID) }),
		indexTasks("stage", func(wire.Status) bool { return true }),
		indexTasks("undone", func(s wire.Status) bool { return s != wire.Done }),
		indexTasks("pending", func(s wire.Status) bool { return s == wire.Pending }),
		indexTasks("held", func(s wire.Status) bool { return s == wire.Running }),
		indexTasks("done", func(s wire.Status) bool { return s == wire.Done }),
		indexTasks("failed", func(s wire.Status) bool { return s == wire.Failed }),
		newIndex("node", false, func(t *wire.Task) []byte {
			if t.Node == "" || t.Status != wire.Running {
				return nil
			}
			return textKey(t.Node)
		}))
}

func jobTable() table {
	return newTable[wire.Job](tableJobs,
		newIndex("id", true, func(j *wire.Job) []byte { return textKey(j.ID) }),
		newIndex("age", true, func(j *wire.Job) []byte { return append(numberKey(j.CreateIndex), textKey(j.ID)...) }),
		newIndex("name", false, func(j *wire.Job) []byte { return append(textKey(j.Name), numberKey(j.CreateIndex)...) }),
		newIndex("status", false, func(j *wire.Job) []byte { return append(textKey(string(j.Status)), numberKey(j.CreateIndex)...) }),
		newIndex("nickname", true, chosenNicknameKey),
		newIndex("open", true, func(j *wire.Job) []byte { return openKey(j.Status, j.CreateIndex, j.ID) }))
}

func stageTable() table {
	return newTable[wire.Stage](tableStages,
		newIndex("id", true, func(s *wire.Stage) []byte { return textKey(s.Job, s.Name) }),
		indexStages("order", func(*wire.Stage) bool { return true }),
		indexStages("open", func(s *wire.Stage) bool { return !s.Status.Final() }),
		indexStages("running", func(s *wire.Stage) bool { return s.Status == wire.Running }),
		indexStages("done", func(s *wire.Stage) bool { return s.Status == wire.Done }),
		indexStages("ready", func(s *wire.Stage) bool { return s.Waits == 0 && !s.Status.Final() }),
		indexStages("fan", func(s *wire.Stage) bool { return s.Fan && !s.Closed && !s.Status.Final() }),
		newIndex("study", false, func(s *wire.Stage) []byte {
			if s.Kind != stagekind.Tune {
				return nil
			}
			return append(numberKey(s.CreateIndex), textKey(s.Job)...)
		}),
		newIndex("part", false, func(s *wire.Stage) []byte {
			if s.Of == "" {
				return nil
			}
			return append(textKey(s.Job, s.Of), numberKey(uint64(s.Order))...)
		}),
		newIndex("dataset", false, func(s *wire.Stage) []byte {
			id := stageDataset(s)
			if id == "" {
				return nil
			}
			return append(textKey(id), numberKey(s.CreateIndex)...)
		}),
		indexStages("told", func(s *wire.Stage) bool { return len(s.Result) > 0 }),
		&memdb.IndexSchema{Name: "after", AllowMissing: true, Indexer: successorIndexer{}})
}

func versionTable() table {
	return newTable[wire.ModelVersion](tableVersions,
		newIndex("id", true, func(v *wire.ModelVersion) []byte { return append(textKey(v.Model), numberKey(uint64(v.Version))...) }),
		newIndex("manifest", true, func(v *wire.ModelVersion) []byte {
			if v.External != nil {
				return nil
			}
			return textKey(v.Model, v.Manifest)
		}),
		newIndex("original", false, originalKey))
}

// derivedTable returns the table that is computed from the others when a snapshot is loaded.
func derivedTable() table {
	return newTable[waits](tableWaits, newIndex("id", true, func(w *waits) []byte { return textKey(w.Job, w.Stage) }))
}

func newSchema() *memdb.DBSchema {
	s := &memdb.DBSchema{Tables: map[string]*memdb.TableSchema{}}
	for _, t := range append(snapshotTables(), derivedTable(), packedJobTable(), erasureMemoTable()) {
		s.Tables[t.schema.Name] = t.schema
	}
	return s
}
