package wire

import "cohort/dataplane"

// FeatureTable is a table of a feature set without its rows.
type FeatureTable struct {
	Name    string          `json:"name"`
	Keys    []string        `json:"keys"`
	Columns []FeatureColumn `json:"columns"`
	Rows    int64           `json:"rows"`
	Bytes   int64           `json:"bytes"`
}

// FeatureColumn is a column's name and type: string, int64 or float64.
type FeatureColumn struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// FeatureSetView is a feature set with the contents of its manifest.
type FeatureSetView struct {
	FeatureSet
	Code           int            `json:"code"` // version of the feature code
	Mask           string         `json:"mask"` // fingerprint of the mask key
	Events         int64          `json:"events"`
	Recent         int            `json:"recent"`
	GapSeconds     float64        `json:"gap_s"`
	Clock          bool           `json:"clock"`
	AbilitySD      float64        `json:"ability_sd"`
	DifficultyMean float64        `json:"difficulty_mean"`
	DifficultySD   float64        `json:"difficulty_sd"`
	FitStudents    int            `json:"fit_students"`
	FitIterations  int            `json:"fit_iterations"`
	FitConverged   bool           `json:"fit_converged"`
	Tables         []FeatureTable `json:"tables"`
}

// StudentFeatures are a student's feature rows at a cutoff time. At the feature set's own cutoff they are the stored
// rows; at any other cutoff they are computed from the student's events.
type StudentFeatures struct {
	Set     string         `json:"set"`
	Student string         `json:"student"` // masked student id
	Cut     int64          `json:"cut"`     // cutoff in microseconds; 0 includes all events
	Stored  bool           `json:"stored"`
	Tables  []FeatureRows  `json:"tables"`
	Events  []FeatureEvent `json:"events,omitempty"` // the last events before the cutoff, oldest first
}

// FeatureRows are rows of a feature table. A value is a string, an integer, or a float64 whose decimal form parses
// back to the same bits. Null means "not applicable".
type FeatureRows struct {
	Name    string   `json:"name"`
	Columns []string `json:"columns"`
	Rows    [][]any  `json:"rows"`
}

// NewFeatureRows converts a table for JSON encoding. NaN becomes null, because JSON has no NaN.
func NewFeatureRows(name string, t *dataplane.Table) FeatureRows {
	out := FeatureRows{Name: name, Rows: [][]any{}}
	for k := range t.Columns {
		out.Columns = append(out.Columns, t.Columns[k].Name)
	}
	for row := range t.Rows() {
		var values []any
		for k := range t.Columns {
			v := t.Columns[k].Value(row)
			if f, ok := v.(float64); ok && f != f {
				v = nil
			}
			values = append(values, v)
		}
		out.Rows = append(out.Rows, values)
	}
	return out
}

// FeatureEvent is an event of a student's history.
type FeatureEvent struct {
	Time      int64  `json:"time"` // Unix microseconds, or a sequence number if the data has no timestamps
	Item      string `json:"item"`
	Skill     string `json:"skill"`
	Correct   bool   `json:"correct"`
	ElapsedMS int64  `json:"elapsed_ms,omitempty"`
}

// FeatureDiff describes how feature set B differs from feature set A.
type FeatureDiff struct {
	A      FeatureSet         `json:"a"`
	B      FeatureSet         `json:"b"`
	Tables []FeatureTableDiff `json:"tables"`
}

// FeatureTableDiff compares a table in two feature sets, matching rows by key. Columns covers the rows that both sets
// have.
type FeatureTableDiff struct {
	Name    string              `json:"name"`
	Added   int64               `json:"added"`
	Removed int64               `json:"removed"`
	Changed int64               `json:"changed"`
	Same    int64               `json:"same"`
	Columns []FeatureColumnDiff `json:"columns"`
}

// FeatureColumnDiff describes how a column changed.
type FeatureColumnDiff struct {
	Name           string   `json:"name"`
	Only           string   `json:"only,omitempty"`            // "a" or "b" if only that set has the column
	Changed        int64    `json:"changed"`                   // rows whose values differ
	MeanDifference *float64 `json:"mean_difference,omitempty"` // mean of b − a over the changed rows that have a number in both sets
}
