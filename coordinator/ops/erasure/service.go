package erasure

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// Config holds the service's dependencies.
type Config struct {
	service.Core
	MaskKey []byte // key that masks student IDs in datasets; if empty, only the default key is known
	// Deadline is how long after a request the weights that were trained on the student may remain; 0 retrains at once.
	Deadline time.Duration

	Attempts AttemptLog
	Disk     Disk
	ItemSums ItemSums
	Members  Members
	Workers  Workers
	Runs     Runs
}

// AttemptLog is the part of the attempt log that erasure needs.
type AttemptLog interface {
	// Count returns how many attempts of a student are in the log.
	Count(ctx context.Context, student string) (uint64, error)
	// SeqsOfMask looks up the log positions of a student's sealed attempts in the index. mask comes from a wire.ErasureLookup.
	SeqsOfMask(ctx context.Context, mask []byte) ([]uint64, error)
	// AwaitSeal waits until every seal in progress has failed or been applied to the state. A seal moves the tail of
	// the log into a segment.
	AwaitSeal(ctx context.Context) error
}

// ItemSums holds the per-item statistics of live answers.
type ItemSums interface {
	// Subtract returns the sums without the contributions of the attempts in emptied. The segments of v must still contain
	// those attempts. The result omits the sums that must be reset instead.
	Subtract(ctx context.Context, v *state.View, emptied []wire.Attempt) ([]wire.SubtractedSums, error)
}

// Members lists the cluster's coordinators.
type Members interface {
	// IDs returns the IDs of all coordinators.
	IDs() ([]string, error)
}

// Runs is the store of MLflow runs.
type Runs interface {
	// EraseRuns erases the runs that used the datasets with the given IDs.
	EraseRuns(ctx context.Context, datasets []string) error
	// ListUnsearched lists the files that clients have stored and that erasure does not search.
	ListUnsearched(ctx context.Context) ([]wire.UnsearchedFiles, error)
}

// Service erases students from the state, from models and from this coordinator's disk.
type Service struct {
	Config
	metrics *metrics
	waiting atomic.Pointer[[]string] // jobs that the last pass is waiting for; nil before the first pass
	blocked atomic.Pointer[error]    // error of the last pass; nil before the first pass

	indexLock    chan struct{} // held while the attempt index is cleaned, which may take long; guards indexCleaned
	indexCleaned uint64        // Raft index of the last erasure that was removed from the attempt index
}

func newService(c Config) *Service {
	return &Service{Config: c, metrics: newMetrics(), indexLock: make(chan struct{}, 1)}
}

// New returns the erasure service.
func New(c Config) service.Service {
	s := newService(c)
	return service.Service{
		Routes: []route.Route{
			route.OnLeader("POST /v1/forgotten", route.Admin, route.JSON(s.serveForget),
				"Erase students' data and retrain the models that were trained on it").With(route.WritesStudents),
			route.OnLeader("POST /v1/forgotten/found", route.Admin, route.JSON(s.serveFind),
				"Preview an erasure: list the data that the cluster holds about students").With(route.ReadsStudents | route.ReadOnly),
			route.OnLeader("POST /v1/forgotten/export", route.Admin, route.JSON(s.serveStudentData),
				"Export a student's answers, attempts, group values, features and scores").With(route.ReadsStudents | route.ReadOnly),
			route.OnLeader("GET /v1/forgotten", route.Admin|route.Worker|route.Coordinator, route.NoBody(s.serveForgotten),
				"List erased students (as hashes) and the erasure work that remains",
				route.Param(digestParameter, "", "The digest of an earlier response, or empty. With this parameter, the response has only "+
					"the current digest and, if that differs, the students.")),
			route.OnLeader("POST /v1/coordinators/cleaned", route.Coordinator, route.JSON(s.serveCleanedDisk),
				"Report that a coordinator's disk no longer holds data of erased students"),
			route.OnLeader("POST /v1/coordinators/leftovers", route.Coordinator, route.JSON(s.serveLeftovers),
				"Update the list of unreferenced blobs that may contain erased students"),
		},
		Run:     []func(context.Context){s.cleanDisk},
		Lead:    []func(context.Context){s.eraseFiles, s.retrain, s.followProgress, s.followExports},
		Metrics: s.metrics.collectors(),
	}
}

const (
	// passPauseFactor limits the load of passes that make no progress. After such a pass, the leader pauses for
	// passPauseFactor times its duration, but at most for a minute.
	passPauseFactor = 10
	// uploadsEvery is how often the leader looks for new uploads that contain erased students.
	uploadsEvery = time.Hour
	// To batch erasure requests, a pass waits until no request has arrived for batchQuiet, but no longer than
	// batchLimit.
	batchQuiet = 500 * time.Millisecond
	batchLimit = 10 * time.Second
)

// eraseFiles runs erasure passes whenever they are due, while this coordinator is the leader.
func (s *Service) eraseFiles(ctx context.Context) {
	lastUploads := time.Time{}
	batched := 0
	search := &search{blobs: s.Blobs, seqsOf: s.Attempts.SeqsOfMask, log: s.Log, metrics: s.metrics}
	for sleep.For(ctx, time.Second) {
		v := s.State.Read()
		if v.ErasureSummary(nil).Count == 0 {
			continue
		}
		due := IsDue(v, s.Now())
		if !due && time.Since(lastUploads) > uploadsEvery {
			lastUploads = time.Now()
			due = search.hasErasableUploads(ctx, v)
		}
		if !due {
			continue
		}
		batched = s.awaitBatch(ctx, batched)
		began := time.Now()
		again, err := s.eraseFound(ctx, search)
		s.blocked.Store(&err)
		if err != nil && ctx.Err() == nil {
			s.Log.Warn("student data could not be erased; retrying", "error", err)
		}
		if !again {
			sleep.For(ctx, min(passPauseFactor*time.Since(began), time.Minute))
		}
	}
}

// awaitBatch waits while erasure requests keep arriving, so that one pass and one disk cleanup serve them all. It
// returns the number of erasure records in the state. known is the result of the previous call.
func (s *Service) awaitBatch(ctx context.Context, known int) int {
	for range batchLimit / batchQuiet {
		n := s.State.Read().ErasureSummary(nil).Count
		if n == known || !sleep.For(ctx, batchQuiet) {
			break
		}
		known = n
	}
	return known
}

// settledView waits for any seal in progress (see Config.AwaitSeal), and then returns the state. settled has the IDs of
// the erasure records that were pending before the wait; those students' attempts cannot appear in a later segment. The wait
// is needed because a seal that began before an erasure request still stores the student's attempts.
func (s *Service) settledView(ctx context.Context) (v *state.View, settled map[string]bool, err error) {
	settled = map[string]bool{}
	for _, f := range pendingErasures(s.State.Read()) {
		settled[f.ID] = true
	}
	err = s.Attempts.AwaitSeal(ctx)
	return s.State.Read(), settled, err
}

// eraseFound runs one pass and commits its result. again reports whether the pass made progress, so that the next pass
// can start without a pause.
func (s *Service) eraseFound(ctx context.Context, search *search) (again bool, err error) {
	v, settled, err := s.settledView(ctx)
	if err != nil {
		return false, err
	}
	found, err := search.find(ctx, v, s.Now())
	if err != nil {
		return false, err
	}
	found.Students = slices.DeleteFunc(found.Students, func(id string) bool { return !settled[id] })
	s.waiting.Store(&found.Waiting)
	if found.IsEmpty() && !hasRunsToErase(v) {
		return false, nil
	}
	datasets := slices.DeleteFunc(slices.Sorted(maps.Keys(found.Replaced)), func(hash string) bool {
		_, isDataset := v.Dataset(nil, hash)
		return !isDataset
	})
	// Erase the MLflow runs first. The command below removes the dataset IDs from the state, and the Raft log is
	// compacted only up to that command.
	if err := s.eraseOrDeferRuns(ctx, v, datasets, &found.Erase); err != nil {
		return false, err
	}
	if err := s.commitFound(ctx, v, &found); err != nil {
		return false, err
	}
	s.Log.Info("student data was erased", "files", len(found.Removed), "segments", len(found.Segments), "item_sums_subtracted", len(found.Sums),
		"model_versions", len(found.Learned), "students_done", len(found.Students), "waiting_for_jobs", len(found.Waiting))
	return true, nil
}
