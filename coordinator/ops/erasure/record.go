package erasure

import (
	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/table/value"
)

// idsOf returns a student's id and, if that has something in it that nobody sees, also the one without: data sets have
// both as one student.
func idsOf(student string) []string {
	if id := value.ID(student); id != value.StoredID(student) {
		return []string{student, id}
	}
	return []string{student}
}

// NewRecord returns the record by which a student is recognised without her id. keys are the mask keys that
// are known, and masked are her ids under others, by their fingerprints.
func NewRecord(salt []byte, student string, keys [][]byte, masked map[string]string, now int64) wire.ForgottenStudent {
	f := wire.ForgottenStudent{Salt: salt, ID: wire.HashStudent(salt, student), Masked: []string{}, Requested: now}
	eachMaskedID(student, keys, masked, func(mask, id string) { f.Masked = append(f.Masked, wire.HashMasked(salt, mask, id)) })
	return f
}

// addLookup adds the lookup of a student's record to a command, if the cluster can store it.
func addLookup(v *state.View, c *wire.ForgetStudents, record, student string) {
	if key := v.AuditKey(); key != nil && v.Level() >= wire.LevelScale {
		c.LookupKey = wire.LookupKeyID(key)
		c.Lookups = append(c.Lookups, wire.ErasureLookup{ID: record, Masks: [][]byte{access.MaskStudent(key, value.StoredID(student))}})
	}
}

// eachMaskedID calls add for the ids that data sets may have for a student, with the fingerprint of the mask key.
func eachMaskedID(student string, keys [][]byte, masked map[string]string, add func(mask, id string)) {
	for _, key := range keys {
		for _, asWritten := range []bool{false, true} {
			m := mask.New(key)
			m.AsWritten = asWritten
			add(m.Fingerprint(), m.Mask(student))
		}
		if len(idsOf(student)) > 1 {
			m := mask.New(key)
			m.Unseen = true
			add(m.Fingerprint(), m.Mask(student))
		}
	}
	for mask, id := range masked {
		add(mask, id)
	}
}
