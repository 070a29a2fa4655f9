// Package chaos runs fault-injection tests against a cluster of real cohort processes on loopback.
// It kills, pauses and partitions the processes on a schedule, and then checks the cluster's state
// against the writes that the cluster acknowledged.
package chaos

import (
	"cmp"
	"context"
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

// Cluster is coordinators c1, c2, … and workers w1, w2, …, each a process with a
// configuration file and a data folder below Dir.
type Cluster struct {
	Binary string // path of the cohort binary
	Dir    string
	HTTP   string   // the first coordinator's address
	Addrs  []string // every coordinator's
	API    *client.Client
	Env    []string // environment of the nodes; nil: that of this process
	mu     sync.Mutex
	nodes  map[string]*process
}

// Layout says what a cluster is made of.
type Layout struct {
	Coordinators int
	Workers      int
	Cores        int            // of each worker; 0 means 1
	Net          *proxy.Network // carries what workers say to each other and to coordinators; nil: they speak directly
	Log          string         // least level of the workers' log lines; empty: info
}

// Configure writes the configuration files of a coordinator and of workers, and
// starts nothing.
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
	c.HTTP, c.API = c.Addrs[0], client.New(c.Addrs, client.Options{Actor: "chaos"})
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

// worker is the part of a worker's file that says how it is reached and whom it
// reaches. Behind proxies it has a host of its own, by which they know it.
func (l Layout) worker(id string, k int, coordinators []string) (string, error) {
	if l.Net == nil {
		return fmt.Sprintf("coordinators: [%s]\nlisten: 127.0.0.1:0\n", strings.Join(coordinators, ", ")), nil
	}
	ports, err := porttest.Reserve(1)
	if err != nil {
		return "", err
	}
	_, port, _ := net.SplitHostPort(ports[0]) // has one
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

// proxy opens a proxy of a node and answers its address.
func (l Layout) proxy(node, target string, caller proxy.Caller) (string, error) {
	at, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("proxy of %s: %w", node, err)
	}
	l.Net.Serve(at, node, target, caller)
	return at.Addr().String(), nil
}

// firstHost is the last number of worker w1's address; 127.0.0.1 is everyone's.
const firstHost = 2

// WorkerID names the k-th worker, from 0 on.
func WorkerID(k int) string { return fmt.Sprintf("w%d", k+1) }

func workerHost(k int) string { return net.IPv4(127, 0, 0, byte(firstHost+k)).String() }

// workerAt names the worker that calls from an address.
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
