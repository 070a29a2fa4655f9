package privacy

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/phrase"
)

// unknownFormat replaces the reason why a file was skipped, because the original reason quotes the end of the file's name.
const unknownFormat = "the format is not supported"

// rowOfFile matches the rest of a row's location after the file name, such as ", row 7".
var rowOfFile = regexp.MustCompile("^" + phrase.AfterFilePattern() + "$")

// HideLocation removes the location of skipped data if the location may name a student. It keeps only a row number in the
// uploaded file or an offset in a Kafka topic. Other locations are unsafe, because a table's key can contain the
// student ID and some logs have one file per student.
func HideLocation(l wire.LeftOut, s *wire.ExtractSettings) wire.LeftOut {
	if rest, inFile := strings.CutPrefix(l.At, s.File); s.Source.Kind != "kafka" && (!inFile || !rowOfFile.MatchString(rest)) {
		l.At = ""
	}
	if l.What == "file" {
		l.Reason = unknownFormat
	}
	return l
}

// HideForm removes the names of files and sheets from an entry of a result's read_as list, which describes how the
// input was read.
func HideForm(form string) string {
	if strings.HasPrefix(form, phrase.SkippedParts) {
		return "without some files or sheets"
	}
	return form
}

// HideInResult returns the result of an import or an extraction without anything that may name a student.
func HideInResult(result json.RawMessage, s *wire.ExtractSettings) json.RawMessage {
	return editResult(result, func(l wire.LeftOut) wire.LeftOut { return HideLocation(l, s) }, HideForm)
}

// RedactResult removes the IDs of erased students from the result of an import or an extraction. It also removes the location of
// their rows, at which a reader of the source would find the ID. A redacted location stays, because it marks an upload that named the
// student. Any other result is returned unchanged.
func RedactResult(r *mask.Redactor, result json.RawMessage) json.RawMessage {
	return editResult(result, func(l wire.LeftOut) wire.LeftOut {
		if l.What != "file" {
			l.At = r.Place(l.At)
		} else if name := r.Name(l.At); name != l.At {
			l.At = name
			l.Reason = unknownFormat
		}
		if l.Reason == wire.ForgottenReason && !strings.Contains(l.At, mask.Redacted) {
			l.At = ""
		}
		return l
	}, func(form string) string {
		if names, ok := strings.CutPrefix(form, phrase.SkippedParts); ok {
			return phrase.SkippedParts + r.Name(names)
		}
		return form
	})
}

// namedParts holds the fields of a result's "dataset" object that contain file names.
type namedParts struct {
	LeftOut []wire.LeftOut     `json:"left_out"`
	ReadAs  []string           `json:"read_as"`
	Dropped []wire.DroppedRows `json:"dropped"`
}

// editResult applies editPlace and editForm to the parts of a result that contain file names.
func editResult(result json.RawMessage, editPlace func(wire.LeftOut) wire.LeftOut, editForm func(string) string) json.RawMessage {
	var all, dataset map[string]json.RawMessage
	var parts namedParts
	if json.Unmarshal(result, &all) != nil || json.Unmarshal(all["dataset"], &dataset) != nil || json.Unmarshal(all["dataset"], &parts) != nil {
		return result // the result describes no dataset
	}
	changed := slices.Contains([]bool{
		editList(dataset, "left_out", parts.LeftOut, editPlace),
		editList(dataset, "read_as", parts.ReadAs, editForm),
		editList(dataset, "dropped", parts.Dropped, func(d wire.DroppedRows) wire.DroppedRows {
			d.At = editPlace(wire.LeftOut{Reason: d.Reason, At: d.At}).At
			return d
		}),
	}, true)
	if !changed {
		return result
	}
	all["dataset"] = encodeJSON(dataset)
	return encodeJSON(all)
}

// editList applies edit to each element of list. If any element changes, it stores the list in object[key] and returns
// true.
func editList[T comparable](object map[string]json.RawMessage, key string, list []T, edit func(T) T) (changed bool) {
	for k, old := range list {
		list[k] = edit(old)
		changed = changed || list[k] != old
	}
	if changed {
		object[key] = encodeJSON(list)
	}
	return changed
}

func encodeJSON(v any) json.RawMessage {
	text, _ := json.Marshal(v) // cannot fail, because v was decoded from JSON
	return text
}
