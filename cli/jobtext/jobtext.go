// Package jobtext reads the text of a job file, and tells a user who has passed another kind of file, such as an event log.
package jobtext

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"

	"go.yaml.in/yaml/v3"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/support/bytesize"
)

// ReadFile is like Read for the file at path.
func ReadFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return nil, notJobFileError(path, 0, "it is a directory")
	}
	return Read(path, f)
}

// Read returns the text of a job file. If the input is too large for a job file, it stops reading and returns a
// *jobfile.SpecError. name identifies the input in errors.
func Read(name string, in io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(in, jobfile.MaxSpecBytes+1))
	if err != nil {
		return nil, err
	}
	if len(text) > jobfile.MaxSpecBytes {
		return nil, notJobFileError(name, 0, "a job file has at most "+bytesize.Format(jobfile.MaxSpecBytes))
	}
	return text, nil
}

// ExplainError takes the error from parsing text as a job file. If text is another kind of file, it returns one error that
// says so. Otherwise it returns err.
func ExplainError(text []byte, err error) error {
	invalid, ok := errors.AsType[*jobfile.SpecError](err)
	if !ok || resemblesJobFile(text) {
		return err
	}
	if slices.ContainsFunc(invalid.Faults, func(f jobfile.Fault) bool { return f.Set }) {
		return err // the overrides may supply all keys
	}
	first := invalid.Faults[0]
	return notJobFileError(first.Where, first.Line, first.Text)
}

func notJobFileError(name string, line int, reason string) error {
	text := fmt.Sprintf(`not a job file (%s). If it is an event log, create a job file with "cohort job init --from FILE"`, reason)
	return &jobfile.SpecError{Faults: []jobfile.Fault{{Where: name, Line: line, Text: text}}}
}

// mainKey matches a line that begins with a usual top-level key of a job file, or of another file of "cohort apply". At the
// start of the text it matches any key, because the key may be misspelt.
var mainKey = regexp.MustCompile(`\A[a-z_]+:\s|(?m)^[ {]*(name|kind|data|source|alerts|deployment):`)

// resemblesJobFile reports whether text was probably written as a job file, even if it has syntax errors.
func resemblesJobFile(text []byte) bool {
	isBlank := len(bytes.TrimSpace(text)) == 0
	isBinary := bytes.IndexByte(text, 0) >= 0
	return isBlank || (!isBinary && mainKey.Match(text)) || isJobDocument(text)
}

// isJobDocument reports whether text is one mapping with a name or a kind, as a job file in JSON or UTF-16 is.
func isJobDocument(text []byte) bool {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var keys struct{ Name, Kind yaml.Node }
	if err := decoder.Decode(&keys); err != nil {
		return false
	}
	hasKey := !keys.Name.IsZero() || !keys.Kind.IsZero()
	err := decoder.Decode(new(yaml.Node))
	return hasKey && errors.Is(err, io.EOF)
}
