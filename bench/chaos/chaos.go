// Package chaos runs fault-injection tests against a cluster of real cohort processes on loopback.
// It kills, pauses and partitions the processes on a schedule, and then checks the cluster's state
// against the writes that the cluster acknowledged.
package chaos

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"cohort/bench/proxy"
	"cohort/coordinator/client"
	"cohort/dataplane/support/porttest"
)

// Cluster consists of coordinators c1, c2, … and workers w1, w2, …. Each node is a process with a configuration file
// and a data directory under Dir.
type Cluster struct {
	Binary string // path of the cohort binary
	Dir    string
	HTTP   string   // the first coordinator's address
	Addrs  []string // the addresses of all coordinators
	API    *client.Client
	Env    []string // environment of the nodes; if nil, they inherit it
	mu     sync.Mutex
	nodes  map[string]*process
}

// Layout describes the nodes and the network of a cluster.
type Layout struct {
	Coordinators int
	Workers      int
	Cores        int            // cores per worker; 0 means 1
	Net          *proxy.Network // proxies all connections that workers open; if nil, they connect directly
	Log          string         // log level of the workers; empty means info
}

// Configure writes the configuration files for one coordinator and the given number of workers. It starts no process.
func Configure(binary, dir string, workers int) (*Cluster, error) {
	return Layout{Coordinators: 1, Workers: workers}.Configure(binary, dir)
}

// Configure writes the configuration files and starts nothing.
func (l Layout) Configure(binary, dir string) (*Cluster, error) {
	c := &Cluster{Binary: binary, Dir: dir, nodes: map[string]*process{}}
	for k := range l.Coordinators {
		ports, err := porttest.Reserve(4)
		if err != nil {
			return nil, err
		}
		text := fmt.Sprintf("http: %s\nraft: %s\ngossip: %s\nstream: %s\n", ports[0], ports[1], ports[2], ports[3])
		if k > 0 {
			text += fmt.Sprintf("join: [%s]\n", c.Addrs[0])
		}
		if err := c.configure(fmt.Sprintf("c%d", k+1), "coordinator", text); err != nil {
			return nil, err
		}
		c.Addrs = append(c.Addrs, ports[0])
	}
	c.HTTP = c.Addrs[0]
	c.API = client.New(c.Addrs, client.Options{Actor: "chaos"})
	for k := range l.Workers {
		id := WorkerID(k)
		text, err := l.worker(id, k, c.Addrs)
		if err != nil {
			return nil, err
		}
		if err := c.configure(id, "worker", fmt.Sprintf("cores: %d\n%s", max(l.Cores, 1), text), "--log", cmp.Or(l.Log, "info")); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// worker returns the network settings for a worker's configuration file. Behind proxies, each worker gets its own
// loopback address, which the proxies use to identify it.
func (l Layout) worker(id string, k int, coordinators []string) (string, error) {
	if l.Net == nil {
		return fmt.Sprintf("coordinators: [%s]\nlisten: 127.0.0.1:0\n", strings.Join(coordinators, ", ")), nil
	}
	ports, err := porttest.Reserve(1)
	if err != nil {
		return "", err
	}
	_, port, _ := net.SplitHostPort(ports[0]) // a reserved address always has a port
	listen := net.JoinHostPort(workerHost(k), port)
	advertise, err := l.proxy(id, listen, workerAt)
	if err != nil {
		return "", err
	}
	behind := make([]string, len(coordinators))
	for n, addr := range coordinators {
		if behind[n], err = l.proxy(fmt.Sprintf("c%d", n+1), addr, func(net.Addr) string { return id }); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("coordinators: [%s]\nlisten: %s\nadvertise: %s\n", strings.Join(behind, ", "), listen, advertise), nil
}

// proxy starts a proxy in front of a node and returns the proxy's address.
func (l Layout) proxy(node, target string, caller proxy.Caller) (string, error) {
	at, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return "", fmt.Errorf("start the proxy for %s: %w", node, err)
	}
	l.Net.Serve(memberHider{at}, node, target, caller)
	return at.Addr().String(), nil
}

// firstHost is the last octet of worker w1's loopback address. Workers start at 127.0.0.2, because 127.0.0.1 identifies
// no particular node.
const firstHost = 2

// WorkerID returns the ID of the worker with the zero-based index k.
func WorkerID(k int) string { return fmt.Sprintf("w%d", k+1) }

func workerHost(k int) string { return net.IPv4(127, 0, 0, byte(firstHost+k)).String() }

// workerAt returns the ID of the worker that connects from the given address.
func workerAt(from net.Addr) string {
	at, ok := from.(*net.TCPAddr)
	if !ok || at.IP.To4() == nil {
		return ""
	}
	return WorkerID(int(at.IP.To4()[3]) - firstHost)
}

func (c *Cluster) configure(id, role, text string, flags ...string) error {
	path := filepath.Join(c.Dir, id+".yaml")
	text = fmt.Sprintf("id: %s\ndata_dir: %s\n%s", id, filepath.Join(c.Dir, id), text)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return fmt.Errorf("write configuration: %w", err)
	}
	c.nodes[id] = &process{args: append([]string{role, "--config", path}, flags...)}
	return nil
}
