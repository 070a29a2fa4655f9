package doctor

import (
	"context"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/ops/doctor"
	"cohort/coordinator/wire"
)

// checkCluster checks the cluster at --addr. A cluster that is unreachable or accepts no writes is a failure only if the
// address was given explicitly.
func (p *program) checkCluster(c *cli.Context) ([]finding, error) {
	api, err := p.Client(c)
	if err != nil {
		return nil, err
	}
	token, err := p.Token(c)
	if err != nil {
		return nil, err
	}
	addr := c.String("addr")
	report, err := doctor.Check(c.Context, api)
	if err != nil && !c.IsSet("addr") {
		return []finding{{"cluster", "ok", "no cluster at " + session.HostAndPort(addr) + "; run \"cohort dev\" to start one"}}, nil
	}
	if err != nil {
		return []finding{{"cluster", "bad", fmt.Sprintf("%s: %v", addr, err)}}, nil
	}
	list := []finding{summarizeCluster(addr, report, c.IsSet("addr"))}
	for _, f := range report.Findings {
		list = append(list, finding(f))
	}
	if report.HasLeader {
		ctx, cancel := context.WithTimeout(c.Context, doctor.RequestTimeout)
		defer cancel()
		list = append(list, checkReceivers(api.ReceiverErrors(ctx))...)
	}
	return slices.Concat(list, checkCertificates(c.Context, token, addr)), nil
}

// summarizeCluster returns the finding of the check "cluster".
func summarizeCluster(addr string, r doctor.Report, isExplicit bool) finding {
	if r.Outage == nil {
		detail := fmt.Sprintf("%s: leader %s, %d workers, version %s", addr, humanize.ValueOrDash(r.Status.Leader), r.Workers, r.Status.Version)
		return finding{"cluster", "ok", detail}
	}
	f := finding{"cluster", "warn", fmt.Sprintf("%s: %v", addr, r.Outage)}
	if isExplicit {
		f.Status = "bad"
	}
	return f
}

// checkReceivers returns a warning for each error of an alert receiver. err is the error of the request that listed them.
func checkReceivers(failures []wire.ReceiverError, err error) []finding {
	if err != nil {
		return []finding{{"receivers", "warn", fmt.Sprintf("not checked, because their errors cannot be listed: %v", err)}}
	}
	var list []finding
	for _, e := range failures {
		list = append(list, finding{"receivers", "warn", "an alert was not delivered to " + e.Receiver + ": " + report.FormatReceiverError(e)})
	}
	return list
}
