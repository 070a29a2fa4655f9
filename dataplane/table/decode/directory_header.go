package decode

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// Tools such as split(1), and some database exports, divide a table into several files and write the header only into
// the first file.

// borrowHeader returns a neighbouring log's header for a file that has none. It tries the nearest preceding log first,
// and then the nearest following log. For a pair such as log-2.csv and log.csv, where the first part sorts last, it
// tries them in the opposite order. It returns errNotLog if neither header fits the file's first row.
func (m *member) borrowHeader() ([]string, error) {
	if err := m.reader.linkNeighbours(); err != nil {
		return nil, err
	}
	lenders := []*member{m.before, m.after}
	// Prefer the following log if this file's name extends its name, as log-2.csv extends log.csv.
	if m.after != nil {
		nextName := m.after.file.Name
		nextStem := strings.TrimSuffix(nextName, listing.ExtensionOf(nextName))
		if strings.HasPrefix(m.file.Name, nextStem) {
			slices.Reverse(lenders)
		}
	}
	for _, lender := range lenders {
		if lender != nil && m.file.fitsHeader(m.firstRow, lender.header, m.reader.names) {
			return lender.header, nil
		}
	}
	return nil, errNotLog
}

// linkNeighbours reads the headers of all files, and sets each member's before and after fields. Later calls do nothing.
func (r *directoryReader) linkNeighbours() error {
	if r.byName != nil {
		return nil
	}
	r.byName = slices.Clone(r.members)
	if r.earlier != nil {
		files, err := r.earlier(r.ctx)
		if err != nil {
			return err
		}
		for _, f := range files {
			f.sequences = r.members[0].file.sequences
			r.byName = append(r.byName, &member{reader: r, file: f})
		}
		slices.SortFunc(r.byName, func(a, b *member) int { return strings.Compare(a.file.Name, b.file.Name) })
	}

	var before *member // the last file so far that has a header
	firstWaiting := 0  // the files from this index on have no following header yet
	for k, m := range r.byName {
		header, err := m.ownHeader()
		if err != nil {
			return err
		}
		m.before = before
		if header != nil {
			lender := &member{file: m.file, header: header}
			for _, waiting := range r.byName[firstWaiting:k] {
				waiting.after = lender
			}
			before = lender
			firstWaiting = k
		}
	}
	return nil
}

// ownHeader returns the header of a log in delimited text, or nil. It ignores input errors, which are reported when the
// file is read. If the member has not been examined yet, ownHeader decodes its first rows.
func (m *member) ownHeader() ([]string, error) {
	if m.examined || listing.ExtensionOf(m.file.Name) == ".parquet" {
		return m.header, nil
	}
	probe := &member{reader: m.reader, file: m.file}
	probe.file.skipped = nil
	err := decodeAhead(m.reader.ctx, m.reader.names, func(*Batch) error { return ErrEnough }, probe.decodeChecked)
	if isProbeResult(err) {
		err = nil
	}
	return probe.header, err
}

// fitsHeader reports whether row could be a data row of a table with this header. It must have the same number of
// fields. Its time must be missing or look like a number or a date, and its outcome must be a number or have no digits.
func (f *File) fitsHeader(row, header []string, names [schema.NumFields]string) bool {
	if len(row) != len(header) {
		return false
	}
	cellOf := func(field schema.Field) (cell string, ok bool) {
		k := detect.MatchColumn(names[field], header)
		if names[field] == "" || k < 0 {
			return "", false
		}
		return row[k], true
	}

	if at, ok := cellOf(schema.FieldTime); ok && !value.Missing(at) && !f.isGap(at) && !isNumeric(at) {
		return false
	}
	outcome, ok := cellOf(schema.FieldCorrect)
	if !ok || names[schema.FieldKey] != "" { // with an answer key, the outcome is a response, which may be any text
		return true
	}
	number := strings.NewReplacer(",", ".", "%", "").Replace(strings.TrimSpace(outcome))
	_, err := strconv.ParseFloat(number, 64)
	return err == nil || !strings.ContainsFunc(outcome, unicode.IsDigit)
}

// isNumeric reports whether a cell looks like a number or a date, and not like the name of a column such as "q1".
func isNumeric(cell string) bool { return numberOrYear.MatchString(cell) }

var numberOrYear = regexp.MustCompile(`^\s*\d|\b\d{4}\b`)
