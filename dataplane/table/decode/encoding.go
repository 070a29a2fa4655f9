package decode

import (
	"bufio"
	"io"
	"math"
	"strings"
	"unicode/utf8"

	"cohort/dataplane/format/csv"
	"cohort/dataplane/table/schema"
)

// toUTF8 returns a reader that converts in to UTF-8, and a function that reports the detected encoding. Free text, such
// as feedback, often has corrupt characters. Under the current rules, they cause an error only if they may affect a
// column that is read.
func (f *File) toUTF8(in *bufio.Reader) (text io.Reader, encoding func() string) {
	switch {
	case f.Rules.Before(schema.FormRules):
		if startsWith(in, "\uFEFF") {
			_, _ = in.Discard(len("\uFEFF")) // cannot fail because the bytes are buffered
		}
		return in, func() string { return "" }
	case f.Rules.Before(schema.CheckedRules):
		return csv.ToUTF8(in, f.Encoding)
	}
	return csv.ToUTF8Lenient(in, f.Encoding)
}

// encodingGuess tracks whether the result depends on the encoding of a text.
type encodingGuess struct {
	encoding func() string // returns the encoding detected so far
	matters  bool          // a cell that was read is not ASCII
}

// checkEncoding returns an error if the file's encoding is unknown and affects the result. The encoding affects the
// result once the cells of this call, or of an earlier call, contain non-ASCII text.
func (f *File) checkEncoding(cells []byte) error {
	g := f.guess
	if g == nil || f.Rules.Before(schema.CheckedRules) {
		return nil
	}
	g.matters = g.matters || !csv.IsASCII(cells)
	if g.matters && g.encoding() == csv.UnknownEncoding {
		return f.textError(0, csv.ErrEncoding)
	}
	return nil
}

// checkHeaderEncoding is like checkEncoding, but for a header. The encoding of the column names matters only if they
// name the questions of a wide table, or if a mapped column is not found.
func (f *File) checkHeaderEncoding(header []string, names [schema.NumFields]string) error {
	if f.guess == nil {
		return nil
	}
	score := f.headerScorer(names)
	if score(header) == math.MaxInt { // all mapped columns were found
		return nil
	}
	return f.checkEncoding([]byte(strings.Join(header, "")))
}

// replaceStrayBytes replaces the bytes of a JSON object that are not UTF-8, so that its other values can be read.
func (f *File) replaceStrayBytes(object string) (text string, replaced bool) {
	if f.Rules.Before(schema.CheckedRules) || utf8.ValidString(object) {
		return object, false
	}
	return strings.ToValidUTF8(object, string(utf8.RuneError)), true
}

func hasReplacement(text string) bool { return strings.ContainsRune(text, utf8.RuneError) }
