package table

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/format/csv"
)

// startsJSON reports whether a text begins with a JSON object, or a list of them.
func startsJSON(text *bufio.Reader) bool {
	head, _ := text.Peek(readAhead)
	head = bytes.TrimSpace(head)
	return bytes.HasPrefix(head, []byte("{")) || bytes.HasPrefix(head, []byte("[")) && bytes.HasPrefix(bytes.TrimSpace(head[1:]), []byte("{"))
}

// jsonObjects returns one JSON object after the other. The error is io.EOF after the last.
type jsonObjects func() ([]byte, error)

// decodeJSON sends the rows of JSON lines, or of a list of objects.
func (f *File) decodeJSON(s *sender, text *bufio.Reader) error {
	keys := f.sampleKeys(s, text)
	if len(keys) > 0 && f.header != nil {
		return f.tellHeader(keys)
	}
	x, next, w := f.jsonFields(s, keys), objectsOf(text), newBatchBuilder(s, f)
	for number := int64(1); ; number++ {
		object, err := next()
		if errors.Is(err, io.EOF) {
			return w.finish("JSON objects")
		}
		if err != nil {
			if flushed := w.flush(); flushed != nil {
				return flushed
			}
			return f.jsonError(number, err)
		}
		if f.header != nil {
			return f.tellHeader(keysOf(object))
		}
		var v Values
		if fault := x.Values(string(object), &v); fault != nil {
			err = w.addFault(number, fault)
		} else {
			err = w.addValues(number, &v)
		}
		if err != nil {
			return err
		}
	}
}

// objectsOf returns the objects of JSON lines, or of a list.
func objectsOf(text *bufio.Reader) jsonObjects {
	if head, _ := text.Peek(readAhead); bytes.HasPrefix(bytes.TrimSpace(head), []byte("[")) {
		return jsonList(text)
	}
	return jsonLines(text)
}

// jsonFields returns what takes the columns from the objects of a file that has the keys.
func (f *File) jsonFields(s *sender, keys []string) *JSONFields {
	if f.BelowLevel10 {
		return NewJSONFields(matchKeys(s.names, keys))
	}
	names := matchKeys(s.names, keys)
	x := NewConnectFields(names)
	known := map[Field]bool{}
	x.hasKey = func(field Field) bool {
		has, looked := known[field]
		if !looked {
			has = f.hasKey(s.ctx, names[field])
			known[field] = has
		}
		return has
	}
	x.payload.hasKey = x.hasKey
	return x
}

// hasKey reports whether any object of the file has a column. It reads the file from its start up to there.
func (f *File) hasKey(ctx context.Context, name string) bool {
	var names [NumFields]string
	names[FieldItem] = name // objects may lack an item
	err := f.scan(ctx, names, func(_ int64, v *Values) error {
		if v[FieldItem] != "" {
			return errEnough
		}
		return nil
	})
	var fault *dataplane.InputError
	return errors.Is(err, errEnough) || errors.As(err, &fault) && fault.Column != "" // a list is a value, too
}

// sampleKeys returns the keys of the first objects: one may lack some.
func (f *File) sampleKeys(s *sender, text *bufio.Reader) (all []string) {
	most := 100
	if f.BelowLevel10 {
		most = 1
	}
	sample, _ := text.Peek(dataplane.MaxLine) // an error comes again when the file is read
	next := objectsOf(bufio.NewReaderSize(bytes.NewReader(sample), len(sample)))
	for range most {
		object, err := next()
		if err != nil {
			break
		}
		if _, payload, ok := cutEnvelope(string(object)); ok && !f.BelowLevel10 {
			object = []byte(payload)
		}
		for _, key := range keysOf(object) {
			if !slices.Contains(all, key) {
				all = append(all, key)
			}
		}
		if f.header == nil && hasNames(all, withoutPayload(s.names)) {
			break
		}
	}
	return all
}

// addValues adds a row whose values are texts.
func (w *batchBuilder) addValues(number int64, v *Values) error {
	w.begin(number)
	for f, name := range w.s.names {
		if name != "" {
			w.addText([]byte(v[f]))
		}
	}
	return w.end()
}

// pythonNaN matches the missing numbers that Python writes, which are no JSON.
var pythonNaN = regexp.MustCompile(`(:\s*)NaN\b`)

// keysOf returns the keys of an object, and those of nested objects after a dot.
func keysOf(object []byte) []string {
	var all map[string]any
	_ = json.Unmarshal(pythonNaN.ReplaceAll(object, []byte("${1}null")), &all) // a fault is that of the first row
	return objectKeys(all)
}

// matchKeys returns the names as the first object of a file writes them, if only their letter case
// or punctuation differs.
func matchKeys(names [NumFields]string, keys []string) [NumFields]string {
	for f, name := range names {
		if k := matchColumn(name, keys); name != "" && k >= 0 {
			names[f] = keys[k]
		}
	}
	return names
}

// jsonLines returns the lines that are not empty.
func jsonLines(in *bufio.Reader) jsonObjects {
	end := byte('\n')
	if head, _ := in.Peek(readAhead); bytes.IndexByte(head, end) < 0 && bytes.IndexByte(head, '\r') >= 0 {
		end = '\r'
	}
	return func() ([]byte, error) {
		for {
			line, err := in.ReadSlice(end)
			line = bytes.TrimSpace(line)
			if len(line) > 0 && (err == nil || errors.Is(err, io.EOF)) {
				return line, nil
			}
			if err != nil {
				return nil, err
			}
		}
	}
}

// jsonList returns the elements of a list.
func jsonList(in *bufio.Reader) jsonObjects {
	d := json.NewDecoder(in)
	begun, ended := false, false
	return func() ([]byte, error) {
		if !begun {
			begun = true
			if _, err := d.Token(); err != nil {
				return nil, err
			}
		}
		if ended {
			return nil, io.EOF
		}
		if !d.More() {
			ended = true
			if _, err := d.Token(); err != nil {
				return nil, io.ErrUnexpectedEOF // no closing bracket
			}
			return nil, io.EOF
		}
		var element json.RawMessage
		err := d.Decode(&element)
		return element, err
	}
}

// jsonError returns the error for JSON that can't be read on.
func (f *File) jsonError(number int64, err error) error {
	var syntax *json.SyntaxError
	switch {
	case errors.Is(err, bufio.ErrBufferFull):
		return &dataplane.InputError{File: f.Name, Row: number, Text: rowErrorText(csv.ErrLong)}
	case errors.As(err, &syntax):
		return &dataplane.InputError{File: f.Name, Row: number, Text: "the JSON is not well formed: " + syntax.Error()}
	}
	return f.textError(number, err)
}
