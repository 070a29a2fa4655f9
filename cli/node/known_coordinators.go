package node

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"cohort/dataplane/storage/durable"
)

// coordinatorsFile is the file of a data directory in which a registered worker saves the coordinators' addresses.
const coordinatorsFile = "coordinators.json"

// savedCoordinators is the content of coordinatorsFile.
type savedCoordinators struct {
	Seeds   []string `json:"seeds"`   // the configured addresses
	Members []string `json:"members"` // the addresses that the leader reported last
}

// knownCoordinators remembers the coordinators' API addresses across restarts of a worker.
type knownCoordinators struct {
	path  string
	seeds []string
	log   *slog.Logger

	mu      sync.Mutex // guards members
	members []string
}

// loadCoordinators reads the saved addresses. It ignores them if the seeds have changed, because the new seeds may belong to
// another cluster.
func loadCoordinators(dir string, seeds []string, log *slog.Logger) *knownCoordinators {
	k := &knownCoordinators{path: filepath.Join(dir, coordinatorsFile), seeds: seeds, log: log}
	var saved savedCoordinators
	text, err := os.ReadFile(k.path)
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the coordinators' saved addresses: using the configured addresses", "file", k.path, "error", err)
	}
	if err == nil && slices.Equal(saved.Seeds, seeds) {
		k.members = saved.Members
	}
	return k
}

// all returns the members' addresses, followed by the seeds.
func (k *knownCoordinators) all() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Concat(k.members, k.seeds)
}

// save stores the members' addresses if they have changed.
func (k *knownCoordinators) save(members []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if slices.Equal(members, k.members) {
		return
	}
	k.members = members
	text, _ := json.Marshal(savedCoordinators{Seeds: k.seeds, Members: members}) // strings always encode
	if err := durable.WriteFile(durable.OS{}, k.path, text); err != nil {
		k.log.Warn("cannot save the coordinators' addresses: a restart may not find the cluster", "error", err)
	}
}
