package simnet

import (
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// errPowerCut is returned for the writes that a power cut drops.
var errPowerCut = errors.New("simulated power failure")

// Disk is a host's simulated disk, which holds the Raft log. Writes, which include the sync, can be made slow, stalled
// or failing. Reads take no time, because the newest entries are in memory. Its methods are safe for concurrent use.
type Disk struct {
	mu                 sync.Mutex // guards the fields below
	rng                *rand.Rand
	minDelay, maxDelay time.Duration // range of a write's duration
	thawed             chan struct{} // closed when a freeze ends; nil if the disk is not frozen
	cut                chan struct{} // closed by the next power cut
	err                error         // returned by every write
}

// NewDisk returns a disk whose writes take no time. seed determines the random delays that Delay adds.
func NewDisk(seed uint64) *Disk {
	return &Disk{rng: rand.New(rand.NewPCG(seed, 2)), cut: make(chan struct{})}
}

// Delay makes each later write take a random time between minDelay and maxDelay.
func (d *Disk) Delay(minDelay, maxDelay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.minDelay = minDelay
	d.maxDelay = max(minDelay, maxDelay)
}

// Freeze blocks all new writes until Heal or CutPower.
func (d *Disk) Freeze() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.thawed == nil {
		d.thawed = make(chan struct{})
	}
}

// Fail makes all new writes return an error until Heal.
func (d *Disk) Fail(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.err = err
}

// CutPower drops the writes that are not synced yet, and all later writes until Heal.
func (d *Disk) CutPower() {
	d.mu.Lock()
	defer d.mu.Unlock()
	close(d.cut)
	d.cut = make(chan struct{})
	d.thawed = nil
	d.err = errPowerCut
}

// Heal ends all faults and delays.
func (d *Disk) Heal() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.thawed != nil {
		close(d.thawed)
	}
	d.minDelay = 0
	d.maxDelay = 0
	d.thawed = nil
	d.err = nil
}

// Write blocks for the duration of one write. Write and Close implement diskwatch.Probe.
func (d *Disk) Write() error {
	d.mu.Lock()
	wait := d.minDelay
	thawed := d.thawed
	cut := d.cut
	err := d.err
	if d.maxDelay > d.minDelay {
		wait += time.Duration(d.rng.Int64N(int64(d.maxDelay - d.minDelay)))
	}
	d.mu.Unlock()
	if err != nil || (thawed == nil && wait == 0) {
		return err
	}
	var synced <-chan time.Time
	if thawed == nil {
		synced = time.After(wait)
	}
	select {
	case <-thawed:
	case <-synced:
	case <-cut:
		return errPowerCut
	}
	return nil
}

// Close does nothing.
func (*Disk) Close() error { return nil }

// Wrap returns stores that simulate a write on d before each write to the given stores.
func (d *Disk) Wrap(l raft.LogStore, s raft.StableStore, n raft.SnapshotStore) (raft.LogStore, raft.StableStore, raft.SnapshotStore) {
	return diskLog{l, d}, diskStable{s, d}, diskSnapshots{n, d}
}

type diskLog struct {
	raft.LogStore
	disk *Disk
}

func (l diskLog) StoreLog(e *raft.Log) error {
	if err := l.disk.Write(); err != nil {
		return err
	}
	return l.LogStore.StoreLog(e)
}

func (l diskLog) StoreLogs(all []*raft.Log) error {
	if err := l.disk.Write(); err != nil {
		return err
	}
	return l.LogStore.StoreLogs(all)
}

func (l diskLog) DeleteRange(low, high uint64) error {
	if err := l.disk.Write(); err != nil {
		return err
	}
	return l.LogStore.DeleteRange(low, high)
}

type diskStable struct {
	raft.StableStore
	disk *Disk
}

func (s diskStable) Set(k, v []byte) error {
	if err := s.disk.Write(); err != nil {
		return err
	}
	return s.StableStore.Set(k, v)
}

func (s diskStable) SetUint64(k []byte, n uint64) error {
	if err := s.disk.Write(); err != nil {
		return err
	}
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
	if err := s.disk.Write(); err != nil {
		return nil, err
	}
	return s.SnapshotStore.Create(version, index, term, members, at, t)
}
