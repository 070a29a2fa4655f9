// Package node implements "cohort node", which lists, drains and removes the cluster's nodes.
package node

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/bytesize"
)

type program struct{ *session.Session }

// Command returns the command "cohort node".
func Command(s *session.Session) *cli.Command { return (&program{s}).nodeCommand() }

func (p *program) nodeCommand() *cli.Command {
	return &cli.Command{
		Name: "node", Usage: "list, drain and remove cluster nodes", HideHelp: true,
		Subcommands: []*cli.Command{
			p.nodeListCommand(), p.nodeStatusCommand(), p.nodeDrainCommand(), p.nodeUndrainCommand(),
			p.nodeCoordinatorsCommand(), p.nodeRemoveCommand(),
		},
	}
}

func (p *program) nodeListCommand() *cli.Command {
	c := p.Command("list", "", "list workers", session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		nodes, err := api.Nodes(c.Context)
		if err != nil {
			return err
		}
		err = session.PrintList(p.Session, nodes, func(n wire.NodeView) string { return n.ID },
			"ID | STATUS | ALIVE | CORES | MEMORY | CPU | RAM | KERNELS | ADDRESS | TASKS | POOL", func(n wire.NodeView) []string {
				cpu, ram := machineUse(n.Machine)
				return []string{
					n.ID, workerStatus(n), fmt.Sprint(n.Alive), usedOfAll(n.Used.Cores, n.Resources.Cores),
					usedMemory(n), cpu, ram, humanize.ValueOrDash(n.Kernels), humanize.ValueOrDash(n.Addr), fmt.Sprint(len(n.Tasks)),
					humanize.ValueOrDash(n.Pool),
				}
			}, "POOL")
		if err != nil || p.Format == "json" || p.Quiet {
			return err
		}
		p.printSuspensions(nodes)
		p.printKeptDrains(nodes)
		return p.printGPUs(nodes)
	})
	c.Description = `CORES and MEMORY show how much of the worker's capacity is allocated to tasks. The memory of
small tasks is not counted, nor are the idle cores that tasks borrow. CPU and RAM show the actual
usage of the whole machine. The column POOL appears if a worker has a pool.

If workers have GPUs, a second table shows each GPU's measured usage. A dash means that the GPU
does not support the value, or that the worker cannot read it.`
	return c
}

// workerStatus returns a worker's status, or "suspended" for a worker that is ready but gets no tasks.
func workerStatus(n wire.NodeView) string {
	if n.Status == wire.NodeReady && !n.Usable() {
		return "suspended"
	}
	return string(n.Status)
}

// printSuspensions prints a line for each worker that is suspended or has a suspended GPU.
func (p *program) printSuspensions(nodes []wire.NodeView) {
	for _, n := range nodes {
		if text := n.DescribeSuspensions(); text != "" {
			p.Printf("%s\n", humanize.OneLine(text))
		}
	}
}

// printKeptDrains prints a line for each worker that stays drained when it restarts.
func (p *program) printKeptDrains(nodes []wire.NodeView) {
	for _, n := range nodes {
		if n.KeptDrain != "" {
			p.Printf("%s\n", describeKeptDrain(n.ID))
		}
	}
}

// gpuUsage describes each of a worker's GPUs, and the share that is allocated to tasks.
func gpuUsage(n wire.NodeView) (all []string) {
	for k, g := range n.GPUs {
		use := fmt.Sprintf("%d %% allocated", n.Used.GPUs[k])
		if n.Resources.GPUs[k] == 0 {
			use = "suspended: " + cmp.Or(g.Fault, "see the worker's log")
		}
		if g.Capability > 0 {
			use = fmt.Sprintf("compute capability %.1f, %s", g.Capability, use)
		}
		all = append(all, fmt.Sprintf("%s (%s, driver %s, %s)", g.Name, bytesize.Format(g.MemoryMB<<20), humanize.ValueOrDash(g.Driver), use))
	}
	return all
}

// machineUse formats the CPU and memory usage of a node's machine as percentages.
func machineUse(m *wire.MachineUse) (cpu, ram string) {
	if m == nil || m.AllCores == 0 || m.AllMemory == 0 {
		return "-", "-"
	}
	return fmt.Sprintf("%.0f %%", 100*m.Cores/float64(m.AllCores)), fmt.Sprintf("%.0f %%", 100*float64(m.MemoryBytes)/float64(m.AllMemory))
}

// machineUseOfAll formats a machine's CPU and memory usage as absolute values, with the machine's totals.
func machineUseOfAll(m *wire.MachineUse) string {
	if m == nil {
		return "-"
	}
	return fmt.Sprintf("%.1f of %s, %s of %s",
		m.Cores, humanize.Plural(m.AllCores, "core"), bytesize.Format(m.MemoryBytes), bytesize.Format(m.AllMemory))
}

// usedMemory formats a worker's allocated memory and its capacity. It returns only the capacity if nothing is
// allocated.
func usedMemory(n wire.NodeView) string {
	all := bytesize.Format(n.Resources.MemoryMB << 20)
	if n.Used.MemoryMB == 0 {
		return all
	}
	return bytesize.Format(n.Used.MemoryMB<<20) + " of " + all
}

func usedOfAll(used, all int) string { return fmt.Sprintf("%d/%d", used, all) }

func (p *program) nodeStatusCommand() *cli.Command {
	return p.Command("status", "NODE", "show a worker and its running tasks", session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		n, err := api.Node(c.Context, c.Args().First())
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.PrintJSON(n)
		}
		return p.PrintTable("KEY | VALUE", [][]string{
			{"id", n.ID},
			{"status", workerStatus(n)},
			{"reason", humanize.ValueOrDash(humanize.OneLine(cmp.Or(n.Reason, n.DescribeSuspensions())))},
			{"alive", fmt.Sprint(n.Alive)},
			{"pool", humanize.ValueOrDash(n.Pool)},
			{"cores given to tasks", usedOfAll(n.Used.Cores, n.Resources.Cores)},
			{"memory given to tasks", fmt.Sprintf("%s of %s",
				bytesize.Format(n.Used.MemoryMB<<20), bytesize.Format(n.Resources.MemoryMB<<20))},
			{"machine uses", machineUseOfAll(n.Machine)},
			{"GPUs", humanize.ValueOrDash(strings.Join(gpuUsage(n), ", "))},
			{"kernels", humanize.ValueOrDash(n.Kernels)},
			{"version", humanize.ValueOrDash(n.Version)},
			{"address", humanize.ValueOrDash(n.Addr)},
			{"tasks", humanize.ValueOrDash(strings.Join(n.Tasks, ", "))},
		})
	})
}
