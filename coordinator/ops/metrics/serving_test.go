package metrics_test

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"cohort/coordinator/ops/metrics"
	"cohort/coordinator/wire"
)

// Metrics of real deployments are tested in package cli.
func TestCollector_ExportsAttemptLogMetrics(t *testing.T) {
	t.Parallel()
	c := busy(t)
	c.must(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{
		{ID: "a", Student: "s", Skill: "k"}, {ID: "b", Student: "s", Skill: "k"}, {ID: "c", Student: "s", Skill: "k"},
	}})
	c.must(wire.CmdSealAttempts, wire.SealAttempts{Segment: wire.AttemptSegment{First: 1, Last: 2, Hash: strings.Repeat("ab", 32), Bytes: 70}})
	want := `
# HELP cohort_attempt_log_attempts_total Number of attempts in the attempt log.
# TYPE cohort_attempt_log_attempts_total counter
cohort_attempt_log_attempts_total 3
# HELP cohort_attempt_log_sealed_bytes Total size of the attempt log's sealed segments.
# TYPE cohort_attempt_log_sealed_bytes gauge
cohort_attempt_log_sealed_bytes 70
# HELP cohort_attempt_log_unsealed Number of attempts that have not yet been sealed into a segment.
# TYPE cohort_attempt_log_unsealed gauge
cohort_attempt_log_unsealed 1
`
	err := testutil.CollectAndCompare(metrics.New(c.source(true)), strings.NewReader(want),
		"cohort_attempt_log_attempts_total", "cohort_attempt_log_sealed_bytes", "cohort_attempt_log_unsealed")
	if err != nil {
		t.Error(err)
	}
}
