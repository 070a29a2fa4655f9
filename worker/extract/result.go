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

// importResult is the result of an import, as JSON.
type importResult struct {
	ID       string       `json:"id"`
	Events   int64        `json:"events"`
	Students int64        `json:"students"`
	Skills   int          `json:"skills"`
	Rows     int64        `json:"rows"`
	Dropped  []table.Drop `json:"dropped,omitempty"` // counts of the rows that were skipped, by reason

	ReadAs []string `json:"read_as,omitempty"` // the detected formats of the file
	From   string   `json:"from,omitempty"`    // time of the first event; empty if times only give an order
	To     string   `json:"to,omitempty"`      // time of the last event
	// Answers can be less than Events, because an answer has an event for each of its skills.
	Answers int64   `json:"answers,omitempty"`
	Right   float64 `json:"right,omitempty"` // fraction of the answers that are correct
	// Corrected counts the answers whose skills, outcome, item or student a newer record has changed in this run.
	Corrected int64 `json:"corrected,omitempty"`

	LeftOut  []wire.LeftOut `json:"left_out,omitempty"` // the files, rows and events that were omitted from the dataset
	Warnings []string       `json:"warnings,omitempty"`
}

// extractResult is the result of an extraction, as JSON.
type extractResult struct {
	importResult
	Read     int64 `json:"read"` // rows read by this extraction, without those of earlier extractions
	Rejected int64 `json:"rejected"`
	Gap      int64 `json:"gap,omitempty"`    // see lake.Extraction.Gap
	Lost     int64 `json:"lost,omitempty"`   // answers of the job's previous dataset that this dataset lacks
	Stored   bool  `json:"stored,omitempty"` // the source was not read; the dataset was stored earlier
}

// summarizeExtraction returns the parts of a result that follow from an extraction's manifests. first is the first rejected row, or nil.
func summarizeExtraction(e *lake.Extraction, m *lake.Manifest, first *lake.Reject) extractResult {
	return extractResult{
		importResult: importResult{
			ID: e.Dataset, Events: m.Events, Students: m.Students, Skills: len(m.Skills), Rows: e.Rows,
			LeftOut: slices.Concat(omittedFiles(e.Skipped), omittedRows(e.Dropped, e.Rejected, first), omittedAnswers(e.Omitted)),
		},
		Rejected: e.Rejected, Gap: e.Gap,
	}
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
