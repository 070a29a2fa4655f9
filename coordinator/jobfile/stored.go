package jobfile

import "strings"

// ErasedReference stands in a job file for an upload that an erasure has deleted. The job reads the cleaned dataset instead.
const ErasedReference = "sha256:" + Erased

// ErasedUpload is the reference that ParseStored gives an upload that an erasure has deleted.
const ErasedUpload = "sha256:0000000000000000000000000000000000000000000000000000000000000000"

// ParseStored parses the job file of a stored job or schedule. Unlike ParseSpec, it gives each erased upload a well-formed hash.
func ParseStored(file, text string) (Spec, error) {
	return ParseSpec(file, []byte(strings.ReplaceAll(text, ErasedReference, ErasedUpload)))
}
