package decode

import (
	"bufio"
	"bytes"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// Text is UTF-8, unless a byte-order mark or File.Encoding says otherwise. Free text, such as feedback, often has other bytes, so
// they are an error only where they affect the result. That error concerns the whole file: rejecting single rows would lose all
// students or skills with an accent in their names.

// EncodingError is the *InputError of a text file that needs another encoding.
type EncodingError struct{ *dataplane.InputError }

// Unwrap returns the *InputError.
func (e EncodingError) Unwrap() error { return e.InputError }

// SaveAsUTF8 is the advice for a file whose encoding cannot be set.
const SaveAsUTF8 = `save the file as UTF-8 ("CSV UTF-8" in Excel)`

const westernExample = "windows-1252 for Western Excel"

// encodingError adds advice to the text of an error. example suggests a value of data.encoding.
func (f *File) encodingError(err dataplane.InputError, example string) error {
	err.Text += ": " + SaveAsUTF8
	if !f.FixedEncoding {
		err.Text += ", or set data.encoding, such as " + example + ". The key applies to all of the job's files"
	}
	return EncodingError{&err}
}

// checkNotUTF16 returns an error if the first character of a text has a zero byte.
func (f *File) checkNotUTF16(text *bufio.Reader) error {
	head, _ := text.Peek(2) // any error recurs when the file is read
	if bytes.Count(head, []byte{0}) != 1 {
		return nil
	}
	example := "utf-16le"
	if head[0] == 0 {
		example = "utf-16be"
	}
	const reason = "the file contains a NUL byte, so it is either not a text file or UTF-16 without a byte-order mark"
	return f.encodingError(dataplane.InputError{File: f.Name, Text: reason}, example)
}

// checkCells returns an error for the first cell of a batch that is not UTF-8. It does not show the cell, which may name a student.
func (w *batchBuilder) checkCells(b *Batch) error {
	for at := range b.N * b.width {
		if !utf8.ValidString(b.text[b.bounds[at]:b.bounds[at+1]]) {
			column := w.s.names[b.mapping.fieldOf(at%b.width)]
			err := dataplane.InputError{File: b.Place(at / b.width), Column: column, Text: "the text is not UTF-8"}
			return w.file.encodingError(err, westernExample)
		}
	}
	return nil
}

// fieldOf returns the first field that uses a cell of a row.
func (m *mapping) fieldOf(cell int) schema.Field {
	isCell := func(o operand) bool { return o.kind == fromCell && o.cell == cell }
	for _, e := range m.fields {
		if slices.ContainsFunc(slices.Concat(e.operands, slices.Concat(e.alternatives...)), isCell) {
			return e.field
		}
	}
	return schema.FieldCorrect // the score of a wide table has no operand
}

// CheckNames returns an error if one of the column names is not UTF-8.
func (f *File) CheckNames(names ...string) error {
	if utf8.ValidString(strings.Join(names, ",")) {
		return nil
	}
	return f.encodingError(dataplane.InputError{File: f.Name, Text: "the header is not UTF-8"}, westernExample)
}

// CheckGuess returns an error if the columns that guess finds in a header depend on its unknown encoding. All names that package
// detect knows, such as Schüler, can be written in Windows-1252.
func CheckGuess[T any](f File, header []string, guess func(header []string) T) error {
	err := f.CheckNames(header...)
	if err == nil {
		return nil
	}
	western := make([]string, len(header))
	for k, name := range header {
		western[k], _ = charmap.Windows1252.NewDecoder().String(name) // accepts all bytes
	}
	if reflect.DeepEqual(guess(header), guess(western)) {
		return nil
	}
	return err
}

// checkHeaderEncoding returns an error if a name that is not UTF-8 may belong to a mapped column, or to a question of a wide table.
func (f *File) checkHeaderEncoding(header []string, names [schema.NumFields]string) error {
	isPlainNote := f.member != nil && len(header) < 2
	if !f.isText || isPlainNote {
		return nil
	}
	isUnmatched := func(name string) bool {
		return utf8.RuneCountInString(name) < len(name) && detect.MatchColumn(name, header) < 0
	}
	own := f.ownNames(names)
	findsQuestions := names[schema.FieldCorrect] == settings.ScoreColumn && detect.HasNames(header, own)
	if findsQuestions || slices.ContainsFunc(schema.OperandNames(own[:]...), isUnmatched) {
		return f.CheckNames(header...)
	}
	return nil
}

// withStrayBytes reverses the replacement of invalid bytes in JSON, so that the checks of this file apply. The bytes themselves are lost.
func withStrayBytes(texts []string) []string {
	texts = slices.Clone(texts)
	for k, text := range texts {
		texts[k] = strings.ReplaceAll(text, string(utf8.RuneError), "\xff")
	}
	return texts
}

// replaceStrayBytes replaces the bytes of a JSON object that are not UTF-8, so that its other values can be read.
func replaceStrayBytes(object string) (text string, replaced bool) {
	if utf8.ValidString(object) {
		return object, false
	}
	return strings.ToValidUTF8(object, string(utf8.RuneError)), true
}

func hasReplacement(text string) bool { return strings.ContainsRune(text, utf8.RuneError) }
