package listing

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// macResources is the directory in which the macOS Finder stores file attributes in an archive.
const macResources = "__MACOSX"

// ExtensionOf returns the file extension of name in lower case, or "". For a compressed file, it includes the preceding
// extension, as in ".csv.zst".
func ExtensionOf(name string) string {
	base := strings.ToLower(path.Base(name))
	ending := path.Ext(base)
	switch ending {
	case ".gz", ".zst", ".bz2", ".xz", ".lz4", ".snappy", ".br":
		ending = path.Ext(strings.TrimSuffix(base, ending)) + ending
	}
	if ending == base { // a name such as .gitignore has no extension
		return ""
	}
	return strings.ToValidUTF8(ending, "?")
}

// HasTableExtension reports whether name has the extension of a supported table file format.
func HasTableExtension(name string) bool {
	ending := strings.TrimPrefix(ExtensionOf(name), ".")
	format, _, _ := strings.Cut(ending, ".") // csv in csv.gz
	return slices.Contains([]string{"csv", "tsv", "parquet", "jsonl", "ndjson", "xlsx"}, format)
}

// isDocument reports whether name looks like a document, an image, a program or a backup copy.
func isDocument(name string) bool {
	base := strings.ToLower(path.Base(name))
	isBackup := hasSuffix(base, ".bak", ".orig", "~")
	isNotice := hasDocumentPrefix(base) && !HasTableExtension(base)
	return hasDocumentEnding(base) || isBackup || isNotice
}

func hasDocumentPrefix(base string) bool { return hasPrefix(base, "readme", "license", "licence") }

func hasDocumentEnding(base string) bool {
	return hasSuffix(base, ".md", ".pdf", ".html", ".htm", ".doc", ".docx", ".ppt", ".pptx", ".png", ".jpg", ".jpeg", ".gif", ".db", ".ini",
		".py", ".r", ".ipynb", ".sql", ".sh", ".yaml", ".yml", ".xml")
}

// IsLog reports whether a file in an archive would be selected by its name, at every feature level.
func IsLog(name string) bool {
	return IsLogByEarlierRules(name) && !IsAuxiliary(name) && !isUnfinished(name) && !IsHidden(name) && !isDocument(name)
}

// IsLogByEarlierRules reports whether releases below feature level 18 read an archive file with this name.
func IsLogByEarlierRules(name string) bool {
	base := strings.ToLower(path.Base(name))
	isToolFile := hasPrefix(name, macResources+"/") || hasPrefix(base, ".", "_", "~") || hasSuffix(base, ".crc")
	return !isToolFile && !hasDocumentPrefix(base) && !hasDocumentEnding(base)
}

// IsHidden reports whether the name of a file or of one of its directories begins with _ or a dot. As in Spark, a
// partition such as _day=1 is not hidden.
func IsHidden(name string) bool {
	dir, base := path.Split(name)
	for segment := range strings.SplitSeq(dir, "/") {
		if hasPrefix(segment, ".") || (hasPrefix(segment, "_") && !isPartition(segment)) {
			return true
		}
	}
	return hasPrefix(base, ".", "_")
}

func isPartition(segment string) bool { return strings.Contains(segment, "=") }

// stagingDirectory matches the directories in which Hadoop, Spark, Hive, Impala, S3A, Beam and Kafka Connect keep output
// until it is committed.
var stagingDirectory = regexp.MustCompile(
	`(^|/)(_temporary|\.spark-staging|\.hive-staging|_tmp\.|_task_tmp\.|_impala_insert_staging|__magic|\.?temp-beam-|\+tmp/)[^/]*(/|$)`)

// isUnfinished reports whether name indicates a file that is still being written, or whose writer has failed.
func isUnfinished(name string) bool {
	dir, base := path.Split(name)
	if stagingDirectory.MatchString(dir) {
		return true
	}
	base = strings.ToLower(base)
	if download, ok := strings.CutSuffix(base, ".part"); ok && HasTableExtension(download) {
		return true
	}
	return strings.Contains(base, ".inprogress") ||
		hasSuffix(base, "._copying_", ".in-progress", ".pending", ".tmp", ".gstmp", ".partial", ".filepart", ".crdownload")
}

// IsAuxiliary reports whether a file is a marker, a checksum or tool state, and so cannot hold answers.
func IsAuxiliary(name string) bool {
	dir, base := path.Split(name)
	for segment := range strings.SplitSeq(dir, "/") {
		if segment == sinkLog || IsOpaque(segment) {
			return true
		}
	}
	isChecksum := hasSuffix(strings.ToLower(base), ".crc", ".md5", ".sha1", ".sha256")
	isSidecar := hasPrefix(base, "._", "~$") // written by macOS and Excel
	if base == "" || isChecksum || isSidecar {
		return true
	}
	// A hidden file is a marker, such as _SUCCESS, unless it may hold data.
	return hasPrefix(base, ".", "_") && !HasTableExtension(base) && !hasSuffix(base, ".json") && !isUnfinished(base)
}

// IsOpaque reports whether the content of a directory with this base name is irrelevant, as with .git. A listing only
// needs an entry for the directory itself.
func IsOpaque(directory string) bool {
	return directory == macResources || directory == deltaLog || (hasPrefix(directory, ".") && !isUnfinished(directory+"/"))
}

func hasPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s, prefix) })
}

func hasSuffix(s string, suffixes ...string) bool {
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(s, suffix) })
}
