package mlflow

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/service"
)

// uncheckedBytes is the size up to which a body is cheap to decode, whatever its lists hold.
const uncheckedBytes = 256 << 10

// checkListLengths returns an error if a top-level list of a large body has more than maxPairs entries. It stops at the first
// entry over the limit, because decoding the whole list could take seconds. It ignores syntax errors, which decoding reports.
func checkListLengths(body []byte) error {
	if len(body) <= uncheckedBytes {
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(body))
	if first, _ := d.Token(); first != json.Delim('{') {
		return nil
	}
	for d.More() {
		key, _ := d.Token()
		field, _ := key.(string)
		if !isLimitedList(field) {
			if d.Decode(&json.RawMessage{}) != nil {
				return nil //nolint:nilerr // see above
			}
			continue
		}
		entries, isValid := countEntries(d, maxPairs+1)
		if entries > maxPairs {
			return service.Invalid("%s has more than the maximum of %d entries: split them among several requests", field, maxPairs)
		}
		if !isValid {
			return nil
		}
	}
	return nil
}

// isLimitedList reports whether maxPairs applies to a field. Like encoding/json, it ignores case.
func isLimitedList(field string) bool {
	return slices.ContainsFunc([]string{"metrics", "params", "tags", "datasets", "models", "points"}, func(name string) bool {
		return strings.EqualFold(name, field)
	})
}

// countEntries counts the entries of the decoder's next value, up to a limit. isValid is true if it has read a whole list, or null.
func countEntries(d *json.Decoder, limit int) (entries int, isValid bool) {
	first, err := d.Token()
	if first != json.Delim('[') {
		return 0, first == nil && err == nil
	}
	var entry json.RawMessage
	for ; d.More(); entries++ {
		if entries == limit || d.Decode(&entry) != nil {
			return entries, false
		}
	}
	_, err = d.Token()
	return entries, err == nil
}
