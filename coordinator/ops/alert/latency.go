package alert

import (
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// A model is slow if it has exceeded its latency threshold in most intervals of slowWindow, and these intervals had minSlowRequests.
// With fewer requests, a single slow request decides an interval's p99 latency.
const (
	slowWindow      = 5 * time.Minute
	minSlowRequests = 1000
)

// findSlowModel adds a problem if a deployment exceeds its latency threshold, whichever version or worker is the cause.
func findSlowModel(in Input, d *wire.Deployment, add func(string, problem)) {
	p := problem{
		key: d.Model + "/latency", labels: map[string]string{"model": d.Model},
		text: fmt.Sprintf("model %s has exceeded its p99 latency threshold of %g ms for most of the last five minutes", d.Model, d.Spec.P99MS),
		todo: fmt.Sprintf(`See "cohort deploy status %s". Check the workers' load, add replicas, or roll back`, d.Model),
	}
	if isSlow(in.Facts.Traffic[d.Model], d.Spec.P99MS, isReported(in.View, p)) {
		add(jobfile.WhenDegraded, p)
	}
}

// isSlow judges a model's traffic. A new leader has a short history, so it assumes that a reported problem has lasted until then.
func isSlow(h wire.TrafficHistory, thresholdMS float64, isReported bool) bool {
	if h.Interval == 0 || thresholdMS == 0 {
		return false
	}
	intervals := int(slowWindow.Milliseconds() / h.Interval)
	recent := h.Points[max(0, len(h.Points)-intervals):]
	slow := 0
	requests := int64(0)
	for _, point := range recent {
		if point.P99MS > thresholdMS {
			slow++
			requests += point.Requests
		}
	}
	if unknown := intervals - len(recent); isReported && unknown > 0 {
		return 2*(slow+unknown) > intervals
	}
	return 2*slow > intervals && requests >= minSlowRequests
}

// isReported reports whether an open incident covers a problem.
func isReported(v View, p problem) bool {
	subject := subjectsOf([]problem{p})[0]
	return slices.ContainsFunc(v.OpenAlerts(nil), func(a *wire.Alert) bool { return slices.Contains(a.Subjects, subject) })
}
