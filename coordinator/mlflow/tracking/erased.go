package tracking

import (
	"regexp"
	"slices"
	"strings"
)

// DigestLength is how much of the id of one of cohort's data sets names it. Commands take that as the id.
const DigestLength = 12

// hexRun finds what may be such an id, or its beginning.
var hexRun = regexp.MustCompile(`[0-9a-f]{12,}`)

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

// has reports whether the digest, name or source of a logged data set has one of the ids, whole or in part.
func (s erasedSet) has(in DatasetInput) bool {
	return len(s) > 0 && slices.ContainsFunc(hexRun.FindAllString(in.Dataset.Digest+" "+in.Dataset.Name+" "+in.Dataset.Source, -1), func(begin string) bool {
		return strings.HasPrefix(s[begin[:DigestLength]], begin)
	})
}
