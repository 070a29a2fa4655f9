package mlflow

import (
	"cmp"
	"math"
	"slices"

	"cohort/coordinator/experiments/mlflow/tracking"
)

// A response has about curveBudget points, divided evenly among the metrics. Each metric's share is clamped to the
// range from minCurvePoints to maxCurvePoints.
const (
	curveBudget    = 50_000
	minCurvePoints = 30
	maxCurvePoints = 600
)

// curve is the downsampled history of a metric. Count and NonFinite cover the whole history.
type curve struct {
	Key       string           `json:"key"`
	Count     int              `json:"count"`
	Stepless  bool             `json:"stepless,omitempty"` // all points have the same step, so X holds their positions, starting at 1
	X         []int64          `json:"x"`
	Values    []tracking.Float `json:"values"`
	NonFinite []nonFinite      `json:"non_finite,omitempty"`
}

// nonFinite counts the points of a metric whose value is NaN, or one of the infinities.
type nonFinite struct {
	Value tracking.Float `json:"value"`
	Count int            `json:"count"`
	First int64          `json:"first"` // x of the first such point
}

// getCurves returns the curves of all metrics of a run. The web UI uses this call, which is not part of MLflow's
// protocol. MLflow's own calls return one metric each, so the run's points would be decoded once per metric.
func (s *server) getCurves(q *request) (any, error) {
	points, err := s.readHistory(q.http.Context(), q.view, q.RunID, "")
	if err != nil {
		return nil, err
	}
	restoreInfinities(points)
	slices.SortStableFunc(points, func(a, b tracking.Point) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Step, b.Step)) })
	var histories [][]tracking.Point
	for start, k := 0, 1; k <= len(points); k++ {
		if k == len(points) || points[k].Key != points[start].Key {
			histories = append(histories, points[start:k])
			start = k
		}
	}
	limit := min(max(curveBudget/max(len(histories), 1), minCurvePoints), maxCurvePoints)
	return listReply("curves", mapEach(histories, func(h []tracking.Point) curve { return newCurve(h, limit) }), ""), nil
}

// restoreInfinities converts ±math.MaxFloat64 back to ±Inf. The store clamps infinite values when they are logged, as
// MLflow's server does.
func restoreInfinities(points []tracking.Point) {
	for k, p := range points {
		if v := float64(p.Value); math.Abs(v) == math.MaxFloat64 {
			points[k].Value = tracking.Float(math.Copysign(math.Inf(1), v))
		}
	}
}

// isStepless reports whether all points of a history have the same step. The history is sorted by step and not empty.
func isStepless(history []tracking.Point) bool {
	return history[0].Step == history[len(history)-1].Step
}

// newCurve summarizes the history of one metric, which is sorted by step and not empty.
func newCurve(history []tracking.Point, limit int) curve {
	c := curve{Key: history[0].Key, Count: len(history), Stepless: isStepless(history)}
	xOf := func(k int) int64 {
		if c.Stepless {
			return int64(k + 1)
		}
		return history[k].Step
	}
	for _, k := range downsampleHistory(history, limit) {
		c.X = append(c.X, xOf(k))
		c.Values = append(c.Values, history[k].Value)
	}
	for k, p := range history {
		if isFinite(p.Value) {
			continue
		}
		at := slices.IndexFunc(c.NonFinite, func(n nonFinite) bool { return cmp.Compare(n.Value, p.Value) == 0 }) // unlike ==, cmp.Compare treats two NaNs as equal
		if at < 0 {
			at, c.NonFinite = len(c.NonFinite), append(c.NonFinite, nonFinite{Value: p.Value, First: xOf(k)})
		}
		c.NonFinite[at].Count++
	}
	return c
}

// downsampleHistory returns the sorted indexes of at most limit points. It keeps the last point and, if it can, the first. It
// also divides the history into buckets and keeps the extremes of each bucket, so that spikes stay visible.
func downsampleHistory(history []tracking.Point, limit int) []int {
	const ends, perBucket = 2, 3
	n := len(history)
	if limit < ends {
		return []int{n - 1}
	}
	buckets := n
	if n > limit {
		buckets = (limit - ends) / perBucket
	}
	kept := []int{0, n - 1}
	for b := range buckets {
		kept = appendExtremes(kept, history, b*n/buckets, (b+1)*n/buckets)
	}
	slices.Sort(kept)
	return slices.Compact(kept)
}

// appendExtremes appends the indexes of the minimum, the maximum and the first non-finite point of history[start:end].
func appendExtremes(kept []int, history []tracking.Point, start, end int) []int {
	low := -1
	high := -1
	invalid := -1
	for k := start; k < end; k++ {
		switch v := history[k].Value; {
		case !isFinite(v):
			if invalid < 0 {
				invalid = k
			}
		case low < 0:
			low, high = k, k
		case v < history[low].Value:
			low = k
		case v > history[high].Value:
			high = k
		}
	}
	if low >= 0 {
		kept = append(kept, low, high)
	}
	if invalid >= 0 {
		kept = append(kept, invalid)
	}
	return kept
}

func isFinite(v tracking.Float) bool { return !math.IsNaN(float64(v)) && !math.IsInf(float64(v), 0) }
