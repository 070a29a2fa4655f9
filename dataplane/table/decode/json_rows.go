package decode

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"math"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/format/csv"
	"cohort/dataplane/format/jsonrow"
	"cohort/dataplane/format/jsonscan"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// jsonShape describes where the rows are in a JSON file.
type jsonShape struct {
	kind jsonKind
	path string   // for inObject and inPages: the keys that lead to the list, each followed by a dot
	keys []string // keys of the first rows
}

type jsonKind int

const (
	inLines  jsonKind = iota // JSON Lines
	inValues                 // a sequence of multi-line objects, one per row
	inList                   // a top-level list of rows
	inObject                 // a list inside an object, as in an API response; there may be one object per page
	inPages                  // a top-level list of objects that each contain a list of rows
)

// jsonObjects yields the text of each row, which is valid until the next iteration. It stops after an error.
type jsonObjects = iter.Seq2[[]byte, error]

// objects returns the rows of a text.
func (shape *jsonShape) objects(in *bufio.Reader) jsonObjects {
	return func(yield func([]byte, error) bool) {
		err := shape.visitRows(in, func(object []byte) error {
			if !yield(object, nil) {
				return ErrEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, ErrEnough) {
			yield(nil, err)
		}
	}
}

// visitRows calls visit with the text of each row.
func (shape *jsonShape) visitRows(in *bufio.Reader, visit func(object []byte) error) error {
	s := &jsonrow.Stream{In: in}
	switch shape.kind {
	case inLines:
		return visitLines(in, visit)
	case inList:
		return s.Elements(visit)
	case inPages:
		return s.Each('[', ']', func() error { return shape.visitValue(s, visit) })
	case inValues, inObject: // a sequence of top-level values
	}
	for {
		if end, err := s.AtEnd(); end || err != nil {
			return err
		}
		if err := shape.visitValue(s, visit); err != nil {
			return err
		}
	}
}

// errNoList means that a later page of a response lacks the list that the first page has.
var errNoList = errors.New("a JSON object lacks the list that holds the rows of the first object")

// visitValue reads the next JSON value, and calls visit with each row in it. For the kind inValues, the value is itself
// the row. Otherwise the rows are the elements of the list at shape.path, and a value without that list gives
// errNoList.
func (shape *jsonShape) visitValue(s *jsonrow.Stream, visit func(object []byte) error) error {
	if shape.kind == inValues {
		object, err := s.Value()
		if err != nil {
			return err
		}
		return visit(object)
	}
	found := false
	err := s.Lists("", func(path string) error {
		if path != shape.path {
			_, err := s.Value() // skip this list
			return err
		}
		found = true
		return s.Elements(visit)
	})
	if err == nil && !found {
		return errNoList
	}
	return err
}

// visitLines calls visit with each non-empty line.
func visitLines(in *bufio.Reader, visit func(line []byte) error) error {
	end := byte('\n')
	head, _ := in.Peek(readAhead)
	if bytes.IndexByte(head, '\n') < 0 && bytes.IndexByte(head, '\r') >= 0 {
		end = '\r' // classic Mac OS line endings
	}
	for {
		line, err := in.ReadSlice(end)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		line = bytes.TrimSpace(line)
		if len(line) > 0 {
			if err := visit(line); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
	}
}

// findShape determines where the rows are in a JSON file. The top-level objects are the rows if they have all mapped
// columns. Otherwise findShape surveys the lists inside the first object, and chooseShape decides. It reopens the file
// if that object exceeds the sample. It does not consume any input from text.
func (f *File) findShape(s *sender, text *bufio.Reader) (*jsonShape, error) {
	sample, _ := text.Peek(dataplane.MaxLine) // any error recurs when the file is read
	head := bytes.TrimSpace(sample)
	line, _, _ := bytes.Cut(head, []byte("\n"))
	outer := &jsonShape{kind: inLines}
	switch {
	case jsonscan.IsArray(head):
		outer.kind = inList
	case string(bytes.TrimSpace(line)) == "{" && !f.Rules.Before(schema.ExportRules):
		outer.kind = inValues
	}
	outer.keys = f.sampleKeys(s, outer.objects(readerOf(sample)))
	if f.Rules.Before(schema.ExportRules) {
		return outer, nil
	}
	hasFirstObject := (outer.kind == inList && len(outer.keys) > 0) || keysOf(line) != nil // the sample contains the whole first object
	if hasFirstObject && f.scoreKeys(s, outer) == math.MaxInt {
		return outer, nil
	}

	// The top-level objects lack some columns, so the rows may be in a nested list.
	var found listSurvey
	if hasFirstObject || len(sample) < dataplane.MaxLine {
		found = f.surveyLists(s, readerOf(sample))
	} else {
		err := f.readText(s.ctx, func(wholeFile *bufio.Reader) error {
			found = f.surveyLists(s, wholeFile)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	found.spansLines = !hasFirstObject && outer.kind == inLines
	shape, err := f.chooseShape(s, outer, found)
	skipsLists := shape != outer && slices.ContainsFunc(found.lists, func(list *jsonShape) bool { return list != shape })
	s.needsText = s.needsText || skipsLists
	return shape, err
}

// sampleKeys returns the keys of the first objects. It stops at an error.
func (f *File) sampleKeys(s *sender, objects jsonObjects) []string {
	keys := f.newKeySample(s)
	for object, err := range objects {
		if err != nil {
			break
		}
		if wantsMore := keys.add(object); !wantsMore {
			break
		}
	}
	return keys.keys
}

func readerOf(sample []byte) *bufio.Reader {
	return bufio.NewReaderSize(bytes.NewReader(sample), len(sample)+1)
}

// readText reopens a text file, and calls read with its content in UTF-8.
func (f *File) readText(ctx context.Context, read func(*bufio.Reader) error) error {
	rc, err := f.Open(ctx)
	if err != nil {
		return err
	}
	defer rc.Close() //nolint:errcheck // read only
	return f.readDecompressed(ctx, rc, func(in *bufio.Reader) error {
		buffered := bufio.NewReaderSize(csv.ToUTF8(in, f.Encoding), dataplane.MaxLine)
		f.skipJSONComments(buffered)
		return read(buffered)
	})
}

// listSurvey describes the lists in the first object of a JSON file.
type listSurvey struct {
	lists         []*jsonShape // the lists of objects
	empty         *jsonShape   // the first empty list, or nil
	hasMoreValues bool         // other values follow the object
	// spansLines is true if the object continues past its first line. Lines that look like rows may then be list
	// elements.
	spansLines bool
	err        error // error from reading the file
}

// surveyLists finds the lists that may hold the rows. If the object is malformed or truncated, it returns the lists
// found so far. The error recurs, with its row number, when the rows are read.
func (f *File) surveyLists(s *sender, text *bufio.Reader) (found listSurvey) {
	const maxLists = 1000
	stream := &jsonrow.Stream{In: text}
	kind := inObject
	if err := stream.Expect('['); err == nil {
		kind = inPages
		found.hasMoreValues = true
	}
	err := stream.Lists("", func(path string) error {
		keys := f.newKeySample(s)
		rows := 0
		sampling := len(found.lists) < maxLists
		err := stream.Elements(func(element []byte) error {
			rows++
			sampling = sampling && jsonscan.IsObject(element)
			if sampling {
				sampling = keys.add(element)
			}
			return nil
		})
		list := &jsonShape{kind: kind, path: path, keys: keys.keys}
		// After an error, ignore a one-element list: in truncated JSON Lines, that element may be the next line.
		isReliable := err == nil || rows > 1
		switch {
		case len(keys.keys) > 0 && isReliable:
			found.lists = append(found.lists, list)
		case rows == 0 && err == nil && found.empty == nil:
			found.empty = list
		}
		return err
	})
	if err == nil && kind == inObject {
		var end bool
		end, err = stream.AtEnd()
		found.hasMoreValues = !end
	}
	if !errors.Is(err, jsonrow.ErrMalformed) && !errors.Is(err, io.ErrUnexpectedEOF) {
		found.err = err
	}
	return found
}

// chooseShape decides where the rows are. It returns the nested list that has the most mapped columns, or the argument
// outer if the top-level objects are the rows. A list whose path prefixes a mapped column always wins. A tie between
// lists is an error, except that Header accepts the first list that has any recognised column.
func (f *File) chooseShape(s *sender, outer *jsonShape, found listSurvey) (*jsonShape, error) {
	if found.err != nil {
		return nil, f.jsonError(1, found.err)
	}
	var best []*jsonShape // the lists with the highest score
	highest := 0
	outerScore := f.scoreKeys(s, outer)
	for _, list := range found.lists {
		if list.isNamedIn(s.names) {
			return list, nil
		}
		if score := f.scoreKeys(s, list); score > highest {
			best = []*jsonShape{list}
			highest = score
		} else if score == highest {
			best = append(best, list)
		}
	}

	isEmptyResponse := len(best) == 0 && outerScore == 0 && found.empty != nil && !found.hasMoreValues
	outerWinsTie := outerScore == highest && highest > 0 && !found.spansLines
	// Several top-level objects may be rows that merely contain lists, as in JSON Lines. Assume so if no list has all
	// mapped columns, unless only the lists have any of them.
	rowsContainLists := found.hasMoreValues && highest < math.MaxInt && (outerScore > 0 || highest == 0) // as JSON Lines may
	switch {
	case isEmptyResponse:
		return found.empty, nil
	case len(best) == 0, outerScore > highest, outerWinsTie, rowsContainLists:
		return outer, nil
	case len(best) > 1 && (f.onHeader == nil || highest == 0):
		return nil, f.ambiguousLists(s, best)
	}
	return best[0], nil
}

// scoreKeys returns the number of mapped columns in the rows of a shape, or math.MaxInt if the rows have all of them.
func (f *File) scoreKeys(s *sender, shape *jsonShape) int {
	if len(shape.keys) == 0 {
		return 0
	}
	scorer := f.headerScorer(jsonrow.WithoutPayload(s.names))
	score := scorer(shape.keys)
	if score == math.MaxInt {
		return score
	}
	return score / detect.ColumnScore
}

// isNamedIn reports whether the name of a column begins with the path of the list, as in train.user_id.
func (shape *jsonShape) isNamedIn(names [schema.NumFields]string) bool {
	hasPath := func(name string) bool { return shape.withoutPath(name) != name }
	return slices.ContainsFunc(schema.OperandNames(names[:]...), hasPath)
}

// withoutPath strips the list's path from a column name, so that the name is relative to a row.
func (shape *jsonShape) withoutPath(name string) string {
	isKey := func(name string) bool { return detect.MatchColumn(name, shape.keys) >= 0 }
	inner, hasPath := strings.CutPrefix(name, shape.path)
	if hasPath && !isKey(name) && isKey(inner) {
		return inner
	}
	return name
}

// ambiguousLists returns the error for an object in which several lists may hold the rows.
func (f *File) ambiguousLists(s *sender, lists []*jsonShape) error {
	const maxNames = 5
	keys := lists[0].keys
	own := f.ownNames(s.names)
	hasAnswers := detect.MatchColumn(own[schema.FieldCorrect], keys) >= 0
	hasStudents := detect.MatchColumn(own[schema.FieldStudent], keys) >= 0
	if hasAnswers && !hasStudents {
		// Do not print the names of the lists, because they may be student IDs.
		return f.fault("the JSON object has %d lists of answers that lack the student column: write one list in which each answer names its student", len(lists))
	}
	var names []string
	for _, list := range lists[:min(len(lists), maxNames)] {
		names = append(names, schema.ClipValue(strings.TrimSuffix(list.path, ".")))
	}
	if len(lists) > maxNames {
		names = append(names, "…")
	}
	return f.fault("the JSON object has several lists that may hold the answers (%s): name the columns, and choose the list by a prefix, as in %s.%s",
		strings.Join(names, ", "), names[0], cmp.Or(own[schema.FieldStudent], "COLUMN"))
}
