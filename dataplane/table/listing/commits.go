package listing

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane"
)

// Databricks and Spark Structured Streaming create data files (parts) under their final names before they commit them.
//
// Databricks creates _started_ID in each directory that a write changes, and names the parts part-N-tid-ID-…. On
// success it creates _committed_ID, which lists the added and the removed files. A vacuum deletes old markers, so a
// part without any marker is committed.
//
// A Spark Structured Streaming file sink lists the parts of batch N in _spark_metadata/N. N.compact lists the parts of
// all batches up to N.

const (
	startedPrefix   = "_started_"
	committedPrefix = "_committed_"
	sinkLog         = "_spark_metadata"
	partPrefix      = "part-"
)

// Parent is the name prefix of entries from above the listed directory. They occur when the directory is one partition
// of a Spark streaming sink, whose commit records are in the sink's root.
const Parent = "../"

// SinkLogPrefix is the name prefix of a streaming sink's commit records, relative to the sink's root.
const SinkLogPrefix = sinkLog + "/"

// RecordPrefixes returns the prefixes of the names of commit records, relative to their directory.
func RecordPrefixes() []string { return []string{startedPrefix, committedPrefix, SinkLogPrefix} }

// IsPart reports whether a file is named like the output of Spark. Only such a file can be uncommitted.
func IsPart(name string) bool {
	base := path.Base(name)
	return strings.HasPrefix(base, partPrefix) || transactionID.MatchString(base)
}

var transactionID = regexp.MustCompile(`-tid-([0-9a-z]+)-`)

// commits has the content of the commit records in a listing.
type commits struct {
	tracked map[string]bool            // the Databricks writes that have a marker file, keyed by directory + write ID
	added   map[string]bool            // paths of the files that committed Databricks writes have added
	removed map[string]bool            // paths of the files that committed Databricks writes have removed
	sinks   map[string]map[string]bool // for the root of each streaming sink, the base names of its committed parts
}

// readCommits reads the commit records of Databricks and of Spark streaming sinks.
func (l Listing) readCommits() (*commits, error) {
	c := &commits{
		tracked: map[string]bool{},
		added:   map[string]bool{},
		removed: map[string]bool{},
		sinks:   map[string]map[string]bool{},
	}
	batches := map[string][]string{} // the files of each sink's log, keyed by the sink's root
	for _, e := range l.Entries {
		dir, base := path.Split(e.Name)
		if strings.HasSuffix("/"+dir, "/"+SinkLogPrefix) {
			root := strings.TrimSuffix(dir, SinkLogPrefix)
			batches[root] = append(batches[root], base)
			continue
		}
		if err := l.readMarker(c, e); err != nil {
			return nil, err
		}
	}

	for _, root := range slices.Sorted(maps.Keys(batches)) {
		parts := map[string]bool{}
		c.sinks[root] = parts
		for _, batch := range currentBatches(batches[root]) {
			err := l.readRecord(root+SinkLogPrefix+batch, func(r io.Reader) error { return addBatch(parts, r) })
			if err != nil {
				return nil, err
			}
		}
	}
	return c, nil
}

// readMarker adds an entry to c if it is a _started_ID or _committed_ID file of Databricks.
func (l Listing) readMarker(c *commits, e Entry) error {
	dir, base := path.Split(e.Name)
	if id, isStart := strings.CutPrefix(base, startedPrefix); isStart {
		c.tracked[dir+id] = true
		return nil
	}
	id, isCommit := strings.CutPrefix(base, committedPrefix)
	if !isCommit || e.Size <= 0 || IsHidden(dir) || strings.Contains(id, ".") { // skip other files, empty or hidden markers, and names with an extension
		return nil
	}
	c.tracked[dir+id] = true
	return l.readRecord(e.Name, func(r io.Reader) error { return c.addTransaction(dir, r) })
}

// readRecord opens a commit record and passes it to decode. A corrupt record is an error, because guessing could lose
// or duplicate answers.
func (l Listing) readRecord(name string, decode func(io.Reader) error) error {
	r, err := l.Open(name)
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // read only
	err = decode(r)
	_, syntax := errors.AsType[*json.SyntaxError](err)
	_, mistyped := errors.AsType[*json.UnmarshalTypeError](err)
	if syntax || mistyped || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return &dataplane.InputError{
			File: l.Root + "/" + name,
			Text: "the commit record is corrupt, so it is unknown which files are valid: export the data again to an empty directory",
		}
	}
	return err
}

// addTransaction adds the content of a _committed_ID file.
func (c *commits) addTransaction(dir string, r io.Reader) error {
	var changes struct {
		Added   []string `json:"added"`
		Removed []string `json:"removed"`
	}
	if err := json.NewDecoder(r).Decode(&changes); err != nil {
		return err
	}
	for _, name := range changes.Added {
		c.added[dir+name] = true
	}
	for _, name := range changes.Removed {
		c.removed[dir+name] = true
	}
	return nil
}

// currentBatches returns the files of a sink's log in order, starting with the last .compact file.
func currentBatches(names []string) (current []string) {
	byNumber := map[int]string{}
	for _, name := range names {
		if n, err := strconv.Atoi(strings.TrimSuffix(name, ".compact")); err == nil {
			byNumber[n] = max(byNumber[n], name) // prefer N.compact to N
		}
	}
	for _, n := range slices.Sorted(maps.Keys(byNumber)) {
		if strings.HasSuffix(byNumber[n], ".compact") {
			current = nil
		}
		current = append(current, byNumber[n])
	}
	return current
}

// addBatch adds the parts listed in one file of a sink's log. The file has a version line followed by one JSON object
// per part. The paths are absolute URIs of the sink's original location, so parts are matched by their unique base
// names. This also works for a copy of the sink.
func addBatch(parts map[string]bool, r io.Reader) error {
	text := bufio.NewReader(r)
	if _, err := text.ReadString('\n'); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	decoder := json.NewDecoder(text)
	for {
		var part struct {
			Path   string `json:"path"`
			Action string `json:"action"`
		}
		err := decoder.Decode(&part)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		name := path.Base(part.Path)
		if plain, err := url.PathUnescape(name); err == nil {
			name = plain
		}
		parts[name] = part.Action != "delete"
	}
}

// excludes reports whether the commit records exclude a file. The cause is meaningful only if the second result is
// true. A file is excluded if a later write removed it, or if it belongs to a Databricks write or a streaming sink that
// has not committed it.
func (c *commits) excludes(name string) (Cause, bool) {
	dir, base := path.Split(name)
	if c.removed[name] {
		return Removed, true
	}
	if id := transactionID.FindStringSubmatch(base); id != nil && c.tracked[dir+id[1]] {
		return Uncommitted, !c.added[name]
	}
	parts := c.sinkOf(dir)
	belongsToSink := parts != nil && strings.HasPrefix(base, partPrefix)
	return Uncommitted, belongsToSink && !parts[base]
}

// sinkOf returns the committed parts of the sink that has dir as its root or as a partition. It returns nil if there is
// no such sink.
func (c *commits) sinkOf(dir string) map[string]bool {
	for dir != "" {
		if parts := c.sinks[dir]; parts != nil {
			return parts
		}
		if !isPartition(path.Base(dir)) {
			return nil
		}
		dir, _ = path.Split(strings.TrimSuffix(dir, "/")) // the parent directory
	}
	// The sink's root may be the listed directory itself, or a directory above it.
	if parts := c.sinks[""]; parts != nil {
		return parts
	}
	return c.sinks[Parent]
}

func (c *commits) removedFiles() []string { return slices.Sorted(maps.Keys(c.removed)) }
