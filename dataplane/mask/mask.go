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

// DefaultKey is the public mask key. It is the same in every installation, and masks the jobs whose stored files name no key.
const DefaultKey = "cohort default mask key, version 1"

// Public selects DefaultKey where users may otherwise give a secret reference.
const Public = "public"

// maskBytes is the number of HMAC bytes in a masked ID.
const maskBytes = 16

// Masker masks student IDs with HMAC-SHA256 (RFC 2104) and caches the results. It is not safe for concurrent use.
type Masker struct {
	// AsWritten disables all normalization, so 12 and 12.0 are different students. It is for existing datasets that
	// were created that way. Set it before the first call of Mask.
	AsWritten bool
	// Unseen treats IDs as different students even if they differ only in invisible characters, such as a no-break
	// space (see value.Name). It is for existing datasets that were created that way. Set it before the first call of
	// Mask.
	Unseen bool
	// Forgotten holds the erased students, who get no masked ID. It may be nil.
	Forgotten dataplane.Forgotten

	key    []byte
	mac    hash.Hash // nil until it is needed
	seen   intern.Texts
	last   uint32   // index in seen of lastID
	lastID string   // the unmasked ID that was last passed to Mask
	masked []string // masked IDs, indexed by their number in seen
}

// New returns a Masker with the given key.
func New(key []byte) *Masker { return &Masker{key: key} }

// HasForgotten reports whether the student with the given masked ID has been erased.
func (m *Masker) HasForgotten(masked string) bool {
	return m.Forgotten != nil && m.Forgotten.FindMasked(m.Fingerprint(), masked) != ""
}

// Mask returns the masked form of a student ID as 32 hex digits, or "" if the student has been erased.
func (m *Masker) Mask(student string) string {
	if len(m.masked) == 0 || student != m.lastID {
		var isNew bool
		m.last, isNew = m.seen.Add(student)
		if isNew {
			m.masked = append(m.masked, m.compute(student))
		}
		m.lastID = m.seen.Text(m.last)
	}
	return m.masked[m.last]
}

// Len returns the number of distinct IDs that Mask has been given. They are numbered from 0, in order of first use.
func (m *Masker) Len() int { return len(m.masked) }

// Last returns the number (see Len) of the ID that was last passed to Mask.
func (m *Masker) Last() int { return int(m.last) }

// ID returns the unmasked ID with the given number. The result must not be stored or displayed.
func (m *Masker) ID(number int) string { return m.seen.Text(uint32(number)) }

// IsErased reports whether the student with the given unmasked ID has been erased.
func (m *Masker) IsErased(student string) bool {
	if m.Forgotten == nil {
		return false
	}
	id := m.formOf(student)
	return m.Forgotten.Has(student) || (id != student && m.Forgotten.Has(id))
}

// exactErasures is an optional interface of Masker.Forgotten.
type exactErasures interface {
	// IsExact reports whether the erasure of an ID leaves the xAPI accounts with that name alone.
	IsExact(student string) bool
}

// IsErasedAtEverySite reports whether an erasure covers all xAPI accounts with the given name.
func (m *Masker) IsErasedAtEverySite(name string) bool {
	if !m.IsErased(name) {
		return false
	}
	exact, ok := m.Forgotten.(exactErasures)
	return !ok || !exact.IsExact(m.formOf(name))
}

// compute masks an ID without using the cache.
func (m *Masker) compute(student string) string {
	if m.IsErased(student) {
		return ""
	}
	id := m.formOf(student)
	if m.mac == nil {
		m.mac = hmac.New(sha256.New, m.key)
	}
	m.mac.Reset()
	m.mac.Write([]byte(id))
	return hex.EncodeToString(m.mac.Sum(nil)[:maskBytes])
}

// formOf returns the normalized form of a student ID, which is the input to the HMAC.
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

// ResolveKey returns the mask key for a secret reference (see secret.Forms). If ref is empty, it returns DefaultKey
// with named == false.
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
