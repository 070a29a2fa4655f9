package listing

import (
	"path"
	"strings"
)

// FormatOfDataFile returns the table format whose naming scheme a Parquet file follows, or "". A table may store its
// data far from its metadata, so the name can be the only evidence.
func FormatOfDataFile(name string) string {
	before, after, ok := cutUUID(path.Base(name))
	first, _, _ := strings.Cut(before, "-")
	switch {
	case !ok || !strings.HasSuffix(after, ".parquet"):
		return ""
	case before == "ducklake-":
		return duckLake
	case before == "data-" && strings.HasPrefix(after, "-"): // data-UUID-0.parquet
		return paimon
	case isDigits(first): // 00000-0-UUID.parquet
		return Iceberg
	case strings.Count(first, "_") == 3 && before == first+"-": // Trino's query ID: 20260316_090000_00001_abcde-UUID.parquet
		return Iceberg
	}
	return ""
}

func isDuckLakeFile(name string) bool {
	return strings.HasPrefix(path.Base(name), "ducklake-") && FormatOfDataFile(name) == duckLake
}

// cutUUID returns the text before and after the first UUID in a name.
func cutUUID(name string) (before, after string, found bool) {
	const shape = "00000000-0000-0000-0000-000000000000"
	masked := []byte(name)
	for k, c := range masked {
		if ('0' <= c && c <= '9') || ('a' <= c && c <= 'f') {
			masked[k] = '0'
		}
	}
	at := strings.Index(string(masked), shape)
	if at < 0 {
		return "", "", false
	}
	return name[:at], name[at+len(shape):], true
}

func isDigits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }
