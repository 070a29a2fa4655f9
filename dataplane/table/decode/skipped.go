package decode

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/listing"
)

// maxEndings is the maximum number of file extensions to list. If there are more, the rarest are counted together.
const maxEndings = 8

// CountSkipped counts skipped files by cause. Files skipped for their extension are counted by extension, and are
// listed last. The example in each count is the file name that sorts first.
func CountSkipped(files []listing.Skip) []lake.SkippedFiles {
	counts := map[lake.SkippedFiles]lake.SkippedFiles{}
	for _, f := range files {
		key := lake.SkippedFiles{Cause: string(f.Cause)}
		if f.Cause == listing.Ending {
			key.Ending = listing.ExtensionOf(f.Name)
		}
		count := counts[key]
		name := strings.ToValidUTF8(f.Name, "?")
		if count.Files == 0 || name < count.Example {
			count.Example = name
		}
		count.Cause = key.Cause
		count.Ending = key.Ending
		count.Files++
		counts[key] = count
	}
	// The causes sort in descending order, so that listing.Ending, which is empty, comes last.
	sorted := slices.SortedFunc(maps.Values(counts), func(a, b lake.SkippedFiles) int {
		return cmp.Or(strings.Compare(b.Cause, a.Cause), cmp.Compare(b.Files, a.Files), strings.Compare(a.Ending, b.Ending))
	})
	return mergeRareEndings(sorted)
}

// mergeRareEndings limits the sorted counts to maxEndings file extensions. The last count then covers all rarer extensions.
func mergeRareEndings(counts []lake.SkippedFiles) []lake.SkippedFiles {
	first := slices.IndexFunc(counts, func(s lake.SkippedFiles) bool { return s.Cause == string(listing.Ending) })
	if first < 0 || len(counts)-first <= maxEndings {
		return counts
	}
	last := first + maxEndings - 1
	counts[last].Ending = lake.OtherEndings
	for _, rare := range counts[last+1:] {
		counts[last].Files += rare.Files
	}
	return counts[:last+1]
}

// NoFilesError returns the error for a directory without any file to read. It lists the skipped files after the text.
func NoFilesError(directory, text string, skipped []listing.Skip) error {
	for _, s := range CountSkipped(skipped) {
		text += "; " + s.String()
	}
	return &dataplane.InputError{File: directory, Text: text}
}
