package stream

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

// maxReplicas is the maximum replication factor of a stream.
const maxReplicas = 3

// Timeouts for a single attempt. Callers retry Follow and RemoveServers after an error.
const (
	streamTimeout = 2 * time.Second // for creating or changing the streams, which needs a majority of the members
	forgetTimeout = time.Second
)

// Follow adapts the server to the set of voting coordinators, which includes this one. With one voter, the server runs
// standalone. With more, it runs as a member of their NATS cluster. members maps each name to its route address, or to
// "" if the address is currently unknown.
//
// The caller must call Follow regularly, and again after an error. It is cheap if nothing has changed.
func (s *Server) Follow(ctx context.Context, members map[string]string) error {
	s.configMu.Lock()
	defer s.configMu.Unlock()
	if err := s.stopIfDiskFull(); err != nil {
		return err
	}
	if len(members) == 1 || s.route == nil {
		if err := s.leaveCluster(); err != nil {
			return err
		}
		return s.ensureStreams(ctx, 1)
	}
	if err := s.joinCluster(members); err != nil {
		return err
	}
	return s.ensureStreams(ctx, min(len(members), maxReplicas))
}

// leaveCluster ensures that the server runs standalone. A former cluster member restarts with empty streams, because a
// cluster of one elects no leader and its streams would be unreadable. The caller holds configMu.
func (s *Server) leaveCluster() error {
	if s.joined {
		s.stop()
		if err := os.RemoveAll(s.dir(true)); err != nil {
			return fmt.Errorf("stream server: cannot leave the cluster: %w", err)
		}
		s.joined = false
	}
	if s.running() != nil {
		return nil
	}
	return s.start(s.options(s.dir(false)))
}

// joinCluster makes the server a member of the cluster. If it already is a member, joinCluster updates its routes. The
// caller holds configMu.
func (s *Server) joinCluster(members map[string]string) error {
	routes := map[string]string{}
	for name, addr := range members {
		if addr == "" {
			addr = s.routes[name]
		}
		if addr != "" {
			routes[name] = addr
		} else if !s.joined { // with incomplete routes, the servers could form two separate clusters
			return fmt.Errorf("stream server: the address of %s is not known yet", name)
		}
	}
	routes[s.c.Name] = s.Route()
	running := s.running()
	if s.joined && running != nil {
		if maps.Equal(routes, s.routes) {
			return nil
		}
		s.routes = routes
		if err := running.ReloadOptions(s.withListener(s.memberOptions())); err != nil {
			return fmt.Errorf("stream server: change routes: %w", err)
		}
		return nil
	}
	s.stop()               // stops the standalone server
	_ = s.c.Routes.Close() // releases the reserved port; fails only if it is already closed
	s.joined = true
	s.routes = routes
	return s.start(s.memberOptions())
}

// Route returns the HOST:PORT to which other members connect, or "" if the server can only run standalone.
func (s *Server) Route() string {
	if s.route == nil {
		return ""
	}
	return s.address(s.route.IP.String(), s.route.Port)
}

// memberOptions returns the options of a server that is a member of the cluster.
func (s *Server) memberOptions() *server.Options {
	o := s.options(s.dir(true))
	host := s.route.IP.String()
	o.Cluster = server.ClusterOpts{Name: "cohort", Host: host, Port: s.route.Port, Advertise: s.advertisedHost(host)}
	if s.c.TLS != nil && !s.c.Plain {
		o.Cluster.TLSConfig = s.c.TLS
		o.Cluster.TLSTimeout = tlsTimeout.Seconds()
	}
	// Sort the routes now. Otherwise ReloadOptions would reorder them in place while other goroutines read them.
	for _, addr := range slices.Sorted(maps.Values(s.routes)) {
		o.Routes = append(o.Routes, &url.URL{Scheme: "nats-route", Host: addr})
	}
	system := server.NewAccount(server.DEFAULT_SYSTEM_ACCOUNT)
	o.Accounts = []*server.Account{system}
	o.SystemAccount = system.Name
	o.Users = []*server.User{{Username: systemUser, Password: s.secret, Account: system}}
	return o
}

const systemUser = "system"

// RemoveServers removes the servers that are not in members from the NATS cluster. A permanently lost server would
// otherwise still count towards the quorum. The caller must be certain that members is current.
func (s *Server) RemoveServers(ctx context.Context, members []string) error {
	for _, id := range findRemovedMembers(s.clusterInfo(), s.c.Name, members) {
		if err := s.request(ctx, server.JSApiRemoveServer, server.JSApiMetaServerRemoveRequest{Peer: id}); err != nil {
			return fmt.Errorf("stream server: remove a member: %w", err)
		}
	}
	return nil
}

// clusterInfo returns the server's view of its cluster, or the zero value if it runs standalone.
func (s *Server) clusterInfo() server.MetaClusterInfo {
	if running := s.running(); running != nil {
		if info, err := running.Jsz(&server.JSzOptions{}); err == nil && info.Meta != nil {
			return *info.Meta
		}
	}
	return server.MetaClusterInfo{}
}

// findRemovedMembers returns the peer IDs of the cluster's servers that are not in members. It returns nil unless it
// finds every member by name. The cluster may not know the name of an offline member, which would then be removed by
// mistake.
func findRemovedMembers(meta server.MetaClusterInfo, self string, members []string) (ids []string) {
	missing := map[string]bool{}
	for _, m := range members {
		missing[m] = true
	}
	delete(missing, self)
	for _, p := range meta.Replicas {
		if slices.Contains(members, p.Name) {
			delete(missing, p.Name)
		} else {
			ids = append(ids, p.Peer)
		}
	}
	if len(missing) > 0 {
		return nil
	}
	return ids
}

// request sends an API request to the cluster's leader, as the system account.
func (s *Server) request(ctx context.Context, subject string, body any) error {
	ctx, cancel := context.WithTimeout(ctx, forgetTimeout)
	defer cancel()
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	c, err := connectNATS("", s.c.Logger, nats.InProcessServer(s), nats.UserInfo(systemUser, s.secret))
	if err != nil {
		return err
	}
	defer c.Close()
	m, err := c.nc.RequestWithContext(ctx, subject, text)
	if err != nil {
		return err
	}
	var reply server.ApiResponse
	if err := json.Unmarshal(m.Data, &reply); err != nil {
		return err
	}
	return reply.ToError()
}
