package client

import "strings"

// ForCoordinator returns a client whose ArchiveAudit, Audit, AuditCheck, Checkup, MachineCheckup and Debug calls are relayed to
// the coordinator with the given id, so that one load-balanced address is enough. It shares c's connections.
func (c *Client) ForCoordinator(id string) *Client {
	relayed := &Client{
		addrs: newAddressBook(c.addrs.scheme, c.addrs.list()),
		http:  c.http, actor: c.actor, token: c.token, patience: c.patience, onSilent: c.onSilent, onTooOld: c.onTooOld, target: id,
		hasConnected: c.hasConnected, socketBytes: c.socketBytes,
	}
	relayed.addrs.current = c.addrs.first()
	return relayed
}

// localPath rewrites the path of a per-coordinator resource so that the request is relayed to c.target, if that is set.
func (c *Client) localPath(path string) string {
	if c.target == "" {
		return path
	}
	return "/v1/coordinators/" + escapePath(c.target) + strings.TrimPrefix(path, "/v1")
}
