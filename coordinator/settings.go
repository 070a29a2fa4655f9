package coordinator

import "maps"

// settings returns the current configuration for debug bundles. It lists the included values explicitly, so a newly
// added secret cannot leak. Secrets, references to secrets, and URLs (which may contain credentials) are reported only
// as set or unset.
func (n *Node) settings() map[string]any {
	c := n.cfg
	current, _ := n.reloadable.read()
	conditions := make([]string, len(current.Rules))
	for k, rule := range current.Rules {
		conditions[k] = rule.When
	}
	all := map[string]any{
		"id": c.ID, "version": c.Version, "feature_level": n.core.State.Read().Level(), "data_dir": c.DataDir,
		"tls": c.Credentials != nil, "tls.plain_api": c.PlainAPI, "cors.origins": c.Origins, "retention": c.Retention,
		"raft_election_timeout": c.Timings.Election.String(), "lease": c.Lease.String(), "erasure.deadline": c.ErasureDeadline.String(),
		"alerts.conditions": conditions, "alerts.receivers": len(current.Receivers),
		"backup.every": current.Backups.Every.String(), "backup.keep": current.Backups.Keep.String(),
		"is_set": map[string]bool{
			"admin_token": c.AdminToken != "", "static_tokens.admin": c.StaticTokens.Admin != "", "mask.key": len(c.MaskKey) > 0,
			"at_rest.key": c.Keys != nil, "login": c.Login != nil, "backup.to": current.Backups.To != "",
			"backup.key": current.Backups.KeyReference() != "",
		},
	}
	maps.Copy(all, c.PublicSettings)
	return all
}
