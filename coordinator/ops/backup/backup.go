// Package backup saves and restores snapshots of an entire cluster. A snapshot contains the replicated
// state, which includes the students' attempts and the public signing keys, and the blobs that the
// state needs or may be about to need (see package retention).
//
// Snapshots are stored in a directory, a bucket or a zip file, with this layout:
//
//	snapshots/TIME-CHECKSUM.json  a Manifest; written last, so that every file it lists exists
//	blobs/AB/ABCD…                the cluster's blobs, named by their SHA-256
//	parts/AB/ABCD…                chunks of the states and blob lists, compressed with zstd and
//	                              named by the SHA-256 of the compressed bytes
//	key-ID/…                      the same files, encrypted with the key that has this ID
//	forgotten/HASH.json           lists of erased students
//	locks/…                       locks held by processes that are saving or pruning
//
// Files are immutable. A failed save therefore cannot corrupt earlier snapshots, and saves are
// incremental: each save adds only the files that do not exist yet.
//
// A save checks the snapshot against the blobs that its state references (package blobrefs). If the
// cluster has lost a blob, the remaining data is saved and the manifest lists the missing blobs.
// Such a snapshot is incomplete and never replaces a complete snapshot.
//
// Only Prune removes files. These rules keep it from removing a file of a snapshot that is retained
// or being saved:
//
//   - A save relies on the files that exist when it starts, so saves and prunes hold mutually
//     exclusive locks. The lock of a killed process expires. A save that outlives its lock detects
//     the expiry before it writes its manifest.
//   - A prune reads the manifests and blob lists of all retained snapshots before it removes
//     anything. If any of them is unreadable, it removes nothing.
//   - A prune removes manifests first, durably. If the prune is killed, each snapshot is either
//     complete or gone, and the next prune removes the leftover files.
//   - Releases that do not support locks may save to the same location. Recent files are therefore
//     kept even if no snapshot references them. The files of the newest snapshot are kept for
//     MinKeep after the next snapshot is saved, which is longer than a save takes. A snapshot
//     saved without a lock can lose a file only if, when the save started, the file was referenced
//     by older snapshots alone.
package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
)

// Format is the format version of the manifest and of the files that it references.
const Format = 1

// ErrCorrupt means that a part of a snapshot is missing or differs from what was saved.
var ErrCorrupt = errors.New("snapshot is corrupt")

// Manifest describes a snapshot.
type Manifest struct {
	Format int `json:"format"`
	wire.SnapshotPoint
	State    Text  `json:"state"`     // lines of JSON
	BlobList Text  `json:"blob_list"` // one line "HASH SIZE" per blob, sorted by hash
	Bytes    int64 `json:"bytes"`     // size of all files that the snapshot needs, without the manifest
	// Corrupt lists the blobs that no coordinator could provide intact. They are not in the snapshot.
	Corrupt []string `json:"damaged,omitempty"`
	// Missing lists the blobs that the state needs but the snapshot lacks. If there are any, the snapshot is
	// incomplete.
	Missing []wire.LostBlob `json:"missing,omitempty"`

	Name string `json:"-"` // the manifest's file name, without the directory and .json
}

// Text describes a sequence of lines, the state or the blob list, that is stored as compressed chunks called parts.
type Text struct {
	SHA256 string   `json:"sha256"` // hash of the whole uncompressed text
	Bytes  int64    `json:"bytes"`  // size of the whole uncompressed text
	Parts  []string `json:"parts"`  // SHA-256 of each compressed part, in order
}

// Reader reads files from a backup location. File names are slash-separated. Both methods may be called concurrently.
// If a file is missing, Open or the first Read returns an error that wraps fs.ErrNotExist. Package archive implements
// Reader.
type Reader interface {
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	// List calls visit for each file whose name begins with prefix.
	List(ctx context.Context, prefix string, visit func(name string, size int64)) error
}

// Writer writes files to a backup location, and reads the files that the location already has. Package archive
// implements Writer.
type Writer interface {
	Reader
	// Put creates or replaces a file. A failed Put must leave the location unchanged. It may be called concurrently.
	Put(ctx context.Context, name string, r io.Reader) error
}

const (
	blobDir        = "blobs/"
	partDir        = "parts/"
	manifestDir    = "snapshots/"
	manifestSuffix = ".json"
	// nameTimeLayout makes the names of manifests sort by time.
	nameTimeLayout = "20060102T150405.000Z"
)

func blobFile(hash string) string { return blobDir + hash[:2] + "/" + hash }
func partFile(hash string) string { return partDir + hash[:2] + "/" + hash }

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// checksumLength is how many hex digits of a manifest's SHA-256 are in its name.
const checksumLength = 16

// encode returns the manifest as JSON. It also sets m.Name, which consists of the snapshot's time and a checksum of the
// JSON.
func (m *Manifest) encode() ([]byte, error) {
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("encode manifest: %w", err)
	}
	m.Name = time.UnixMilli(m.Taken).UTC().Format(nameTimeLayout) + "-" + hashOf(text)[:checksumLength]
	return text, nil
}

// checkLevel returns an error if this binary is too old to read the snapshot's state. Listing and pruning do not read
// the state, so they still work after a downgrade.
func (m *Manifest) checkLevel() error {
	return featurelevel.CheckVersion("the snapshot's feature level", m.Level, wire.FeatureLevel)
}

// List returns the names of the snapshots in a backup location, oldest first.
func List(ctx context.Context, from Reader) (names []string, err error) {
	names, err = listReadable(ctx, from)
	if err == nil && len(names) == 0 {
		err = checkKeys(ctx, from)
	}
	return names, err
}

// listReadable is like List, but returns no error if all snapshots need another key.
func listReadable(ctx context.Context, from Reader) (names []string, err error) {
	err = from.List(ctx, manifestDir, func(file string, _ int64) {
		if name, ok := snapshotName(file); ok {
			names = append(names, name)
		}
	})
	slices.Sort(names)
	return names, err
}

// snapshotName returns the name of the snapshot whose manifest is file, and whether file is a manifest.
func snapshotName(file string) (string, bool) {
	name, inDir := strings.CutPrefix(file, manifestDir)
	name, hasSuffix := strings.CutSuffix(name, manifestSuffix)
	return name, inDir && hasSuffix
}

// Read reads and verifies the manifest of a snapshot. An empty name selects the newest snapshot. The error wraps
// ErrCorrupt if the manifest is corrupt, and is a wire.Error with CodeNotFound if there are no snapshots.
func Read(ctx context.Context, from Reader, name string) (*Manifest, error) {
	if name == "" {
		names, err := List(ctx, from)
		if err != nil {
			return nil, err
		}
		if len(names) == 0 {
			return nil, &wire.Error{
				Code:    wire.CodeNotFound,
				Message: "there is no snapshot (partially saved snapshots are ignored)",
			}
		}
		name = names[len(names)-1]
	}
	r, err := from.Open(ctx, manifestDir+name+manifestSuffix)
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", name, err)
	}
	defer r.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", name, err)
	}
	if !strings.HasSuffix(name, "-"+hashOf(text)[:checksumLength]) {
		return nil, fmt.Errorf("%w: the manifest of %s was altered", ErrCorrupt, name)
	}
	m := &Manifest{Name: name}
	if err := json.Unmarshal(text, m); err != nil {
		return nil, fmt.Errorf("%w: read the manifest of %s: %w", ErrCorrupt, name, err)
	}
	if err := featurelevel.CheckVersion("the format of snapshot "+name, m.Format, Format); err != nil {
		return nil, &wire.Error{Code: wire.CodeConflict, Message: err.Error()}
	}
	for _, hash := range slices.Concat(m.State.Parts, m.BlobList.Parts) {
		if !lake.ValidHash(hash) {
			return nil, fmt.Errorf("%w: the manifest of %s contains %q, which is not a hash", ErrCorrupt, name, hash)
		}
	}
	return m, nil
}
