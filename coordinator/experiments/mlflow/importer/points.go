package importer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"hash"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/experiments/mlflow/tracking"
)

const (
	historyPage = 25_000 // the page size that MLflow's client uses
	pointsBatch = 1000   // the cluster's limit on points per request
)

type sourcePoint struct {
	Key     string         `json:"key"`
	Value   tracking.Float `json:"value"`
	Time    integer        `json:"timestamp"`
	Step    integer        `json:"step"`
	Run     string         `json:"run_id"`
	Dataset string         `json:"dataset_name"`
	Digest  string         `json:"dataset_digest"`
}

// convertPoints converts metric points. model is the ID of their logged model, or empty for the points of a run.
func convertPoints(all []sourcePoint, model string) []tracking.Point {
	points := make([]tracking.Point, len(all))
	for k, p := range all {
		points[k] = (tracking.Point{Key: p.Key, Value: p.Value, Time: int64(p.Time), Step: int64(p.Step)})
		if model != "" {
			points[k].Of = &tracking.Of{Model: model, Run: p.Run, Dataset: p.Dataset, Digest: p.Digest}
		}
	}
	return points
}

// readHistories returns the full history of each metric of a run. latest is used only for the metrics' keys.
func (im *Importer) readHistories(ctx context.Context, run string, latest []sourcePoint) (points []tracking.Point, err error) {
	for _, metric := range latest {
		history, err := readAll[sourcePoint](ctx, im, http.MethodGet, trackingAPI+"metrics/get-history", "metrics",
			fields{"run_id": run, "metric_key": metric.Key, "max_results": historyPage})
		if err != nil {
			return nil, fmt.Errorf("read the history of %q: %w", metric.Key, err)
		}
		points = append(points, convertPoints(history, "")...)
	}
	return points, nil
}

// prefixHash is a running hash of the first count points of a list.
type prefixHash struct {
	count int
	sum   hash.Hash
}

// extend adds points to the hash, and returns the new stamp, "COUNT:HASH".
func (p *prefixHash) extend(points []tracking.Point) string {
	for _, each := range points {
		_, _ = fmt.Fprintf(p.sum, "%q %v %d %d %v\n", each.Key, each.Value, each.Time, each.Step, each.Of) // never fails
	}
	p.count += len(points)
	return fmt.Sprintf("%d:%x", p.count, p.sum.Sum(nil)[:16])
}

// copyPoints sends the points that the cluster does not have yet. stamp holds the count and the hash of the points that
// were already imported. If those points have changed on the source, it sends all points, and the cluster drops the
// duplicates.
func (im *Importer) copyPoints(ctx context.Context, o owner, stamp string) error {
	points, err := o.points()
	if err != nil {
		return err
	}
	slices.SortStableFunc(points, func(a, b tracking.Point) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Step, b.Step), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value))
	})
	sent := prefixHash{sum: sha256.New()}
	digits, _, _ := strings.Cut(stamp, ":")
	if count, err := strconv.Atoi(digits); err == nil && count >= 0 && count <= len(points) && sent.extend(points[:count]) != stamp {
		sent = prefixHash{sum: sha256.New()}
	}
	for batch := range slices.Chunk(points[sent.count:], pointsBatch) {
		if err := im.write(ctx, "points", fields{"owner": o.key, "stamp": sent.extend(batch), "points": batch}, &struct{}{}); err != nil {
			return err
		}
		im.locked(func() { im.summary.Points += int64(len(batch)) })
	}
	return nil
}
