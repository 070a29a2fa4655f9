// Package gossip detects node failures with memberlist's SWIM protocol. It reports a failure before
// the node's lease expires, but the report is only a hint. Only state that Raft has committed is
// authoritative.
package gossip

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"cohort/coordinator/auth/keyring"
	"cohort/coordinator/wire"
)

// Meta is the metadata that a node publishes to all other nodes. Its JSON encoding must fit in memberlist.MetaMaxSize
// (512 bytes). Workers set only Role and Version.
type Meta struct {
	Role    string `json:"role"`           // a wire.Role
	HTTP    string `json:"http,omitempty"` // HOST:PORT of the API
	Version string `json:"version,omitempty"`
	Level   int    `json:"level,omitempty"` // feature level of the binary
	Since   int64  `json:"since,omitempty"` // when the coordinator was upgraded to that level; see wire.Coordinator
	Raft    string `json:"raft,omitempty"`  // HOST:PORT of the Raft transport
	Cluster string `json:"in,omitempty"`    // the first characters of the cluster's name
	// SetAside is the number of writes that the coordinator accepted in a provisional cluster and that are missing from
	// the cluster it has since rejoined. See package rejoin.
	SetAside int    `json:"set_aside,omitempty"`
	Stream   string `json:"stream,omitempty"` // URL of the stream server, for workers
	Route    string `json:"route,omitempty"`  // HOST:PORT at which other coordinators' stream servers reach this one
	Keys     bool   `json:"keys,omitempty"`   // the node can read encrypted gossip; set by this package
	Host     string `json:"host,omitempty"`   // host name that a worker advertises; set by this package
	// Machine is the load of a coordinator's machine. It is omitted if the metadata would otherwise be too large.
	Machine wire.MachineUse `json:"machine,omitzero"`
}

// Member is a node that takes part in gossip.
type Member struct {
	Name string
	Addr string // gossip address, HOST:PORT
	Meta

	Joined time.Time // when this node learned that the member's process is alive, or alive again
}

// Event reports a membership change. Alive is true if the member joined or changed its Meta, and false if it left or
// failed.
type Event struct {
	Member Member
	Alive  bool
}

// Transport carries gossip between members.
type Transport = memberlist.Transport

// Config describes a member.
type Config struct {
	Name      string
	Meta      Meta
	Transport Transport // defaults to UDP and TCP on Bind and Port
	Bind      string    // IP address to listen on
	Port      int
	// Advertise is the IP address at which other members reach this member. It is used only if Bind is a wildcard
	// address such as 0.0.0.0. It defaults to a private address of the machine.
	Advertise string
	// Host is the host name that resolved to Advertise, if any. Other members look up its address with Hosts.
	Host string
	// Resolve returns the IP address that Host resolves to now. Its argument is the address in use. KeepJoining calls
	// Resolve periodically. If Resolve is nil, the address is fixed.
	Resolve func(ctx context.Context, current string) string
	Hosts   *Hosts // optional; New connects it to this member, so that it can look up the members' host names
	// Keys encrypts gossip as soon as it holds a key. Nil disables encryption. Plain is set while a cluster migrates to
	// encrypted gossip, and makes the member accept unencrypted messages too. See encrypt.go.
	Keys   *keyring.Keys
	Plain  bool
	Logger *slog.Logger
}

// Gossip is a running member. Its methods may be called from any goroutine.
type Gossip struct {
	conf   Config
	list   atomic.Pointer[memberlist.Memberlist]
	meta   *metaDelegate
	events chan Event
	log    *slog.Logger
	lines  *debugWriter

	change     channelMutex // held while the member changes or closes; guards the fields below
	current    Meta         // as last published
	encrypts   bool         // whether outgoing messages are encrypted once there are keys
	closed     bool
	advertised string // the current value of Config.Advertise

	// mu guards the fields below. The live members are copied from memberlist's events, because memberlist concurrently
	// modifies the nodes that its Members method returns.
	mu    sync.Mutex
	alive map[string]Member // keyed by fullName
	seen  map[string]bool   // members that the current memberlist instance has reported as alive
}

// channelMutex is a mutex that may be held while waiting for a timer. A goroutine that waits for a sync.Mutex would stop the
// simulated clock of testing/synctest. The capacity must be 1.
type channelMutex chan struct{}

func (m channelMutex) Lock()   { m <- struct{}{} }
func (m channelMutex) Unlock() { <-m }

const (
	leaveTimeout  = 500 * time.Millisecond // for announcing that this member is leaving
	updateTimeout = time.Second            // for sending a changed Meta
)

// New starts a member that has not joined any other member yet. The caller must call Close.
func New(c Config) (*Gossip, error) {
	g := &Gossip{
		conf: c, meta: &metaDelegate{}, events: make(chan Event, 256), log: c.Logger, encrypts: !c.Plain,
		alive: map[string]Member{}, seen: map[string]bool{}, advertised: c.Advertise, lines: &debugWriter{log: c.Logger},
	}
	g.change = make(channelMutex, 1)
	if err := g.setMeta(c.Meta); err != nil {
		return nil, err
	}
	if err := g.open(c.Port); err != nil {
		return nil, err
	}
	if c.Hosts != nil {
		c.Hosts.gossip.Store(g)
	}
	return g, nil
}

// open starts a memberlist instance on the given port.
func (g *Gossip) open(port int) error {
	c := g.conf
	conf := memberlist.DefaultLANConfig()
	if c.Transport == nil {
		conf.BindAddr = c.Bind
		conf.BindPort = port
		conf.AdvertisePort = port
		if c.advertises() {
			conf.AdvertiseAddr = g.advertised
		}
	}
	conf.ProbeInterval = 500 * time.Millisecond
	conf.ProbeTimeout = 250 * time.Millisecond
	conf.SuspicionMult = 2            // a member that does not respond is declared dead after about a second
	conf.TCPTimeout = 2 * time.Second // a join tries its addresses in turn, and some may no longer exist
	conf.EnableCompression = false    // messages are small
	if c.Keys != nil {
		conf.Keyring = c.Keys.Ring()
		conf.GossipVerifyIncoming = !c.Plain
		conf.GossipVerifyOutgoing = g.encrypts
	}
	conf.Name = fullName(c.Meta.Role, c.Name)
	conf.Transport = c.Transport
	conf.Delegate = g.meta
	conf.Events = eventDelegate{g}
	conf.LogOutput = g.lines
	list, err := memberlist.Create(conf)
	if err != nil {
		return fmt.Errorf("gossip: %w", err)
	}
	g.list.Store(list)
	return nil
}

// setMeta sets the metadata that this member publishes.
func (g *Gossip) setMeta(meta Meta) error {
	meta.Keys = g.conf.Keys != nil && len(g.conf.Keys.All()) > 0
	published := meta
	if g.conf.Host != "" && g.conf.advertises() {
		published = meta.withAddress(g.conf.Host, g.advertised)
	}
	if err := g.meta.set(published); err != nil {
		return err
	}
	g.current = meta
	return nil
}

// Update replaces this member's Meta and broadcasts it. It waits for at most a second for the broadcast.
func (g *Gossip) Update(meta Meta) error {
	g.change.Lock()
	defer g.change.Unlock()
	return g.update(meta)
}

func (g *Gossip) update(meta Meta) error {
	if err := g.setMeta(meta); err != nil {
		return err
	}
	if err := g.list.Load().UpdateNode(updateTimeout); err != nil {
		return fmt.Errorf("gossip: update: %w", err)
	}
	return nil
}

// Addr returns this member's gossip address, HOST:PORT.
func (g *Gossip) Addr() string { return g.list.Load().LocalNode().Address() }

// Members returns the live members, including this member, sorted by role and name. For a restarted node, only the
// newest process is listed.
func (g *Gossip) Members() []Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	var all []Member
	for _, full := range slices.Sorted(maps.Keys(g.alive)) { // a node's newest process comes last
		m := g.alive[full]
		if last := len(all) - 1; last >= 0 && all[last].Name == m.Name && all[last].Role == m.Role {
			all = all[:last]
		}
		all = append(all, m)
	}
	return all
}

// Find returns the live member with the given role and name. For a restarted node, it returns the newest process. It is
// called for every Raft message.
func (g *Gossip) Find(role, name string) (found Member, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	newest := ""
	for full, m := range g.alive {
		if m.Name == name && m.Role == role && full > newest {
			newest = full
			found = m
			ok = true
		}
	}
	return found, ok
}

// Events returns the channel of membership changes. It buffers 256 events, and further events are dropped while it is
// full.
func (g *Gossip) Events() <-chan Event { return g.events }

// Close announces that this member is leaving, and stops it. A failed announcement is ignored, because the other
// members detect the departure anyway.
func (g *Gossip) Close() error {
	g.change.Lock()
	defer g.change.Unlock()
	defer g.lines.close()
	g.closed = true
	list := g.list.Load()
	_ = list.Leave(leaveTimeout)
	return list.Shutdown()
}

// fullName returns this process's memberlist name, ROLE/NAME/TIME. TIME is the start time, so a node's later processes
// sort after its earlier ones. Each process needs a unique name because a restarted node may have a new address, and
// memberlist does not immediately accept a new address for a known name.
func fullName(role, name string) string {
	return fmt.Sprintf("%s/%s/%012x", role, name, time.Now().UnixMilli())
}

// memberOf converts memberlist's record of a node.
func memberOf(n *memberlist.Node) Member {
	m := Member{Name: n.Name, Addr: n.Address()}
	if _, rest, ok := strings.Cut(n.Name, "/"); ok {
		m.Name = rest[:max(0, strings.LastIndex(rest, "/"))]
	}
	_ = json.Unmarshal(n.Meta, &m.Meta) // on error, such as for another program's metadata, Meta stays empty
	return m
}

// metaDelegate provides this node's Meta to memberlist as JSON. The node exchanges no other data.
type metaDelegate struct{ meta atomic.Pointer[[]byte] }

func (s *metaDelegate) set(meta Meta) error {
	text, err := json.Marshal(meta)
	if len(text) > memberlist.MetaMaxSize {
		meta.Machine = wire.MachineUse{}
		text, err = json.Marshal(meta)
	}
	if err != nil {
		return fmt.Errorf("gossip: encode meta: %w", err)
	}
	if len(text) > memberlist.MetaMaxSize {
		return fmt.Errorf("gossip: metadata is %d bytes, but the maximum is %d", len(text), memberlist.MetaMaxSize)
	}
	s.meta.Store(&text)
	return nil
}

func (s *metaDelegate) NodeMeta(int) []byte           { return *s.meta.Load() }
func (*metaDelegate) NotifyMsg([]byte)                {}
func (*metaDelegate) GetBroadcasts(int, int) [][]byte { return nil }
func (*metaDelegate) LocalState(bool) []byte          { return nil }
func (*metaDelegate) MergeRemoteState([]byte, bool)   {}

// eventDelegate is called by memberlist when a node joins, leaves or changes its Meta.
type eventDelegate struct{ g *Gossip }

func (e eventDelegate) NotifyJoin(n *memberlist.Node)   { e.notify(n, true) }
func (e eventDelegate) NotifyLeave(n *memberlist.Node)  { e.notify(n, false) }
func (e eventDelegate) NotifyUpdate(n *memberlist.Node) { e.notify(n, true) }

// notify updates the live members and sends an Event. It must not block, because memberlist holds a lock during the
// call.
func (e eventDelegate) notify(n *memberlist.Node, alive bool) {
	m := memberOf(n)
	e.g.mu.Lock()
	m.Joined = time.Now()
	if known, ok := e.g.alive[n.Name]; ok {
		m.Joined = known.Joined
	}
	e.g.seen[n.Name] = alive
	if alive {
		e.g.alive[n.Name] = m
	} else {
		delete(e.g.alive, n.Name)
	}
	e.g.mu.Unlock()
	e.g.report(m, alive)
}

// report sends an Event. It suppresses the departure of a node's old process if a newer process is alive.
func (g *Gossip) report(m Member, alive bool) {
	if _, restarted := g.Find(m.Role, m.Name); restarted && !alive {
		return
	}
	select {
	case g.events <- Event{m, alive}:
	default:
	}
}
