package jobfile

import "strings"

// ErasedUpload is the reference that ParseStored gives an upload that an erasure has deleted.
const ErasedUpload = "sha256:0000000000000000000000000000000000000000000000000000000000000000"

// ParseStored parses the job file of a stored job or schedule. Unlike ParseSpec, it accepts uploads that an erasure has deleted.
func ParseStored(file, text string) (Spec, error) {
	return ParseSpec(file, []byte(strings.ReplaceAll(text, "sha256:"+Erased, ErasedUpload)))
}
