package dataplane

// FileStamp says which file a stored record came from, and how late that file is. It is 0 for every event of a dataset. Other values
// occur only among the stored records, from feature level 28; see lake.Extraction.Written.
type FileStamp int64
