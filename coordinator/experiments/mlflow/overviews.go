package mlflow

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"

	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
)

// The calls in this file return data for many runs at once. MLflow's own web UI uses them, as do scripts that imitate
// it.

const (
	maxCompared    = 100    // runs or experiments per call
	maxBulkPoints  = 25_000 // points across all runs
	maxSampled     = 2500   // points per run
	maxDatasetRows = 1000
)

type pointOfRun struct {
	tracking.Point
	Run string `json:"run_id"`
	// Position is the place of a sampled point in a history whose points all have the same step, starting at 1. It is not part
	// of MLflow's protocol.
	Position int `json:"position,omitempty"`
}

// parseCount returns the max_results parameter of a query. limit is both its maximum and its default.
func parseCount(query url.Values, limit int) (int, error) {
	n, err := strconv.Atoi(cmp.Or(query.Get("max_results"), strconv.Itoa(limit)))
	if err != nil || n < 1 || n > limit {
		return 0, service.Invalid("max_results must be between 1 and %d", limit)
	}
	return n, nil
}

// replyHistories responds with the points that pick selects from each run's history, up to limit points in total.
func (s *server) replyHistories(q *request, ids []string, limit int, pick func([]tracking.Point) []pointOfRun) (any, error) {
	var all []pointOfRun
	for _, id := range ids {
		points, err := s.readHistory(q.http.Context(), q.view, id, q.MetricKey)
		if err != nil {
			return nil, err
		}
		picked := pick(points)
		for _, p := range picked[:min(len(picked), limit-len(all))] {
			p.Run = id
			all = append(all, p)
		}
	}
	return listReply("metrics", all, ""), nil
}

func (s *server) getHistories(q *request) (any, error) {
	query := q.http.URL.Query()
	ids := slices.Compact(slices.Sorted(slices.Values(query["run_id"])))
	limit, err := parseCount(query, maxBulkPoints)
	switch {
	case len(ids) == 0:
		return nil, service.Invalid("GetMetricHistoryBulk request must specify at least one run_id.")
	case len(query["run_id"]) > maxCompared:
		return nil, service.Invalid("GetMetricHistoryBulk request cannot specify more than %d run_ids.", maxCompared)
	case q.MetricKey == "":
		return nil, service.Invalid("GetMetricHistoryBulk request must specify a metric_key.")
	case err != nil:
		return nil, err
	}
	return s.replyHistories(q, ids, limit, func(all []tracking.Point) []pointOfRun {
		return mapEach(all, func(p tracking.Point) pointOfRun { return pointOfRun{Point: p} })
	})
}

// parseSteps returns a function that reports whether a point is outside the steps that a query asks for.
func parseSteps(query url.Values) (isOutside func(tracking.Point) bool, err error) {
	first, badFirst := strconv.ParseInt(query.Get("start_step"), 10, 64)
	last, badLast := strconv.ParseInt(query.Get("end_step"), 10, 64)
	switch {
	case !query.Has("start_step") && !query.Has("end_step"):
		return func(tracking.Point) bool { return false }, nil
	case badFirst != nil || badLast != nil:
		return nil, service.Invalid("If either start step or end step are specified, both must be specified. Both must be integers.")
	case first > last:
		return nil, service.Invalid("end_step must be greater than start_step. Got end_step=%d and start_step=%d.", last, first)
	}
	return func(p tracking.Point) bool { return p.Step < first || p.Step > last }, nil
}

// sampleHistories responds with a sample of each run's points.
func (s *server) sampleHistories(q *request) (any, error) {
	query := q.http.URL.Query()
	ids := query["run_ids"]
	if len(ids) > maxCompared {
		return nil, service.Invalid("GetMetricHistoryBulkInterval request must specify at most %d run_ids.", maxCompared)
	}
	limit, badCount := parseCount(query, maxSampled)
	isOutside, badSteps := parseSteps(query)
	if err := cmp.Or(checkGiven("run_ids", query.Get("run_ids")), checkGiven("metric_key", q.MetricKey), badCount, badSteps); err != nil {
		return nil, err
	}
	return s.replyHistories(q, ids, maxCompared*limit, func(all []tracking.Point) []pointOfRun {
		all = slices.DeleteFunc(all, isOutside)
		slices.SortStableFunc(all, func(a, b tracking.Point) int { return cmp.Compare(a.Step, b.Step) })
		return samplePoints(all, limit)
	})
}

// samplePoints returns at most limit points of a history that is sorted by step. See downsampleHistory for the choice.
func samplePoints(history []tracking.Point, limit int) []pointOfRun {
	if len(history) == 0 {
		return nil
	}
	logged := slices.Clone(history) // the response keeps the clamped infinities, as MLflow's server does
	restoreInfinities(logged)
	kept := downsampleHistory(logged, limit)
	needsPositions := len(kept) < len(history) && isStepless(history)
	return mapEach(kept, func(k int) pointOfRun {
		p := pointOfRun{Point: history[k]}
		if needsPositions {
			p.Position = k + 1
		}
		return p
	})
}

type datasetSummary struct {
	Experiment string `json:"experiment_id"`
	Name       string `json:"name"`
	Digest     string `json:"digest"`
	Context    string `json:"context,omitempty"`
}

// searchDatasets lists the datasets logged by the runs of the given experiments.
func (s *server) searchDatasets(q *request) (any, error) {
	switch n := len(q.ExperimentIDs); {
	case n == 0:
		return nil, service.Invalid("SearchDatasets request must specify at least one experiment_id.")
	case n > maxCompared:
		return nil, service.Invalid("SearchDatasets request cannot specify more than %d experiment_ids.", maxCompared)
	}
	runs, err := s.listRuns(q)
	var all []datasetSummary
	for _, record := range runs {
		r := runOf(record)
		for _, in := range r.Datasets {
			all = append(all, datasetSummary{r.Experiment, in.Dataset.Name, in.Dataset.Digest, in.Tags.Get(tracking.ContextTag)})
		}
	}
	slices.SortFunc(all, func(a, b datasetSummary) int {
		return cmp.Or(cmp.Compare(a.Experiment, b.Experiment), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Digest, b.Digest), cmp.Compare(a.Context, b.Context))
	})
	all, _ = cutPage(slices.Compact(all), 0, maxDatasetRows)
	return listReply("dataset_summaries", all, ""), err
}
