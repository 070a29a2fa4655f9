package gossip

import (
	"context"
	"maps"
)

// A running cluster can migrate to encrypted gossip. At the start, some members have no keys and understand only
// plaintext. At the end, some members accept only encrypted messages. Members in transition (Config.Plain) read both
// kinds. They send plaintext until all members have keys, and encrypted messages from then on.

// adaptEncryption advertises whether this member has keys, and turns encryption on or off as the other members require.
// The callback returns the addresses of the unreachable members.
func (g *Gossip) adaptEncryption(ctx context.Context, missing func() []string) {
	if g.conf.Keys == nil {
		return
	}
	g.change.Lock()
	defer g.change.Unlock()
	if !g.current.Keys && len(g.conf.Keys.All()) > 0 {
		if err := g.update(g.current); err != nil {
			g.log.Debug("other members have not yet learned that this member has gossip keys", "error", err)
		}
	}
	if !g.conf.Plain || !g.current.Keys || g.closed || ctx.Err() != nil || g.shouldEncrypt(missing) == g.encrypts {
		return
	}
	if err := g.reopen(!g.encrypts); err != nil {
		g.log.Warn("gossip could not be restarted yet", "error", err)
	}
}

// shouldEncrypt reports whether to encrypt outgoing messages, which is the case if all other members have keys. If
// other members are expected but none is visible, the current setting may be the reason, so shouldEncrypt returns its
// opposite.
func (g *Gossip) shouldEncrypt(missing func() []string) bool {
	others := 0
	for _, m := range g.Members() {
		if m.Name == g.conf.Name && m.Role == g.conf.Meta.Role {
			continue
		}
		others++
		if !m.Keys {
			return false
		}
	}
	return others > 0 || g.encrypts != (len(missing()) > 0)
}

// reopen restarts this member on the same port, because memberlist cannot change its encryption or address while it
// runs. The other members see a node restart that is too brief to count as a failure. The caller must hold g.change.
func (g *Gossip) reopen(encrypts bool) error {
	old := g.list.Load()
	g.mu.Lock()
	before := maps.Clone(g.alive)
	g.seen = map[string]bool{}
	g.mu.Unlock()
	if err := old.Shutdown(); err != nil {
		return err
	}
	encrypted := g.encrypts
	g.encrypts = encrypts
	if err := g.open(int(old.LocalNode().Port)); err != nil {
		g.encrypts = encrypted // the next call tries again
		return err
	}
	for _, m := range before {
		if m.Name != g.conf.Name || m.Role != g.conf.Meta.Role {
			g.Join(m.Addr)
		}
	}
	for name, m := range before {
		g.mu.Lock()
		lost := !g.seen[name]
		if lost {
			delete(g.alive, name)
		}
		g.mu.Unlock()
		if lost {
			g.report(m, false)
		}
	}
	return nil
}
