package lake

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cohort/dataplane"
)

// FeatureSet is the manifest of a set of feature tables. The hash of its JSON is its ID. One binary gives the same
// dataset, settings and cut the same ID. A release with another compressor may give them another ID.
type FeatureSet struct {
	Version  int             `json:"version"`
	Code     int             `json:"code"` // version of the code that computed the features
	Dataset  string          `json:"dataset"`
	Mask     string          `json:"mask"`    // fingerprint of the mask key
	Sources  []string        `json:"sources"` // hashes of the dataset's parts
	Settings FeatureSettings `json:"settings"`
	Cut      int64           `json:"cut"`      // events at or after this time, in microseconds, are ignored; 0 means no limit
	Events   int64           `json:"events"`   // number of events used
	Students int64           `json:"students"` // number of students with at least one event used
	Fit      ItemFit         `json:"fit"`      // how the item difficulties were fitted
	Tables   []FeatureTable  `json:"tables"`
}

// FeatureSettings has the settings that features depend on, besides the dataset and the cut.
type FeatureSettings struct {
	Recent int    `json:"recent"`
	Gap    int64  `json:"gap_us"`
	Clock  bool   `json:"clock"`           // true if event times are real dates, and not only an order
	Folds  string `json:"folds,omitempty"` // hash of a fold table
	// Test and Valid select the test and validation students. With Folds they are fold numbers; otherwise they are
	// fractions of the students, selected by a seeded hash. Item difficulties are fitted on the remaining students.
	Test  float64 `json:"test"`
	Valid float64 `json:"valid"`
	Seed  uint32  `json:"seed"`
}

// ItemFit describes how the item difficulties were fitted.
type ItemFit struct {
	Students       int     `json:"students"`
	Items          int     `json:"items"`
	Answers        int     `json:"answers"`
	AbilitySD      float64 `json:"ability_sd"`
	DifficultyMean float64 `json:"difficulty_mean"`
	DifficultySD   float64 `json:"difficulty_sd"`
	Iterations     int     `json:"iterations"`
	Converged      bool    `json:"converged"`
}

// FeatureTable is a table of a feature set. Its rows are sorted by Keys. If the first key is the
// student, the table has dataplane.Parts parts, and a student's rows are in the same part as in the
// dataset. Otherwise it has one part.
type FeatureTable struct {
	Name    string        `json:"name"`
	Keys    []string      `json:"keys"` // names of the key columns, which come first in Columns
	Columns []TableColumn `json:"columns"`
	Rows    int64         `json:"rows"`
	Parts   []TablePart   `json:"parts"`
}

// student is the name of the key column of tables that are partitioned by student.
const student = "student"

// ByStudent reports whether the table is partitioned by student.
func (t *FeatureTable) ByStudent() bool { return len(t.Keys) > 0 && t.Keys[0] == student }

// NewTable adds an empty table that has the same columns as t, and returns it. The pointer is valid until the next call
// to NewTable.
func (s *FeatureSet) NewTable(name string, keys []string, t *dataplane.Table) *FeatureTable {
	s.Tables = append(s.Tables, FeatureTable{Name: name, Keys: keys, Columns: columnsOf(t)})
	return &s.Tables[len(s.Tables)-1]
}

// Table returns the table with the given name, or nil if there is none.
func (s *FeatureSet) Table(name string) *FeatureTable {
	k := slices.IndexFunc(s.Tables, func(t FeatureTable) bool { return t.Name == name })
	if k < 0 {
		return nil
	}
	return &s.Tables[k]
}

// Write stores rows as the next part of the table.
func (t *FeatureTable) Write(ctx context.Context, b Blobs, rows *dataplane.Table) error {
	p, err := t.WritePart(ctx, b, len(t.Parts), rows)
	if err == nil {
		t.Keep(p)
	}
	return err
}

// WritePart stores the rows of part k, without appending the part to the table. It may be called concurrently.
func (t *FeatureTable) WritePart(ctx context.Context, b Blobs, k int, rows *dataplane.Table) (TablePart, error) {
	if !rows.SameColumns(emptyTable(t.Columns)) {
		return TablePart{}, fmt.Errorf("table %s: the columns of part %d differ from the table's columns", t.Name, k)
	}
	p, err := writeTable(ctx, b, rows)
	if err != nil {
		return p, fmt.Errorf("table %s, part %d: %w", t.Name, k, err)
	}
	return p, nil
}

// Keep appends p to the table's parts. Unlike Write, it stores nothing, because p's blob already exists.
func (t *FeatureTable) Keep(p TablePart) {
	t.Parts = append(t.Parts, p)
	t.Rows += p.Rows
}

// Read returns all rows of part k.
func (t *FeatureTable) Read(ctx context.Context, b Blobs, k int) (*dataplane.Table, error) {
	all := emptyTable(t.Columns)
	err := t.visit(ctx, b, k, func(piece *dataplane.Table) error {
		all.Append(piece, 0, piece.Rows())
		return nil
	})
	return all, err
}

// Scan calls visit with all rows of the table, a few thousand at a time.
func (t *FeatureTable) Scan(ctx context.Context, b Blobs, visit func(*dataplane.Table) error) error {
	for k := range t.Parts {
		if err := t.visit(ctx, b, k, visit); err != nil {
			return err
		}
	}
	return nil
}

func (t *FeatureTable) visit(ctx context.Context, b Blobs, k int, visit func(*dataplane.Table) error) error {
	if err := readTable(ctx, b, t.Columns, t.Parts[k], visit); err != nil {
		return fmt.Errorf("table %s, part %d: %w", t.Name, k, err)
	}
	return nil
}

// WriteFeatures checks and stores the manifest of a feature set, and returns its ID.
func WriteFeatures(ctx context.Context, b Blobs, s *FeatureSet) (id string, err error) {
	s.Version = manifestVersion
	if err := s.check(); err != nil {
		return "", err
	}
	return writeJSON(ctx, b, s)
}

// ReadFeatureSet reads the manifest of a feature set by its ID.
func ReadFeatureSet(ctx context.Context, b Blobs, id string) (*FeatureSet, error) {
	s, err := readJSON(ctx, b, "feature set", id, func(s *FeatureSet) int { return s.Version })
	if err != nil {
		return nil, err
	}
	if err := s.check(); err != nil {
		return nil, fmt.Errorf("feature set %s: %w: %w", id, ErrCorrupt, err)
	}
	return s, nil
}

// check returns an error if a table does not have the parts and keys that readers rely on.
func (s *FeatureSet) check() error {
	for _, t := range s.Tables {
		parts := 1
		if t.ByStudent() {
			parts = dataplane.Parts
		}
		if len(t.Parts) != parts {
			return fmt.Errorf("table %s has %d parts; expected %d", t.Name, len(t.Parts), parts)
		}
		if len(t.Keys) == 0 || len(t.Keys) > len(t.Columns) {
			return fmt.Errorf("table %s has an invalid number of key columns: %d of %d columns", t.Name, len(t.Keys), len(t.Columns))
		}
		for k, name := range t.Keys {
			if c := t.Columns[k]; c.Name != name || c.Type != dataplane.KindText {
				return fmt.Errorf("table %s: column %d must be the text key column %s", t.Name, k, name)
			}
		}
	}
	return nil
}

// errPastRequestedRows stops a scan of sorted rows once it is past the requested rows.
var errPastRequestedRows = errors.New("the scan is already beyond the requested rows")

// StudentRows has a student's rows of one table.
type StudentRows struct {
	Name string
	Rows *dataplane.Table
}

// FeaturesOf returns a student's rows of all tables that are partitioned by student. It reads one
// part of each table. For an unknown student, the tables are empty.
func FeaturesOf(ctx context.Context, b Blobs, s *FeatureSet, id string) ([]StudentRows, error) {
	var found []StudentRows
	for k := range s.Tables {
		t := &s.Tables[k]
		if !t.ByStudent() {
			continue
		}
		rows := emptyTable(t.Columns)
		err := t.visit(ctx, b, dataplane.StudentShard(id, dataplane.Parts), func(piece *dataplane.Table) error {
			ids := piece.Columns[0].Texts
			from, _ := slices.BinarySearch(ids, id)
			to := from
			for to < len(ids) && ids[to] == id {
				to++
			}
			rows.Append(piece, from, to)
			if to < len(ids) {
				return errPastRequestedRows
			}
			return nil
		})
		if err != nil && !errors.Is(err, errPastRequestedRows) {
			return nil, err
		}
		found = append(found, StudentRows{t.Name, rows})
	}
	return found, nil
}

// ReadStudent calls visit for each event of a student, in canonical order. It reads one part of the
// dataset, up to the student's last event.
func (m *Manifest) ReadStudent(ctx context.Context, b Blobs, id string, visit func(dataplane.Event) error) error {
	return m.ReadStudents(ctx, b, []string{id}, visit)
}

// ReadStudents is like ReadStudent for several students. ids must be sorted, and must all belong to the same part.
func (m *Manifest) ReadStudents(ctx context.Context, b Blobs, ids []string, visit func(dataplane.Event) error) error {
	err := m.ReadPart(ctx, b, dataplane.StudentShard(ids[0], dataplane.Parts), func(e dataplane.Event) error {
		for e.Student > ids[0] {
			ids = ids[1:]
			if len(ids) == 0 {
				return errPastRequestedRows
			}
		}
		if e.Student < ids[0] {
			return nil
		}
		return visit(e)
	})
	if errors.Is(err, errPastRequestedRows) {
		return nil
	}
	return err
}
