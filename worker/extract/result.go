package extract

import (
	"encoding/json"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/worker/task"
)

// extractResult is a wire.DatasetResult that reports Read and Rejected even if they are 0.
type extractResult struct {
	wire.ImportResult
	Read     int64 `json:"read"` // rows read by this extraction, without those of earlier extractions
	Rejected int64 `json:"rejected"`
	Gap      int64 `json:"gap,omitempty"`    // see lake.Extraction.Gap
	Lost     int64 `json:"lost,omitempty"`   // answers of the job's previous dataset that this dataset lacks
	Stored   bool  `json:"stored,omitempty"` // the source was not read; the dataset was stored earlier
}

// summarizeExtraction returns the parts of a result that follow from an extraction's manifests. first is the first rejected row, or nil.
func summarizeExtraction(e *lake.Extraction, m *lake.Manifest, first *lake.Reject) extractResult {
	return extractResult{
		ImportResult: wire.ImportResult{
			ID: e.Dataset, Events: m.Events, Students: m.Students, Skills: len(m.Skills), Rows: e.Rows,
			LeftOut: slices.Concat(omittedFiles(e.Skipped), omittedRows(e.Dropped, e.Rejected, first), omittedAnswers(e.Omitted)),
		},
		Rejected: e.Rejected, Gap: e.Gap,
	}
}

// describeDrops returns the counts of skipped rows as a result has them.
func describeDrops(drops []table.Drop) (counts []wire.DroppedRows) {
	for _, d := range drops {
		counts = append(counts, wire.DroppedRows{Reason: d.Reason, Rows: d.Rows, At: d.At})
	}
	return counts
}

func (d extractResult) encode() (json.RawMessage, error) { return task.EncodeResult("dataset", d) }

// editResult changes the result of an extraction.
func editResult(r *wire.TaskResult, edit func(*extractResult)) (err error) {
	var result map[string]extractResult
	if err := json.Unmarshal(r.Result, &result); err != nil {
		return fmt.Errorf("decode result: %w", err)
	}
	d := result["dataset"]
	edit(&d)
	r.Result, err = d.encode()
	return err
}

func addWarnings(r *wire.TaskResult, warnings ...string) error {
	return editResult(r, func(d *extractResult) { d.Warnings = append(d.Warnings, warnings...) })
}
