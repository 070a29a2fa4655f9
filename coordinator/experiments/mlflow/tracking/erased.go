package tracking

import (
	"regexp"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// DigestLength is the length of the ID prefix that identifies a cohort dataset. Commands accept this prefix as the ID.
const DigestLength = 12

// hexRun matches strings that may be a dataset ID or a prefix of one.
var hexRun = regexp.MustCompile(`[0-9a-f]{12,}`)

// findIDs returns the possible IDs of cohort datasets that appear in the digest, name or source of the logged datasets.
func findIDs(inputs ...DatasetInput) (ids []string) {
	for _, in := range inputs {
		ids = append(ids, hexRun.FindAllString(in.Dataset.Digest+" "+in.Dataset.Name+" "+in.Dataset.Source, -1)...)
	}
	return ids
}

// erasedDataset records a cohort dataset that contained an erased student. Runs may no longer log the dataset, because
// such a run would keep the student's data after the erasure.
type erasedDataset struct {
	ID string `json:"id"`
}

func (d *erasedDataset) key() string    { return "erased/" + d.ID }
func (d *erasedDataset) addTo(s *Store) { s.erased.add(d.ID) }

// Encode implements journal.Record.
func (d *erasedDataset) Encode() ([]byte, []string, error) { return encodeRecord(d) }

// erasedSet maps the first DigestLength characters of each erased dataset's ID to the full ID.
type erasedSet map[string]string

func (s erasedSet) add(id string) { s[id[:min(len(id), DigestLength)]] = id }

// hasAny reports whether any of the IDs or ID prefixes from findIDs matches a dataset in the set.
func (s erasedSet) hasAny(ids []string) bool {
	return slices.ContainsFunc(ids, func(begin string) bool {
		return len(begin) >= DigestLength && strings.HasPrefix(s[begin[:DigestLength]], begin)
	})
}

// erasedOwner is a tombstone for a run or logged model that an erasure removed. The tombstone rejects further writes
// from a client that is still running.
type erasedOwner struct {
	ID string `json:"id"`
}

func (o *erasedOwner) key() string    { return "gone/" + o.ID }
func (o *erasedOwner) addTo(s *Store) { s.gone[o.ID] = true }

// Encode implements journal.Record.
func (o *erasedOwner) Encode() ([]byte, []string, error) { return encodeRecord(o) }

// checkNotErased returns an error if any of the strings is the ID of an erased run or model. To check a file path, pass
// its elements.
func (s *Store) checkNotErased(ids ...string) error {
	if k := slices.IndexFunc(ids, func(id string) bool { return s.gone[id] }); k >= 0 {
		return refuseWith(wire.CodeNotFound, "%s was deleted because it contained data of an erased student", ids[k])
	}
	return nil
}
