package tracking

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
)

// Origin records an item as it was last imported. It is the base of a three-way comparison with the source and with
// cohort's copy. It outlives the item, so that an import does not bring back a deleted item.
type Origin struct {
	Owner string `json:"owner"`          // the journal key of a run or logged model, or a similar key for other items
	Part  string `json:"part,omitempty"` // empty for the owner itself; otherwise PointsPart, a FilePart or a version number
	// Digest is the digest of the content as it was imported.
	Digest string `json:"digest,omitempty"`
	// Stamp is opaque to the server. The importer uses it to skip the files and points that it has sent.
	Stamp string `json:"stamp,omitempty"`
	// Experiment is cohort's ID of an imported experiment. Merged is set if cohort already had an experiment with that
	// name.
	Experiment string `json:"experiment,omitempty"`
	Merged     bool   `json:"merged,omitempty"`
}

// PointsPart is the Origin.Part of all metric points of a run or logged model.
const PointsPart = "points"

// FilePart returns the Origin.Part of a file. It is a hash, because a file's name may identify a student.
func FilePart(path string) string { return Digest(path) }

// DirectoryKey returns the Origin.Owner for a registered version's files if they belong to no run or logged model.
func DirectoryKey(id string) string { return "folder/" + id }

// Digest returns the first 32 hex digits of the SHA-256 of the values' JSON. Digests are persisted, so the encoding
// must not change.
func Digest(values ...any) string {
	text, _ := json.Marshal(values) //nolint:errchkjson // strings, integers and records
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

func (o *Origin) key() string { return "origin/" + o.Owner + "/" + o.Part }

func (o *Origin) addTo(s *Store) {
	if s.origins[o.Owner] == nil {
		s.origins[o.Owner] = map[string]*Origin{}
	}
	s.origins[o.Owner][o.Part] = o
	if o.Experiment != "" {
		s.importedIDs[o.Experiment] = true
	}
}

// Encode implements journal.Record.
func (o *Origin) Encode() ([]byte, []string, error) { return encodeRecord(o) }

// Origin returns the origin of an item, or nil if the item was never imported.
func (s *Store) Origin(owner, part string) *Origin { return s.origins[owner][part] }

// Stamps returns the non-empty Origin.Stamp values of a run, logged model or directory, keyed by Origin.Part.
func (s *Store) Stamps(owner string) map[string]string {
	stamps := map[string]string{}
	for part, o := range s.origins[owner] {
		if o.Stamp != "" {
			stamps[part] = o.Stamp
		}
	}
	return stamps
}

// dropOriginParts deletes the origins of an owner's files and points, and keeps the origin of the owner itself.
func (t *tx) dropOriginParts(owner string) {
	for part, o := range t.origins[owner] {
		if part != "" {
			delete(t.origins[owner], part)
			t.changes.Delete(o.key())
		}
	}
}

// Verdict is the outcome of importing an item.
type Verdict string

// The verdicts of an import. Only Copied changes the item.
const (
	Copied    Verdict = "copied"
	Unchanged Verdict = "unchanged" // the source has not changed since the last import; cohort's copy may have
	Conflict  Verdict = "conflict"  // both the source and cohort's copy have changed
	Deleted   Verdict = "deleted"   // it was deleted in cohort
	Erased    Verdict = "erased"    // it comes from data of an erased student
)

// Decide returns the verdict of a three-way comparison between o, cohort's copy (the digest current) and the source's
// item (the digest incoming). o is nil for a first import, and current is empty if cohort has no copy. overwrite
// resolves a conflict in favor of the source.
func (o *Origin) Decide(current, incoming string, overwrite bool) Verdict {
	var base string
	if o != nil {
		base = o.Digest
	}
	switch {
	case o != nil && current == "":
		return Deleted
	case incoming == base:
		return Unchanged
	case current == base || current == incoming || overwrite:
		return Copied
	}
	return Conflict
}
