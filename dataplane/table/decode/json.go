package decode

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/format/csv"
	"cohort/dataplane/format/jsonrow"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// startsJSON reports whether text begins with a JSON object or a list of objects.
func startsJSON(text *bufio.Reader) bool {
	head, _ := text.Peek(readAhead)
	head = bytes.TrimSpace(head)
	if elements, isList := bytes.CutPrefix(head, []byte("[")); isList {
		head = bytes.TrimSpace(elements)
	}
	return bytes.HasPrefix(head, []byte("{"))
}

// jsonForm is the format description that users see for a JSON file.
const jsonForm = "JSON objects"

// decodeJSON sends the rows of a JSON file. jsonKind lists the supported structures.
func (f *File) decodeJSON(s *sender, text *bufio.Reader) (err error) {
	file := *f
	if file.shape == nil {
		file.shape, err = f.findShape(s, text)
		if err != nil {
			return err
		}
	}
	if err := f.checkHeaderEncoding(withStrayBytes(file.shape.keys), s.names); err != nil {
		return err
	}
	objects := f.withoutCommentLines(file.shape.objects(text))
	switch {
	case f.onHeader != nil && len(file.shape.keys) > 0:
		return f.deliverHeader(file.shape.keys)
	case schema.IsWide(s.names):
		return file.decodeWideJSON(s, objects)
	}
	return file.decodeObjects(s, objects)
}

// decodeObjects binds the mapped columns to JSON keys, and sends a row for each object. If Header is reading the file,
// it delivers the keys of the first object instead.
func (f *File) decodeObjects(s *sender, objects jsonObjects) (err error) {
	columns := &jsonColumns{file: f, names: s.names}
	w := newBatchBuilder(s, f)
	header := f.shape.keys
	if f.Rules.Before(schema.ExportRules) {
		header = append(slices.Clone(header), s.names[:]...) // before schema.ExportRules, "a + b" is a single key instead of an expression
	}
	w.mapping, err = f.bind(header, s.names, columns.locate)
	if err != nil {
		return err
	}
	columns.prepare(s.ctx)

	number := int64(0)
	for object, err := range objects {
		number++
		if err != nil {
			if flushErr := w.flush(); flushErr != nil { // send the rows before the error first
				return flushErr
			}
			return f.jsonError(number, err)
		}
		if f.onHeader != nil {
			return f.deliverHeader(keysOf(object))
		}
		if err := columns.addRow(w, number, object); err != nil {
			return err
		}
	}
	return w.finish(jsonForm)
}

// jsonColumns extracts the mapped columns from JSON objects. One pass (a jsonrow.Fields) can extract only one key per
// field, so an expression such as "a + b" needs two passes over each object.
type jsonColumns struct {
	file   *File
	names  [schema.NumFields]string // the column expressions
	passes []jsonPass
	cells  []jsonCell // for each column, the pass and field that hold its value

	suggester detect.FieldSuggester
}

type jsonPass struct {
	names  [schema.NumFields]string
	fields *jsonrow.Fields
	values schema.Values

	lenient [schema.NumFields]bool // see jsonrow.Fields.SetLenient
}

type jsonCell struct {
	pass  int
	field schema.Field
}

// locate implements the locator function type. It assigns the named key to an extraction pass, and returns the key's
// index in c.cells. It accepts any name, because later objects may have keys that the sampled objects lack.
func (c *jsonColumns) locate(field schema.Field, name string) ([]int, error) {
	shape := c.file.shape
	name = shape.withoutPath(name)
	if k := detect.MatchColumn(name, shape.keys); k >= 0 {
		name = shape.keys[k]
	}
	isAlternative := c.file.hasAlternatives(c.names[field], shape.keys)
	if isAlternative {
		field = c.freeField(field)
	}

	// Use the first pass in which the field is still free.
	pass := slices.IndexFunc(c.passes, func(p jsonPass) bool { return p.names[field] == "" })
	if pass < 0 {
		pass = len(c.passes)
		c.passes = append(c.passes, jsonPass{})
	}
	c.passes[pass].names[field] = name
	c.passes[pass].lenient[field] = isAlternative
	c.cells = append(c.cells, jsonCell{pass: pass, field: field})
	return []int{len(c.cells) - 1}, nil
}

// prepare creates the extractors. Call it after all columns have been located.
func (c *jsonColumns) prepare(ctx context.Context) {
	for k := range c.passes {
		c.passes[k].fields = c.file.jsonFields(ctx, c.passes[k].names)
		c.passes[k].fields.SetLenient(c.passes[k].lenient)
	}
}

// addRow extracts the columns of an object, and adds them to the batch as the row with the given number.
func (c *jsonColumns) addRow(w *batchBuilder, number int64, object []byte) error {
	if len(object) > dataplane.MaxLine {
		w.s.searchCells(object)
		return w.addFault(number, &schema.Fault{Text: errLongObject.Error()})
	}
	text, repaired := replaceStrayBytes(string(object))
	for k := range c.passes {
		pass := &c.passes[k]
		if fault := pass.fields.Values(text, &pass.values); fault != nil {
			c.suggester.ImproveFault(fault, &pass.names, c.file.shape.keys)
			w.s.searchCells(object)
			return w.addFault(number, fault)
		}
		if repaired && slices.ContainsFunc(pass.values[:], hasReplacement) {
			w.s.searchCells(object)
			copy(pass.values[:], withStrayBytes(pass.values[:]))
		}
	}
	w.begin(number)
	for _, cell := range c.cells {
		w.addText([]byte(c.passes[cell.pass].values[cell.field]))
	}
	return w.end()
}

// jsonFields returns an extractor for the named columns of the file's objects. From schema.TimeRules on, the extractor
// also reads Kafka Connect records, and can ask whether a key occurs anywhere in the file.
func (f *File) jsonFields(ctx context.Context, names [schema.NumFields]string) *jsonrow.Fields {
	if f.Rules.Before(schema.TimeRules) {
		return jsonrow.NewFields(names)
	}
	fields := jsonrow.NewConnectFields(names)
	cache := map[schema.Field]bool{} // hasKey rereads the file, so it runs at most once per field
	fields.HasKey = func(field schema.Field) bool {
		has, isCached := cache[field]
		if !isCached {
			has = f.hasKey(ctx, names[field])
			cache[field] = has
		}
		return has
	}
	fields.Payload.HasKey = fields.HasKey
	return fields
}

// hasKey reports whether any object in the file has a value for the column. It rereads the file up to the first such
// object.
func (f *File) hasKey(ctx context.Context, name string) bool {
	var names [schema.NumFields]string
	names[schema.FieldItem] = name // read the column as the item, which is optional, so that a missing key is not an error
	err := f.Scan(ctx, names, func(_ int64, v *schema.Values) error {
		if v[schema.FieldItem] != "" {
			return ErrEnough
		}
		return nil
	})
	if errors.Is(err, ErrEnough) {
		return true
	}
	// A fault in the column means that the key exists but holds a list or object.
	fault, isInput := errors.AsType[*dataplane.InputError](err)
	return isInput && fault.Column != ""
}

// keySample collects the keys of the first objects, because a single object may lack some keys.
type keySample struct {
	file      *File
	wanted    [schema.NumFields]string
	keys      []string
	remaining int // number of objects still to sample

	skipped int // number of sampled objects that did not count, because they are not answers
}

// maxSkippedRecords limits keySample.skipped.
const maxSkippedRecords = 2000

// newKeySample returns an empty sample for the columns that s reads. The rules before schema.TimeRules sample only the
// first object.
func (f *File) newKeySample(s *sender) *keySample {
	const maxObjects = 100
	k := &keySample{file: f, wanted: jsonrow.WithoutPayload(f.ownNames(s.names)), remaining: maxObjects}
	if f.Rules.Before(schema.TimeRules) {
		k.remaining = 1
	}
	return k
}

// add adds the keys of an object, and reports whether more objects are wanted. Sampling ends at the limit, or as soon
// as all mapped columns are found. Header and wide tables need every key, so they always sample up to the limit.
func (k *keySample) add(object []byte) bool {
	if _, payload, ok := jsonrow.CutEnvelope(string(object)); ok && !k.file.Rules.Before(schema.TimeRules) {
		object = []byte(payload)
	}
	keys := keysOf(object)
	for _, key := range keys {
		if !slices.Contains(k.keys, key) {
			k.keys = append(k.keys, key)
		}
	}
	// A log of all activity may begin with many records that lack the keys of an answer.
	listsHeader := k.file.onHeader != nil
	if listsHeader && k.skipped < maxSkippedRecords && detect.IsUngradedActivity(keys) {
		k.skipped++
		return true
	}
	k.remaining--
	if k.remaining <= 0 {
		return false
	}
	needsAllKeys := listsHeader || schema.IsWide(k.wanted)
	return needsAllKeys || !detect.HasNames(k.keys, k.wanted)
}

// pythonNaN matches the NaN values that Python writes, which are not valid JSON.
var pythonNaN = regexp.MustCompile(`(:\s*)NaN\b`)

func withoutNaN(object []byte) []byte { return pythonNaN.ReplaceAll(object, []byte("${1}null")) }

// keysOf returns the keys of an object. The keys of nested objects are returned as dotted paths.
func keysOf(object []byte) []string {
	var all map[string]any
	_ = json.Unmarshal(withoutNaN(object), &all) // invalid JSON is reported when the row is read
	return jsonrow.ObjectKeys(all)
}

// jsonError converts an error that ends the reading of a JSON file into an error for the user.
func (f *File) jsonError(number int64, err error) error {
	switch {
	case errors.Is(err, bufio.ErrBufferFull):
		return &dataplane.InputError{File: f.Name, Row: number, Text: rowErrorText(csv.ErrLong)}
	case errors.Is(err, jsonrow.ErrMalformed), errors.Is(err, errNoList):
		return &dataplane.InputError{File: f.Name, Row: number, Text: err.Error()}
	}
	return f.textError(number, err)
}
