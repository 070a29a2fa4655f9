// Package mask pseudonymizes student IDs by replacing them with masked IDs that do not reveal the
// originals.
package mask

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"hash"

	"cohort/dataplane"
	"cohort/dataplane/storage/secret"
	"cohort/dataplane/support/intern"
	"cohort/dataplane/table/value"
)

// DefaultKey is the key that students are masked with if the job names none.
const DefaultKey = "cohort default mask key, version 1"

// maskBytes is how many bytes of the HMAC are used for a masked id.
const maskBytes = 16

// Masker masks student ids with HMAC-SHA256 (RFC 2104). It remembers the ids that it has seen. It
// is for one goroutine.
type Masker struct {
	// AsWritten masks 12 and 12.0 as two students. It is for datasets that were begun in this way,
	// and is set before the first call of Mask.
	AsWritten bool
	// Unseen masks ids as several students that differ only in what nobody sees, such as a no-break space (see
	// value.Name). It is for datasets that were begun in this way, and is set before the first call of Mask.
	Unseen bool
	// Forgotten students have no masked id; nil: there are none.
	Forgotten dataplane.Forgotten

	key    []byte
	mac    hash.Hash // nil until it is needed
	seen   intern.Texts
	last   uint32   // number of the id that was masked last
	lastID string   // that id
	masked []string // by the number of an id in seen
}

// New returns a Masker with the given key.
func New(key []byte) *Masker { return &Masker{key: key} }

// HasForgotten reports whether the student with a masked id is forgotten.
func (m *Masker) HasForgotten(masked string) bool {
	return m.Forgotten != nil && m.Forgotten.FindMasked(m.Fingerprint(), masked) != ""
}

// Mask returns the masked form of a student id: 32 hex digits, or none if the student is forgotten.
func (m *Masker) Mask(student string) string {
	if len(m.masked) == 0 || student != m.lastID {
		var isNew bool
		if m.last, isNew = m.seen.Add(student); isNew {
			m.masked = append(m.masked, m.compute(student))
		}
		m.lastID = m.seen.Text(m.last)
	}
	return m.masked[m.last]
}

// Len returns the number of distinct ids that Mask has been given. They are numbered from 0, in order of first use.
func (m *Masker) Len() int { return len(m.masked) }

// Last returns the number of the id that was masked last.
func (m *Masker) Last() int { return int(m.last) }

// ID returns the unmasked id with a number. It must not be stored or shown.
func (m *Masker) ID(number int) string { return m.seen.Text(uint32(number)) }

// compute is Mask for an id that has not been seen.
func (m *Masker) compute(student string) string {
	id := m.formOf(student)
	if m.Forgotten != nil && (m.Forgotten.Has(student) || id != student && m.Forgotten.Has(id)) {
		return ""
	}
	if m.mac == nil {
		m.mac = hmac.New(sha256.New, m.key)
	}
	m.mac.Reset()
	m.mac.Write([]byte(id))
	return hex.EncodeToString(m.mac.Sum(nil)[:maskBytes])
}

// formOf returns the form of a student's id that is masked.
func (m *Masker) formOf(student string) string {
	switch {
	case m.AsWritten:
		return student
	case m.Unseen:
		return value.StoredID(student)
	}
	return value.ID(student)
}

// Fingerprint returns 16 hex digits that identify the key but do not reveal it.
func (m *Masker) Fingerprint() string {
	h := hmac.New(sha256.New, m.key)
	h.Write([]byte("cohort mask key fingerprint"))
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// ResolveKey returns the mask key that a reference names (see secret.Forms). For an empty
// reference it returns DefaultKey, and named is false.
func ResolveKey(ref string) (key []byte, named bool, err error) {
	if ref == "" {
		return []byte(DefaultKey), false, nil
	}
	text, err := secret.Resolve(ref, "worker")
	if err != nil {
		return nil, false, err
	}
	return []byte(text), true, nil
}
