package backup

import (
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/archive"
)

// Exported for tests that intercept the operations on a backup location.
var (
	SaveToStore = saveToStore
	PruneStore  = pruneStore
)

// Exported for tests of the schedule's rules.
var (
	FindNewestOf   = findNewestOf
	CheckContinues = Schedule.checkContinues
)

// OpenIn is like Open for a store that is already open.
func OpenIn(store archive.Store, keys atrest.Keys) Location { return &decryptingReader{store, keys} }
