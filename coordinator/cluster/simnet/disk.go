package simnet

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Disk is a host's disk, on which Raft keeps its log. Each write to it, which includes the sync, can
// be made to take long. Reads take no time, since the newest entries are in memory. Its methods may
// be called from any goroutine.
type Disk struct {
	mu          sync.Mutex // guards below
	rng         *rand.Rand
	least, most time.Duration // that a write takes
}

// NewDisk returns a disk whose writes take no time. Later delays are drawn from seed.
func NewDisk(seed uint64) *Disk { return &Disk{rng: rand.New(rand.NewPCG(seed, 2))} }

// Delay makes each write that begins from now on take a random time between least and most.
func (d *Disk) Delay(least, most time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.least, d.most = least, max(least, most)
}

// write waits for as long as a write takes.
func (d *Disk) write() {
	d.mu.Lock()
	wait := d.least
	if d.most > d.least {
		wait += time.Duration(d.rng.Int64N(int64(d.most - d.least)))
	}
	d.mu.Unlock()
	if wait > 0 {
		<-time.After(wait)
	}
}

// Wrap returns stores that write to the disk and then to the given ones.
func (d *Disk) Wrap(l raft.LogStore, s raft.StableStore, n raft.SnapshotStore) (raft.LogStore, raft.StableStore, raft.SnapshotStore) {
	return diskLog{l, d}, diskStable{s, d}, diskSnapshots{n, d}
}

type diskLog struct {
	raft.LogStore
	disk *Disk
}

func (l diskLog) StoreLog(e *raft.Log) error {
	l.disk.write()
	return l.LogStore.StoreLog(e)
}

func (l diskLog) StoreLogs(all []*raft.Log) error {
	l.disk.write()
	return l.LogStore.StoreLogs(all)
}

func (l diskLog) DeleteRange(low, high uint64) error {
	l.disk.write()
	return l.LogStore.DeleteRange(low, high)
}

type diskStable struct {
	raft.StableStore
	disk *Disk
}

func (s diskStable) Set(k, v []byte) error {
	s.disk.write()
	return s.StableStore.Set(k, v)
}

func (s diskStable) SetUint64(k []byte, n uint64) error {
	s.disk.write()
	return s.StableStore.SetUint64(k, n)
}

type diskSnapshots struct {
	raft.SnapshotStore
	disk *Disk
}

// Create begins a snapshot. The whole snapshot takes as long as one write.
func (s diskSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, at uint64, t raft.Transport,
) (raft.SnapshotSink, error) {
	s.disk.write()
	return s.SnapshotStore.Create(version, index, term, members, at, t)
}
