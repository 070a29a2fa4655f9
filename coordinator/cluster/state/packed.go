package state

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"slices"
	"sync"
	"weak"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/zstdframe"
)

// packedJob holds a finished job's records in compressed form, except for the job record itself. See "Finished jobs" in
// DESIGN.md.
type packedJob struct {
	job      string
	data     []byte   // compressed rows, see appendRow
	links    []uint32 // fingerprints of the keys under which a lookup without a job ID finds this job; see linkResult
	mentions []uint32 // fingerprints of its stages' references to files and records; see mentionsOf

	mu     sync.Mutex
	opened weak.Pointer[openedJob] // the decompressed job, which readers share until the garbage collector frees it
}

// packedTables are the tables whose records are packed. A row stores its table as a position in this list.
var packedTables = []string{ //nolint:gochecknoglobals // only read
	tableStages, tableTasks, tableRounds, tableEpochs, tableWaits, tableCachedResults, tableEvaluations,
}

//nolint:gochecknoglobals // created once, and safe for concurrent use
var (
	tablesByName = sync.OnceValue(func() map[string]table {
		all := map[string]table{}
		for _, t := range append(snapshotTables(), derivedTable()) {
			all[t.schema.Name] = t
		}
		return all
	})
)

// fingerprintOf returns a short hash of a string. Fingerprints only select candidates, so a collision only costs time.
func fingerprintOf(text string) uint32 { return crc32.ChecksumIEEE([]byte(text)) }

// linkIndexer indexes a packed job under each of its links.
type linkIndexer struct{}

// FromObject implements memdb.MultiIndexer.
func (linkIndexer) FromObject(o any) (bool, [][]byte, error) {
	var keys [][]byte
	for _, link := range o.(*packedJob).links {
		keys = append(keys, binary.BigEndian.AppendUint32(nil, link))
	}
	return len(keys) > 0, keys, nil
}

// FromArgs returns the index key for a link, which is given as a string.
func (linkIndexer) FromArgs(args ...any) ([]byte, error) {
	return binary.BigEndian.AppendUint32(nil, fingerprintOf(args[0].(string))), nil
}

func packedJobTable() table {
	return newTable[packedJob](tablePacked,
		newIndex("id", true, func(p *packedJob) []byte { return textKey(p.job) }),
		&memdb.IndexSchema{Name: "link", AllowMissing: true, Indexer: linkIndexer{}})
}

// row is a record of a packed job.
type row struct {
	table     string
	key, text []byte // key in the "id" index, and JSON in snapshot format
	waits     int    // Stage.Waits, which the JSON omits

	once   sync.Once
	record any
}

// decode returns the row's record.
func (r *row) decode() any {
	r.once.Do(func() {
		r.record = tablesByName()[r.table].newRecord()
		must(0, json.Unmarshal(r.text, r.record))
		if s, ok := r.record.(*wire.Stage); ok {
			s.Waits = r.waits
		}
	})
	return r.record
}

// appendRow encodes a record and appends it to b. A row consists of four uvarints (table, Stage.Waits, key length and
// JSON length), followed by the key and the JSON.
func appendRow(b []byte, table string, record any) ([]byte, error) {
	text, err := json.Marshal(record)
	if err != nil {
		return nil, err
	}
	key := indexKeys(table, "id", record)[0]
	waits := 0
	if s, ok := record.(*wire.Stage); ok {
		waits = s.Waits
	}

	b = binary.AppendUvarint(b, uint64(slices.Index(packedTables, table)))
	b = binary.AppendUvarint(b, uint64(waits))
	b = binary.AppendUvarint(b, uint64(len(key)))
	b = binary.AppendUvarint(b, uint64(len(text)))
	b = append(b, key...)
	return append(b, text...), nil
}

// cutRow returns the first row in b, and the bytes after it.
func cutRow(b []byte) (r *row, rest []byte) {
	table, b := cutUvarint(b)
	waits, b := cutUvarint(b)
	keyLength, b := cutUvarint(b)
	textLength, b := cutUvarint(b)
	end := keyLength + textLength
	r = &row{
		table: packedTables[table],
		waits: waits,
		key:   slices.Clip(b[:keyLength]),
		text:  slices.Clip(b[keyLength:end]),
	}
	return r, b[end:]
}

// cutUvarint returns the uvarint at the start of b, and the bytes after it.
func cutUvarint(b []byte) (n int, rest []byte) {
	value, size := binary.Uvarint(b)
	return int(value), b[size:]
}

// indexKeys returns the keys that memdb gives a record in an index. The result is empty if the index omits the record.
func indexKeys(table, index string, record any) (keys [][]byte) {
	schema := tablesByName()[table].schema.Indexes[index]
	switch indexer := schema.Indexer.(type) { // no indexer of this package returns an error
	case memdb.SingleIndexer:
		if ok, key, _ := indexer.FromObject(record); ok {
			keys = [][]byte{key}
		}
	case memdb.MultiIndexer:
		_, keys, _ = indexer.FromObject(record)
	}
	if !schema.Unique { // memdb makes such keys unique by appending the record's ID
		for k := range keys {
			keys[k] = append(keys[k], indexKeys(table, "id", record)[0]...)
		}
	}
	return keys
}

// indexEntry pairs a row with its key in an index.
type indexEntry struct {
	key []byte
	row *row
}

func compareEntries(a, b indexEntry) int { return bytes.Compare(a.key, b.key) }

// openedJob is a packed job after decompression. Its rows are decoded, and its indexes built, on first use.
type openedJob struct {
	rows []*row

	mu      sync.Mutex
	indexes map[[2]string][]indexEntry // by table and index, sorted by key
}

func (p *packedJob) decompress() []byte { return must(zstdframe.Decompress(nil, p.data)) }

// open returns the decompressed job. It reuses the result of an earlier call if that is still in memory.
func (p *packedJob) open() *openedJob {
	p.mu.Lock()
	defer p.mu.Unlock()
	if o := p.opened.Value(); o != nil {
		return o
	}
	o := &openedJob{indexes: map[[2]string][]indexEntry{}}
	rest := p.decompress()
	for len(rest) > 0 {
		var r *row
		r, rest = cutRow(rest)
		o.rows = append(o.rows, r)
	}
	p.opened = weak.Make(o)
	return o
}

// index returns the entries of an index. The caller must not change them.
func (o *openedJob) index(table, index string) []indexEntry {
	o.mu.Lock()
	defer o.mu.Unlock()
	entries, ok := o.indexes[[2]string{table, index}]
	if ok {
		return entries
	}
	for _, r := range o.rows {
		if r.table != table {
			continue
		}
		if index == "id" { // the row stores this key, so it need not be decoded
			entries = append(entries, indexEntry{key: r.key, row: r})
			continue
		}
		for _, key := range indexKeys(table, index, r.decode()) {
			entries = append(entries, indexEntry{key: key, row: r})
		}
	}
	slices.SortFunc(entries, compareEntries)
	o.indexes[[2]string{table, index}] = entries
	return entries
}

// find returns the entries of an index whose keys match args. The caller must not change them.
func (p *packedJob) find(table, index string, args ...any) []indexEntry {
	entries := p.open().index(table, index)
	prefix := must(keyIndexer[any]{}.FromArgs(args...))
	first, _ := slices.BinarySearchFunc(entries, indexEntry{key: prefix}, compareEntries)
	end := first
	for end < len(entries) && bytes.HasPrefix(entries[end].key, prefix) {
		end++
	}
	return entries[first:end:end]
}
