package decode

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
)

// isSkippable reports whether a member that failed to decode can be skipped. This is the case if it is blank, or if it
// has an unsupported binary format and no table file extension. In the second case isSkippable sets m.cause.
func (m *member) isSkippable() bool {
	rc, err := m.file.Open(m.reader.ctx)
	if err != nil {
		return false
	}
	defer rc.Close() //nolint:errcheck // read only
	in, err := decompressInput(bufio.NewReaderSize(rc, readAhead))
	if err != nil {
		return false
	}
	for _, magic := range []string{magicParquet, magicZip, magicUTF16LE, magicUTF16BE} { // supported formats with zero bytes
		if startsWith(in, magic) {
			return false
		}
	}

	head, err := in.Peek(readAhead)
	content := bytes.TrimSpace(bytes.TrimPrefix(head, []byte("\uFEFF")))
	if errors.Is(err, io.EOF) && len(content) == 0 {
		return true
	}
	isBinary := bytes.IndexByte(head, 0) >= 0
	if !isBinary || listing.HasTableExtension(m.file.Name) {
		return false
	}
	m.cause = listing.NoFormat
	return true
}

// checkHeader returns errNotLog if the file is a member of a directory and its header is not a log header. Directories
// often contain notes, question tables and student lists as well as logs. isText is true for delimited text. The
// function records its verdict in f.member, so that an accepted file is not checked again.
func (f *File) checkHeader(header []string, isText bool) error {
	m := f.member
	if m == nil || m.accepted || f.Rules.Before(schema.FormRules) {
		return nil
	}
	names := f.ownNames(m.reader.names)
	if detect.ArePositions(names) { // columns that are named by position cannot be checked against a header
		return nil
	}
	if m.isLog(header, names) {
		m.accepted = true
		if isText {
			m.header = header
		}
		return nil
	}

	m.cause = listing.NoColumns
	looksLikeData := len(header) > 2 && slices.ContainsFunc(header, isNumeric)
	if isText && looksLikeData && !f.Rules.Before(schema.ExportRules) {
		m.cause = listing.NoHeader
		m.firstRow = header
	}
	return errNotLog
}

// isLog reports whether a header looks like that of an event log. It looks for the mapped student, item, skill and
// answer columns. The header must have all of them, or at least two that include the student or the answer. If no
// columns are mapped yet, they are guessed and only the second rule applies. isLog also sets m.matches.
func (m *member) isLog(header []string, names [schema.NumFields]string) bool {
	isGuessing := m.file.onHeader != nil // Header is reading the file, so no columns are mapped yet
	if isGuessing {
		header = m.file.withPartitions(header)
		if _, wide := detect.GuessWide(header); wide || detect.IsCaliper(header) {
			return true
		}
		names = schema.NamesOf(detect.GuessColumns(header))
	}

	isInHeader := func(name string) bool { return detect.MatchColumn(name, header) >= 0 }
	var found [schema.NumFields]bool
	mapped := 0
	matches := 0
	for _, field := range []schema.Field{schema.FieldStudent, schema.FieldItem, schema.FieldSkill, schema.FieldCorrect} {
		operands := slices.DeleteFunc(schema.OperandNames(names[field]), schema.IsVirtual)
		if len(operands) == 0 {
			continue
		}
		mapped++
		found[field] = slices.ContainsFunc(operands, isInHeader) || isInHeader(names[field])
		if found[field] {
			matches++
		}
	}

	isAboutAnswers := found[schema.FieldStudent] || found[schema.FieldCorrect]
	if isAboutAnswers {
		m.matches = matches
	}
	return (!isGuessing && matches == mapped) || (isAboutAnswers && matches > 1)
}

var jsonKey = regexp.MustCompile(`("[^"\n]+")\s*:`)

// checkJSON is like checkHeader, but for JSON. It uses the keys at any depth as the header. Later objects may have
// other keys, so a file that is longer than the buffer counts as a log.
func (f *File) checkJSON(text *bufio.Reader) error {
	m := f.member
	if m == nil || m.accepted || f.Rules.Before(schema.ExportRules) {
		return nil
	}
	for _, size := range []int{1 << 10, text.Size()} { // the first object is usually enough
		sample, err := text.Peek(size)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil //nolint:nilerr // the error recurs when the file is read
		}
		fillsBuffer := err == nil && size == text.Size()
		if m.isJSONLog(sample) || fillsBuffer {
			m.accepted = true
			return nil
		}
	}
	m.cause = listing.NoColumns
	return errNotLog
}

// isJSONLog applies isLog to the keys in a sample of JSON. It compares only the last key of a dotted path.
func (m *member) isJSONLog(sample []byte) bool {
	var keys []string
	for _, match := range jsonKey.FindAllSubmatch(sample, -1) {
		key := string(match[1])
		if plain, err := strconv.Unquote(key); err == nil {
			key = plain
		}
		keys = append(keys, lastKey(key))
	}
	slices.Sort(keys)
	names := m.file.ownNames(m.reader.names)
	for field, name := range names {
		names[field] = lastKeys(name)
	}
	return m.isLog(slices.Compact(keys), names)
}

// lastKey returns the innermost key of a dotted path.
func lastKey(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
