package state

import (
	"encoding/binary"

	"cohort/coordinator/wire"

	"github.com/hashicorp/go-memdb"
)

// waits counts the unfinished stages that a stage waits for. It has a record of its own because
// every update of the stage's record would rewrite one index entry for each stage that it waits
// for.
type waits struct {
	Job, Stage string
	N          int
}

// meta is the only record of table meta.
type meta struct {
	Index uint64 `json:"index"` // of the last command applied
	Level int    `json:"level"` // feature level
	// Requests is the size of the table of request ids.
	Requests int `json:"requests"`
}

// request is the remembered outcome of a request id.
type request struct {
	ID      string       `json:"id"`
	Index   uint64       `json:"index"`
	Outcome wire.Outcome `json:"outcome"`
}

// textKey returns an index key of strings. Each part ends in a zero byte, so that no key is the
// prefix of another.
func textKey(parts ...string) []byte {
	var b []byte
	for _, p := range parts {
		b = append(append(b, p...), 0)
	}
	return b
}

func numberKey(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// keyed is a memdb indexer for records of type T. key returns a record's index key; a record
// with a nil key is left out of the index.
type keyed[T any] struct{ key func(*T) []byte }

// FromObject implements memdb.SingleIndexer.
func (k keyed[T]) FromObject(o any) (bool, []byte, error) {
	key := k.key(o.(*T))
	return key != nil, key, nil
}

// FromArgs builds a key, or a prefix of one, from strings and uint64s in the order of the key.
func (k keyed[T]) FromArgs(args ...any) ([]byte, error) {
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
	return &memdb.IndexSchema{Name: name, Unique: unique, AllowMissing: true, Indexer: keyed[T]{key}}
}

// newTable returns the table of records of type T. Its index "id" must have a key for every
// record.
func newTable[T any](name string, indexes ...*memdb.IndexSchema) table {
	t := table{schema: &memdb.TableSchema{Name: name, Indexes: map[string]*memdb.IndexSchema{}}, newRecord: func() any { return new(T) }}
	for _, i := range indexes {
		t.schema.Indexes[i.Name] = i
	}
	t.schema.Indexes["id"].AllowMissing = false
	return t
}

// openKey is the key of an index of unfinished records, oldest first.
func openKey(s wire.Status, created uint64, id string) []byte {
	if s.Final() {
		return nil
	}
	return append(numberKey(created), textKey(id)...)
}

// indexStages returns an index of a job's stages for which keep returns true, in their order.
func indexStages(name string, keep func(*wire.Stage) bool) *memdb.IndexSchema {
	return newIndex(name, false, func(s *wire.Stage) []byte {
		if !keep(s) {
			return nil
		}
		return append(textKey(s.Job), numberKey(uint64(s.Order))...)
	})
}

// indexTasks returns an index of a stage's tasks for whose status keep returns true, by task
// index.
func indexTasks(name string, keep func(wire.Status) bool) *memdb.IndexSchema {
	return newIndex(name, false, func(k *wire.Task) []byte {
		if !keep(k.Status) {
			return nil
		}
		return append(textKey(k.Job, k.Stage), numberKey(uint64(k.Index))...)
	})
}

// successorIndexer indexes a stage under each stage that it waits for.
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

// FromArgs takes the job and the name of the stage that is waited for.
func (successorIndexer) FromArgs(args ...any) ([]byte, error) {
	return keyed[wire.Stage]{}.FromArgs(args...)
}
