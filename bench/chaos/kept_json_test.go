package chaos

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
)

// changingKeys are the JSON keys whose values may change although no data is lost.
var changingKeys = []string{
	"modify_index",    // finishing an upgrade migrates records
	"sequences_share", // the leader keeps it only in memory
	"waited_ms",       // it grows while a job waits
}

// jsonDifferences describes each value of want that differs in got. It ignores the keys that only got has. An absent
// value equals a zero value, because later releases omit some empty fields.
func jsonDifferences(path string, got, want any) (found []string) {
	if got == nil && isZeroJSON(want) {
		return nil
	}
	gotObject, gotIsObject := got.(map[string]any)
	wantObject, wantIsObject := want.(map[string]any)
	if gotIsObject && wantIsObject {
		for _, key := range slices.Sorted(maps.Keys(wantObject)) {
			if !slices.Contains(changingKeys, key) {
				found = append(found, jsonDifferences(path+"."+key, gotObject[key], wantObject[key])...)
			}
		}
		return found
	}
	gotList, _ := got.([]any)
	wantList, _ := want.([]any)
	if path == ".changes" { // a model's history grows when the waiting job registers its version
		gotList = gotList[:min(len(gotList), len(wantList))]
	}
	if len(wantList) > 0 && len(gotList) == len(wantList) {
		for k := range wantList {
			found = append(found, jsonDifferences(fmt.Sprintf("%s[%d]", path, k), gotList[k], wantList[k])...)
		}
		return found
	}
	if path == ".warning" && hasWarnings(fmt.Sprint(got), fmt.Sprint(want)) {
		return nil
	}
	if path == ".importance" && got == nil { // the kept studies have too few trials for an estimate
		return nil
	}
	if strings.HasSuffix(path, ".reason") && isWaitingReason(got) && isWaitingReason(want) { // the view words it by today's workers
		return nil
	}
	if path == ".histories.waiting" { // it is advice about the current state, and is not stored
		return nil
	}
	if !cmp.Equal(got, want) {
		return []string{fmt.Sprintf("%s = %v, want %v", path, got, want)}
	}
	return nil
}

// isZeroJSON reports whether a decoded JSON value is zero or empty, or is an object of such values.
func isZeroJSON(value any) bool {
	switch value := value.(type) {
	case map[string]any:
		for _, field := range value {
			if !isZeroJSON(field) {
				return false
			}
		}
		return true
	case []any:
		return len(value) == 0
	default:
		return value == nil || reflect.ValueOf(value).IsZero()
	}
}

// hasWarnings reports whether a job still has each of the wanted warnings. Later releases add warnings, and reword the advice
// that follows a warning's colon.
func hasWarnings(got, want string) bool {
	for warning := range strings.SplitSeq(want, "; ") {
		subject, _, _ := strings.Cut(warning, ": ")
		if !strings.Contains(got, subject) {
			return false
		}
	}
	return true
}

func isWaitingReason(value any) bool { return strings.Contains(fmt.Sprint(value), "waits ") }
