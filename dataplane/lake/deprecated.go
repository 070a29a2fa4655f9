package lake

// Folder is the former name of DirStore.
//
// Deprecated: use DirStore.
type Folder = DirStore

// OpenFolder is the former name of OpenDirStore.
//
// Deprecated: use OpenDirStore.
func OpenFolder(dir string) (*DirStore, error) { return OpenDirStore(dir) }
