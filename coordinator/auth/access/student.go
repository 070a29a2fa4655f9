package access

import (
	"crypto/hmac"
	"crypto/sha256"
)

// MaskBytes is the length of a masked student id: two of a million students have the same one with a
// probability below 1e-26.
const MaskBytes = 16

// MaskStudent returns the keyed hash that stands for a student's id where the id is not to be seen: in
// audit trails and in lists of students.
func MaskStudent(key []byte, student string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(student))
	return h.Sum(nil)[:MaskBytes]
}
