package decode

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"cohort/dataplane"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// A single-byte encoding accepts all bytes, so it would misspell the names in a UTF-8 file and split their students. Real text in
// such an encoding is almost never valid UTF-8 as a whole. A part of it may be, so only the end of the file decides.

// decodeCodePage is like decodeUTF8 for a file with a single-byte encoding. It returns an error if the file is really UTF-8.
func (f *File) decodeCodePage(s *sender, in *bufio.Reader) error {
	hidesHeader := f.member != nil && hasUTF8Name(in, f.allNames(s.names))
	raw := &utf8Watcher{in: in}
	text := f.openText(s, raw)
	if _, err := text.Peek(sampleBytes); errors.Is(err, io.EOF) && f.member == nil && raw.isUTF8() {
		return f.codePageError() // precedes the errors that misspelt values would cause
	}
	err := f.decodeUTF8(s, text)
	if errors.Is(err, errNotLog) && !hidesHeader {
		return err // a directory may have notes in any encoding
	}
	mayBeMisspelt := isProbeResult(err) && raw.hasNonASCII
	if err != nil && !mayBeMisspelt {
		return err
	}
	if readErr := raw.readRest(); readErr != nil {
		return readErr
	}
	if raw.isUTF8() {
		return f.codePageError()
	}
	return err
}

func (f *File) codePageError() error {
	text := fmt.Sprintf("the file is UTF-8, but data.encoding is %s, which would misspell its names. Either save it with a "+
		`byte-order mark ("CSV UTF-8" in Excel), or convert the job's other files to UTF-8 and remove data.encoding`, f.Encoding)
	return EncodingError{&dataplane.InputError{File: f.Name, Text: text}}
}

// hasUTF8Name reports whether the start of a file spells a mapped column in UTF-8, so that another encoding would not find it.
func hasUTF8Name(in *bufio.Reader, names [schema.NumFields]string) bool {
	head, _ := in.Peek(readAhead) // any error recurs when the file is read
	return slices.ContainsFunc(schema.OperandNames(names[:]...), func(name string) bool {
		loose := detect.LooseName(name)
		return utf8.RuneCountInString(loose) < len(loose) && strings.Contains(detect.LooseName(string(head)), loose)
	})
}

// utf8Watcher passes a stream on unchanged, and records whether it is UTF-8.
type utf8Watcher struct {
	in          io.Reader
	partial     []byte // the start of a character that the next read may complete
	hasNonASCII bool
	isInvalid   bool
}

func (w *utf8Watcher) Read(p []byte) (int, error) {
	n, err := w.in.Read(p)
	if !w.isInvalid {
		w.partial = append(w.partial, p[:n]...)
		complete := withoutPartialRune(w.partial)
		w.isInvalid = !utf8.Valid(complete)
		w.hasNonASCII = w.hasNonASCII || utf8.RuneCount(complete) < len(complete)
		w.partial = slices.Delete(w.partial, 0, len(complete))
	}
	return n, err
}

// readRest reads up to the end of the stream, or up to the first byte that is not UTF-8.
func (w *utf8Watcher) readRest() error {
	buffer := make([]byte, readAhead)
	for !w.isInvalid {
		_, err := w.Read(buffer)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isUTF8 reports whether the bytes so far are valid UTF-8, and more than ASCII.
func (w *utf8Watcher) isUTF8() bool { return w.hasNonASCII && !w.isInvalid && len(w.partial) == 0 }

// withoutPartialRune removes an incomplete character from the end of a text.
func withoutPartialRune(text []byte) []byte {
	for start := max(0, len(text)-utf8.UTFMax+1); start < len(text); start++ {
		if !utf8.FullRune(text[start:]) {
			return text[:start]
		}
	}
	return text
}
