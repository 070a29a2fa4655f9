// Package tracking stores the data that MLflow clients log: experiments, runs, logged models and
// artifact names. It is the state machine of a journal (package journal) and does not depend on
// HTTP.
package tracking

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"cohort/coordinator/experiments/journal"
	"cohort/coordinator/wire"
)

// Store holds all records. The records are shared, so callers must not modify them.
type Store struct {
	experiments map[string]*Experiment
	lastID      counter
	runs        map[string]*Run
	// runsOf lists each experiment's runs in insertion order, which roughly matches their order in memory. Iterating
	// over a map instead would make a search spend most of its time on cache misses.
	runsOf     map[string][]*Run
	runIndexes map[string]int // index of each run in runsOf
	models     map[string]*Model
	dirs       map[string]map[string]*File // directory path → entry name → file, or nil for a subdirectory
	held       map[string]*Held
	erased     erasedSet
	gone       map[string]bool // ids of erased runs and models

	origins     map[string]map[string]*Origin // by owner and part
	importedIDs map[string]bool               // IDs of imported experiments, including purged experiments
}

// New returns a store that contains only the default experiment.
func New() *Store {
	s := &Store{
		experiments: map[string]*Experiment{}, runs: map[string]*Run{}, runsOf: map[string][]*Run{}, runIndexes: map[string]int{},
		models: map[string]*Model{}, dirs: map[string]map[string]*File{}, held: map[string]*Held{}, erased: erasedSet{}, gone: map[string]bool{},
		origins: map[string]map[string]*Origin{}, importedIDs: map[string]bool{},
	}
	s.Load(&Experiment{ID: DefaultExperiment, Name: "Default", Location: Scheme + DefaultExperiment})
	return s
}

// record is a value that the journal stores. Its JSON is a persistent format.
type record interface {
	journal.Record
	key() string
	addTo(s *Store) // replaces any record with the same key
}

// Load implements journal.Machine.
func (s *Store) Load(r journal.Record) { r.(record).addTo(s) }

// Decode implements journal.Machine.
func (*Store) Decode(key string, data []byte) (journal.Record, error) {
	kind, _, _ := strings.Cut(key, "/")
	var r record
	switch kind {
	case "experiment":
		r = &Experiment{}
	case "counter":
		r = &counter{}
	case "run":
		r = &Run{}
	case "model":
		r = &Model{}
	case "file":
		r = &File{}
	case "held":
		r = &Held{}
	case "gone":
		r = &erasedOwner{}
	case "erased":
		r = &erasedDataset{}
	case "origin":
		r = &Origin{}
	default:
		return nil, fmt.Errorf("unknown record kind %q", kind)
	}
	if err := json.Unmarshal(data, r); err != nil {
		return nil, fmt.Errorf("decode a record of kind %s: %w", kind, err)
	}
	if run, ok := r.(*Run); ok {
		internStrings(run.Metrics, run.Params, run.Tags)
	}
	return r, nil
}

func encodeRecord(r record, blobs ...string) ([]byte, []string, error) {
	data, err := json.Marshal(r)
	return data, blobs, err
}

// Change is a journal entry. Exactly one of its pointers is set. Its JSON is a persistent format. Its effect on records
// may change only with a new feature level, because a different release may replay it.
type Change struct {
	Time int64 `json:"time"` // the leader's clock, Unix milliseconds

	CreateExperiment *Experiment     `json:"create_experiment,omitempty"` // the ID is assigned when the change is applied
	EditExperiment   *EditExperiment `json:"edit_experiment,omitempty"`
	CreateRun        *Run            `json:"create_run,omitempty"`
	EditRun          *EditRun        `json:"edit_run,omitempty"`
	CreateModel      *Model          `json:"create_model,omitempty"`
	EditModel        *EditModel      `json:"edit_model,omitempty"`
	PutFile          *File           `json:"put_file,omitempty"`
	DeleteFiles      *string         `json:"delete_files,omitempty"` // the path of a file or directory
	Purge            *Purge          `json:"purge,omitempty"`

	Import       *Import     `json:"import,omitempty"`
	ImportPoints *Origin     `json:"import_points,omitempty"`
	ImportFile   *ImportFile `json:"import_file,omitempty"`
	PutOrigin    *Origin     `json:"put_origin,omitempty"`

	Points []Point `json:"-"` // used by EditRun and ImportPoints
}

// Entry returns the change as a line of JSON, followed by its points.
func (c Change) Entry() (wire.JournalEntry, error) {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(c); err != nil {
		return wire.JournalEntry{}, fmt.Errorf("encode a change: %w", err)
	}
	e := wire.JournalEntry{Data: line.Bytes()}
	for _, p := range c.Points {
		e.Data = p.appendTo(e.Data)
	}
	if c.PutFile != nil {
		e.Blobs = c.PutFile.blobs()
	}
	if c.ImportFile != nil {
		e.Blobs = c.ImportFile.blobs()
	}
	return e, nil
}

// tx executes one change.
type tx struct {
	*Store
	changes *journal.Changes
	now     int64
}

// put stores a record, and appends the encoded metric points in series to its history.
func (t *tx) put(r record, series ...byte) {
	r.addTo(t.Store)
	t.changes.Put(r.key(), r, series)
}

// Apply implements journal.Machine. The result is the record that was created or changed, an *Imported for Import and
// ImportFile, or an empty struct for other changes.
func (s *Store) Apply(entry []byte, changes *journal.Changes) (result any, err error) {
	var c Change
	line, points, _ := bytes.Cut(entry, []byte("\n"))
	if err = json.Unmarshal(line, &c); err == nil {
		c.Points, err = DecodePoints(points, "")
	}
	t := &tx{s, changes, c.Time}
	switch {
	case err != nil:
		return nil, fmt.Errorf("decode a change: %w", err)
	case c.CreateExperiment != nil:
		return t.createExperiment(c.CreateExperiment)
	case c.EditExperiment != nil:
		return t.editExperiment(c.EditExperiment)
	case c.CreateRun != nil:
		return t.createRun(c.CreateRun)
	case c.EditRun != nil:
		return t.editRun(c.EditRun, c.Points)
	case c.CreateModel != nil:
		return t.createModel(c.CreateModel)
	case c.EditModel != nil:
		return t.editModel(c.EditModel)
	case c.PutFile != nil:
		return c.PutFile, t.putFile(c.PutFile)
	case c.DeleteFiles != nil:
		t.deleteFiles(*c.DeleteFiles, nil)
	case c.Purge != nil:
		t.purge(c.Purge)
	case c.Import != nil:
		return t.importRecord(c.Import)
	case c.ImportPoints != nil:
		return struct{}{}, t.importPoints(c.ImportPoints, c.Points)
	case c.ImportFile != nil:
		return t.importFile(c.ImportFile)
	case c.PutOrigin != nil:
		t.put(c.PutOrigin)
	}
	return struct{}{}, nil
}

// CodeExists is the code for MLflow's RESOURCE_ALREADY_EXISTS error. Clients catch that error and continue.
const CodeExists wire.Code = "exists"

// refuseWith returns the error for a rejected change. Some messages reuse MLflow's wording, because programs match on
// it.
func refuseWith(code wire.Code, format string, args ...any) error {
	return &wire.Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

func refuseInvalid(format string, args ...any) error {
	return refuseWith(wire.CodeInvalid, format, args...)
}
