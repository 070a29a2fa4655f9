package backup

import (
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/archive"
)

// Exported for tests that intervene between the operations on a place.
var (
	SaveToStore = saveToStore
	PruneStore  = pruneStore
)

// OpenIn is Open for a store that is open.
func OpenIn(store archive.Store, keys atrest.Keys) Place { return &decryptingPlace{store, keys} }
