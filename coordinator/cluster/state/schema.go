package state

import (
	"encoding/binary"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
)

// waits counts a stage's unfinished dependencies. It is separate from the stage record for speed: each update of the
// stage record rewrites one index entry per dependency.
type waits struct {
	Job, Stage string
	N          int
}

// meta is the single record in the meta table.
type meta struct {
	Index uint64 `json:"index"` // Raft index of the last applied command
	Level int    `json:"level"` // feature level
	// Requests is the number of records in the request table.
	Requests int      `json:"requests"`
	Clock    logClock `json:"clock,omitzero"` // empty below featurelevel.ClockSetbacks
}

// request stores the outcome of a command under its request ID, to deduplicate retries.
type request struct {
	ID      string       `json:"id"`
	Index   uint64       `json:"index"`
	Outcome wire.Outcome `json:"outcome"`
}

// textKey builds an index key from strings. Each part ends in a zero byte, so that a lookup of "a" does not match "ab".
func textKey(parts ...string) []byte {
	var b []byte
	for _, p := range parts {
		b = append(b, p...)
		b = append(b, 0)
	}
	return b
}

func numberKey(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// keyIndexer is a memdb indexer for records of type T. key returns a record's index key; a record
// with a nil key is left out of the index.
type keyIndexer[T any] struct{ key func(*T) []byte }

// FromObject implements memdb.SingleIndexer.
func (k keyIndexer[T]) FromObject(o any) (bool, []byte, error) {
	key := k.key(o.(*T))
	return key != nil, key, nil
}

// FromArgs builds a key, or a prefix of one, from strings and uint64s in the order of the key.
func (k keyIndexer[T]) FromArgs(args ...any) ([]byte, error) {
	var b []byte
	for _, a := range args {
		switch v := a.(type) {
		case string:
			b = append(b, textKey(v)...)
		case uint64:
			b = append(b, numberKey(v)...)
		}
	}
	return b, nil
}

func newIndex[T any](name string, unique bool, key func(*T) []byte) *memdb.IndexSchema {
	return &memdb.IndexSchema{Name: name, Unique: unique, AllowMissing: true, Indexer: keyIndexer[T]{key}}
}

// newTable returns the table of records of type T. Its index "id" must have a key for every
// record.
func newTable[T any](name string, indexes ...*memdb.IndexSchema) table {
	schema := &memdb.TableSchema{Name: name, Indexes: map[string]*memdb.IndexSchema{}}
	for _, index := range indexes {
		schema.Indexes[index.Name] = index
	}
	schema.Indexes["id"].AllowMissing = false
	return table{schema: schema, newRecord: func() any { return new(T) }}
}

// openKey returns the index key that orders unfinished records oldest first, or nil for a finished record.
func openKey(s wire.Status, created uint64, id string) []byte {
	if s.Final() {
		return nil
	}
	return append(numberKey(created), textKey(id)...)
}

// indexStages returns an index of the stages for which keep returns true, ordered by job and Stage.Order.
func indexStages(name string, keep func(*wire.Stage) bool) *memdb.IndexSchema {
	return newIndex(name, false, func(s *wire.Stage) []byte {
		if !keep(s) {
			return nil
		}
		return append(textKey(s.Job), numberKey(uint64(s.Order))...)
	})
}

// indexTasks returns an index of the tasks whose status satisfies keep, ordered by job, stage and Task.Index.
func indexTasks(name string, keep func(wire.Status) bool) *memdb.IndexSchema {
	return newIndex(name, false, func(task *wire.Task) []byte {
		if !keep(task.Status) {
			return nil
		}
		return append(textKey(task.Job, task.Stage), numberKey(uint64(task.Index))...)
	})
}

// successorIndexer indexes a stage under each of its dependencies, so that a stage's dependents can be looked up.
type successorIndexer struct{}

// FromObject implements memdb.MultiIndexer.
func (successorIndexer) FromObject(o any) (bool, [][]byte, error) {
	s := o.(*wire.Stage)
	keys := make([][]byte, len(s.After))
	for k, a := range s.After {
		keys[k] = textKey(s.Job, a)
	}
	return len(keys) > 0, keys, nil
}

// FromArgs builds an index key from a job ID and the name of a dependency.
func (successorIndexer) FromArgs(args ...any) ([]byte, error) {
	return keyIndexer[wire.Stage]{}.FromArgs(args...)
}
