package tracking

import (
	"regexp"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// DigestLength is how much of the id of one of cohort's data sets names it. Commands take that as the id.
const DigestLength = 12

// hexRun finds what may be such an id, or its beginning.
var hexRun = regexp.MustCompile(`[0-9a-f]{12,}`)

// findIDs returns what may be ids of cohort's data sets in the digests, names and sources of logged ones.
func findIDs(inputs ...DatasetInput) (ids []string) {
	for _, in := range inputs {
		ids = append(ids, hexRun.FindAllString(in.Dataset.Digest+" "+in.Dataset.Name+" "+in.Dataset.Source, -1)...)
	}
	return ids
}

// erasedDataset is one of cohort's data sets that has had a student who is forgotten. A run that logged it would outlive her.
type erasedDataset struct {
	ID string `json:"id"`
}

func (d *erasedDataset) key() string    { return "erased/" + d.ID }
func (d *erasedDataset) addTo(s *Store) { s.erased.add(d.ID) }

// Encode implements journal.Record.
func (d *erasedDataset) Encode() ([]byte, []string, error) { return encodeRecord(d) }

// erasedSet has ids of data sets by their digests.
type erasedSet map[string]string

func (s erasedSet) add(id string) { s[id[:min(len(id), DigestLength)]] = id }

// hasAny reports whether the set has one of the ids that findIDs has returned.
func (s erasedSet) hasAny(ids []string) bool {
	return slices.ContainsFunc(ids, func(begin string) bool {
		return len(begin) >= DigestLength && strings.HasPrefix(s[begin[:DigestLength]], begin)
	})
}

// erasedOwner is a run or a logged model that has gone with a student. Its client may still be at work.
type erasedOwner struct {
	ID string `json:"id"`
}

func (o *erasedOwner) key() string    { return "gone/" + o.ID }
func (o *erasedOwner) addTo(s *Store) { s.gone[o.ID] = true }

// Encode implements journal.Record.
func (o *erasedOwner) Encode() ([]byte, []string, error) { return encodeRecord(o) }

// checkNotGone refuses what belongs to an erased run or model, such as a file that has its id in its path.
func (s *Store) checkNotGone(ids ...string) error {
	if k := slices.IndexFunc(ids, func(id string) bool { return s.gone[id] }); k >= 0 {
		return refuseWith(wire.CodeNotFound, "%s was deleted because it contained data of an erased student", ids[k])
	}
	return nil
}
