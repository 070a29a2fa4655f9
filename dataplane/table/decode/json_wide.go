package decode

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"unicode/utf8"

	"cohort/dataplane"
	"cohort/dataplane/format/jsonrow"
	"cohort/dataplane/format/jsonscan"
)

// These errors affect a single object. Reading continues with the next object.
var (
	errNotObject  = errors.New("the value is not a JSON object")
	errLongObject = fmt.Errorf("the value has more than %d bytes", dataplane.MaxLine)
)

// decodeWideJSON sends the answers from objects that have one key per question. A student's object may lack the
// questions that the student skipped, so a first pass over the file collects the keys.
func (f *File) decodeWideJSON(s *sender, objects jsonObjects) error {
	rows := &jsonRows{index: map[string]int{}, row: -1}
	collectKeys := func(text *bufio.Reader) error { return rows.collectKeys(f, text) }
	if err := f.readText(s.ctx, collectKeys); err != nil {
		return err
	}
	if err := f.checkHeaderEncoding(withStrayBytes(rows.header), s.names); err != nil {
		return err
	}
	if len(rows.header) == 0 && f.shape.kind == inObject {
		return nil // the list is empty
	}
	var stop func()
	rows.pull, stop = iter.Pull2(objects)
	defer stop()
	return f.decodeTable(s, rows, func() string { return jsonForm })
}

// jsonRows presents JSON objects as a header and rows.
type jsonRows struct {
	header []string
	index  map[string]int // position of each key in header
	pull   func() ([]byte, error, bool)
	row    int64 // number of the last row returned: 0 for the header, −1 before the header
}

// collectKeys sets r.header to the union of the keys of all objects, and r.index to their positions. The object with
// the most keys determines the order. addKeys inserts the other keys.
func (r *jsonRows) collectKeys(f *File, text *bufio.Reader) error {
	const maxColumns = 1 << 14 // the same limit as Excel's
	var keys []string
	number := int64(0)
	widest := 0
	for object, err := range f.shape.objects(text) {
		number++
		if err != nil {
			return f.jsonError(number, err)
		}
		keys = keys[:0]
		_ = visitMembers(object, func(key string, _ []byte) { keys = append(keys, key) }) // any error is reported when the row is read
		switch {
		case len(keys) > maxColumns || len(r.header) > maxColumns:
			return f.fault("the objects have more than %d different keys, which is too many for data.layout: wide", maxColumns)
		case len(keys) > widest: // take the column order from the object with the most keys
			others := r.header
			widest = len(keys)
			r.header = nil
			r.index = map[string]int{}
			r.addKeys(keys)
			r.addKeys(others)
		default:
			r.addKeys(keys)
		}
	}
	for k, key := range r.header { // insertions have shifted the positions
		r.index[key] = k
	}
	return nil
}

// addKeys inserts each new key into the header, directly after its predecessor in keys. An insertion shifts later keys,
// so the caller must recompute the positions in r.index.
func (r *jsonRows) addKeys(keys []string) {
	for k, key := range keys {
		if _, known := r.index[key]; known {
			continue
		}
		at := 0
		if k > 0 {
			at = slices.Index(r.header, keys[k-1]) + 1
		}
		r.header = slices.Insert(r.header, at, key)
		r.index[key] = at
	}
}

func (r *jsonRows) number() int64 { return r.row }

// next implements tableRows. It returns the header first, and then the values of each object in the order of the
// header. A missing key gives an empty cell.
func (r *jsonRows) next() ([][]byte, error) {
	r.row++
	if r.row == 0 {
		return toBytes(r.header), nil
	}
	object, err, ok := r.pull()
	if !ok {
		return nil, io.EOF
	}
	if err != nil {
		return nil, err
	}
	cells := make([][]byte, len(r.header))
	err = visitMembers(object, func(key string, text []byte) {
		if k, ok := r.index[key]; ok {
			cells[k] = text
		}
	})
	return cells, err
}

// visitMembers calls visit with each value in an object. Nested values have dotted keys, and null and NaN are passed as
// empty text.
func visitMembers(object []byte, visit func(key string, text []byte)) error {
	if len(object) > dataplane.MaxLine {
		return errLongObject
	}
	isValid := jsonscan.IsObject(object) && (json.Valid(object) || json.Valid(withoutNaN(object)))
	if !isValid {
		return errNotObject
	}
	var walk func(prefix string, object []byte)
	walk = func(prefix string, object []byte) {
		for name, member := range jsonscan.Fields(object) {
			key := prefix + string(name)
			switch {
			case jsonscan.IsObject(member) && len(key) < jsonrow.MaxDepth:
				walk(key+".", member)
			case string(member) == "null", string(member) == "NaN":
				visit(key, nil)
			case !utf8.Valid(member): // jsonscan.Text would replace the invalid bytes
				visit(key, bytes.Trim(member, `"`))
			default:
				visit(key, jsonscan.Text(member))
			}
		}
	}
	walk("", object)
	return nil
}
