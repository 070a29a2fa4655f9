package evaluate

import (
	"context"
	"encoding/json"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/metric"
)

// storeReport stores the evaluation together with both models' curves.
func (c *comparison) storeReport(ctx context.Context, e *wire.Evaluation, studentGroups []wire.StudentGroup) error {
	p, out := c.paired, wire.EvaluationReport{Evaluation: e}
	out.StudentGroups = studentGroups
	out.Calibration.Candidate = calibrationTable(p.Candidate, p.Right)
	out.Calibration.Baseline = calibrationTable(p.Baseline, p.Right)
	if c.a.Stage.CodeVersion() >= curves {
		out.ROC = &wire.ROCCurves{Candidate: rocCurve(p.Candidate, p.Right), Baseline: rocCurve(p.Baseline, p.Right)}
		out.Skills, out.SkillsLeftOut = c.measureSkills()
	}
	if c.a.Stage.CodeVersion() >= groups {
		out.Groups = c.measureGroups()
	}
	text, err := json.Marshal(out)
	if err != nil {
		return fmt.Errorf("encode evaluation: %w", err)
	}
	if e.Report, err = lake.Write(ctx, c.env.Blobs, text); err != nil {
		return fmt.Errorf("store evaluation: %w", err)
	}
	return nil
}

func calibrationTable(z []float32, right []uint8) []wire.CalibrationBin {
	bins := metric.Calibration(z, right)
	table := make([]wire.CalibrationBin, len(bins))
	for k, b := range bins {
		table[k] = wire.CalibrationBin(b)
	}
	return table
}

func rocCurve(z []float32, right []uint8) []wire.ROCPoint {
	points := metric.ROC(z, right)
	curve := make([]wire.ROCPoint, len(points))
	for k, p := range points {
		curve[k] = wire.ROCPoint(p)
	}
	return curve
}
