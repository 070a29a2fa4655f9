package extract

import (
	"context"
	"maps"

	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
)

// addsUsableRows returns the value of lake.Extraction.AddsUsableRows for a new extraction. A run that adds no row, such as a retry,
// keeps the value of its base.
func addsUsableRows(ctx context.Context, c *config, e *lake.Extraction) (bool, error) {
	if c.start.base == "" {
		return false, nil
	}
	base, err := lake.ReadExtraction(ctx, c.env.Blobs, c.start.base)
	if err != nil {
		return false, err
	}
	growth := quality.MeasureRowGrowth(base, e, quality.Bounds{})
	if growth == (quality.RowGrowth{}) {
		return base.AddsUsableRows, nil
	}
	return growth.Usable > max(growth.Unusable, 0), nil
}

// addDayCounts returns the sum of two values of lake.Extraction.UnusableByDay, and changes neither.
func addDayCounts(earlier, added map[int64]int64) map[int64]int64 {
	if earlier == nil {
		return added
	}
	sum := maps.Clone(earlier)
	for day, rows := range added {
		sum[day] += rows
	}
	return sum
}
