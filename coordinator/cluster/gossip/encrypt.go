package gossip

import (
	"context"
	"maps"
)

// A cluster goes over to encrypted gossip while it works. At first some members have no keys and understand plain
// messages only, at the end some take encrypted ones only. Those between (Config.Plain) read both kinds. They send
// plain messages until all members have keys, and encrypted ones from then on.

// adaptEncryption publishes whether this member has keys, and changes what it sends if the others need that.
// missing returns the addresses of those that can't be reached.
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

// shouldEncrypt reports whether to send encrypted messages: if all others have keys. If nobody is heard, the others
// may not understand what this member sends, so it tries the other way.
func (g *Gossip) shouldEncrypt(missing func() []string) bool {
	others := 0
	for _, m := range g.Members() {
		if m.Name == g.conf.Name && m.Role == g.conf.Meta.Role {
			continue
		}
		if others++; !m.Keys {
			return false
		}
	}
	return others > 0 || g.encrypts != (len(missing()) > 0)
}

// reopen starts this member again at the same port, as memberlist can't change its encryption or its address. To the
// others that is a restart of the node, which they do not miss. The caller holds g.change.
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
