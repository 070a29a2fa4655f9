package cli

import (
	"regexp"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/bench"
	"cohort/coordinator/jobfile"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/worker/serve"
)

func (p *program) benchServeCommand() *cli.Command {
	flags := benchFlags(
		&cli.StringFlag{Name: "kind", Value: jobfile.DKT, Usage: "`KIND` of the model: dkt or rekt"},
		&cli.IntFlag{Name: "hidden", Value: 200, Usage: "`SIZE` of the LSTM; of rekt 32"},
		&cli.IntFlag{Name: "skills", Value: 136, Usage: "`N` skills, all predicted"},
		&cli.IntFlag{Name: "length", Value: 100, Usage: "`N` answers of a sequence, one a request"},
		&cli.IntFlag{Name: "clients", Value: 16, Usage: "`N` of the closed loop"},
		&cli.Float64Flag{Name: "rate", Value: 1000, Usage: "`N` requests a second of the open loop"},
		&cli.DurationFlag{Name: "time", Value: 2 * time.Second, Usage: "`DURATION` of a repetition"},
		&cli.BoolFlag{Name: "known", Usage: "students begin with their answers in the data of the gateway's model"},
		&cli.StringFlag{Name: "only", Usage: "`REGEXP` that the names of the scenarios to run match, such as 'student|next'"},
	)
	c := p.command("serve", "", "a replica's latency and rate on loopback, beside its bare model", flags, p.benchServe)
	c.Description = `One replica in this process answers POST /invocations, which this process asks as
well. In the closed loop each client asks again when it is answered; in the open
loop requests come at a rate, and time counts from when each was due. A step is one
more answer of a student; attempts are the same through the gateway, and durable.
student and next read where students stand, who have up to three sequences of answers:
alone, and beside as many attempts. A ping asks for nothing: no request can be quicker
on this machine. cpu_us is the processor time of the whole process for a request.
` + benchFormat
	return c
}

func (p *program) benchServe(c *cli.Context) (err error) {
	for _, name := range []string{"hidden", "skills", "length", "clients"} {
		if n := c.Int(name); n < 1 || n > 4096 {
			return usagef("--%s is %d, want 1 to 4096", name, n)
		}
	}
	if r := c.Float64("rate"); !(r > 0 && r <= 1e6) {
		return usagef("--rate is %g, want above 0 and at most a million", r)
	}
	if c.Duration("time") < 10*time.Millisecond {
		return usagef("--time is %v, want at least 10ms", c.Duration("time"))
	}
	only, err := regexp.Compile(c.String("only"))
	if err != nil {
		return usagef("--only: %v", err)
	}
	h := c.Int("hidden")
	shape := kernels.Shape{Skills: c.Int("skills"), Embed: h, Hidden: h, Layers: 1}
	switch kind := c.String("kind"); kind {
	case jobfile.DKT:
	case jobfile.ReKT:
		if !c.IsSet("hidden") {
			h = 32
		}
		shape = rekt.NewShape(c.Int("skills"), bench.Items, h)
	default:
		return usagef("--kind %q is unknown; known: dkt, rekt", kind)
	}
	s, err := bench.NewServing(c.Context, bench.Asked{
		Shape:  shape,
		Length: c.Int("length"), Clients: c.Int("clients"), Rate: c.Float64("rate"), Time: c.Duration("time"), Lanes: serve.Lanes(c.Int("threads")),
		Known: c.Bool("known"),
	})
	if err != nil {
		return err
	}
	defer func() {
		if fault := s.Close(); err == nil {
			err = fault
		}
	}()
	scenarios := slices.DeleteFunc(s.Scenarios(), func(one bench.Scenario) bool { return !only.MatchString(one.Name) })
	if len(scenarios) == 0 {
		return usagef("--only %q matches no scenario; one is %s", only, s.Scenarios()[0].Name)
	}
	return p.benchRun(c, scenarios)
}
